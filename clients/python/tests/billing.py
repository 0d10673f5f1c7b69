"""The work of the programs in with_servers.py. Each step holds a file lock, and writes its begin and end into a journal."""

import fcntl
import os
import threading
import time
from collections.abc import Callable
from typing import Any

import ringdaemon

VERSION = "first"  # a test edits its copy


def note(event: str, epoch: int) -> None:
    with open("journal", "a", encoding="utf-8") as journal:
        journal.write(f"{event} {os.getpid()} {epoch} {time.monotonic()} {VERSION}\n")


def charge_next(epoch: int) -> None:
    with open("lock", "wb") as lock:
        try:
            fcntl.lockf(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)  # unlike flock(), a fork doesn't inherit it
        except OSError:
            note("met", epoch)
        note("begin", epoch)
        time.sleep(0.3)
        note("end", epoch)


def bill(term: ringdaemon.Term) -> None:
    while term.held():
        charge_next(term.epoch)


async def bill_async(term: ringdaemon.Term) -> None:
    while True:
        await ringdaemon.to_thread(charge_next, term.epoch)


def keep_asking(leader: ringdaemon.Leader) -> None:
    def ask() -> None:
        while True:
            if leader.held():
                charge_next(leader.epoch)
            time.sleep(0.01)

    threading.Thread(target=ask, daemon=True).start()


def wsgi(environ: object, start_response: Callable[..., object]) -> list[bytes]:
    start_response("200 OK", [])
    return [b"%d" % os.getpid()]


async def asgi(scope: dict[str, Any], receive: object, send: Callable[..., Any]) -> None:
    if scope["type"] == "http":
        await send({"type": "http.response.start", "status": 200})
        await send({"type": "http.response.body", "body": b"%d" % os.getpid()})
