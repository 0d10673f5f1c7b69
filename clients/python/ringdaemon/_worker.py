"""Works on the items of a pool."""

import contextlib
import socket
import threading
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Self

from ._calls import _Function, _is_async
from ._checks import _check_function, _check_name, _check_number, _check_seconds, _checked_list
from ._daemon import _Daemon
from ._errors import PoolError, _logger
from ._exits import _ended_by_ctrl_c, _main_thread_has_ended
from ._forks import _Process
from ._item import Item
from ._loops import _running_loop
from ._participant import _Participant
from ._pool_link import _HttpPoolLink
from ._signals import _SignalNote
from ._worker_loop import _Stopping, _WorkerLoop


class Worker:
    """This process as a worker of a pool, in the background. It takes the arguments of work(); `with` and `async with` leave at the end.

    Coroutines run on the loop in which it is created, or on the library's if there is none. If the daemon refuses the worker, as for
    a pool that doesn't exist yet, it logs that, stops its items, and tries again every second. While wait() is called, it ends instead.

    It leaves when the process exits. docs/python-processes.md says what happens after a fork.
    """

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
        stop_time: float | None = None,
        url: str | None = None,
        token: str = "",
        ca_file: str | None = None,
        items: Iterable[str] | Mapping[str, str] | int | None = None,
        quick_failover: bool = False,
        _blocking: bool = False,
    ):
        new_id = _worker_ids(id)
        _check_name("pool", pool)
        _check_function("function", function)
        if max is not None:
            _check_number("max", max, 2**31 - 1)
        stopping = _Stopping(stop_time, quick_failover)
        fields = {"max": max, **_worker_fields(port, address, lease, stopping.time)}
        daemon, new_pool = _Daemon(url, token, ca_file), _new_pool(items)

        def new_loop(id: str) -> _WorkerLoop:
            link = _HttpPoolLink(daemon, "pools", pool, id, fields, new_pool)
            return _WorkerLoop(pool, id, _Function(function, None if _blocking else _running_loop()), link, stopping, _blocking)

        self._participant = _Participant(f"pool {pool}", new_id, new_loop, has_function=True)
        self._participant.start_alone()

    @property
    def id(self) -> str:
        return self._participant.id

    @property
    def problem(self) -> str:
        """Why the last request has failed, why this process takes no part, or what keeps it from leading, such as a drained host; otherwise empty."""
        return self._participant.problem

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        if not self._participant.is_barred():
            self.leave()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        if not self._participant.is_barred():
            await self.leave_async()

    def leave(self) -> None:
        """Stops all items, releases each when its call has returned, and leaves. Raises PoolError if a refusal has ended the worker.

        If a call still runs 10 s after stop_time, the worker stops renewing its lease, and leave() returns.
        If the worker's own function calls it, it doesn't wait.
        """
        self._participant.check_not_barred()
        self._participant.begin_leaving()
        if not self._participant.is_calling():
            self._participant.wait("leave", None)

    async def leave_async(self) -> None:
        """Like leave(), without blocking the event loop."""
        self._participant.check_not_barred()
        self._participant.begin_leaving()
        if not self._participant.is_calling():
            await self._participant.wait_async(None)

    def wait(self, timeout: float | None = None) -> bool:
        """Waits until the worker has left, and returns whether it has. A refusal meanwhile ends the worker, and raises PoolError."""
        with self._participant.taking_refusals():
            return self._participant.wait("wait", timeout)

    async def wait_async(self, timeout: float | None = None) -> bool:
        """Like wait(), without blocking the event loop."""
        with self._participant.taking_refusals():
            return await self._participant.wait_async(timeout)


def _run_until_stopped(start: Callable[[], Worker]) -> None:
    with _SignalNote() as stop_signal, start() as worker, contextlib.suppress(PoolError):  # leave() raises it again
        warned = False
        while not stop_signal.has_come and not _ended_by_ctrl_c() and not worker.wait(0.05):
            if _main_thread_has_ended() and not _ended_by_ctrl_c() and not warned and not threading.current_thread().daemon:
                warned = True
                _logger.warning("The main thread has ended, and %s keeps the process alive. To end with the program, use Leader or Worker", worker.id)


def _worker_ids(given: str | None) -> Callable[[], str]:
    """Returns a function that gives the current process's ID. A fork can't have the same as its parent."""
    if given is None:
        return lambda: f"{socket.gethostname()}-{_Process().id}"
    _check_name("id", given)
    first = _Process()
    return lambda: given if first.is_current() else f"{given[:100]}-{_Process().id}"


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
    stop_time: float | None = None,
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
    stop_time      the seconds that the function may take to return once held() is false, by default 2; after that the item is stuck.
                   If it is given, a cancelled task keeps its item for that time, because it may have left a thread behind
    quick_failover  the items move at once when this process and its forks have died; the work must not run in a subprocess
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    It keeps trying while the daemon is away, and raises PoolError if the daemon refuses the worker.
    """
    _check_may_run_blocking(function, "Worker")
    _run_until_stopped(
        lambda: Worker(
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
        )
    )
