"""Jobs on three voters whose clocks differ by seconds: names are spread, services move, and cron begins one run each minute while hosts fail."""

import argparse
import os
import random
import signal
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from network import FOLDER, PROGRAM, Host, begin, check, end, leader
from waiting import until


def spread(hosts: list[Host]) -> None:
    def through_api(host: Host, job: int) -> bool:
        return host.ask(f"/api/v1/jobs/job-{job}/begin?every=24h", "POST", timeout=70)[0] == 200

    def as_command(host: Host, job: int) -> bool:
        return host.run(PROGRAM, "job", f"command-{job}", "--every=24h", "--", "echo") != ""

    for ask, count, threads in ((through_api, 200, 60), (as_command, 10, 3)):
        with ThreadPoolExecutor(threads) as pool:
            asked = [(job, host.name, pool.submit(ask, host, job)) for job in range(count) for host in hosts]
        runs = [(job, host) for job, host, ran in asked if ran.result()]
        shares = Counter(host for _, host in runs)
        check([job for job, _ in runs] == list(range(count)) and max(shares.values()) < count / 2 + 5, f"{count} jobs ran once: {dict(shares)}")


def checked_service(hosts: list[Host]) -> None:
    """A server that is frozen keeps its lease, so only its check can move it."""
    journal = FOLDER / "web"
    journal.touch()
    server = f"echo $0 $$ >>{journal}; exec {sys.executable} -m http.server"
    for host in hosts:
        host.start("web", PROGRAM, "job", "web", "--check=http://127.0.0.1:8000/", "--", "sh", "-c", server, host.name)

    def starts() -> list[list[str]]:
        return [line.split() for line in journal.read_text().splitlines()]

    until("it starts", starts)
    time.sleep(8)
    os.kill(int(starts()[0][1]), signal.SIGSTOP)
    took = until("it moves", lambda: len(starts()) > 1)
    check(took < 10 and starts()[0][0] != starts()[1][0], f"web moved {took:.1f} s after SIGSTOP")
    for host in hosts:
        del host.commands["web"]
        host.stop("web", signal.SIGTERM)


def cron(hosts: list[Host], minutes: int) -> None:
    """One host fails each minute, in the seconds in which the job is decided."""
    faults: list[Callable[[Host], object]] = [
        Host.power_off,
        Host.unplug,
        lambda host: host.signal_all(signal.SIGSTOP),
        lambda host: host.stop("daemon", signal.SIGTERM),
        lambda host: host.stop("daemon"),
    ]
    journal = FOLDER / "cron"
    journal.touch()
    time.sleep((30 - time.time()) % 60)
    for host in hosts:
        line = f"* * * * * root {PROGRAM} job tick --every=1m -- sh -c 'echo {host.name} >>{journal}; sleep 3' 2>>{host.folder}/job.log\n"
        hidden = "for folder in /etc/cron.d /var/spool/cron /run; do mount -t tmpfs -o mode=755 none $folder; done"
        script = f'{hidden}; mount --bind {host.write("crontab", line)} /etc/crontab; exec "$@"'
        host.start("cron", "unshare", "--mount", "sh", "-ec", script, "sh", *host.own_clock(), "cron", "-f")
    runs: list[str] = []
    for minute in range(minutes):
        victim = random.choice([leader(hosts), *(host for host in hosts if host.name in runs[-1:])])
        time.sleep((55 - time.time()) % 60 + random.uniform(0, 9))
        faults[minute % len(faults)](victim)
        time.sleep(random.uniform(1, 20))
        victim.repair()
        time.sleep((42 - time.time()) % 60)
        before, runs = len(runs), journal.read_text().split()
        check(len(runs) == before + 1, f"minute {minute + 1}, fault {minute % len(faults)} at {victim.name}: began on {runs[before:]}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=30, help="of cron (30)")
    minutes = parser.parse_args().minutes
    begin("cron")
    hosts = [Host() for _ in range(3)]
    for host, ahead in zip(hosts, (-2, 0, 3), strict=True):
        host.set_clock(ahead)
        host.start_daemon(hosts, {"rings": {"jobs": {"leader_election": {"voters": [it.ip for it in hosts]}}}}, own_clock=True)
    leader(hosts)
    spread(hosts)
    checked_service(hosts)
    cron(hosts, minutes)
    end()


main()
