"""Leaves a pool, an election or a ring when the process is told to stop."""

import os
import queue
import signal
import threading
from collections.abc import Callable, Sequence
from typing import Any, Self

from ._forks import _after_forks, _Process, _spawn

_STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)


def _in_main_thread() -> bool:
    """Only that thread can handle signals."""
    return threading.current_thread() is threading.main_thread()


class _SignalNote:
    """Catches the first SIGTERM or Ctrl-C while it is entered.

    Read `has_come` several times a second: a signal that another thread gets doesn't wake the main thread, which runs the handler.
    """

    def __init__(self) -> None:
        self.has_come = False
        self._process = _Process()
        self._earlier: dict[int, Any] = {}

    def __enter__(self) -> Self:
        if _in_main_thread():
            self._earlier = {number: signal.getsignal(number) for number in _STOP_SIGNALS}
            _after_forks(self._restore)  # Python runs no handler during a call into C, so a child that kept it could outlast SIGTERM
            for number in _STOP_SIGNALS:
                signal.signal(number, self._on_signal)
        return self

    def __exit__(self, *failure: object) -> None:
        self._restore()

    def _restore(self) -> None:
        for number, handler in self._earlier.items():
            if _in_main_thread() and signal.getsignal(number) == self._on_signal:
                signal.signal(number, handler or signal.SIG_DFL)

    def _on_signal(self, number: int, frame: object) -> None:
        self.has_come = True
        self._restore()  # a second signal acts as usual
        if not self._process.is_current():  # a forked child that hasn't restored its handlers yet
            signal.raise_signal(number)


class _SignalDelay:
    """Keeps SIGTERM and Ctrl-C from their present handlers until a function has run in a thread. Create it in the main thread."""

    def __init__(self, first: Callable[[], None], numbers: Sequence[int] = _STOP_SIGNALS):
        self._first = first
        self._process = _Process()
        self._passing = False  # whether signals go to the earlier handlers
        self._arrived: set[int] = set()
        self._wake: queue.SimpleQueue[int] = queue.SimpleQueue()  # unlike a lock, it is safe in a signal handler
        self._earlier: dict[int, Any] = {number: signal.signal(number, self._on_signal) for number in numbers}
        _after_forks(self.close)
        _spawn("ringdaemon-signals", self._run)

    def close(self) -> None:
        """Later signals aren't delayed."""
        self._passing = True
        self._wake.put(0)
        for number in self._earlier:
            if _in_main_thread() and signal.getsignal(number) == self._on_signal:
                self._restore(number)

    def _on_signal(self, number: int, frame: object) -> None:
        earlier = self._earlier[number]
        if earlier == signal.SIG_IGN:
            return
        # A second Ctrl-C comes from an impatient user. A second SIGTERM doesn't: systemd and a server's master may each send one.
        impatient = number == signal.SIGINT and number in self._arrived
        if not (self._passing or impatient or not self._process.is_current()):
            self._arrived.add(number)
            self._wake.put(number)
        elif callable(earlier):
            earlier(number, frame)
        else:
            self._restore(number)
            signal.raise_signal(number)

    def _restore(self, number: int) -> None:
        signal.signal(number, self._earlier[number] or signal.SIG_DFL)

    def _run(self) -> None:
        number = self._wake.get()
        if not number:
            return
        try:
            self._first()
        finally:
            self._passing = True
            if os.name == "posix":  # this also wakes the main thread; with gevent, that has no ID that pthread_kill knows
                os.kill(self._process.id, number)
            else:
                signal.raise_signal(number)


def _delay_fatal_sigterm(first: Callable[[], None], present: _SignalDelay | None) -> _SignalDelay | None:
    """Delays SIGTERM if it would end the process without running its exit hooks. Returns the delay that is in place then."""
    handler = signal.getsignal(signal.SIGTERM)
    # uvicorn's handler stops the server, and then raises the signal again with its default action.
    if handler != signal.SIG_DFL and not str(getattr(handler, "__module__", "")).startswith("uvicorn."):
        return present
    try:
        delay = _SignalDelay(first, [signal.SIGTERM])
    except ValueError:  # it isn't the main thread, or one of that thread's greenlets
        return present
    if present:
        present.close()
    return delay
