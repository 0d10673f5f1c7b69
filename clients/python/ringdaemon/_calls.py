"""Calls a program's functions, which may be plain or async."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import functools
import inspect
import re
import threading
from collections.abc import Awaitable, Callable
from typing import Any

from ._errors import _logger
from ._executors import _ExecutorCalls
from ._forks import _Process, _spawn
from ._loops import _library_loop, _running_loop


class _Function:
    """A program's function. Its coroutines run on the given loop, or on the library's if there is none or it is closed."""

    def __init__(self, function: Callable[..., object], loop: asyncio.AbstractEventLoop | None):
        self.function = function
        self.declared_async = _is_async(function)
        self.uses_loop = self.declared_async  # also true once a plain function has returned an awaitable
        self.context = contextvars.copy_context()
        self.given_loop = loop
        self._process = _Process()

    def loop(self) -> asyncio.AbstractEventLoop:
        usable = self.given_loop and not self.given_loop.is_closed() and self._process.is_current()
        return self.given_loop if self.given_loop and usable else _library_loop()

    def has_lost_its_loop(self) -> bool:
        return self.uses_loop and self.given_loop is not None and self.given_loop.is_closed()

    def is_calling(self) -> bool:
        """Whether the current thread or task works for a call of this function."""
        call = _current_call.get(None)
        return call is not None and call.function is self and not call.ended.done()

    def check_may_block(self, method: str) -> None:
        """Raises if the current thread runs this function's coroutines, so that it would wait for them for ever."""
        running = _running_loop()
        if self.uses_loop and running and running is self.loop():
            raise RuntimeError(f"{method}() would block the event loop that it waits for: use `await {method}_async()` or `async with`")


class _Call:
    """One call of a function. If the function returns an awaitable, the call lasts until that has run."""

    def __init__(self, function: _Function, *arguments: object):
        self.function = function
        self.ended: concurrent.futures.Future[tuple[Any, BaseException | None]] = concurrent.futures.Future()  # result and error
        self.loop: asyncio.AbstractEventLoop | None = None  # set once the call is on a loop
        self.started = False  # whether the function has been called
        self.cancelled = False
        self.always_begins = False  # otherwise a coroutine that is cancelled while its loop is busy never starts
        self._arguments = arguments
        self._executor_calls: _ExecutorCalls | None = None
        self._on_left_running: Callable[[], None] = lambda: None
        self._task: asyncio.Task[tuple[Any, BaseException | None]] | None = None
        self._ending = threading.Lock()  # the first to end the call takes it for good

    def include_executors(self, on_left_running: Callable[[], None] = lambda: None) -> None:
        """Makes the call last until all that its coroutine has passed to executors has ended. The listener hears if the coroutine ends first."""
        self._executor_calls, self._on_left_running = _ExecutorCalls(), on_left_running

    def start(self, thread_name: str) -> None:
        """Returns at once. Only a plain function gets a thread."""
        if self.function.declared_async:
            self.begin()
            return
        try:
            _spawn(thread_name, self.begin)
        except RuntimeError as error:
            self._end(None, RuntimeError(f"can't start a thread, so use `async def` or set max: {error}"))

    def run(self) -> Any:
        """Blocks until the call has ended. Returns or raises what the function does."""
        self.begin()
        try:
            while not self.wait(0.1):  # in short steps, because only the main thread runs signal handlers
                pass
        except BaseException:
            self.cancel()
            raise
        result, error = self.ended.result()
        if error:
            raise error
        return result

    def begin(self) -> None:
        """Calls a plain function in this thread. Passes a coroutine to the loop, and doesn't wait for it."""
        if self.function.declared_async:
            self._schedule(self.function.loop(), None)
            return
        self.started = True
        process, before = _Process(), _current_call.set(self)
        try:
            result = self.function.function(*self._arguments)
        except BaseException as error:  # also sys.exit(), which would end only this thread
            if not process.is_current():
                raise
            self._end(None, error)
            return
        finally:
            _current_call.reset(before)
        if inspect.isawaitable(result):
            self.function.uses_loop = True
            self._schedule(result.get_loop() if isinstance(result, asyncio.Future) else self.function.loop(), result)
        else:
            self._end(result, None)

    def wait(self, timeout: float) -> bool:
        """Returns whether the call has ended."""
        self.end_if_loop_is_closed()
        return bool(concurrent.futures.wait([self.ended], timeout).done)

    def end_if_loop_is_closed(self) -> None:
        if self.loop and self.loop.is_closed():
            self._end(None, RuntimeError("the event loop was closed before the coroutine had ended"))

    def cancel(self) -> None:
        """Cancels a coroutine, once, so that its cleanup isn't interrupted. A plain function goes on."""
        if not self.cancelled:
            self.cancelled = True
            if self.loop:
                with contextlib.suppress(RuntimeError):  # the loop is closed
                    self.loop.call_soon_threadsafe(self._cancel_task)

    def failure(self) -> BaseException | None:
        """What the call, which has ended, has raised. A cancellation by cancel() is no failure."""
        error = self.ended.result()[1]
        return None if self.cancelled and isinstance(error, asyncio.CancelledError) else error

    def _schedule(self, loop: asyncio.AbstractEventLoop, returned: Awaitable[object] | None) -> None:
        self.loop = loop
        try:
            loop.call_soon_threadsafe(self._create_task, loop, returned, context=self.function.context.copy())
        except RuntimeError as error:  # the loop is closed
            self._end(None, error)

    def _create_task(self, loop: asyncio.AbstractEventLoop, returned: Awaitable[object] | None) -> None:
        task = loop.create_task(self._await(returned))
        task.add_done_callback(lambda _: self._end(*((None, asyncio.CancelledError()) if task.cancelled() else task.result())))

    async def _await(self, returned: Any) -> tuple[Any, BaseException | None]:
        _current_call.set(self)
        if self._executor_calls:
            self._executor_calls.follow()
        self._task = asyncio.current_task()
        self.started = True  # before the check, so that no other thread sees a cancelled call as unstarted while it starts
        if self.cancelled and not self.always_begins:
            self.started = returned is not None
            if inspect.iscoroutine(returned):
                returned.close()
            return None, asyncio.CancelledError()
        if self.cancelled:
            asyncio.get_running_loop().call_soon(self._cancel_task)
        try:
            awaitable: Any = self.function.function(*self._arguments) if returned is None else returned
            return await awaitable, None
        except GeneratorExit:  # the loop is closed
            raise
        except BaseException as error:  # noqa: BLE001 - also sys.exit(), which would stop the loop
            if self.loop is not self.function.given_loop and isinstance(error, RuntimeError) and re.search("different (event )?loop", str(error)):
                _logger.error("An async function has run on the library's event loop, and needs another: use once_async() or Leader() on that one")
            return None, error

    def _cancel_task(self) -> None:
        task, self._task = self._task, None
        if task:
            task.cancel()

    def _end(self, result: object, error: BaseException | None) -> None:
        if not self._ending.acquire(blocking=False):
            return
        if not self._executor_calls:
            self.ended.set_result((result, error))
            return
        if self._executor_calls.is_busy():
            self._on_left_running()
        self._executor_calls.when_idle(lambda: self.ended.set_result((result, error)))


def _is_async(function: object) -> bool:
    while isinstance(function, functools.partial):
        function = function.func
    return inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(type(function).__call__)


_current_call: contextvars.ContextVar[_Call] = contextvars.ContextVar("ringdaemon_call")
