"""Restarts five daemons, one by one and all at once, while real clients of Consul and a Prometheus pair use them.

Five Consul servers with the same clients get the same restarts. Prints faults and requests for each kind of client. Exits with 1 if a
client of ring-daemon saw a fault, a sample was lost, or the clients sent over a tenth more requests than to Consul.
Needs Go and Prometheus, and about 5 GB of memory.
"""

import argparse
import itertools
import json
import shutil
import signal
import sys
import tempfile
import time
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

from loopback import Program, Relay, call, free_port
from waiting import until

NODES = range(5)
KEYS = 1000
PAUSE = 10
WATCHES = ["key -key=many/1", "keyprefix -prefix=many/", "services", "nodes", "service -service=consul", "checks", "event"]
TEMPLATE = '{{ len (ls "many") }} {{ keyOrDefault "many/1" "missing" }}\n'


class Cluster:
    """Five servers with Consul's API, and their clients."""

    def __init__(self, folder: Path, cleanup: ExitStack) -> None:
        folder.mkdir()
        self.folder = folder
        self.cleanup = cleanup
        self.http, self.gossip = ([free_port() for _ in NODES] for _ in range(2))
        self.servers: list[Program] = []
        self.clients: dict[str, list[tuple[Program, Relay]]] = {}
        self.expected: dict[str, list[str]] = {}

    def start(self, name: str, command: list[str]) -> Program:
        return self.cleanup.enter_context(closing(Program(self.folder / name, command)))

    def start_daemons(self, proxies: list[int], receiver: int) -> None:
        for i in NODES:
            command = ["ring-daemon", "run", f"--node-name=node-{i}", f"--data-dir={self.folder}/data-{i}"]
            command += [f"--http=127.0.0.1:{self.http[i]}", f"--bind=127.0.0.1:{self.gossip[i]}"]
            command += [f"--join=127.0.0.1:{port}" for port in self.gossip]
            command += ["--set=rings.default.tokens_observe_period=1s"]  # as Consul gets its fastest elections
            command += ["--set=locks.enabled=true", "--set=ha.enabled=true", f"--set=ha.listen_address=127.0.0.1:{proxies[i]}"]
            command += [f"--set=ha.forward_to=['http://127.0.0.1:{receiver}/api/v1/write']"]
            self.servers.append(self.start(f"node-{i}", command))

    def start_consul(self) -> None:
        for i in NODES:
            command = ["consul", "agent", "-server", "-bootstrap-expect=5", f"-node=node-{i}", f"-data-dir={self.folder}/data-{i}"]
            command += ["-bind=127.0.0.1", f"-http-port={self.http[i]}", f"-serf-lan-port={self.gossip[i]}"]
            command += [f"-server-port={free_port()}", "-retry-interval=1s"]
            command += [f"-retry-join=127.0.0.1:{port}" for port in self.gossip]
            command += [f"-{unused}-port=-1" for unused in ("serf-wan", "dns", "grpc", "grpc-tls")]
            command += ["-hcl=disable_update_check=true", "-hcl=performance { raft_multiplier = 1 }"]
            self.servers.append(self.start(f"node-{i}", command))

    def await_servers(self) -> None:
        for port in self.http:
            until(f"{self.folder.name} accepts a change at port {port}", partial(call, port, "/v1/kv/ready", b""))

    def add_clients(self, kind: str, count: int, expected: list[str], *command: str) -> None:
        """Starts clients at different servers. Together they must print the lines expected, and no others."""
        self.expected[kind] = expected
        self.clients[kind] = []
        for i in range(count):
            relay = Relay(self.http[(len(self.clients) + i) % len(NODES)])
            words = ["nice", *(word.replace("ADDRESS", relay.address) for word in command)]
            self.clients[kind].append((self.start(f"{kind}-{i}", words), relay))
        until(f"{kind} prints {expected}", lambda: self.lines(kind) == expected)

    def start_clients(self) -> None:
        self.await_servers()
        for number in range(KEYS):
            until("a key is stored", partial(call, self.http[0], f"/v1/kv/many/{number}", b"value"))
        python = [sys.executable, "-u", str(Path(__file__).with_name("clients.py"))]
        work = "echo held; while kill -0 $PPID; do sleep 5; done"
        self.add_clients("Go Lock", 3, ["held"], "lock", "lock", "ADDRESS", "lock", "30s")
        self.add_clients("Go Semaphore", 3, ["held"] * 2, "lock", "semaphore", "ADDRESS", "semaphore", "30s")
        # A waiting "consul lock" exits when its agent stops, so it is started again, as a service would be.
        again = 'while :; do consul lock -http-addr=ADDRESS -monitor-retry=30 command "$0"; sleep 3; done'
        self.add_clients("consul lock", 2, ["held"], "sh", "-c", again, work)
        self.add_clients("Patroni", 3, ["held"], *python, "patroni", "ADDRESS")
        self.add_clients("py-consul renewals", 5, ["held"] * 5, *python, "renewals", "ADDRESS")
        self.add_clients("py-consul keys", 5, [], *python, "keys", "ADDRESS")
        (self.folder / "template").write_text(TEMPLATE)
        template = f"-template={self.folder}/template:{self.folder}/rendered:cat {self.folder}/rendered"
        self.add_clients("consul-template", 1, [f"{KEYS} value"], "consul-template", "-consul-addr=ADDRESS", template)
        for watch in WATCHES:
            words = ["consul", "watch", "-http-addr=ADDRESS", *f"-type={watch}".split()]
            handler = "grep -q many/1 || echo missing" if watch.startswith("key") else "true"
            self.add_clients(f"watch {watch.split()[0]}", 1, [], *words, handler)

    def restart(self, nodes: list[int], how: signal.Signals) -> None:
        for i in nodes:
            self.servers[i].process.send_signal(how)
        for i in nodes:
            self.servers[i].process.wait(60)
        for i in nodes:
            self.servers[i].start()
        self.await_servers()

    def lines(self, kind: str) -> list[str]:
        return [line for program, _ in self.clients[kind] for line in program.lines()]

    def faults(self, kind: str) -> int:
        return len(self.lines(kind)) - len(self.expected[kind])

    def requests(self, kind: str) -> int:
        return sum(relay.requests for _, relay in self.clients[kind])


