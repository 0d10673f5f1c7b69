"""Clients that change the same keys and pools at all daemons. The program in the folder "checker" judges what they have seen."""

import http.client
import itertools
import json
import os
import random
import subprocess
import threading
import time
from base64 import b64decode, b64encode
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, NamedTuple

from network import FOLDER
from referee_cluster import BALLAST, BrokenPromise, Cluster
from referee_host import RefereeHost

# These lose data on purpose.
UNCHECKED = {"disaster", "wipe-two", "restore", "restore-without-one", "restore-in-blackout", "restore-without-copy", "restore-new-id"}
READS = ["get", "get", "list", "list", "watch"]
CONDITIONAL_WRITES = ["cas", "txn", "delete-cas", "release"]
KEY_VERBS = [*READS, *CONDITIONAL_WRITES, "put", "put", "delete", "acquire", "acquire"]
POOL_VERBS = ["set-items", "set-items", "add-items", "remove-items", "delete-pool"]
ITEMS = 4
GROUP_SECONDS = 10  # clients move on to new keys and pools, because short histories keep the search small
MEAN_PAUSE = 0.3
Request = dict[str, Any]  # see checker/model.go


class Answer(NamedTuple):
    status: int  # 0 if the request may have arrived
    body: Any = None
    is_strong: bool = False


def ask(host: RefereeHost, method: str, path: str, body: str = "") -> Answer:
    """Sends the request once, so each duplicate is the daemon's."""
    try:
        with host.send(method, path, body.encode(), timeout=20) as answer:
            text = answer.read()
    except ConnectionRefusedError:
        return Answer(503)
    except (OSError, http.client.HTTPException):
        return Answer(0)
    return Answer(answer.status, json.loads(text) if answer.status == 200 else text, answer.getheader("X-Ring-Daemon-Locks") == "strong")


