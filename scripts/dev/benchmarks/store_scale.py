"""How far a cluster grows in etcd or Consul, with the options of "init --store". "scripts/bench store-scale" starts both, and then this.

Three daemons are real. All other hosts are simulated: they answer gossip and have entries in the store, but neither read nor write it.
"""

import argparse
import base64
import contextlib
import json
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from pools import processor_seconds, until
from stage import DIRECT, BenchError, Stage, find, free_port, java, output, read_figures

LAUNCHER = "scripts/ring-daemon"
RING = "/api/v1/rings/default"


class Store:
    def __init__(self, url: str) -> None:
        self.url = url
        self.kind, addresses = url.split("://")
        self._addresses = addresses.split(",")
        self._http = "http://" + self._addresses[0]

    def put(self, key: str, value: bytes) -> None:
        if self.kind == "consul":
            request = urllib.request.Request(f"{self._http}/v1/kv/{key}", value, method="PUT")
        else:
            pair = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}
            request = urllib.request.Request(self._http + "/v3/kv/put", json.dumps(pair).encode())
        DIRECT.open(request, timeout=30).close()

    def size(self) -> float:
        """Of etcd's database. Consul keeps no old versions."""
        if self.kind == "consul":
            return 0
        with DIRECT.open(self._http + "/metrics", timeout=30) as page:
            return float(find(r"\netcd_mvcc_db_total_size_in_use_in_bytes (.*)", page.read().decode()))

    def traffic(self, daemons: list[Stage], counter: str) -> dict[str, int]:
        """The kernel's bytes_acked or bytes_received, for each connection of these daemons to the store."""
        lines = [it for it in output("ss", "-tinpHO").splitlines() if any(f"pid={one.daemon.pid}," in it for one in daemons)]
        ports = tuple(it[it.rindex(":") :] for it in self._addresses)
        return {it.split()[3]: sum(map(int, re.findall(counter + r":(\d+)", it))) for it in lines if it.split()[4].endswith(ports)}


def growth(before: dict[str, int], after: dict[str, int]) -> int:
    return sum(count - before.get(connection, 0) for connection, count in after.items())


@contextlib.contextmanager
def cluster(store: Store, classpath: str, hosts: int, *options: str) -> Iterator[list[Stage]]:
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="ring-scale-")))
        config, prefix, port = folder / "init/ring-daemon.yaml", folder.name + "/", free_port()
        addresses = [f"--address=127.0.0.1:{free_port()}", f"--http-port={free_port()}"]
        output(LAUNCHER, "init", f"--dir={config.parent}", f"--store={store.url}", f"--store-prefix={prefix}", *addresses)
        for number in range(hosts - 3):
            text = f"127.1.{number // 250}.{1 + number % 250}:{port}\nhost-{number:05}\n".encode()
            store.put(f"{prefix}default/gossip/host-{number:05}", bytes([len(text), len(text) - 1 << 2]) + text)  # one literal of Snappy

        label, tokens = find(r'cluster_label: "(.*)"', config.read_text()), find(r"num_tokens: (\d+)", config.read_text())
        command = java(classpath, "bench.FakeHosts", config.parent / "gossip.keys", label, port, hosts - 3, tokens, folder / "ring")
        fakes = cleanup.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(fakes.kill)
        read_figures(fakes)
        store.put(prefix + "default", (folder / "ring").read_bytes())
        print(f"{store.kind}, {hosts} hosts; the simulated ones take {(folder / 'ring').stat().st_size:,} bytes of the ring:", flush=True)

        daemons = []
        for name in ("real-1", "real-2", "real-3"):
            http, log = free_port(), folder / f"{name}.log"
            settings = [f"node_name={name}", f"data_dir={folder / name}", f"server.http_listen_port={http}", f"memberlist.bind_port={free_port()}"]
            command = [LAUNCHER, "run", f"--config.file={config}", '--set=server.auth_file=""', *(f"--set={it}" for it in (*settings, *options))]
            process = cleanup.enter_context(subprocess.Popen(command, stdout=cleanup.enter_context(log.open("w")), stderr=subprocess.STDOUT))
            cleanup.callback(process.kill)
            daemons.append(Stage(f"http://127.0.0.1:{http}", log, process, fakes, time.monotonic()))
            daemons[-1].wait_for_hosts(hosts - 3 + len(daemons))
        # A daemon that has stalled during its start takes over only after its probation.
        lowest = min(daemons[0].json(RING + "?tokens=true&keyHashes=mixed")["instances"], key=lambda it: min(it["tokens"]))["id"]
        until("the owner of the lowest token leads", lambda: leader(daemons).log.stem == lowest)
        yield daemons


def leader(daemons: list[Stage]) -> Stage:
    while not (leading := [it for it in daemons if it.get("/leader")]):
        until("a real daemon leads", lambda: any(it.get("/leader") for it in daemons), pause=0.1)
    return leading[0]


def run(daemon: Stage, job: int) -> None:
    """A run with its begin and its end."""
    holder = time.monotonic_ns()
    for step in (f"begin?every=24h&now=true&wait=60s&holder={holder}", f"end?exit_code=0&holder={holder}"):
        try:
            DIRECT.open(f"{daemon.url}/api/v1/jobs/job-{job}/{step}", b"", timeout=90).close()
        except urllib.error.HTTPError as refused:
            warnings = sorted(line for log in daemon.log.parent.glob("*.log") for line in log.read_text().splitlines() if " warn " in line)
            raise BenchError("\n".join([f"job-{job}/{step}: {refused.read().decode()}", *warnings[-20:]])) from None


