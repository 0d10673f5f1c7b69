"""Event loops: the caller's, the library's own, and waiting without blocking one."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
from collections.abc import Callable, Coroutine, Generator
from typing import TYPE_CHECKING, Any

from ._errors import _logger
from ._forks import _Process, _spawn

_library_loops: dict[int, asyncio.AbstractEventLoop] = {}  # by process, because a forked child lacks the loop's thread
_never_awaited: set[str] = set()  # the methods of which that has been logged

if TYPE_CHECKING:

    class _BoolOrAwaitable(bool, Coroutine[Any, Any, bool]):  # type: ignore[misc]
        """A bool in a thread, and awaited in a coroutine. A type checker can't tell which the caller is, so it is both."""

else:
    _BoolOrAwaitable = bool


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


def _start_thread[T](function: Callable[[], T]) -> concurrent.futures.Future[T]:
    """Runs a blocking function in a new thread. The loop's executor won't do, because the application may keep it busy."""
    future: concurrent.futures.Future[T] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:  # noqa: BLE001 - the future raises it
            future.set_exception(error)

    context = contextvars.copy_context()
    _spawn("ringdaemon-wait", lambda: context.run(run))
    return future


async def _in_thread[T](function: Callable[[], T]) -> T:
    """If the caller is cancelled, the function goes on."""
    return await asyncio.wrap_future(_start_thread(function))


async def to_thread[T](function: Callable[..., T], /, *arguments: object, **keywords: object) -> T:
    """Like asyncio.to_thread, but a cancellation takes effect only when the function has returned. So an item or term lasts that long."""
    running = asyncio.wrap_future(_start_thread(lambda: function(*arguments, **keywords)))
    try:
        await asyncio.wait([running])
    except asyncio.CancelledError:
        while not running.done():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([running])
        if running.exception():
            _logger.error("A function in to_thread() has failed after its caller was cancelled", exc_info=running.exception())
        raise
    return running.result()


class _MustAwait[T](Coroutine[Any, Any, T]):
    """The result of a call that blocks in a thread but is awaited in a coroutine. Without the await, it would count as true."""

    def __init__(self, method: str, coroutine: Coroutine[Any, Any, T]):
        self._method = method
        self._coroutine = coroutine
        self._used = False

    def __del__(self) -> None:
        if not self._used and self._method not in _never_awaited:
            _never_awaited.add(self._method)
            _logger.error("A call of %s() has done nothing. In a coroutine, write `await %s(...)`", self._method, self._method)

    def _use(self) -> Coroutine[Any, Any, T]:
        self._used = True
        return self._coroutine

    def __bool__(self) -> bool:
        self.close()
        raise TypeError(f"in a coroutine, write `await {self._method}(...)`")

    def __await__(self) -> Generator[Any, None, T]:
        return self._use().__await__()

    def send(self, value: Any) -> Any:
        return self._use().send(value)

    def throw(self, *error: Any) -> Any:
        return self._use().throw(*error)

    def close(self) -> None:
        self._use().close()
