"""scripts/bench overload: whether three voters with the defaults keep their leader and their holders when they have too much to do.

Its arguments are the parts to run; by default all: writers, registrations, quota.
"""

import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import pathlib
import secrets
import selectors
import socket
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from lost_host import frozen
from pauses import holders
from pools import PORTS, ask, ask_once, cluster, connect, until

WRITE = b"PUT /v1/kv/load/%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: 19\r\n\r\n%019d"
SECONDS = 20  # of each measurement


def consul(connection: http.client.HTTPConnection, path: str, body: str = "") -> tuple[int, bytes]:
    connection.request("PUT", "/v1/" + path, body)
    response = connection.getresponse()
    return response.status, response.read()


@contextlib.contextmanager
def repeating(*steps: Callable[[], object]) -> Iterator[None]:
    """Repeats each step in a thread of its own."""
    over = threading.Event()

    def repeat(step: Callable[[], object]) -> None:
        while not over.is_set():
            step()

    with concurrent.futures.ThreadPoolExecutor(len(steps)) as threads:
        running = [threads.submit(repeat, it) for it in steps]
        try:
            yield
        finally:
            over.set()
        for thread in running:
            thread.result()


def write(connections: int, seconds: float) -> float:
    """Each connection sends its next write as soon as it has any answer. Returns the confirmed writes a second."""
    answers: collections.Counter[bytes] = collections.Counter()
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as selector:
        clients = [stack.enter_context(socket.create_connection(("127.0.0.1", PORTS[i % 3]))) for i in range(connections)]
        end = time.monotonic() + seconds
        for i, client in enumerate(clients):
            selector.register(client, selectors.EVENT_READ, i)
            client.send(WRITE % (i, time.time_ns()))
        while time.monotonic() < end:
            for ready, _ in selector.select(0.1):
                answers[clients[ready.data].recv(4096)[9:12]] += 1
                clients[ready.data].send(WRITE % (answers.total() % 3000, time.time_ns()))
    confirmed = answers.pop(b"200", 0) / seconds
    print(f"  {connections:5} connections: {confirmed:.0f} writes and {answers.total() / seconds:.0f} refusals a second", flush=True)
    return confirmed


def writers(_: list[int]) -> None:
    write(3000, SECONDS)  # while the daemons' code isn't compiled yet
    before, many, after = (write(count, SECONDS) for count in [64, 3000, 64])
    print(f"  3,000 connections reach {many / statistics.mean([before, after]):.0%} of the rate of 64")


def churn(ring: str, done: list[float]) -> list[Callable[[], None]]:
    """Six clients that register with a new ID, and leave."""

    def client(port: int) -> Callable[[], None]:
        connection = connect(port)

        def register_and_leave() -> None:
            path = f"/rings/{ring}/registrations/{secrets.token_hex(6)}"
            if ask(connection, "PUT", path, {"incarnation": "a", "port": 9000, "state": "ACTIVE"}):
                ask(connection, "DELETE", path + "?incarnation=a")
                done.append(time.monotonic())

        return register_and_leave

    return [client(port) for port in 2 * PORTS]


def registrations(_: list[int]) -> None:
    connections = [connect(port) for port in PORTS]
    session = json.loads(consul(connections[0], "session/create")[1])["ID"]
    requests = zip(itertools.cycle(connections), itertools.cycle(["acquire", "release"]))
    done: list[float] = []
    times = []
    with repeating(*churn("old", done)):
        while len(done) < 10_000:
            connection, verb = next(requests)
            began = time.monotonic()
            consul(connection, f"kv/lock?{verb}={session}")
            times.append(1000 * (time.monotonic() - began))
            time.sleep(0.1)
    print(f"  a request for a lock beside six such clients: median {statistics.median(times):.0f} ms, at most {max(times):.0f} ms")

    def rate(ring: str) -> float:
        done.clear()
        with repeating(*churn(ring, done)):
            time.sleep(2)
        return len(done) / 2

    new, old = (statistics.median(it) for it in zip(*((rate(f"new-{i}"), rate("old")) for i in range(5)), strict=True))
    print(f"  registrations a second: {new:.0f} in a new ring, {old:.0f} beside 10,000 tombstones ({old / new:.0%})")


def quota(pids: list[int]) -> None:
    """Each daemon runs for 10 ms of every 100."""
    writes: list[int] = []
    uploads: list[bool] = []
    ports = itertools.cycle(PORTS)

    def throttle() -> None:
        for pid in pids:
            pauses[pid].close()
            time.sleep(0.01)
            pauses[pid].enter_context(frozen(pid))
        time.sleep(0.07)

    def upload() -> None:
        items = [{"name": f"item-{i}", "data": secrets.token_hex(140)} for i in range(10_000)]
        uploads.append(False)
        with contextlib.suppress(OSError):
            uploads[-1] = bool(ask_once("PUT", "/pools/large", {"items": items}))

    def write_once() -> None:
        with contextlib.suppress(OSError), contextlib.closing(connect(next(ports))) as connection:
            writes.append(consul(connection, "kv/key", str(time.time()))[0])

    with repeating(upload), contextlib.ExitStack() as stack:
        pauses = {pid: stack.enter_context(contextlib.ExitStack()) for pid in pids}
        with repeating(throttle):
            for _ in range(800):
                threading.Thread(target=write_once).start()
                time.sleep(0.1)
            print(f"  {writes.count(200)} of 800 writes and {sum(uploads)} of {len(uploads)} uploads of 3 MB were confirmed in 80 s")


def measure(part: Callable[[list[int]], None]) -> None:
    print(part.__name__, flush=True)
    with (
        tempfile.TemporaryDirectory() as folder,
        cluster(pathlib.Path(folder, "log"), settings=["locks.enabled=true"]) as pids,
        holders(pathlib.Path(folder)) as lost,
    ):
        connections = [connect(port) for port in PORTS]
        sessions = {it: json.loads(consul(it, "session/create", '{"TTL": "10s"}')[1])["ID"] for it in connections}
        ended: set[str] = set()

        def renewal(connection: http.client.HTTPConnection) -> Callable[[], None]:
            def renew() -> None:
                time.sleep(3)
                if consul(connection, f"session/renew/{sessions[connection]}")[0] == 404:
                    ended.add(sessions[connection])

            return renew

        epoch = ask_once("GET", "/rings/default/leader")["epoch"]
        with repeating(*map(renewal, connections)):
            part(pids)
            time.sleep(20)  # until work that has stopped begins again
        until("a daemon leads", lambda: ask_once("GET", "/rings/default/leader").get("leaderId"))
        stayed = ask_once("GET", "/rings/default/leader")["epoch"] == epoch
        print(f"  the leader {'stayed' if stayed else 'changed'}; lost leases: {lost()}; lost sessions: {len(ended)}", flush=True)


if __name__ == "__main__":
    for chosen in [writers, registrations, quota]:
        if chosen.__name__ in sys.argv[1:] or not sys.argv[1:]:
            measure(chosen)
