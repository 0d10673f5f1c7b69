"""What a worker's or a leader's function gets: the permission to work, while a lease lasts."""

import asyncio
import contextlib
import sys
import threading
import time
from collections.abc import Callable
from typing import cast

from ._calls import _Call, _Function
from ._errors import _logger
from ._forks import _Process
from ._loops import _BoolOrAwaitable, _MustAwait, _running_loop
from ._passwords import _masked


def _lease_clock() -> float:
    """Seconds on a monotonic clock. On Linux it goes on while the host is suspended, as the leader's clock does."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if sys.platform == "linux" else time.monotonic()


class Item:
    """An item of a pool, as one call of the worker's function gets it. Any thread may use it."""

    def __init__(self, name: str, epoch: int, lease_end: Callable[[], float], data: str = "", *, _stop: _StopRequest | None = None):
        self.name = name
        self.epoch = epoch  # higher with each grant; give it to your storage, so that it can refuse a former worker
        self.data = data  # from the pool's list, or empty; a row of a table is a JSON object; changed data comes with a new grant
        self._lease_end = lease_end
        self._stop = _stop or _StopRequest()
        self._process = _Process()

    def __repr__(self) -> str:
        return f"{type(self).__name__}({_masked(self.name)!r}, epoch={self.epoch})"

    def held(self) -> bool:
        """Whether the work may go on. Once it is false, it stays false. It is false in a forked child."""
        if not self._process.is_current():
            return False
        if _lease_clock() >= self._lease_end():  # after a freeze, the worker's threads may not have run yet
            self._stop.lapsed = True
            self._stop.event.set()
        return not self._stop.event.is_set()

    def wait(self, seconds: float) -> _BoolOrAwaitable:
        """Sleeps, but only while the item is held. Returns held(). In an async function, await it."""
        loop = _running_loop()
        if loop and self._stop.is_task_of(loop):
            return cast(_BoolOrAwaitable, _MustAwait("wait", self._sleep(seconds)))
        if self.held():
            self._stop.event.wait(min(seconds, threading.TIMEOUT_MAX))
        return cast(_BoolOrAwaitable, self.held())

    async def _sleep(self, seconds: float) -> bool:
        # It always suspends, so that a loop which ignores the result can still be cancelled.
        await self._stop.sleep(min(seconds, threading.TIMEOUT_MAX) if self.held() else 0)
        return self.held()


class Term(Item):
    """The time for which a process leads, as the leader's function gets it. Its name is that of the election."""


class _StopRequest:
    """Tells the work on an item to stop, be it a thread or a task."""

    def __init__(self) -> None:
        self.event = threading.Event()
        self.lapsed = False  # held() has found the lease over; a renewal may have arrived just before
        self.call: _Call | None = None  # that works on the item
        self._sleepers: set[asyncio.Future[None]] = set()  # one for each coroutine in sleep(); only the call's loop uses them

    def is_task_of(self, loop: asyncio.AbstractEventLoop) -> bool:
        return self.call is not None and self.call.loop is loop

    async def sleep(self, seconds: float) -> None:
        woken = asyncio.get_running_loop().create_future()
        self._sleepers.add(woken)
        try:
            await asyncio.wait([woken], timeout=seconds)
        finally:
            self._sleepers.discard(woken)

    def send(self) -> None:
        """Makes held() false, and cancels the call if it is a coroutine."""
        self.event.set()
        if self.call:
            self.call.cancel()
            if self.call.loop:
                with contextlib.suppress(RuntimeError):  # the loop is closed
                    self.call.loop.call_soon_threadsafe(self._wake_sleepers)

    def _wake_sleepers(self) -> None:
        while self._sleepers:
            self._sleepers.pop().set_result(None)


class _Grant[T: Item]:
    """An item or term, and the call that works on it."""

    def __init__(self, kind: type[T], function: _Function, name: str, epoch: int, lease_end: Callable[[], float], data: str = ""):
        stop = _StopRequest()
        self.item: T = kind(name, epoch, lease_end, data, _stop=stop)
        self.call = stop.call = _Call(function, self.item)
        self.stop = stop.send
        self.has_lapsed: Callable[[], bool] = lambda: stop.lapsed
        self.began = _lease_clock()
        self._stop_event = stop.event
        self.call.include_executors(self._on_left_running)

    def _on_left_running(self) -> None:
        """Makes held() false, because the function in the executor may be waiting for that."""
        if self.item.held():
            _logger.warning("The task for %r has ended, but its function in an executor still runs. Nobody takes over before that returns", self.item)
        self._stop_event.set()
