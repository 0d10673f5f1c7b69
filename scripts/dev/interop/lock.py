"""Elects a leader with python-consul2, and prints "held" and "lost" in turn.

    lock.py HOST:PORT KEY
"""

import sys
import time

import consul
import requests

HOST, PORT = sys.argv[1].rsplit(":", 1)
KEY = sys.argv[2]
TTL = 10
client = consul.Consul(host=HOST, port=int(PORT))


def lead(session):
    """Returns when the session no longer holds the key, or could not be renewed in time."""
    renewed = time.monotonic()
    while time.monotonic() - renewed < TTL:
        try:
            began = time.monotonic()
            client.session.renew(session)
            renewed = began
            if client.kv.get(KEY)[1].get("Session") != session:
                return
        except consul.NotFound:
            return
        except (consul.ConsulException, requests.RequestException) as error:
            print(error, file=sys.stderr, flush=True)
        time.sleep(0.5)


while True:
    try:
        session = client.session.create(name="python", ttl=TTL, lock_delay=1)
        index, entry = client.kv.get(KEY)
        while not client.kv.put(KEY, "python", acquire=session):
            if entry is not None and "Session" in entry:
                index, entry = client.kv.get(KEY, index=index, wait="3s")  # renew in time
            else:
                time.sleep(0.5)  # a lock-delay
                index, entry = client.kv.get(KEY)
            client.session.renew(session)
        print("held", flush=True)
        lead(session)
        print("lost", flush=True)
    except (consul.ConsulException, requests.RequestException) as error:
        print(error, file=sys.stderr, flush=True)
        time.sleep(1)
