"""Three voters. scripts/bench pages: how long each page takes with ten times the usual amount of work.

A time runs from the request until the whole page has arrived. Each page is asked for 21 times, and the first time is shown apart,
because Java has compiled nothing for it yet.
"""

import contextlib
import json
import pathlib
import statistics
import tempfile
import time
from typing import Any

from pools import BASE, cluster, connect, until
from tables import ask, for_each

TARGETS, ITEMS, JOBS, LOCKS, ELECTIONS, WORKERS = (
    100_000,
    10_000,
    1_000,
    5_000,
    100,
    100,
)
PAGES = [
    "/",
    "/ring",
    "/health",
    "/memberlist",
    "/jobs",
    "/jobs?q=ring-1+job-0099",
    "/jobs?job=job-00500",
    "/pools",
    "/pools/cameras",
    "/pools/cameras?q=camera-0999",
    "/pools/cameras?worker=worker-7",
    "/pools/cameras?item=camera-09999",
    "/elections",
    "/elections?election=election-7",
    "/locks",
    "/locks?q=service/0499",
    "/targets",
    "/targets?q=node-09999",
]
LEASE = {"incarnation": "only", "lease": "10m"}


def lock(number: int) -> Any:
    session = ask(
        "PUT", "/v1/session/create", {"Name": "Consul API Lock", "TTL": "1h"}
    )["ID"]
    return ask("PUT", f"/v1/kv/service/{number:05}/leader?acquire={session}", "host")


def fill() -> None:
    until("locks have their room", lambda: ask("PUT", "/v1/kv/large", "x" * 400_000))
    until(
        "the pool exists",
        lambda: ask(
            "PUT",
            "/api/v1/pools/cameras",
            {"items": [f"camera-{it:05}" for it in range(ITEMS)]},
        ),
    )
    for_each(
        range(JOBS), lambda it: ask("POST", f"/api/v1/jobs/job-{it:05}/begin?every=24h")
    )
    for_each(range(LOCKS), lock)
    for_each(
        range(ELECTIONS),
        lambda it: ask(
            "POST", f"/api/v1/elections/election-{it}/candidates/first", LEASE
        ),
    )
    for_each(
        range(WORKERS),
        lambda it: ask("POST", f"/api/v1/pools/cameras/workers/worker-{it}", LEASE),
    )


def milliseconds(path: str) -> float:
    with contextlib.closing(connect(BASE)) as connection:
        began = time.monotonic()
        connection.request(
            "GET", path, headers={"Accept": "text/html", "Accept-Encoding": "gzip"}
        )
        response = connection.getresponse()
        response.read()
        if response.status != 200:
            raise SystemExit(f"{path} has the status {response.status}")
        return (time.monotonic() - began) * 1000


def main() -> None:
    print(
        f"{TARGETS:,} targets, {ITEMS:,} items with {WORKERS} workers, {JOBS:,} jobs, {LOCKS:,} locks, {ELECTIONS} elections"
    )
    with tempfile.TemporaryDirectory() as name:
        targets = pathlib.Path(name, "targets.json")
        targets.write_text(
            json.dumps([{"targets": [f"node-{it:06}:9100" for it in range(TARGETS)]}])
        )
        with cluster(
            pathlib.Path(name, "log"),
            settings=["locks.enabled=true", f"targets.nodes.files=['{targets}']"],
        ):
            fill()
            until(
                "the targets are read",
                lambda: ask("GET", "/api/v1/rings/default/targets/nodes"),
            )
            print(f"{'ms':40}{'first':>8}{'median':>8}{'slowest':>8}")
            for path in PAGES:
                first, *times = (milliseconds(path) for _ in range(21))
                print(
                    f"{path:40}{first:8.0f}{statistics.median(times):8.0f}{max(times):8.0f}",
                    flush=True,
                )


if __name__ == "__main__":
    main()
