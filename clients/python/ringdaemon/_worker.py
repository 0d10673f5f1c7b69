"""Works on the items of a pool. An election's candidate runs the same loop."""

from __future__ import annotations

import asyncio
import contextlib
import math
import os
import socket
import threading
import time
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from ._calls import _Call, _Function, _is_async
from ._checks import _check_function, _check_name, _check_number, _check_seconds, _checked_list
from ._connection import _RequestError
from ._daemon import _Daemon
from ._errors import PoolError, _describe, _logger
from ._item import Item, _lease_clock
from ._loops import _running_loop
from ._passwords import _masked
from ._pool_link import _HttpPoolLink, _PoolLink
from ._proof import _ProofConnection
from ._signals import _noting_signals
from ._worker_rules import _PoolRequest, _WorkerRules

_MAX_LOGGED_REFUSALS = 32  # distinct messages that a worker remembers


class Worker:
    """This process as a worker of a pool, in the background. It takes the arguments of work(); `with` and `async with` leave at the end.

    Coroutines run on the loop in which it is created, or on the library's if there is none. If the daemon refuses the worker, as for
    a pool that doesn't exist yet, it logs that, stops its items, and tries again every second. While wait() is called, it ends instead.
    """

    _kind = "pool"
    _verb = "work"
    _attempts = 3  # for an item whose function raises

    def __init__(
        self,
        pool: str,
        function: Callable[[Item], object],
        *,
        id: str | None = None,
        max: int | None = None,
        port: int | None = None,
        address: str | None = None,
        lease: float = 15.0,
        stop_time: float = 2.0,
        url: str | None = None,
        token: str = "",
        ca_file: str | None = None,
        items: Iterable[str] | Mapping[str, str] | int | None = None,
        quick_failover: bool = False,
        _blocking: bool = False,
    ):
        self.id = _worker_id(id)
        _check_name("pool", pool)
        _check_function("function", function)
        if max is not None:
            _check_number("max", max, 2**31 - 1)
        fields = {"max": max, **_worker_fields(port, address, lease, stop_time)}
        link = _HttpPoolLink(_Daemon(url, token, ca_file), "pools", pool, self.id, fields, _new_pool(items))
        self._set_up(pool, _Function(function, None if _blocking else _running_loop()), link, stop_time, "always" if quick_failover else "", _blocking)
        self._start()

    def _set_up(self, name: str, function: _Function, link: _PoolLink, stop_time: float, proof: str, blocking: bool) -> None:
        self.problem = "no daemon has answered yet"  # or why the last request has failed; otherwise empty
        self._name = name
        self._title = f"{self._kind} {name}"  # for messages
        self._function = function
        self._link = link
        self._proof = _ProofConnection(proof)
        self._process = os.getpid()
        self._changed = threading.Condition()  # the lock of the fields below; notified after each event
        self._rules = _WorkerRules(os.urandom(12).hex(), stop_time, self._attempts)
        self._calls: dict[str, tuple[Item, _Call]] = {}
        self._request: _PoolRequest | None = None  # the one that is under way
        self._failures = 0  # of requests, in a row
        self._accepted = False  # whether a request has ever succeeded
        self._refusals: set[str] = set()  # those that were logged since the last request that succeeded
        self._waiters = int(blocking)  # callers that get a refusal as an exception
        self._fatal = ""  # why the worker can't go on
        self._done = threading.Event()

    def _start(self) -> None:
        threading.Thread(target=self._keep_time, name=f"{self._kind}-timer-{self._name}", daemon=True).start()
        threading.Thread(target=self._keep_asking, name=f"{self._kind}-requests-{self._name}", daemon=True).start()

    def __enter__(self) -> Worker:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        if os.getpid() == self._process:
            self.leave()

    async def __aenter__(self) -> Worker:  # noqa: PYI034
        return self

    async def __aexit__(self, *exception: object) -> None:
        if os.getpid() == self._process:
            await self.leave_async()

    def leave(self) -> None:
        """Stops all items, releases each when its call has returned, and leaves. Raises PoolError if a refusal has ended the worker.

        If a call still runs 10 s after stop_time, the worker stops renewing its lease, and leave() returns.
        If the worker's own function calls it, it doesn't wait.
        """
        self._begin_leaving()
        if not self._function.is_calling():
            self._wait("leave", None)

    async def leave_async(self) -> None:
        """Like leave(), without blocking the event loop."""
        self._begin_leaving()
        if not self._function.is_calling():
            await self._wait_async(None)

    def wait(self, timeout: float | None = None) -> bool:
        """Waits until the worker has left, and returns whether it has. A refusal meanwhile ends the worker, and raises PoolError."""
        with self._waiting():
            return self._wait("wait", timeout)

    async def wait_async(self, timeout: float | None = None) -> bool:
        """Like wait(), without blocking the event loop."""
        with self._waiting():
            return await self._wait_async(timeout)

    def _run_until(self, signalled: Callable[[], bool]) -> None:
        with self:
            while not signalled() and not self._done.wait(0.05):
                pass

    @contextlib.contextmanager
    def _waiting(self) -> Iterator[None]:
        self._check_not_forked()
        with self._changed:
            self._waiters += 1
        try:
            yield
        finally:
            with self._changed:
                self._waiters -= 1

    def _wait(self, method: str, timeout: float | None) -> bool:
        for step in self._steps(timeout):
            self._function.check_may_block(method)
            self._done.wait(step)
        return self._has_left()

    async def _wait_async(self, timeout: float | None) -> bool:
        for step in self._steps(timeout):
            await asyncio.sleep(step)
        return self._has_left()

    def _steps(self, timeout: float | None) -> Iterator[float]:
        """Short pauses, until the worker is done or the time is up."""
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        while not self._done.is_set() and (left := deadline - time.monotonic()) > 0:
            yield min(0.05, left)

    def _has_left(self) -> bool:
        done = self._done.is_set()
        if done and self._fatal:
            raise PoolError(f"{self.id} can't {self._verb} in {self._title}: {self._fatal}")
        return done

    def _begin_leaving(self) -> None:
        self._check_not_forked()
        with self._changed:
            self._rules.leave()
            self._advance()

    def _check_not_forked(self) -> None:
        if os.getpid() != self._process:
            raise PoolError(f"{self.id} belongs to the parent process: join {self._title} after the fork")

    def _keep_time(self) -> None:
        """Stops the items in time, however long a request takes."""
        with self._changed:
            while True:
                if self._function.has_lost_its_loop():
                    self._end_without_loop()
                self._advance()
                if self._rules.is_over():
                    return
                self._changed.wait(min(0.5, self._rules.advance_at() - _lease_clock()))  # wait() doesn't count a suspension

    def _end_without_loop(self) -> None:
        if not self._rules.leaving:
            self.problem = self._fatal = "its event loop is closed: use `async with`, or leave before the loop ends"
            _logger.error("%s leaves %s, because %s", self.id, self._title, self._fatal)
            self._rules.leave()
        for _, call in list(self._calls.values()):
            call.end_if_loop_is_closed()

    def _advance(self) -> None:
        """Does what the rules say. The caller has the lock."""
        rules = self._rules
        incarnation = rules.incarnation
        overdue = []
        for action, name, epoch in rules.advance(_lease_clock()):
            if action == "start":
                self._call(name, self._new_item(name, epoch))
            elif action == "stop":
                self._calls[name][0]._stop()
            else:
                overdue.append(name)
        if overdue:
            self._warn_overdue(_some_names(overdue))
        if rules.incarnation != incarnation and not self._refusals:
            _logger.warning("%s has lost its lease in %s, has stopped its work, and joins again", self.id, self._title)
        if self._request and (rules.is_over() or (rules.has_news and self._request.waits)):
            self._request = None
            self._link.abort()
        self._changed.notify_all()

    def _new_item(self, name: str, epoch: int) -> Item:
        rules = self._rules
        return Item(name, epoch, lambda: rules.lease_end, rules.data.get(name, ""))

    def _warn_overdue(self, name: str) -> None:
        _logger.warning("In %s, the work on %s has outlasted stop_time, which delays its move. Check held() more often", self._title, name)

    def _call(self, name: str, item: Item) -> None:
        call = item._call = _Call(self._function, item)
        self._calls[name] = item, call
        call.ended.add_done_callback(lambda _: self._note_end(name, item, call.failure()))
        call.start(f"{self._kind}-{self._name}-{_masked(name)}")

    def _note_end(self, name: str, item: Item, error: BaseException | None) -> None:
        if os.getpid() != self._process:
            return
        if error:
            self._log_failure(_masked(name), error)
        item._stop()
        with self._changed:
            if name in self._calls and self._calls[name][0] is item:  # otherwise it has outlasted a candidate that was started again
                del self._calls[name]
                self._rules.returned(name, _describe(error) if error else "", _lease_clock())
                self._changed.notify_all()

    def _log_failure(self, name: str, error: BaseException) -> None:
        trace = "".join(traceback.format_exception(type(error), error, error.__traceback__))
        if _masked(trace) == trace:
            _logger.error("In %s, the work on %s has failed", self._title, name, exc_info=error)
        else:  # a handler that got the exception would show the password
            _logger.error("In %s, the work on %s has failed\n%s", self._title, name, _masked(trace).rstrip())

    def _keep_asking(self) -> None:
        try:
            while request := self._next_request():
                self._ask(request)
            with self._changed:
                running = _some_names(sorted(self._calls))
            if running:
                _logger.error("In %s, the work on %s still runs. The lease is no longer renewed, and the work moves when it ends", self._title, running)
                return  # the connection for proof stays open until the process ends
            self._proof.close()
            if not self._refusals:
                self._link.delete(self._rules.incarnation)
        except _RequestError as error:
            if self._accepted and error.status != 410:
                _logger.warning("%s couldn't leave %s, so its work moves when its lease ends: %s", self.id, self._title, error)
        finally:
            self._link.close()
            self._done.set()

    def _next_request(self) -> _PoolRequest | None:
        """Waits until a request is due. Returns None once the worker is over."""
        with self._changed:
            while not self._rules.is_over():
                pause = math.inf if self._fatal and self._refusals else self._rules.request_at() - _lease_clock()
                if pause <= 0:
                    self._link.prepare()
                    self._request = self._rules.request(_lease_clock())
                    return self._request
                self._changed.wait(min(0.5, pause))
        return None

    def _ask(self, request: _PoolRequest) -> None:
        try:
            answer = self._link.ask(request, self._proof)
        except _RequestError as error:
            self._note_failure(request, error)
            return
        if self._failures > 1 or self._refusals:
            _logger.info("%s reaches %s again", self.id, self._title)
        with self._changed:
            self._request, self._failures, self._accepted, self.problem = None, 0, True, self._fatal
            self._refusals.clear()
            self._rules.answered(request, answer, _lease_clock())
            self._advance()

    def _note_failure(self, request: _PoolRequest, error: _RequestError) -> None:
        # A worker that was accepted outlasts other errors until its lease ends, such as a 401 while tokens are rotated.
        refused = (
            error.status in (400, 422)
            or error.problem_type in ("/problems/unknown-pool", "/problems/worker-id-taken")
            or not (self._accepted or error.temporary or error.status == 410)
        )
        with self._changed:
            if self._request is None and not error.status:  # _advance() has aborted it
                return
            self._request, self._failures, self.problem = None, 0 if refused else self._failures + 1, str(error)
            if refused:
                self._note_refusal(final=error.status == 400 or self._waiters > 0)
            else:
                self._rules.failed(request, error.status == 410, _lease_clock())
            self._advance()
        if self._failures == 2:  # the first failure may be only a closed connection
            _logger.warning("%s keeps trying to reach %s: %s", self.id, self._title, self.problem)

    def _note_refusal(self, final: bool) -> None:
        """The caller has the lock, and has put the refusal into problem."""
        if not self._waiters and self.problem not in self._refusals:
            _logger.error("%s is refused in %s, and %s: %s", self.id, self._title, "gives up" if final else "keeps trying", self.problem)
        if len(self._refusals) >= _MAX_LOGGED_REFUSALS:
            self._refusals.clear()
        self._refusals.add(self.problem)
        self._rules.refused(_lease_clock())
        if final:
            self._fatal = self.problem
            self._rules.leave()


