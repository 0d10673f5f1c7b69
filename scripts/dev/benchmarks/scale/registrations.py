"""What registered processes cost real daemons: at rest, and in deploys that give each process a new ID.

The processes are fakes in this program. Each has its own connection and sends the requests of a client library, but doesn't
follow the ring. One further connection does, and shows what each process with a library would receive.
"""

import argparse
import asyncio
import json
import os
import re
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from stage import DIRECT, BenchError, find, free_port, output

SIZES = (100, 1000)
DAEMONS = 4
DEPLOYS = 10
RING = "/api/v1/rings/pods"

# Like a Deployment of Kubernetes, a deploy starts a quarter of the new processes before it stops as many old ones.
WAVES = 4

# The processes of a wave start within this time, and the old ones stop within the same time again.
WAVE_SECONDS = 0.5

# In these deploys the old processes don't leave, so their entries stay for a minute.
DEPLOYS_THAT_KILL = (4, 8)

REST_SECONDS = 15
TIMEOUT_SECONDS = 120


def encoded(method: str, path: str, body: str = "", accept: str = "application/json") -> bytes:
    return f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: {accept}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


class Connection:
    """HTTP/1.1 to a daemon, opened when it is needed. It doesn't decode chunks, so answers must be short."""

    def __init__(self, port: int, failures: Counter[str]):
        self.port, self.failures = port, failures
        self.streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def request(self, method: str, path: str, body: str = "") -> str | None:
        """The answer. If the request fails it is None, and the reason is counted in `failures`."""
        try:
            reader, writer = self.streams = self.streams or await asyncio.open_connection("127.0.0.1", self.port)
            writer.write(encoded(method, path, body))
            head = (await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), TIMEOUT_SECONDS)).decode()
            length = re.search(r"(?i)content-length: (\d+)", head)
            answer = (await reader.readexactly(int(length[1]) if length else 0)).decode()
        except (OSError, EOFError) as failure:
            self.failures[f"No answer: {type(failure).__name__}"] += 1
            self.close()
            return None
        if int(head.split()[1]) >= 300:
            self.failures[json.loads(answer)["detail"]] += 1
            return None
        return answer

    def close(self) -> None:
        if self.streams is not None:
            self.streams[1].close()
            self.streams = None


class Process:
    """A registered process. As in the libraries, only its renewals share a connection."""

    def __init__(self, port: int, failures: Counter[str]):
        self.port, self.failures = port, failures
        self.id = "pods-7d9c5b6f48-" + os.urandom(5).hex()
        self.path = f"{RING}/registrations/{self.id}"
        self.fields = {"incarnation": os.urandom(12).hex(), "port": 9000}
        self.renewals: asyncio.Task[None] | None = None

    async def put(self, state: str) -> bool:
        self.fields["state"] = state
        with closing(Connection(self.port, self.failures)) as connection:
            answer = await connection.request("PUT", self.path, json.dumps(self.fields))
        if answer is not None:
            self.fields["registeredAt"] = json.loads(answer)["registeredAt"]
        return answer is not None

    async def start(self) -> None:
        if await self.put("JOINING") and await self.put("ACTIVE"):
            self.renewals = asyncio.create_task(self.renew())

    async def renew(self) -> None:
        with closing(Connection(self.port, self.failures)) as connection:
            while True:
                if await connection.request("PUT", self.path + "?wait=3s&handover=none", json.dumps(self.fields)) is None:
                    await asyncio.sleep(1)

    async def kill(self) -> None:
        while self.renewals is not None and self.renewals.cancel():  # wait_for can swallow a cancellation
            await asyncio.wait([self.renewals], timeout=1)

    async def leave(self) -> None:
        if self.renewals is not None:
            await self.put("LEAVING")
            await self.kill()
            with closing(Connection(self.port, self.failures)) as connection:
                await connection.request("DELETE", f"{self.path}?incarnation={self.fields['incarnation']}")


