"""What the referee does to its cluster: faults, and the procedures of the manual."""

import itertools
import os
import random
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

from load import LOCK_PATHS, PATHS, long_list, run_load
from network import PROGRAM, ROOT
from referee_cluster import (
    BALLAST,
    DAY,
    LOCK_WORKS,
    BrokenPromise,
    Cluster,
    Items,
    say,
)
from referee_host import CROWD, PROGRAMS, RefereeHost
from referee_rules import Work

MAX_POOL_ITEMS = 10_000
MAX_ELECTIONS = 200
MAX_JOBS = 10_000
MAX_VALUE = 512 << 10
MAX_SMALL_KEYS = 2_500  # more than fit beside six of the largest values
LOG_RECORD_HEAD = 16
LOAD_SECONDS = 600
LONG_ABSENCE = "long-absence"
CLOCK_EVENTS = {"clock-ahead", "clock-behind", LONG_ABSENCE}
PURGE_SECONDS = 65  # within which each daemon drops its expired tombstones
# These lie in the first third of a round. So most others meet full tables, and half an hour has all faults of disks and clocks.
EARLY = {"fill", "slow-return", "full-disk", "full-disks", "damage", "cleanup", "delete", "old-files", "wipe-two", *CLOCK_EVENTS}


def draw_items(chance: random.Random, count: int = 15) -> Items:
    """By default one for each worker of three hosts. Data makes a pool large."""
    with_data = chance.random() < 0.5
    return {f"camera-{it}": f"rtsp://camera/{chance.randrange(2)}" if with_data else "" for it in chance.sample(range(count + 5), count)}


def last_release() -> str:
    """Its launcher."""
    return subprocess.check_output([ROOT / "scripts/dev/released"], text=True).strip()


@contextmanager
def stalling(hosts: list[RefereeHost], stall_seconds: float = 1.2, period: float = 2) -> Iterator[None]:
    stopped = threading.Event()

    def stall() -> None:
        while not stopped.wait(period - stall_seconds):
            for sent, pause in ((signal.SIGSTOP, stall_seconds), (signal.SIGCONT, 0)):
                for host in hosts:
                    host.processes["daemon"].send_signal(sent)
                time.sleep(pause)

    with ThreadPoolExecutor(1) as thread:
        stalls = thread.submit(stall)
        try:
            yield
        finally:
            stopped.set()
    stalls.result()


