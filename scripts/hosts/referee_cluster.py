"""The referee's cluster: three voters with all kinds of work, and what must be true of them once the faults have ended."""

import json
import re
import threading
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any

from network import FOLDER
from referee_host import LOCK_CLIENTS, PROGRAMS, RefereeHost, build_programs
from referee_rules import STOP_TIME, Line, Rules, Work

# In seconds, for anything that must happen. With full tables on a busy machine, recovery can take most of it.
MAX_WAIT = 180
BALLAST = "ballast"
# The referee itself causes these for minutes, and they would excuse every rest: its ballast has no workers, a service that was lost
# twice counts as failing, and frozen leaders step down.
LASTING = re.compile(rf"{BALLAST}|^Jobs that are failing: scheduler\.$|^Leaders stepped down")
WORKS = {
    "billing": Work(),  # an election
    "web": Work(),  # the leader of a registered service
    "user-17": Work(),  # a key of that service
    "scheduler": Work(),  # job
    "lead": Work(lease=3, keeps_epoch=True),
    "backup": Work(period=10),  # job --every
    "report": Work(period=10, has_due_times=True),  # once
    "daily": Work(period=86400),  # once, in each application at its start
}
# A lock is free again after twice its TTL and its lock-delay.
LOCK_WORKS = {"consul": Work(lease=50), "patroni": Work(lease=30)}
JOBS = ("scheduler", "backup", "report", "daily")
Items = dict[str, str]  # the data of each item


def say(text: str) -> None:
    print(time.strftime("%T"), text)


class BrokenPromise(Exception):
    pass


