"""Three daemons on the etcd or Consul whose URL is the argument. "scripts/bench store-pools" starts both, and then this.

It measures how long an application has no leader, and what workers at rest write to the store.
"""

import base64
import json
import pathlib
import sys
import tempfile
import time
import urllib.request
from typing import NamedTuple

from pools import cluster, large_pool, successions

REST = 60  # seconds


class Writes(NamedTuple):
    """The store's revision or index, and that of each key's last write."""

    latest: int
    keys: dict[str, int]


def read_writes(store: str) -> Writes:
    kind, addresses = store.split("://")
    url = "http://" + addresses.split(",")[0]
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    if kind == "consul":
        with opener.open(url + "/v1/kv/?recurse", timeout=30) as answer:
            return Writes(int(answer.headers["X-Consul-Index"]), {it["Key"]: it["ModifyIndex"] for it in json.load(answer)})
    all_keys = {"key": "AA==", "range_end": "AA==", "keys_only": True}
    with opener.open(url + "/v3/kv/range", json.dumps(all_keys).encode(), timeout=30) as answer:
        found = json.load(answer)
    return Writes(int(found["header"]["revision"]), {base64.b64decode(it["key"]).decode(): int(it["mod_revision"]) for it in found["kvs"]})


def rest(store: str, label: str) -> set[str]:
    """Returns the keys that were written or deleted."""
    time.sleep(15)  # the last grants are stored
    before = read_writes(store)
    time.sleep(REST)
    after = read_writes(store)
    changed = {key for key, _ in before.keys.items() ^ after.keys.items()}
    print(f"{label}: in {REST} s the revision or index rises by {after.latest - before.latest}; changed keys: {sorted(changed)}", flush=True)
    return changed


def main(store: str) -> None:
    print(store, flush=True)
    with tempfile.TemporaryDirectory() as name, cluster(pathlib.Path(name, "log"), store):
        of_heartbeats = rest(store, "Without workers")
        with large_pool():
            added = rest(store, "With 20 workers at rest") - of_heartbeats
        print(f"Keys that changed only with workers: {sorted(added) or 'none'}", flush=True)
        successions(pathlib.Path(name, "events"))


if __name__ == "__main__":
    main(sys.argv[1])
