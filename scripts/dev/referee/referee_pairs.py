"""Two pairs of real Prometheus servers write through the daemons to a real receiver, configured with the text of the manual. Replicas,
daemons and the receiver fail. Then no series may be doubled, and no gap may be longer than the manual says. docs/dev/referee.md has the rules."""

import argparse
import itertools
import json
import random
import shutil
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple
from urllib.parse import quote

from network import ROOT, SWITCH, Host, begin
from referee_cluster import BrokenPromise, check_logs, problems_in, say, warnings_in
from referee_host import RefereeHost
from waiting import until

# In seconds. All but the first are the defaults of the daemon and of Prometheus.
INTERVAL = 5
FAILOVER_TIMEOUT = 30
BATCH_DEADLINE = 5
FAILOVER_GAP = FAILOVER_TIMEOUT + 2 * INTERVAL + BATCH_DEADLINE  # docs/prometheus-ha-reference.md
USUAL_GAP = 2.5 * INTERVAL  # a busy machine may miss one scrape
PAIRS = ("prod", "staging")
EXPORTER_PORT = 9100
# The second is the daemon's own metric, whose label "cluster" names each of the pairs.
WATCHED = '{__name__=~"referee_replica|ha_tracker_last_election_timestamp_seconds"}'


def manual(page: str, language: str) -> str:
    """The first such block of the page."""
    return (ROOT / "docs" / page).read_text().split(f"```{language}\n")[1].split("```")[0]


class Exporter(BaseHTTPRequestHandler):
    """One series, whose value tells which host has scraped it."""

    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"referee_replica {self.client_address[0].rpartition('.')[2]}\n".encode())

    def log_message(self, format: str, *args: object) -> None:
        pass


class Replica(RefereeHost):
    def __init__(self, pair: str, replica: str) -> None:
        super().__init__()
        self.pair, self.replica = pair, replica
        self.scheduling = ["nice", "-n", "-5"]  # other work on the machine must not pass for a fault

    def run_prometheus(self) -> None:
        pair = manual("prometheus-ha.md", "yml").replace("cluster: prod, __replica__: a", f"cluster: {self.pair}, __replica__: {self.replica}")
        exporter = f"  - {{job_name: referee, static_configs: [{{targets: ['{SWITCH}:{EXPORTER_PORT}']}}]}}\n"
        shutil.copy(ROOT / "docs/monitoring/alerts.yml", self.folder)
        start_prometheus(self, pair.replace("global:\n", f"global:\n  scrape_interval: {INTERVAL}s\n") + manual("monitoring/README.md", "yaml") + exporter)

    def elected(self, pair: str) -> str:
        try:
            with self.send("GET", "/ha", None, timeout=2, accept="application/json") as answer:
                clusters = json.load(answer).get("clusters", [])
        except OSError:
            return ""
        return next((it["replica"] for it in clusters if it["cluster"] == pair), "")


def start_prometheus(host: Host, config: str, *options: str) -> None:
    file = host.write("prometheus.yml", config)
    host.start("prometheus", "prometheus", f"--config.file={file}", f"--storage.tsdb.path={host.folder}/tsdb", *options)


class Allowance(NamedTuple):
    """What an event excuses in the series that one pair writes."""

    pair: str
    began: float
    ended: float
    may_double: bool


