"""Processes and relays of a test on the loopback interface."""

import os
import random
import select
import signal
import socket
import socketserver
import subprocess
import threading
import time
import urllib.request
from contextlib import suppress
from pathlib import Path

# Below the ports of outgoing connections, which could take the port of a server while it restarts.
PORTS = iter(random.sample(range(10000, 15000), 1000))


def free_port() -> int:
    for port in PORTS:
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise RuntimeError("no free port")


def call(port: int, path: str, put: bytes | None = None) -> bytes:
    """Returns the body of the answer; nothing if the request fails."""
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", put, method="GET" if put is None else "PUT")
    with suppress(OSError), urllib.request.urlopen(request, timeout=20) as answer:
        return bytes(answer.read())
    return b""


class Program:
    """A process group whose output goes to NAME.out and NAME.err."""

    def __init__(self, name: Path, command: list[str]) -> None:
        self.name = name
        self.command = command
        self.start()

    def start(self) -> None:
        with open(f"{self.name}.out", "ab") as out, open(f"{self.name}.err", "ab") as err:
            self.process = subprocess.Popen(
                self.command, stdin=subprocess.DEVNULL, stdout=out, stderr=err, process_group=0
            )

    def lines(self) -> list[str]:
        ended = [] if self.process.poll() is None else ["ended"]
        return Path(f"{self.name}.out").read_text().splitlines() + ended

    def close(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to a port, and counts the HTTP requests that arrive there."""

    daemon_threads = True

    def __init__(self, target: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target = target
        self.requests = 0
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(60,), daemon=True).start()

    def finish_request(self, request: object, client_address: object) -> None:
        assert isinstance(request, socket.socket)
        try:
            with socket.create_connection(("127.0.0.1", self.target)) as server:
                while data := (source := select.select([request, server], [], [])[0][0]).recv(1 << 16):
                    self.requests += data.count(b" HTTP/1.1\r\n")
                    (server if source is request else request).sendall(data)
        except OSError:
            time.sleep(0.05)  # Patroni tries again without a pause, which would take a whole core
