"""Follows what a coroutine passes to executors, because cancelling the coroutine doesn't stop a function that runs there."""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import socket
import threading
from collections.abc import Callable
from typing import Any

from ._forks import _is_own_thread

_DEFAULT_EXECUTOR_PREFIX = "asyncio_"  # of the names of its threads


class _ExecutorCalls:
    """The unfinished calls in executors that one coroutine and its tasks have made. Any thread may use it."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._unfinished: set[concurrent.futures.Future[Any]] = set()
        self._on_idle: Callable[[], None] | None = None
        self._over = False  # on_idle has been called, so later calls don't count

    def follow(self) -> None:
        """From now on, notes the calls of the current task and of the tasks that it creates."""
        _executor_calls.set(self)
        loop: Any = asyncio.get_running_loop()
        if not isinstance(loop.run_in_executor, _RunInExecutor):
            with contextlib.suppress(AttributeError):  # a loop from a C extension may refuse
                loop.run_in_executor = _RunInExecutor(loop)

    def add(self, call: concurrent.futures.Future[Any]) -> None:
        with self._lock:
            if self._over:
                return
            self._unfinished.add(call)
        call.add_done_callback(self._remove)

    def is_busy(self) -> bool:
        return bool(self._unfinished)

    def when_idle(self, on_idle: Callable[[], None]) -> None:
        """Calls the function once, as soon as no call is unfinished. That may be at once, or in an executor's thread."""
        self._on_idle = on_idle
        self._remove(None)

    def _remove(self, call: concurrent.futures.Future[Any] | None) -> None:
        with self._lock:
            if call:
                self._unfinished.discard(call)
            if self._unfinished or self._over or not self._on_idle:
                return
            self._over, on_idle, self._on_idle = True, self._on_idle, None
        on_idle()


class _RunInExecutor:
    """Replaces a loop's run_in_executor, which asyncio.to_thread uses too. asyncio offers no other way to learn when such a call ends."""

    def __init__(self, loop: asyncio.AbstractEventLoop):
        self._loop = loop
        self._original = loop.run_in_executor

    def __call__(self, executor: concurrent.futures.Executor | None, func: Callable[..., Any], *args: object) -> asyncio.Future[Any]:
        calls = _executor_calls.get(None)
        if calls is None or func in (socket.getaddrinfo, socket.getnameinfo):  # a lookup is no work, and can hang for long
            return self._original(executor, func, *args)
        if executor is not None:
            submitted = executor.submit(func, *args)
            calls.add(submitted)
            return asyncio.wrap_future(submitted, loop=self._loop)
        ended: concurrent.futures.Future[None] = concurrent.futures.Future()

        def run() -> object:
            if not ended.set_running_or_notify_cancel():
                return None
            try:
                return func(*args)
            finally:
                ended.set_result(None)

        result = self._original(None, run)
        calls.add(ended)
        result.add_done_callback(lambda _: ended.cancel())  # has an effect only if the function hasn't begun
        return result


def _has_unfollowed_threads(loop: asyncio.AbstractEventLoop) -> bool:
    """Whether a coroutine of this loop may have given work to a thread without run_in_executor, as AnyIO does."""
    follows = isinstance(loop.run_in_executor, _RunInExecutor)
    return not all(
        thread is threading.main_thread() or _is_own_thread(thread) or (follows and thread.name.startswith(_DEFAULT_EXECUTOR_PREFIX))
        for thread in threading.enumerate()
    )


_executor_calls: contextvars.ContextVar[_ExecutorCalls] = contextvars.ContextVar("ringdaemon_executor_calls")
