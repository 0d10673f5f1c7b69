"""Looks up the owners of keys in the latest view of a ring."""

import threading
from collections.abc import Callable, Sequence

from ._calls import _Function
from ._checks import _check_listener
from ._daemon import _Daemon
from ._follower import _Follower
from ._handover import Handover, _Listener
from ._loops import _in_thread, _running_loop
from ._ring import Instance, Owners, Ring


class RingClient:
    """Follows a ring in a thread of its own. While daemons restart or can't be reached, lookups continue with the last usable view.

    In a forked child it follows the ring again, but on_handover runs only in the parent.
    """

    def __init__(
        self,
        ring: str = "default",
        urls: Sequence[str] = (),
        token: str = "",
        ca_file: str | None = None,
        on_change: Callable[[Ring, Ring], object] | None = None,
        on_handover: Callable[[Handover], object] | None = None,
        *,
        _follower: _Follower | None = None,
    ):
        """The first of urls is the daemon of this host; others are used while it can't be reached.

        Without urls, token or ca_file it finds them as the commands do. on_change gets the view before and after each change, and
        delays the next one. on_handover has a thread of its own, and works for the instance of this host's daemon.
        If they are async, they run on the loop in which the client is created, or on the library's if there is none.
        """
        if _follower:  # of a registration or a FakeRing
            self._follower = _follower
            return
        _check_listener("on_handover", on_handover)
        daemons = [_Daemon(url, token, ca_file) for url in ([urls] if isinstance(urls, str) else urls or [""])]
        self._follower = _Follower(ring, daemons, threading.Condition(), on_change)
        if on_handover:
            _Listener(self._follower, _Function(on_handover, _running_loop()), 0).start()
        self._follower.start()

    @property
    def ring(self) -> Ring:
        """The view that lookups use."""
        return self._follower.ring

    @property
    def self_id(self) -> str:
        """The instance of the first daemon, so of this host; or that of the registration."""
        return self._follower.self_id

    @property
    def leader(self) -> tuple[str, int] | None:
        """The leader's ID and epoch."""
        return self._follower.leader

    @property
    def problem(self) -> str:
        """Why there is no view, lookups use an older one, or the listener fails; otherwise empty."""
        return self._follower.problem

    def wait(self, seconds: float) -> None:
        """Waits until an instance serves, so that lookups work. Raises TimeoutError only if no view has arrived in that time."""
        self._follower.wait(seconds)

    async def wait_async(self, seconds: float) -> None:
        """Like wait(), without blocking the event loop."""
        await _in_thread(lambda: self.wait(seconds))

    def owner(self, key: str | bytes) -> Instance:
        """The instance that handles the key now."""
        return self._follower.ring.owner(key)

    def owners(self, key: str | bytes, operation: str = "live", *, count: int | None = None) -> Owners:
        """The instances that handle the key now, or those to ask for another operation. count is as in Ring.owners.

        Unlike a lookup in self.ring, this one uses an older view if the key has no quorum while daemons restart.
        """
        return self._follower.owners(key, operation, count)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key, by the daemon's latest view. Write to all of them. May be empty."""
        return self._follower.holders(key)

    def is_mine(self, key: str | bytes) -> bool:
        """Whether the own instance handles the key. False once the daemon has been silent for its restart_grace and 10 s."""
        return self._follower.is_mine(key)

    def holds(self, key: str | bytes) -> bool:
        """Whether the own instance is among the holders of the key. Turns false like is_mine."""
        return self._follower.holds(key)

    def age(self) -> float:
        """How many seconds ago the daemon confirmed the view; at most 10 while there is no problem."""
        return self._follower.age()

    def close(self) -> None:
        """Stops following. Lookups continue with the last view, but is_mine and holds are false."""
        self._follower.close()
