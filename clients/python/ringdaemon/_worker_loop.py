"""Renews a worker's lease, and calls its function for each item. An election's candidate runs the same loop."""

import contextlib
import math
import os
import threading
import time
import traceback
from collections.abc import Iterator
from typing import Any, NamedTuple

from ._calls import _Function
from ._connection import _RequestError
from ._errors import PoolError, _describe, _logger
from ._executors import _has_unfollowed_threads
from ._exits import _exits
from ._forks import _Process, _spawn, _uses_gevent
from ._item import Item, _Grant, _lease_clock
from ._passwords import _masked
from ._pool_link import _PoolLink, _StillAwayError
from ._proof import _ProofConnection
from ._worker_rules import _PoolRequest, _WorkerRules

_MAX_LOGGED_REFUSALS = 32  # distinct messages that a worker remembers
_QUICK_RETURN = 10  # seconds; three such calls for an item in a row are logged, at most once in _QUICK_RETURN_PAUSE
_QUICK_RETURN_PAUSE = 600
_MAX_QUICK_ITEMS = 10_000  # for which those calls are counted; no pool has more
_EXIT_PATIENCE = 2  # seconds beyond the stop time for which an exit waits


class _Stopping(NamedTuple):
    """How a worker's items move when its work ends."""

    given_time: float | None  # the program's stop time
    quick_failover: bool

    @property
    def time(self) -> float:
        return 2.0 if self.given_time is None else self.given_time


