"""Three voters on this host.

scripts/bench pools: how long items rest when they move, and what a large pool costs at rest.
scripts/bench leader: how long an application has no leader.
"""

import contextlib
import functools
import http.client
import itertools
import json
import os
import pathlib
import random
import re
import secrets
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Callable, Collection, Iterator
from typing import Any

import waiting

BASE = 24000
PORTS = [BASE, BASE + 1, BASE + 2]
WARM_UP = 120  # seconds; until then Java compiles the daemons' code
CHILD = """note() { echo "$1 $POOL_ITEM $(date +%s%N)" >>"$0"; }; trap 'note stop; exit' TERM; note start; sleep 900 & wait"""
CANDIDATE = """
import os, sys, time, ringdaemon
def task(term):
    with open(sys.argv[1], "a") as events:
        print(os.getpid(), time.time(), file=events)
    term.wait(3600)
ringdaemon.lead("billing", task, quick_failover=True)
"""
POLLER = """
import ringdaemon
running = set()
async def poll(item):
    if len(item.data) == 100:
        running.add(item.name)
        if len(running) == 500:
            print("all run", flush=True)
    await item.wait(3600)
ringdaemon.work("large", poll)
"""


def connect(port: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection("127.0.0.1", port, timeout=60)


def ask(connection: http.client.HTTPConnection, method: str, path: str, body: object = None) -> Any:
    """The JSON of a success, or None."""
    connection.request(method, "/api/v1" + path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read()
    return json.loads(text) if response.status == 200 else None


def ask_once(method: str, path: str, body: object = None) -> Any:
    with contextlib.closing(connect(BASE)) as connection:
        return ask(connection, method, path, body)


until = functools.partial(waiting.until, limit=300, pause=0.5)


def python(program: str, port: int, *arguments: str) -> subprocess.Popen[bytes]:
    """Starts a program that uses the client."""
    environment = {**os.environ, "PYTHONPATH": "clients/python", "RING_DAEMON_URL": f"http://127.0.0.1:{port}"}
    return subprocess.Popen([sys.executable, "-B", "-c", program, *arguments], env=environment, stdout=subprocess.PIPE)


def stop(processes: Collection[subprocess.Popen[bytes]]) -> None:
    for process in processes:
        process.terminate()
    for process in processes:
        process.wait()


@contextlib.contextmanager
def cluster(log: pathlib.Path, store: str = "", settings: Collection[str] = (), has_voters: bool = True) -> Iterator[list[int]]:
    """Yields the process IDs of the daemons. By default they are voters."""
    shutil.rmtree(f"target/local-cluster-{BASE}", ignore_errors=True)  # the pools of an earlier run
    voters = ",".join(f"127.0.0.1:{port + 100}" for port in PORTS if has_voters)
    options = [f"--store={store}", "--"] if store else ["--", f"--set=rings.default.leader_election.voters=[{voters}]"]
    command = ["scripts/local-cluster", "3", f"--port-base={BASE}", *options, *(f"--set={it}" for it in settings)]
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            until("the daemons start", lambda: "\nCtrl-C" in log.read_text() or process.poll() is not None)
            if process.poll() is not None:
                raise SystemExit(log.read_text())
            yield [int(pid) for pid in re.findall(r"kill -9 (\d+)", log.read_text())]
        finally:
            process.terminate()


class Cameras:
    """60 items, and workers that are real "ring-daemon work" processes."""

    def __init__(self, events: pathlib.Path) -> None:
        self.events = events
        self.workers: list[subprocess.Popen[bytes]] = []
        events.touch()
        until("the pool exists", lambda: ask_once("PUT", "/pools/cameras", {"count": 60}))

    def hire(self) -> None:
        url = f"--url=http://127.0.0.1:{PORTS[len(self.workers) % 3]}"
        command = ["scripts/ring-daemon", "work", "cameras", url, "--", "sh", "-c", CHILD, str(self.events)]
        self.workers.append(subprocess.Popen(command, stderr=subprocess.DEVNULL))

    def settle(self, workers: int) -> None:
        def settled() -> bool:
            counts = [worker["items"] for worker in ask_once("GET", "/pools/cameras")["workers"]]
            kinds = self.events.read_text().split()[::3]
            return counts == [60 // workers] * workers and kinds.count("start") - kinds.count("stop") == 60

        until(f"{workers} workers have even shares", settled)
        time.sleep(2)

    def measure(self, label: str, change: Callable[[], object], workers: int) -> None:
        """Prints for how long each item that moves has no child, and when the last one runs again."""
        skipped = len(self.events.read_text().splitlines())
        began = time.time_ns()
        change()
        self.settle(workers)
        stopped: dict[str, int] = {}
        rests, last_start = [], began
        for kind, item, nanos in map(str.split, self.events.read_text().splitlines()[skipped:]):
            if kind == "stop":
                stopped[item] = int(nanos)
            else:
                rests.append((int(nanos) - stopped.pop(item)) / 1e9)
                last_start = max(last_start, int(nanos))
        print(f"{label:24}{len(rests):6}{statistics.median(rests):10.2f}{max(rests):10.2f}{(last_start - began) / 1e9:18.2f}", flush=True)


def hand_overs(events: pathlib.Path) -> None:
    cameras = Cameras(events)
    try:
        for _ in range(5):
            cameras.hire()
        cameras.settle(5)
        time.sleep(WARM_UP / 2)
        print(f"{'60 items, 5 workers':24}{'moved':>6}{'median s':>10}{'max s':>10}{'all run after, s':>18}")
        for worker in cameras.workers[:3]:
            cameras.measure("a sixth joins", cameras.hire, 6)
            cameras.measure("one gets SIGTERM", worker.terminate, 5)
        for worker in cameras.workers[3:6]:
            cameras.measure("one is killed", worker.kill, 4)
            cameras.measure("a fifth joins", cameras.hire, 5)
    finally:
        stop(cameras.workers)


def successions(events: pathlib.Path, start: Callable[[int], subprocess.Popen[bytes]] | None = None) -> None:
    """Signals the leader among three candidates, by default in Python, and measures until the next task starts."""
    candidates: dict[int, subprocess.Popen[bytes]] = {}
    ports = itertools.cycle(PORTS)

    def terms() -> list[list[str]]:
        return [line.split() for line in events.read_text().splitlines()]

    def succession(number: signal.Signals) -> float:
        while len(candidates) < 3:
            process = start(next(ports)) if start else python(CANDIDATE, next(ports), str(events))
            candidates[process.pid] = process
        until("one leads", terms)
        time.sleep(2 + random.random())  # the newcomer joins, and the signal falls anywhere between two renewals
        before = terms()
        leader = candidates.pop(int(before[-1][0]))
        sent = time.time()
        leader.send_signal(number)
        until("the next leads", lambda: len(terms()) > len(before))
        leader.wait()
        return float(terms()[len(before)][1]) - sent

    events.touch()
    try:
        print(f"{'the leader gets':16}{'runs':>6}{'median s':>10}{'max s':>10}")
        for number in signal.SIGTERM, signal.SIGKILL:
            times = [succession(number) for _ in range(20)]
            print(f"{number.name:16}{len(times):6}{statistics.median(times):10.2f}{max(times):10.2f}", flush=True)
    finally:
        stop(candidates.values())


def processor_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def large_pool() -> Iterator[None]:
    """10,000 items with data, on 20 workers of the Python client."""
    until("the pool exists", lambda: ask_once("PUT", "/pools/large", {"count": 1}))
    workers = [python(POLLER, PORTS[number % 3]) for number in range(20)]
    try:
        until("all workers have joined", lambda: sum(worker["status"] == "active" for worker in ask_once("GET", "/pools/large")["workers"]) == 20)
        items = [{"name": str(uuid.uuid4()), "data": secrets.token_hex(50)} for _ in range(10_000)]
        began = time.monotonic()
        ask_once("PUT", "/pools/large", {"items": items})
        print(f"10,000 UUIDs with 100 bytes each: stored after {time.monotonic() - began:.1f} s")
        for worker in workers:
            assert worker.stdout is not None and worker.stdout.readline()
        print(f"20 workers run 500 each after {time.monotonic() - began:.1f} s", flush=True)
        yield
    finally:
        stop(workers)


def at_size(pids: list[int]) -> None:
    with large_pool():
        time.sleep(WARM_UP)
        version = ask_once("GET", "/pools/large")["version"]
        before = [processor_seconds(pid) for pid in pids]
        time.sleep(60)
        used = [(processor_seconds(pid) - seconds) / 60 for pid, seconds in zip(pids, before, strict=True)]
        written = ask_once("GET", "/pools/large")["version"] != version
        print(f"For a minute {'with' if written else 'without'} writes, while {ask_once('GET', '/rings/default/leader')['leaderId']} leads:")
        for number, share in enumerate(used, 1):
            print(f"ring-{number}: {share:.1%} of a core")


def main() -> None:
    with tempfile.TemporaryDirectory() as name, cluster(pathlib.Path(name, "log")) as pids:
        if sys.argv[1:] == ["leader"]:
            successions(pathlib.Path(name, "events"))
        else:
            hand_overs(pathlib.Path(name, "events"))
            at_size(pids)


if __name__ == "__main__":
    main()