async def spread(action: Callable[[Process], Awaitable[None]], processes: Sequence[Process], seconds: float) -> None:
    async def later(number: int) -> None:
        await asyncio.sleep(seconds * number / len(processes))
        await action(processes[number])

    await asyncio.gather(*map(later, range(len(processes))))


class Used(NamedTuple):
    """So far: seconds on the clock, processor seconds and gossiped bytes of the average daemon, and bytes to the follower."""

    seconds: float
    processor: float
    gossiped: float
    followed: float

    def since(self, before: Used) -> Used:
        return Used(*(now - then for now, then in zip(self, before)))


class Cluster:
    """The daemons by their HTTP ports, and the processes that run."""

    def __init__(self) -> None:
        self.daemons: dict[int, subprocess.Popen[bytes]] = {}
        self.logs: dict[int, Path] = {}
        self.processes: list[Process] = []
        self.failures: Counter[str] = Counter()
        self.followed = 0

    async def get(self, port: int, path: str) -> str:
        """Empty unless the daemon answers with success."""

        def fetch() -> str:
            with suppress(OSError), DIRECT.open(f"http://127.0.0.1:{port}{path}", timeout=TIMEOUT_SECONDS) as response:
                return str(response.read().decode())
            return ""

        return await asyncio.to_thread(fetch)

    async def wait_for_all(self, what: str, path: str, condition: Callable[[str], bool]) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        for port, daemon in self.daemons.items():
            while not condition(await self.get(port, path)):
                if daemon.poll() is not None or time.monotonic() > deadline:
                    raise BenchError(f"waited in vain until {what}; a daemon's log ends with:\n{self.logs[port].read_text()[-1000:]}")
                await asyncio.sleep(1)

    async def wait_until_agreed(self) -> None:
        running = {process.id for process in self.processes if process.renewals is not None}

        def shows_those_running(ring: str) -> bool:
            instances = json.loads(ring or "{}").get("instances", [])
            return running == {one["id"] for one in instances if one["status"] in ("healthy", "suspect")}

        await self.wait_for_all("all daemons show the processes that run", RING, shows_those_running)

    def new_processes(self, count: int) -> list[Process]:
        ports = list(self.daemons)
        return [Process(ports[number % len(ports)], self.failures) for number in range(count)]

    async def deploy(self, stop: Callable[[Process], Awaitable[None]]) -> None:
        old, self.processes = self.processes, self.new_processes(len(self.processes))
        size = len(old) // WAVES
        for first in range(0, len(old), size):
            wave = self.processes[first : first + size]
            await spread(Process.start, wave, WAVE_SECONDS)
            await spread(stop, old[first : first + size], WAVE_SECONDS)
            await spread(Process.start, [refused for refused in wave if refused.renewals is None], WAVE_SECONDS)

    async def follow(self) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", next(iter(self.daemons)))
        with closing(writer), suppress(ConnectionError):
            writer.write(encoded("GET", RING + "?tokens=true&keyHashes=fnv1a,mixed", accept="text/event-stream"))
            while data := await reader.read(1 << 20):
                self.followed += len(data)
        self.failures["The stream of the ring has ended."] += 1

    async def used(self) -> Used:
        ticks, sent = 0, 0.0
        for port, daemon in self.daemons.items():
            ticks += sum(map(int, Path(f"/proc/{daemon.pid}/stat").read_text().rpartition(")")[2].split()[11:13]))
            sent += sum(map(float, re.findall(r"(?m)^ring_daemon_gossip_sent_bytes_total\S* (\S+)", await self.get(port, "/metrics"))))
        return Used(time.monotonic(), ticks / os.sysconf("SC_CLK_TCK") / DAEMONS, sent / DAEMONS, self.followed)

    async def at_rest(self, when: str) -> dict[str, str]:
        await asyncio.sleep(REST_SECONDS / 3)  # the last changes are still being gossiped
        before = await self.used()
        await asyncio.sleep(REST_SECONDS)
        used = (await self.used()).since(before)
        histogram = await asyncio.to_thread(output, "jcmd", str(next(iter(self.daemons.values())).pid), "GC.class_histogram")
        heap = int(find(r"Total\s+\d+\s+(\d+)", histogram))
        return {
            f"at rest {when}: % of a core": f"{100 * used.processor / used.seconds:.1f}",
            f"at rest {when}: gossip, bytes/s": f"{used.gossiped / used.seconds:.0f}",
            f"at rest {when}: heap, MiB": f"{heap / 2**20:.0f}",
        }


