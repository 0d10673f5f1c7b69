"""Three voters. scripts/bench tables: the bytes of one change in tables of two sizes, and 10,000 jobs at rest.

Figures are sums over the daemons, less what they do at rest. "Sent" counts the connections between them. "Written" counts all else
that they write, apart from HTTP. It includes snapshots and new logs only if one falls into the measured changes.
"""

import contextlib
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import waiting
from pools import BASE, PORTS, WARM_UP, cluster, connect, processor_seconds, until

GOSSIP_PORTS = {port + 100 for port in PORTS}
connections = threading.local()  # they stay open, because the kernel forgets the counters of a closed one


def ask(method: str, path: str, body: object = None) -> Any:
    """The JSON of a success, or None."""
    if not hasattr(connections, "own"):
        connections.own = connect(BASE)
    connections.own.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
    response = connections.own.getresponse()
    text = response.read()
    return json.loads(text) if response.status == 200 else None


def for_each(numbers: range, action: Callable[[int], object]) -> None:
    with ThreadPoolExecutor(32) as threads:
        if not all(threads.map(action, numbers)):
            raise SystemExit("a daemon has refused a change")


class Meter:
    def __init__(self, pids: list[int]) -> None:
        self._pids = pids

    def _read(self) -> tuple[int, int, float]:
        sent = answered = 0
        for line in subprocess.check_output(["ss", "-tinHO"], text=True).splitlines():
            own, other = (int(it.rpartition(":")[2]) for it in line.split()[3:5])
            count = sum(map(int, re.findall(r"bytes_acked:(\d+)", line)))
            sent += count if GOSSIP_PORTS & {own, other} else 0
            answered += count if own in PORTS else 0
        output = sum(int(re.findall(r"wchar: (\d+)", pathlib.Path(f"/proc/{pid}/io").read_text())[0]) for pid in self._pids)
        return output - sent - answered, sent, time.monotonic()

    def _during(self, action: Callable[[], object]) -> list[float]:
        before = self._read()
        action()
        time.sleep(1)  # for delayed writes
        return [now - then for now, then in zip(self._read(), before, strict=True)]

    def measure(self, label: str, change: Callable[[], object], count: int) -> None:
        """Prints the median of three rounds."""

        def changes() -> None:
            for _ in range(count):
                change()

        self._during(changes)
        *idle, seconds = self._during(lambda: time.sleep(2))
        rounds = [self._during(changes) for _ in range(3)]
        written, sent = (sorted((it[i] - idle[i] * it[2] / seconds) / count for it in rounds)[1] for i in (0, 1))
        print(f"{label:24}{written:10.0f}{sent:10.0f}", flush=True)


def locks(meter: Meter) -> None:
    """Each key is held by a session of its own. A change releases or acquires one."""
    sessions: dict[int, str] = {}

    def put(number: int, verb: str) -> Any:
        return ask("PUT", f"/v1/kv/service/{number:05}/leader?{verb}={sessions[number]}", "host")

    def add(number: int) -> Any:
        sessions[number] = ask("PUT", "/v1/session/create", {"TTL": "1h"})["ID"]
        return put(number, "acquire")

    verbs = itertools.cycle(["release", "acquire"])
    for size in (500, 5_000):
        for_each(range(len(sessions), size), add)
        meter.measure(f"{size:,} locks", lambda: put(0, next(verbs)), 100)


def jobs(meter: Meter) -> None:
    """A change records the second run of a job."""

    def run(number: int) -> Any:
        return ask("POST", f"/api/v1/jobs/job-{number:05}/begin?every=24h&now=true")

    numbers = itertools.count()
    for first, size in ((0, 1_000), (1_000, 10_000)):
        for_each(range(first, size), run)
        meter.measure(f"{size:,} jobs", lambda: run(next(numbers)), 100)


def pools(meter: Meter) -> None:
    """Ten workers. A change restarts an item, which recalls, releases and grants it."""
    path = "/api/v1/pools/cameras"
    holds: dict[str, dict[str, int]] = {f"worker-{it}": {} for it in range(10)}

    def work(name: str) -> None:
        body, known = {"incarnation": name, "seen": 0, "lease": "60s"}, ""
        with contextlib.suppress(OSError):  # the daemons have stopped
            while True:
                if answer := ask("POST", f"{path}/workers/{name}?wait=3s{known}", body):
                    body["seen"], known = answer["version"], "&known=" + answer["digest"]
                    if not answer.get("unchanged"):
                        holds[name], body["released"] = answer["hold"], dict(itertools.islice(answer["release"].items(), 256))

    def restart(item: str) -> None:
        before = max(it.get(item, 0) for it in holds.values())
        ask("PATCH", path, {"restart": [item]})
        waiting.until("the item runs again", lambda: any(it.get(item, 0) > before for it in holds.values()), pause=0.02)

    def spread(size: int) -> None:
        ask("PUT", path, {"items": [f"camera-{it:05}" for it in range(size)]})
        until("the items are spread", lambda: all(len(it) == size // len(holds) for it in holds.values()))

    ask("PUT", path, {"items": ["camera-00000"]})
    for name in holds:
        threading.Thread(target=work, args=[name], daemon=True).start()
    numbers = itertools.count()
    for size in (1_000, 10_000):
        spread(size)
        meter.measure(f"{size:,} items", lambda: restart(f"camera-{next(numbers):05}"), 8)


def at_rest(pids: list[int]) -> None:
    time.sleep(WARM_UP)
    before = sum(map(processor_seconds, pids))
    time.sleep(60)
    print(f"At rest, the three daemons take {(sum(map(processor_seconds, pids)) - before) / 60:.1%} of a core together", flush=True)


def main() -> None:
    print(f"{'bytes for one change':24}{'written':>10}{'sent':>10}")
    with tempfile.TemporaryDirectory() as name:
        log = pathlib.Path(name, "log")
        with cluster(log) as pids:
            until("a job can begin", lambda: ask("POST", "/api/v1/jobs/job-00000/begin?every=24h"))
            jobs(Meter(pids))
            at_rest(pids)
        del connections.own
        with cluster(log, settings=["locks.enabled=true"]) as pids:
            until("locks have their room", lambda: ask("PUT", "/v1/kv/large", "x" * 400_000))
            locks(Meter(pids))
            pools(Meter(pids))


if __name__ == "__main__":
    main()
