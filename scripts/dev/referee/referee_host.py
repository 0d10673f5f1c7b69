"""A host of the referee: a daemon that "init" has set up, and the programs that work with it."""

import ctypes
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any

from network import FOLDER, PROGRAM, ROOT, Host
from referee_errors import OLDER_RELEASE, THIS_BUILD

SOURCES = ROOT / "scripts/dev/referee/programs"
BUILT = FOLDER / "programs"
TASK = str(BUILT / "task")
CLASS_PATH = ":".join(map(str, [BUILT, *(jar for name in ("ring-*", "protobuf-*") for jar in (ROOT / "ring-daemon/target/lib").glob(name))]))
CRON = 'while sleep $((10 - $(date +%s) % 10)); do "$0" job backup --every=10s -- sh -c \'exec "$0" backup "$JOB_EPOCH" "$1"\' "$1" "$(date +%s%3N)"; done'

PROGRAMS = {
    "java": ["java", "-Xmx32m", "-XX:-UsePerfData", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", CLASS_PATH, "App"],
    "python": ["env", f"PYTHONPATH={ROOT}/clients/python", "python3", "-B", str(SOURCES / "app.py")],
    "go": [TASK],
    "node": ["node", str(SOURCES / "app.mjs")],
    "work": [PROGRAM, "work", "cameras", "--", "sh", "-c", 'exec "$0" "$POOL_ITEM" "$POOL_EPOCH"', TASK],
    "service": [PROGRAM, "job", "scheduler", "--", "su", "nobody", "-s", "/bin/sh", "-c", f'exec {TASK} scheduler "$JOB_EPOCH"'],
    "lead": [PROGRAM, "lead", "default", "--", "sh", "-c", 'exec "$0" lead "$LEADER_EPOCH"', TASK],
    "cron": ["sh", "-c", CRON, PROGRAM, TASK],
}
# "consul lock" ends when it loses its lock. Its command stops at once, as the manual asks.
CONSUL_LOCK = """export CONSUL_HTTP_ADDR=127.0.0.1:7980 CONSUL_HTTP_TOKEN_FILE=$RING_DAEMON_TOKEN_FILE
while sleep 1; do "$REFEREE_CONSUL" lock -shell=false referee/lock sh -c '"$0" consul 0 & trap "kill -9 $!" TERM; wait' "$0"; done"""
WORKERS = ("go", "work")  # those that exit if their pool is unknown at their start
CROWD = ["python3", "-B", str(SOURCES / "crowd.py")]
TABLES = ("jobs", "job-table", "pools", "elections", "large-pools", "pool-pieces", "strong-locks")
LOCK_CLIENTS = {
    "consul": ["sh", "-c", CONSUL_LOCK, TASK],
    "patroni": ["sh", "-c", 'exec "$REFEREE_PATRONI/bin/python" -B "$@"', "sh", str(SOURCES / "primary.py"), TASK],
}


def build_programs() -> None:
    os.umask(0)  # the service runs as another user
    (FOLDER / "locks").mkdir()
    (FOLDER / "journal").touch()
    subprocess.run(["go", "build", "-buildvcs=false", "-o", TASK], cwd=SOURCES / "go", check=True)
    subprocess.run(["javac", "-Xlint:all,-try,-classfile", "-Werror", "-cp", CLASS_PATH, "-d", BUILT, SOURCES / "App.java"], check=True)
    os.umask(0o022)


class RefereeHost(Host):
    def __init__(self) -> None:
        super().__init__(disk="128m")
        # Without a limit, the kernel takes any burst at once, and no connection ever has to wait.
        self.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "100mbit", "burst", "256k", "latency", "50ms")
        self.config = self.folder / "ring-daemon.yaml"
        self.launcher = PROGRAM
        self.commands_launcher = PROGRAM
        self.has_own_clock = False
        self.is_in_past = False  # then commands follow its clock, too
        self.scheduling: list[str] = []  # a command before that of the daemon
        self.starts_workers = True
        self.options_for_last_release: list[str] = []
        self.deaths: list[float] = []  # when the daemon was started after it had not stopped in order
        self._could_save_stop = True
        self._options: list[str] = []
        self._stopped: set[subprocess.Popen[bytes]] = set()  # by the referee
        # Only this thread enters the host's network, because "init" lets the daemon serve HTTP on loopback alone.
        self._inside = ThreadPoolExecutor(1, initializer=self._enter_network)

    def _enter_network(self) -> None:
        with open(self.network) as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), "setns")

    def _environment(self, role: str) -> list[str]:
        return ["env", f"RING_DAEMON_TOKEN_FILE={self.folder}/{role}.token", f"REFEREE_FOLDER={FOLDER}", f"REFEREE_HOST={self.name}"]

    def run_daemon(self) -> None:
        with open(self.folder / "daemon.log", "a") as log:
            log.write(THIS_BUILD if self.launcher == PROGRAM else OLDER_RELEASE)
        env = [*self.scheduling, *(self.own_clock() if self.has_own_clock else ["env"])]
        options = self._options + ([] if self.launcher == PROGRAM else self.options_for_last_release)
        self.start("daemon", *env, f"RUNTIME_DIRECTORY={self.folder}", self.launcher, "run", f"--config.file={self.config}", *options)

    def run_program(self, name: str, command: list[str]) -> None:
        self.start(name, *self._environment("worker"), "RING_DAEMON_WAIT=10m", *command)

    def needs_start(self, name: str) -> bool:
        """A process that has exited by itself isn't started again, so that own_exits() finds it."""
        if name in WORKERS and not self.starts_workers:
            return False
        return name not in self.processes or self.processes[name] in self._stopped

    def boot(self) -> None:
        last = self.processes.get("daemon")
        if last and self.needs_start("daemon") and not (last.returncode == 0 and self._could_save_stop):
            self.deaths.append(time.monotonic())
        super().boot()

    def stop(self, name: str, how: int = signal.SIGKILL) -> None:
        if name == "daemon":
            self._could_save_stop = not self._tracer and not (self.data / "ballast").exists()
        self._expect_exit(self.processes[name])
        super().stop(name, how)

    def kill_with_children(self, name: str) -> None:
        family = [self.processes[name].pid]
        for pid in family:
            family += [int(it) for children in Path(f"/proc/{pid}/task").glob("*/children") for it in children.read_text().split()]
        self.stop(name)
        for pid in family[1:]:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def power_off(self) -> None:
        self._expect_exit(*self.processes.values())
        super().power_off()

    def _expect_exit(self, *processes: subprocess.Popen[bytes]) -> None:
        self._stopped.update(it for it in processes if it.poll() is None)

    def own_exits(self) -> list[str]:
        """The programs that have exited although the referee didn't stop them."""
        ended = {name: it.returncode for name, it in self.processes.items() if it not in self._stopped and it.poll() is not None}
        return [f"{name} on {self.name} has exited with {code}" for name, code in ended.items()]

    def restart_daemon(self) -> None:
        """As "systemctl restart" does."""
        self.stop("daemon", signal.SIGUSR1)
        self.run_daemon()

    def add_ring(self, name: str) -> None:
        """At the top, where a tool that sorts keys would put "cache"."""
        self.config.write_text(self.config.read_text().replace("\nrings:\n", f"\nrings:\n  {name}: {{}}\n"))

    def set_patience(self, patience: int) -> None:
        self.config.write_text(self.config.read_text().replace("    leader_election:\n", f"    leader_election:\n      patience: {patience}\n"))

    def set_fallbacks(self, addresses: list[str]) -> None:
        urls = json.dumps([f"http://{address}:7980" for address in addresses])
        self._options += ["--set=server.http_listen_address=0.0.0.0", f"--set=pools.fallback_urls={urls}"]

    def use_endpoint(self, member: Host) -> None:
        self._options.append(f"--set=rings.default.kvstore.etcd.endpoints=[{member.ip}:2379]")

    def use_seeds(self, seeds: list[RefereeHost]) -> None:
        self._options += [f"--join={it.ip}:7946" for it in seeds]

    def replace_endpoint(self, old: Host, new: Host) -> None:
        self._options = [it.replace(f"{old.ip}:2379", f"{new.ip}:2379") for it in self._options]
        self.config.write_text(self.config.read_text().replace(f"{old.ip}:2379", f"{new.ip}:2379"))

    def serve_locks(self) -> None:
        self._options.append("--set=locks.enabled=true")

    def set_store_options(self, has_them: bool) -> None:
        for name in ("health_from_mesh", "jobs_as_entries"):
            option, without = f"    {name}: true\n", f"    {name}: false\n"
            self.config.write_text(self.config.read_text().replace(*((without, option) if has_them else (option, without))))

    def set_past(self, seconds: int) -> None:
        self.is_in_past = seconds > 0
        self.set_clock(-seconds)

    def is_ready(self) -> bool:
        return self.request("GET", "/ready", prefix="")[0] == 200

    def leads(self) -> bool:
        return self.request("GET", "/leader", prefix="")[0] == 200

    def table_files(self) -> list[Path]:
        return [file for table in TABLES if (file := self.data / f"default.{table}").exists()]

    def wipe_disk(self) -> None:
        for path in self.data.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()

    def command(self, *words: str, typed: str = "") -> subprocess.CompletedProcess[str]:
        """Runs ring-daemon as an operator."""
        clock = self.own_clock() if self.is_in_past else []
        line = ["nsenter", f"--net={self.network}", *clock, *self._environment("operator"), self.commands_launcher, *words]
        done = subprocess.run(line, input=typed, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        with open(self.folder / "commands.log", "a") as log:
            print("$ ring-daemon", *words, f"\n{done.stdout}exit code {done.returncode}", file=log)
        return done

    def send(self, method: str, path: str, body: bytes | None, timeout: float = 120, accept: str = "*/*") -> http.client.HTTPResponse:
        """Asks as an operator. The connection ends when the response is closed."""
        connection = http.client.HTTPConnection("127.0.0.1", 7980)
        with self._inside.submit(socket.socket).result() as connection.sock:
            headers = {"Authorization": "Bearer " + (self.folder / "operator.token").read_text().strip(), "Content-Type": "application/json"}
            connection.sock.settimeout(timeout)
            connection.sock.connect(("127.0.0.1", 7980))
            connection.request(method, path, body, headers | {"Accept": accept})
            return connection.getresponse()

    def request(self, method: str, path: str, body: object = None, timeout: float = 5, prefix: str = "/api/v1") -> tuple[int, Any]:
        """Asks the API. Returns status and JSON, or the text of an error; the status is 0 without an answer."""
        try:
            with self.send(method, prefix + path, None if body is None else json.dumps(body).encode(), timeout) as answer:
                text = answer.read()
        except (OSError, http.client.HTTPException):
            return 0, {}
        if text and "json" in answer.getheader("Content-Type", ""):
            return answer.status, json.loads(text)
        return answer.status, text.decode(errors="replace") if answer.status == 500 else {}

    def get(self, path: str) -> Any:
        """The JSON of a successful answer, or an empty object."""
        status, body = self.request("GET", path)
        return body if status == 200 else {}
