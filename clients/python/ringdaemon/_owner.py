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


def _check_owner(connected: socket.socket, timeout: float) -> None:
    """Raises OSError unless the server runs as a user that may run the daemon. Linux shows the user once the server has accepted."""
    deadline, pause = time.monotonic() + timeout, 0.001
    while (user := _user_of_peer(connected)) == _NOT_ACCEPTED:
        if time.monotonic() > deadline:
            raise TimeoutError("timed out")
        time.sleep(pause)
        pause = min(2 * pause, 0.1)
    if user not in _users_of_daemons():
        program = "whose user Linux doesn't show" if user is None else f"of the user {user}"
        raise OSError(
            f"the port belongs to a program {program}, so it doesn't get this host's token. "
            "Stop that program. If it is your daemon, name the token's file in RING_DAEMON_TOKEN_FILE"
        )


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