def _some_names(items: list[str]) -> str:
    """For a line of the log. A worker may have thousands of items."""
    return ", ".join(map(_masked, items[:5])) + (f" and {len(items) - 5} more" if len(items) > 5 else "")


def _worker_id(given: str | None) -> str:
    id = f"{socket.gethostname()}-{os.getpid()}" if given is None else given
    _check_name("id", id)
    return id


def _worker_fields(port: int | None, address: str | None, lease: float, stop_time: float) -> dict[str, Any]:
    if port is not None:
        _check_number("port", port, 65535)
    _check_seconds("lease", lease)
    _check_seconds("stop_time", stop_time)
    return {"port": port, "address": address, "lease": f"{round(lease * 1000)}ms", "stopTime": f"{round(stop_time * 1000)}ms"}


def _new_pool(items: Iterable[str] | Mapping[str, str] | int | None) -> dict[str, Any] | None:
    if isinstance(items, int):
        _check_number("items", items, 2**31 - 1)
        return {"count": items}
    return None if items is None else {"items": _checked_list(items)}


def _check_may_run_blocking(function: object, instead: str) -> None:
    if _running_loop() and _is_async(function):
        raise RuntimeError(f"this call would block the running event loop: use `async with {instead}(...) as one: await one.wait_async()`")


