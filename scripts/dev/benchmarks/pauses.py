"""scripts/bench pauses: what short pauses cost three voters and three members of etcd, whose process IDs are the arguments.

Both have their defaults, get ten writes a second, and are paused at the same moments. Only the servers are paused.
"""

import contextlib
import http.client
import itertools
import pathlib
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator

from lost_host import ETCD_PORTS, etcd_status, frozen, leads_etcd
from pools import PORTS, ask_once, cluster, python, stop, until

ROUNDS = 4
REST = 7  # seconds after each pause
# Its arguments: a file that gets a line whenever a task begins, and the name of its election and its pool.
APPLICATION = """
import sys, time, ringdaemon
def task(grant):
    with open(sys.argv[1], "a") as file:
        print(sys.argv[2], file=file)
    grant.wait(3600)
with ringdaemon.Leader(sys.argv[2], task), ringdaemon.Worker(sys.argv[2], task):
    time.sleep(3600)
"""


class Servers:
    def __init__(self, pids: list[int], term: Callable[[], object], leader: Callable[[], int], write: Callable[[int], urllib.request.Request]) -> None:
        self.pids, self.leader, self._term = pids, leader, term
        self.terms: set[object] = set()
        self._confirmed: list[float] = []
        for server in range(len(pids)):
            threading.Thread(target=self._write, args=[write, server], daemon=True).start()

    def _write(self, write: Callable[[int], urllib.request.Request], server: int) -> None:
        while True:
            with contextlib.suppress(OSError, http.client.HTTPException):
                urllib.request.urlopen(write(server), timeout=0.5).close()
                self._confirmed.append(time.monotonic())
            time.sleep(0.3)

    def note_term(self) -> None:
        self.terms.add(self._term())

    def longest_gap(self, since: float) -> float:
        times = [since, *sorted(it for it in self._confirmed if it > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


def daemons(pids: list[int]) -> Servers:
    def leader() -> int:
        until("a daemon leads", lambda: ask_once("GET", "/rings/default/leader").get("leaderId"))
        return int(ask_once("GET", "/rings/default/leader")["leaderId"].removeprefix("ring-")) - 1

    def write(server: int) -> urllib.request.Request:
        return urllib.request.Request(f"http://127.0.0.1:{PORTS[server]}/v1/kv/key", str(time.time()).encode(), method="PUT")

    return Servers(pids, lambda: ask_once("GET", "/rings/default/leader")["epoch"], leader, write)


def etcd(pids: list[int]) -> Servers:
    def write(server: int) -> urllib.request.Request:
        return urllib.request.Request(f"http://127.0.0.1:{ETCD_PORTS[server]}/v3/kv/put", b'{"key": "a2V5"}')

    return Servers(pids, lambda: etcd_status(ETCD_PORTS[0])["raftTerm"], lambda: [leads_etcd(it) for it in ETCD_PORTS].index(True), write)


def rest(both: list[Servers]) -> None:
    for _ in range(4 * REST):
        time.sleep(0.25)
        for servers in both:
            servers.note_term()


def measure(both: list[Servers], who: str, seconds: float) -> None:
    before, gaps = [len(it.terms) for it in both], []
    for _ in range(ROUNDS):
        paused = [pid for it in both for pid in (it.pids if who == "all" else [it.pids[it.leader()]])]
        began = time.monotonic()
        with contextlib.ExitStack() as pauses:
            for pid in paused:
                pauses.enter_context(frozen(pid))
            time.sleep(seconds)
        rest(both)
        gaps.append([it.longest_gap(began) for it in both])
    cells = [f"{len(it.terms) - before[i]} / {statistics.median(gap[i] for gap in gaps):.1f}" for i, it in enumerate(both)]
    print(f"{who:6} {seconds:3} s", *(f"{it:>12}" for it in cells), flush=True)


@contextlib.contextmanager
def holders(folder: pathlib.Path) -> Iterator[Callable[[], int]]:
    """Runs a service, a worker and an elected application at each daemon. Yields how often they had to begin again."""
    starts = folder / "starts"
    starts.touch()
    programs = []
    try:
        for port in PORTS:
            name = f"work-{port}"
            ask_once("PUT", f"/pools/{name}", {"count": 1})
            service = ["scripts/ring-daemon", "job", name, f"--url=http://127.0.0.1:{port}", "--", "sh", "-c", 'echo service >>"$0"; sleep 3600']
            programs += [python(APPLICATION, port, str(starts), name), subprocess.Popen([*service, starts], stderr=subprocess.DEVNULL)]
        tasks = 3 * len(PORTS)
        until("all tasks run", lambda: len(starts.read_text().split()) >= tasks)
        yield lambda: len(starts.read_text().split()) - tasks
    finally:
        stop(programs)


def main() -> None:
    with (
        tempfile.TemporaryDirectory() as folder,
        cluster(pathlib.Path(folder, "log"), settings=["locks.enabled=true"]) as pids,
        holders(pathlib.Path(folder)) as lost,
    ):
        both = [daemons(pids), etcd([int(pid) for pid in sys.argv[1:]])]
        rest(both)
        print(f"Elections in {ROUNDS} pauses / median of the longest time without a write\n{'ring-daemon':>25} {'etcd':>12}")
        for who, seconds in itertools.product(["leader", "all"], [0.5, 1, 2, 4]):
            measure(both, who, seconds)
        print(f"{'elections':12}", *(f"{len(it.terms) - 1:12}" for it in both))
        print(f"leases that services, workers and elected applications have lost: {lost()}")


if __name__ == "__main__":
    main()