class Events:
    """Each event begins with a healthy cluster, and may leave faults behind for Cluster.recover."""

    def __init__(self, cluster: Cluster, chance: random.Random) -> None:
        self._cluster = cluster
        self._chance = chance
        self._early = EARLY
        self._filled = False
        self._pool_numbers = itertools.count()
        self._faults: list[Callable[[RefereeHost], None]] = [self._kill, self._freeze, self._cut, self._power_off]
        self.by_name: dict[str, Callable[[], None]] = {
            "kill": lambda: self._during(self._kill),
            "freeze": lambda: self._during(self._freeze),
            "cut": lambda: self._during(self._cut),
            "stall-leader": lambda: self.stall(lambda: [cluster.leading_host()]),
            "stall-all": lambda: self.stall(lambda: cluster.hosts),
            "keep-stalling": self.keep_stalling,
            "bursts": self.bursts,
            "hang-disk": self.hang_disk,
            "lose-answers": self.lose_answers,
            "long-link": self.long_link,
            "thin-link": self.thin_link,
            "lossy-link": self.lossy_link,
            "lose-host": self.lose_host,
            "blackout": self.blackout,
            "power-cut": self.power_cut,
            "kill-holders": self.kill_holders,
            "crash-loop": self.crash_loop,
            "freeze-holders": self.freeze_holders,
            "wipe": self.wipe,
            "restart": self.restart,
            "deploy": self.deploy,
            "resign": self.resign,
            "upgrade": self.upgrade,
            "drain": self.drain,
            "rotate": self.rotate,
            "add-ring": self.add_ring,
            "replace-list": self.replace_list,
            "pause": self.pause_pool,
            "promote": self.promote,
            "snapshot": self.snapshot,
            "disaster": self.disaster,
            "fill": self.fill,
            "crowd": self.crowd,
            "slow-return": self.slow_return,
            "full-disk": self.full_disk,
            "full-disks": self.full_disks,
            "damage": self.damage,
            "cleanup": self.cleanup,
            "delete": self.delete,
            "restore-part": self.restore_part,
            "old-files": self.old_files,
            "clock-ahead": lambda: self.jump_clocks(1),
            "clock-behind": lambda: self.jump_clocks(-1),
        }
        if cluster.setup.hosts > 2:
            self.by_name["broken-paths"] = self.broken_paths
            self.by_name["mute-path"] = lambda: self.spoil_path("tcp flags & psh == psh")
            self.by_name["lossy-path"] = lambda: self.spoil_path("numgen random mod 100 lt 40")
        if not cluster.setup.store:
            self.by_name["block-calls"] = self.block_calls
        if cluster.setup.has_voters:
            self.by_name |= {"replace-voter": self.replace_host, "wipe-two": self.wipe_two}
        if cluster.setup.has_weights:
            self.by_name["reweigh"] = self.reweigh
        if cluster.setup.has_locks:
            self.by_name["cut-holder"] = self.cut_holder
        else:  # a lock that is held from a host keeps it from a safe drain
            self.by_name |= {"maintenance": self.maintenance, "overdue": self.overdue}

    def draw(self, left_out: list[str]) -> Iterator[str]:
        """All events in random order, again and again."""
        while True:
            positions = {name: self._chance.random() / (3 if name in self._early else 1) for name in self.by_name}
            for name in sorted(positions.keys() - left_out, key=positions.__getitem__):
                yield name
                if self._cluster.setup.has_weights:
                    yield from {self._chance.choice(["reweigh", "pause"])}.difference(left_out)

    def lose_host(self) -> None:
        self._power_off(self._victim())
        self._cluster.await_work()

    def stall(self, victims: Callable[[], list[RefereeHost]]) -> None:
        """Daemons pause for about as long as votes count, so a leader may or may not be replaced."""
        cluster = self._cluster
        cluster.split()
        for seconds in self._chance.sample([0.5, 1, 1.5, 2, 4], 5):
            hosts = victims()
            say(f"  stalls {', '.join(it.name for it in hosts)} for {seconds} s, in the epoch {hosts[0].get('/rings/default/leader').get('epoch')}")
            for sent, pause in ((signal.SIGSTOP, seconds), (signal.SIGCONT, 6)):
                for host in hosts:
                    host.processes["daemon"].send_signal(sent)
                cluster.pause(pause)

    def keep_stalling(self) -> None:
        """The leading daemon stands still for 1.2 s in every 2 s, and every second time a follower does too. A steady one must take over."""
        cluster, leader = self._cluster, self._cluster.leading_host()
        victims = [leader, *self._chance.sample(self._others(leader), self._chance.randrange(2) if len(cluster.hosts) > 2 else 0)]
        steady = [it for it in cluster.hosts if it not in victims]
        say(f"  keeps stalling {', '.join(it.name for it in victims)}, while {leader.name} leads")
        cluster.split()
        began = time.monotonic()
        with cluster.with_one_leader(), stalling(victims):
            cluster.wait_out(lambda: "" if any(it.leads() for it in self._others(leader)) else "no other daemon leads")
            if not cluster.setup.can_split and any(it.leads() for it in victims[1:]):
                raise BrokenPromise("a follower that stalls as much has taken over")
            cluster.wait_out(lambda: "" if any(it.leads() for it in steady) else "no steady daemon leads")
            took = time.monotonic() - began
            say(f"  a steady daemon leads after {took:.0f} s")
            if took > 20 * cluster.setup.patience:
                raise BrokenPromise(f"the stalling leader was replaced only after {took:.0f} s")
            warning = re.compile(rf"keep stalling: [^.]*\b{leader.name}\b")
            cluster.wait_out(lambda: "" if warning.search(str(self._cluster.warnings_of(steady[0]))) else f"no warning names {leader.name}")
            cluster.await_work(elsewhere={"lead": leader})

    def bursts(self) -> None:
        """One host is loaded for 12 s of each minute. It may lose the lead, but must not keep taking it back."""
        cluster, host = self._cluster, self._cluster.leading_host()
        say(f"  loads {host.name} three times, while it leads")
        cluster.split()
        epochs = set()
        for _ in range(3):
            for seconds, victims in ((12, [host]), (48, [])):
                with stalling(victims, stall_seconds=0.6, period=1):
                    for _ in range(seconds):
                        epochs.add(self._others(host)[0].get("/rings/default/leader").get("epoch"))
                        cluster.pause(1)
        changes = len(epochs - {None}) - 1
        say(f"  changes of the leader: {changes}")
        if changes > (3 if cluster.setup.can_split else 1):
            raise BrokenPromise(f"the lead has moved {changes} times")

    def block_calls(self) -> None:
        """A firewall drops the gossip connections that a host makes, and then those that it receives. The other direction works."""
        cluster = self._cluster
        cluster.split()
        for is_outgoing in (True, False):
            host = self._victim()
            others = self._others(host)
            say(f"  blocks the calls {'of' if is_outgoing else 'to'} {host.name}, while {cluster.leading_host().name} leads")
            for other in others:
                caller, called = (host, other) if is_outgoing else (other, host)
                called.drop(f"ip saddr {caller.ip} tcp dport 7946")
            # On two hosts, calls that don't reach one are calls that the other can't make.
            self._await_takeover(*((host, others) if is_outgoing or len(others) > 1 else (others[0], [host])))
            cluster.recover()

    def _await_takeover(self, unfit: RefereeHost, others: list[RefereeHost]) -> None:
        """The unfit host may lead on until another runs steadily, so only the time without it is limited."""
        cluster, began = self._cluster, time.monotonic()

        def obstacle() -> str:
            nonlocal began
            if unfit.leads():
                began = time.monotonic()
            return "" if any(it.leads() for it in others) else "no other daemon leads"

        with cluster.with_one_leader():
            cluster.wait_out(obstacle)
            took = time.monotonic() - began
            say(f"  another daemon leads {took:.0f} s after {unfit.name}")
            if took > 10 + 2 * (cluster.setup.patience - 1):
                raise BrokenPromise(f"the other hosts had a leader only after {took:.0f} s")
            cluster.await_work(elsewhere={"lead": unfit})
            cluster.edit(others[0], draw_items(self._chance))

    def hang_disk(self) -> None:
        """The daemon runs and answers, but nothing that it writes is confirmed."""
        cluster, host = self._cluster, self._victim()
        say(f"  lets the disk of {host.name} hang, while {cluster.leading_host().name} leads")
        with cluster.with_one_leader():
            host.hang_disk("daemon", thread="ring-disk")
            cluster.edit(self._chance.choice(self._others(host)), draw_items(self._chance))
            cluster.run(self._chance.choice(self._others(host)), "resign", "default")
            cluster.pause(self._chance.uniform(5, 20))
            cluster.await_work()

    def lose_answers(self) -> None:
        """A host's requests arrive and take effect, because it still gets acknowledgments. It gets no data until they have timed out."""
        cluster = self._cluster
        cluster.split()
        for host in self._shuffled_hosts() * 2:
            say(f"  drops the data that arrives at {host.name}")
            host.drop("tcp flags & psh == psh")
            cluster.pause(self._chance.uniform(2.3, 6))
            if self._chance.random() < 0.2:
                self._kill(cluster.leading_host())  # with it go the results that it remembers
            cluster.repair()
            cluster.await_work()

    def broken_paths(self) -> None:
        """One host still reaches all others, so this is no split: all rules hold, also without voters."""
        cluster = self._cluster
        victim = self._victim()
        hub = self._chance.choice(self._others(victim))
        pairs = list(itertools.combinations(self._others(hub), 2))
        first = self._chance.choice([it for it in pairs if victim in it])
        broken = [it for it in pairs if it == first or self._chance.random() < 0.3]
        for pair in broken:
            one, other = self._chance.sample(pair, 2)
            is_one_way = self._chance.random() < 0.5
            say(f"  drops the packets from {one.name} to {other.name}{'' if is_one_way else ', and back'}")
            other.drop(f"ip saddr {one.ip}")
            if not is_one_way:
                one.drop(f"ip saddr {other.ip}")

        def without_detour() -> str:
            for host, peer in (it for pair in broken for it in (pair, pair[::-1])):
                if not any(it["name"] == peer.name and it.get("reachedThrough") for it in host.get("/members").get("members", [])):
                    return f"{host.name} has no detour to {peer.name}"
                if not any(re.search(rf"can't connect to .*\b{peer.name}\b.* go through", it["what"]) for it in self._cluster.warnings_of(host)):
                    return f"{host.name} doesn't warn of its path to {peer.name}"
            return ""

        for host in first:
            cluster.wait_out(without_detour)
            say(f"  restarts {host.name}")
            host.stop("daemon", self._chance.choice([signal.SIGUSR1, signal.SIGKILL]))
            host.run_daemon()
        cluster.wait_out(without_detour)
        for host in first:
            cluster.edit(host, cluster.items)
        cluster.await_work()
        with cluster.undisturbed():
            cluster.pause(20)
        if len(views := {host.get("/rings/default")["hash"] for host in cluster.hosts}) > 1:
            raise BrokenPromise(f"the hosts have different rings: {views}")

    def spoil_path(self, packets: str) -> None:
        """These packets are lost between the leader and one other host. A detour must come before any lease ends."""
        cluster = self._cluster
        with cluster.undisturbed():
            leader = cluster.leading_host()
            other = self._chance.choice(self._others(leader))
            say(f"  drops {packets} between {leader.name} and {other.name}")
            leader.drop(f"ip saddr {other.ip} {packets}")
            other.drop(f"ip saddr {leader.ip} {packets}")
            cluster.pause(45)

    def cut_holder(self) -> None:
        """Until its session and lock-delay are over. "consul lock" learns of that only from its blocking query."""
        for host, _ in self._holders("consul"):
            say(f"  drops all packets at {host.name}, which holds the lock")
            self._cluster.split()
            host.unplug()
            self._cluster.await_work(elsewhere={"consul": host})

    def long_link(self) -> None:
        host, round_trip = self._victim(), self._chance.choice([280, 600])
        say(f"  moves {host.name} {round_trip} ms away")
        self._cluster.split()
        host.slow_link(round_trip)
        warning = re.compile("ping_interval")
        self._cluster.wait_out(lambda: "" if warning.search(str(self._cluster.warnings_of(host))) else "no warning names the distance")
        self._cluster.await_work()

    def thin_link(self) -> None:
        """A long list must be stored at the first attempt."""
        cluster, host = self._cluster, self._victim()
        pool = next(iter(cluster.full_pools), f"{BALLAST}-thin")
        with cluster.undisturbed():
            for each in cluster.hosts:
                each.slow_link(15, mbit=3)
            began = time.monotonic()
            status, answer = host.request("PUT", f"/pools/{pool}", long_list(MAX_POOL_ITEMS), timeout=180)
            if status != 200 or answer["added"] + answer["changed"] != MAX_POOL_ITEMS:
                raise BrokenPromise(f"over 3 Mbit/s, {host.name} answers a list with {status}: {answer}")
            say(f"  {host.name} has stored a list in {time.monotonic() - began:.0f} s")
        if pool not in cluster.full_pools:
            self._is_accepted(host, "DELETE", f"/pools/{pool}")

    def lossy_link(self) -> None:
        host = self._victim()
        say(f"  gives {host.name} a link with 80 ms and 2 % loss")
        self._cluster.split()
        host.slow_link(80, loss=0.02)
        self._cluster.edit(host, draw_items(self._chance))
        self._cluster.await_work()

    def load(self) -> None:
        """No seed draws this, because it takes long, and needs an idle machine."""
        cluster = self._cluster
        if not self._filled:
            self.fill()
            cluster.recover()
        with cluster.undisturbed():
            say(f"  reads and writes for {LOAD_SECONDS} s")
            paths = PATHS + LOCK_PATHS if cluster.setup.has_locks else PATHS
            answers = run_load([it.send for it in cluster.hosts], cluster.full_pools, paths, LOAD_SECONDS)
            say(f"  has got {dict(answers)}")
        if any(status not in ("200", "503") for _, status in answers) or not (answers["GET", "200"] and answers["PUT", "200"]):
            raise BrokenPromise("each request must succeed or get 503, and both readers and writers must succeed")

    def power_cut(self) -> None:
        """Right after the confirmation of an edit. Without voters, only the leader's disk may have it."""
        self._cluster.edit(self._victim(), draw_items(self._chance))
        self.blackout()

    def blackout(self) -> None:
        say("  cuts the power of all hosts")
        self._cluster.split()
        for host in self._cluster.hosts:
            host.power_off()

    def snapshot(self) -> None:
        """A restore replaces no grant, and takes no turn back."""
        victim = self._victim()
        host = self._chance.choice(self._others(victim))
        file = str(host.folder / "cluster.snap")
        self._power_off(victim)
        self._cluster.run_once(host, "snapshot", "save", file)
        if not self._cluster.setup.has_locks:  # it would set the count of Patroni's client back
            self._cluster.run_once(host, "snapshot", "restore", file, "--replace")

    def disaster(self) -> None:
        host = self._victim()
        file = host.folder / "cluster.snap"
        self._cluster.rules.without_due_times.add(time.time())  # a snapshot has no history
        self._cluster.run_once(host, "snapshot", "save", str(file))
        self.blackout()
        self._cluster.rebuild(file)

    def slow_return(self) -> None:
        """After a blackout the hosts return one by one, most often first the one that has missed an edit."""
        outdated = self._victim()
        self._edit_without(outdated)
        self.blackout()
        hosts = self._shuffled_hosts()
        if self._chance.random() < 0.7:
            hosts.sort(key=lambda it: it is not outdated)
        for host in hosts[:-1]:
            self._run_early(host)

    def full_disk(self) -> None:
        self._fill_and_restart([self._leader_or_follower(self._edit_with_most_voters())])

    def full_disks(self) -> None:
        hosts = self._edit_with_most_voters()
        self._cluster.split()  # without voters, a leader may return before the host that has led last
        self._fill_and_restart(hosts)

    def damage(self) -> None:
        """The host with the damaged files returns from a blackout before the one that has all edits."""
        damaged, sound = self._chance.sample(self._edit_with_most_voters(), 2)
        self.blackout()
        if self._cluster.setup.can_split:
            self._cluster.delay_workers()
        files = damaged.table_files()
        for file in self._chance.sample(files, self._chance.choice([1, len(files) - 1, len(files)])):
            self._damage(damaged, file)
        self._run_early(*self._others(sound))

    def cleanup(self) -> None:
        """Files are emptied or removed under all running daemons. After the next edit, a blackout must lose nothing."""
        hosts = self._edit_with_most_voters()
        suffix, removes = self._chance.choice(["", ".log"]), self._chance.random() < 0.5
        say(f"  {'removes' if removes else 'empties'} the {'logs' if suffix else 'files'} of all tables")
        for file in [Path(f"{it}{suffix}") for host in hosts for it in host.table_files()]:
            with suppress(FileNotFoundError):
                if removes:
                    file.unlink()
                else:
                    os.truncate(file, 0)
        self._cluster.edit(self._chance.choice(hosts), draw_items(self._chance))
        self._cluster.pause(3)  # the edit has waited only for most disks, if for any
        self.blackout()

    def delete(self) -> None:
        """A host misses deletions, and is the first to return from a blackout."""
        absent = self._victim()
        self._delete_without(absent)
        self.blackout()
        self._run_early(absent)

    def long_absence(self) -> None:
        """Clocks can't go back, so this comes first: the cluster is set up in the past, and a host misses deletions until today."""
        cluster, days = self._cluster, self._chance.choice([7, 365])
        cluster.set_up(days * DAY)
        absent = self._chance.choice(cluster.hosts)
        self._delete_without(absent)
        say(f"  lets {days} days pass")
        for host in cluster.hosts:
            host.power_off()
            host.set_past(0)
        self._run_early(*self._others(absent))
        cluster.pause(PURGE_SECONDS)
        absent.repair()

    def restore_part(self) -> None:
        """What was deleted comes back from a snapshot, and a later edit stays."""
        cluster, host = self._cluster, self._victim()
        paths, file = self._create_spares(host), str(host.folder / "cluster.snap")
        cluster.run_once(host, "snapshot", "save", file)
        cluster.edit(host, draw_items(self._chance))
        for path in paths:
            self._is_accepted(host, "DELETE", path, prefix="")
        if restored := paths[1:]:
            names = [it.removeprefix("/api/v1/").replace("/v1/kv/", "keys/") for it in restored]
            cluster.run_once(host, "snapshot", "restore", file, *(f"--only={it}" for it in names))
        self._await_everywhere(restored)
        for path in restored:
            self._is_accepted(host, "DELETE", path, prefix="")
        cluster.deleted += paths

    def _create_spares(self, host: RefereeHost) -> list[str]:
        """Pools, a job and a key that no program uses, as far as the tables have room. Returns their paths."""
        name = f"{BALLAST}-spare-{next(self._pool_numbers)}"
        requests: list[tuple[str, str, object]] = [
            ("PUT", f"/api/v1/pools/{name}-small", {"count": 1}),
            ("PUT", f"/api/v1/pools/{name}-large", long_list(2)),
            ("PUT", f"/api/v1/pools/{name}-last", {"count": 1}),  # the last deleted pool keeps its tombstone anyway
            ("POST", f"/api/v1/jobs/{name}/begin?every=24h&now=true", None),
            *([("PUT", f"/v1/kv/{name}", "value")] if self._cluster.setup.has_locks else []),
        ]
        paths = [path.partition("/begin")[0] for method, path, body in requests if self._is_accepted(host, method, path, body, prefix="")]
        self._await_everywhere(paths)
        return paths

    def _await_everywhere(self, paths: list[str]) -> None:
        wanted = list(itertools.product(self._cluster.hosts, paths))
        self._cluster.wait_out(lambda: ", ".join(f"{host.name} lacks {path}" for host, path in wanted if host.request("GET", path, prefix="")[0] != 200))

    def _delete_without(self, absent: RefereeHost) -> None:
        host = self._chance.choice(self._others(absent))
        paths = self._create_spares(host)
        self._cluster.pause(3)  # for the disk of the host that will be absent
        self._power_off(absent)
        for path in paths:
            say(f"  deletes {path}")
            self._is_accepted(host, "DELETE", path, prefix="")
        self._cluster.deleted += paths

    def old_files(self) -> None:
        """As after a copy or a restore that sets other dates."""
        self._edit_with_most_voters()
        self.blackout()
        ages = random.Random(self._chance.random())  # the number of files must not change what the seed draws next
        for host in self._cluster.hosts:
            for file in sorted(host.data.iterdir()):
                date = time.time() - ages.uniform(401, 800) * DAY
                os.utime(file, (date, date))

    def wipe_two(self) -> None:
        """They form a new cluster before the survivor returns."""
        wiped = self._others(self._victim())
        self.blackout()
        self._cluster.lose_most_disks()
        for host in wiped:
            say(f"  wipes the disk of {host.name}")
            host.wipe_disk()
        self._run_early(*wiped)

    def jump_clocks(self, direction: int) -> None:
        """One daemon's clock at a time. Work must go on when it is right again, also while a voter is still off."""
        cluster, hosts = self._cluster, self._edit_with_most_voters()
        cluster.await_work()
        cluster.rules.without_due_times.add(time.time())  # the applications keep the right time
        for seconds in (600, 2 * DAY, 365 * DAY):
            host = self._leader_or_follower(hosts)
            say(f"  moves the clock of {host.name} by {direction * seconds:+} s while {cluster.leading_host().name} leads")
            if seconds > DAY:
                cluster.split()  # gossip ignores such dates
            host.set_clock(direction * seconds)
            cluster.pause(self._chance.choice([3, 20, 20]) + self._chance.uniform(0, 10))
            say("  corrects it")
            host.set_clock(0)
            cluster.pause(Work().lease)  # tasks go on for that long without a leader
            cluster.await_work()

    def kill_holders(self) -> None:
        """Only the leading host runs the command of "lead", so that program is started again at once, as systemd would."""
        for host, program in self._holders("lead"):
            host.stop(program)
            host.boot()
        for host, program in self._holders():
            say(f"  kills {program} on {host.name}")
            host.stop(program)
        self._cluster.await_work()

    def crash_loop(self) -> None:
        """One program of a host dies soon after each start, until the pool holds it back. A restart in order must end that."""
        host = self._victim()
        known: set[str] = set()

        def newcomer() -> str:
            """The status of the worker that has joined since the last restart; empty if none has."""
            workers = host.get("/pools/cameras").get("workers", [])
            return next((it["status"] for it in workers if it["id"] not in known and it["host"] == host.name), "")

        def restart(how: int) -> str:
            known.update(it["id"] for it in host.get("/pools/cameras").get("workers", []))
            host.stop("python", how)
            host.boot()
            self._cluster.wait_out(lambda: "" if newcomer() in ("active", "failed") else f"no new worker joins on {host.name}")
            self._cluster.pause(6)  # the leader notices a silent worker after 4 s
            return newcomer()

        def is_named() -> bool:
            return any(re.search(rf"pool cameras on .*\b{host.name}\b.* keep crashing", it["what"]) for it in self._cluster.warnings_of(host))

        say(f"  keeps killing python on {host.name}")
        if not any(restart(signal.SIGKILL) == "failed" for _ in range(8)):
            raise BrokenPromise(f"after eight crashes, the new worker on {host.name} isn't held back")
        self._cluster.wait_out(lambda: "" if is_named() else f"no warning names {host.name}")
        restart(signal.SIGTERM)
        self._cluster.wait_out(lambda: f"a warning still names {host.name}" if is_named() else "")

    def freeze_holders(self) -> None:
        for host, program in self._holders():
            self._freeze_program(host, program)
        self._cluster.pause(Work().lease)  # the commands of a frozen program go on for that long
        self._cluster.await_work()

    def wipe(self) -> None:
        """Once the cluster says that it is healthy again, it must survive the loss of another host."""
        host = self._victim()
        self._power_off(host)
        say(f"  wipes the disk of {host.name}")
        host.wipe_disk()
        self._cluster.recover()
        others = self._others(host)
        leading = self._cluster.leading_host()
        self._power_off(leading if leading in others else self._chance.choice(others))
        self._cluster.await_work()

    def restart(self) -> None:
        for host in self._rollout():
            if self._chance.random() < 0.7:
                host.restart_daemon()
            else:
                host.stop("daemon", signal.SIGTERM)
                host.run_daemon()

    def deploy(self) -> None:
        for host in self._rollout():
            for program in [it for it in PROGRAMS if it != "cron"]:
                host.stop(program, signal.SIGTERM)
                host.boot()

    def resign(self) -> None:
        for name in ("default", "billing", "web"):
            self._cluster.run(self._victim(), "resign", name)
            self._sometimes_a_fault()

    def upgrade(self) -> None:
        """Takes the hosts back to the latest release, and upgrades them again."""
        for_going_back = ["--set=restart_grace=30s", *([] if self._cluster.setup.can_split else ["--set=locks.strong=true"])]  # as the changelog says
        for launcher in (last_release(), PROGRAM):
            for host in self._rollout():
                host.launcher = launcher
                host.options_for_last_release = for_going_back
                host.restart_daemon()

    def reweigh(self) -> None:
        """With two items for each worker, so that the weights decide. A fault meets the moves."""
        items = {f"camera-{it}": "" for it in range(30)} | self._cluster.items
        for _ in range(2):
            self._cluster.set_list(self._victim(), items)
        self._during(self._chance.choice(self._faults))

    def pause_pool(self) -> None:
        cluster = self._cluster
        off = self._victim() if not cluster.setup.can_split and self._chance.random() < 0.5 else None
        if off:
            self._power_off(off)
        cluster.pause_pool(self._chance.choice(self._others(off)))
        with cluster.without_items():
            if self._chance.random() < 0.3:
                self.blackout()
            else:
                self._during(self._kill)
            cluster.repair()
            cluster.await_pause()
        cluster.run(self._victim(), "pool", "cameras", "--resume")

    def promote(self) -> None:
        for _ in range(3):
            host = self._victim()
            candidate = self._chance.choice(host.get("/elections/billing")["candidates"])
            self._cluster.run(host, "resign", "billing", f"--to={candidate['id']}")

    def drain(self) -> None:
        host = self._victim()
        self._cluster.run(host, "drain")
        drained = time.time()
        self._cluster.pause(3)
        for work in self._cluster.rules.expected.keys() - LOCK_WORKS:  # nothing can ask a client of Consul to let go
            task = self._cluster.holder(work)
            if task and task.host == host.name and self._cluster.rules.progress[work].last_active > drained + 1:
                raise BrokenPromise(f"{work}: {task} works although its host may be turned off")
        self._power_off(host)
        self._cluster.await_work()
        self._cluster.repair()
        self._cluster.run(host, "drain", "--undo")

    def maintenance(self) -> None:
        """The followers ask at once, and the leading daemon is killed meanwhile. They must go one after the other."""
        cluster, leader = self._cluster, self._cluster.leading_host()
        waiting = self._others(leader)[:2]
        with ThreadPoolExecutor(len(waiting)) as threads:
            commands = {host: threads.submit(cluster.run, host, "drain", "--safe") for host in waiting}
            cluster.pause(self._chance.uniform(0.3, 1.5))
            self._kill(leader)
            cluster.repair()
            while commands:
                cluster.wait_out(lambda: "" if any(it.done() for it in commands.values()) else "no host gets its turn")
                host = next(host for host, command in commands.items() if command.done())
                commands.pop(host).result()
                self._power_off(host)
                cluster.await_work()
                if drained := [it.name for it in commands if it.get("/drain").get("drained")]:
                    raise BrokenPromise(f"{drained} and {host.name} are in maintenance together")
                self._end_maintenance(host)

    def overdue(self) -> None:
        cluster, host = self._cluster, self._victim()
        other = self._others(host)[0]
        cluster.run(host, "drain", "--safe", "--for=20s")
        self._power_off(host)
        cluster.wait_out(lambda: "" if "maintenance_overdue" in str(cluster.warnings_of(other)) else f"no warning names {host.name}")
        refused = other.command("drain", "--safe", "--timeout=5s")
        if refused.returncode != 1 or f"{host.name} isn't back" not in refused.stdout:
            raise BrokenPromise(f"while {host.name} is overdue, a safe drain says: {refused.stdout}")
        cluster.wait_out(lambda: "" if "drain_failed" in str(cluster.warnings_of(other)) else "no warning says that the drain has given up")
        cluster.run(other, "drain", "--undo")
        self._end_maintenance(host)

    def _end_maintenance(self, host: RefereeHost) -> None:
        host.repair()
        self._cluster.run_programs(host)
        self._cluster.run(host, "drain", "--undo", "--safe")

    def rotate(self) -> None:
        first, *others = hosts = self._shuffled_hosts()
        token = re.findall(r"ring1-\S+", self._cluster.run(first, "rotate", "--begin", f"--dir={first.folder}"))[0]
        for host in others:
            self._sometimes_a_fault()
            self._cluster.run(host, "rotate", "--accept", f"--dir={host.folder}", typed=token)
        for host in hosts:
            self._sometimes_a_fault()
            self._cluster.run(host, "rotate", "--finish", f"--dir={host.folder}")

    def replace_host(self) -> None:
        cluster, old, new = self._cluster, self._victim(), RefereeHost()
        is_dead = self._chance.random() < 0.7
        if is_dead:
            self._power_off(old)
        staying = [it for it in cluster.hosts if it is not old]
        say(f"  replaces {old.name} with {new.name}")
        cluster.join(new, staying[0])
        cluster.hosts = [*staying, new]
        cluster.run_programs(new)
        for host in self._shuffled_hosts() if cluster.setup.has_voters else []:
            cluster.run(host, "voters", "default", f"--remove={old.ip}", f"--add={new.ip}", f"--config.file={host.config}")
        if is_dead:
            cluster.run(new, "forget", "--all-rings", old.name)
            cluster.run(new, "forget", "web", "--all-unhealthy", "--yes")
        else:
            cluster.run(old, "drain")
            for program in PROGRAMS:
                old.stop(program, signal.SIGTERM)
            cluster.run(old, "leave", "--for-good")
            old.power_off()

    def add_ring(self) -> None:
        missing = [it for it in ("cache", "jobs") if it not in self._cluster.added_rings]
        if not missing:
            return self.restart()
        ring = self._chance.choice(missing)
        say(f"  adds the ring {ring}")
        self._cluster.added_rings.append(ring)
        for host in self._rollout():
            host.add_ring(ring)
            host.restart_daemon()
            self._cluster.pause(self._chance.uniform(10, 20))

    def replace_list(self) -> None:
        for _ in range(2):
            self._cluster.set_list(self._victim(), draw_items(self._chance))
            self._sometimes_a_fault()

    def fill(self) -> None:
        """Fills the tables of jobs, elections and pools until they refuse more. A full store must still let a list shrink, and be deleted."""
        cluster, host = self._cluster, self._victim()
        self._filled = True

        def add_job(number: int) -> bool:
            return self._is_accepted(host, "POST", f"/jobs/{BALLAST}-{number}/begin?every=24h&now=true")

        def add_election(number: int) -> bool:
            path = f"/elections/{BALLAST}-{number}/candidates/referee"
            joined = self._is_accepted(host, "POST", path + "?wait=0s", {"incarnation": "a", "seen": 0, "max": 0})
            return joined and self._is_accepted(host, "DELETE", path + "?incarnation=a")

        with ThreadPoolExecutor(200) as threads:
            jobs = 0 if cluster.full_pools else sum(threads.map(add_job, range(MAX_JOBS)))
            say(f"  has added {jobs} jobs and {sum(threads.map(add_election, range(MAX_ELECTIONS)))} elections")
        count = MAX_POOL_ITEMS
        while count > 100:
            pool = f"{BALLAST}-{next(self._pool_numbers)}"
            if self._is_accepted(host, "PUT", f"/pools/{pool}", long_list(count)):
                cluster.full_pools[pool] = count
            else:
                count //= 3
        say(f"  has pools of {list(cluster.full_pools.values())} items")
        smallest, *_, largest = sorted(cluster.full_pools, key=cluster.full_pools.__getitem__)
        del cluster.full_pools[smallest]
        for method, pool, body in (("PATCH", largest, {"remove": ["0"]}), ("DELETE", smallest, None)):
            if not self._is_accepted(host, method, f"/pools/{pool}", body):
                raise BrokenPromise(f"the full store refuses {method} of {pool}")
        if cluster.setup.has_voters and cluster.setup.has_locks:
            self._fill_locks(host)

    def _fill_locks(self, host: RefereeHost) -> None:
        """A lost holder must be replaced while plain writes are refused. Then one large key makes room for the later edits."""
        cluster = self._cluster

        def add(name: str, size: int) -> bool:
            return self._is_accepted(host, "PUT", f"/kv/{BALLAST}/{name}", os.urandom(size // 2 - 1).hex(), prefix="/v1")

        count = sum(add(f"large-{it}", MAX_VALUE) for it in range(14))
        with ThreadPoolExecutor(50) as threads:
            count += sum(threads.map(lambda it: add(str(it), 400), range(MAX_SMALL_KEYS)))
        say(f"  has {count} keys of ballast")
        if not 2_000 < count < MAX_SMALL_KEYS:
            raise BrokenPromise(f"strong locks must take 8 MiB, but have taken {count} keys")
        holder = self._holders("consul")[0][0]
        self._power_off(holder)
        cluster.await_work()
        self._is_accepted(self._others(holder)[0], "DELETE", f"/kv/{BALLAST}/large-0", prefix="/v1")
        cluster.full_keys = count - 1

    def crowd(self) -> None:
        """The leader of an election freezes while far more candidates wait than it has seats."""
        host = self._victim()
        host.run_program("crowd", CROWD)
        self._cluster.pause(12)
        for frozen, program in self._holders("billing"):
            self._freeze_program(frozen, program)
        self._cluster.await_work()
        del host.commands["crowd"]
        host.stop("crowd")

    def _edit_with_most_voters(self) -> list[RefereeHost]:
        """Three times in four, a voter misses the edit and stays off. Returns the hosts that run."""
        return self._edit_without(self._victim() if not self._cluster.setup.can_split and self._chance.random() < 0.75 else None)

    def _edit_without(self, off: RefereeHost | None) -> list[RefereeHost]:
        if off:
            self._power_off(off)
        running = self._others(off)
        self._cluster.edit(self._chance.choice(running), draw_items(self._chance))
        if self._cluster.setup.can_split:
            self._cluster.pause(3)  # the answers have waited only for the leader's disk
        return running

    def _run_early(self, *hosts: RefereeHost) -> None:
        """Starts them, and leaves them enough time to elect a leader and to grant work, if they can."""
        for host in hosts:
            say(f"  starts {host.name}")
            host.repair()
        self._cluster.wait_out(lambda: next((f"{it.name} doesn't answer" for it in hosts if not it.request("GET", "/health")[0]), ""))
        self._cluster.pause(self._chance.uniform(25, 40))

    def _fill_and_restart(self, hosts: list[RefereeHost]) -> None:
        """The daemons stop before there is room again."""
        say(f"  fills the disk of {', '.join(it.name for it in hosts)}")
        end = time.monotonic() + self._chance.uniform(55, 70)
        while time.monotonic() < end:
            for host in hosts:
                host.fill_disk()  # again and again, because a daemon gives up its reserves
            self._cluster.pause(0.1)
        for host in hosts:
            host.stop("daemon", self._chance.choice([signal.SIGTERM, signal.SIGKILL]))

    def _damage(self, host: RefereeHost, snapshot: Path) -> None:
        """Half the time it hits the log. A bit flips only in its first record, because the last may be dropped without a warning."""
        log = snapshot.with_name(snapshot.name + ".log")
        file = log if self._chance.random() < 0.5 and log.exists() else snapshot
        content = bytearray(file.read_bytes())
        kind = self._chance.choice(["removes", "empties", "cuts off", "flips a bit of"])
        length = LOG_RECORD_HEAD if file == log and kind == "flips a bit of" else len(content)
        place, bit = divmod(int(self._chance.random() * length * 8), 8)
        if kind == "removes" or not content:
            kind = "removes"
            file.unlink()
        elif kind == "flips a bit of":
            content[place] ^= 1 << bit
            file.write_bytes(content)
        else:
            os.truncate(file, place if kind == "cuts off" else 0)
        has_content = file.exists() and file.stat().st_size > 0
        say(f"  {kind} {file.name} on {host.name}" + (f", at byte {place} of {len(content)}" if has_content else ""))
        self._cluster.damaged[snapshot] = snapshot.exists()

    def _is_accepted(self, host: RefereeHost, method: str, path: str, body: object = None, prefix: str = "/api/v1") -> bool:
        status = 0

        def unavailable() -> str:
            nonlocal status
            status, answer = host.request(method, path, body, timeout=60, prefix=prefix)
            is_late = status in (0, 503, 504) or (status == 500 and "no room" not in str(answer))  # Consul's API says 500 for both
            return f"status {status}: {answer}" if is_late else ""

        self._cluster.repeat_while_refused(f"{method} {path}", unavailable)
        return status < 300

    def _holders(self, *works: str) -> list[tuple[RefereeHost, str]]:
        """The programs that hold these works; by default the service, both elections and some items."""
        found = set()
        for work in works or ("scheduler", "billing", "web", *self._chance.sample(sorted(self._cluster.items), 2)):
            task = self._cluster.holder(work)
            for host in self._cluster.hosts:
                if task and task.host == host.name:
                    applications = {process.pid: name for name, process in host.processes.items()}
                    found.add((host, applications.get(task.pid) or {"scheduler": "service", "lead": "lead"}.get(work, "work")))
        return sorted(found, key=lambda it: (it[0].name, it[1]))

    def _rollout(self) -> Iterator[RefereeHost]:
        """One host after the other, each when the last is ready."""
        for host in self._shuffled_hosts():
            say(f"  on {host.name}")
            yield host
            self._cluster.wait_out(lambda: next((f"{it.name} isn't ready" for it in self._cluster.hosts if not it.is_ready()), ""))
            self._sometimes_a_fault()

    def _sometimes_a_fault(self) -> None:
        if self._chance.random() < 0.25:
            self._during(self._chance.choice(self._faults))
            self._cluster.repair()

    def _during(self, fault: Callable[[RefereeHost], None]) -> None:
        """For a time that is shorter than a lease, about as long, or longer."""
        fault(self._victim())
        self._cluster.pause(self._chance.choice([1, 12, 20]) + self._chance.uniform(0, 6))

    def _kill(self, host: RefereeHost) -> None:
        say(f"  kills the daemon of {host.name}")
        host.stop("daemon")

    def _power_off(self, host: RefereeHost) -> None:
        say(f"  cuts the power of {host.name}")
        host.power_off()

    def _freeze(self, host: RefereeHost) -> None:
        self._cluster.split()
        if self._chance.random() < 0.4:
            self._freeze_program(host, "daemon")
        else:
            say(f"  freezes {host.name}")
            self._cluster.freeze(lambda: host.signal_all(signal.SIGSTOP))

    def _freeze_program(self, host: RefereeHost, program: str) -> None:
        def stop() -> set[int]:
            host.processes[program].send_signal(signal.SIGSTOP)
            return {host.processes[program].pid}

        say(f"  freezes {program} on {host.name}")
        self._cluster.freeze(stop)

    def _cut(self, host: RefereeHost) -> None:
        other = self._chance.choice(self._others(host))
        dropped = self._chance.choice(["", "", f"ip saddr {other.ip}", "numgen random mod 100 lt 30"])
        say(f"  drops {dropped or 'all packets'} at {host.name}")
        self._cluster.split()
        if dropped:
            host.drop(dropped)
        else:
            host.unplug()

    def _victim(self) -> RefereeHost:
        return self._chance.choice([self._cluster.leading_host(), self._cluster.leading_host(), *self._cluster.hosts])

    def _leader_or_follower(self, hosts: list[RefereeHost]) -> RefereeHost:
        leader_first = sorted(hosts, key=lambda it: it is not self._cluster.leading_host())
        return self._chance.choice(leader_first[:2])

    def _others(self, host: RefereeHost | None) -> list[RefereeHost]:
        return [it for it in self._cluster.hosts if it is not host]

    def _shuffled_hosts(self) -> list[RefereeHost]:
        return self._chance.sample(self._cluster.hosts, len(self._cluster.hosts))
