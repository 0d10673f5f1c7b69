"""Lets the leader crash, cuts it off and pauses it, then lets faults of all kinds come at random. Records each answer of /leader and the
work of "ring-daemon lead" with one clock. Prints the longest overlap that no choice of the moments between requests and answers
explains, and the longest time without a leader. Fails if there is any overlap with voters. Takes about ten minutes."""

import argparse
import itertools
import json
import random
import signal
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from typing import NamedTuple

from grants import Grant, overlaps
from network import FOLDER, PROGRAM, Host, begin, check, end, leader, now
from waiting import until

# Hosts, voters and witnesses.
SETUPS = {"two": (2, 0, 0), "five": (5, 0, 0), "witness": (3, 3, 1), "voters": (5, 3, 0)}
FAULT_SECONDS = 8
WORK = 'while read -r up _ </proc/uptime; do echo "$LEADER_ID $LEADER_EPOCH $up" >>"$0"; sleep 0.05; done'
FAULTS: dict[str, Callable[[Host], object]] = {
    "crash": lambda host: host.stop("daemon"),
    "cut": Host.unplug,
    "pause": lambda host: host.processes["daemon"].send_signal(signal.SIGSTOP),
}


class Sign(NamedTuple):
    """A host led or worked at some moment from "earliest" to "latest"."""

    host: str
    epoch: int
    earliest: float
    latest: float


def overlap(signs: list[Sign]) -> float:
    terms = defaultdict(list)
    for sign in signs:
        terms[sign.host, sign.epoch].append(sign)
    grants = [Grant("lead", epoch, host, min(it.latest for it in own), max(it.earliest for it in own)) for (host, epoch), own in terms.items()]
    return max((max(0.01, min(a.stop, b.stop) - max(a.start, b.start)) for a, b in overlaps(grants)), default=0)


class Cluster:
    def __init__(self, name: str) -> None:
        count, voters, witnesses = SETUPS[name]
        self.name = name
        self.hosts = [Host() for _ in range(count)]
        self.voters = self.hosts[:voters]
        self.witnesses = self.hosts[:witnesses]
        self.journal = FOLDER / f"{name}.work"
        self.journal.touch()
        self.answers: list[Sign] = []
        for host in self.hosts:
            self.add(host)

    def configure(self, host: Host) -> None:
        election = {"voters": [it.ip for it in self.voters], "policy": "sticky-lowest-token"}
        ring = {"register": host not in self.witnesses, "tokens_observe_period": "1s", "leader_election": election}
        host.start_daemon(self.hosts, {"rings": {"default": ring}}, own_clock=True)

    def add(self, host: Host) -> None:
        self.configure(host)
        if host not in self.witnesses:
            host.start("lead", PROGRAM, "lead", "default", "--", "sh", "-c", WORK, str(self.journal))
        threading.Thread(target=self.watch, args=(host,), daemon=True).start()

    def watch(self, host: Host) -> None:
        while host in self.hosts:
            asked = now()
            status, body = host.ask("/leader", timeout=30)
            if status == 200:
                self.answers.append(Sign(host.name, json.loads(body)["epoch"], asked, now()))
            time.sleep(0.05)

    def work(self) -> list[Sign]:
        lines = (line.split() for line in self.journal.read_text().split("\n")[:-1])
        return [Sign(host, int(epoch), float(at), float(at) + 0.01) for host, epoch, at in lines]

    def recover(self) -> Host:
        for host in self.hosts:
            host.repair()
        leader(self.hosts)
        time.sleep(6)  # a node that was down can't lead sooner
        until("the command runs", lambda: time.time() - self.journal.stat().st_mtime < 1)
        return leader(self.hosts)

    def report(self, what: str, since: float) -> None:
        answers = [it for it in self.answers if it.earliest >= since]
        leads, works = overlap(answers), overlap([it for it in self.work() if it.earliest >= since])
        gap = max(b - a for a, b in itertools.pairwise([since, *sorted(it.latest for it in answers), now()]))
        figures = f"two leaders {leads:5.2f} s, two commands {works:5.2f} s, no leader {gap:5.2f} s, {len({it.epoch for it in answers})} epochs"
        check(not self.voters or leads == works == 0, f"{self.name:8}{what:8}{figures}")

    def storm(self, seconds: float) -> None:
        faults: list[Callable[[Host], object]] = [
            *FAULTS.values(),
            Host.power_off,
            Host.fill_disk,
            lambda host: host.drop(f"ip saddr {random.choice(self.hosts).ip}"),
            lambda host: host.drop(f"ip saddr != {random.choice(self.hosts).ip}"),
            lambda host: host.drop("numgen random mod 100 lt 30"),
            lambda host: host.set_clock(random.randint(-60, 60)),
        ]
        until_then = now() + seconds
        while now() < until_then:
            for _ in range(random.randint(1, 3)):
                last = next(it for it in self.hosts if it.name == self.answers[-1].host)
                random.choice(faults)(random.choice([last, random.choice(self.hosts)]))
                time.sleep(random.uniform(0, 4))
            for host in self.hosts:
                host.repair()
            time.sleep(random.uniform(2, 10))

    def lose(self, lost: list[Host]) -> None:
        for host in lost:
            host.power_off()
            self.hosts.remove(host)
            self.voters.remove(host)

    def change_voters(self, removed: list[Host], added: list[Host], *options: str) -> None:
        host = self.voters[0]
        changes = [*(f"--remove={it.ip}" for it in removed), *(f"--add={it.ip}" for it in added)]
        print(host.run(PROGRAM, "voters", f"--config.file={host.folder}/ring.yaml", *changes, *options), end="")
        self.voters += added
        self.recover()

    def runbooks(self) -> None:
        """Follows docs/voters.md, "Replace a voter", and then docs/voters-reference.md, "A majority of voters is gone for good"."""
        one, most = self.voters[:1], self.voters[1:]
        spare, other = (it for it in self.hosts if it not in self.voters)
        self.lose(one)
        self.recover()
        self.change_voters(one, [spare])
        self.lose(most)
        self.change_voters(most, [], "--force")
        for lost in one + most:
            spare.run(PROGRAM, "forget", "default", lost.name, "--yes")
        self.hosts.append(new := Host())
        self.add(new)
        self.recover()
        self.change_voters([], [other, new])
        self.lose([spare])  # only the added voters can elect a leader now


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/partition-torture", description=__doc__)
    parser.add_argument("--setup", choices=SETUPS, action="append", help="default: all")
    parser.add_argument("--rounds", type=int, default=1, help="of each single fault (1)")
    parser.add_argument("--storm-minutes", type=float, default=1, help="for each setup (1)")
    parser.add_argument("--runbooks", action="store_true", help="also replace lost voters")
    options = parser.parse_args()
    begin()
    print(f"Each single fault lasts {FAULT_SECONDS} s. Storms also take the majority away.")
    for name in options.setup or SETUPS:
        cluster = Cluster(name)
        leading = cluster.recover()
        for what, fault in FAULTS.items():
            since = now()
            for _ in range(options.rounds):
                fault(leading)
                time.sleep(FAULT_SECONDS)
                leading = cluster.recover()
            cluster.report(what, since)
        since = now()
        cluster.storm(60 * options.storm_minutes)
        cluster.recover()
        cluster.report("storm", since)
        if options.runbooks and name == "voters":
            since = now()
            cluster.runbooks()
            cluster.recover()
            cluster.report("replace", since)
        while cluster.hosts:
            cluster.hosts.pop().power_off()
    end()


main()
