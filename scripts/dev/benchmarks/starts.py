"""What starts cost: one daemon beside etcd, and clusters whose daemons all start at once. "scripts/bench start" runs this."""

import argparse
import contextlib
import http.client
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from waiting import until

HTTP_PORT = 20200
GOSSIP_PORT = 20400
RING = "/api/v1/rings/default"

Figures = dict[str, float]


def ask(port: int, path: str, body: str | None = None) -> bytes:
    """The body of the answer. It is empty unless the status is 200."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
        try:
            connection.request("POST" if body else "GET", path, body)
            answer = connection.getresponse()
            return answer.read() if answer.status == 200 else b""
        except OSError:
            return b""


@contextlib.contextmanager
def running(commands: list[list[str]]) -> Iterator[list[int]]:
    """Starts the commands in an empty folder, and yields the IDs of their processes."""
    with tempfile.TemporaryDirectory(prefix="ring-starts-") as folder, contextlib.ExitStack() as cleanup:
        pids = []
        for command in commands:
            process = cleanup.enter_context(subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            cleanup.callback(process.kill)
            pids.append(process.pid)
        yield pids


def daemon(launcher: str, number: int) -> list[str]:
    ports = [f"--http=127.0.0.1:{HTTP_PORT + number}", f"--bind=127.0.0.1:{GOSSIP_PORT + number}"]
    seed = [f"--join=127.0.0.1:{GOSSIP_PORT}"] if number else []
    return [launcher, "run", f"--node-name=n{number}", f"--data-dir=n{number}", *ports, *seed]


def processor_seconds(pid: int) -> float:
    ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def one_etcd() -> Figures:
    url = f"http://127.0.0.1:{HTTP_PORT}"
    with running([["etcd", f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls=http://127.0.0.1:{GOSSIP_PORT}"]]):
        return {"first real answer": until("etcd answers", lambda: ask(HTTP_PORT, "/v3/kv/range", '{"key":"eA=="}'), pause=0.02)}


def one_daemon(launcher: str) -> Figures:
    with running([daemon(launcher, 0)]):
        answers = until("the daemon answers", lambda: ask(HTTP_PORT, RING), pause=0.02)
        return {"first real answer": answers, "/ready": answers + until("it is ready", lambda: ask(HTTP_PORT, "/ready"), pause=0.05)}


def leader_of_whole_ring(number: int, size: int) -> object:
    """The leader that a daemon names, once all instances are active and healthy there."""
    ring = json.loads(ask(HTTP_PORT + number, RING) or "{}")
    serving = [it for it in ring.get("instances", []) if (it["state"], it["status"]) == ("ACTIVE", "healthy")]
    return ring["leaderId"] if len(serving) == size else None


def agree(size: int) -> bool:
    leader = leader_of_whole_ring(0, size)
    return leader is not None and all(leader_of_whole_ring(number, size) == leader for number in range(1, size))


def cluster(launcher: str, size: int) -> Figures:
    began = time.monotonic()
    with running([daemon(launcher, number) for number in range(size)]) as pids:
        until(f"{size} daemons agree", lambda: agree(size), limit=900, pause=0.5)
        return {f"{size} agree": time.monotonic() - began, f"processor time of one of {size}": statistics.mean(map(processor_seconds, pids))}


def compare(programs: dict[str, Callable[[], Figures]], rounds: int) -> None:
    seconds = defaultdict(list)
    for _ in range(rounds):
        for name, measure in programs.items():
            for figure, value in measure().items():
                seconds[figure, name].append(value)
    for (figure, name), values in sorted(seconds.items()):
        print(f"  {figure:<30}{name:<14}{statistics.median(values):7.2f} ({min(values):.2f} to {max(values):.2f})", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("launchers", nargs="+", metavar="NAME=LAUNCHER")
    parser.add_argument("--sizes", type=int, nargs="+", default=[1, 3, 30], help="of the clusters")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    launchers = dict(it.split("=", 1) for it in options.launchers)
    print(f"seconds from the start, median (range) of {options.rounds} rounds in turns:")
    for size in options.sizes:
        if size == 1:
            compare({"etcd": one_etcd, **{name: partial(one_daemon, path) for name, path in launchers.items()}}, options.rounds)
        else:
            compare({name: partial(cluster, path, size) for name, path in launchers.items()}, options.rounds)


if __name__ == "__main__":
    main()