def run_all(daemons: list[Stage], jobs: range, at_once: int) -> None:
    with ThreadPoolExecutor(at_once) as threads:
        list(threads.map(lambda job: run(daemons[job % len(daemons)], job), jobs))


def requests(daemons: list[Stage], operation: str) -> float:
    pattern = rf'\nring_daemon_store_requests_total{{[^}}]*operation="{operation}"[^}}]*}} (.*)'
    return sum(float(find(pattern, it.get("/metrics"))) for it in daemons)


def measure_jobs(store: Store, daemons: list[Stage]) -> None:
    for first, size in ((0, 100), (100, 10_000)):
        run_all(daemons, range(first, size), 16)
        time.sleep(5)
        writer = [leader(daemons)]
        before = store.traffic(writer, "bytes_acked")
        run_all(writer, range(size - 100, size), 1)
        print(f"  with {size:,} jobs, the leader sends the store {growth(before, store.traffic(writer, 'bytes_acked')) // 100:,} bytes for a run", flush=True)
    followers = [it for it in daemons if it is not leader(daemons)]
    time.sleep(5)
    before, lists, began = store.traffic(followers, "bytes_received"), requests(followers, "list"), time.monotonic()
    run_all([leader(daemons)], range(200), 200)
    print(f"  200 runs at once take {time.monotonic() - began:.1f} s")
    time.sleep(5)
    received = growth(before, store.traffic(followers, "bytes_received")) // len(followers)
    print(f"  a follower receives {received:,} bytes for them. Reads of the whole table: {requests(followers, 'list') - lists:.0f}", flush=True)


def measure_reads(store: Store, daemon: Stage) -> None:
    """Heartbeats share the connections, so the median of several rounds counts."""

    def bytes_for_a_read() -> float:
        before = store.traffic([daemon], "bytes_received")
        for _ in range(20):
            with DIRECT.open(daemon.url + "/v1/kv/0", timeout=30) as answer:
                if answer.headers["X-Ring-Daemon-Locks"] != "strong":
                    raise BenchError("the store hasn't confirmed the read")
        return growth(before, store.traffic([daemon], "bytes_received")) / 20

    for keys in (10, 1_000):
        for key in range(keys):
            DIRECT.open(urllib.request.Request(f"{daemon.url}/v1/kv/{key}", os.urandom(100), method="PUT"), timeout=30).close()
        print(f"  {keys:,} keys: the store sends {statistics.median(bytes_for_a_read() for _ in range(21)):.0f} bytes for a strong read", flush=True)


def healthy(daemon: Stage) -> set[str]:
    return {it["id"] for it in daemon.json(RING)["instances"] if it["status"] != "down"}


def measure_hosts(store: Store, daemons: list[Stage], seconds: int) -> None:
    run(daemons[0], 0)
    first = leader(daemons)
    others = [it for it in daemons if it is not first]
    epoch, size, writes = first.json(RING + "/leader")["epoch"], store.size(), requests(others, "write")
    used, received = processor_seconds(first.daemon.pid), store.traffic(others, "bytes_received")
    time.sleep(seconds)
    kept = first.json(RING + "/leader").get("epoch") == epoch
    print(f"  in {seconds} s the leader {'stays' if kept else 'CHANGES'}, and takes {(processor_seconds(first.daemon.pid) - used) / seconds:.1%} of a core")
    print(f"  {len(healthy(first))} hosts are healthy. The followers have written {requests(others, 'write') - writes:.0f} times")
    print(f"  each receives {growth(received, store.traffic(others, 'bytes_received')) / len(others) / seconds:,.0f} bytes a second from the store")
    print(f"  the store grows by {(store.size() - size) * 3600 / seconds / 1e6:.1f} MB an hour", flush=True)

    began = time.monotonic()
    first.daemon.kill()
    with ThreadPoolExecutor() as threads:

        def until_down() -> float:
            until("the killed host is down", lambda: first.log.stem not in healthy(others[0]))
            return time.monotonic() - began

        down = threads.submit(until_down)
        leader(others)
        print(f"  after kill -9, another daemon leads in {time.monotonic() - began:.1f} s")
        run(others[0], 0)
        print(f"  a job has run after {time.monotonic() - began:.1f} s, and the keys have moved after {down.result():.1f} s")
    time.sleep(70)
    print(f"  a heartbeat_timeout later, {len(healthy(others[0]))} hosts are healthy", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("classpath")
    parser.add_argument("store", type=Store)
    parser.add_argument("parts", nargs="+", metavar="jobs|reads|HOSTS:SECONDS")
    options = parser.parse_args()
    for part in options.parts:
        hosts, seconds = (3, 0) if part in ("jobs", "reads") else map(int, part.split(":"))
        with cluster(options.store, options.classpath, hosts, *(["locks.enabled=true"] if part == "reads" else [])) as daemons:
            if part == "jobs":
                measure_jobs(options.store, daemons)
            elif part == "reads":
                measure_reads(options.store, daemons[0])
            else:
                measure_hosts(options.store, daemons, seconds)


if __name__ == "__main__":
    main()