def work(
    pool: str,
    function: Callable[[Item], object],
    *,
    id: str | None = None,
    max: int | None = None,
    port: int | None = None,
    address: str | None = None,
    lease: float = 15.0,
    stop_time: float = 2.0,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
    items: Iterable[str] | Mapping[str, str] | int | None = None,
    quick_failover: bool = False,
) -> None:
    """Works in a pool: calls function(item) for each item that this process gets, in a thread or, if it is async, as a task.

    The function works while item.held(); then a task is cancelled. If it returns earlier, the item is released. If it raises in its
    first 10 s, it is called again after 1 s and 2 s. Any other failure gives the item back. While the lease is renewed, an item moves only
    when its call has returned. In the main thread, SIGTERM and Ctrl-C make work() leave the pool and return.

    items          creates the pool if there is none: with these names, a mapping of names to their data, or that many numbered items
    id             by default HOSTNAME-PID
    max            the most items that it takes; by default any number
    port, address  where other processes reach this one; see find_worker
    lease          the seconds for which the work goes on without an answer of the leader
    stop_time      the seconds that the function may take to return once held() is false; after that the item is stuck
    quick_failover  the items move at once when this process and its forks have died; the work must not run in a subprocess
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    It keeps trying while the daemon is away, and raises PoolError if the daemon refuses the worker.
    """
    _check_may_run_blocking(function, "Worker")
    with _noting_signals() as signalled:
        Worker(
            pool,
            function,
            id=id,
            max=max,
            port=port,
            address=address,
            lease=lease,
            stop_time=stop_time,
            quick_failover=quick_failover,
            url=url,
            token=token,
            ca_file=ca_file,
            items=items,
            _blocking=True,
        )._run_until(signalled)
