"""The referee's rules. They see only what the tasks write, what the referee has done, and whether the daemons say "healthy"."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from grants import Grant, two_at_once

STOP_TIME = 2
# How long a process that was frozen may take to notice that its lease has ended.
WAKE_TIME = 5
# Covers an election, the start of a program, and a busy machine.
REST_MARGIN = 15
# The longest gap that doesn't count as a rest: an item may move to another worker, and the store may elect its leader.
MAX_GAP = 5
# After a split, the tasks of the side that has lost may go on for their lease and their stop time.
MERGE_TIME = 15 + STOP_TIME


class Work(NamedTuple):
    """Something that one task at a time must do: an item, the lead of an election, a service, or a periodic job."""

    lease: float = 15
    period: float = 0
    # The command of "lead" has the epoch of its daemon, and so may start again with it.
    keeps_epoch: bool = False
    # Whether the calls of a periodic job name their due times, which are the multiples of its period.
    has_due_times: bool = False

    def max_rest(self) -> float:
        overdue = self.period * 7 / 6 + 60  # docs/jobs-reference.md, "Statuses"
        return (overdue if self.period else self.lease + STOP_TIME) + REST_MARGIN


class Line(NamedTuple):
    """A line of the journal.

    The event is "begin", "meet" (a begin at which another task had the file lock), "step" or "end". "serve" says that a process owns a key,
    which two may do at once. The epoch is 0 if the task has none. "asked" is when a periodic task asked for its turn.
    If it has due times, it asks for the latest that has come.
    """

    at: float
    event: str
    work: str
    epoch: int
    host: str
    pid: int
    asked: float

    @staticmethod
    def parse(text: str) -> Line:
        at, event, work, epoch, host, pid, asked = text.split()
        return Line(int(at) / 1000, event, work, int(epoch), host, int(pid), int(asked) / 1000)

    def task(self) -> tuple[int, int, float]:
        return self.pid, self.epoch, self.asked

    def overlaps(self, latest: Line) -> bool:
        """Whether this step falls into another task's grant. The journal's order, not a time, shows that "latest" began before it."""
        step = Grant(self.work, self.epoch, str(self.task()), start=self.at, stop=self.at)
        return two_at_once(step, Grant(latest.work, latest.epoch, str(latest.task()), start=float("-inf")))

    def due(self, period: float) -> float:
        return self.asked // period * period

    def __str__(self) -> str:
        return f"process {self.pid} on {self.host}" + (f" with epoch {self.epoch}" if self.epoch else "")


class Period(NamedTuple):
    began: float
    ended: float = float("inf")


class Periods:
    """The times during which a rule is weaker."""

    def __init__(self) -> None:
        self._periods: list[Period] = []

    def add(self, began: float, ended: float = float("inf")) -> None:
        self._periods.append(Period(began, ended))

    def end(self, now: float) -> None:
        self._periods = [Period(it.began, min(it.ended, now)) for it in self._periods]

    def overlap(self, first: float, last: float) -> bool:
        return any(it.began <= last and first <= it.ended for it in self._periods)


@dataclass
class Progress:
    """Of one work. "unfinished" has the begins of the tasks that have neither ended nor lost their file lock by dying."""

    latest: Line | None = None
    unfinished: list[Line] = field(default_factory=list)
    highest: dict[str, Line] = field(default_factory=dict)  # the begin with the highest epoch on each host
    last_active: float = 0
    begins: int = 0
    # Due times that a task has begun, and those of which a daemon has shown a run or a skip.
    begun: set[float] = field(default_factory=set)
    shown: set[float] = field(default_factory=set)


class Rules:
    """Collects the broken promises in "violations". Lines must arrive in the order in which they were written."""

    def __init__(self) -> None:
        self.violations: list[str] = []
        self.excused_meetings = 0
        self.begins_in_splits = 0
        self.longest_silent_rest = 0.0
        # Two hosts without voters don't hear each other, so each may do all work.
        self.splits = Periods()
        # Daemons may repeat or drop a due time, because their clock is wrong or a snapshot has been restored.
        self.without_due_times = Periods()
        # The daemons that run have lost their jobs, so they may repeat a turn.
        self.without_jobs = Periods()
        self.progress: dict[str, Progress] = {}
        self.expected: dict[str, float] = {}  # since when each work must be done
        self.steady: dict[str, float] = {}  # since when each of these works must not rest, even with a warning
        self._works: dict[str, Work] = {}
        self._freezes: dict[int, Period] = {}  # the latest of each process
        self._last_warning = 0.0

    def expect(self, name: str, work: Work, now: float) -> None:
        self._works[name] = work
        self.progress.setdefault(name, Progress())
        self.expected.setdefault(name, now)

    def allow_rest(self, name: str) -> None:
        self.expected.pop(name, None)

    def frozen(self, pids: Iterable[int], now: float) -> None:
        self._freezes |= {pid: Period(now) for pid in pids}

    def thawed(self, now: float) -> None:
        self._freezes = {pid: Period(it.began, min(it.ended, now)) for pid, it in self._freezes.items()}

    def is_split(self, at: float) -> bool:
        return self.splits.overlap(at - MERGE_TIME, at)

    def shown(self, name: str, first: float, last: float) -> None:
        """A daemon shows a run or a skip for each due time from first to last."""
        period = self._works[name].period
        self.progress[name].shown.update(first + count * period for count in range(round((last - first) / period) + 1))

    def unexplained(self, name: str) -> list[float]:
        """The due times between the first run and the latest that have neither a run nor a skip."""
        work, progress = self._works[name], self.progress[name]
        first, last = min(progress.begun, default=0), max(progress.begun, default=0)
        times = (first + count * work.period for count in range(round((last - first) / work.period)))
        return [due for due in times if due not in progress.begun and due not in progress.shown and self._is_due_time_kept(work, due)]

    def read(self, line: Line) -> None:
        if line.work not in self._works:
            self._violate(line.work, f"{line} works on it, but it was never in a list")
            return
        progress = self.progress[line.work]
        self._check_gap(line.work, line.at)
        progress.last_active = max(progress.last_active, line.at)
        if line.event in ("begin", "meet"):
            self._begin(line, progress)
        elif line.event == "end":
            progress.unfinished = [it for it in progress.unfinished if it.task() != line.task()]
        elif line.event == "step" and progress.latest and line.overlaps(progress.latest) and not self._is_waking(line.pid, line.at):
            if not self.is_split(line.at):
                self._violate(line.work, f"{line} goes on after {progress.latest} has begun")
            elif line.epoch >= progress.latest.epoch:
                progress.latest = line  # it may be the one that remains

    def health(self, all_healthy: bool, now: float) -> None:
        """Takes one round of answers of the running daemons. The journal must have been read up to now."""
        if not all_healthy:
            self._last_warning = now
        for name, since in self.expected.items():
            self._check_gap(name, now)
            work = self._works[name]
            rest = now - max(since, self.progress[name].last_active, self._last_warning)
            if not work.period:
                self.longest_silent_rest = max(self.longest_silent_rest, rest)
            if rest > work.max_rest():
                self._violate(name, f"it has rested for more than {work.max_rest():.0f} s, and all daemons say that they are healthy")

    def resting(self, since: float) -> list[str]:
        """The works that haven't been done since then. Periodic ones count only if their period is shorter than a minute."""
        return [name for name in self.expected if self._works[name].period < 60 and self.progress[name].last_active < since]

    def _check_gap(self, name: str, now: float) -> None:
        """A call of a periodic job may be almost a period late."""
        limit = MAX_GAP + 2 * self._works[name].period
        if name in self.steady and now - max(self.steady[name], self.progress[name].last_active) > limit:
            self._violate(name, f"it has rested for more than {limit:.0f} s, although only one member of the store has failed")

    def _begin(self, line: Line, progress: Progress) -> None:
        work, before = self._works[line.work], progress.latest
        progress.begins += 1
        if work.has_due_times:
            self._count_due_time(line, progress, work)
        if self._is_waking(line.pid, line.at) and before and 0 < line.epoch < before.epoch:
            progress.unfinished.append(line)  # it was frozen between its grant and its first line
            return
        is_split = self.is_split(line.at)
        self.begins_in_splits += is_split
        if line.event == "begin":
            progress.unfinished = []
        elif not is_split:
            self._meet(line, progress.unfinished, work)
        if line.epoch:
            self._check_epoch(line, progress, work)
        keeps_turns = work.period and not work.has_due_times and not is_split and not self.without_jobs.overlap(line.asked, line.at)
        # Each turn was granted between its request and its begin, so no delay explains two within less than a turn.
        if before and keeps_turns and line.at - min(before.asked, line.asked) < work.period * 5 / 6:
            self._violate(line.work, f"{line} runs it {line.at - before.at:.1f} s after {before}, in the same period")
        progress.latest = line
        progress.unfinished.append(line)

    def _check_epoch(self, line: Line, progress: Progress, work: Work) -> None:
        """In a split, a host knows only its own epochs."""
        known = [it for it in progress.highest.values() if it.host == line.host or not self.is_split(line.at)]
        before = max(known, key=lambda it: (it.epoch, it.host == line.host), default=None)
        if not before or line.epoch > before.epoch:
            progress.highest[line.host] = line
        elif not (work.keeps_epoch and (line.epoch, line.host) == (before.epoch, before.host)):
            self._violate(line.work, f"{line} begins after {before}")

    def _count_due_time(self, line: Line, progress: Progress, work: Work) -> None:
        due = line.due(work.period)
        if due in progress.begun and self._is_due_time_kept(work, due):
            self._violate(line.work, f"{line} runs it a second time for the due time {due:.0f}")
        progress.begun.add(due)

    def _is_due_time_kept(self, work: Work, due: float) -> bool:
        """Each exception also affects a due time that was under way when it began, and the first turn after it."""
        return not any(it.overlap(due - work.period, due + 2 * work.period) for it in (self.without_due_times, self.without_jobs, self.splits))

    def _meet(self, line: Line, others: list[Line], work: Work) -> None:
        """The manual allows a meeting only with a frozen process whose lease has ended. A part of it may have passed before the freeze."""
        if any(self._is_waking(it.pid, line.at) and line.at - self._freezes[it.pid].began > work.lease / 3 for it in others):
            self.excused_meetings += 1
        else:
            self._violate(line.work, f"{line} begins while {' and '.join(map(str, others)) or 'another task'} has the file lock")

    def _is_waking(self, pid: int, at: float) -> bool:
        """Whether the process was frozen at that time, or shortly before."""
        freeze = self._freezes.get(pid)
        return freeze is not None and freeze.began <= at <= freeze.ended + WAKE_TIME

    def _violate(self, work: str, text: str) -> None:
        if (violation := f"{work}: {text}") not in self.violations:
            self.violations.append(violation)
