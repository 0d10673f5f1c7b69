"""Calls a program's listener when the keys that it holds change."""

from typing import Protocol

from ._calls import _Call, _Function
from ._errors import NotOwnerError, _describe, _logger
from ._follower import _Follower
from ._forks import _Process, _spawn, _Thread
from ._ring import Instance, Ring, _View
from ._tokens import Ranges


class _Lookups(Protocol):
    """A RingClient or its follower."""

    @property
    def self_id(self) -> str:
        """The own instance."""

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """By the latest view."""


class Handover:
    """A change of the ring, as the listener on_handover gets it.

    The listener fetches the gained ranges from the peers, sends lost keys to their holders, and deletes those that are still lost.
    If it raises, it is called again with the latest view, and gains everything since the last call that it finished.
    """

    def __init__(self, client: _Lookups, ring: Ring, gained: Ranges, *, _incarnation: str = ""):
        self.ring = ring  # the view of this change
        self.gained = gained  # what this instance holds in that view, and didn't in the last one that the listener finished
        self.peers = tuple(one for one in ring.instances.values() if one.healthy and one.id != client.self_id)
        self._client = client
        self._incarnation = _incarnation

    def lost(self, key: str | bytes) -> bool:
        """Whether this instance doesn't hold the key, by the latest view. Ask again just before you delete."""
        return not any(one.id == self._client.self_id and self._incarnation in ("", one.incarnation) for one in self.holders(key))

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key, by the latest view."""
        return self._client.holders(key)


class _Listener:
    """Calls on_handover in a thread of its own, until it has finished the client's latest view. The client's lock guards all fields."""

    def __init__(self, client: _Follower, on_handover: _Function, delay: float):
        self.function = on_handover
        self.finished = _View({}, [], [], 1, False)  # the view of the last call that returned
        self.failure = ""  # of the last call
        self._stopped = False
        self._first_delay = delay
        self._thread: _Thread | None = None
        self._process = _Process()
        self._client = client
        self._finished_changes = 0  # the client's number of changes at that view

    def start(self) -> None:
        self._thread = _spawn("ring-handover-" + self._client.name, lambda: self._run(self._first_delay))

    def stop(self) -> None:
        self._stopped = True

    @property
    def stopped(self) -> bool:
        return self._stopped or self._client.closed or not self._process.is_current()

    def join(self, timeout: float) -> None:
        if self._thread:
            self._thread.join(timeout)

    def is_due(self) -> bool:
        return not self.stopped and self._finished_changes != self._client.changes and self._client.knows_self()

    def progress(self) -> str:
        """What renewals tell the daemon, which waits for "done" when its host is drained."""
        client = self._client
        with client.changed:
            own = client.self_in(self.finished)
            # A listener keeps the keys that have no holder, so it is only done if another instance serves.
            if self._finished_changes == client.changes and own and not own.healthy and self.finished.has_owners():
                return "done"
            return "failing" if self.failure else "pending"

    def _run(self, delay: float) -> None:
        client = self._client
        held = Ranges()  # in the finished view
        while True:
            with client.changed:
                client.changed.wait_for(lambda: self.stopped, delay)
                client.changed.wait_for(lambda: self.stopped or self.is_due())
                if self.stopped:
                    return
                view, changes, id = client.sent, client.changes, client.self_id
            holds = view.ranges(id)
            gained = holds - held if view.key_hash == self.finished.key_hash else holds
            call = _Call(self.function, Handover(client, view, gained, _incarnation=client.incarnation))
            call.begin()
            while not call.wait(0.1):
                if self.stopped:
                    call.cancel()
            if call.cancelled:
                return
            error = call.failure()
            if not error:
                failure, delay = "", 0
            else:
                failure, delay = "the hand-over listener has failed: " + _describe(error), min(2, delay * 2) if self.failure else 0.1
                if failure != self.failure:
                    # Peers that refuse or are away are usual during a deploy, so those errors get no traceback.
                    usual = isinstance(error, (OSError, NotOwnerError))
                    _logger.warning("Ring %s: %s. It will be called again", client.name, failure, exc_info=None if usual else error)
            with client.changed:
                self.failure = failure
                if not failure:
                    self.finished, self._finished_changes, held = view, changes, holds
                client.report_listener(failure)
