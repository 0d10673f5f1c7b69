"""What one join costs each client that follows a large ring: its processor time, and the bytes that it receives."""

import os
import socket
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from itertools import pairwise
from pathlib import Path

from stage import BenchError, Stage, free_port, output

FOLLOWER = Path(__file__).resolve().parent / "follower"
ROOT = FOLLOWER.parents[4]

# The first joins aren't counted, because Java still compiles its code then.
WARM_UP_JOINS = 3
JOINS = 5

# A client that has used less processor time in a second is done with a change.
QUIET_MILLIS = 5

HAPROXY_CONFIG = """\
global
  maxconn 100
  setenv RING_DAEMON_PORT {daemon_port}
  lua-load {lua}
listen app
  mode http
  bind 127.0.0.1:{port}
  timeout client 1m
  timeout connect 1m
  timeout server 1m
"""


class Relay:
    """A port that leads to the daemon, and counts the bytes of its answers."""

    def __init__(self, daemon_port: int):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = int(self.listener.getsockname()[1])
        self.received = 0
        threading.Thread(target=self._accept, args=(daemon_port,), daemon=True).start()

    def _accept(self, daemon_port: int) -> None:
        with suppress(OSError):  # the listener was closed
            while True:
                client = self.listener.accept()[0]
                daemon = socket.create_connection(("127.0.0.1", daemon_port))
                threading.Thread(target=self._copy, args=(client, daemon, False), daemon=True).start()
                threading.Thread(target=self._copy, args=(daemon, client, True), daemon=True).start()

    def _copy(self, source: socket.socket, target: socket.socket, counts: bool) -> None:
        with suppress(OSError):  # the other side has closed
            while data := source.recv(1 << 16):
                self.received += len(data) if counts else 0
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)


class Client:
    """A program that follows the ring through a relay."""

    def __init__(self, name: str, daemon_port: int, folder: Path, cleanup: ExitStack):
        self.name = name
        self.relay = Relay(daemon_port)
        cleanup.enter_context(self.relay.listener)
        environment = {**os.environ, "PYTHONPATH": str(ROOT / "clients/python")}
        self.process = cleanup.enter_context(subprocess.Popen(self._command(folder), stdin=subprocess.PIPE, env=environment))
        cleanup.callback(self.process.kill)

    def _command(self, folder: Path) -> list[str]:
        url = f"http://127.0.0.1:{self.relay.port}"
        if self.name == "Java":
            return ["java", "-XX:+UseSerialGC", "-cp", f"{ROOT}/ring-daemon/target/lib/*", str(FOLLOWER / "Follower.java"), url]
        if self.name == "Python":
            return ["python3", "-B", str(FOLLOWER / "follower.py"), url]
        if self.name == "Go":
            output("go", "build", "-buildvcs=false", "-o", str(folder / "follower"), ".", cwd=FOLLOWER)
            return [str(folder / "follower"), url]
        config = folder / "haproxy.cfg"
        config.write_text(HAPROXY_CONFIG.format(daemon_port=self.relay.port, lua=ROOT / "ring-daemon/src/package/haproxy.lua", port=free_port()))
        return ["/usr/sbin/haproxy", "-q", "-db", "-f", str(config)]

    def used(self) -> tuple[float, int]:
        """Milliseconds of processor time and bytes received, so far."""
        if self.process.poll() is not None:
            raise BenchError(f"the client {self.name} has ended with {self.process.returncode}")
        nanos = 0
        for thread in Path(f"/proc/{self.process.pid}/task").iterdir():
            with suppress(OSError):  # the thread has just ended
                nanos += int((thread / "schedstat").read_text().split()[0])
        return nanos / 1e6, self.relay.received


def wait_until_quiet(cluster: Stage, clients: list[Client]) -> None:
    def is_quiet() -> bool:
        before = [client.used()[0] for client in clients]
        time.sleep(1)
        return all(client.relay.received and client.used()[0] - millis < QUIET_MILLIS for client, millis in zip(clients, before))

    cluster.wait("the clients are idle", is_quiet)


def costs_of_a_join(cluster: Stage, hosts: int) -> Iterator[tuple[str, float, float]]:
    """For each client its name, and the medians of milliseconds and bytes. The daemon has joined so many hosts."""
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="ring-scale-")))
        daemon_port = int(cluster.url.rpartition(":")[2])
        clients = [Client(name, daemon_port, folder, cleanup) for name in ("Java", "Python", "Go", "HAProxy")]
        wait_until_quiet(cluster, clients)
        used = []
        for joined in range(1, WARM_UP_JOINS + JOINS + 1):
            cluster.ask("join")
            cluster.wait_for_hosts(hosts + joined)
            wait_until_quiet(cluster, clients)
            used.append([client.used() for client in clients])
        for number, client in enumerate(clients):
            totals = [after_a_join[number] for after_a_join in used[WARM_UP_JOINS - 1 :]]
            steps = list(pairwise(totals))
            millis, received = (statistics.median(after[i] - before[i] for before, after in steps) for i in (0, 1))
            yield client.name, millis, received
