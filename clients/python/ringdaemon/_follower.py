"""Follows a ring through a daemon's event stream, also in a forked child."""

import contextlib
import json
import math
import random
import threading
import time
from array import array
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._calls import _Call, _Function
from ._checks import _check_listener
from ._connection import _Connection, _RequestError, _ring_path
from ._daemon import _Daemon
from ._errors import NoOwnersError, _logger, _WaitLog
from ._forks import _after_forks, _Process, _spawn, _Thread
from ._keeper import _Keeper, _Usable
from ._loops import _running_loop
from ._ring import Instance, Owners, Ring, _instance, _View
from ._tokens import _KEY_HASHES, _KNOWN_HASHES

_MAX_SILENCE = 10  # seconds between a daemon's signs of life
_NO_OWNERS = "no instance can serve; using the last usable ring"
_NO_QUORUM = "too few instances for a quorum; using the last usable ring"


class _Follower:
    """Has a client's views of a ring, and keeps them up to date. RingClient describes the lookups."""

    def __init__(self, ring: str, daemons: Sequence[_Daemon], changed: threading.Condition, on_change: Callable[[Ring, Ring], object] | None):
        """Has no daemons if a FakeRing provides the views."""
        _check_listener("on_change", on_change)
        self.ring = _View({}, [], [], 1, False)
        self.self_id = ""  # the instance of the first daemon, so of this host; or that of the registration
        self.leader: tuple[str, int] | None = None  # id and epoch
        self.problem = "no daemon has answered yet"  # or why lookups use an older view, or the listener fails; otherwise empty
        self.name = ring
        self._daemons = daemons
        self.on_change = _Function(on_change, _running_loop()) if on_change else None
        self._announcement: _Call | None = None  # the latest call of on_change
        self.changed = changed  # the lock for changes of all fields; notified after each
        self.sent = self.ring  # the daemon's view
        self._has_view = False
        self._first_has_answered = False
        self.changes = 0  # how often the daemon's view has changed in a way that matters for a hand-over
        self._failing: set[str] = set()  # its ACTIVE instances whose check fails
        self._owners_keeper = _Keeper(_View.has_owners)
        self._quorums_keeper = _Keeper(_View.has_quorums)
        self._for_quorums: _Usable | None = None
        self._view_problem = self.problem
        self._confirmed = time.monotonic()  # the view in use, which may be a kept one
        self._restart_grace = 0.0
        self.fresh_until = -math.inf  # until then, the daemon's view is young enough for is_mine and holds
        self.incarnation = ""  # of the registration that this client belongs to, if any
        self._is_confirmed: Callable[[], bool] = lambda: True  # asks that registration
        self._listener_failure = ""
        self.closed = False
        self._thread: _Thread | None = None
        self._stream: _Connection | None = None
        _after_forks(self._after_fork)

    def start(self) -> None:
        if self._daemons:
            self._thread = _spawn("ring-client-" + self.name, self._follow)

    def represent(self, id: str, incarnation: str, is_confirmed: Callable[[], bool]) -> None:
        """Makes a registration the own instance, instead of the daemon's."""
        self.self_id, self.incarnation, self._is_confirmed = id, incarnation, is_confirmed

    def wait(self, seconds: float) -> None:
        with self.changed:
            self.changed.wait_for(lambda: self.ring.has_owners() or self.closed, seconds)
            if not self._has_view:
                raise TimeoutError(f"ring {self.name} isn't known: {self.problem}")

    def owners(self, key: str | bytes, operation: str, count: int | None) -> Owners:
        ring = self.ring
        try:
            return ring.owners_of(ring.token_of(key), operation) if count is None else ring.owners(key, operation, count=count)
        except NoOwnersError:
            if operation == "live":
                raise
        with self.changed:
            try:
                return self.ring.owners(key, operation)  # it may have changed since
            except NoOwnersError:
                older = self._for_quorums
                if not older:
                    raise
            older.needed = True
            self._report(self._view_problem or _NO_QUORUM)
        return older.ring.owners(key, operation)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        return self.sent.holders(key)

    def is_mine(self, key: str | bytes) -> bool:
        current = self._is_current()
        try:
            return self._is_self(self.sent.owner(key)) and current
        except NoOwnersError:
            return False

    def holds(self, key: str | bytes) -> bool:
        current = self._is_current()
        return any(map(self._is_self, self.sent.holders(key))) and current

    def age(self) -> float:
        if not self._daemons:
            return 0.0
        older = self._for_quorums
        return time.monotonic() - (older.confirmed if older and older.needed else self._confirmed)

    def close(self) -> None:
        with self.changed:
            self.closed, self.fresh_until = True, -math.inf
            if self._stream:
                self._stream.abort()
            self._report("the client is closed")

    def join(self, timeout: float) -> None:
        """Waits for the thread to end after close()."""
        if self._thread:
            self._thread.join(timeout)

    def _is_current(self) -> bool:
        """Call it before reading the view, so that an old view is never judged by the age of a newer one."""
        return self._is_confirmed() and time.monotonic() < self.fresh_until

    def _is_self(self, instance: Instance) -> bool:
        return instance.id == self.self_id and self.incarnation in ("", instance.incarnation)

    def self_in(self, view: Ring) -> Instance | None:
        instance = view.instances.get(self.self_id)
        return instance if instance and self._is_self(instance) else None

    def knows_self(self) -> bool:
        """Whether a listener can rely on the daemon's view. Otherwise it would take all keys for lost."""
        return self.self_in(self.sent) is not None if self.incarnation else self._first_has_answered

    def report_listener(self, failure: str) -> None:
        """Takes the result of the listener's latest call. The caller has the lock."""
        self._listener_failure = failure
        self._report(self._view_problem)

    def is_announcing(self) -> bool:
        """Whether an async on_change hasn't finished."""
        return bool(self._announcement and self._announcement.function.uses_loop and not self._announcement.wait(0))

    def _report(self, view_problem: str) -> None:
        """Updates problem, and wakes all that wait for a change. The caller has the lock."""
        self._view_problem = view_problem
        self.problem = view_problem or self._listener_failure
        self.changed.notify_all()

    def _after_fork(self) -> None:
        """A child has only the thread that forked, and locks may be held by threads that it doesn't have."""
        self.changed = threading.Condition()
        self._stream, self._announcement, self._listener_failure = None, None, ""
        if self.on_change and self.on_change.is_calling():
            self.on_change = None  # it would fork again in each child, without end
        if not self.closed:
            self.problem = self._view_problem
            self.start()

    def _follow(self) -> None:
        pause, process = 0.1, _Process()
        longest_pause = 0.3 if self.incarnation else 2.0
        log = _WaitLog(f"The client of ring {self.name}")
        while not self.closed and process.is_current():
            if any(self._follow_one(daemon) for daemon in self._daemons):
                pause, log = 0.1, _WaitLog(f"The client of ring {self.name}")
            elif not self.closed:
                log.still_waiting(self._view_problem)
            with self.changed:
                self.changed.wait_for(lambda: self.closed, pause * random.uniform(0.5, 1.5))
            pause = min(longest_pause, pause * 2)

    def _follow_one(self, daemon: _Daemon) -> bool:
        """Follows a daemon until the connection ends; returns whether it has sent the ring."""
        with self.changed:
            if self.closed:
                return False
            stream = self._stream = _Connection(daemon)
        first, answered, event = daemon is self._daemons[0], False, ""
        try:
            path = f"{_ring_path(self.name)}?tokens=true&{_KNOWN_HASHES}"
            response = stream.request("GET", path, 2.5 * _MAX_SILENCE, accept="text/event-stream")
            tried = time.monotonic()
            with stream.failing_as_request():
                for line in response:
                    if answered and not first and time.monotonic() - tried > 5:
                        if self._first_answers():
                            return True
                        tried = time.monotonic()
                    before = self.ring
                    if line.startswith(b"event: "):
                        event = line[7:].decode().strip()
                    elif line.startswith(b"data: ") and event in ("ring", "change"):
                        self.receive(event, json.loads(line[6:]), first)
                        answered = True
                        self.announce(before)
                    elif line.startswith(b":") and answered:
                        self._choose_view(False)  # confirms the view, or ends the time for which an older one is kept
                        if self.ring is not before:
                            self.announce(before)
            problem = f"{daemon.url}: the daemon has closed the connection"
        except _RequestError as error:
            problem = str(error)
            if error.problem_type == "/problems/unknown-ring":
                self._take_ring_for_empty()
        finally:
            stream.close()
        with self.changed:
            if not self.closed:
                self._report(problem)
        return answered

    def _take_ring_for_empty(self) -> None:
        """A ring of applications disappears with its last instance, and a client without a connection misses that change.

        A fresh view stays, because a daemon that has restarted doesn't know the ring until its processes register again.
        """
        sent, before = self.sent, self.ring
        if time.monotonic() >= self.fresh_until and any(one.incarnation for one in sent.instances.values()):
            options = {"replicationFactor": sent.replicas, "zoneAware": sent.zone_aware, "keyHash": sent.key_hash}
            self.receive("ring", {**options, "restartGraceMillis": self._restart_grace * 1000, "instances": [], "leaderId": None}, first=False)
            self.announce(before)

    def _first_answers(self) -> bool:
        """Asks for the stream, because a daemon that is starting refuses only that."""
        try:
            with contextlib.closing(_Connection(self._daemons[0])) as connection:
                connection.request("GET", f"{_ring_path(self.name)}?{_KNOWN_HASHES}", 2, accept="text/event-stream")
        except _RequestError:
            return False
        return True

    def receive(self, event: str, data: Mapping[str, Any], first: bool) -> None:
        """Takes an event of the stream. first is whether it comes from the daemon of this host."""
        before = self.sent
        whole = event == "ring"
        key_hash = data["keyHash"] if whole else before.key_hash
        if key_hash not in _KEY_HASHES:
            raise ValueError(f"the ring has key_hash {key_hash}, which this client doesn't know: upgrade it")
        instances = {} if whole else dict(before.instances)
        tokens_by_id = {} if whole else dict(before.tokens_by_id)
        failing = set() if whole else set(self._failing)
        for gone in () if whole else data["removed"]:
            del instances[gone]
            failing.discard(gone)
            tokens_by_id.pop(gone, None)
        for one in data["instances"]:
            id = one["id"]
            instances[id] = _instance(one)
            failing.discard(id)
            if one["state"] == "ACTIVE" and one["status"] == "failing":
                failing.add(id)
            if one.get("tokens"):
                tokens_by_id[id] = array("I", one["tokens"])
            elif "tokens" in one:  # otherwise they are the same as before
                tokens_by_id.pop(id, None)
        tokens, ids = before.circle_for(tokens_by_id)
        replicas = data["replicationFactor"] if whole else before.replicas
        zone_aware = data["zoneAware"] if whole else before.zone_aware
        view = _View(instances, tokens, ids, replicas, zone_aware, key_hash, _tokens_by_id=tokens_by_id)
        self_id = data["selfId"] if whole and first and not self.incarnation else self.self_id
        leader = (data["leaderId"], data["epoch"]) if data["leaderId"] else None
        with self.changed:
            if self.closed:
                return
            if not self._has_view or self_id != self.self_id or not view.places_keys_like(before):
                self.changes += 1
            if whole:
                self._restart_grace = data["restartGraceMillis"] / 1000
            self.sent, self._failing, self.self_id, self.leader = view, failing, self_id, leader
            self._has_view = True
            self._first_has_answered |= first
            self._choose_view(whole)

    def _choose_view(self, first_of_connection: bool) -> None:
        with self.changed:
            if self.closed:
                return
            now = time.monotonic()
            kept = self._owners_keeper.update(self.sent, self._failing, first_of_connection, now)
            older = self._quorums_keeper.update(self.sent, self._failing, first_of_connection, now)
            self.ring, self._confirmed = (kept.ring, kept.confirmed) if kept else (self.sent, now)
            self._for_quorums = older = older if older and older.ring.key_hash == self.ring.key_hash else None
            self.fresh_until = now + self._restart_grace + _MAX_SILENCE
            self._report(_NO_OWNERS if kept else _NO_QUORUM if older and older.needed else "")

    def announce(self, before: Ring) -> None:
        if not self.on_change or self.closed:
            return
        call = _Call(self.on_change, before, self.ring)
        call.ended.add_done_callback(lambda _: self._log_failure(call.failure()))
        previous, self._announcement = self._announcement, call
        if previous and self.on_change.uses_loop:
            previous.ended.add_done_callback(lambda _: call.begin())
        else:
            call.begin()
        while not _running_loop() and not call.wait(0.1):  # a test that changes a FakeRing in a coroutine can't wait here
            if self.closed:
                call.cancel()

    def _log_failure(self, error: BaseException | None) -> None:
        if error:
            _logger.error("on_change of ring %s has failed", self.name, exc_info=error)
