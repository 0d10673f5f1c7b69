"""Jobs without daemons, for unit tests."""

from __future__ import annotations

import math
import threading
from collections.abc import Callable
from typing import NamedTuple

from ._calls import _Call
from ._checks import _check_job, _check_seconds
from ._errors import JobError
from ._fake_rules import _announce_stand_in, _job_refusal
from ._loops import _BoolOrAwaitable
from ._once import _run_turn


class FakeRun(NamedTuple):
    """A run of FakeJobs that has ended."""

    name: str
    began: float  # on the fake clock
    error: BaseException | None  # what the function has raised


class FakeJobs:
    """Replaces once() in unit tests. The test advances the clock. As with daemons, a turn lasts five sixths of the period.

        jobs = FakeJobs()
        assert jobs.once("report", send, every=3600) and not jobs.once("report", send, every=3600)
        jobs.advance(3600)
    """

    def __init__(self) -> None:
        _announce_stand_in("FakeJobs", "leads, and runs every job")
        self.now = 0.0  # seconds
        self.runs: list[FakeRun] = []
        self._lock = threading.Lock()
        self._turns: dict[str, float] = {}  # when the latest run of each job began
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
    ) -> _BoolOrAwaitable:
        """Like ringdaemon.once. The options for the daemon are ignored."""
        _check_job(name, function, every)
        return _run_turn(lambda call: self._take(name, every, call), function)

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
    ) -> bool:
        """Like ringdaemon.once_async."""
        return await self.once(name, function, every)

    def _take(self, name: str, every: float, call: _Call) -> bool:
        if refusal := _job_refusal(name):
            raise JobError(f"can't run job {name}: {refusal}")
        with self._lock:
            if name in self._running or self.now < self._turns.get(name, -math.inf) + every * 5 / 6:
                return False
            run = FakeRun(name, self.now, None)
            self._turns[name] = self.now
            self._running.add(name)
        try:
            call.run()
        except BaseException as error:
            run = run._replace(error=error)
            raise
        finally:
            with self._lock:
                self._running.remove(name)
                self.runs.append(run)
        return True
