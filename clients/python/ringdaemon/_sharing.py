"""Passes a shared registration on to forked children, such as the workers of a web server."""

from __future__ import annotations

import mmap
import os
import threading
import time
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING

from ._errors import _logger
from ._loops import _running_loop
from ._registrar import _HttpRegistrar

if TYPE_CHECKING:
    from ._registration import Registration

_JOIN_PATIENCE = 2.0  # seconds for which a process's first question waits for the daemon


class _Sharing:
    """Decides which processes of a family renew a shared registration.

    A fork doesn't tell a server's worker from a helper of multiprocessing, so use decides. A process *serves* once it has asked
    is_mine or the like.

    - A process that forks before it serves may be a master. Its children join the instance at once, because a worker that waits for
      requests must keep the instance alive. When one of them serves, the master withdraws, and they take over its candidacy.
    - The children of a process that serves are helpers. They don't join, and are no candidates.
    - Any process that hasn't joined, or has withdrawn, joins when it begins to serve.
    """

    def __init__(self, me: Registration, new_registrar: Callable[[], _HttpRegistrar]):
        self._me = me
        self._new_registrar = new_registrar
        self._lock = threading.RLock()  # held while this process joins or withdraws
        self._serves = False
        self._may_be_master = True
        self._child_serves = mmap.mmap(-1, 1)  # memory that forks share; a descendant sets it to 1
        self._masters: list[mmap.mmap] = []  # the same flag of each ancestor that may be a master
        self._watching = False
        self._process = os.getpid()
        _sharings.add(self)

    def serve(self) -> None:
        """Comes before each question about keys."""
        if self._serves:
            return
        with self._lock:
            if self._serves:
                return
            self._may_be_master = False
            newcomer = os.getpid() != self._process
            if not self._me._joined:
                self._me._join(self._new_registrar())
                newcomer = True
            if newcomer and not _running_loop():
                self._me._await_confirmation(_JOIN_PATIENCE)
            self._serves = True
            self.release_masters()
            self._me._resume_candidacy()

    def take_part(self) -> None:
        """Comes before ready() and lead(). A master calls these too, so they only count as serving after a fork or on an event loop."""
        if os.getpid() != self._process or not self._me._joined or _running_loop():
            self.serve()

    def release_masters(self) -> None:
        """Makes them withdraw. A worker also calls it when it leaves, because it may never have served."""
        for flag in self._masters:
            flag[0] = 1

    def _watch(self) -> None:
        if self._may_be_master and not self._watching and not self._me._ended:
            self._watching = True
            threading.Thread(target=self._follow_family, name="ring-sharing-" + self._me.ring._name, daemon=True).start()

    def _follow_family(self) -> None:
        me = self._me
        while True:
            with self._lock:
                if self._serves or me._ended or me._leaver:
                    return
                if self._child_serves[0]:
                    _logger.info("The children of process %d now keep %s in ring %s", os.getpid(), me.id, me.ring._name)
                    me._withdraw()
                    return
                if any(flag[0] for flag in self._masters):
                    me._resume_candidacy()
            time.sleep(0.05)

    def _after_fork(self) -> None:
        self._lock, self._serves, self._watching = threading.RLock(), False, False
        self._masters = [*self._masters, self._child_serves] if self._may_be_master else []
        self._child_serves = mmap.mmap(-1, 1)
        self._me._after_fork(keeps_candidacy=self._may_be_master)
        if self._may_be_master:
            self._me._join(self._new_registrar())
            self._watch()


_sharings: weakref.WeakSet[_Sharing] = weakref.WeakSet()


def _watch_children() -> None:
    for sharing in list(_sharings):
        sharing._watch()


def _share_with_child() -> None:
    for sharing in list(_sharings):
        sharing._after_fork()


if hasattr(os, "register_at_fork"):  # after the hook of the clients, which replaces their locks
    os.register_at_fork(after_in_parent=_watch_children, after_in_child=_share_with_child)
