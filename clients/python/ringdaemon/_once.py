"""Runs a function in one process of the cluster for each period, as a turn of a cron job."""

import asyncio
import contextlib
import contextvars
import json
import os
import threading
import time
import traceback
import urllib.parse
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any, cast

from ._calls import _Call, _Function
from ._checks import _check_seconds, _checked_job, _JobCall
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon, _daemon_wait
from ._errors import JobError, _logger, _WaitLog
from ._exits import _exits
from ._forks import _Process, _spawn
from ._item import _lease_clock
from ._loops import _BoolOrAwaitable, _MustAwait, _running_loop, _start_thread
from ._pool_link import _api_path
from ._signals import _STOP_SIGNALS

_JOB_TIMEOUT = 10  # seconds for a request, of which a daemon waits up to 5 for a leader
_JOB_RETRY_PAUSE = 0.5
_END_PATIENCE = 60  # seconds for which the end of a run is reported again
_GIVE_BACK_TIMEOUT = 4  # seconds, of which a daemon waits up to 3 for a leader
_STOP_PATIENCE = 3  # seconds for which an exit waits for a cancelled coroutine, or for the daemon
_RUN_LEASE = 30  # seconds without a renewal after which a run counts as lost
_MAX_RUN_WARNINGS = 20
_MAX_DRAINED_JOBS = 1000
_PROGRAM_ID = os.urandom(12).hex()  # with the PID, it names this process

_run_epoch: contextvars.ContextVar[int] = contextvars.ContextVar("ringdaemon_run_epoch")
_drain_logged_until: dict[str, float] = {}  # by job, so that a program that polls logs a drained host once in each turn


def once(
    name: str,
    function: Callable[[], object],
    every: float,
    *,
    timeout: float | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
    due: datetime | None = None,
    next: datetime | None = None,
    application: str = "",
) -> _BoolOrAwaitable:
    """Calls function() unless a process has done so in this period. Returns True if this one has called it. In a coroutine, await it.

    Call it in every process, from your scheduler. every is the period in seconds, from 1 s to 366 days. The job's history shows the
    run. If the function raises, the run is recorded as failed, and the exception is passed on; the period has had its turn.
    After Ctrl-C, sys.exit(0) or a cancellation, it is recorded as stopped.

    due is the time for which the scheduler makes this call, and next the one after it; both need a time zone. With them each due time
    has one run, however late the call is, and every is the shortest pause of the schedule. With the name of your application, the daemon
    reports another one that uses the same job. A call that is cancelled before the function has started gives its turn back.

    Raises JobError if the daemon refuses the request, or if no leader has decided within the timeout: by default RING_DAEMON_WAIT, or 60 s.
    """
    job = _checked_job(name, function, every, due, next, application)
    timeout = _daemon_wait(60) if timeout is None else timeout
    _check_seconds("timeout", timeout)
    turn = _HttpTurn(_Daemon(url, token, ca_file), job, timeout)
    return _run_turn(turn.take, function, turn.stop_asking)


async def once_async(
    name: str,
    function: Callable[[], object],
    every: float,
    *,
    timeout: float | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
    due: datetime | None = None,
    next: datetime | None = None,
    application: str = "",
) -> bool:
    """once() as a coroutine function, for a scheduler that runs only those on its event loop."""
    return await once(name, function, every, due=due, next=next, application=application, timeout=timeout, url=url, token=token, ca_file=ca_file)


def once_epoch() -> int:
    """The epoch of the run that calls it, which is higher with each run of a job. Give it to your storage, so that it can refuse an earlier run."""
    epoch = _run_epoch.get(0)
    if not epoch:
        raise RuntimeError("once_epoch() works only in the function that once() calls, so pass its result to any thread that this starts")
    return epoch


def _run_turn(take: Callable[[_Call], bool], function: Callable[[], object], stop_asking: Callable[[], None] = lambda: None) -> _BoolOrAwaitable:
    """take() blocks, and runs the call if it gets the turn. For a coroutine it gets a thread, so a blocked loop delays no renewal."""
    result = _MustAwait("once", _await_turn(take, function, stop_asking)) if _running_loop() else take(_Call(_Function(function, None)))
    return cast(_BoolOrAwaitable, result)


async def _await_turn(take: Callable[[_Call], bool], function: Callable[[], object], stop_asking: Callable[[], None]) -> bool:
    call = _Call(_Function(function, _running_loop()))
    taking = asyncio.wrap_future(_start_thread(lambda: take(call)))
    try:
        return await asyncio.shield(taking)
    except asyncio.CancelledError:
        call.cancel()
        stop_asking()
        taking.add_done_callback(lambda _: taking.cancelled() or taking.exception())  # the job's history has the exception
        await asyncio.wait([taking])  # otherwise the process could exit before the turn is given back
        raise


