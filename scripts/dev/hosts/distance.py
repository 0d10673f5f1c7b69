"""A benchmark: three voters that "init" has set up store a list of 3 MB over thin links. Then three members of etcd store as many bytes.
Each host's link has the rate in both directions. The data is sent to a follower."""

import argparse
import json
import os
import subprocess
import time

from network import begin
from referee_host import RefereeHost
from waiting import until

ITEMS = 10_000
ITEM_BYTES = 300
ETCD_WRITES = 24
RUNS = 2


def run(host: RefereeHost, *words: str, typed: str = "") -> str:
    done = host.command(*words, typed=typed)
    if done.returncode:
        raise SystemExit(done.stdout)
    return done.stdout


def measure_daemons(hosts: list[RefereeHost]) -> None:
    first = hosts[0]
    for host in hosts:
        token = "" if host is first else run(first, "init", "--print-token", f"--dir={first.folder}")
        run(host, "init", "--join" if token else "--hosts=" + ",".join(it.ip for it in hosts), f"--dir={host.folder}", f"--node-name={host.name}", typed=token)
        host.run_daemon()
    until("a healthy cluster", lambda: all(it.get("/health").get("status") == "healthy" for it in hosts))

    def elections() -> int:
        return sum((it.folder / "daemon.log").read_text().count("took over as leader") for it in hosts)

    for _ in range(RUNS):
        follower = next(it for it in hosts if not it.get("/rings/default/leader")["isLeader"])
        table = "name,url\n" + "".join(f"camera-{it},{os.urandom(ITEM_BYTES // 2).hex()}\n" for it in range(ITEMS))
        before, began = elections(), time.monotonic()
        run(follower, "pool", "cameras", "--items=-", "--format=csv", typed=table)
        print(f"ring-daemon {time.monotonic() - began:5.1f} s, {elections() - before} elections")
    for host in hosts:
        host.stop("daemon")
        del host.commands["daemon"]


def etcdctl(host: RefereeHost, *words: str, typed: str = "") -> str:
    return subprocess.check_output(["nsenter", f"--net={host.network}", "etcdctl", "--command-timeout=60s", *words], input=typed, text=True)


def measure_etcd(hosts: list[RefereeHost]) -> None:
    urls = {it.name: f"http://{it.ip}:2380" for it in hosts}
    for host in hosts:
        own = [f"--name={host.name}", f"--data-dir={host.folder}/etcd", f"--listen-peer-urls={urls[host.name]}"]
        host.start("etcd", "etcd", *own, f"--initial-advertise-peer-urls={urls[host.name]}", "--initial-cluster=" + ",".join(map("=".join, urls.items())))
    for host in hosts:
        etcdctl(host, "put", "ready", "yes")

    def term_and_follower() -> tuple[int, RefereeHost]:
        states = {it: json.loads(etcdctl(it, "endpoint", "status", "-w", "json"))[0]["Status"] for it in hosts}
        return next((state["raftTerm"], it) for it, state in states.items() if state["leader"] != state["header"]["member_id"])

    for _ in range(RUNS):
        (before, follower), began = term_and_follower(), time.monotonic()
        for key in range(ETCD_WRITES):
            etcdctl(follower, "put", str(key), typed=os.urandom(ITEMS * ITEM_BYTES // ETCD_WRITES // 2).hex())
        print(f"etcd        {time.monotonic() - began:5.1f} s, {term_and_follower()[0] - before} elections")


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/dev/hosts/run distance", description=__doc__)
    parser.add_argument("--round-trip", type=float, default=30, help="in milliseconds (30)")
    parser.add_argument("--mbit", type=float, default=3, help="per second (3)")
    options = parser.parse_args()
    begin("tc", "etcd", "etcdctl", own_clocks=False)
    hosts = [RefereeHost() for _ in range(3)]
    for host in hosts:
        host.slow_link(options.round_trip / 2, options.mbit)
    print(f"3 MB over {options.mbit:g} Mbit/s and {options.round_trip:g} ms")
    measure_daemons(hosts)
    measure_etcd(hosts)


main()
