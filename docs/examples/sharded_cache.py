"""A cache that keeps each key on two hosts. A rolling deploy fails no request, loses no key and brings back no old value.

    PYTHONPATH=clients/python python3 docs/examples/sharded_cache.py 9000     (on each host; further ports for more processes)
    curl -X PUT -d Alice http://127.0.0.1:9000/user-17
    curl http://127.0.0.1:9000/user-17                                            (ask any process)
    curl -X DELETE http://127.0.0.1:9000/user-17

The processes send each other lines of "KEY VERSION VALUE", with KEY and VALUE percent-encoded. The line of a deleted key has no
VALUE. ShardedCache.java does the same, so both can share a ring. Unlike a real cache, it has no authentication and never evicts a key.
"""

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

TOMBSTONE_SECONDS = 600  # much longer than a copy can be on its way
ROUTE_SECONDS = 30  # long enough for the ring to notice a dead host


class Entry(NamedTuple):
    """Of two entries, the greater one wins. That of a deleted key is a tombstone: it keeps older copies from coming back."""

    version: int  # Unix microseconds of the write
    deleted: bool
    value: bytes


entries: dict[bytes, Entry] = {}
lock = threading.RLock()  # for entries
me: ringdaemon.Registration


def encode(some: dict[bytes, Entry]) -> bytes:
    lines = (f"{quote(key, safe='')} {one.version}" + ("" if one.deleted else " " + quote(one.value, safe="")) for key, one in some.items())
    return "".join(line + "\n" for line in lines).encode()


def decode(lines: bytes) -> dict[bytes, Entry]:
    fields = (line.split(b" ", 2) for line in lines.splitlines())
    return {unquote_to_bytes(key): Entry(int(version), not value, unquote_to_bytes(b"".join(value))) for key, version, *value in fields}


def merge(some: dict[bytes, Entry]) -> None:
    with lock:
        for key, entry in some.items():
            entries[key] = max(entry, entries.get(key, entry))


def snapshot() -> dict[bytes, Entry]:
    with lock:
        return dict(entries)


def drop_old_tombstones() -> None:
    oldest = (time.time() - TOMBSTONE_SECONDS) * 1_000_000
    with lock:
        for key in [key for key, entry in entries.items() if entry.deleted and entry.version < oldest]:
            del entries[key]


def call(address: str, method: str, path: str, body: bytes | None = None) -> bytes:
    """Asks another process. Raises NotOwnerError if that doesn't hold a key, and OSError for any other failure."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=10)) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            answer = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise OSError(f"{address}: {error}") from error
    if response.status >= 300:
        failure = ringdaemon.NotOwnerError if response.status == 409 else OSError
        raise failure(f"{address} answers {response.status} to {method} {path}")
    return answer


def hand_over(change: ringdaemon.Handover) -> None:
    """Runs after each change of the ring. If it raises, the client calls it again."""
    if change.gained:
        for peer in change.peers:  # ask all, because any of them may have the only copy
            merge(decode(call(peer.address, "POST", "/_fetch", str(change.gained).encode())))

    sent: dict[bytes, Entry] = {}
    batches: dict[str, dict[bytes, Entry]] = {}
    for key, entry in snapshot().items():
        for holder in change.holders(key) if change.lost(key) else ():  # a key without any holder stays here
            batches.setdefault(holder.address, {})[key] = sent[key] = entry
    for address, batch in batches.items():
        call(address, "POST", "/_store", encode(batch))

    with lock:
        for key, entry in sent.items():
            if change.lost(key) and entries.get(key) == entry:  # the key may have come back meanwhile, or have a newer value
                del entries[key]


def write(key: bytes, value: bytes | None) -> None:
    """None deletes the key. All attempts carry one version, so repeating them is harmless."""
    some = {key: Entry(time.time_ns() // 1000, value is None, value or b"")}
    me.route_all(
        key,
        local=lambda: store(some),
        remote=lambda holder: call(holder.address, "POST", "/_store", encode(some)),
        timeout=ROUTE_SECONDS,
        idempotent=True,
    )


def read(key: bytes) -> bytes | None:
    """Asks all holders, because one that has just gained the key may not have fetched it yet."""
    copies: list[Entry] = []
    me.route_all(
        key,
        local=lambda: copies.extend(load(key).values()),
        remote=lambda holder: copies.extend(decode(call(holder.address, "GET", "/_local/" + quote(key, safe=""))).values()),
        timeout=ROUTE_SECONDS,
        idempotent=True,
    )
    return max(copies).value if copies and not max(copies).deleted else None


def store(some: dict[bytes, Entry]) -> None:
    with lock:  # so that a hand-over either finds these keys, or they are refused
        if not all(me.holds(key) for key in some):
            raise ringdaemon.NotOwnerError("this process doesn't hold all of these keys")
        merge(some)


def load(key: bytes) -> dict[bytes, Entry]:
    with lock:
        if not me.holds(key):
            raise ringdaemon.NotOwnerError("this process doesn't hold this key")
        return {key: entries[key]} if key in entries else {}


def answer(method: str, path: str, body: bytes) -> tuple[int, bytes]:
    if (method, path) == ("POST", "/_fetch"):
        ranges, view = ringdaemon.Ranges.parse(body.decode()), me.ring.ring
        if not view.instances:  # the hash of keys comes with the first view
            return 503, b"the ring isn't known yet\n"
        return 200, encode({key: entry for key, entry in snapshot().items() if view.token_of(key) in ranges})
    if (method, path) == ("POST", "/_store"):
        store(decode(body))
        return 204, b""
    if method == "GET" and path.startswith("/_local/"):
        return 200, encode(load(unquote_to_bytes(path[len("/_local/") :])))
    key = unquote_to_bytes(path[1:])
    if not key or method == "POST":
        return 400, b"use GET, PUT or DELETE /KEY\n"
    if method == "GET":
        value = read(key)
        return (404, b"") if value is None else (200, value)
    write(key, body if method == "PUT" else None)
    return 204, b""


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
        except ringdaemon.NotOwnerError as error:
            status, body = 409, f"{error}\n".encode()
        except OSError as error:
            status, body = 503, f"{error}\n".encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = do_POST = serve


class Server(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6 if socket.has_dualstack_ipv6() else socket.AF_INET
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


def main(port: int) -> None:
    global me
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # like Ctrl-C, so that the end of `with` leaves the ring
    server = Server(("", port), Handler)  # listens already, because peers write to this process as soon as it has registered
    with ringdaemon.register("cache", port=port, replicas=2, on_handover=hand_over) as me:
        threading.Thread(target=server.serve_forever, daemon=True).start()  # also serves while this process leaves
        with contextlib.suppress(KeyboardInterrupt):
            me.ready()
            print("ready", flush=True)
            while True:
                for _ in range(50):
                    time.sleep(0.2)  # short, because a signal that another thread receives doesn't wake this one
                drop_old_tombstones()
    time.sleep(1)  # the port stays open until the other hosts have heard that this process has left


if __name__ == "__main__":
    if len(sys.argv) != 2 or not sys.argv[1].isdecimal() or not 0 < int(sys.argv[1]) < 65536:
        sys.exit("Usage: sharded_cache.py PORT")
    try:
        main(int(sys.argv[1]))
    except KeyboardInterrupt:
        pass
    except (ringdaemon.RegistrationError, OSError) as error:
        sys.exit(str(error))
