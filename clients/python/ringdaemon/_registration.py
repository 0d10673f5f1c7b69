"""Makes this process an instance of a ring, until it leaves."""

import contextlib
import math
import random
import re
import threading
import time
from collections.abc import AsyncIterator, Callable
from typing import Any, Self, cast

from ._calls import _Function
from ._checks import _check_listener, _check_seconds
from ._connection import _RequestError
from ._errors import PoolError, RegistrationError, _logger
from ._exits import _exits
from ._follower import _Follower
from ._forks import _Process, _spawn, _Thread
from ._handover import _Listener
from ._item import Term
from ._leader import Leader, _candidate
from ._loops import _in_thread, _running_loop
from ._participant import _Participant
from ._pool_link import _PoolLink
from ._registrar import _STATES, _Confirmation, _HttpRegistrar, _Registrar
from ._ring import Instance, Ring, _Registered
from ._ring_client import RingClient
from ._route import _Caller, _Route
from ._sharing import _Shared, _Sharing
from ._signals import _in_main_thread, _SignalDelay
from ._worker import _worker_fields
from ._worker_loop import _Stopping

_JOIN_PATIENCE = 2.0  # seconds for which a process's first question waits for the daemon
_UNCONFIRMED = _Confirmation("JOINING", "", -math.inf, -math.inf)


def _request_timeout(deadline: float) -> float:
    """Even the last attempt before a deadline gets the time to succeed."""
    return min(5.0, max(1.0, deadline - time.monotonic()))


