"""The referee's cluster: three hosts with voters or a store, or two or five without. They run all kinds of work.
This also says what must be true of them once the faults have ended."""

import json
import os
import random
import re
import shutil
import signal
import threading
import time
from base64 import b64decode
from collections.abc import Callable, Collection, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path
from typing import Any, NamedTuple

from network import FOLDER, Host
from referee_alarms import Circumstances, explains_crashing, wrong_alarms
from referee_errors import passing_refusal, unexpected_exceptions
from referee_host import LOCK_CLIENTS, PROGRAMS, RefereeHost, build_programs
from referee_rules import MERGE_TIME, STOP_TIME, Line, Rules, Work
from referee_store import Store

# In seconds, for anything that must happen. With full tables on a busy machine, recovery can take most of it.
MAX_WAIT = 180
DAY = 86400
BALLAST = "ballast"
# The referee itself causes these for minutes, and they would excuse every rest: its ballast has no workers, a service that was lost
# twice counts as failing, as does an election after three crashes, killed daemons count as crashing, and frozen
# leaders stall and step down.
LASTING = re.compile(rf"{BALLAST}|^The table of \w+ is |^Services that (run again after a failure|fail and run nowhere): scheduler\.$| keep crashing\.$| keeps crashing: |^Leaders stepped down|^Hosts that keep stalling")
KEPT_FILE = re.compile(r"(.+)\.(damaged|replaced|undone)(?:\.\d+)?")
WORKS = {
    "billing": Work(),  # an election
    "web": Work(),  # the leader of a registered service
    "user-17": Work(),  # a key of that service
    "scheduler": Work(),  # job
    "lead": Work(lease=3, keeps_epoch=True),
    "backup": Work(period=10),  # job --every
    "report": Work(period=10, has_due_times=True),  # once
    "daily": Work(period=DAY),  # once, in each application at its start
}
# A lock is free again after twice its TTL and its lock-delay.
LOCK_WORKS = {"consul": Work(lease=50), "patroni": Work(lease=30)}
JOBS = ("scheduler", "backup", "report", "daily")
RESTORE = "the restore of the store"
PAUSED_JOB = "archive"  # runs once, and is then only paused and resumed
KEY = "/v1/kv/referee/edits"
SETTINGS = {"joinDelay": "10s", "weightColumn": "cost", "zoneColumn": "", "shareBy": "equal"}  # with --weights
Items = dict[str, str]  # the data of each item


def say(text: str) -> None:
    print(time.strftime("%T"), text)


class BrokenPromise(Exception):
    pass


class Setup(NamedTuple):
    hosts: int
    patience: int
    has_voters: bool
    store: Store | None
    has_fallbacks: bool
    has_locks: bool
    has_own_clocks: bool
    has_defaults: bool
    has_weights: bool
    has_one_endpoint: bool  # each daemon knows only one member of etcd

    @property
    def can_split(self) -> bool:
        return not self.has_voters and not self.store


