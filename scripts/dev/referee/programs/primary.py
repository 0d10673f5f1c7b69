"""Leads as Patroni's main loop does, with Patroni's own client for Consul, and without PostgreSQL. The leader counts in Patroni's key
"config". Whoever reads a smaller number than was confirmed exits, which fails the run.

Patroni doesn't measure its own lease: after a freeze, it stays the primary while it repeats its requests. So this has a watchdog, as
docs/patroni.md advises."""

import json
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path

from patroni.dcs.consul import Consul  # type: ignore[import-not-found]
from patroni.exceptions import DCSError  # type: ignore[import-not-found]
from patroni.postgresql.mpp import get_mpp  # type: ignore[import-not-found]

TASK = sys.argv[1]
NAME = os.environ["REFEREE_HOST"]
CONFIRMED = Path(os.environ["REFEREE_FOLDER"]) / "confirmed"  # has as many bytes as writes were confirmed
TOKEN = Path(os.environ["RING_DAEMON_TOKEN_FILE"])
TIMES = {"ttl": 30, "loop_wait": 10, "retry_timeout": 10}  # Patroni's defaults
WATCHDOG = TIMES["ttl"] - TIMES["loop_wait"]  # seconds. The client renews its session only once in each loop_wait


class Primary:
    def __init__(self) -> None:
        self._token = TOKEN.read_text().strip()
        consul = {"host": "127.0.0.1:7980", "token": self._token}
        self._store = Consul({"scope": "referee", "name": NAME, **consul, **TIMES}, get_mpp({}))
        self._task: subprocess.Popen[bytes] | None = None
        signal.signal(signal.SIGALRM, lambda *_: self._demote())

    def run(self) -> None:
        while True:
            if (token := TOKEN.read_text().strip()) != self._token:  # in a rotation, an operator edits Patroni's file and reloads it
                self._token = token
                self._store.reload_config({"consul": {"token": token}, **TIMES})
            try:
                self._step()
            except DCSError:
                self._demote()
            time.sleep(0.2 if self._task else 1)

    def _step(self) -> None:
        began = time.monotonic()
        confirmed = CONFIRMED.stat().st_size
        cluster = self._store.get_cluster()
        count = cluster.config.data["count"] if cluster.config else 0
        if count < min(confirmed, CONFIRMED.stat().st_size):  # the referee empties the file before it restores a store
            self._demote()
            sys.exit(f"{confirmed} writes were confirmed, but the count is {count}")
        if cluster.is_unlocked():
            self._demote()
            leads = self._store.attempt_to_acquire_leader()
        else:
            leads = cluster.leader.name == NAME and self._store.update_leader(cluster, None)
            if leads and not self._task:
                # With a new session, Patroni's client deletes the key and acquires it again, but ignores whether another was faster.
                holder = self._store.get_cluster().leader
                leads = holder is not None and holder.name == NAME
        left = began + WATCHDOG - time.monotonic()
        if not leads or left <= 0:
            self._demote()
        elif self._task and random.random() < 0.01:  # a switchover
            self._demote()
            self._store.delete_leader(cluster.leader)
            time.sleep(2)
        else:
            signal.setitimer(signal.ITIMER_REAL, left)
            # If the referee kills this process, the task ends too, as with the watchdog of Patroni.
            self._task = self._task or subprocess.Popen(["setpriv", "--pdeathsig=KILL", TASK, "patroni", "0"])
            if self._store.set_config_value(json.dumps({"count": count + 1}), cluster.config.version if cluster.config else 0):
                with CONFIRMED.open("ab") as file:
                    file.write(b".")

    def _demote(self) -> None:
        signal.setitimer(signal.ITIMER_REAL, 0)
        if self._task:
            self._task.kill()
            self._task.wait()
            self._task = None


CONFIRMED.touch()
Primary().run()
