"""Decides in which processes of a family a worker or candidate runs."""

import asyncio
import contextlib
import math
import time
from collections.abc import Callable, Iterator

from ._errors import PoolError, _logger
from ._forks import _after_forks, _is_multiprocessing_child, _Process, _spawn, _supervisor, _uses_gevent
from ._sharing import _Shared, _Sharing
from ._worker_loop import _WorkerLoop


class _Participant:
    """A program's worker or candidate. Each process in which it runs has a loop of its own, with its own ID and lease.

    - A function runs in the process that has given it. A forked child is *barred*: it doesn't join, and learns why when it asks.
    - With gevent, a child joins anew as soon as its greenlets run, because those of a parent that only supervises may never run.
      The children of multiprocessing and of the function itself are helpers, and are barred.
    - A candidate without a function runs where the program asks it, and that of a shared registration where that serves. See _Sharing.
    - The candidate of any other registration stays in its process.
    - A process that is known to be only a supervisor doesn't join.
    """

    def __init__(self, title: str, new_id: Callable[[], str], new_loop: Callable[[str], _WorkerLoop], has_function: bool):
        self.id = new_id()  # in the latest process that has joined
        self._title = title
        self._new_id = new_id
        self._new_loop = new_loop
        self._has_function = has_function
        self._latest: _WorkerLoop | None = None  # may be that of an ancestor; None after a withdrawal
        self._available = True
        self._leaving = False
        self._stays = False  # whether all children are barred
        self._before_asking: Callable[[], None] | None = None  # set if a _Sharing decides where it runs
        self._barred = False
        self._explained = False  # whether this process has logged that it is barred
        self._absence = "this process hasn't joined yet"
        _after_forks(self._after_fork)

    def start_alone(self) -> None:
        """For one that belongs to no registration."""
        if not self._has_function:
            steps = _Shared(self._title, self.is_leaving, lambda _: self.join(), lambda: None, self.withdraw, self.bar_helper)
            self._before_asking = _Sharing(steps).serve
        self.join()

    def start_for_instance(self, serve: Callable[[], None] | None) -> None:
        """For a registration's candidate. serve is that of the registration's _Sharing, if it has one."""
        self._before_asking, self._stays = serve, not serve
        if self._stays and _supervisor():
            raise PoolError(f"this process is {_supervisor()}, and can't lead {self._title}: call register() in its children, or with shared=True")
        self.join()

    @property
    def loop(self) -> _WorkerLoop | None:
        """That of this process."""
        latest = self._latest
        return latest if latest and latest.process.is_current() else None

    @property
    def problem(self) -> str:
        loop = self.loop
        return loop.problem if loop else self._refusal() if self._barred else self._absence

    def join(self) -> None:
        """Starts a loop in this process, unless there is one or it must have none."""
        if self.loop or self._barred or self.is_leaving():
            return
        supervisor = _supervisor()
        if supervisor:
            self._absence = f"this process is {supervisor}, so only its children join {self._title}"
            _logger.info("Process %d is %s, so only its children join %s", _Process().id, supervisor, self._title)
            return
        self.id = self._new_id()
        loop = self._latest = self._new_loop(self.id)
        loop.set_available(self._available)
        loop.start()
        if self._leaving:  # another thread has just begun to leave, and may have missed this loop
            loop.begin_leaving()

    def ask(self) -> _WorkerLoop | None:
        """Returns the loop for a program's question. Asking may make this process join."""
        if self._before_asking:
            self._before_asking()
        if self._barred and not self._explained:
            self._explained = True
            _logger.warning("Process %d never leads: %s", _Process().id, self._refusal())
        return self.loop

    def withdraw(self) -> None:
        """Leaves until the next join(). Waits for that, because the next loop has the same ID."""
        loop = self.loop
        self._leaving = self.is_leaving()
        self._latest, self._absence = None, f"the children of this process have taken over in {self._title}"
        if loop:
            loop.begin_leaving()
            loop.done.wait()

    def bar_helper(self, of_master: bool) -> None:
        """Comes after each fork, if a _Sharing decides."""
        self._barred |= not of_master

    def set_available(self, available: bool) -> None:
        self._available = available
        loop = self.loop
        if loop:
            loop.set_available(available)

    def is_leaving(self) -> bool:
        latest = self._latest
        return self._leaving or (latest is not None and latest.is_leaving())

    def is_calling(self) -> bool:
        """Whether the current thread or task works for the program's function."""
        latest = self._latest
        return latest is not None and latest.function.is_calling()

    def is_barred(self) -> bool:
        return self._barred

    def check_not_barred(self) -> None:
        if self._barred:
            raise PoolError(self._refusal())

    def check_may_block(self, method: str) -> None:
        loop = self.loop
        if loop and not loop.done.is_set():
            loop.function.check_may_block(method)

    def begin_leaving(self) -> None:
        self._leaving = True
        loop = self.loop
        if loop:
            loop.begin_leaving()

    @contextlib.contextmanager
    def taking_refusals(self) -> Iterator[None]:
        """Meanwhile a refusal ends the loop, so that wait() raises it."""
        self.check_not_barred()
        loop = self.loop or self.ask()
        with loop.waiting() if loop else contextlib.nullcontext():
            yield

    def wait(self, method: str, timeout: float | None) -> bool:
        """Returns whether it has left. Raises PoolError if a refusal has ended it."""
        for step in self._steps(timeout):
            self.check_may_block(method)
            loop = self.loop
            if loop:
                loop.done.wait(step)
            else:
                time.sleep(step)
        return self._has_left()

    async def wait_async(self, timeout: float | None) -> bool:
        for step in self._steps(timeout):
            await asyncio.sleep(step)
        return self._has_left()

    def _steps(self, timeout: float | None) -> Iterator[float]:
        """Short pauses, until it has left or the time is up."""
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        while not self._has_left() and (left := deadline - time.monotonic()) > 0:
            yield min(0.05, left)

    def _has_left(self) -> bool:
        loop = self.loop
        return loop.has_left() if loop else self.is_leaving()

    def _refusal(self) -> str:
        return f"{self.id} belongs to the parent process: join {self._title} after the fork"

    def _after_fork(self) -> None:
        self._explained, self._absence = False, "this process hasn't joined yet"
        joins = self._has_function and _uses_gevent() and not self.is_calling()
        self._barred |= self._stays or not (joins or self._before_asking)
        if joins and not self._barred:
            _spawn("ringdaemon-join", self._join_unless_helper)

    def _join_unless_helper(self) -> None:
        self._barred |= _is_multiprocessing_child()  # which isn't known yet during the fork
        self.join()
