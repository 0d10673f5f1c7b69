"""One real daemon, set up by `init`, among the hosts of io.ringdaemon.gossip.bench.FakeHosts."""

import json
import re
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from waiting import until

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class BenchError(Exception):
    """A measurement could not be made."""


def output(*command: str, cwd: Path | None = None) -> str:
    """What a command prints. It must succeed within a quarter of an hour."""
    done = subprocess.run(command, capture_output=True, text=True, cwd=cwd, timeout=900, check=False)
    if done.returncode != 0:
        raise BenchError(f"{Path(command[0]).name} ended with {done.returncode}: {done.stderr[-1000:]}")
    return done.stdout


def java(classpath: str, main_class: str, *arguments: object) -> list[str]:
    """The command for a program in the tests of ring-gossip. The quick compiler leaves more processor time to others."""
    options = ["-Xmx2g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classpath]
    return ["java", *options, "io.ringdaemon.gossip." + main_class, *map(str, arguments)]


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def find(pattern: str, text: str) -> str:
    match = re.search(pattern, text)
    if match is None:
        raise BenchError(f"no {pattern} in: {text[-1000:]}")
    return match[1]


@dataclass
class Stage:
    """The daemon at `url`, and the fakes around it."""

    url: str
    log: Path
    daemon: subprocess.Popen[bytes]
    fake_hosts: subprocess.Popen[str]
    started: float

    def ask(self, command: str = "figures") -> dict[str, int]:
        """The daemon's mostConnections, bytes sent and received, and falseSuspicions. "join" adds a host first."""
        assert self.fake_hosts.stdin is not None
        self.fake_hosts.stdin.write(command + "\n")
        self.fake_hosts.stdin.flush()
        return read_figures(self.fake_hosts)

    def get(self, path: str) -> str:
        """Empty unless the daemon answers with success."""
        try:
            with DIRECT.open(self.url + path, timeout=20) as response:
                return str(response.read().decode())
        except OSError:
            return ""

    def json(self, path: str) -> Any:
        return json.loads(self.get(path) or "{}")

    def wait(self, what: str, condition: Callable[[], object], seconds: float = 600) -> None:
        with suppress(TimeoutError):
            until(what, lambda: condition() or self.daemon.poll() is not None, seconds, pause=0.5)
            if self.daemon.poll() is None:
                return
        raise BenchError(f"waited in vain until {what}; the daemon's log ends with:\n{self.log.read_text()[-1000:]}")

    def wait_for_hosts(self, hosts: int) -> None:
        """Until the daemon is ready, and knows so many hosts and their entries, its own included."""
        self.wait(
            f"the daemon knows {hosts} hosts",
            lambda: self.get("/ready") != ""
            and f'ring_daemon_mesh_peers{{state="alive"}} {hosts - 1}' in self.get("/metrics")
            and len(self.json("/api/v1/rings/default").get("instances", [])) == hosts,
        )

    def heap(self) -> int:
        """Bytes in use after a collection."""
        return int(find(r"Total\s+\d+\s+(\d+)", output("jcmd", str(self.daemon.pid), "GC.class_histogram")))


def read_figures(fake_hosts: subprocess.Popen[str]) -> dict[str, int]:
    assert fake_hosts.stdout is not None
    line = fake_hosts.stdout.readline()
    if not line:
        raise BenchError("the fake hosts have ended; see their message above")
    return {name: int(value) for name, value in json.loads(line).items()}


@contextmanager
def stage(launcher: str, classpath: str, hosts: int, tokens: int) -> Iterator[Stage]:
    """Starts a cluster of so many hosts, of which one is a real daemon. Doesn't wait until that has joined."""
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="ring-scale-"))) / "host"
        port, http_port, address = free_port(), free_port(), f"127.0.0.1:{free_port()}"
        seed = f"127.1.0.1:{port}"
        output(launcher, "init", f"--dir={folder}", "--node-name=real", f"--address={address}", f"--http-port={http_port}", f"--hosts={address},{seed}")
        config = folder / "ring-daemon.yaml"
        config.write_text(re.sub(r"num_tokens: \d+", f"num_tokens: {tokens}", config.read_text()))
        label = find(r'cluster_label: "(.*)"', config.read_text())

        command = java(classpath, "bench.FakeHosts", folder / "gossip.keys", label, port, hosts - 1, tokens)
        fake_hosts = cleanup.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(fake_hosts.kill)
        read_figures(fake_hosts)

        log = folder / "log"
        command = [launcher, "run", f"--config.file={config}"]
        daemon = cleanup.enter_context(subprocess.Popen(command, stdout=cleanup.enter_context(log.open("w")), stderr=subprocess.STDOUT))
        cleanup.callback(daemon.kill)
        yield Stage(f"http://127.0.0.1:{http_port}", log, daemon, fake_hosts, time.monotonic())
