"""Follows a ring through a daemon's event stream, also in a forked child."""

from __future__ import annotations

import contextlib
import json
import math
import os
import random
import threading
import time
import weakref
from array import array
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._calls import _Call, _Function
from ._checks import _check_listener
from ._connection import _Connection, _connections, _RequestError, _ring_path
from ._daemon import _Daemon
from ._errors import NoOwnersError, RegistrationError, _logger
from ._handover import Handover, _Listener
from ._keeper import _Keeper, _Usable
from ._loops import _in_thread, _running_loop
from ._ring import Instance, Owners, Ring, _instance
from ._tokens import _KEY_HASHES, _KNOWN_HASHES

_MAX_SILENCE = 10  # seconds between a daemon's signs of life
_NO_OWNERS = "no instance can serve; using the last usable ring"
_NO_QUORUM = "too few instances for a quorum; using the last usable ring"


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
    ):
        """The first of urls is the daemon of this host; others are used while it can't be reached.

        Without urls, token or ca_file it finds them as the commands do. on_change gets the view before and after each change, and
        delays the next one. on_handover has a thread of its own, and works for the instance of this host's daemon.
        If they are async, they run on the loop in which the client is created, or on the library's if there is none.
        """
        _check_listener("on_handover", on_handover)
        daemons = [_Daemon(url, token, ca_file) for url in ([urls] if isinstance(urls, str) else urls or [""])]
        self._set_up(ring, daemons, threading.Condition(), on_change)
        self._start(_Function(on_handover, _running_loop()) if on_handover else None, 0)

    def _set_up(
        self, ring: str, daemons: Sequence[_Daemon], changed: threading.Condition, on_change: Callable[[Ring, Ring], object] | None
    ) -> None:
        """Has no daemons if a FakeRing provides the views."""
        _check_listener("on_change", on_change)
        self.ring = Ring({}, [], [], 1, False)
        self.self_id = ""  # the instance of the first daemon, so of this host; or that of the registration
        self.leader: tuple[str, int] | None = None  # id and epoch
        self.problem = "no daemon has answered yet"  # or why lookups use an older view, or the listener fails; otherwise empty
        self._name = ring
        self._daemons = daemons
        self._on_change = _Function(on_change, _running_loop()) if on_change else None
        self._announcement: _Call | None = None  # the latest call of on_change
        self._changed = changed  # the lock for changes of all fields; notified after each
        self._sent = self.ring  # the daemon's view
        self._has_view = False
        self._first_has_answered = False
        self._changes = 0  # how often the daemon's view has changed in a way that matters for a hand-over
        self._failing: set[str] = set()  # its ACTIVE instances whose check fails
        self._owners_keeper = _Keeper(Ring._has_owners)
        self._quorums_keeper = _Keeper(Ring._has_quorums)
        self._for_quorums: _Usable | None = None
        self._view_problem = self.problem
        self._confirmed = time.monotonic()  # the view in use, which may be a kept one
        self._restart_grace = 0.0
        self._fresh_until = -math.inf  # until then, the daemon's view is young enough for is_mine and holds
        self._incarnation = ""  # of the registration that this client belongs to, if any
        self._valid_until = math.inf  # of that registration
        self._before_asking: Callable[[], None] | None = None  # set if that registration is shared
        self._forked = False
        self._closed = False
        self._listener: _Listener | None = None
        self._follower: threading.Thread | None = None
        self._stream: _Connection | None = None

    def _start(self, on_handover: _Function | None, delay: float) -> None:
        if on_handover:
            self._listener = _Listener(self, on_handover, delay)
            self._listener.thread.start()
        _clients.add(self)
        if self._daemons:
            self._follower = threading.Thread(target=self._follow, name="ring-client-" + self._name, daemon=True)
            self._follower.start()

    def wait(self, seconds: float) -> None:
        """Waits until an instance serves, so that lookups work. Raises TimeoutError only if no view has arrived in that time."""
        with self._changed:
            self._changed.wait_for(lambda: self.ring._has_owners() or self._closed, seconds)
            if not self._has_view:
                raise TimeoutError(f"ring {self._name} isn't known: {self.problem}")

    async def wait_async(self, seconds: float) -> None:
        """Like wait(), without blocking the event loop."""
        await _in_thread(lambda: self.wait(seconds))

    def owner(self, key: str | bytes) -> Instance:
        """The instance that handles the key now."""
        return self.ring.owner(key)

    def owners(self, key: str | bytes, operation: str = "live", *, count: int | None = None) -> Owners:
        """The instances that handle the key now, or those to ask for another operation. count is as in Ring.owners.

        Unlike a lookup in self.ring, this one uses an older view if the key has no quorum while daemons restart.
        """
        ring = self.ring
        try:
            return ring.owners_of(ring.token_of(key), operation) if count is None else ring.owners(key, operation, count=count)
        except NoOwnersError:
            if operation == "live":
                raise
        with self._changed:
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
        """The instances that store the key, by the daemon's latest view. Write to all of them. May be empty."""
        return self._sent.holders(key)

    def is_mine(self, key: str | bytes) -> bool:
        """Whether the own instance handles the key. False once the daemon has been silent for its restart_grace and 10 s."""
        current = self._is_current()
        try:
            return self._is_self(self._sent.owner(key)) and current
        except NoOwnersError:
            return False

    def holds(self, key: str | bytes) -> bool:
        """Whether the own instance is among the holders of the key. Turns false like is_mine."""
        current = self._is_current()
        return any(map(self._is_self, self._sent.holders(key))) and current

    def age(self) -> float:
        """How many seconds ago the daemon confirmed the view; at most 10 while there is no problem."""
        if not self._daemons:
            return 0.0
        older = self._for_quorums
        return time.monotonic() - (older.confirmed if older and older.needed else self._confirmed)

    def close(self) -> None:
        """Stops following. Lookups continue with the last view, but is_mine and holds are false."""
        with self._changed:
            self._closed, self._fresh_until = True, -math.inf
            if self._listener:
                self._listener.stopped = True
            if self._stream:
                self._stream.abort()
            self._report("the client is closed")

    def _is_current(self) -> bool:
        """Call it before reading the view, so that an old view is never judged by the age of a newer one."""
        self._check_not_forked()
        if self._before_asking:
            self._before_asking()
        now = time.monotonic()
        return now < self._fresh_until and now < self._valid_until

    def _check_not_forked(self) -> None:
        if self._forked and self._incarnation:
            raise RegistrationError(f"{self.self_id} is the registration of the parent process: call register() after the fork, or with shared=True")

    def _is_self(self, instance: Instance) -> bool:
        return instance.id == self.self_id and self._incarnation in ("", instance.incarnation)

    def _self_in(self, view: Ring) -> Instance | None:
        instance = view.instances.get(self.self_id)
        return instance if instance and self._is_self(instance) else None

    def _knows_self(self) -> bool:
        """Whether a listener can rely on the daemon's view. Otherwise it would take all keys for lost."""
        return self._self_in(self._sent) is not None if self._incarnation else self._first_has_answered

    def _report(self, view_problem: str) -> None:
        """Updates problem, and wakes all that wait for a change. The caller has the lock."""
        self._view_problem = view_problem
        self.problem = view_problem or (self._listener.failure if self._listener else "")
        self._changed.notify_all()

    def _after_fork(self) -> None:
        """A child has only the thread that forked, and locks may be held by threads that it doesn't have."""
        self._changed = threading.Condition()
        self._forked, self._stream, self._announcement = True, None, None
        if self._listener:
            self._listener.stopped, self._listener = True, None
        if self._follower is threading.current_thread():
            self._on_change = None  # it would fork again in each child, without end
        if not self._closed:
            self.problem = self._view_problem
            self._start(None, 0)

    def _follow(self) -> None:
        pause = 0.1
        longest_pause = 0.3 if self._incarnation else 2.0
        while not self._closed and self._follower is threading.current_thread():
            if any(self._follow_one(daemon) for daemon in self._daemons):
                pause = 0.1
            with self._changed:
                self._changed.wait_for(lambda: self._closed, pause * random.uniform(0.5, 1.5))
            pause = min(longest_pause, pause * 2)

    def _follow_one(self, daemon: _Daemon) -> bool:
        """Follows a daemon until the connection ends; returns whether it has sent the ring."""
        with self._changed:
            if self._closed:
                return False
            stream = self._stream = _Connection(daemon)
        first, answered, event = daemon is self._daemons[0], False, ""
        try:
            path = f"{_ring_path(self._name)}?tokens=true&{_KNOWN_HASHES}"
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
                        self._receive(event, json.loads(line[6:]), first)
                        answered = True
                        self._announce(before)
                    elif line.startswith(b":") and answered:
                        self._choose_view(False)  # confirms the view, or ends the time for which an older one is kept
                        if self.ring is not before:
                            self._announce(before)
            problem = f"{daemon.url}: the daemon has closed the connection"
        except _RequestError as error:
            problem = str(error)
        finally:
            stream.close()
        with self._changed:
            if not self._closed:
                self._report(problem)
        return answered

    def _first_answers(self) -> bool:
        """Asks for the stream, because a daemon that is starting refuses only that."""
        try:
            with contextlib.closing(_Connection(self._daemons[0])) as connection:
                connection.request("GET", f"{_ring_path(self._name)}?{_KNOWN_HASHES}", 2, accept="text/event-stream")
        except _RequestError:
            return False
        return True

    def _receive(self, event: str, data: Mapping[str, Any], first: bool) -> None:
        """Takes an event of the stream. first is whether it comes from the daemon of this host."""
        before = self._sent
        whole = event == "ring"
        key_hash = data.get("keyHash", "fnv1a") if whole else before.key_hash  # older daemons don't name it
        if key_hash not in _KEY_HASHES:
            raise ValueError(f"the ring has key_hash {key_hash}, which this client doesn't know: upgrade it")
        instances = {} if whole else dict(before.instances)
        tokens_by_id = {} if whole else dict(before._tokens_by_id)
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
        tokens, ids = before._circle_for(tokens_by_id)
        replicas = data["replicationFactor"] if whole else before.replicas
        zone_aware = data["zoneAware"] if whole else before.zone_aware
        view = Ring(instances, tokens, ids, replicas, zone_aware, key_hash, _tokens_by_id=tokens_by_id)
        self_id = data["selfId"] if whole and first and not self._incarnation else self.self_id
        leader = (data["leaderId"], data["epoch"]) if data["leaderId"] else None
        with self._changed:
            if self._closed:
                return
            if not self._has_view or self_id != self.self_id or not view._places_keys_like(before):
                self._changes += 1
            if whole:
                self._restart_grace = data.get("restartGraceMillis", 5000) / 1000  # older daemons don't name it
            self._sent, self._failing, self.self_id, self.leader = view, failing, self_id, leader
            self._has_view = True
            self._first_has_answered |= first
            self._choose_view(whole)

    def _choose_view(self, first_of_connection: bool) -> None:
        with self._changed:
            if self._closed:
                return
            now = time.monotonic()
            kept = self._owners_keeper.update(self._sent, self._failing, first_of_connection, now)
            older = self._quorums_keeper.update(self._sent, self._failing, first_of_connection, now)
            self.ring, self._confirmed = (kept.ring, kept.confirmed) if kept else (self._sent, now)
            self._for_quorums = older = older if older and older.ring.key_hash == self.ring.key_hash else None
            self._fresh_until = now + self._restart_grace + _MAX_SILENCE
            self._report(_NO_OWNERS if kept else _NO_QUORUM if older and older.needed else "")

    def _announce(self, before: Ring) -> None:
        if not self._on_change or self._closed:
            return
        call = _Call(self._on_change, before, self.ring)
        call.ended.add_done_callback(lambda _: self._log_failure(call.failure()))
        previous, self._announcement = self._announcement, call
        if previous and self._on_change.uses_loop:
            previous.ended.add_done_callback(lambda _: call.begin())
        else:
            call.begin()
        while not _running_loop() and not call.wait(0.1):  # a test that changes a FakeRing in a coroutine can't wait here
            if self._closed:
                call.cancel()

    def _log_failure(self, error: BaseException | None) -> None:
        if error:
            _logger.error("on_change of ring %s has failed", self._name, exc_info=error)


_clients: weakref.WeakSet[RingClient] = weakref.WeakSet()


def _after_fork() -> None:
    for connection in list(_connections):
        connection._after_fork()
    for client in list(_clients):
        client._after_fork()


if hasattr(os, "register_at_fork"):  # Windows has no fork
    os.register_at_fork(after_in_child=_after_fork)
