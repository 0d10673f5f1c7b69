"""Keeps a token that the library has found by itself from other users' programs, which can listen on the port of a stopped daemon."""

import contextlib
import ipaddress
import os
import socket
import struct
import time

_ACCOUNTS_FILE = "/etc/ring-daemon/http.auth"
_USER_OF_IMAGE = 65532
_NOT_ACCEPTED = -1
_UNLISTED_PATIENCE = 0.5  # seconds; gVisor lists a connection only once the server has accepted it
_OF_OVERFLOW_USER = "of the user nobody, or of any user outside this user namespace (as with PrivateUsers=yes, or in a rootless container)"


def _check_owner(connected: socket.socket, timeout: float) -> None:
    """Raises OSError unless the server runs as a user that may run the daemon. Linux shows the user once the server has accepted."""
    began, pause = time.monotonic(), 0.001
    while (user := _user_of_peer(connected)) in (_NOT_ACCEPTED, None):
        waited = time.monotonic() - began
        if user is None and waited >= min(timeout, _UNLISTED_PATIENCE):
            break
        if waited > timeout:
            raise TimeoutError("timed out")
        time.sleep(pause)
        pause = min(2 * pause, 0.1)
    overflow = _overflow_user()
    if user not in _users_of_daemons() - {overflow}:
        program = "whose user Linux doesn't show" if user is None else _OF_OVERFLOW_USER if user == overflow else f"of the user {user}"
        raise OSError(
            f"the port belongs to a program {program}, so it doesn't get this host's token. "
            "If it is your daemon, name the token's file in RING_DAEMON_TOKEN_FILE. Otherwise stop that program"
        )


def _overflow_user() -> int:
    """The ID that Linux shows for every user outside this user namespace, so that it can stand for anybody."""
    with contextlib.suppress(OSError, ValueError), open("/proc/sys/kernel/overflowuid") as file:
        return int(file.read())
    return 65534


def _users_of_daemons() -> set[int]:
    users = {0, os.geteuid(), _USER_OF_IMAGE}
    with contextlib.suppress(OSError):
        users.add(os.stat(_ACCOUNTS_FILE).st_uid)
    with contextlib.suppress(OSError), open("/etc/passwd", errors="replace") as rows:
        users.update(int(row.split(":")[2]) for row in rows if row.startswith("ring-daemon:"))
    return users


def _user_of_peer(connected: socket.socket) -> int | None:
    """None unless the peer's end is open, because Linux shows a closed one as root's. A table that changes can skip a row, so it looks twice."""
    for table in ("tcp6", "tcp") * 2:
        ends = " ".join(_as_in_table(end, table == "tcp6") for end in (connected.getpeername(), connected.getsockname()))
        with contextlib.suppress(OSError), open(f"/proc/self/net/{table}") as rows:
            for row in rows:
                if f": {ends} 01 " in row or f": {ends} 03 " in row:  # established, or half open
                    _, _, _, _, _, _, _, user, _, inode, *_ = row.split()
                    return _NOT_ACCEPTED if inode == "0" else int(user)
    return None


def _as_in_table(end: tuple[str, int], is_six: bool) -> str:
    """Linux prints an address as words of 32 bits, each in the order of the processor."""
    packed = ipaddress.ip_address(end[0]).packed
    if is_six and len(packed) == 4:
        packed = bytes(10) + b"\xff\xff" + packed
    return "".join(f"{word:08X}" for (word,) in struct.iter_unpack("=I", packed)) + f":{end[1]:04X}"
