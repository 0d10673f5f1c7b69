"""The rules of a pool's worker, without threads, clocks or requests."""

import enum
import heapq
import itertools
import math
from collections.abc import Mapping
from typing import Any, NamedTuple

from ._passwords import _masked

_MAX_RELEASED = 256  # items in one request of a worker
_EARLY_FAILURE = 10  # seconds; work that fails after this long isn't tried again
_LEAVE_PATIENCE = 10  # seconds beyond the stop time for which a worker that leaves waits for its calls


class _TaskState(enum.Enum):
    """The states of a task, and what happens when their time is up."""

    WAITING = enum.auto()  # the call is started, for the first time or after a failure
    RUNNING = enum.auto()  # no time limit
    STOPPING = enum.auto()  # the call has been told to stop; it is stuck after the stop time
    STUCK = enum.auto()  # the call has outlasted the stop time; no time limit
    LINGERING = enum.auto()  # the call has ended, but may have left a thread behind; the item is released after the stop time
    FINISHED = enum.auto()  # the work has ended for good, or never began; the item is released


class _Task:
    """An item that this incarnation has got and not yet released."""

    def __init__(self, epoch: int, now: float):
        self.epoch = epoch
        self.state = _TaskState.WAITING
        self.until = math.inf  # when the state's time is up
        self.started = now  # the latest call
        self.failures = 0
        self.given_up = ""  # why another worker should try the item; empty if it needn't


class _PoolRequest(NamedTuple):
    sent: float
    waits: bool  # whether the daemon may delay its answer
    fields: dict[str, Any]


class _PoolAnswer(NamedTuple):
    version: int
    lease: float  # from before the request was sent
    hold: Mapping[str, int]
    release: Mapping[str, int]
    data: Mapping[str, str] = {}
    obstacle: str = ""  # what keeps a candidate from leading, unless it only waits for its turn


