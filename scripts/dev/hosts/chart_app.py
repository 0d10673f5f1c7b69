"""The application of chart.py and of scripts/dev/kubernetes. It has the client's default settings, and prints an event as a line of JSON."""

import importlib
import json
import logging
import os
import signal
import socket
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "clients/python"))
ringdaemon = importlib.import_module("ringdaemon")


def report(**event: object) -> None:
    os.write(1, json.dumps(event | {"at": time.clock_gettime(time.CLOCK_BOOTTIME)}).encode() + b"\n")


def hold(name: str, grant: Any) -> None:
    report(start=name, epoch=grant.epoch)
    while grant.wait(1):
        pass
    report(stop=name, epoch=grant.epoch)


def answer_probes() -> None:
    with socket.create_server(("", 8080), family=socket.AF_INET6 if (both := socket.has_dualstack_ipv6()) else socket.AF_INET, dualstack_ipv6=both) as server:
        while True:
            with suppress(OSError), server.accept()[0] as probe:
                probe.recv(4096)
                probe.sendall(b"HTTP/1.0 200 OK\r\n\r\n")


logging.basicConfig(level=logging.INFO)
stopped = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopped.set())
items = sys.argv[1:] or None
with ringdaemon.register("shop", port=8080, spread="zones") as me:
    me.ready()
    threading.Thread(target=answer_probes, daemon=True).start()
    me.lead(lambda term: hold("lead of the ring", term))
    with ringdaemon.Worker("cameras", lambda item: hold(item.name, item), items=items), ringdaemon.Leader("billing", lambda term: hold("billing", term)):
        last = None
        while not stopped.wait(0.1):
            keys = sum(me.is_mine(f"key-{number}") for number in range(100))
            if keys != last:
                report(keys=keys)
            last = keys