@contextmanager
def started(launcher: str) -> Iterator[Cluster]:
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="ring-scale-")))
        cluster = Cluster()
        addresses = [f"127.0.0.1:{free_port()}" for _ in range(DAEMONS)]
        for number, address in enumerate(addresses):
            port, name = free_port(), f"host-{number}"
            command = [launcher, "run", f"--node-name={name}", f"--http=127.0.0.1:{port}", f"--bind={address}", f"--data-dir={folder / name}"]
            command += [f"--join={other}" for other in addresses if other != address]
            cluster.logs[port] = folder / f"{name}.log"
            log = cleanup.enter_context(cluster.logs[port].open("w"))
            cluster.daemons[port] = cleanup.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
            cleanup.callback(cluster.daemons[port].kill)
        yield cluster


async def measure(launcher: str, size: int) -> tuple[dict[str, str], Counter[str]]:
    """The figures by their names, and the failures."""
    with started(launcher) as cluster:
        await cluster.wait_for_all("the daemons have met", "/metrics", lambda text: f'ring_daemon_mesh_peers{{state="alive"}} {DAEMONS - 1}' in text)
        await cluster.wait_for_all("the daemons are ready", "/ready", bool)
        cluster.processes = cluster.new_processes(size)
        await spread(Process.start, cluster.processes, WAVES * WAVE_SECONDS)
        await cluster.wait_until_agreed()
        follower = asyncio.create_task(cluster.follow())
        figures = await cluster.at_rest("before")
        figures["a follower's start: received, MB"] = f"{cluster.followed / 1e6:.1f}"
        deploys = []
        for number in range(1, DEPLOYS + 1):
            before = await cluster.used()
            await cluster.deploy(Process.kill if number in DEPLOYS_THAT_KILL else Process.leave)
            await cluster.wait_until_agreed()
            deploys.append((await cluster.used()).since(before))
        average = Used(*(sum(column) / DEPLOYS for column in zip(*deploys)))
        figures |= {
            "a deploy: processor time, s": f"{average.processor:.2f}",
            "the last deploy: processor time, s": f"{deploys[-1].processor:.2f}",
            "a deploy: gossip, KB": f"{average.gossiped / 1e3:.0f}",
            "a deploy: received by a follower, MB": f"{average.followed / 1e6:.1f}",
        }
        figures |= await cluster.at_rest("after")
        figures["failed requests"] = str(cluster.failures.total())
        follower.cancel()
        for process in cluster.processes:
            await process.kill()
        return figures, cluster.failures


def registrations(options: argparse.Namespace) -> None:
    print(f"Processes at {DAEMONS} real daemons, and {DEPLOYS} deploys with new IDs. The processes are fakes that don't follow the ring")
    results = [asyncio.run(measure(options.launcher, size)) for size in SIZES]
    print(f"  {'each daemon, with so many processes in all':<52}" + "".join(f"{size:>10,}" for size in SIZES))
    for name in results[0][0]:
        print(f"  {name:<52}" + "".join(f"{figures[name]:>10}" for figures, _ in results))
    for size, (_, failures) in zip(SIZES, results):
        for reason, count in failures.items():
            print(f"  {count:,} times with {size:,} processes: {reason}")