def _run_in_epoch(call: _Call, epoch: int) -> None:
    if call.cancelled:
        raise asyncio.CancelledError
    call.include_executors()
    call.function.context.run(_run_epoch.set, epoch)  # for a coroutine
    before = _run_epoch.set(epoch)
    try:
        call.run()
    finally:
        _run_epoch.reset(before)


class _HttpTurn:
    """The requests of one call of once()."""

    def __init__(self, daemon: _Daemon, job: _JobCall, timeout: float):
        self._daemon = daemon
        self._job = job
        self._every = f"{job.every}ms"
        self._timeout = timeout
        self._holder = os.urandom(12).hex()
        self._asking = _Connection(daemon)
        self._may_have_turn = False  # a request was granted, or its answer is unknown
        self._epoch = 0  # 0 until a grant has arrived
        self._renewed = 0.0  # on the lease clock: when the last request that confirmed the run was sent
        self._warned: set[str] = set()

    def take(self, call: _Call) -> bool:
        ended, process = threading.Event(), _Process()
        failure: BaseException | None = None
        try:
            if not self._begin(call):
                return False
            _spawn("job-renewal-" + self._job.name, lambda: self._renew(ended))
            _exits.add(self, delays_sigterm=False)
            _run_in_epoch(call, self._epoch)
            return True
        except BaseException as error:
            failure = error
            raise
        finally:
            if process.is_current():  # the end of a forked child isn't that of the run
                ended.set()
                if not call.started:
                    call.cancel()  # a coroutine may be on its way to the loop
                if call.started:
                    self._end(call, failure)
                elif self._may_have_turn:
                    self._give_back(failure)
                _exits.remove(self)

    def begin_leaving(self) -> None:
        """A run isn't told to stop."""

    def await_exit(self, began: float) -> None:
        """The function may go on until the process is gone, so this doesn't end the run."""
        with contextlib.suppress(_RequestError):  # the run is then recorded as lost
            timeout = max(0.1, began + _STOP_PATIENCE - time.monotonic())
            self._post("renew", {"every": self._every, "epoch": self._epoch, "exiting": "true"}, timeout=timeout)

    def stop_asking(self) -> None:
        """Ends the wait for a decision, once the call is cancelled. Any thread may call it."""
        self._asking.abort()

    def _begin(self, call: _Call) -> bool:
        job = self._job
        terms = {"every": self._every, "due": job.due, "next": job.next, "application": job.application, "process": f"{_PROGRAM_ID}-{_Process().id}"}
        asked, log = time.monotonic(), _WaitLog(f"Job {job.name}")
        while not call.cancelled:
            unanswered_before, self._may_have_turn = self._may_have_turn, True
            try:
                self._renewed = _lease_clock()
                self._epoch = self._post("begin", {**terms, "polling": "true", "wait": "5s", "waited": _time_since(asked)}, self._asking).get("epoch", 0)
                if not self._epoch:
                    raise JobError(f"can't run job {job.name}: {self._daemon.url} isn't ring-daemon, so check the URL")
                return True
            except _RequestError as error:
                self._may_have_turn = unanswered_before or error.temporary
                if error.problem_type == "/problems/job-refused":
                    self._log_refusal(error.problem)
                    return False
                if not error.temporary and error.problem_type != "/problems/job-waiting":
                    raise JobError(f"can't run job {job.name}: {error}") from None
                if call.cancelled:
                    break
                if time.monotonic() - asked >= self._timeout:
                    raise JobError(f"can't run job {job.name}, because no leader has decided within {self._timeout:g} s: {error}") from None
                log.still_waiting(error)
            time.sleep(_JOB_RETRY_PAUSE)
        raise asyncio.CancelledError

    def _log_refusal(self, problem: Mapping[str, Any]) -> None:
        job, now = self._job, time.monotonic()
        if problem.get("skipped"):
            _logger.warning("Job %s is skipped: %s", job.name, problem["detail"])
        elif problem.get("drained") and (job.due or now >= _drain_logged_until.get(job.name, now)):
            if len(_drain_logged_until) >= _MAX_DRAINED_JOBS:
                _drain_logged_until.clear()
            _drain_logged_until[job.name] = now + job.turn / 1000
            _logger.warning("Job %s doesn't run here, because this host is drained. It runs only if a process on another host asks", job.name)

    def _renew(self, ended: threading.Event) -> None:
        while not ended.wait(1):
            self._check_renewed()
            sent = _lease_clock()
            try:
                self._post("renew", {"every": self._every, "epoch": self._epoch})
                self._check_renewed()  # the process may have stood still during the request
                self._renewed = sent
            except _RequestError as error:
                if not ended.is_set() and not error.problem.get("warning"):
                    self._warn(f"failure {error.status}", "Job %s goes on, but its run isn't renewed: %s", error)

    def _check_renewed(self) -> None:
        pause = _lease_clock() - self._renewed
        if pause > _RUN_LEASE:
            cause = "Either the daemon was away, or this process stood still, as when a call keeps the GIL or blocks gevent"
            self._warn("pause", "Job %s wasn't renewed for %d s, so another run may have begun beside it. %s", pause, cause)

    def _end(self, call: _Call, failure: BaseException | None) -> None:
        is_stopping = _is_stop(call, failure)
        if is_stopping and call.loop:  # this thread has only waited for the coroutine, which may still run
            if not call.wait(_STOP_PATIENCE):
                self.await_exit(time.monotonic())
                return
            failure = call.ended.result()[1]
        returned = time.monotonic()
        self._check_renewed()
        outcome = {"exit_code": "0"}
        if _is_stop(call, failure):
            outcome = {"stopped": "true", "reason": "It was told to stop."}
        elif failure is not None:
            trace = "".join(traceback.format_exception(type(failure), failure, failure.__traceback__))
            outcome = {"exit_code": "1", "reason": _run_reason(failure), "stderr": trace.encode(errors="replace")[-2048:].decode(errors="ignore")}
        while True:
            try:
                self._post("end", {**outcome, "epoch": self._epoch, "waited": _time_since(returned)})
                return
            except _RequestError as error:
                if not error.temporary or call.cancelled or is_stopping or time.monotonic() - returned >= _END_PATIENCE:
                    _logger.error("Job %s has ended, but that couldn't be recorded: %s", self._job.name, error)
                    return
            time.sleep(_JOB_RETRY_PAUSE)

    def _give_back(self, failure: BaseException | None) -> None:
        reason = "The answer to its request was lost" if failure is None else _run_reason(failure)
        try:
            self._post("end", {"unstarted": "true", "stopped": "true", "reason": reason, "epoch": self._epoch}, timeout=_GIVE_BACK_TIMEOUT)
            _logger.warning("Job %s gives its turn back, and doesn't run unless a process asks again: %s", self._job.name, reason)
        except _RequestError as error:
            if self._epoch:  # otherwise it probably had no turn
                _logger.error("Job %s hasn't started, and its turn couldn't be given back: %s", self._job.name, error)

    def _post(self, verb: str, query: Mapping[str, object], connection: _Connection | None = None, timeout: float = _JOB_TIMEOUT) -> Mapping[str, Any]:
        """Leaves out values that are empty or 0. Logs the daemon's warning, which any answer may have."""
        given = {"holder": self._holder, **{name: value for name, value in query.items() if value}}
        text = urllib.parse.urlencode(given, errors="replace", quote_via=urllib.parse.quote)
        answer: Mapping[str, Any] = {}
        try:
            with contextlib.closing(connection or _Connection(self._daemon)) as used:
                response = used.request("POST", f"{_api_path('jobs', self._job.name, verb)}?{text}", timeout)
                with used.failing_as_request():
                    answer = dict(json.loads(response.read(10_000) or "{}"))
            return answer
        except _RequestError as error:
            answer = error.problem
            raise
        finally:
            if warning := answer.get("warning"):
                self._warn(str(warning), "Job %s: %s", warning)

    def _warn(self, key: str, message: str, *arguments: object) -> None:
        """Logs once for each key. The message begins with the job's name."""
        if key not in self._warned and len(self._warned) < _MAX_RUN_WARNINGS:
            self._warned.add(key)
            _logger.warning(message, self._job.name, *arguments)


def _is_stop(call: _Call, failure: BaseException | None) -> bool:
    """Whether the function was ended from outside: by Ctrl-C, a cancellation, or sys.exit() as a signal's handler calls it."""
    if isinstance(failure, SystemExit):
        return failure.code in (None, 0, *(128 + number for number in _STOP_SIGNALS))
    return isinstance(failure, KeyboardInterrupt) or (call.cancelled and isinstance(failure, asyncio.CancelledError))


def _time_since(start: float) -> str:
    return f"{round((time.monotonic() - start) * 1000)}ms"


def _run_reason(failure: BaseException) -> str:
    """Everybody may read it, so it has only the type. The text can have secrets."""
    return type(failure).__name__[:120]
