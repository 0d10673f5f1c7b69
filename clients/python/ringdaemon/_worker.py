"""Works on the items of a pool, and finds the worker of an item."""

from __future__ import annotations

import contextlib
import json
import math
import os
import signal
import socket
import sys
import threading
import time
import urllib.parse
from collections.abc import Callable
from typing import Any, NamedTuple

from ._checks import _check_name, _check_number, _check_work
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._errors import PoolError, _describe, _logger
from ._worker_rules import _PoolRequest, _WorkerRules

_MAX_POOL_ANSWER = 1 << 20  # bytes
_POOL_TIMEOUT = 8  # seconds; without a leader, a daemon answers after about 4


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

    def __repr__(self) -> str:
        return f"Item({self.name!r}, epoch={self.epoch})"

    def held(self) -> bool:
        """Whether the work may go on. Once it is false, it stays false. It is false in a forked child."""
        if os.getpid() != self._process:
            return False
        if _lease_clock() >= self._lease_end():  # after a freeze, the worker's threads may not have run yet
            self._stopped.set()
        return not self._stopped.is_set()

    def wait(self, seconds: float) -> bool:
        """Sleeps, but only while the item is held. Returns held()."""
        if self.held():
            self._stopped.wait(min(seconds, threading.TIMEOUT_MAX))
        return self.held()


def _pool_path(pool: str, kind: str, name: str) -> str:
    return f"/api/v1/pools/{urllib.parse.quote(pool, safe='')}/{kind}/{urllib.parse.quote(name, safe='')}"


def _pool_problem(error: _RequestError) -> str:
    too_old = error.status in (404, 405) and error.problem_type not in ("/problems/unknown-pool", "/problems/unknown-item")
    return f"{error} (the daemon is too old for pools: upgrade it)" if too_old else str(error)