def start_prometheus(cluster: Cluster, name: str, port: int, config: object) -> None:
    path = cluster.folder / name
    path.with_suffix(".yml").write_text(json.dumps(config))
    options = [f"--config.file={path}.yml", f"--storage.tsdb.path={path}", f"--web.listen-address=127.0.0.1:{port}"]
    cluster.start(name, ["prometheus", *options, "--web.enable-remote-write-receiver"])


def sample_times(port: int) -> list[float]:
    answer = call(port, "/api/v1/query?query=up[1d]")
    return [at for series in json.loads(answer)["data"]["result"] for at, _ in series["values"]] if answer else []


def start_pair(cluster: Cluster, proxies: list[int], receiver: int) -> list[int]:
    start_prometheus(cluster, "receiver", receiver, {})
    ports = [free_port(), free_port()]
    for i, port in enumerate(ports):
        config = {
            "global": {"scrape_interval": "1s", "external_labels": {"cluster": "prod", "__replica__": str(i)}},
            "scrape_configs": [{"job_name": "target", "static_configs": [{"targets": [f"127.0.0.1:{receiver}"]}]}],
            "remote_write": [{"url": f"http://127.0.0.1:{proxies[i]}/api/v1/write"}],
        }
        start_prometheus(cluster, f"replica-{i}", port, config)
    until("samples arrive", lambda: sample_times(receiver))
    return ports


def lost_samples(receiver: int, replicas: list[int]) -> int:
    """Counts the scrapes that both replicas made between two samples that arrived."""
    now = time.time()
    until("the last samples arrive", lambda: max(sample_times(receiver), default=0) > now)
    arrived = sample_times(receiver)
    scraped = [sample_times(port) for port in replicas]
    lost = sum(min(sum(a < at < b for at in own) for own in scraped) for a, b in itertools.pairwise(arrived))
    print(f"Prometheus pair: {len(arrived)} scrapes arrived, {lost} were lost")
    return lost


def run(folder: Path, minutes: float, cleanup: ExitStack) -> bool:
    ours, consul = both = Cluster(folder / "ring-daemon", cleanup), Cluster(folder / "consul", cleanup)
    proxies, receiver = [free_port() for _ in NODES], free_port()
    ours.start_daemons(proxies, receiver)
    consul.start_consul()
    for cluster in both:
        cluster.start_clients()
    replicas = start_pair(ours, proxies, receiver)
    for cluster in both:
        for _, relay in itertools.chain(*cluster.clients.values()):
            relay.requests = 0

    began = time.monotonic()
    groups = [list(NODES), *([i] for i in NODES)]
    for how, nodes in itertools.cycle(itertools.product([signal.SIGTERM, signal.SIGKILL], groups)):
        if time.monotonic() - began > 60 * minutes:
            break
        for cluster in both:
            stopped = time.monotonic()
            cluster.restart(nodes, how)
            took = time.monotonic() - stopped
            time.sleep(PAUSE)
            faults = sum(map(cluster.faults, cluster.clients))
            print(f"{time.strftime('%T')} {cluster.folder.name} {how.name} {nodes}: back after {took:.1f} s, {faults} faults so far", flush=True)

    print(f"{'faults, requests':20}{'ring-daemon':>14}{'Consul':>14}")
    for kind in ours.clients:
        print(f"{kind:20}" + "".join(f"{cluster.faults(kind):6}{cluster.requests(kind):8}" for cluster in both))
    waiting = [kind for kind in ours.clients if kind != "py-consul keys"]  # that one asks at a fixed rate
    frugal = sum(map(ours.requests, waiting)) <= 1.1 * sum(map(consul.requests, waiting))
    return lost_samples(receiver, replicas) == 0 and frugal and not any(map(ours.faults, ours.clients))


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/dev/interop/restarts/run", description=__doc__)
    parser.add_argument("--minutes", type=float, default=30, help="how long servers are restarted (30)")
    minutes = parser.parse_args().minutes
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    folder = Path(tempfile.mkdtemp(prefix="ring-restarts-"))
    print(f"Logs are in {folder}, and stay there after a failure.", flush=True)
    with ExitStack() as cleanup:
        if not run(folder, minutes, cleanup):
            sys.exit(1)
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
