"""The application of chart.py. It has the client's default settings, and prints an event as a line of JSON."""

import importlib
import json
import os
import signal
import sys
import threading
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "clients/python"))
ringdaemon = importlib.import_module("ringdaemon")


def report(**event: object) -> None:
    os.write(1, json.dumps(event | {"at": time.clock_gettime(time.CLOCK_BOOTTIME)}).encode() + b"\n")


def hold(name: str, grant: Any) -> None:
    report(start=name, epoch=grant.epoch)
    while grant.wait(1):
        pass
    report(stop=name, epoch=grant.epoch)


stopped = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopped.set())
items = sys.argv[1:] or None
with ringdaemon.register("shop", port=8080, spread="zones") as me:
    me.ready()
    me.lead(lambda term: hold("lead of the ring", term))
    with ringdaemon.Worker("cameras", lambda item: hold(item.name, item), items=items), ringdaemon.Leader("billing", lambda term: hold("billing", term)):
        last = None
        while not stopped.wait(0.1):
            keys = sum(me.is_mine(f"key-{number}") for number in range(100))
            if keys != last:
                report(keys=keys)
            last = keys