class _WorkerLoop:
    """The threads of a worker in one process: one sends the requests, and one stops the items in time."""

    _kind = "pool"
    _verb = "work"
    _attempts = 3  # for an item whose function raises

    def __init__(self, name: str, id: str, function: _Function, link: _PoolLink, stopping: _Stopping, blocking: bool):
        self.id = id
        self.problem = "no daemon has answered yet"  # or why the last request has failed, or the obstacle in its answer; otherwise empty
        self.latest: Item | None = None  # that it has been granted
        self._name = name
        self._title = f"{self._kind} {name}"  # for messages
        self.function = function
        self._on_gevent = _uses_gevent()
        self._link = link
        self._stopping = stopping
        self._proof = _ProofConnection("always" if stopping.quick_failover else "")
        self.process = _Process()
        self._changed = threading.Condition()  # the lock of the fields below; notified after each event
        self._rules = _WorkerRules(os.urandom(12).hex(), stopping.time, self._attempts)
        self._calls: dict[str, _Grant[Any]] = {}
        self._request: _PoolRequest | None = None  # the one that is under way
        self._failures = 0  # of requests, in a row
        self._accepted = False  # whether a request has ever succeeded
        self._refusals: set[str] = set()  # those that were logged since the last request that succeeded
        self._waiters = int(blocking)  # callers that get a refusal as an exception
        self._quick_returns: dict[str, int] = {}  # in a row, by item
        self._quick_returns_logged = -math.inf
        self._fatal = ""  # why the worker can't go on
        self.done = threading.Event()

    def start(self) -> None:
        _exits.add(self)
        _spawn(f"{self._kind}-timer-{self._name}", self._keep_time)
        _spawn(f"{self._kind}-requests-{self._name}", self._keep_asking)

    @contextlib.contextmanager
    def waiting(self) -> Iterator[None]:
        with self._changed:
            self._waiters += 1
        try:
            yield
        finally:
            with self._changed:
                self._waiters -= 1

    def has_left(self) -> bool:
        done = self.done.is_set()
        if done and self._fatal:
            raise PoolError(f"{self.id} can't {self._verb} in {self._title}: {self._fatal}")
        return done

    def begin_leaving(self) -> None:
        with self._changed:
            self._rules.leave()
            self._advance()

    def await_exit(self, began: float) -> None:
        if not self.done.wait(max(0.0, began + self._stopping.time + _EXIT_PATIENCE - time.monotonic())):
            running = _some_names(list(self._calls))
            cause = f"the work on {running} has outlasted stop_time, and is cut off" if running else "the daemon hasn't answered"
            _logger.warning("%s exits without having left %s: %s", self.id, self._title, cause)

    def set_available(self, available: bool) -> None:
        """While it isn't available, it stays in the pool or election but gets nothing."""
        with self._changed:
            self._rules.set_available(available)
            self._advance()

    def is_leaving(self) -> bool:
        return self._rules.leaving

    def is_refused(self) -> bool:
        return bool(self._refusals)

    def _keep_time(self) -> None:
        """Stops the items in time, however long a request takes."""
        with self._changed:
            while True:
                if self.function.has_lost_its_loop():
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
        for grant in list(self._calls.values()):
            grant.call.end_if_loop_is_closed()

    def _advance(self) -> None:
        """Does what the rules say. The caller has the lock."""
        if _uses_gevent() and not self._on_gevent:
            self._on_gevent = True
            _logger.error("gevent has patched the process after %s has joined %s, which can break imports and locks. Patch first", self.id, self._title)
        rules = self._rules
        incarnation = rules.incarnation
        overdue = []
        for action, name, epoch in rules.advance(_lease_clock()):
            if action == "start":
                self._call(name, self._new_grant(name, epoch))
            elif action == "stop":
                self._calls[name].stop()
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

    def _new_grant(self, name: str, epoch: int) -> _Grant[Any]:
        rules = self._rules
        return _Grant(Item, self.function, name, epoch, lambda: rules.lease_end, rules.data.get(name, ""))

    def _warn_overdue(self, name: str) -> None:
        _logger.warning("In %s, the work on %s has outlasted stop_time, which delays its move. Check held() more often", self._title, name)

    def _call(self, name: str, grant: _Grant[Any]) -> None:
        self._calls[name], self.latest = grant, grant.item
        grant.call.ended.add_done_callback(lambda _: self._note_end(name, grant, grant.call.failure()))
        grant.call.start(f"{self._kind}-{self._name}-{_masked(name)}")

    def _note_end(self, name: str, grant: _Grant[Any], error: BaseException | None) -> None:
        if not self.process.is_current():
            return
        if error:
            self._log_failure(_masked(name), error)
        loop = grant.call.loop
        lingers = loop is not None and grant.call.cancelled and (self._stopping.given_time is not None or _has_unfollowed_threads(loop))
        quick = not error and grant.item.held() and _lease_clock() - grant.began < _QUICK_RETURN
        grant.stop()
        with self._changed:
            del self._calls[name]
            if grant.has_lapsed():
                self._rules.lapsed(name)
            self._rules.returned(name, _describe(error) if error else "", _lease_clock(), lingers)
            self._count_return(name, quick)
            self._changed.notify_all()

    def _count_return(self, name: str, quick: bool) -> None:
        count = self._quick_returns.pop(name, 0) + 1
        if not quick:
            return
        if len(self._quick_returns) >= _MAX_QUICK_ITEMS:
            self._quick_returns.clear()
        self._quick_returns[name] = count
        if count >= 3 and _lease_clock() >= self._quick_returns_logged + _QUICK_RETURN_PAUSE:
            self._quick_returns_logged = _lease_clock()
            self._warn_returning(_masked(name))

    def _warn_returning(self, name: str) -> None:
        _logger.warning(
            "In %s, the function keeps returning at once for %s. That releases the item, so what it has started runs in several processes. "
            "It must work or wait while item.held(), and stop what it has started before it returns",
            self._title,
            name,
        )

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
            _exits.remove(self)
            self.done.set()

    def _next_request(self) -> _PoolRequest | None:
        """Waits until a request is due. Returns None once the worker is over."""
        with self._changed:
            while not self._rules.is_over():
                pause = math.inf if self._fatal and self._refusals else self._rules.request_at() - _lease_clock()
                if pause <= 0:
                    self._request = self._rules.request(_lease_clock())
                    self._link.prepare(self._request.waits)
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
            self._request, self._failures, self._accepted = None, 0, True
            self.problem = self._fatal or (answer.obstacle and f"{self.id} doesn't lead: {answer.obstacle}")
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
            self._request = None
            if not isinstance(error, _StillAwayError):
                self._failures, self.problem = 0 if refused else self._failures + 1, str(error)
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
