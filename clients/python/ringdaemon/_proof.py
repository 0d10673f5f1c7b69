"""Lets the daemon notice that this process has ended, so that its work moves at once (docs/pool-protocol.md)."""

import contextlib
import os
import re
import socket
import sys

from ._forks import _Process


class _ProofConnection:
    """A worker's connection to its daemon's Unix socket. The mode is "always", or empty for none. One thread uses it.

    Once its key is known, it is closed only when no work runs, or after the daemon has closed its side. So it is kept as a bare
    descriptor, which neither the garbage collector nor the interpreter's exit closes. Forks inherit it, and keep it open.
    """

    def __init__(self, mode: str):
        self.mode = mode if sys.platform == "linux" else ""
        self.key = ""  # empty without a connection
        self._descriptor = -1
        self._process = _Process()

    def offered(self, path: str) -> None:
        """Connects to the socket that an answer has named. If that fails, as on another host, the lease decides."""
        # The offer may come from another daemon, so an open connection stays.
        if not self.mode or not re.fullmatch(r"/(.*/)?ring-daemon-[\w-]+\.sock", path) or self._is_open_at_daemon():
            return
        self._discard()
        with contextlib.suppress(OSError, ValueError), socket.socket(socket.AF_UNIX) as opened:
            if self._process.has_forked():  # that fork lacks this socket, and may still work when this process has died
                self.mode = ""
                return
            opened.settimeout(0.5)
            opened.connect(path)
            key = opened.recv(64).decode()
            if re.fullmatch("[0-9a-f]{32}", key):
                self.key, self._descriptor = key, opened.detach()

    def _copy(self) -> socket.socket:
        copy = socket.socket(fileno=os.dup(self._descriptor))
        copy.setblocking(False)
        return copy

    def _is_open_at_daemon(self) -> bool:
        if not self.key:
            return False
        with contextlib.suppress(OSError), self._copy() as copy:  # an open one has nothing to read, which raises
            return copy.recv(1) != b""
        return True

    def close(self) -> None:
        """Must be called only once no work runs. The byte tells the daemon that this is no crash."""
        if self.key:
            with contextlib.suppress(OSError), self._copy() as copy:  # the daemon may have closed its side
                copy.send(b"\0", socket.MSG_NOSIGNAL)
        self._discard()

    def _discard(self) -> None:
        if self.key:
            self.key = ""
            with contextlib.suppress(OSError):  # the program has closed all descriptors
                os.close(self._descriptor)
