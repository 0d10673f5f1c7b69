"""Hosts in network namespaces, joined by a switch in the namespace of the test. See the script "run"."""

import atexit
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from waiting import until

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = str(ROOT / "scripts/ring-daemon")
SWITCH = "10.99.0.254"
FOLDER = Path(tempfile.mkdtemp(prefix="ring-hosts-"))
failures: list[str] = []


def begin(*programs: str, own_clocks: bool = True) -> None:
    if os.getppid() != 1:
        sys.exit("start this with scripts/dev/hosts/run")
    if missing := [name for name in ("ip", "nft", *(["faketime"] if own_clocks else []), *programs) if not shutil.which(name)]:
        sys.exit("install these programs first: " + ", ".join(missing))
    FOLDER.chmod(0o755)
    atexit.register(print, "logs:", FOLDER)
    shell("mount -t tmpfs shm /dev/shm")  # libfaketime names its files after process IDs, which a test beside this one has too
    shell(f"ip link set lo up; ip link add switch up address 02:00:00:00:00:01 type bridge; ip address add {SWITCH}/24 dev switch")


def check(good: object, what: str) -> None:
    print("ok    " if good else "FAILED", what)
    if not good:
        failures.append(what)


def end() -> None:
    sys.exit(1 if failures else 0)


def shell(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True)


