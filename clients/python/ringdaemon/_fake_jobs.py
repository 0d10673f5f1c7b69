"""Jobs without daemons, for unit tests."""

import math
import threading
from collections.abc import Callable
from datetime import datetime
from typing import NamedTuple

from ._calls import _Call
from ._checks import _check_seconds, _checked_job, _JobCall
from ._errors import JobError
from ._fake_rules import _announce_fake, _job_refusal
from ._loops import _BoolOrAwaitable
from ._once import _run_in_epoch, _run_turn


class FakeRun(NamedTuple):
    """A run of FakeJobs that has ended."""

    name: str
    began: float  # on the fake clock
    error: BaseException | None  # what the function has raised


class FakeJobs:
    """Replaces once() in unit tests. The test advances the clock. As with daemons, a turn lasts five sixths of the period.
    Between two calls with due times, those count instead of the clock.

        jobs = FakeJobs()
        assert jobs.once("report", send, every=3600) and not jobs.once("report", send, every=3600)
        jobs.advance(3600)
    """

    def __init__(self) -> None:
        _announce_fake("FakeJobs", "leads, and runs every job")
        self.now = 0.0  # seconds
        self.runs: list[FakeRun] = []
        self._lock = threading.Lock()
        self._turns: dict[str, tuple[float, int, float]] = {}  # when the latest run of each job began, its due time or 0, and its turn
        self._epoch = 0
        self._running: set[str] = set()

    def advance(self, seconds: float) -> None:
        """Moves the clock forward."""
        _check_seconds("seconds", seconds)
        with self._lock:
            self.now += seconds

    def once(
        self,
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
        """Like ringdaemon.once. The options for the daemon are ignored."""
        job = _checked_job(name, function, every, due, next, application)
        return _run_turn(lambda call: self._take(job, call), function)

    async def once_async(
        self,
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
        """Like ringdaemon.once_async."""
        return await self.once(name, function, every, due=due, next=next, application=application)

    def _take(self, job: _JobCall, call: _Call) -> bool:
        name = job.name
        if refusal := _job_refusal(name):
            raise JobError(f"can't run job {name}: {refusal}")
        with self._lock:
            began, due, turn = self._turns.get(name, (-math.inf, 0, 0))
            since = job.due - due if job.due and due else (self.now - began) * 1000
            if name in self._running or since < min(turn, job.turn):
                return False
            run = FakeRun(name, self.now, None)
            self._running.add(name)
            epoch = self._epoch = self._epoch + 1
        try:
            _run_in_epoch(call, epoch)
        except BaseException as error:
            run = run._replace(error=error)
            raise
        finally:
            with self._lock:
                self._running.remove(name)
                if call.started:
                    self._turns[name] = run.began, job.due, job.turn
                    self.runs.append(run)
        return True
