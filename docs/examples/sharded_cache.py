"""A cache that keeps each key on two hosts, and loses none when its processes are restarted one after the other.

    PYTHONPATH=clients/python python3 docs/examples/sharded_cache.py 9000     (on each host; further ports for more processes)
    curl -X PUT -d Alice http://127.0.0.1:9000/user-17
    curl http://127.0.0.1:9000/user-17                                            (ask any process)

The processes send each other lines of "KEY VERSION VALUE", with KEY and VALUE percent-encoded. ShardedCache.java does the same,
so both can share a ring. Unlike a real cache, it has no authentication and never evicts a key.
"""

from __future__ import annotations

import contextlib
import http.client
import signal
import socket
import socketserver
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler
from typing import NamedTuple
from urllib.parse import quote, unquote_to_bytes

import ringdaemon


class Entry(NamedTuple):
    version: int  # Unix microseconds of the write; the greater one wins
    value: bytes


entries: dict[bytes, Entry] = {}
lock = threading.RLock()  # for entries
me: ringdaemon.Registration


def encode(some: dict[bytes, Entry]) -> bytes:
    return "".join(f"{quote(key, safe='')} {one.version} {quote(one.value, safe='')}\n" for key, one in some.items()).encode()


def decode(lines: bytes) -> dict[bytes, Entry]:
    fields = (line.split(b" ") for line in lines.splitlines())
    return {unquote_to_bytes(key): Entry(int(version), unquote_to_bytes(value)) for key, version, value in fields}


def merge(some: dict[bytes, Entry]) -> None:
    with lock:
        for key, entry in some.items():
            entries[key] = max(entry, entries.get(key, entry))


def snapshot() -> dict[bytes, Entry]:
    with lock:
        return dict(entries)


def call(address: str, method: str, path: str, body: bytes | None = None) -> bytes | None:
    """Asks another process. Returns None if a GET finds nothing, and raises OSError for any failure."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=10)) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            answer = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise OSError(f"{address}: {error}") from None
    if response.status == 404 and method == "GET":
        return None
    if response.status >= 300:
        raise OSError(f"{address} answers {response.status} to {method} {path}")
    return answer


def hand_over(change: ringdaemon.Handover) -> None:
    """Runs after each change of the ring. If it raises, the client calls it again."""
    if change.gained:
        for peer in change.peers:  # ask all, because any of them may have the only copy
            merge(decode(call(peer.address, "POST", "/_fetch", str(change.gained).encode()) or b""))

    sent: dict[bytes, Entry] = {}
    batches: dict[str, dict[bytes, Entry]] = {}
    for key, entry in snapshot().items():
        for holder in change.holders(key) if change.lost(key) else ():  # a key without any holder stays here
            batches.setdefault(holder.address, {})[key] = sent[key] = entry
    for address, batch in batches.items():
        call(address, "POST", "/_store", encode(batch))

    with lock:
        for key, entry in sent.items():
            if change.lost(key) and entries[key] == entry:  # the key may have come back meanwhile, or have a newer value
                del entries[key]


def put(key: bytes, value: bytes) -> tuple[int, bytes]:
    holders = me.holders(key)
    if not holders:
        return 503, b"no process holds this key\n"
    line = encode({key: Entry(time.time_ns() // 1000, value)})
    for holder in holders:
        call(holder.address, "POST", "/_store", line)
    return 204, b""


def get(key: bytes) -> tuple[int, bytes]:
    status = 503
    for holder in me.holders(key):
        try:
            value = call(holder.address, "GET", "/_local/" + quote(key, safe=""))
        except OSError:
            continue  # the next one has a copy
        if value is not None:
            return 200, value
        status = 404  # a holder that is JOINING may not have fetched it yet, so ask the others, too
    return status, b""


def store(some: dict[bytes, Entry]) -> tuple[int, bytes]:
    with lock:  # so that a hand-over either finds these keys, or they are refused
        if not all(me.holds(key) for key in some):
            return 409, b"this process doesn't hold all of these keys\n"
        merge(some)
    return 204, b""


def answer(method: str, path: str, body: bytes) -> tuple[int, bytes]:
    if (method, path) == ("POST", "/_fetch"):
        ranges, view = ringdaemon.Ranges.parse(body.decode()), me.ring.ring
        if not view.instances:  # the hash of keys comes with the first view
            return 503, b"the ring isn't known yet\n"
        return 200, encode({key: entry for key, entry in snapshot().items() if view.token_of(key) in ranges})
    if (method, path) == ("POST", "/_store"):
        return store(decode(body))
    if method == "GET" and path.startswith("/_local/"):
        entry = entries.get(unquote_to_bytes(path[len("/_local/") :]))
        return (200, entry.value) if entry else (404, b"")
    key = unquote_to_bytes(path[1:])
    if not key or method == "POST":
        return 400, b"use GET /KEY or PUT /KEY\n"
    return put(key, body) if method == "PUT" else get(key)


class Handler(BaseHTTPRequestHandler):
    def serve(self) -> None:
        try:
            length = int(self.headers.get("Content-Length", "0"))
            body = self.rfile.read(max(0, length))
            if len(body) != length or "Transfer-Encoding" in self.headers:
                raise ValueError("the body must be as long as Content-Length says")
            status, body = answer(self.command, self.path.partition("?")[0], body)
        except ValueError as error:
            status, body = 400, f"{error}\n".encode()
        except OSError as error:
            status, body = 503, f"{error}\n".encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = serve


class Server(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6 if socket.has_dualstack_ipv6() else socket.AF_INET
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


def main(port: int) -> None:
    global me
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # so that the end of `with` leaves the ring
    server = Server(("", port), Handler)  # listens already, because peers write to this process as soon as it has registered
    with ringdaemon.register("cache", port=port, replicas=2, on_handover=hand_over) as me:
        threading.Thread(target=server.serve_forever, daemon=True).start()  # also serves while this process leaves
        me.ready()
        print("ready", flush=True)
        while True:
            time.sleep(3600)


if __name__ == "__main__":
    if len(sys.argv) != 2 or not sys.argv[1].isdecimal() or not 0 < int(sys.argv[1]) < 65536:
        sys.exit("Usage: sharded_cache.py PORT")
    try:
        main(int(sys.argv[1]))
    except KeyboardInterrupt:
        pass
    except (ringdaemon.RegistrationError, OSError) as error:
        sys.exit(str(error))
