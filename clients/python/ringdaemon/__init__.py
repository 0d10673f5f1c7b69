"""Client for ring-daemon: makes this process an instance of a ring, and looks up the owners of keys without a request.

    import ringdaemon

    with ringdaemon.register("cache", port=9000) as me:   # at the daemon of this host
        me.ready()
        print(me.is_mine("user-17"), me.ring.owner("user-17").address)

RingClient follows a ring without joining it. work() takes items of a pool, each of which has exactly one worker. lead() runs a
function in one process at a time, and once() in one process for each period. All functions may be async.
FakeRing, FakePool, FakeElection and FakeJobs replace the daemons in unit tests. Problems go to the logger "ringdaemon".

Standard library only, Python 3.15 or newer. docs/client-protocol.md describes the protocol and the rules.
"""

from ._errors import JobError, NoOwnersError, NotOwnerError, PoolError, RegistrationError
from ._fake_jobs import FakeJobs, FakeRun
from ._fake_pool import FakeElection, FakePool
from ._fake_ring import FakeRing
from ._handover import Handover
from ._item import Item, Term
from ._leader import Elected, Leader, find_leader, lead
from ._loops import to_thread
from ._once import once, once_async, once_epoch
from ._pools import Assignment, add_items, find_worker, remove_items, set_items
from ._register import register, register_async
from ._registration import Registration
from ._ring import OPERATIONS, Instance, Move, Owners, Ring, _Registered, _View
from ._ring_client import RingClient
from ._tokens import CIRCLE, Ranges, token
from ._worker import Worker, work

__all__ = [
    "CIRCLE",
    "OPERATIONS",
    "Assignment",
    "Elected",
    "FakeElection",
    "FakeJobs",
    "FakePool",
    "FakeRing",
    "FakeRun",
    "Handover",
    "Instance",
    "Item",
    "JobError",
    "Leader",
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
    "Term",
    "Worker",
    "add_items",
    "find_leader",
    "find_worker",
    "lead",
    "once",
    "once_async",
    "once_epoch",
    "register",
    "register_async",
    "remove_items",
    "set_items",
    "to_thread",
    "token",
    "work",
]

# Pickles and tracebacks name a class with its module. That is "ringdaemon", as in the single file.
for _exported in (_Registered, _View, *map(globals().get, __all__)):
    if isinstance(_exported, type):
        _exported.__module__ = __name__