class Worker:
    """This process as a worker of a pool, in the background. It takes the arguments of work(); `with` calls leave() at the end."""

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
    ):
        self.id = f"{socket.gethostname()}-{os.getpid()}" if id is None else id
        _check_name("pool", pool)
        _check_name("id", self.id)
        _check_work(function)
        if max is not None:
            _check_number("max", max, 2**31 - 1)
        if port is not None:
            _check_number("port", port, 65535)
        for name, seconds in ("lease", lease), ("stop_time", stop_time):
            if not isinstance(seconds, (int, float)) or not 0 <= seconds < math.inf:
                raise ValueError(f"{name} must be a number of seconds, not {seconds!r}")
        fields = {"max": max, "port": port, "address": address, "lease": f"{round(lease * 1000)}ms", "stopTime": f"{round(stop_time * 1000)}ms"}
        self.problem = "no daemon has answered yet"  # or why the last request has failed; otherwise empty
        self._pool = pool
        self._function = function
        self._fields = {name: value for name, value in fields.items() if value is not None}
        self._path = _pool_path(pool, "workers", self.id)
        self._daemon = _Daemon(url, token, ca_file)
        self._process = os.getpid()
        self._changed = threading.Condition()  # the lock of the fields below; notified after each event
        self._rules = _WorkerRules(os.urandom(12).hex(), stop_time)
        self._calls: dict[str, tuple[Item, threading.Thread]] = {}
        self._connection = _Connection(self._daemon)
        self._request: _PoolRequest | None = None  # the one that is under way
        self._failures = 0  # of requests, in a row
        self._accepted = False  # whether a request has ever succeeded
        self._refusal = ""  # why the worker can't go on
        self._done = threading.Event()
        threading.Thread(target=self._keep_time, name="pool-timer-" + pool, daemon=True).start()
        threading.Thread(target=self._keep_asking, name="pool-requests-" + pool, daemon=True).start()

    def __enter__(self) -> Worker:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        if os.getpid() == self._process:
            self.leave()

    def leave(self) -> None:
        """Stops all items, releases each when its call has returned, and leaves the pool. Raises like wait().

        If a call still runs 10 s after stop_time, the worker stops renewing its lease, and leave() returns.
        If the worker's own function calls it, it doesn't wait.
        """
        self._check_not_forked()
        with self._changed:
            self._rules.leave()
            self._changed.notify_all()
            inside = any(thread is threading.current_thread() for _, thread in self._calls.values())
        if not inside:
            self.wait()

    def wait(self, timeout: float | None = None) -> bool:
        """Waits until the worker has left, and returns whether it has. Raises PoolError if the daemon has refused it."""
        self._check_not_forked()
        done = self._done.wait(timeout)
        if done and self._refusal:
            raise PoolError(f"{self.id} can't work in pool {self._pool}: {self._refusal}")
        return done

    def _check_not_forked(self) -> None:
        if os.getpid() != self._process:
            raise PoolError(f"{self.id} is the worker of the parent process: start a worker after the fork")

    def _keep_time(self) -> None:
        """Stops the items in time, however long a request takes."""
        with self._changed:
            while True:
                self._advance()
                if self._rules.is_over():
                    return
                self._changed.wait(min(0.5, self._rules.advance_at() - _lease_clock()))  # wait() doesn't count a suspension

    def _advance(self) -> None:
        """Does what the rules say. The caller has the lock."""
        rules = self._rules
        incarnation = rules.incarnation
        for action, name, epoch in rules.advance(_lease_clock()):
            if action == "start":
                self._start(Item(name, epoch, lambda: rules.lease_end))
            elif action == "stop":
                self._calls[name][0]._stopped.set()
            else:
                _logger.warning("Pool %s: the work on %s has outlasted stop_time, which delays its move. Check held() more often", self._pool, name)
        if rules.incarnation != incarnation:
            _logger.warning("%s has lost its lease and its items in pool %s, and joins again", self.id, self._pool)
        if self._request and (rules.is_over() or (rules.has_news and self._request.waits)):
            self._request = None
            self._connection.abort()
        self._changed.notify_all()

    def _start(self, item: Item) -> None:
        thread = threading.Thread(target=self._call, args=(item,), name=f"pool-{self._pool}-{item.name}", daemon=True)
        try:
            thread.start()
            self._calls[item.name] = item, thread
        except RuntimeError as error:
            _logger.error("Pool %s: can't start a thread for %s, so set max: %s", self._pool, item.name, error)
            self._rules.returned(item.name, _describe(error), _lease_clock())

    def _call(self, item: Item) -> None:
        failure = ""
        try:
            self._function(item)
        except BaseException as error:  # also sys.exit(), which would end only this thread
            if os.getpid() != self._process:
                raise
            failure = _describe(error)
            _logger.exception("Pool %s: the work on %s has failed", self._pool, item.name)
        if os.getpid() == self._process:
            item._stopped.set()
            with self._changed:
                del self._calls[item.name]
                self._rules.returned(item.name, failure, _lease_clock())
                self._changed.notify_all()

    def _keep_asking(self) -> None:
        try:
            while request := self._next_request():
                self._ask(request)
            with self._changed:
                running = ", ".join(sorted(self._calls))
            if running:
                _logger.error("Pool %s: the work on %s still runs. The lease is no longer renewed, and the items move when it ends", self._pool, running)
            elif not self._refusal:
                with contextlib.closing(_Connection(self._daemon)) as connection:
                    connection.request("DELETE", f"{self._path}?incarnation={self._rules.incarnation}", _POOL_TIMEOUT)
        except _RequestError as error:
            if self._accepted and error.status != 410:
                _logger.warning("%s couldn't leave pool %s, so its items move when its lease ends: %s", self.id, self._pool, error)
        finally:
            self._connection.close()
            self._done.set()

    def _next_request(self) -> _PoolRequest | None:
        """Waits until a request is due. Returns None once the worker is over."""
        with self._changed:
            while not self._rules.is_over():
                pause = math.inf if self._refusal else self._rules.request_at() - _lease_clock()
                if pause <= 0:
                    if self._connection._aborted:
                        self._connection.close()
                        self._connection = _Connection(self._daemon)
                    self._request = self._rules.request(_lease_clock())
                    return self._request
                self._changed.wait(min(0.5, pause))
        return None

    def _ask(self, request: _PoolRequest) -> None:
        body = json.dumps({**self._fields, **request.fields}).encode()
        try:
            response = self._connection.request("POST", f"{self._path}?wait={3 if request.waits else 0}s", _POOL_TIMEOUT, body)
            with self._connection.failing_as_request():
                answer = json.loads(response.read(_MAX_POOL_ANSWER))
                version, lease = int(answer["version"]), answer["leaseMillis"] / 1000
                hold, release = dict(answer.get("hold") or {}), dict(answer.get("release") or {})
        except _RequestError as error:
            self._note_failure(request, error)
            return
        if self._failures > 1:
            _logger.info("%s reaches pool %s again", self.id, self._pool)
        with self._changed:
            self._request, self._failures, self._accepted, self.problem = None, 0, True, ""
            self._rules.answered(request, version, lease, hold, release, _lease_clock())
            self._advance()

    def _note_failure(self, request: _PoolRequest, error: _RequestError) -> None:
        if error.status == 403:  # the connection does this only after a 401
            with contextlib.suppress(OSError, ValueError):  # the 403 is reported
                self._daemon.token = self._daemon.read_token()
        final = error.status in (400, 422) or error.problem_type in ("/problems/unknown-pool", "/problems/worker-id-taken")
        with self._changed:
            if self._request is None and not error.status:  # _advance() has aborted it
                return
            self._request, self._failures, self.problem = None, self._failures + 1, _pool_problem(error)
            self._rules.failed(request, error.status == 410, _lease_clock())
            if final or not (self._accepted or error.temporary or error.status == 410):
                self._refusal = self.problem
                self._rules.leave()
            self._advance()
        if not self._refusal and self._failures == 2:  # the first failure may be only a closed connection
            _logger.warning("%s keeps trying to work in pool %s: %s", self.id, self._pool, self.problem)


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
) -> None:
    """Works in a pool: calls function(item) in a thread for each item that this process gets.

    The function works while item.held(). If it returns earlier, the item is released. If it raises, it is called again after 1 s and
    2 s, and then another worker gets the item. While the lease is renewed, an item moves only when its call has returned.
    In the main thread, SIGTERM and Ctrl-C make work() leave the pool and return.

    id             by default HOSTNAME-PID
    max            the most items that it takes; by default any number
    port, address  where other processes reach this one; see find_worker
    lease          the seconds for which the work goes on without an answer of the leader
    stop_time      the seconds that the function may take to return once held() is false; after that the item is stuck
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    It keeps trying while the daemon is away, and raises PoolError if the daemon refuses the worker.
    """
    in_main_thread = threading.current_thread() is threading.main_thread()
    handlers: dict[int, Any] = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT) if in_main_thread}
    process, signalled = os.getpid(), False

    def restore_handlers() -> None:
        for number, handler in handlers.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)

    def on_signal(number: int, frame: object) -> None:
        nonlocal signalled
        signalled = True
        restore_handlers()  # a second signal acts as usual
        if os.getpid() != process:  # a forked child has inherited this handler
            signal.raise_signal(number)

    try:
        for number in handlers:
            signal.signal(number, on_signal)
        with Worker(
            pool, function, id=id, max=max, port=port, address=address, lease=lease, stop_time=stop_time, url=url, token=token, ca_file=ca_file
        ) as worker:
            while not signalled and not worker._done.wait(0.1):
                pass
    finally:
        restore_handlers()


class Assignment(NamedTuple):
    """The worker that holds an item."""

    worker: str
    host: str
    address: str  # empty if the worker has none
    epoch: int


def find_worker(pool: str, item: str, *, url: str | None = None, token: str = "", ca_file: str | None = None) -> Assignment | None:
    """Asks the daemon who holds an item. Returns None while nobody does. Raises PoolError, also for an unknown pool or item."""
    _check_name("pool", pool)
    _check_name("item", item)
    try:
        with contextlib.closing(_Connection(_Daemon(url, token, ca_file))) as connection:
            response = connection.request("GET", _pool_path(pool, "items", item), _POOL_TIMEOUT)
            with connection.failing_as_request():
                answer = json.loads(response.read(100_000))
                return Assignment(answer["worker"], answer["host"] or "", answer["address"] or "", answer["epoch"]) if answer["worker"] else None
    except _RequestError as error:
        raise PoolError(f"can't find the worker of {item} in pool {pool}: {_pool_problem(error)}") from None