class Registration:
    """This process as an instance of a ring. register() makes it; `with` and `async with` leave at the end. Any thread may use it.

    It is JOINING until ready(), ACTIVE until leave(), and LEAVING until the listener has handed over its keys.
    In a forked child, lookups work, but the other methods raise RegistrationError, unless the registration is shared.
    """

    def __init__(
        self,
        client: _Follower,
        id: str,
        incarnation: str,
        registrar: _Registrar,
        first: _Confirmation,
        ttl: float,
        _listener: _Listener | None = None,
        _new_registrar: Callable[[], _HttpRegistrar] | None = None,
        _serves: bool = False,
    ):
        """Starts the client, the listener and the renewals. A shared registration gets a _new_registrar for each process that joins."""
        self.id = id
        self.incarnation = incarnation
        self.ring = RingClient(_follower=client)  # for lookups
        self._client = client  # its lock guards the fields below
        self._listener = _listener
        self._process = _Process()
        self._registrar = registrar
        self._ttl = ttl
        self._state = "JOINING"  # what renewals say
        self._confirmation = first  # the answer to the request that was sent last
        self._valid_until = first.valid_until
        self._failure = ""  # of the last request
        self._ended = ""  # why it isn't renewed any more
        self._was_ready = False
        self._leaver: threading.Thread | None = None  # the thread that has called leave() first
        self._has_left = False
        self._delays_stop = False  # whether a signal to stop the process waits until it has left
        self._renewer: _Thread | None = None
        self._sharing = self._share(_new_registrar) if _new_registrar else None
        self._joined = True  # false while a shared registration is left to other processes
        self._candidate: _Participant | None = None
        self._caller = _Caller(client, lambda: self.problem, self._stands_for)
        client.represent(id, incarnation, self._is_confirmed)
        client.start()
        if _listener:
            _listener.start()
        registrar.keep(self._start_renewing, self._end)
        if _serves and self._sharing:
            self._sharing.serve()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        if self._process.is_current():
            self.leave()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        if self._process.is_current():
            await self.leave_async()

    @property
    def problem(self) -> str:
        """What is wrong with the registration, the view, the listener or the candidate; otherwise empty."""
        client = self._client
        if not self._process.is_current() or not (self._joined or self._ended):
            return client.problem
        own = client.self_in(client.sent)
        if self._ended or self._failure:
            return self._ended or self._failure
        if time.monotonic() >= self._valid_until:
            return "the daemon's confirmation of the registration has run out"
        if isinstance(own, _Registered) and not own.healthy:
            return "; ".join(filter(None, [f"{self.id} isn't healthy: {own.reason}", client.problem]))
        if not own:
            return client.problem or f"the daemon's view doesn't show {self.id}"
        loop = self._candidate.loop if self._candidate else None
        return client.problem or (f"it can't be the ring's leader: {loop.problem}" if loop and loop.is_refused() else "")

    def is_mine(self, key: str | bytes) -> bool:
        """Whether this process handles the key. False while the daemon doesn't confirm the registration, or the view is too old."""
        return self._client.is_mine(key)

    def holds(self, key: str | bytes) -> bool:
        """Whether this process is among the holders of the key. Refuse to store other keys. Turns false like is_mine."""
        return self._client.holds(key)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key. Write to all of them. May be empty."""
        return self._client.holders(key)

    def route[T](self, key: str | bytes, local: Callable[[], T], remote: Callable[[Instance], T], timeout: float = 10.0, idempotent: bool = False) -> T:
        """Returns local() if this process handles the key, and otherwise remote(owner). In a coroutine, await it.

        It tries again while the key has no owner, a function raises NotOwnerError, or remote() can't connect. After the timeout it
        raises TimeoutError with the cause; it never interrupts a function. Any other exception is passed on, because the call may
        have been executed. If the call is idempotent, it also tries again after I/O errors.
        """
        self._note_question()
        return cast(T, _Route(self._caller, key, local, remote, timeout, idempotent).run(to_all=False))

    def route_all(
        self, key: str | bytes, local: Callable[[], object], remote: Callable[[Instance], object], timeout: float = 10.0, idempotent: bool = False
    ) -> Any:
        """Like route(), but ends when every holder of the key has accepted the call once, and has no result. In a coroutine, await it."""
        self._note_question()
        return _Route(self._caller, key, local, remote, timeout, idempotent).run(to_all=True)

    def lead(
        self, function: Callable[[Term], object] | None = None, *, lease: float = 15.0, stop_time: float | None = None, quick_failover: bool = False
    ) -> Leader:
        """Makes this process a candidate for the leader of its ring, in the background, while it is ACTIVE. See Leader.

        leave() ends the candidacy first. Each process of a shared registration is a candidate of its own.
        """
        self._check_not_forked()
        _check_listener("function", function)
        stopping = _Stopping(stop_time, quick_failover)
        fields = _worker_fields(None, None, lease, stopping.time)
        self._take_part()

        def new_id() -> str:
            return f"{re.sub('[^!-~]', '_', self.id)[:100]}-{_Process().id}"  # a restarted process needn't wait for the last one's lease

        def new_link(id: str, called: _Function) -> _PoolLink:
            return self._registrar.candidate_link(id, fields, called, lambda: min(self._valid_until, self._client.fresh_until))

        with self._client.changed:
            self._check_not_leaving()
            if self._candidate and not (self._candidate.is_leaving() or self._candidate.is_barred()):
                raise RegistrationError(f"{self.id} is a candidate in ring {self._client.name} already: call lead() once")
            candidate = _candidate(self._client.name, function, new_id, new_link, stopping, blocking=False)
            candidate.set_available(self._state == "ACTIVE")
            candidate.start_for_instance(self._sharing.serve if self._sharing else None)
            self._candidate = candidate
        return Leader(self._client.name, _participant=candidate)

    @contextlib.asynccontextmanager
    async def serving(self, pause: float = 1.0, timeout: float = 60.0) -> AsyncIterator[Registration]:
        """For the lifespan of a web server: calls ready() and leave_on_signal() at the start, and leave() at the end."""
        _check_seconds("pause", pause)
        async with contextlib.AsyncExitStack() as at_end:
            at_end.push_async_callback(self.leave_async, timeout)
            await self.ready_async(timeout)
            if _in_main_thread():  # elsewhere, as in a test, the server gets no signals either
                at_end.callback(_SignalDelay(lambda: self._leave_before_stop(pause, timeout)).close)
            yield self

    def leave_on_signal(self, pause: float = 1.0, timeout: float = 60.0) -> None:
        """On SIGTERM or Ctrl-C, leaves the ring while the server's port is still open. Call it in the main thread, after signal.signal().

        The earlier handler gets the signal after the pause, in which the peers learn of the change. Lookups and route() go on.
        If the daemon is away, the process's workers and candidates leave at once, because the process may be killed during the wait.
        """
        self._check_not_forked()
        _check_seconds("pause", pause)
        _SignalDelay(lambda: self._leave_before_stop(pause, timeout))

    def _leave_before_stop(self, pause: float, timeout: float) -> None:
        self._delays_stop = True
        try:
            self._leave(timeout, keep_following=True)
        except TimeoutError as error:
            _logger.error("%s", error)
        time.sleep(pause)

    def _hurry_workers(self) -> None:
        """Comes after a failed request. A stop that waits for the daemon must not keep the process's items and leads from moving."""
        if self._delays_stop:
            _exits.begin_leaving()

    async def ready_async(self, timeout: float = 60.0) -> None:
        """Like ready(), without blocking the event loop."""
        self._take_part()
        await _in_thread(lambda: self.ready(timeout))

    async def leave_async(self, timeout: float = 60.0) -> None:
        """Like leave(), without blocking the event loop."""
        await _in_thread(lambda: self.leave(timeout))

    def ready(self, timeout: float = 60.0) -> None:
        """Waits until the listener has fetched this process's keys, and then becomes ACTIVE. Raises TimeoutError with the cause."""
        self._check_caller("ready")
        self._take_part()
        client, listener = self._client, self._listener
        deadline = time.monotonic() + timeout

        def is_healthy(view: Ring) -> bool:
            own = client.self_in(view)
            return own is not None and own.healthy

        def wait_for(condition: Callable[[], bool]) -> None:
            with client.changed:
                met = self._wait_for("ready", lambda: self._ended or self._leaver or condition(), deadline)
                self._check_not_leaving()
                if not met:
                    raise TimeoutError(f"{self.id} isn't ready in ring {client.name} after {timeout:g} s: {self._cause('ACTIVE')}")

        while self._state == "JOINING":
            wait_for(lambda: is_healthy(client.sent) and (not listener or is_healthy(listener.finished)))
            if not self._send(lambda: self._registrar.put("ACTIVE", self._confirmation.registered_at, _request_timeout(deadline))):
                time.sleep(random.uniform(0.1, 0.3))
            wait_for(lambda: self._state != "JOINING" or time.monotonic() < deadline)
        wait_for(lambda: self._was_ready or self._shows(client.sent, "ACTIVE"))
        self._was_ready = True

    def leave(self, timeout: float = 60.0) -> None:
        """Gives up the lead, becomes LEAVING, waits until the listener has handed over the keys, and removes the registration.

        After the timeout it removes the registration all the same, and then raises TimeoutError with the cause.
        """
        self._check_caller("leave")
        if self._candidate and not self._candidate.is_calling():
            self._candidate.check_may_block("leave")
        self._leave(timeout, keep_following=False)

    def _leave(self, timeout: float, keep_following: bool) -> None:
        client, listener = self._client, self._listener
        deadline = time.monotonic() + timeout
        with client.changed:
            if self._leaver:  # it is this thread if a signal handler has interrupted leave()
                if not self._wait_for("leave", lambda: self._has_left or self._leaver is threading.current_thread(), deadline):
                    raise TimeoutError(f"{self.id} is still leaving ring {client.name} after {timeout:g} s: {self._cause('LEAVING')}")
                if self._has_left and not keep_following:
                    client.close()
                return
            self._leaver = threading.current_thread()
            client.changed.notify_all()
        problems = []
        try:
            if self._sharing:
                self._sharing.release_masters()
            self._end_candidacy(deadline)
            with client.changed:
                self._state = "LEAVING"
            if self._joined and not self._ended:  # if this request fails, the renewals send the state
                self._send(lambda: self._registrar.put("LEAVING", self._confirmation.registered_at, _request_timeout(deadline)))
            if not self._wait_for("leave", lambda: not listener or self._ended or self._shows(listener.finished, "LEAVING"), deadline):
                problems.append(f"hasn't handed over its keys after {timeout:g} s: {self._cause('LEAVING')}")
        finally:
            not_removed = self._remove(deadline, keep_following)
        if not_removed:
            problems.append(f"couldn't remove its registration, so its keys move when that expires: {not_removed}")
        if problems:
            raise TimeoutError(f"{self.id} has left ring {client.name}, but " + "; and ".join(problems))

    def _end_candidacy(self, deadline: float) -> None:
        candidate = self._candidate
        if candidate:
            candidate.begin_leaving()
            if not candidate.is_calling():
                with contextlib.suppress(PoolError):  # a refusal, which it has logged
                    candidate.wait("leave", deadline - time.monotonic())

    def _wait_for(self, method: str, condition: Callable[[], object], deadline: float) -> bool:
        """Waits in short steps, because a plain listener may turn out to need the event loop that this thread runs."""
        client = self._client
        with client.changed:
            while not client.changed.wait_for(condition, min(0.1, deadline - time.monotonic())):
                if self._listener:
                    self._listener.function.check_may_block(method)
                if time.monotonic() >= deadline:
                    return False
        return True

    def _check_caller(self, method: str) -> None:
        self._check_not_forked()
        listener = self._listener
        if listener and not listener.stopped:
            if listener.function.is_calling():
                raise RuntimeError(f"{method}() waits for the hand-over listener, so the listener can't call it")
            listener.function.check_may_block(method)

    def _check_not_forked(self) -> None:
        if not self._process.is_current():
            raise RegistrationError(f"{self.id} is the registration of the parent process: call register() after the fork, or with shared=True")

    def _note_question(self) -> None:
        self._check_not_forked()
        if self._sharing:
            self._sharing.serve()

    def _is_confirmed(self) -> bool:
        self._note_question()
        return time.monotonic() < self._valid_until

    def _check_not_leaving(self) -> None:
        if self._ended or self._leaver:
            raise RegistrationError(self._ended or f"{self.id} is leaving ring {self._client.name}")

    def _stands_for(self, instance: Instance) -> bool:
        """Whether calls for that instance belong in this process. Once it has left, a successor or a sharing process may serve its ID."""
        return instance.id == self.id and not (self._ended and (self._sharing or instance.incarnation != self.incarnation))

    def _shows(self, view: Ring, state: str) -> bool:
        own = self._client.self_in(view)
        return own is not None and own.state == state

    def _cause(self, state: str) -> str:
        """Why the way to that state takes so long."""
        listener, problem = self._listener, self.problem
        if listener and listener.failure not in problem:
            return f"{problem}; {listener.failure}"
        busy = listener and listener.is_due()
        return problem or ("the hand-over listener hasn't finished" if busy else f"the daemon's view doesn't show it as {state}")

    def _remove(self, deadline: float, keep_following: bool) -> str:
        """Stops the threads and removes the registration. Returns why that has failed."""
        client = self._client
        try:
            registered = self._end(f"{self.id} has left ring {client.name}") and self._joined
            if not keep_following:
                client.close()
            return self._delete(deadline) if registered else ""
        finally:
            with client.changed:
                self._has_left = True
                client.changed.notify_all()
            for thread in self._renewer, None if keep_following else client, self._listener:
                if thread:
                    thread.join(1)  # a listener that hangs can't be stopped

    def _delete(self, deadline: float) -> str:
        """Returns why it has failed."""
        deadline = min(deadline, time.monotonic() + self._ttl)  # later, the registration has expired anyway
        while True:
            try:
                self._registrar.delete(_request_timeout(deadline))
                return ""
            except _RequestError as error:
                if error.id_taken:
                    return ""
                if not error.temporary or time.monotonic() >= deadline:
                    return f"its daemon is away: {error}" if error.temporary else str(error)
            self._hurry_workers()
            time.sleep(random.uniform(0.1, 0.3))

    def _end(self, reason: str) -> bool:
        """Stops the renewals, the listener and the candidate. Returns False if that was done before."""
        client = self._client
        with client.changed:
            if self._ended:
                return False
            self._ended, self._valid_until = reason, -math.inf
            if self._listener:
                self._listener.stop()
            if self._candidate:
                self._candidate.begin_leaving()
            client.changed.notify_all()
        if self._joined:
            self._registrar.stop_renewing()
        return True

    def _lose(self, why: str) -> None:
        if self._end(f"the registration of {self.id} in ring {self._client.name} is lost, so register again: {why}"):
            _logger.error("The registration of %s in ring %s is lost: %s", self.id, self._client.name, why)

    def _send(self, request: Callable[[], _Confirmation]) -> bool:
        """Makes a request and notes its result. Returns whether it has succeeded."""
        client, registrar = self._client, self._registrar
        try:
            answer = request()
        except _RequestError as error:
            if not self._renews(registrar):
                return False
            if error.id_taken:
                self._lose(str(error))
            with client.changed:
                self._failure = f"the registration isn't confirmed: {error}"
                client.changed.notify_all()
            self._hurry_workers()
            return False
        with client.changed:
            self._failure = ""
            self._state = max(self._state, answer.state, key=_STATES.index)
            if answer.sent >= self._confirmation.sent and self._renews(registrar):
                self._confirmation, self._valid_until = answer, answer.valid_until
                self.incarnation = answer.incarnation or self.incarnation
                client.represent(self.id, self.incarnation, self._is_confirmed)
            if self._candidate:
                self._candidate.set_available(self._state == "ACTIVE")
            client.changed.notify_all()
        return True

    def _renews(self, registrar: _Registrar) -> bool:
        return registrar is self._registrar and self._joined and not self._ended

    def _handover_progress(self) -> str:
        return self._listener.progress() if self._listener else "none"

    def _start_renewing(self, registrar: _HttpRegistrar) -> None:
        self._renewer = _spawn("ring-renewal-" + self._client.name, lambda: self._renew(registrar))

    def _renew(self, registrar: _HttpRegistrar) -> None:
        failures = 0  # in a row
        with contextlib.closing(registrar.renewals):
            while self._renews(registrar):
                began = time.monotonic()
                if self._send(lambda: registrar.renew(self._state, self._confirmation.registered_at, self._handover_progress())):
                    if failures > 1:
                        _logger.info("The registration of %s in ring %s is confirmed again", self.id, self._client.name)
                    failures, pause = 0, began + 0.1 - time.monotonic()
                else:
                    # The first failure may be only a closed connection, and the daemon allows a second to replace that.
                    failures += 1
                    pause = 0 if failures == 1 else random.uniform(0.1, min(0.5, 0.1 * failures))
                    if failures == 2 and self._renews(registrar):
                        _logger.warning("%s keeps trying to renew its registration in ring %s: %s", self.id, self._client.name, self._failure)
                with self._client.changed:
                    self._client.changed.wait_for(lambda: not self._renews(registrar), pause)

    # The steps of a shared registration. _Sharing decides when they are taken.

    def _share(self, new_registrar: Callable[[], _HttpRegistrar]) -> _Sharing:
        def serve(is_fork: bool) -> None:
            newcomer = is_fork or not self._joined
            if not self._joined:
                self._join(new_registrar())
            if newcomer and not _running_loop():
                self._await_confirmation(_JOIN_PATIENCE)
            self._resume_candidacy()

        def forked(of_master: bool) -> None:
            self._after_fork(of_master)
            if of_master:
                self._join(new_registrar())

        title = f"{self.id} in ring {self._client.name}"
        return _Sharing(_Shared(title, lambda: bool(self._ended or self._leaver), serve, self._resume_candidacy, self._withdraw, forked))

    def _take_part(self) -> None:
        if self._sharing:
            self._sharing.take_part(self._joined)

    def _join(self, registrar: _HttpRegistrar) -> None:
        """Begins to renew the registration as a new process of the instance, in the state that it has reached."""
        with self._client.changed:
            if not self._ended and not self._leaver:
                self._registrar, self._joined, self._confirmation, self._failure, self._was_ready = registrar, True, _UNCONFIRMED, "", False
                self._start_renewing(registrar)

    def _await_confirmation(self, timeout: float) -> None:
        def is_decided() -> bool:
            return bool(self._ended or self._failure) or (self._confirmation is not _UNCONFIRMED and self._is_shown())

        with self._client.changed:
            self._client.changed.wait_for(is_decided, timeout)

    def _is_shown(self) -> bool:
        return self._shows(self._client.sent, "ACTIVE") or self._shows(self._client.sent, self._state)

    def _withdraw(self) -> None:
        """Leaves the instance and the candidacy to other processes."""
        if self._candidate:
            self._candidate.withdraw()
        with self._client.changed:
            self._joined, self._valid_until = False, -math.inf
        self._registrar.stop_renewing()
        not_removed = self._delete(math.inf)
        if not_removed:
            _logger.warning("Process %d stays a part of %s in ring %s until its ttl ends: %s", self._process.id, self.id, self._client.name, not_removed)

    def _after_fork(self, of_master: bool) -> None:
        self._process, self._valid_until, self._joined, self._renewer = _Process(), -math.inf, False, None
        if self._candidate:
            self._candidate.bar_helper(of_master)
        if self._leaver:  # that thread doesn't exist here
            self._ended, self._has_left = f"{self.id} has left ring {self._client.name}", True

    def _resume_candidacy(self) -> None:
        with self._client.changed:
            if self._candidate and not (self._ended or self._leaver):
                self._candidate.join()
