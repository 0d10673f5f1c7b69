"""Makes this process an instance of a ring, until it leaves."""

from __future__ import annotations

import contextlib
import math
import os
import random
import socket
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any, cast

from ._checks import _check_labels, _check_listener, _check_name, _check_number, _check_placement
from ._client import RingClient
from ._connection import _RequestError
from ._daemon import _Daemon
from ._errors import RegistrationError, _logger
from ._handover import Handover
from ._loops import _T
from ._registrar import _STATES, _Confirmation, _HttpRegistrar, _Registrar
from ._ring import Instance, Ring, _Registered
from ._route import _Route

_MAX_NUMBERED_IDS = 256  # as many registrations as a daemon takes
_FIRST_HANDOVER_DELAY = 1.0  # seconds in which the peers learn of a newcomer, and begin to send it their writes


def _request_timeout(deadline: float) -> float:
    """Even the last attempt before a deadline gets the time to succeed."""
    return min(5.0, max(1.0, deadline - time.monotonic()))


class Registration:
    """This process as an instance of a ring. register() makes it; `with` calls leave() at the end. Any thread may use it.

    It is JOINING until ready(), ACTIVE until leave(), and LEAVING until the listener has handed over its keys.
    In a forked child, lookups work, but is_mine, holds, ready and leave raise RegistrationError.
    """

    def __init__(self, client: RingClient, id: str, incarnation: str, registrar: _Registrar, first: _Confirmation, ttl: float):
        self.id = id
        self.incarnation = incarnation
        self.ring = client  # for lookups; its lock guards the fields below
        self._registrar = registrar
        self._ttl = ttl
        self._state = "JOINING"  # what renewals say
        self._confirmation = first  # the answer to the request that was sent last
        self._failure = ""  # of the last request
        self._ended = ""  # why it isn't renewed any more
        self._was_ready = False
        self._leaver: threading.Thread | None = None  # the thread that has called leave() first
        self._has_left = False
        self._renewer: threading.Thread | None = None
        client.self_id, client._incarnation, client._valid_until = id, incarnation, first.valid_until

    def __enter__(self) -> Registration:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        if not self.ring._forked:
            self.leave()

    @property
    def problem(self) -> str:
        """What is wrong with the registration, the view or the listener; otherwise empty."""
        client = self.ring
        if client._forked:
            return client.problem
        own = client._self_in(client._sent)
        if self._ended or self._failure:
            return self._ended or self._failure
        if time.monotonic() >= client._valid_until:
            return "the daemon's confirmation of the registration has run out"
        if isinstance(own, _Registered) and not own.healthy:
            return "; ".join(filter(None, [f"{self.id} isn't healthy: {own._reason}", client.problem]))
        return client.problem or ("" if own else f"the daemon's view doesn't show {self.id}")

    def is_mine(self, key: str | bytes) -> bool:
        """Whether this process handles the key. False while the daemon doesn't confirm the registration, or the view is too old."""
        return self.ring.is_mine(key)

    def holds(self, key: str | bytes) -> bool:
        """Whether this process is among the holders of the key. Refuse to store other keys. Turns false like is_mine."""
        return self.ring.holds(key)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key. Write to all of them. May be empty."""
        return self.ring.holders(key)

    def route(self, key: str | bytes, local: Callable[[], _T], remote: Callable[[Instance], _T], timeout: float = 10.0, idempotent: bool = False) -> _T:
        """Returns local() if this process handles the key, and otherwise remote(owner). In a coroutine, await it.

        It tries again while the key has no owner, a function raises NotOwnerError, or remote() can't connect. After the timeout it
        raises TimeoutError with the cause; it never interrupts a function. Any other exception is passed on, because the call may
        have been executed. If the call is idempotent, it also tries again after I/O errors.
        """
        return cast(_T, _Route(self.ring, key, local, remote, timeout, idempotent).run(to_all=False))

    def route_all(
        self, key: str | bytes, local: Callable[[], object], remote: Callable[[Instance], object], timeout: float = 10.0, idempotent: bool = False
    ) -> Any:
        """Like route(), but ends when every holder of the key has accepted the call once, and has no result. In a coroutine, await it."""
        return _Route(self.ring, key, local, remote, timeout, idempotent).run(to_all=True)

    def ready(self, timeout: float = 60.0) -> None:
        """Waits until the listener has fetched this process's keys, and then becomes ACTIVE. Raises TimeoutError with the cause."""
        self._check_caller("ready")
        client, listener = self.ring, self.ring._listener
        deadline = time.monotonic() + timeout

        def is_healthy(view: Ring) -> bool:
            own = client._self_in(view)
            return own is not None and own.healthy

        def wait_for(condition: Callable[[], bool]) -> None:
            with client._changed:
                met = client._changed.wait_for(lambda: self._ended or self._leaver or condition(), deadline - time.monotonic())
                if self._ended or self._leaver:
                    raise RegistrationError(self._ended or f"{self.id} is leaving ring {client._name}")
                if not met:
                    raise TimeoutError(f"{self.id} isn't ready in ring {client._name} after {timeout:g} s: {self._cause('ACTIVE')}")

        while self._state == "JOINING":
            wait_for(lambda: is_healthy(client._sent) and (not listener or is_healthy(listener.finished)))
            if not self._send(lambda: self._registrar.put("ACTIVE", self._confirmation.registered_at, _request_timeout(deadline))):
                time.sleep(random.uniform(0.1, 0.3))
            wait_for(lambda: self._state != "JOINING" or time.monotonic() < deadline)
        wait_for(lambda: self._was_ready or self._shows(client._sent, "ACTIVE"))
        self._was_ready = True

    def leave(self, timeout: float = 60.0) -> None:
        """Becomes LEAVING, waits until the listener has handed over the keys, and removes the registration.

        After the timeout it removes the registration all the same, and then raises TimeoutError with the cause.
        """
        self._check_caller("leave")
        client, listener = self.ring, self.ring._listener
        deadline = time.monotonic() + timeout
        with client._changed:
            if self._leaver:  # it is this thread if a signal handler has interrupted leave()
                if not client._changed.wait_for(lambda: self._has_left or self._leaver is threading.current_thread(), timeout):
                    raise TimeoutError(f"{self.id} is still leaving ring {client._name} after {timeout:g} s: {self._cause('LEAVING')}")
                return
            self._leaver, self._state = threading.current_thread(), "LEAVING"
            client._changed.notify_all()
        problems = []
        try:
            if not self._ended:  # if this request fails, the renewals send the state
                self._send(lambda: self._registrar.put("LEAVING", self._confirmation.registered_at, _request_timeout(deadline)))
            with client._changed:
                if not client._changed.wait_for(
                    lambda: not listener or self._ended or self._shows(listener.finished, "LEAVING"), deadline - time.monotonic()
                ):
                    problems.append(f"hasn't handed over its keys after {timeout:g} s: {self._cause('LEAVING')}")
        finally:
            not_removed = self._remove(deadline)
        if not_removed:
            problems.append(f"couldn't remove its registration, which will expire: {not_removed}")
        if problems:
            raise TimeoutError(f"{self.id} has left ring {client._name}, but " + "; and ".join(problems))

    def _check_caller(self, method: str) -> None:
        self.ring._check_not_forked()
        if self.ring._listener and self.ring._listener.thread is threading.current_thread():
            raise RuntimeError(f"{method}() waits for the hand-over listener, so the listener can't call it")

    def _shows(self, view: Ring, state: str) -> bool:
        own = self.ring._self_in(view)
        return own is not None and own.state == state

    def _cause(self, state: str) -> str:
        """Why the way to that state takes so long."""
        listener, problem = self.ring._listener, self.problem
        if listener and listener.failure not in problem:
            return f"{problem}; {listener.failure}"
        busy = listener and listener.is_due()
        return problem or ("the hand-over listener hasn't finished" if busy else f"the daemon's view doesn't show it as {state}")

    def _remove(self, deadline: float) -> str:
        """Stops all threads and removes the registration. Returns why that has failed."""
        client = self.ring
        try:
            registered = self._end(f"{self.id} has left ring {client._name}")
            client.close()
            deadline = min(deadline, time.monotonic() + self._ttl)  # later, the registration has expired anyway
            while registered:
                try:
                    self._registrar.delete(_request_timeout(deadline))
                    break
                except _RequestError as error:
                    if error.id_taken:
                        break
                    if not error.temporary or time.monotonic() >= deadline:
                        return str(error)
                time.sleep(random.uniform(0.1, 0.3))
            return ""
        finally:
            with client._changed:
                self._has_left = True
                client._changed.notify_all()
            for thread in self._renewer, client._follower, client._listener.thread if client._listener else None:
                if thread:
                    thread.join(1)  # a listener that hangs can't be stopped

    def _end(self, reason: str) -> bool:
        """Stops the renewals and the listener. Returns False if that was done before."""
        client = self.ring
        with client._changed:
            if self._ended:
                return False
            self._ended, client._valid_until = reason, -math.inf
            if client._listener:
                client._listener.stopped = True
            client._changed.notify_all()
        self._registrar.stop_renewing()
        return True

    def _lose(self, why: str) -> None:
        if self._end(f"the registration of {self.id} in ring {self.ring._name} is lost, so register again: {why}"):
            _logger.error("The registration of %s in ring %s is lost: %s", self.id, self.ring._name, why)

    def _send(self, request: Callable[[], _Confirmation]) -> bool:
        """Makes a request and notes its result. Returns whether it has succeeded."""
        client = self.ring
        try:
            answer = request()
        except _RequestError as error:
            if error.id_taken:
                self._lose(str(error))
            with client._changed:
                self._failure = f"the registration isn't confirmed: {error}"
            return False
        with client._changed:
            self._failure = ""
            self._state = max(self._state, answer.state, key=_STATES.index)
            if answer.sent >= self._confirmation.sent and not self._ended:
                self._confirmation, client._valid_until = answer, answer.valid_until
            client._changed.notify_all()
        return True

    def _handover_progress(self) -> str:
        return self.ring._listener.progress() if self.ring._listener else "none"

    def _start_renewing(self, registrar: _HttpRegistrar) -> None:
        self._renewer = threading.Thread(target=self._renew, args=(registrar,), name="ring-renewal-" + self.ring._name, daemon=True)
        self._renewer.start()

    def _renew(self, registrar: _HttpRegistrar) -> None:
        failures = 0  # in a row
        with contextlib.closing(registrar.renewals):
            while not self._ended:
                began = time.monotonic()
                if self._send(lambda: registrar.renew(self._state, self._confirmation.registered_at, self._handover_progress())):
                    if failures > 1:
                        _logger.info("The registration of %s in ring %s is confirmed again", self.id, self.ring._name)
                    failures, pause = 0, began + 0.1 - time.monotonic()
                else:
                    # The first failure may be only a closed connection, and the daemon allows a second to replace that.
                    failures += 1
                    pause = 0 if failures == 1 else random.uniform(0.1, min(0.5, 0.1 * failures))
                    if failures == 2 and not self._ended:
                        _logger.warning("%s keeps trying to renew its registration in ring %s: %s", self.id, self.ring._name, self._failure)
                with self.ring._changed:
                    self.ring._changed.wait_for(lambda: self._ended, pause)


