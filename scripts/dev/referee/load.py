"""Clients that read everything whose size follows the data, and replace lists, as fast as the daemons answer."""

import http.client
import json
import os
import random
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

READERS = 32
WRITERS = 3
PATHS = ["/", "/health", "/jobs", "/pools", "/elections", "/memberlist", "/metrics", "/ring"]
PATHS += ["/api/v1/" + it for it in ("health", "jobs", "pools", "elections", "rings/default?tokens=true&keyHashes=mixed,fnv1a")]
LOCK_PATHS = ["/locks", "/v1/kv/?recurse", "/v1/kv/?recurse&stale", "/v1/session/list"]
# Sends a method, a path and a body to one daemon.
Client = Callable[[str, str, bytes | None], http.client.HTTPResponse]


def long_list(count: int) -> dict[str, object]:
    """4 MB for 10,000 items. Java needs two bytes for each of their characters, because of the euro sign."""
    return {"items": [{"name": str(it), "data": "€" + os.urandom(189).hex()} for it in range(count)]}


def run_load(clients: list[Client], pools: dict[str, int], paths: list[str], seconds: float) -> Counter[tuple[str, str]]:
    """Counts the answers by method and status. pools has the number of items of each."""
    end = time.monotonic() + seconds
    paths = paths + [prefix + pool for pool in pools for prefix in ("/pools/", "/api/v1/pools/", "/api/v1/pools/")]

    def ask(client: Client, method: str, path: str, body: bytes | None = None) -> tuple[str, str]:
        try:
            with client(method, path, body) as answer:
                while answer.read(1 << 20):
                    pass
                time.sleep(int(answer.getheader("Retry-After", "0")))
                return method, str(answer.status) if answer.status in (200, 503) else f"{answer.status} of {path}"
        except (OSError, http.client.HTTPException) as failure:
            time.sleep(1)
            return method, f"{type(failure).__name__} of {path}"

    def work(number: int) -> Counter[tuple[str, str]]:
        client, answers = clients[number % len(clients)], Counter[tuple[str, str]]()
        pool, count = list(pools.items())[number % len(pools)]
        while time.monotonic() < end:
            if number < WRITERS:
                answers[ask(client, "PUT", "/api/v1/pools/" + pool, json.dumps(long_list(count)).encode())] += 1
            else:
                answers[ask(client, "GET", random.choice(paths))] += 1
        return answers

    with ThreadPoolExecutor(READERS + WRITERS) as threads:
        return sum(threads.map(work, range(READERS + WRITERS)), Counter())
