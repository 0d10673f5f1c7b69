"""scripts/bench lost-host: until another candidate leads after the leader's host is lost. The arguments are the process IDs of three members of etcd.

Only the host's server is frozen. Its candidate can reach no other, and notes when its time is over.
"""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import random
import signal
import statistics
import sys
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from typing import Any, NamedTuple

from pools import PORTS, ask_once, cluster, python, stop, until

ROUNDS = 3
TIMES = [(5, 0.5), (15, 2)]  # lease and stop time
ETCD_PORTS = [22000, 22001, 22002]

# Each program leads one election for each lease. Its arguments: the file for notes, a prefix for the elections, and its port.
NOTE = """
import sys, threading, time
events, prefix, port = sys.argv[1:]
def note(event, lease):
    with open(events, "a") as file:
        print(event, lease, time.time(), file=file)
"""
OURS = f"""{NOTE}
import ringdaemon
def lead(lease, stop_time):
    def task(term):
        note("begins", lease)
        term.wait(3600)
        note("ends", lease)
    return ringdaemon.Leader(prefix + str(lease), task, lease=lease, stop_time=stop_time)
leaders = [lead(*it) for it in {TIMES}]
time.sleep(3600)
"""
ETCDS = f"""{NOTE}
import base64, json, urllib.request
def ask(path, timeout, **body):
    return json.loads(urllib.request.urlopen(f"http://127.0.0.1:{{port}}/v3/{{path}}", json.dumps(body).encode(), timeout).readline())
def campaign(ttl, lease):
    ask("election/campaign", 3600, name=base64.b64encode(f"{{prefix}}{{ttl}}".encode()).decode(), lease=lease)
    note("begins", ttl)
def keep(ttl):
    end, lease = time.time() + ttl, ask("lease/grant", 10, TTL=ttl)["ID"]
    threading.Thread(target=campaign, args=[ttl, lease], daemon=True).start()
    while time.time() < end:
        time.sleep(max(0, end - ttl * 2 / 3 - time.time()))
        sent = time.time()
        try:
            end = sent + int(ask("lease/keepalive", max(0.01, min(0.5, end - sent)), ID=lease)["result"]["TTL"])
        except (OSError, KeyError):
            time.sleep(0.01)
    note("ends", ttl)
for ttl, _ in {TIMES}:
    threading.Thread(target=keep, args=[ttl], daemon=True).start()
time.sleep(3600)
"""


class Takeover(NamedTuple):
    seconds: float  # from the loss until the next task begins
    gap: float  # from the end of the old holder's lease until then


@contextlib.contextmanager
def frozen(pid: int) -> Iterator[None]:
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def etcd_status(port: int) -> Any:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/v3/maintenance/status", b"{}", 10) as answer:
        return json.load(answer)


def leads_etcd(port: int) -> bool:
    status = etcd_status(port)
    return bool(status["header"]["member_id"] == status.get("leader"))


class Trials:
    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self._numbers = itertools.count()
        self.results: dict[tuple[str, str, int], list[Takeover]] = collections.defaultdict(list)

    def lose(self, setup: str, role: str, program: str, servers: dict[int, int], lost: int) -> None:
        """servers has a process ID for each port. The candidate at the port "lost" leads first."""
        prefix = f"trial-{next(self._numbers)}-"
        events = self._folder / prefix
        events.touch()

        def times(event: str, lease: int) -> list[float]:
            return [float(line.split()[2]) for line in events.read_text().splitlines() if line.startswith(f"{event} {lease} ")]

        candidates = [python(program, lost, str(events), prefix, str(lost))]
        try:
            until("the first leads", lambda: all(times("begins", lease) for lease, _ in TIMES))
            candidates += [python(program, port, str(events), prefix, str(port)) for port in servers if port != lost]
            time.sleep(3 + 5 * random.random())  # they join, and the loss falls anywhere between two renewals
            with frozen(servers[lost]):
                began = time.time()
                until("the next leads", lambda: all(len(times("begins", lease)) > 1 and times("ends", lease) for lease, _ in TIMES))
            for lease, _ in TIMES:
                taken = times("begins", lease)[1]
                self.results[setup, role, lease].append(Takeover(taken - began, taken - times("ends", lease)[0]))
        finally:
            stop(candidates)

    def daemons(self, setup: str, has_voters: bool) -> None:
        with cluster(self._folder / "log", has_voters=has_voters) as pids:
            for role in "follower", "leader":
                time.sleep(5)  # a daemon that has thawed is known to be up again
                until("a daemon leads", lambda: (ask_once("GET", "/rings/default/leader") or {}).get("leaderId"))
                leader = int(ask_once("GET", "/rings/default/leader")["leaderId"].removeprefix("ring-")) - 1
                self.lose(setup, role, OURS, dict(zip(PORTS, pids, strict=True)), PORTS[leader if role == "leader" else leader - 1])

    def etcd(self, pids: list[int]) -> None:
        for role in "follower", "leader":
            time.sleep(5)
            lost = next(port for port in ETCD_PORTS if leads_etcd(port) == (role == "leader"))
            self.lose("etcd", role, ETCDS, dict(zip(ETCD_PORTS, pids, strict=True)), lost)


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        trials = Trials(pathlib.Path(name))
        for _ in range(ROUNDS):
            trials.daemons("voters", has_voters=True)
            trials.daemons("no voters", has_voters=False)
            trials.etcd([int(pid) for pid in sys.argv[1:]])
    print(f"{'':10}{'lost':>10}{'lease':>7}{'stop time':>11}{'median s':>10}{'min s':>8}{'max s':>8}{'least s after the old lease':>29}")
    for (setup, role, lease), runs in trials.results.items():
        seconds, stop_time = [it.seconds for it in runs], 0 if setup == "etcd" else dict(TIMES)[lease]
        spread = f"{statistics.median(seconds):10.1f}{min(seconds):8.1f}{max(seconds):8.1f}"
        print(f"{setup:10}{role:>10}{lease:7}{stop_time:11}{spread}{min(it.gap for it in runs):29.1f}")


if __name__ == "__main__":
    main()
