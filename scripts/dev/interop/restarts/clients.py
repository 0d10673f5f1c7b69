"""Clients for restarts.py: clients.py patroni|keys|renewals HOST:PORT.

Each prints "held" once it has what it must keep, and any other line if something is wrong.
"""

import os
import sys
import time

import consul  # type: ignore[import-not-found]
from patroni.dcs import get_dcs  # type: ignore[import-not-found]
from patroni.exceptions import DCSError  # type: ignore[import-not-found]

KEYS = 1000


def patroni(address: str) -> None:
    """Makes the calls of Patroni's main loop, without PostgreSQL."""
    name = str(os.getpid())
    times = {"ttl": 60, "loop_wait": 10, "retry_timeout": 25}
    dcs = get_dcs({"scope": "db", "name": name, "consul": {"host": address}, **times})
    started = False
    while True:
        try:
            leader = dcs.get_cluster().leader
            dcs.touch_member({"state": "running"})
            if leader is None:
                if started:
                    print("no leader")
                if dcs.attempt_to_acquire_leader():
                    print("held")
            elif leader.name == name:
                if not dcs.update_leader(dcs.cluster, None):
                    print("lost")
                dcs.watch(None, 10)
            else:
                dcs.watch(leader.version, 10)
            started = True
        except DCSError as error:
            print(error)


def keys(address: str) -> None:
    """Reads keys that exist, ten a second."""
    client = consul.Consul(*address.split(":"))
    while True:
        for number in range(KEYS):
            time.sleep(0.1)
            try:
                index, entry = client.kv.get(f"many/{number}")
            except (OSError, consul.ConsulException) as error:
                if str(error).startswith("503"):
                    print(error)
                continue
            if entry is None or entry["ModifyIndex"] != int(index):
                print(f"many/{number} at index {index}: {entry}")


def renewals(address: str) -> None:
    """Renews a session every 30 s, on a connection that is idle in between."""
    client = consul.Consul(*address.split(":"))
    session = client.session.create(ttl=60)
    print("held")
    pause = 30
    while True:
        time.sleep(pause)
        try:
            client.session.renew(session)
            pause = 30
        except consul.NotFound:
            print("lost")
            session = client.session.create(ttl=60)
        except (OSError, consul.ConsulException):
            pause = 1


if __name__ == "__main__":
    {"patroni": patroni, "keys": keys, "renewals": renewals}[sys.argv[1]](sys.argv[2])
