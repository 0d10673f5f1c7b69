"""Exits: when the process ends, its workers and candidates leave, and their tasks get their stop time."""

import atexit
import sys
import threading
import time
from typing import Protocol

from ._forks import _after_forks, _is_multiprocessing_child
from ._signals import _delay_fatal_sigterm, _SignalDelay


class _Leaver(Protocol):
    def begin_leaving(self) -> None:
        """Tells all tasks to stop."""

    def await_exit(self, began: float) -> None:
        """Waits until it has left, or the stop time since then is over. It starts no thread, which an exit may forbid."""


class _Exits:
    """What runs in this process, and the hooks for the ways in which that can end in order. Any thread may use it."""

    def __init__(self) -> None:
        self._running: set[_Leaver] = set()
        self._sigterm: _SignalDelay | None = None
        self._hooked = False
        atexit.register(self._leave)
        _after_forks(self._after_fork)

    def add(self, leaver: _Leaver, delays_sigterm: bool = True) -> None:
        self._running.add(leaver)
        if delays_sigterm:
            self._sigterm = _delay_fatal_sigterm(self._leave, self._sigterm)
        if not self._hooked:
            self._hooked = True
            # The children of multiprocessing and of Celery's pool end with os._exit(), which skips atexit.
            if _is_multiprocessing_child():
                sys.modules["multiprocessing.util"].Finalize(None, self._leave_unless_threads_remain, exitpriority=0)
            if "celery.signals" in sys.modules:
                sys.modules["celery.signals"].worker_process_shutdown.connect(self._leave)

    def remove(self, leaver: _Leaver) -> None:
        self._running.discard(leaver)

    def begin_leaving(self) -> list[_Leaver]:
        """The process is about to end. Returns those that have been told."""
        leavers = list(self._running)
        for one in leavers:
            one.begin_leaving()
        return leavers

    def _leave(self, **_: object) -> None:
        began = time.monotonic()
        for one in self.begin_leaving():
            one.await_exit(began)

    def _leave_unless_threads_remain(self) -> None:
        if all(one.daemon or one is threading.current_thread() for one in threading.enumerate()):
            self._leave()

    def _after_fork(self) -> None:
        self._running, self._hooked = set(), False
        if self._sigterm:
            self._sigterm.close()
            self._sigterm = None


def _main_thread_has_ended() -> bool:
    return not threading.main_thread().is_alive()


def _ended_by_ctrl_c() -> bool:
    return _main_thread_has_ended() and isinstance(getattr(sys, "last_exc", None), KeyboardInterrupt)


_exits = _Exits()
