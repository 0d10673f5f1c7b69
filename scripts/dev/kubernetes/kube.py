"""What checks.py does to a cluster, and how it sees which application holds what."""

import base64
import http.client
import json
import math
import os
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, BinaryIO

import waiting
from grants import Grant, moves, violations

ROOT = Path(__file__).resolve().parents[3]
MANIFESTS = ROOT / "docs/kubernetes"
STATE = Path(os.environ.get("KUBECONFIG", "")).parent
ITEMS = [str(number) for number in range(6)]
LEAD, RING_LEAD = "billing", "lead of the ring"  # see scripts/dev/hosts/chart_app.py
WORK = sorted([*ITEMS, LEAD, RING_LEAD])
DAEMONS, APPS = "app.kubernetes.io/component", "app.kubernetes.io/name=my-app"  # selectors
NODES, VOTERS = DAEMONS + "=ring-node", DAEMONS + "=ring-voter"


class Failure(Exception):
    pass


def check(good: object, what: str) -> None:
    if not good:
        raise Failure(what)
    print("  ok:", what)


def now() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def until(what: str, condition: Callable[[], object], limit: float = 400) -> None:
    print(f"  ok: {what}, after {waiting.until(what, condition, limit, pause=1):.0f} s")


def attempt(*command: str, text: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=1200, check=False)


def run(*command: str, text: str = "") -> str:
    return output(attempt(*command, text=text))


def output(result: subprocess.CompletedProcess[str]) -> str:
    if result.returncode:
        raise Failure(f"{' '.join(result.args)}: {result.stdout}{result.stderr}")
    return result.stdout


def refused(what: str, message: str, result: subprocess.CompletedProcess[str]) -> None:
    if not result.returncode or message not in result.stdout + result.stderr:
        raise Failure(f'not refused with "{message}": {what}: {result.stdout}{result.stderr}')
    print("  ok: refused", what)


def kubectl(*arguments: str, text: str = "") -> str:
    return run("kubectl", "--namespace=rings", *arguments, text=text)


def get(*arguments: str) -> Any:
    return json.loads(kubectl("get", "--output=json", *arguments))


def secret(name: str = "ring-daemon", namespace: str = "rings") -> dict[str, str]:
    return {key: base64.b64decode(text).decode() for key, text in get("secret", name, "-n", namespace)["data"].items()}


def edit_secret(key: str, text: str) -> None:
    kubectl("patch", "secret", "ring-daemon", "--patch", json.dumps({"stringData": {key: text}}))


def keygen() -> str:
    return base64.b64encode(os.urandom(32)).decode()


