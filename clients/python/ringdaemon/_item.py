"""What a worker's or a leader's function gets: the permission to work, while a lease lasts."""

from __future__ import annotations

import asyncio
import contextlib
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from ._calls import _Call
from ._loops import _MustAwait, _running_loop


def _lease_clock() -> float:
    """Seconds on a monotonic clock. On Linux it goes on while the host is suspended, as the leader's clock does."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if sys.platform == "linux" else time.monotonic()


class Item:
    """An item of a pool, as one call of the worker's function gets it. Any thread may use it."""

    def __init__(self, name: str, epoch: int, lease_end: Callable[[], float]):
        self.name = name
        self.epoch = epoch  # higher with each grant; give it to your storage, so that it can refuse a former worker
        self._lease_end = lease_end
        self._stopped = threading.Event()
        self._process = os.getpid()
        self._call: _Call | None = None  # that works on it
        self._sleepers: set[asyncio.Future[None]] = set()  # one for each coroutine in wait(); only the call's loop uses them

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r}, epoch={self.epoch})"

    def held(self) -> bool:
        """Whether the work may go on. Once it is false, it stays false. It is false in a forked child."""
        if os.getpid() != self._process:
            return False
        if _lease_clock() >= self._lease_end():  # after a freeze, the worker's threads may not have run yet
            self._stopped.set()
        return not self._stopped.is_set()

    def wait(self, seconds: float) -> Any:
        """Sleeps, but only while the item is held. Returns held(). In an async function, await it."""
        loop = _running_loop()
        if loop and self._call and self._call.loop is loop:
            return _MustAwait("wait", self._sleep(loop, seconds))
        if self.held():
            self._stopped.wait(min(seconds, threading.TIMEOUT_MAX))
        return self.held()

    async def _sleep(self, loop: asyncio.AbstractEventLoop, seconds: float) -> bool:
        woken = loop.create_future()
        self._sleepers.add(woken)
        try:
            # It always suspends, so that a loop which ignores the result can still be cancelled.
            await asyncio.wait([woken], timeout=min(seconds, threading.TIMEOUT_MAX) if self.held() else 0)
        finally:
            self._sleepers.discard(woken)
        return self.held()

    def _stop(self) -> None:
        """Makes held() false, and cancels the call if it is a coroutine."""
        self._stopped.set()
        if self._call:
            self._call.cancel()
            if self._call.loop:
                with contextlib.suppress(RuntimeError):  # the loop is closed
                    self._call.loop.call_soon_threadsafe(self._wake_sleepers)

    def _wake_sleepers(self) -> None:
        while self._sleepers:
            self._sleepers.pop().set_result(None)


class Term(Item):
    """The time for which a process leads, as the leader's function gets it. Its name is that of the election."""