def register(
    ring: str,
    *,
    port: int | None = None,
    id: str | None = None,
    address: str | None = None,
    zone: str | None = None,
    weight: int = 1,
    labels: Mapping[str, str] | None = None,
    replicas: int = 1,
    spread: str = "hosts",
    ttl: float = 10.0,
    on_handover: Callable[[Handover], object] | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> Registration:
    """Makes this process a JOINING instance of a ring, which is created on first use. Call ready() next.

    port, address  where other processes reach this one; the default address is that of the host
    id             decides which keys it gets; by default HOSTNAME-PORT, or without a port the first free HOSTNAME-N
    weight         1 to 32; its share of the keys, relative to the others
    replicas       1 to 16; how many owners a key has
    spread         the owners of a key are on different "hosts", in different "zones", or "anywhere"
    ttl            1 to 600; the seconds for which the registration holds without a renewal
    on_handover    moves this process's data whenever the ring changes; see Handover
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    While the daemon is away or another process has the ID, it tries for twice the ttl. Then it raises RegistrationError.
    """
    _check_name("ring", ring)
    if id is not None:
        _check_name("id", id)
    if port is not None:
        _check_number("port", port, 65535)
    _check_number("weight", weight, 32)
    _check_placement(replicas, spread)
    _check_labels(labels)
    _check_listener(on_handover)
    if not isinstance(ttl, (int, float)) or not 1 <= ttl <= 600:
        raise ValueError(f"ttl must be from 1 to 600 seconds, not {ttl!r}")
    daemon = _Daemon(url, token, ca_file)
    incarnation = os.urandom(12).hex()
    fields = {
        "incarnation": incarnation,
        "address": address,
        "port": port,
        "zone": zone,
        "weight": weight,
        "labels": dict(labels) if labels else None,
        "replicas": replicas,
        "spread": spread,
        "ttl": f"{round(ttl * 1000)}ms",
    }
    deadline = time.monotonic() + 2 * ttl
    number = 1
    while True:
        chosen = id or f"{socket.gethostname()}-{port or number}"
        registrar = _HttpRegistrar(daemon, ring, chosen, fields)
        try:
            first = registrar.put("JOINING", "", _request_timeout(deadline))
            break
        except _RequestError as error:
            numbered = error.id_taken and not id and not port
            if numbered and number < _MAX_NUMBERED_IDS:
                number += 1
            elif not numbered and (error.id_taken or error.temporary) and time.monotonic() < deadline:
                time.sleep(0.25)
            else:
                advice = " (the daemon is too old for registrations: upgrade it)" if error.status in (404, 405) else ""
                raise RegistrationError(f"can't register {chosen} in ring {ring}: {error}{advice}") from None
    client = RingClient.__new__(RingClient)
    client._set_up(ring, [daemon], threading.Condition(), None)
    registration = Registration(client, chosen, incarnation, registrar, first, ttl)
    client._start(on_handover, _FIRST_HANDOVER_DELAY)
    registration._start_renewing(registrar)
    return registration