class _WorkerRules:
    """The loop of docs/pool-protocol.md, without threads, sockets or a clock. After each event, advance() says what to do.

    The end of one call or timer never causes a pass over all items, because there may be 10,000.
    """

    def __init__(self, random_name: str, stop_time: float, attempts: int):
        self.incarnation = random_name
        self.lease_end = -math.inf  # until the incarnation's first answer
        self.data: Mapping[str, str] = {}  # of the items that are to be held
        self.leaving = False
        self.has_news = False  # the daemon should hear something at once, so a request that is waiting there is ended
        self._random_name = random_name
        self._stop_time = stop_time
        self._attempts = attempts  # of an item whose call fails
        self._available = True  # otherwise it asks for no items
        self._restarts = 0
        self._previous: str | None = None
        self._ended = False  # the incarnation is over, and its work is stopping
        self._seen = 0
        self._hold: Mapping[str, int] = {}
        self._hold_changed = False  # since the last advance()
        self._stopped_all = False  # ended or leaving, as of the last advance()
        self._tasks: dict[str, _Task] = {}
        self._timers: list[tuple[float, str]] = []  # a heap of the tasks' time limits, and of limits that no longer apply
        self._stuck: set[str] = set()  # the tasks in that state
        self._released: dict[str, tuple[int, str]] = {}  # the epoch, and the reason if it was given up
        self._orphans: set[str] = set()  # items of earlier incarnations whose call hasn't returned
        self._give_up_at = math.inf  # set by the first advance() after leave()
        self._given_up = False  # it has waited long enough for its calls, and renews no more
        self._ask_at = -math.inf  # unless there is news
        self._retry_at = -math.inf  # even if there is news

    def advance(self, now: float) -> list[tuple[str, str, int]]:
        """Returns actions, each with item and epoch: "start", "stop", or "overdue" if a call has outlasted the stop time."""
        self._check_lease(now)
        actions = []
        if self._hold_changed or self._stopped_all != (self._ended or self.leaving):
            self._hold_changed, self._stopped_all = False, self._ended or self.leaving
            for name, task in self._tasks.items():
                if not self._stopped_all and self._hold.get(name) == task.epoch:
                    continue
                if task.state in (_TaskState.WAITING, _TaskState.FINISHED):
                    self._enter(name, _TaskState.FINISHED, now)
                elif task.state is _TaskState.RUNNING:
                    self._enter(name, _TaskState.STOPPING, now + self._stop_time)
                    actions.append(("stop", name, task.epoch))
        while self._next_timer() <= now:
            name = heapq.heappop(self._timers)[1]
            task = self._tasks[name]
            if task.state in (_TaskState.FINISHED, _TaskState.LINGERING):
                del self._tasks[name]
                self._released[name], self.has_news = (task.epoch, task.given_up), True
            elif task.state is _TaskState.STOPPING:
                self._enter(name, _TaskState.STUCK)
                actions.append(("overdue", name, task.epoch))
            elif name in self._orphans:
                self._give_up(name, "an earlier call for this item hasn't returned", now + 1)
            else:
                task.started = now
                self._enter(name, _TaskState.RUNNING)
                actions.append(("start", name, task.epoch))
        if self.leaving:
            self._give_up_at = min(self._give_up_at, now + self._stop_time + _LEAVE_PATIENCE)
            self._given_up = now >= self._give_up_at
        elif self._ended and len(self._stuck) == len(self._tasks):
            self._begin_incarnation()
        return actions

    def _enter(self, name: str, state: _TaskState, until: float = math.inf) -> None:
        task = self._tasks[name]
        task.state, task.until = state, until
        if state is _TaskState.STUCK:
            self._stuck.add(name)
        else:
            self._stuck.discard(name)
        if until < math.inf:
            heapq.heappush(self._timers, (until, name))

    def _give_up(self, name: str, reason: str, release_at: float) -> None:
        self._tasks[name].given_up = _masked(reason)[:100]
        self._enter(name, _TaskState.FINISHED, release_at)

    def _next_timer(self) -> float:
        while self._timers:
            until, name = self._timers[0]
            if name in self._tasks and self._tasks[name].until == until:
                return until
            heapq.heappop(self._timers)
        return math.inf

    def _begin_incarnation(self) -> None:
        self._stuck.clear()
        self._orphans.update(self._tasks)
        self._restarts += 1
        self._previous, self.incarnation = self.incarnation, f"{self._random_name}-{self._restarts}"
        self._ended, self.lease_end, self._seen, self._hold, self._tasks, self._released = False, -math.inf, 0, {}, {}, {}

    def advance_at(self) -> float:
        """When advance() has something to do, unless an event comes first."""
        lease_end = self.lease_end if self._has_lease() and not self._ended else math.inf
        return min(lease_end, math.inf if self._given_up else self._give_up_at, self._next_timer())

    def lapsed(self, name: str) -> None:
        """Before returned(), for a call that has found the lease over. Releasing its item would say that it has ended by itself."""
        self._ended |= name in self._tasks and self._tasks[name].state is _TaskState.RUNNING

    def returned(self, name: str, failure: str, now: float, lingers: bool = False) -> None:
        """The call for an item has ended. The failure is empty if it didn't raise. One that lingers keeps the item for the stop time."""
        if name in self._orphans:
            self._orphans.remove(name)
            return
        task = self._tasks[name]
        if task.state is _TaskState.STOPPING and lingers:
            task.state = _TaskState.LINGERING
        elif task.state is not _TaskState.RUNNING:
            self._enter(name, _TaskState.FINISHED, now)
        elif failure and task.failures + 1 < self._attempts and now - task.started < _EARLY_FAILURE:
            task.failures += 1
            self._enter(name, _TaskState.WAITING, now + task.failures)
        elif failure:
            self._give_up(name, failure, now if self._attempts > 1 else task.started + 1)
        else:
            self._enter(name, _TaskState.FINISHED, task.started + 1)  # a function that returns at once mustn't keep the leader busy

    def leave(self) -> None:
        self.has_news |= not self.leaving
        self.leaving = True

    def set_available(self, available: bool) -> None:
        self.has_news |= available != self._available
        self._available = available

    def has_left(self) -> bool:
        """Whether only the DELETE remains."""
        return self.leaving and not self._tasks and not self._orphans

    def is_over(self) -> bool:
        """Whether the worker has left, or waits no longer for its calls. In the second case it must not send the DELETE."""
        return self.has_left() or self._given_up

    def request_at(self) -> float:
        return math.inf if self._ended or self._given_up else max(self._retry_at, -math.inf if self.has_news else self._ask_at)

    def request(self, now: float) -> _PoolRequest:
        """The next request. Read the time before it is sent."""
        released = list(itertools.islice(self._released.items(), _MAX_RELEASED))
        fields: dict[str, Any] = {"incarnation": self.incarnation, "seen": self._seen}
        if self._previous and not self._orphans:  # it frees all items of that incarnation at once
            fields["previous"] = self._previous
        if released:
            fields["released"] = {name: epoch for name, (epoch, _) in released}
        failed = {name: reason for name, (_, reason) in released if reason}
        if failed:
            fields["failed"] = failed
        if self.leaving or not self._available:
            fields["max"] = 0
        stopping = any(task.state in (_TaskState.STOPPING, _TaskState.LINGERING) for task in self._tasks.values())
        waits = not (self.has_news or stopping or len(self._released) > _MAX_RELEASED)
        self.has_news, self._ask_at = False, now + 0.2
        return _PoolRequest(now, waits, fields)

    def answered(self, request: _PoolRequest, answer: _PoolAnswer, now: float) -> None:
        version, lease, hold, release, data, _ = answer
        self._check_lease(now)
        if self._ended or request.fields["incarnation"] != self.incarnation or version < self._seen or request.sent + lease <= now:
            return
        if version > self._seen:
            self._ask_at = now  # the leader waits for the version to be repeated
        self._seen, self._hold, self.lease_end = version, hold, max(self.lease_end, request.sent + lease)
        self.data, self._hold_changed = data, True
        self._released = {name: one for name, one in self._released.items() if one[0] in (hold.get(name), release.get(name))}
        for name, epoch in {**release, **hold}.items():
            if name not in self._tasks and name not in self._released:
                self._tasks[name] = _Task(epoch, now)
                self._enter(name, _TaskState.WAITING, now)  # advance() starts it, or releases it if it isn't to be held

    def failed(self, request: _PoolRequest, worker_ended: bool, now: float) -> None:
        self._ended |= worker_ended and request.fields["incarnation"] == self.incarnation
        self._retry_at = now + 0.25

    def refused(self, now: float) -> None:
        """The daemon doesn't accept the worker at present. Its work stops as after a 410."""
        self._ended |= self._has_lease()  # without a lease it keeps its incarnation, and so its `previous`
        self._retry_at = now + 1

    def _has_lease(self) -> bool:
        return self.lease_end > -math.inf

    def _check_lease(self, now: float) -> None:
        self._ended |= self._has_lease() and now >= self.lease_end
