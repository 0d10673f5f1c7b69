"""Client for ring-daemon: makes this process an instance of a ring, and looks up the owners of keys without a request.

    import ringdaemon

    with ringdaemon.register("cache", port=9000) as me:   # at the daemon of this host
        me.ready()
        print(me.is_mine("user-17"), me.ring.owner("user-17").address)

RingClient follows a ring without joining it. work() takes items of a pool, each of which has exactly one worker.
FakeRing and FakePool replace the daemons in unit tests. Problems go to the logger "ringdaemon".

Standard library only, Python 3.8 or newer. docs/client-protocol.md describes the protocol and the rules.
"""

from ._client import RingClient
from ._errors import NoOwnersError, NotOwnerError, PoolError, RegistrationError
from ._fake_pool import FakePool
from ._fake_ring import FakeRing
from ._handover import Handover
from ._registration import Registration, register
from ._ring import OPERATIONS, Instance, Move, Owners, Ring, _Registered
from ._tokens import CIRCLE, Ranges, token
from ._worker import Assignment, Item, Worker, find_worker, work

__all__ = [
    "CIRCLE",
    "OPERATIONS",
    "Assignment",
    "FakePool",
    "FakeRing",
    "Handover",
    "Instance",
    "Item",
    "Move",
    "NoOwnersError",
    "NotOwnerError",
    "Owners",
    "PoolError",
    "Ranges",
    "Registration",
    "RegistrationError",
    "Ring",
    "RingClient",
    "Worker",
    "find_worker",
    "register",
    "token",
    "work",
]

# Pickles and tracebacks name a class with its module. That is "ringdaemon", as in the single file and in earlier releases.
for _exported in (_Registered, *map(globals().get, __all__)):
    if isinstance(_exported, type):
        _exported.__module__ = __name__