class Cluster:
    def __init__(self, setup: Setup) -> None:
        self.setup = setup
        self.hosts: list[RefereeHost] = []
        self.items: Items = {}
        self._weights: dict[str, int] = {}
        self._chance = random.Random(0)
        self.added_rings: list[str] = []
        self.full_pools: dict[str, int] = {}  # how many items each pool of ballast has
        self.full_keys = 0  # how many keys of ballast the strong locks have
        self.deleted: list[str] = []  # the paths of pools, jobs and keys that must never return
        self.repeats = 0  # how many commands and requests were refused at first
        self._edits = 0  # the value of KEY; PAUSED_JOB is paused while it is odd
        # These last until the cluster has recovered from an event.
        self.damaged: dict[Path, bool] = {}  # the files that the referee has damaged, and whether a warning is still due
        self._outvoted: Collection[RefereeHost] = ()  # the hosts whose later tables the others may have replaced
        self._was_restored = False
        self._losses = ""  # what the warnings have named
        self._raised: set[str] = set()  # the codes of this event's warnings
        self._fresh: set[str] = set()  # the same without the LASTING warnings
        self.rules = Rules()
        self._rules_lock = threading.Lock()
        self._watcher = threading.Thread(target=self._watch)
        self._stopped = threading.Event()

    def set_up(self, seconds_ago: int = 0) -> None:
        """Starts the daemons, as docs/getting-started.md does."""
        build_programs()
        for name, work in (WORKS | LOCK_WORKS if self.setup.has_locks else WORKS).items():
            self.rules.expect(name, work, float("inf"))  # a rest counts only once the cluster has started
        if self.setup.store:
            self.setup.store.start()
        self._form(seconds_ago)

    def start(self, items: Items) -> None:
        """Starts the work."""
        first = self._running_host()
        self.run(first, "job", PAUSED_JOB, "--every=24h", "--now", "--", "true")
        self.edit(first, items)
        for host in self.hosts:
            self.run_programs(host)
        self.rules.expected = dict.fromkeys(self.rules.expected, time.time())
        self._watcher.start()
        self.recover()

    def _form(self, seconds_ago: int = 0) -> None:
        """Sets up new hosts with "init"."""
        first, *others = self.hosts = [RefereeHost() for _ in range(self.setup.hosts)]
        for host in self.hosts:
            host.set_past(seconds_ago)
        named = self.hosts[:2] if self.setup.can_split else self.hosts  # "init" makes voters of three or more
        options = ["--hosts=" + ",".join(it.ip for it in named)]
        if store := self.setup.store:
            store.connect(first)
            options = [*store.init_options(), f"--store-prefix=cluster-{first.name}/"]
        self.run(first, "init", f"--dir={first.folder}", f"--node-name={first.name}", *options)
        self._run_daemon(first)
        for host in others:
            self.join(host, first)

    def rebuild(self, snapshot: Path) -> None:
        """As docs/runbooks.md does after a disaster. The old hosts must be off."""
        with self._rules_lock:
            self.rules.expected = dict.fromkeys(self.rules.expected, float("inf"))
        (FOLDER / "confirmed").write_bytes(b"")  # see programs/primary.py
        self.added_rings = []  # the data would begin in one of these, which have neither voters nor the store
        self._form()
        self.run_once(self.hosts[-1], "snapshot", "restore", str(snapshot))
        for host in self.hosts:
            self.run_programs(host)

    def run_once(self, host: RefereeHost, *words: str) -> None:
        """For a command that waits for a leader by itself."""
        self.wait_out(lambda: "" if host.is_ready() else f"{host.name} isn't ready")
        began = time.monotonic()
        done = host.command(*words)
        if done.returncode:
            raise BrokenPromise(f'"{" ".join(words)}" on {host.name} exits with {done.returncode}: {done.stdout}')
        say(f"  after {time.monotonic() - began:.0f} s, {host.name} says: {done.stdout.splitlines()[0]}")

    def stop_watching(self) -> None:
        self._stopped.set()
        if self._watcher.is_alive():
            self._watcher.join()

    def join(self, host: RefereeHost, member: RefereeHost) -> None:
        if self.setup.store:
            self.setup.store.connect(host)
        token = self.run(member, "init", "--print-token", f"--dir={member.folder}")
        self.run(host, "init", "--join", f"--dir={host.folder}", f"--node-name={host.name}", typed=token)
        self._run_daemon(host)

    def _run_daemon(self, host: RefereeHost) -> None:
        host.has_own_clock = self.setup.has_own_clocks
        # All programs of all hosts share this machine, and a leader that stalls steps down. Linux shares processors between sessions
        # first, and systemd also gives a daemon one of its own.
        host.scheduling = ["setsid"] if self.setup.has_defaults else ["nice", "-n", "-5"]
        if self.setup.has_voters and not self.setup.has_defaults:
            host.set_patience(self.setup.patience)
        if self.setup.has_fallbacks:
            host.set_fallbacks([it.ip for it in self.hosts])
        if self.setup.has_locks:
            host.serve_locks()
        if self.setup.store and self.setup.has_one_endpoint:
            host.use_endpoint(self.member_of(host))
        for ring in self.added_rings:
            host.add_ring(ring)
        host.run_daemon()

    def member_of(self, host: RefereeHost) -> Host:
        """The member of the store that a host uses if it has only one endpoint."""
        members = self.setup.store.members if self.setup.store else []
        return members[int(host.ip.split(".")[-1]) % len(members)]

    def run_programs(self, host: RefereeHost) -> None:
        for name, command in (PROGRAMS | LOCK_CLIENTS if self.setup.has_locks else PROGRAMS).items():
            host.run_program(name, command)

    def edit(self, host: RefereeHost, items: Items) -> None:
        """Changes all that only an operator can bring back: the list, a pause, and a strong key."""
        self._edits += 1
        self.set_list(host, items)
        self._set_pause(host)
        if self.setup.has_locks:
            self._set_key(host)

    def _set_pause(self, host: RefereeHost) -> None:
        self.run(host, "jobs", PAUSED_JOB, "--pause" if self._edits % 2 else "--resume")

    def _set_key(self, host: RefereeHost) -> None:
        def refusal() -> str:
            status, answer = host.request("PUT", KEY, self._edits, timeout=30, prefix="")
            return "" if (status, answer) == (200, True) else f"status {status}: {answer}"

        self.repeat_while_refused(f"PUT {KEY} on {host.name}", refusal)

    def set_list(self, host: RefereeHost, items: Items) -> None:
        with self._rules_lock:
            for name in self.items.keys() - items.keys():
                self.rules.allow_rest(name)
            for name in items:
                self.rules.expect(name, Work(), float("inf"))
        rows: list[object] = [{"name": name, "url": data} if data else name for name, data in items.items()]
        options = []
        if self.setup.has_weights:
            self._weights = {name: self._chance.choice([1, 2, 5, 20]) for name in items}
            rows = [{"name": name, "url": data, "cost": self._weights[name]} for name, data in items.items()]
            options = [f"--join-delay={SETTINGS['joinDelay']}", f"--weight-column={SETTINGS['weightColumn']}"]
        self.run(host, "pool", "cameras", f"--items={host.write('cameras.json', json.dumps(rows))}", *options)
        self.items = items
        with self._rules_lock:
            self.rules.expected |= {name: min(self.rules.expected[name], time.time()) for name in items}

    def pause_pool(self, host: RefereeHost) -> None:
        self.let_items_rest()
        self.run(host, "pool", "cameras", "--pause")

    @contextmanager
    def without_items(self) -> Iterator[None]:
        """Meanwhile nobody may work on an item, unless the hosts are split."""
        began = time.time()
        yield
        self.pause(2)  # for the journal
        working = [it for it in self.items if self.rules.progress[it].last_active > began]
        if working and not self.rules.splits.overlap(began - MERGE_TIME, time.time()):
            raise BrokenPromise("the pool is paused, but somebody has worked on " + ", ".join(working))

    def await_pause(self) -> None:
        def obstacle(host: RefereeHost) -> str:
            statuses = {it["status"] for it in host.get("/pools/cameras").get("items", [])}
            return "" if statuses == {"paused"} else f"on {host.name}, the items of the paused pool are {statuses}"

        self.wait_out(lambda: next(filter(None, map(obstacle, self.hosts)), ""))

    def run(self, host: RefereeHost, *words: str, typed: str = "") -> str:
        """Repeats a refused command, as an operator would. Most commands fail while there is no leader."""
        output = ""

        def refusal() -> str:
            nonlocal output
            done = host.command(*words, typed=typed)
            output = done.stdout
            return f"exit code {done.returncode}: {output}" if done.returncode else ""

        self.repeat_while_refused(f"{' '.join(words)} on {host.name}", refusal)
        return output

    def repeat_while_refused(self, what: str, attempt: Callable[[], str]) -> None:
        """attempt() returns its error, if any. Only the refusals that referee_errors.py names for the first word of "what" are repeated."""
        is_reported = False

        def obstacle() -> str:
            nonlocal is_reported
            if not (error := attempt()):
                return ""
            if not (refusal := passing_refusal(what.split()[0], error)):
                raise BrokenPromise(f"{what} fails, and referee_errors.py names no such refusal: {error}")
            if not is_reported:
                is_reported = True
                self._report_repeat(f"{what}: {refusal}")
            return f"{what} fails with {error}"

        self.wait_out(obstacle)

    def _report_repeat(self, text: str) -> None:
        self.repeats += 1
        say(f"  repeats {text}")
        if folder := os.environ.get("TEST_REPORT"):
            with open(Path(folder, "repeats"), "a") as report:
                report.write(f"referee: {text}\n")

    def wait_out(self, obstacle: Callable[[], str]) -> None:
        """Waits until obstacle() names nothing."""
        began, said = time.monotonic(), 0.0
        while found := obstacle():
            waited = time.monotonic() - began
            if waited > MAX_WAIT:
                raise BrokenPromise(f"after {MAX_WAIT} s, {found}")
            if waited > said + 45:
                said = waited
                say(f"  has waited {waited:.0f} s: {found[:200]}")
            self.pause(1)
        self.pause(0)  # raises the violations that were found meanwhile

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)
        if broken := [*self.rules.violations, *(it for host in self.hosts for it in host.own_exits())]:
            raise BrokenPromise("\n".join(broken))

    def freeze(self, stop: Callable[[], set[int]]) -> None:
        """stop() freezes processes, and returns their IDs. repair() lets them continue."""
        with self._rules_lock:
            began = time.time()
            self.rules.frozen(stop(), began)

    def freeze_work(self) -> None:
        """The commands of "work" ignore SIGTERM. While it is frozen, only their watchdogs' SIGKILL keeps them from meeting their successors."""
        commands: list[Line] = []

        def no_command() -> str:
            applications = {it.pid for host in self.hosts for it in host.processes.values()}
            tasks = filter(None, map(self.holder, self.items))
            commands[:] = [it for it in tasks if it.pid not in applications and Path(f"/proc/{it.pid}").exists()]
            return "" if commands else '"work" has no item'

        self.wait_out(no_command)
        task = commands[0]
        say(f"  freezes work on {task.host}, which has {task.work}")
        next(it for it in self.hosts if it.name == task.host).processes["work"].send_signal(signal.SIGSTOP)
        self.wait_out(lambda: f"{task.work} stays with {task}" if self.holder(task.work) == task and not self._is_blamed(task.work) else "")

    def split(self) -> None:
        """Until the cluster has recovered, the hosts may not know what the other does. With voters or a store that excuses nothing."""
        if self.setup.can_split:
            with self._rules_lock:
                self.rules.splits.add(time.time())

    def delay_workers(self) -> None:
        """After this blackout the pool may be unknown, so recover() starts the workers that need it once the list is back."""
        for host in self.hosts:
            host.starts_workers = False

    def lose_most_disks(self) -> None:
        """That exceeds the guarantee. Until the cluster has recovered, anything may be lost if a warning says so."""
        self._outvoted = self.hosts
        self.delay_workers()
        self._lose_jobs_and_keys()

    def expect_restore(self, absent: Collection[RefereeHost]) -> None:
        """Until the cluster has recovered, locks may go back, and so may jobs if a host is absent. Lists may not, and a daemon must warn."""
        self._outvoted = absent
        self._was_restored = True
        if not absent and not any(it.needs_start("daemon") for it in self.hosts):
            self._lose_keys()
        else:
            self._lose_jobs_and_keys()

    def let_items_rest(self) -> None:
        """Until the referee has set the list again, or the cluster has recovered."""
        with self._rules_lock:
            self.rules.expected |= dict.fromkeys(self.items, float("inf"))

    def _lose_jobs_and_keys(self) -> None:
        self.rules.without_jobs.add(time.time())
        self._lose_keys()

    def _lose_keys(self) -> None:
        (FOLDER / "confirmed").write_bytes(b"")  # see programs/primary.py

    @contextmanager
    def without_rests(self) -> Iterator[None]:
        steady = [it for it in self.rules.expected if not self._is_blamed(it)]
        with self._rules_lock:
            self.rules.steady = dict.fromkeys(steady, time.time())
        yield
        with self._rules_lock:
            self.rules.steady = {}

    @contextmanager
    def undisturbed(self) -> Iterator[None]:
        """Meanwhile the leader must stay, and each holder of an election, an item or a service must go on with its task."""

        def epochs() -> dict[str, object]:
            tasks = {work: self.holder(work) for work in ("billing", "web", "scheduler", *self.items) if not self._is_blamed(work)}
            leader = self.hosts[0].get("/rings/default/leader").get("epoch")
            return {"the leader": leader} | {work: task and task.epoch for work, task in tasks.items()}

        self.pause(Work().lease)  # items may still be moving after the last event
        before = epochs()
        with self.without_rests():
            yield
        if changed := [name for name, epoch in epochs().items() if before.get(name, epoch) != epoch]:
            raise BrokenPromise("no host has failed, but these have a new epoch: " + ", ".join(changed))

    @contextmanager
    def with_one_leader(self) -> Iterator[None]:
        """Meanwhile no daemon may answer /leader with 200 between two such answers of another, unless the hosts can split."""
        stopped = threading.Event()

        def watch() -> None:
            while not self.setup.can_split and not stopped.wait(0.1):
                leading = [it for it in self.hosts if it.leads()]
                if len(leading) > 1 and leading[0].leads():
                    self.rules.violations.append(f"{leading[0].name} and {leading[1].name} both answer /leader with 200")

        with ThreadPoolExecutor(1) as thread:
            watching = thread.submit(watch)
            try:
                yield
            finally:
                stopped.set()
        watching.result()
        self.pause(0)

    def repair(self) -> None:
        for host in [*(self.setup.store.members if self.setup.store else []), *self.hosts]:
            host.repair()
        with self._rules_lock:
            self.rules.thawed(time.time())

    def holder(self, work: str) -> Line | None:
        return self.rules.progress[work].latest

    def leading_host(self) -> RefereeHost:
        """The host whose daemon has led last."""
        latest = self.holder("lead")
        return next((host for host in self.hosts if latest and host.name == latest.host), self.hosts[0])

    def await_work(self, elsewhere: dict[str, Host] | None = None) -> None:
        """All work must go on, whatever is down, and some of it on another host than the one that "elsewhere" names.
        The last steps of tasks that are being stopped don't count."""
        since = time.time() + STOP_TIME
        self.wait_out(lambda: self._resting(since) or self._staying(elsewhere or {}))

    def _staying(self, elsewhere: dict[str, Host]) -> str:
        holders = {work: task.host for work in elsewhere if (task := self.holder(work)) and not self._is_blamed(work)}
        return ", ".join(f"{work} stays on {name}" for work, name in holders.items() if name == elsewhere[work].name)

    def recover(self) -> None:
        """Ends all faults. Then all work must go on, nothing may be lost in silence, and all daemons must be healthy."""
        self.repair()
        if self.setup.store:
            self.wait_out(self.setup.store.fault)
        if not all(host.starts_workers for host in self.hosts):
            self.wait_out(lambda: self._follow_warnings() or next(filter(None, map(self._lost_list, self.hosts)), ""))
            for host in self.hosts:
                host.starts_workers = True
                host.boot()
        since = time.time()
        self.wait_out(lambda: self._follow_warnings() or self._resting(since) or next(filter(None, map(self._fault_of, self.hosts)), ""))
        check_logs()
        self.damaged, self._outvoted, self._was_restored, self._losses = {}, (), False, ""
        with self._rules_lock:
            now = time.time()
            self.rules.expected = {name: min(since, now) for name, since in self.rules.expected.items()}
            was_split = self.rules.splits.overlap(now, now)
            for periods in (self.rules.splits, self.rules.without_due_times, self.rules.without_jobs):
                periods.end(now)
        if was_split:
            self.pause(MERGE_TIME + 2)  # so that all rules hold again before the next event

    def _follow_warnings(self) -> str:
        """Does the operator's part for a restore, and for files that a daemon has set aside. Returns the warning that is missing, if any."""
        silent = []
        for host in self.hosts:
            for file in sorted(host.data.iterdir()):
                if KEPT_FILE.fullmatch(file.name) and not self._take_away(host, file):
                    silent.append(file)
            if self._was_restored:
                self._end_restore_warning(host)
            if self._losses and host.is_ready():
                self._redo_edits(host)
        if self._was_restored and RESTORE not in self._losses:
            return "no warning names " + RESTORE
        silent += [file for file, is_due in self.damaged.items() if is_due]
        return "no warning names " + ", ".join(str(it.relative_to(FOLDER)) for it in silent) if silent else ""

    def _end_restore_warning(self, host: RefereeHost) -> None:
        """Without a restore the referee leaves such a warning alone, so that a false one fails the run."""
        for warning in self.warnings_of(host):
            if "restore" in warning["what"] and self.setup.store and self.setup.store.end_warning(warning.get("action") or ""):
                say(f"  ends the warning of {host.name}: {warning['what']}")
                self._losses += RESTORE

    def _take_away(self, host: RefereeHost, file: Path) -> bool:
        """Only if a warning names the file."""
        table, kind = KEPT_FILE.findall(file.name)[0]
        table = table.removesuffix(".log")  # a snapshot and its log are set aside together
        is_explained = {"damaged": host.data / table in self.damaged, "replaced": host in self._outvoted, "undone": self.setup.can_split}
        if not is_explained[kind]:
            raise BrokenPromise(f"{host.name} has set aside {file.name}, which no fault explains")
        warnings = " ".join(text for text in map(json.dumps, self.warnings_of(host)) if file.name in text)
        if warnings:
            say(f"  takes away {file.name}, of which {host.name} warns")
            shutil.move(file, host.folder / file.name)
            if kind == "damaged":
                self.damaged[host.data / table] = False
            else:
                self._losses += warnings
        return bool(warnings)

    def _redo_edits(self, host: RefereeHost) -> None:
        """Only those that a warning has named, or whose whole table was replaced. A restore excuses no list or pause."""
        if re.search(r"cameras|pools\.replaced", self._losses) and self._lost_list(host):
            self.set_list(host, self.items)
        if re.search(rf"{PAUSED_JOB}|(jobs|job-table)\.replaced", self._losses) and self._lost_pause(host):
            host.command("job", PAUSED_JOB, "--every=24h", "--now", "--", "true")
            self._set_pause(host)
        if re.search(rf"strong-locks\.replaced|{RESTORE}", self._losses) and self._lost_key(host):
            self._set_key(host)
        if "strong-locks.replaced" in self._losses:
            self.full_keys = 0
        if "pools.replaced" in self._losses:
            self.full_pools = {pool: count for pool, count in self.full_pools.items() if host.request("GET", f"/pools/{pool}/items/1")[0] != 404}

    @contextmanager
    def with_alarms_of(self, event: str) -> Iterator[None]:
        """The daemons must report what the event has caused, and nothing else."""
        with self._rules_lock:
            self._raised, self._fresh = set(), set()
        yield
        with self._rules_lock:
            say(f"  has raised: {' '.join(sorted(self._fresh)) or 'nothing'}")
            given = Circumstances(bool(self.setup.store), self.setup.can_split, self.setup.patience > 1)
            if wrong := wrong_alarms(event, self._raised, self._fresh, given):
                raise BrokenPromise("\n".join([*wrong, "problems.log has the texts, and alarms.txt the rules"]))

    def warnings_of(self, host: RefereeHost) -> list[Any]:
        return self._note(host, warnings_in(host.get("/health")))

    def _note(self, host: RefereeHost, warnings: list[Any]) -> list[Any]:
        with self._rules_lock:
            self._raised.update(it["code"] for it in warnings)
            self._fresh.update(it["code"] for it in warnings if not self._is_lasting(it["what"]))
            if not explains_crashing(host.deaths, host.has_own_clock):
                self._fresh.update(it["code"] for it in warnings if it["code"] == "daemon_crashing")
        return warnings

    @staticmethod
    def _is_lasting(what: str) -> bool:
        return bool(LASTING.search(what)) or "failing item" in what

    def problems(self) -> list[str]:
        return [f"{host.name}: {problem}" for host in self.hosts for problem in problems_in(host.get("/health"))]

    def _resting(self, since: float) -> str:
        with self._rules_lock:
            resting = self.rules.resting(since)
        resting = [it for it in resting if not self._is_blamed(it)]
        return "nobody works on " + ", ".join(resting) if resting else ""

    def _is_blamed(self, item: str) -> bool:
        """An item that has been at several crashes is paused, for up to an hour (docs/pools-reference.md)."""
        return item in self.items and "crash" in (self._running_host().get(f"/pools/cameras/items/{item}").get("reason") or "")

    def _running_host(self) -> RefereeHost:
        return next((host for host in self.hosts if host.processes["daemon"].poll() is None), self.hosts[0])

    def _fault_of(self, host: RefereeHost) -> str:
        health = host.get("/health")
        problems = [it for it in problems_in(health) if not ("failing item" in it and any(map(self._is_blamed, self.items)))]
        if not health or problems:
            return f"{host.name} isn't healthy: {problems or 'no answer'}"
        fault = self._lost_list(host) or self._lost_ballast(host) or self._lost_pause(host) or self._lost_key(host)
        fault = fault or self._returned(host) or self._lost_run(host) or self._lost_due_time() or self._absent_program(host)
        return fault and f"on {host.name}, {fault}"

    def _returned(self, host: RefereeHost) -> str:
        statuses = {path: host.request("GET", path, prefix="")[0] for path in self.deleted}
        return ", ".join(f"the deleted {path} has status {status}" for path, status in statuses.items() if status != 404)

    def _lost_list(self, host: RefereeHost) -> str:
        pool = host.get("/pools/cameras")
        items = pool.get("items", [])
        weights = {it["item"]: it.get("weight") for it in items}
        if self.setup.has_weights and (pool.get("settings"), weights) != (SETTINGS, self._weights):
            return f"the pool cameras has the settings {pool.get('settings')}, and the weights {weights} instead of {self._weights}"
        shown = {it["item"]: json.loads(it["data"])["url"] if it.get("data") else "" for it in items}
        return f"the pool cameras has {shown} instead of {self.items}" if shown != self.items else ""

    def _lost_pause(self, host: RefereeHost) -> str:
        shown, wanted = host.get(f"/jobs/{PAUSED_JOB}").get("status", "missing"), "paused" if self._edits % 2 else "healthy"
        return f"the job {PAUSED_JOB} is {shown} instead of {wanted}" if shown != wanted else ""

    def _lost_key(self, host: RefereeHost) -> str:
        if not self.setup.has_locks:
            return ""
        status, entries = host.request("GET", KEY, prefix="")
        shown = b64decode(entries[0]["Value"]).decode(errors="replace") if status == 200 else f"status {status}"
        return f"{KEY} has {shown} instead of {self._edits}" if shown != str(self._edits) else ""

    def _lost_ballast(self, host: RefereeHost) -> str:
        for pool, count in self.full_pools.items():
            if not host.get(f"/pools/{pool}/items/{count - 1}"):
                return f"the pool {pool} lacks its last item"
        if self.full_keys and len(host.request("GET", f"/v1/kv/{BALLAST}/?keys", timeout=30, prefix="")[1]) != self.full_keys:
            return f"the locks don't have their {self.full_keys} keys of ballast"
        return ""

    def _lost_run(self, host: RefereeHost) -> str:
        for job in JOBS:
            latest = self.holder(job)
            runs = host.get(f"/jobs/{job}").get("runs", [])
            if not latest or not any(run["host"] == latest.host and latest.epoch in (0, run["epoch"]) for run in runs):
                return f"the job {job} lacks its latest run, that of {latest}"
        return ""

    def _lost_due_time(self) -> str:
        with self._rules_lock:
            lost = [time.strftime("%T", time.localtime(due)) for due in self.rules.unexplained("report")]
        return f"the job report has neither a run nor a skip for {', '.join(lost)}" if lost else ""

    def _absent_program(self, host: RefereeHost) -> str:
        """Each program must take part again, or later faults would meet fewer and fewer."""
        for path, field, per_host in (("/pools/cameras", "workers", 5), ("/elections/billing", "candidates", 4), ("/elections/web", "candidates", 3)):
            members = host.get(path).get(field, [])
            if len(members) != per_host * len(self.hosts):
                return f"{path} has {len(members)} {field}: {members}"
        return ""

    def _watch(self) -> None:
        try:
            with open(FOLDER / "journal") as journal, open(FOLDER / "problems.log", "w", buffering=1) as log:
                unfinished = ""
                logged: list[str] = []
                while not self._stopped.wait(1):
                    asked = time.time()
                    hosts = list(self.hosts)
                    answers = {host.name: host.request("GET", "/health", timeout=1) for host in hosts}
                    problems = [
                        f"{name}: {problem}"
                        for name, (status, body) in answers.items()
                        for problem in (problems_in(body) if status in (0, 200) else [body.get("detail", status)])
                    ]
                    print(*(f"{time.strftime('%T')} {it}\n" for it in problems if it not in logged), sep="", end="", file=log)
                    logged = problems
                    for host, (status, body) in zip(hosts, answers.values(), strict=True):
                        self._note(host, warnings_in(body) if status == 200 else [])
                    # A full table keeps only the last two runs, so the history must be read all the time.
                    reports = [host.request("GET", "/jobs/report", timeout=1)[1] for host in self.hosts if answers.get(host.name, [0])[0]]
                    with self._rules_lock:
                        for first, last in (it for report in reports for it in due_times_in(report)):
                            if last - first < DAY:  # a wrong clock may miss millions
                                self.rules.shown("report", first, last)
                        now = time.time()
                        if self.setup.can_split and now - asked > 1 and not all(status for status, _ in answers.values()):
                            self.rules.splits.add(asked, now)  # a daemon stands still, so the other may take it for dead
                        *lines, unfinished = (unfinished + journal.read()).split("\n")
                        for line in lines:
                            self.rules.read(Line.parse(line))
                        self.rules.health(any(status for status, _ in answers.values()) and not problems, now)
        finally:
            self.rules.violations.append("the referee has stopped watching")


def check_logs() -> None:
    """Also those of hosts that were replaced."""
    for log in sorted(FOLDER.glob("*/daemon.log")):
        if record := next(unexpected_exceptions(log.read_text(errors="replace")), ""):
            raise BrokenPromise(f"the daemon of {log.parent.name} has logged an exception:\n{record}")


def warnings_in(health: Any) -> list[Any]:
    parts = [health.get("node", {}), *health.get("rings", [])]
    return [problem for part in parts for problem in part.get("problems", []) if problem["level"] in ("warning", "critical")]


def problems_in(health: Any) -> list[str]:
    """What "status" warns of, without the LASTING warnings."""
    return [it["what"] for it in warnings_in(health) if not LASTING.search(it["what"])]


def due_times_in(job: Any) -> list[tuple[float, float]]:
    """The first and the last due time of each of a job's runs and skips."""
    runs = [(run["dueAt"], run["dueAt"]) for run in job.get("runs", []) if run.get("dueAt") and not run["unstarted"]]
    skips = [(skip["firstDueAt"], skip["lastDueAt"]) for skip in job.get("skips", []) if skip.get("firstDueAt")]
    return [(datetime.fromisoformat(first).timestamp(), datetime.fromisoformat(last).timestamp()) for first, last in runs + skips]