def now() -> float:
    """The clock of /proc/uptime, which all hosts share."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Host:
    """Has its own network, clock and small disk. The test can always reach it."""

    count = 0

    def __init__(self, disk: str = "4m", prefix: str = "h") -> None:
        Host.count += 1
        self.name = f"{prefix}{Host.count}"
        self.ip = f"10.99.0.{Host.count}"
        self.folder = FOLDER / self.name
        self.data = self.folder / "data"
        self.data.mkdir(parents=True)
        self.network = self.write("network", "")
        self.commands: dict[str, list[str]] = {}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._link: subprocess.Popen[bytes] | None = None
        self._tracer: subprocess.Popen[bytes] | None = None
        shell(f"mount -t tmpfs -o size={disk} disk {self.data}; unshare --net={self.network} true")
        shell(f"ip link add {self.name} up master switch type veth peer name eth0 netns {self.network}")
        self.run("sh", "-ec", f"ip link set lo up; ip link set eth0 up; ip address add {self.ip}/24 dev eth0")
        self.set_clock(0)

    def write(self, name: str, text: str) -> Path:
        (self.folder / "new").write_text(text)
        return (self.folder / "new").replace(self.folder / name)

    def run(self, *command: str) -> str:
        return subprocess.check_output(["nsenter", f"--net={self.network}", *command], text=True, timeout=180)

    def start(self, name: str, *command: str) -> None:
        """Also starts it at each boot."""
        self.commands[name] = ["nsenter", f"--net={self.network}", *command]
        self.boot()

    def start_daemon(self, seeds: list[Host], config: dict[str, Any], own_clock: bool = False) -> None:
        common = {
            "node_name": self.name,
            "server": {"http_listen_address": "0.0.0.0", "allow_insecure": True},
            "memberlist": {"bind_addr": self.ip, "allow_insecure": True, "join_members": [f"{it.ip}:7946" for it in seeds]},
        }
        file = self.write("ring.yaml", json.dumps(common | config))
        self.start("daemon", *(self.own_clock() if own_clock else []), PROGRAM, "run", f"--config.file={file}")

    def own_clock(self) -> list[str]:
        """Before a command: it follows set_clock."""
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        options = [f"TIMESTAMP_FILE={self.folder}/clock", "CACHE_DURATION=1", "DONT_FAKE_MONOTONIC=1", "FORCE_MONOTONIC_FIX=0"]
        return ["env", f"LD_PRELOAD={library}", "NO_FAKE_STAT=1", "FAKE_UTIME=0", *("FAKETIME_" + it for it in options)]

    def set_clock(self, seconds_ahead: int) -> None:
        self.write("clock", f"{seconds_ahead:+}\n")

    def boot(self) -> None:
        for name, command in self.commands.items():
            if self.needs_start(name):
                with open(self.folder / f"{name}.log", "ab") as log:
                    self.processes[name] = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def needs_start(self, name: str) -> bool:
        return name not in self.processes or self.processes[name].poll() is not None

    def stop(self, name: str, how: int = signal.SIGKILL) -> None:
        self.processes[name].send_signal(how)
        self.processes[name].wait(60)

    def signal_all(self, number: int) -> set[int]:
        """Returns the IDs of the processes. It looks again until it finds no new one, because they may be starting others."""
        signalled: set[int] = set()
        while found := self.process_ids() - signalled:
            signalled |= found
            for pid in found:
                with suppress(ProcessLookupError):
                    os.kill(pid, number)
        return signalled

    def process_ids(self) -> set[int]:
        found = set()
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                if (process / "ns/net").samefile(self.network):
                    found.add(int(process.name))
        return found

    def drop(self, packets: str) -> None:
        """Drops arriving packets that match a rule of nftables."""
        self.run("nft", f"table ip cut {{ chain in {{ type filter hook input priority 0; iif eth0 ip saddr != {SWITCH} {packets} drop; }}; }}")

    def unplug(self) -> None:
        self.drop("")
        self.run("nft", f"table ip cut {{ chain out {{ type filter hook postrouting priority 0; oif eth0 ip daddr != {SWITCH} drop; }}; }}")

    def slow_link(self, round_trip_ms: float, mbit: float = 100, loss: float = 0) -> None:
        """Puts such a link between this host and the switch, until repair(). Needs /dev/net/tun."""
        shell(f"ip link add far-{self.name} up type bridge")
        program = [sys.executable, str(ROOT / "scripts/dev/hosts/link.py"), "switch", f"far-{self.name}"]
        # Its priority keeps other work on the machine from passing for distance.
        self._link = subprocess.Popen(["nice", "-n", "-15", *program, *map(str, (round_trip_ms, mbit, loss))], stdout=subprocess.PIPE)
        if not (self._link.stdout and self._link.stdout.readline()):
            sys.exit("This machine can't make a slow link")
        shell(f"ip link set {self.name} master far-{self.name}")

    def power_off(self) -> None:
        self.unplug()
        self.signal_all(signal.SIGKILL)
        for process in self.processes.values():
            process.wait(60)

    def fill_disk(self) -> None:
        with suppress(OSError), open(self.data / "ballast", "ab", buffering=0) as ballast:
            while True:
                ballast.write(bytes(1 << 20))

    def hang_disk(self, program: str, thread: str = "") -> None:
        """Until repair(), no sync of the program returns. Tracing slows it down, so name the thread that syncs if there is only one."""
        pid = self.processes[program].pid
        threads = [it.parent.name for it in Path(f"/proc/{pid}/task").glob("*/comm") if thread and it.read_text().strip() == thread]
        traced = ["-p", threads[0]] if thread else ["-f", "-p", str(pid)]
        calls = "fsync,fdatasync"
        self._tracer = subprocess.Popen(["strace", "-qq", "-o", "/dev/null", *traced, "-e", f"trace={calls}", "-e", f"inject={calls}:delay_enter=1000s"])
        status = Path(f"/proc/{pid}/task/{traced[-1]}/status")
        until("strace has attached", lambda: "TracerPid:\t0" not in status.read_text())

    def repair(self) -> None:
        if self._tracer:
            self._tracer.kill()
            self._tracer.wait(60)
            self._tracer = None
        self.run("nft", "flush ruleset")
        if self._link:
            shell(f"ip link set {self.name} master switch")
            self._link.kill()
            self._link.communicate()
            self._link = None
            shell(f"ip link delete far-{self.name}")
        (self.data / "ballast").unlink(missing_ok=True)
        self.signal_all(signal.SIGCONT)
        self.boot()

    def ask(self, path: str, method: str = "GET", port: int = 7980, timeout: float = 5) -> tuple[int, str]:
        """Status and body; 0 without an answer."""
        connection = http.client.HTTPConnection(self.ip, port, timeout=timeout)
        try:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()


def leader(hosts: list[Host]) -> Host:
    """Waits until all are ready, and one leads."""
    leading: list[Host] = []

    def settled() -> bool:
        leading[:] = [host for host in hosts if host.ask("/leader")[0] == 200]
        return len(leading) == 1 and all(host.ask("/ready")[0] == 200 for host in hosts)

    until("one leader", settled)
    return leading[0]
