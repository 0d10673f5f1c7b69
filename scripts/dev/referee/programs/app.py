"""The referee's application in Python. App.java and go/main.go do the same; referee_rules.py describes the journal."""

import fcntl
import importlib
import logging
import os
import random
import signal
import struct
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import IO, Any

ringdaemon: Any = importlib.import_module("ringdaemon")
FOLDER, HOST = os.environ["REFEREE_FOLDER"], os.environ["REFEREE_HOST"]
journal = os.open(f"{FOLDER}/journal", os.O_WRONLY | os.O_APPEND)


def millis() -> int:
    return int(time.time() * 1000)


def note(event: str, work: str, epoch: int = 0, asked: int = 0) -> None:
    os.write(journal, f"{millis()} {event} {work} {epoch} {HOST} {os.getpid()} {asked}\n".encode())


def try_lock(file: IO[str]) -> bool:
    try:
        fcntl.fcntl(file, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0))
    except BlockingIOError:
        return False
    return True


def task(work: str, held: Callable[[], bool], epoch: int = 0, asked: int = 0) -> None:
    with open(f"{FOLDER}/locks/{work}", "a") as lock:
        note("begin" if try_lock(lock) else "meet", work, epoch, asked)
        while held():
            try_lock(lock)
            note("step", work, epoch, asked)
            time.sleep(0.5)
        note("end", work, epoch, asked)


def run_once(job: str, period: int, has_due_times: bool = False) -> None:
    asked = millis()
    due = datetime.fromtimestamp(asked // 1000 // period * period, UTC) if has_due_times else None

    def run() -> None:
        end = time.monotonic() + 1
        task(job, lambda: time.monotonic() < end, ringdaemon.once_epoch(), asked)

    try:
        ringdaemon.once(job, run, every=period, due=due)
    except ringdaemon.JobError as error:
        print(error, flush=True)


def schedule() -> None:
    """One call in ten is so late that a turn between starts would be over."""
    run_once("daily", 86400)
    while True:
        time.sleep(10 - time.time() % 10 + (9 if random.random() < 0.1 else 0))
        run_once("report", 10, has_due_times=True)


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    threading.Thread(target=schedule, daemon=True).start()
    with (
        ringdaemon.Leader("billing", lambda term: task("billing", term.held, term.epoch), quick_failover=True),
        ringdaemon.Worker("cameras", lambda item: task(item.name, item.held, item.epoch), quick_failover=True),
        ringdaemon.register("web", id=f"{HOST}-python") as me,
    ):
        me.ready()
        me.lead(lambda term: task("web", term.held, term.epoch), quick_failover=True)
        while not stopped.wait(0.5):
            if me.is_mine("user-17"):
                note("serve", "user-17")


main()
