"""A long, thin or lossy link between two bridges, for kernels without netem. It prints a line once it carries frames.
Usage: link.py BRIDGE BRIDGE ROUND_TRIP_MS MBIT LOSS"""

import fcntl
import os
import random
import select
import struct
import subprocess
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
TAP_WITHOUT_HEADER = 0x1002
MAX_QUEUE_SECONDS = 0.2  # like a router, it drops frames that would wait longer
ROUND_TRIP_MS, MBIT, LOSS = map(float, sys.argv[3:])


def plug_into(bridge: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR)
    name = fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", b"tap%d", TAP_WITHOUT_HEADER)).split(b"\0")[0].decode()
    subprocess.run(["ip", "link", "set", name, "master", bridge, "up"], check=True)
    return tap


class Direction:
    def __init__(self, target: int) -> None:
        self._target = target
        self._busy_until = 0.0
        self._frames: deque[tuple[float, bytes]] = deque()  # each with the time of its arrival

    def take(self, frame: bytes) -> None:
        now = time.monotonic()
        if self._busy_until - now < MAX_QUEUE_SECONDS and random.random() >= LOSS:
            self._busy_until = max(now, self._busy_until) + 8 * len(frame) / (MBIT * 1e6)
            self._frames.append((self._busy_until + ROUND_TRIP_MS / 2000, frame))

    def deliver(self) -> float:
        """Returns the seconds until it must be called again."""
        now = time.monotonic()
        while self._frames and self._frames[0][0] <= now:
            os.write(self._target, self._frames.popleft()[1])
        return self._frames[0][0] - now if self._frames else 60


def main() -> None:
    one, other = map(plug_into, sys.argv[1:3])
    by_source = {one: Direction(other), other: Direction(one)}
    print("ready", flush=True)
    while True:
        for source in select.select([one, other], [], [], min(it.deliver() for it in by_source.values()))[0]:
            by_source[source].take(os.read(source, 1 << 16))


main()
