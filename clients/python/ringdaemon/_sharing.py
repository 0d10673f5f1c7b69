"""Passes a shared registration, or a candidate without a function, on to forked children, such as the workers of a web server."""

import mmap
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

from ._errors import _logger
from ._forks import _after_forks, _Process, _spawn, _supervisor
from ._loops import _running_loop


class _Shared(NamedTuple):
    """The steps of what is passed on. _Sharing decides when they are taken."""

    title: str
    is_over: Callable[[], bool]
    serve: Callable[[bool], None]  # this process begins to serve; the argument says whether it is a fork
    take_over: Callable[[], None]  # another child of the master serves
    withdraw: Callable[[], None]
    forked: Callable[[bool], None]  # this process is a new child; the argument says whether its parent may be a master


class _Sharing:
    """Decides which processes of a family renew a shared registration, or are a candidate without a function.

    A fork doesn't tell a server's worker from a helper of multiprocessing, so use decides. A process *serves* once it has asked
    is_mine, held or the like.

    - A process that forks before it serves may be a master. Its children join the instance at once, because a worker that waits for
      requests must keep the instance alive. When one of them serves, the master withdraws, and they take over its candidacy.
    - The children of a process that serves are helpers. They don't join, and are no candidates.
    - Any process that hasn't joined, or has withdrawn, joins when it begins to serve.
    - A process that is known to be only a supervisor never serves.
    """

    def __init__(self, shared: _Shared):
        self._shared = shared
        self._lock = threading.RLock()  # held while this process joins or withdraws
        self._serves = False
        self._may_be_master = True
        self._child_serves = mmap.mmap(-1, 1)  # memory that forks share; a descendant sets it to 1
        self._masters: list[mmap.mmap] = []  # the same flag of each ancestor that may be a master
        self._watching = False
        self._process = _Process()
        _after_forks(self._after_fork)
        _after_forks(self._watch, in_parent=True)

    def serve(self) -> None:
        """Comes before each question of the program."""
        if self._serves or _supervisor():
            return
        with self._lock:
            if self._serves:
                return
            self._may_be_master = False
            self._shared.serve(not self._process.is_current())
            self._serves = True
            self.release_masters()

    def take_part(self, joined: bool) -> None:
        """Comes before ready() and lead().

        A master that preloads the program calls these too, and must still withdraw later. So they count as serving only where no
        master calls them: in a forked child, on an event loop, or after a withdrawal.
        """
        if not self._process.is_current() or not joined or _running_loop():
            self.serve()

    def release_masters(self) -> None:
        """Makes them withdraw. A worker also calls it when it leaves, because it may never have served."""
        for flag in self._masters:
            flag[0] = 1

    def _watch(self) -> None:
        if self._may_be_master and not self._watching and not self._shared.is_over():
            self._watching = True
            _spawn("ring-sharing", self._follow_family)

    def _follow_family(self) -> None:
        while True:
            with self._lock:
                if self._serves or self._shared.is_over():
                    return
                if self._child_serves[0]:
                    _logger.info("The children of process %d take over %s", _Process().id, self._shared.title)
                    self._shared.withdraw()
                    return
                if any(flag[0] for flag in self._masters):
                    self._shared.take_over()
            time.sleep(0.05)

    def _after_fork(self) -> None:
        self._lock, self._serves, self._watching = threading.RLock(), False, False
        self._masters = [*self._masters, self._child_serves] if self._may_be_master else []
        self._child_serves = mmap.mmap(-1, 1)
        self._shared.forked(self._may_be_master)
        self._watch()
