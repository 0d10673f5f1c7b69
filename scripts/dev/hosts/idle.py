"""What six daemons that "init" has set up cost at rest, beside three servers and three agents of Consul. Then how soon the leading
daemon is replaced. Part of "scripts/bench idle"."""

import os
import signal
import statistics
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from network import PROGRAM, Host, begin
from referee_host import RefereeHost
from waiting import until

REST = 420  # seconds; until then Java compiles the daemons' code
MEASURED = 60
ROUNDS = 5


class Sample(NamedTuple):
    seconds: float  # of a processor
    mebibytes: float
    sent: int  # bytes, with headers


def sample(host: Host, program: str) -> Sample:
    fields = Path(f"/proc/{host.processes[program].pid}/stat").read_text().rpartition(")")[2].split()
    traffic = next(line for line in Path("/proc/net/dev").read_text().splitlines() if line.strip().startswith(host.name + ":"))
    ticks, pages = int(fields[11]) + int(fields[12]), int(fields[21])
    return Sample(ticks / os.sysconf("SC_CLK_TCK"), pages * os.sysconf("SC_PAGE_SIZE") / (1 << 20), int(traffic.partition(":")[2].split()[0]))


def start_daemons() -> list[RefereeHost]:
    first, *others = hosts = [RefereeHost() for _ in range(6)]
    first.command("init", f"--dir={first.folder}", f"--node-name={first.name}", "--hosts=" + ",".join(it.ip for it in hosts[:3])).check_returncode()
    first.run_daemon()
    token = first.command("init", "--print-token", f"--dir={first.folder}").stdout
    until("the first daemon answers", lambda: first.request("GET", "/health")[0] == 200)
    for host in others:
        host.command("init", "--join", f"--dir={host.folder}", f"--node-name={host.name}", typed=token).check_returncode()
        host.run_daemon()
    return hosts


def start_consul() -> list[Host]:
    program = os.environ["REFEREE_CONSUL"]
    hosts = [Host(disk="256m", prefix="consul") for _ in range(6)]
    for host in hosts:
        role = ["-server", "-bootstrap-expect=3"] if host in hosts[:3] else []
        options = [f"-node={host.name}", f"-bind={host.ip}", f"-client={host.ip}", f"-data-dir={host.data}", f"-retry-join={hosts[0].ip}"]
        host.start("consul", program, "agent", *role, *options, "-hcl=disable_update_check = true")
    return hosts


def leader_of(hosts: list[RefereeHost]) -> RefereeHost:
    until("all are ready, and one leads", lambda: all(it.is_ready() for it in hosts) and any(it.leads() for it in hosts))
    return next(it for it in hosts if it.leads())


def measure_rest(daemons: list[RefereeHost], consul: list[Host]) -> None:
    leader_of(daemons)
    time.sleep(REST)
    leading = leader_of(daemons)
    address = consul[0].ask("/v1/status/leader", port=8500)[1]
    consul_leader = next(it for it in consul if f'"{it.ip}:' in address)
    rows: dict[str, tuple[str, list[Host]]] = {
        "ring-daemon, the leader": ("daemon", [leading]),
        "ring-daemon, another voter": ("daemon", [it for it in daemons[:3] if it is not leading]),
        "ring-daemon, without a vote": ("daemon", [it for it in daemons[3:] if it is not leading]),
        "Consul, the leader": ("consul", [consul_leader]),
        "Consul, another server": ("consul", [it for it in consul[:3] if it is not consul_leader]),
        "Consul, an agent": ("consul", consul[3:]),
    }
    before = {host: sample(host, program) for program, hosts in rows.values() for host in hosts}
    time.sleep(MEASURED)
    print(f"{'':30}{'% of a core':>12}{'resident MiB':>14}{'bytes/s':>10}")
    for title, (program, hosts) in rows.items():
        pairs = [(before[it], sample(it, program)) for it in hosts]
        share = statistics.mean(100 * (last.seconds - first.seconds) / MEASURED for first, last in pairs)
        sent = statistics.mean((last.sent - first.sent) / MEASURED for first, last in pairs)
        print(f"{title:30}{share:12.2f}{statistics.mean(last.mebibytes for _, last in pairs):14.0f}{sent:10.0f}")


def takeover(daemons: list[RefereeHost], fault: Callable[[RefereeHost], object]) -> float:
    leading = leader_of(daemons)
    began = time.monotonic()
    fault(leading)
    until("another leads", lambda: any(it.leads() for it in daemons if it is not leading), pause=0.02)
    took = time.monotonic() - began
    leading.stop("daemon")
    leading.repair()
    leader_of(daemons)
    time.sleep(10)  # a voter that has just started grants nothing
    return took


def main() -> None:
    begin("tc", own_clocks=False)
    subprocess.run([PROGRAM, "version"], check=True)
    daemons, consul = start_daemons(), start_consul()
    measure_rest(daemons, consul)
    for host in consul:
        host.power_off()
    faults: dict[str, Callable[[RefereeHost], object]] = {
        "SIGTERM": lambda host: host.processes["daemon"].send_signal(signal.SIGTERM),
        "kill -9": lambda host: host.stop("daemon"),
        "a power loss": RefereeHost.power_off,
    }
    for name, fault in faults.items():
        times = sorted(takeover(daemons, fault) for _ in range(ROUNDS))
        print(f"another daemon leads after {name}: {statistics.median(times):.2f} s ({times[0]:.2f} to {times[-1]:.2f})")


main()
