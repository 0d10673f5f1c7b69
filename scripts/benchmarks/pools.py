"""Three voters on this host.

scripts/bench pools: how long items rest when they move, and what a large pool costs at rest.
scripts/bench leader: how long an application has no leader.
"""

import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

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
ringdaemon.lead("billing", task)
"""


def connect(port: int) -> http.client.HTTPConnection:
    return http.client.HTTPConnection("127.0.0.1", port, timeout=10)


def ask(connection: http.client.HTTPConnection, method: str, path: str, body: object = None) -> Any:
    """The JSON of a success, or None."""
    connection.request(method, "/api/v1" + path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    text = response.read()
    return json.loads(text) if response.status == 200 else None


def ask_once(method: str, path: str, body: object = None) -> Any:
    with contextlib.closing(connect(BASE)) as connection:
        return ask(connection, method, path, body)


def until(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + 300
    while not condition():
        if time.monotonic() > end:
            raise SystemExit("timed out: " + what)
        time.sleep(0.5)


@contextlib.contextmanager
def cluster(log: pathlib.Path) -> Iterator[list[int]]:
    """Yields the process IDs of the daemons."""
    shutil.rmtree(f"target/local-cluster-{BASE}", ignore_errors=True)  # the pools of an earlier run
    voters = ",".join(f"127.0.0.1:{port + 100}" for port in PORTS)
    command = ["scripts/local-cluster", "3", f"--port-base={BASE}", "--", f"--set=rings.default.leader_election.voters=[{voters}]"]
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
        """Prints for how long each item that moves has no child."""
        skipped = len(self.events.read_text().splitlines())
        change()
        self.settle(workers)
        stopped: dict[str, int] = {}
        rests = []
        for kind, item, nanos in map(str.split, self.events.read_text().splitlines()[skipped:]):
            if kind == "stop":
                stopped[item] = int(nanos)
            else:
                rests.append((int(nanos) - stopped.pop(item)) / 1e9)
        print(f"{label:24}{len(rests):6}{statistics.median(rests):10.2f}{max(rests):10.2f}", flush=True)


def hand_overs(events: pathlib.Path) -> None:
    cameras = Cameras(events)
    try:
        for _ in range(5):
            cameras.hire()
        cameras.settle(5)
        time.sleep(WARM_UP / 2)
        print(f"{'60 items, 5 workers':24}{'moved':>6}{'median s':>10}{'max s':>10}")
        for worker in cameras.workers[:3]:
            cameras.measure("a sixth joins", cameras.hire, 6)
            cameras.measure("one gets SIGTERM", worker.terminate, 5)
        cameras.measure("one is killed", cameras.workers[3].kill, 4)
    finally:
        for worker in cameras.workers:
            worker.terminate()
        for worker in cameras.workers:
            worker.wait()


def successions(events: pathlib.Path) -> None:
    """Signals the leader among three Python candidates, and measures until the next task starts."""
    candidates: dict[int, subprocess.Popen[bytes]] = {}
    ports = itertools.cycle(PORTS)

    def terms() -> list[list[str]]:
        return [line.split() for line in events.read_text().splitlines()]

    def succession(number: signal.Signals) -> float:
        while len(candidates) < 3:
            environment = {**os.environ, "PYTHONPATH": "clients/python", "RING_DAEMON_URL": f"http://127.0.0.1:{next(ports)}"}
            process = subprocess.Popen([sys.executable, "-B", "-c", CANDIDATE, str(events)], env=environment)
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
        for number, runs in (signal.SIGTERM, 20), (signal.SIGKILL, 3):
            times = [succession(number) for _ in range(runs)]
            print(f"{number.name:16}{runs:6}{statistics.median(times):10.2f}{max(times):10.2f}", flush=True)
    finally:
        for process in candidates.values():
            process.terminate()
            process.wait()


def renew(number: int, done: threading.Event) -> None:
    """A worker that does no work, and so releases an item as soon as it is told to."""
    request: dict[str, object] = {"incarnation": f"{number:024}"}
    with contextlib.closing(connect(PORTS[number % 3])) as connection:
        while not done.wait(0.05):
            answer = ask(connection, "POST", f"/pools/large/workers/worker-{number}?wait=3s", request)
            if answer:
                request.update(seen=answer["version"], released=dict(list(answer["release"].items())[:256]))


def processor_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def at_rest(pids: list[int]) -> None:
    until("the pool exists", lambda: ask_once("PUT", "/pools/large", {"count": 4096}))
    done = threading.Event()
    for number in range(100):
        threading.Thread(target=renew, args=(number, done), daemon=True).start()
    until("the shares are even", lambda: {worker["items"] for worker in ask_once("GET", "/pools/large")["workers"]} == {40, 41})
    time.sleep(WARM_UP)
    version = ask_once("GET", "/pools/large")["version"]
    before = [processor_seconds(pid) for pid in pids]
    time.sleep(60)
    used = [(processor_seconds(pid) - seconds) / 60 for pid, seconds in zip(pids, before, strict=True)]
    written = ask_once("GET", "/pools/large")["version"] != version
    print(f"4,096 items on 100 workers, for a minute {'with' if written else 'without'} writes")
    print("leader: " + ask_once("GET", "/rings/default/leader")["leaderId"])
    for number, share in enumerate(used, 1):
        print(f"ring-{number}: {share:.1%} of a core")
    done.set()
    time.sleep(3)  # the requests that wait


def main() -> None:
    with tempfile.TemporaryDirectory() as name, cluster(pathlib.Path(name, "log")) as pids:
        if sys.argv[1:] == ["leader"]:
            successions(pathlib.Path(name, "events"))
        else:
            hand_overs(pathlib.Path(name, "events"))
            at_rest(pids)


if __name__ == "__main__":
    main()