class Pairs:
    def __init__(self, chance: random.Random) -> None:
        self._chance = chance
        self._pairs = itertools.cycle(PAIRS)
        self._allowances: list[Allowance] = []
        self._hosts = [Replica(pair, replica) for pair in PAIRS for replica in "ab"]
        self._receiver = Host(prefix="receiver")
        self._began = 0.0

    def events(self) -> dict[str, Callable[[], None]]:
        return {
            "kill-replica": partial(self._lose_elected, lambda host: host.stop("prometheus")),
            "freeze-replica": partial(self._lose_elected, lambda host: host.processes["prometheus"].send_signal(signal.SIGSTOP)),
            "cut-replica": partial(self._lose_elected, cut_from_daemon),
            "kill-daemon": partial(self._lose_elected, lambda host: host.stop("daemon")),
            "freeze-daemon": partial(self._lose_elected, lambda host: host.processes["daemon"].send_signal(signal.SIGSTOP), may_double=True),
            "cut-daemon": partial(self._lose_elected, Replica.unplug, may_double=True),
            "restart-daemons": self._restart_daemons,
            "kill-receiver": partial(self._lose_receiver, lambda host: host.stop("prometheus")),
            "freeze-receiver": partial(self._lose_receiver, lambda host: host.signal_all(signal.SIGSTOP)),
            "cut-receiver": partial(self._lose_receiver, Host.unplug),
        }

    def start(self) -> None:
        threading.Thread(target=ThreadingHTTPServer((SWITCH, EXPORTER_PORT), Exporter).serve_forever, daemon=True).start()
        # It takes samples in any order, because otherwise it would hide the second writer of a series.
        start_prometheus(self._receiver, "storage: {tsdb: {out_of_order_time_window: 1h}}\n", "--web.enable-remote-write-receiver")
        first = self._hosts[0]
        for host in self._hosts:
            if host is first:
                init(host, "--hosts=" + ",".join(it.ip for it in self._hosts[:2]))
            else:
                init(host, "--join", "--wait=2m", typed=first.command("init", "--print-token", f"--dir={first.folder}").stdout)
            host.config.write_text(host.config.read_text() + manual("prometheus-ha.md", "yaml").replace("10.0.0.9", self._receiver.ip))
            host.run_daemon()
            host.run_prometheus()
        self.recover()
        until("each pair has stored the daemon's metrics about both", lambda: len(self._series(60)) == len(PAIRS) * (1 + len(PAIRS)))
        self._began = time.time()

    def recover(self) -> None:
        """Ends all faults, and waits until the daemons are healthy and the receiver has current samples of both pairs."""
        for host in (*self._hosts, self._receiver):
            host.repair()
        since = time.time() + INTERVAL
        try:
            until("the daemons are healthy", lambda: not self._problems(), pause=1)
        except TimeoutError as late:
            raise BrokenPromise("\n".join([str(late), *self._problems()])) from late
        until("the daemons agree", lambda: all(len(elected := {it.elected(pair) for it in self._hosts}) == 1 and all(elected) for pair in PAIRS), pause=1)
        until("both pairs write", lambda: {it.pair for it in self._series(30) if it.times[-1] > since} == set(PAIRS), pause=1)
        if exits := [it for host in self._hosts for it in host.own_exits()]:
            raise BrokenPromise("\n".join(exits))
        check_logs()

    def _problems(self) -> list[str]:
        answers = {host.name: host.get("/health") for host in self._hosts}
        return [f"{name}: {problem}" for name, health in answers.items() for problem in (problems_in(health) if health else ["no answer"])]

    def _lose_elected(self, fault: Callable[[Replica], object], may_double: bool = False) -> None:
        """The other pair keeps scraping its daemons, whose metrics name this pair too."""
        pair = next(self._pairs)
        elected = self._hosts[0].elected(pair)
        standby, victim = sorted((it for it in self._hosts if it.pair == pair), key=lambda it: it.replica == elected)
        say(f"  hits {victim.name}, which has the replica {elected} of {pair}")
        began = time.time()
        fault(victim)
        waited = until(f"{standby.replica} is elected", lambda: standby.elected(pair) == standby.replica, pause=1)
        say(f"  {standby.replica} is elected after {waited:.0f} s")
        time.sleep(self._chance.uniform(0, 10))
        self.recover()
        self._allowances.append(Allowance(pair, began, time.time(), may_double))

    def _restart_daemons(self) -> None:
        """All at once. Nothing may be missing afterwards."""
        for host in self._hosts:
            host.stop("daemon", self._chance.choice([signal.SIGUSR1, signal.SIGKILL]))
        self.recover()

    def _lose_receiver(self, fault: Callable[[Host], object]) -> None:
        """For longer than failover_timeout. Nothing may be missing afterwards."""
        fault(self._receiver)
        time.sleep(FAILOVER_TIMEOUT + self._chance.uniform(5, 15))
        until("a daemon warns", lambda: any(it["code"] == "samples_undelivered" for host in self._hosts for it in warnings_in(host.get("/health"))), pause=1)
        self.recover()

    def _series(self, seconds: float) -> list[Series]:
        status, body = self._receiver.ask("/api/v1/query?query=" + quote(f"{WATCHED}[{seconds:.0f}s]"), port=9090)
        return [Series(it["metric"], [sample[0] for sample in it["values"]]) for it in json.loads(body)["data"]["result"]] if status == 200 else []

    def judge(self) -> str:
        """Returns a summary."""
        ended = time.time()
        self.recover()
        all_series = self._series(time.time() - self._began + 2 * INTERVAL)
        if len(all_series) != len(PAIRS) * (1 + len(PAIRS)):
            raise BrokenPromise(f"the receiver has these series: {[it.labels for it in all_series]}")
        if broken := [it for series in all_series for it in self._faults(series, ended)]:
            raise BrokenPromise("\n".join(broken))
        longest = max(second - first for it in all_series if it.is_exporters for first, second in itertools.pairwise(it.times))
        doubled = sum(len(it.doubled()) for it in all_series if it.is_exporters)
        return f"The longest gap took {longest:.0f} s of the {FAILOVER_GAP} s that the manual allows. {doubled} samples were doubled in partitions"

    def _faults(self, series: Series, ended: float) -> Iterator[str]:
        allowances = [it for it in self._allowances if it.pair == series.pair]
        for at in series.doubled():
            if not any(it.may_double and it.began - FAILOVER_GAP <= at <= it.ended for it in allowances):
                yield f"{series.labels} is doubled at {clock(at)}"
        times = [min(self._began, series.times[0]), *series.times, ended]
        for first, second in itertools.pairwise(times) if series.is_exporters else []:  # a daemon that is away has no metrics
            is_failover = any(first <= it.ended and it.began <= second for it in allowances)
            if second - first > (FAILOVER_GAP if is_failover else USUAL_GAP):
                yield f"{series.labels} has a gap of {second - first:.0f} s after {clock(first)}"


