"""Jobs without daemons, for unit tests."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from ._calls import _Call
from ._checks import _check_job, _check_seconds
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
        self.now = 0.0  # seconds
        self.runs: list[FakeRun] = []
        self._lock = threading.Lock()
        self._next_turns: dict[str, float] = {}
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
    ) -> Any:
        """Like ringdaemon.once. The options for the daemon are ignored."""
        _check_job(name, function, every)
        return _run_turn(lambda call: self._take(name, every, call), function)

    def _take(self, name: str, every: float, call: _Call) -> bool:
        with self._lock:
            if name in self._running or self.now < self._next_turns.get(name, 0):
                return False
            run = FakeRun(name, self.now, None)
            self._next_turns[name] = self.now + every * 5 / 6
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
