"""Event loops: the caller's, the library's own, and waiting without blocking one."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
from collections.abc import Callable, Generator
from typing import Any, Coroutine, TypeVar

from ._forks import _Process, _spawn

_T = TypeVar("_T")
_library_loops: dict[int, asyncio.AbstractEventLoop] = {}  # by process, because a forked child lacks the loop's thread


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def _library_loop() -> asyncio.AbstractEventLoop:
    """Runs the coroutines of callers that have no loop. Its thread starts with the first of them."""
    process = _Process().id
    if process not in _library_loops:
        new = asyncio.new_event_loop()
        if _library_loops.setdefault(process, new) is new:
            _spawn("ringdaemon-loop", new.run_forever)
        else:
            new.close()
    return _library_loops[process]


def _start_thread(function: Callable[[], _T]) -> concurrent.futures.Future[_T]:
    """Runs a blocking function in a new thread. The loop's executor won't do, because the application may keep it busy."""
    future: concurrent.futures.Future[_T] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:  # noqa: BLE001 - the future raises it
            future.set_exception(error)

    context = contextvars.copy_context()
    _spawn("ringdaemon-wait", lambda: context.run(run))
    return future


async def _in_thread(function: Callable[[], _T]) -> _T:
    """If the caller is cancelled, the function goes on."""
    return await asyncio.wrap_future(_start_thread(function))


class _MustAwait(Coroutine[Any, Any, _T]):
    """The result of a call that blocks in a thread but is awaited in a coroutine. Without the await, it would count as true."""

    def __init__(self, method: str, coroutine: Coroutine[Any, Any, _T]):
        self._method = method
        self._coroutine = coroutine

    def __bool__(self) -> bool:
        self.close()
        raise TypeError(f"in a coroutine, write `await {self._method}(...)`")

    def __await__(self) -> Generator[Any, None, _T]:
        return self._coroutine.__await__()

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *error: Any) -> Any:
        return self._coroutine.throw(*error)

    def close(self) -> None:
        self._coroutine.close()
