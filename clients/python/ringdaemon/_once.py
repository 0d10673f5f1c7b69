"""Runs a function in one process of the cluster for each period, as a turn of a cron job."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
import time
import traceback
import urllib.parse
from collections.abc import Callable
from typing import cast

from ._calls import _Call, _Function
from ._checks import _check_job, _check_seconds
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon, _daemon_wait
from ._errors import JobError, _describe, _logger, _WaitLog
from ._forks import _Process, _spawn
from ._loops import _BoolOrAwaitable, _MustAwait, _running_loop, _start_thread
from ._pool_link import _api_path

_JOB_TIMEOUT = 10  # seconds for a request, of which a daemon waits up to 5 for a leader
_JOB_RETRY_PAUSE = 0.5
_END_PATIENCE = 60  # seconds for which the end of a run is reported again


def once(
    name: str,
    function: Callable[[], object],
    every: float,
    *,
    timeout: float | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> _BoolOrAwaitable:
    """Calls function() unless a process has done so in this period. Returns True if this one has called it. In a coroutine, await it.

    Call it in every process, from your scheduler. every is the period in seconds, from 1 s to 366 days. The job's history shows the
    run. If the function raises, the run is recorded as failed, and the exception is passed on; the period has had its turn.

    Raises JobError if the daemon refuses the request, or if no leader has decided within the timeout: by default RING_DAEMON_WAIT, or 60 s.
    """
    _check_job(name, function, every)
    timeout = _daemon_wait(60) if timeout is None else timeout
    _check_seconds("timeout", timeout)
    return _run_turn(_HttpTurn(_Daemon(url, token, ca_file), name, every, timeout).take, function)


async def once_async(
    name: str,
    function: Callable[[], object],
    every: float,
    *,
    timeout: float | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> bool:
    """once() as a coroutine function, for a scheduler that runs only those on its event loop."""
    return await once(name, function, every, timeout=timeout, url=url, token=token, ca_file=ca_file)


def _run_turn(take: Callable[[_Call], bool], function: Callable[[], object]) -> _BoolOrAwaitable:
    """take() blocks, and runs the call if it gets the turn. For a coroutine it gets a thread, so a blocked loop delays no renewal."""
    result = _MustAwait("once", _await_turn(take, function)) if _running_loop() else take(_Call(_Function(function, None)))
    return cast(_BoolOrAwaitable, result)


async def _await_turn(take: Callable[[_Call], bool], function: Callable[[], object]) -> bool:
    call = _Call(_Function(function, _running_loop()))
    taking = asyncio.wrap_future(_start_thread(lambda: take(call)))
    try:
        return await asyncio.shield(taking)
    except asyncio.CancelledError:
        call.cancel()
        taking.add_done_callback(lambda _: taking.cancelled() or taking.exception())  # the job's history has the exception
        if call.begun:
            await asyncio.wait([taking])
        raise


class _HttpTurn:
    """The requests of one call of once()."""

    def __init__(self, daemon: _Daemon, name: str, every: float, timeout: float):
        self._daemon = daemon
        self._name = name
        self._every = f"{round(every * 1000)}ms"
        self._timeout = timeout
        self._holder = os.urandom(12).hex()

    def take(self, call: _Call) -> bool:
        if not self._begin(call):
            return False
        ended, process = threading.Event(), _Process()
        outcome = {"exit_code": "0"}
        try:
            _spawn("job-renewal-" + self._name, lambda: self._renew(ended))
            if call.cancelled:
                raise asyncio.CancelledError
            call.run()
        except BaseException as error:
            stderr = traceback.format_exc().encode(errors="replace")[-2048:].decode(errors="ignore")
            outcome = {"exit_code": "1", "reason": " ".join(_describe(error).split())[:120], "stderr": stderr}
            raise
        finally:
            if process.is_current():  # the end of a forked child isn't that of the run
                ended.set()
                self._end(call, outcome)
        return True

    def _begin(self, call: _Call) -> bool:
        asked, log = time.monotonic(), _WaitLog(f"Job {self._name}")
        while not call.cancelled:
            try:
                self._post("begin", every=self._every, polling="true", wait="5s", waited=f"{round((time.monotonic() - asked) * 1000)}ms")
                return True
            except _RequestError as error:
                if error.problem_type == "/problems/job-refused":
                    if error.problem.get("skipped"):
                        _logger.warning("Job %s is skipped: %s", self._name, error.problem["detail"])
                    return False
                if not error.temporary and error.problem_type != "/problems/job-waiting":
                    advice = " (the daemon is too old for jobs, or has them turned off)" if error.status in (404, 405) else ""
                    raise JobError(f"can't run job {self._name}: {error}{advice}") from None
                if time.monotonic() - asked >= self._timeout:
                    raise JobError(f"can't run job {self._name}, because no leader has decided within {self._timeout:g} s: {error}") from None
                log.still_waiting(error)
            time.sleep(_JOB_RETRY_PAUSE)
        return False

    def _renew(self, ended: threading.Event) -> None:
        logged = False
        while not ended.wait(1):
            try:
                self._post("renew", every=self._every)
            except _RequestError as error:
                if not logged and not ended.is_set():
                    logged = True
                    _logger.warning("Job %s goes on, but its run isn't renewed: %s", self._name, error)

    def _end(self, call: _Call, outcome: dict[str, str]) -> None:
        deadline = time.monotonic() + _END_PATIENCE
        while True:
            try:
                self._post("end", **outcome)
                return
            except _RequestError as error:
                if not error.temporary or call.cancelled or time.monotonic() >= deadline:
                    _logger.error("Job %s has ended, but that couldn't be recorded: %s", self._name, error)
                    return
            time.sleep(_JOB_RETRY_PAUSE)

    def _post(self, verb: str, **query: str) -> None:
        text = urllib.parse.urlencode({"holder": self._holder, **query}, errors="replace", quote_via=urllib.parse.quote)
        with contextlib.closing(_Connection(self._daemon)) as connection:
            connection.request("POST", f"{_api_path('jobs', self._name, verb)}?{text}", _JOB_TIMEOUT)