class History:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._requests: list[Request] = []  # of the current event
        self._numbers = itertools.count()
        self._name = ""  # begins the names of the current event's keys and pools
        self.outcomes: Counter[str] = Counter()

    @contextmanager
    def checked(self, event: str) -> Iterator[None]:
        """The cluster must be healthy at the start and at the end."""
        if not self._cluster.setup.has_locks or event in UNCHECKED:
            yield
            return
        self._requests, self._name = [], f"{BALLAST}-history-{next(self._numbers)}"
        sessions = [self._insist("PUT", "/v1/session/create", '{"Checks": [], "NodeChecks": []}').body["ID"] for _ in range(3)]
        mixes = [verbs for verbs in (KEY_VERBS, KEY_VERBS, POOL_VERBS) for _ in self._cluster.hosts]
        stopped = threading.Event()
        with ThreadPoolExecutor(len(mixes)) as threads:
            clients = [threads.submit(self._run_client, number, verbs, sessions, stopped) for number, verbs in enumerate(mixes)]
            try:
                yield
            finally:
                stopped.set()
        for client in clients:
            client.result()
        self._finish(sessions)
        file = FOLDER / f"{self._name}.json"
        file.write_text(json.dumps(self._requests))
        verdict = subprocess.run([os.environ["REFEREE_CHECKER"], file], capture_output=True, text=True, check=False)
        if verdict.returncode:
            raise BrokenPromise(f"the checker says of {file}: {verdict.stderr}")
        self.outcomes.update(it["outcome"] for it in self._requests)

    def _run_client(self, number: int, verbs: list[str], sessions: list[str], stopped: threading.Event) -> None:
        chance, is_served = random.Random(), True
        while not stopped.wait(chance.uniform(0, 2 * MEAN_PAUSE)):
            host = self._cluster.hosts[number % len(self._cluster.hosts)]
            period = int(time.monotonic() / GROUP_SECONDS) + chance.randrange(2)
            # Each unknown outcome doubles the search, so after a failure the client only reads until its daemon answers.
            verb = chance.choice(verbs) if is_served else "get"
            request = {"client": number, "verb": verb, "group": f"{self._name}-{period}"}
            if verb in POOL_VERBS:
                is_served = self._edit_pool(host, request | {"group": f"{self._name}-{period}-pool", "items": chance.randrange(1, 1 << ITEMS)})
            else:
                is_served = self._use_key(host, request | {"key": chance.randrange(2), "session": chance.choice(sessions)})

    def _use_key(self, host: RefereeHost, request: Request) -> bool:
        index = 0
        if request["verb"] in ("watch", *CONDITIONAL_WRITES):
            before: Request = {**request, "verb": "get"}
            key = request["key"]
            if not self._read(host, before):
                return False
            index, seen = before["indexes"][key], before["seen"][key]
            request |= {"expected": seen.get("value", ""), "session": seen.get("session") or request["session"]}
        return self._read(host, request, index) if request["verb"] in READS else self._write(host, request, index)

    def _read(self, host: RefereeHost, request: Request, index: int = 0) -> bool:
        query = {"get": request.get("key"), "list": "?recurse", "watch": f"?recurse&index={index}&wait=1s"}[request["verb"]]
        answer = timed(request, host, "GET", f"/v1/kv/{request['group']}/{query}")
        if answer.status not in (200, 404) or not answer.is_strong:
            return False
        request |= {"seen": [{}, {}], "indexes": [0, 0]}
        for entry in answer.body if answer.status == 200 else []:
            key = int(entry["Key"][-1])
            request["seen"][key] = {"value": b64decode(entry["Value"]).decode(), "session": entry.get("Session", "")}
            request["indexes"][key] = entry["ModifyIndex"]
        return self._record(request, "done")

    def _write(self, host: RefereeHost, request: Request, index: int = 0) -> bool:
        verb, group, key = request["verb"], request["group"], request["key"]
        value = request["value"] = "" if "delete" in verb else str(next(self._numbers))
        if verb == "txn":
            steps: list[Request] = [{"Verb": "set", "Key": f"{group}/{1 - key}"}, {"Verb": "cas", "Key": f"{group}/{key}", "Index": index}]
            answer = timed(request, host, "PUT", "/v1/txn", json.dumps([{"KV": it | {"Value": b64encode(value.encode()).decode()}} for it in steps]))
        else:
            query = f"cas={index}" if "cas" in verb else f"{verb}={request['session']}" if verb in ("acquire", "release") else ""
            answer = timed(request, host, "PUT" if value else "DELETE", f"/v1/kv/{group}/{key}?{query}", value)
        if answer.status == 409 and b"no room" in answer.body:
            return False  # a full table says nothing about the condition. It is left out, so any effect of it fails the check
        return self._record(request, "refused" if answer.status == 409 or answer.body is False else outcome_of(answer))

    def _edit_pool(self, host: RefereeHost, request: Request) -> bool:
        items = [str(it) for it in range(ITEMS) if request["items"] >> it & 1]
        routes = {"set-items": ("PUT", "items"), "add-items": ("PATCH", "add"), "remove-items": ("PATCH", "remove"), "delete-pool": ("DELETE", "")}
        method, field = routes[request["verb"]]
        answer = timed(request, host, method, f"/api/v1/pools/{request['group']}?force=true", field and json.dumps({field: items}))
        if answer.status == 200:
            request |= {"added": answer.body["added"], "removed": answer.body["removed"]}
        return self._record(request, "refused" if answer.status == 404 else outcome_of(answer))

    def _record(self, request: Request, outcome: str) -> bool:
        """Returns whether the daemon has served the request."""
        if outcome:
            self._requests.append(request | {"outcome": outcome})
        return outcome in ("done", "refused")

    def _finish(self, sessions: list[str]) -> None:
        """Looks at everything once more, which shows the writes that were lost or made late. Then removes it."""
        self._repeat(self._write, {"verb": "put", "group": f"{self._name}-last", "key": 0})  # the shortest event has a write too
        for group in sorted({it["group"] for it in self._requests}):
            if group.endswith("-pool"):
                self._repeat(self._edit_pool, {"verb": "remove-items", "group": group, "items": (1 << ITEMS) - 1})
                self._insist("DELETE", f"/api/v1/pools/{group}")
            else:
                self._repeat(self._read, {"verb": "list", "group": group})
        self._insist("DELETE", f"/v1/kv/{self._name}-?recurse")
        for session in sessions:
            self._insist("PUT", f"/v1/session/destroy/{session}")

    def _repeat(self, send: Callable[[RefereeHost, Request], bool], request: Request) -> None:
        self._cluster.wait_out(lambda: "" if send(random.choice(self._cluster.hosts), request) else f"no daemon serves {request}")

    def _insist(self, method: str, path: str, body: str = "") -> Answer:
        answer = Answer(0)

        def refusal() -> str:
            nonlocal answer
            answer = ask(self._cluster.hosts[0], method, path, body)
            return "" if answer.status in (200, 204, 404) else f"status {answer.status}: {answer.body}"

        self._cluster.repeat_while_refused(f"{method} {path}", refusal)
        return answer


def timed(request: Request, host: RefereeHost, method: str, path: str, body: str = "") -> Answer:
    request |= {"host": host.name, "call": time.monotonic_ns()}
    answer = ask(host, method, path, body)
    request["return"] = time.monotonic_ns()
    return answer


def outcome_of(answer: Answer) -> str:
    """Empty if the daemon says that it has done nothing. Such a request is left out, so any effect of it fails the check."""
    if answer.status in (401, 422, 503):  # a token in rotation, a full table, no leader
        return ""
    if answer.status not in (200, 204, 0, 500, 504):
        raise BrokenPromise(f"a client of the checker has got {answer}")
    return "done" if answer.status in (200, 204) else "unknown"