class Cluster:
    def __init__(self, patience: int, has_fallbacks: bool, has_locks: bool) -> None:
        self.has_locks = has_locks
        self._patience = patience
        self._has_fallbacks = has_fallbacks
        self.hosts: list[RefereeHost] = []
        self.items: Items = {}
        self.added_rings: list[str] = []
        self.full_pools: dict[str, int] = {}  # how many items each pool of ballast has
        self.rules = Rules()
        self._rules_lock = threading.Lock()
        self._watcher = threading.Thread(target=self._watch)
        self._stopped = threading.Event()

    def start(self, items: Items) -> None:
        """As docs/getting-started.md does."""
        build_programs()
        for name, work in (WORKS | LOCK_WORKS if self.has_locks else WORKS).items():
            self.rules.expect(name, work, float("inf"))  # a rest counts only once the cluster has started
        first, *others = self.hosts = [RefereeHost() for _ in range(3)]
        self.run(first, "init", f"--dir={first.folder}", f"--node-name={first.name}", "--hosts=" + ",".join(it.ip for it in self.hosts))
        self._run_daemon(first)
        for host in others:
            self.join(host, first)
        self.set_list(first, items)
        for host in self.hosts:
            self.run_programs(host)
        self.rules.expected = dict.fromkeys(self.rules.expected, time.time())
        self._watcher.start()
        self.recover()

    def stop_watching(self) -> None:
        self._stopped.set()
        if self._watcher.is_alive():
            self._watcher.join()

    def join(self, host: RefereeHost, member: RefereeHost) -> None:
        token = self.run(member, "init", "--print-token", f"--dir={member.folder}")
        self.run(host, "init", "--join", f"--dir={host.folder}", f"--node-name={host.name}", typed=token)
        self._run_daemon(host)

    def _run_daemon(self, host: RefereeHost) -> None:
        host.set_patience(self._patience)
        if self._has_fallbacks:
            host.set_fallbacks([it.ip for it in self.hosts])
        if self.has_locks:
            host.serve_locks()
        for ring in self.added_rings:
            host.add_ring(ring)
        host.run_daemon()

    def run_programs(self, host: RefereeHost) -> None:
        for name, command in (PROGRAMS | LOCK_CLIENTS if self.has_locks else PROGRAMS).items():
            host.run_program(name, command)

    def set_list(self, host: RefereeHost, items: Items) -> None:
        with self._rules_lock:
            for name in self.items.keys() - items.keys():
                self.rules.allow_rest(name)
            for name in items:
                self.rules.expect(name, Work(), float("inf"))
        file = host.write("cameras.json", json.dumps([{"name": name, "url": data} if data else name for name, data in items.items()]))
        self.run(host, "pool", "cameras", f"--items={file}")
        self.items = items
        with self._rules_lock:
            self.rules.expected |= {name: min(self.rules.expected[name], time.time()) for name in items}

    def run(self, host: RefereeHost, *words: str, typed: str = "") -> str:
        """Repeats a refused command, as an operator would. Most commands fail while there is no leader."""
        output = ""

        def refusal() -> str:
            nonlocal output
            done = host.command(*words, typed=typed)
            output = done.stdout
            return f'"{" ".join(words)}" on {host.name} exits with {done.returncode}: {output}' if done.returncode else ""

        self.wait_out(refusal)
        return output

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

    def repair(self) -> None:
        for host in self.hosts:
            host.repair()
        with self._rules_lock:
            self.rules.thawed(time.time())

    def holder(self, work: str) -> Line | None:
        return self.rules.progress[work].latest

    def leading_host(self) -> RefereeHost:
        """The host whose daemon has led last."""
        latest = self.holder("lead")
        return next((host for host in self.hosts if latest and host.name == latest.host), self.hosts[0])

    def await_work(self) -> None:
        """All work must go on, whatever is down. The last steps of tasks that are being stopped don't count."""
        since = time.time() + STOP_TIME
        self.wait_out(lambda: self._resting(since))

    def recover(self) -> None:
        """Ends all faults. Then all work must go on, nothing may be lost, and all daemons must be healthy."""
        self.repair()
        since = time.time()
        self.wait_out(lambda: self._resting(since) or next(filter(None, map(self._fault_of, self.hosts)), ""))

    def problems(self) -> list[str]:
        return [f"{host.name}: {problem}" for host in self.hosts for problem in problems_in(host.get("/health"))]

    def _resting(self, since: float) -> str:
        with self._rules_lock:
            resting = self.rules.resting(since)
        resting = [it for it in resting if not self._is_blamed(it)]
        return "nobody works on " + ", ".join(resting) if resting else ""

    def _is_blamed(self, item: str) -> bool:
        """An item that has been at several crashes is paused, for up to an hour (docs/pools.md)."""
        return item in self.items and "crash" in (self._running_host().get(f"/pools/cameras/items/{item}").get("reason") or "")

    def _running_host(self) -> RefereeHost:
        return next((host for host in self.hosts if host.processes["daemon"].poll() is None), self.hosts[0])

    def _fault_of(self, host: RefereeHost) -> str:
        health = host.get("/health")
        problems = [it for it in problems_in(health) if not ("failing item" in it and any(map(self._is_blamed, self.items)))]
        if not health or problems:
            return f"{host.name} isn't healthy: {problems or 'no answer'}"
        fault = self._lost_list(host) or self._lost_run(host) or self._lost_due_time() or self._absent_program(host)
        return fault and f"on {host.name}, {fault}"

    def _lost_list(self, host: RefereeHost) -> str:
        items = host.get("/pools/cameras").get("items", [])
        shown = {it["item"]: json.loads(it["data"])["url"] if it.get("data") else "" for it in items}
        if shown != self.items:
            return f"the pool cameras has {shown} instead of {self.items}"
        for pool, count in self.full_pools.items():
            if not host.get(f"/pools/{pool}/items/{count - 1}"):
                return f"the pool {pool} lacks its last item"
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
        for path, field, per_host in (("/pools/cameras", "workers", 4), ("/elections/billing", "candidates", 3), ("/elections/web", "candidates", 3)):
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
                    answers = {host.name: host.request("GET", "/health", timeout=1) for host in self.hosts}
                    problems = [
                        f"{name}: {problem}"
                        for name, (status, body) in answers.items()
                        for problem in (problems_in(body) if status in (0, 200) else [body.get("detail", status)])
                    ]
                    print(*(f"{time.strftime('%T')} {it}\n" for it in problems if it not in logged), sep="", end="", file=log)
                    logged = problems
                    # A full table keeps only the last two runs, so the history must be read all the time.
                    reports = [host.request("GET", "/jobs/report", timeout=1)[1] for host in self.hosts if answers.get(host.name, [0])[0]]
                    with self._rules_lock:
                        for first, last in (it for report in reports for it in due_times_in(report)):
                            self.rules.shown("report", first, last)
                        now = time.time()
                        *lines, unfinished = (unfinished + journal.read()).split("\n")
                        for line in lines:
                            self.rules.read(Line.parse(line))
                        self.rules.health(any(status for status, _ in answers.values()) and not problems, now)
        finally:
            self.rules.violations.append("the referee has stopped watching")


def problems_in(health: Any) -> list[str]:
    """What "status" warns of, without the LASTING warnings."""
    parts = [health.get("node", {}), *health.get("rings", [])]
    warnings = [problem["what"] for part in parts for problem in part.get("problems", []) if problem["level"] in ("warning", "critical")]
    return [it for it in warnings if not LASTING.search(it)]


def due_times_in(job: Any) -> list[tuple[float, float]]:
    """The first and the last due time of each of a job's runs and skips."""
    runs = [(run["dueAt"], run["dueAt"]) for run in job.get("runs", []) if run.get("dueAt") and not run["unstarted"]]
    skips = [(skip["firstDueAt"], skip["lastDueAt"]) for skip in job.get("skips", []) if skip.get("firstDueAt")]
    return [(datetime.fromisoformat(first).timestamp(), datetime.fromisoformat(last).timestamp()) for first, last in runs + skips]