class Series(NamedTuple):
    labels: dict[str, str]
    times: list[float]

    @property
    def pair(self) -> str:
        """The one that has written it."""
        return self.labels.get("scraped_by", self.labels["cluster"])

    @property
    def is_exporters(self) -> bool:
        return self.labels["__name__"] == "referee_replica"

    def doubled(self) -> list[float]:
        """Where two writers take turns. Two samples may be close to each other at a failover, but not three."""
        return [first for first, third in zip(self.times, self.times[2:], strict=False) if third - first < 1.2 * INTERVAL]


def init(host: Replica, *options: str, typed: str = "") -> None:
    done = host.command("init", f"--dir={host.folder}", f"--node-name={host.name}", *options, typed=typed)
    if done.returncode:
        raise BrokenPromise(f"init fails on {host.name}: {done.stdout}")


def cut_from_daemon(host: Host) -> None:
    host.run("nft", "table ip cut { chain in { type filter hook input priority 0; tcp dport 9201 drop; }; }")


def clock(seconds: float) -> str:
    return time.strftime("%T", time.localtime(seconds))


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/dev/referee/pairs", description=__doc__, allow_abbrev=False)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31), help="default: any")
    parser.add_argument("--events", nargs="+", metavar="EVENT", help="only these, in this order; default: each once")
    options = parser.parse_args()
    begin("prometheus", "tc", own_clocks=False)
    chance = random.Random(options.seed)
    pairs = Pairs(chance)
    events = pairs.events()
    if unknown := set(options.events or []) - events.keys():
        parser.error(f"no event {', '.join(unknown)}; there are: {' '.join(events)}")
    say(f"seed {options.seed}")
    try:
        pairs.start()
        for name in options.events or chance.sample(list(events), len(events)):
            say(name)
            events[name]()
        say("all checks held. " + pairs.judge())
    except (BrokenPromise, TimeoutError) as broken:
        say(f"FAILED with seed {options.seed}:\n{broken}")
        sys.exit(1)


main()