@dataclass(frozen=True)
class Pod:
    namespace: str
    name: str
    uid: str
    node: str
    ip: str
    container: str
    restarts: int
    ready: bool

    def on_node(self, *command: str) -> str:
        return run("on-node", self.node.removeprefix("node-"), *command)

    def crash(self) -> None:
        self.on_node("ctr", "-n", "k8s.io", "tasks", "kill", "--signal=KILL", self.container)

    def delete(self, *options: str) -> None:
        kubectl("delete", "pod", self.name, "-n", self.namespace, *options)

    def again(self) -> Pod:
        return next(it for it in pods(DAEMONS) if it.uid == self.uid)

    def ask(self, path: str, token: str = "") -> tuple[int, str]:
        """The status and the body of a daemon's answer; 0 if there is none."""
        as_kubelet = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        as_kubelet.check_hostname, as_kubelet.verify_mode = False, ssl.CERT_NONE
        connection = http.client.HTTPSConnection(self.ip, 7980, timeout=15, context=as_kubelet)
        try:
            connection.request("GET", path, headers={"Authorization": "Bearer " + token} if token else {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()


def pods(selector: str, node: str = "") -> list[Pod]:
    found = []
    for it in get("pods", "--all-namespaces", "--selector", selector)["items"]:
        meta, status = it["metadata"], it["status"]
        [container] = status.get("containerStatuses", [{}])
        ready = any(one["type"] == "Ready" and one["status"] == "True" for one in status.get("conditions", [])) and "deletionTimestamp" not in meta
        found.append(Pod(meta["namespace"], meta["name"], meta["uid"], it["spec"].get("nodeName", ""), status.get("podIP", ""),
                         container.get("containerID", "").rpartition("/")[2], container.get("restartCount", 0), ready))
    return [it for it in found if node in ("", it.node)]


def api(path: str) -> Any:
    """The answer of any ready daemon, or nothing."""
    answers = (it.ask("/api/v1/" + path) for it in pods(NODES) if it.ready)
    return next((json.loads(body) for status, body in answers if status == 200), {})


def roll_out() -> None:
    began = now()
    for workload in "statefulset/ring-daemon-voter", "daemonset/ring-daemon":
        kubectl("rollout", "status", workload, "--timeout=600s")
    print(f"  ok: the daemons are rolled out, after {now() - began:.0f} s")


@contextmanager
def no_new_daemons() -> Iterator[None]:
    kubectl("create", "quota", "none", "--hard=pods=0")
    until("no pod can be created", lambda: get("quota", "none")["status"].get("used"))
    try:
        yield
    finally:
        kubectl("delete", "quota", "none")
        kubectl("annotate", "--overwrite", "daemonsets,statefulsets", "--all", f"retry={now()}")  # ends the controllers' pause


class Ledger:
    """Follows the logs of the applications that start from now on. The kubelet deletes a log with its pod."""

    def __init__(self) -> None:
        self.grants: list[Grant] = []
        self.messages: list[str] = []  # of the client library
        self._earlier = set(self._logs())
        self._files: dict[Path, BinaryIO] = {}
        self._latest: dict[tuple[Path, str], Grant] = {}
        self._closed = threading.Event()
        threading.Thread(target=self._follow, daemon=True).start()

    def close(self) -> None:
        self._closed.set()

    @staticmethod
    def _logs() -> Iterator[Path]:
        return STATE.glob("node-*/log/pods/shop_*/app/*.log")

    def _follow(self) -> None:
        while not self._closed.wait(0.5):
            with suppress(FileNotFoundError):
                for path in set(self._logs()) - self._earlier - self._files.keys():
                    self._files[path] = path.open("rb")
            for path, file in self._files.items():
                while (line := file.readline()).endswith(b"\n"):
                    self._read(path, line.decode().rstrip("\n"))
                file.seek(-len(line), os.SEEK_CUR)

    def _read(self, path: Path, line: str) -> None:
        pod = path.parts[-3].split("_")[1]
        at, stream, _, text = line.split(" ", 3)
        if stream == "stderr":
            self.messages.append(f"{at} {pod} {text}")
        elif "start" in (event := json.loads(text)):
            self._latest[path, event["start"]] = grant = Grant(event["start"], event["epoch"], pod, event["at"])
            self.grants.append(grant)
        elif "stop" in event:
            self._latest[path, event["stop"]].stop = event["at"]

    def held(self) -> list[Grant]:
        return [it for it in self.grants if it.stop == math.inf]

    def holder(self, name: str) -> Pod:
        [pod] = [it.holder for it in self.held() if it.name == name]
        return next(it for it in pods(APPS) if it.name == pod)

    def started(self, name: str, since: float) -> Grant | None:
        return next((it for it in self.grants if it.name == name and it.start > since), None)

    def stopped(self, since: float) -> list[str]:
        return [it.name for it in self.grants if since < it.stop < math.inf]

    def crash(self, app: Pod) -> None:
        grants = [it for it in self.held() if it.holder == app.name]
        app.crash()
        for grant in grants:
            grant.stop = now()

    def is_settled(self) -> bool:
        """Whether the cluster is healthy, all work is done, and the three applications share the pool evenly."""
        held = self.held()
        holders = [it.holder for it in held if it.name in ITEMS]
        if sorted(it.name for it in held) != WORK or any(holders.count(it) != 2 for it in holders):
            return False
        apps = pods(APPS)
        return len(apps) == 3 and all(it.ready for it in apps + pods(DAEMONS)) and api("health").get("status") == "healthy"

    def settle(self) -> None:
        until("all work is done, and the cluster is healthy", self.is_settled)

    def check_successions(self) -> None:
        wrong = violations(self.grants)
        check(not wrong, f"nothing had two holders and no epoch went back, in {len(moves(self.grants))} moves {wrong or ''}")
