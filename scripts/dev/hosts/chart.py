"""Replaces all daemon pods of the Helm chart, one by one and then at once, under applications in another namespace.

No pool may be lost, no item may have two holders, and no epoch may go back. Needs helm and yq.
This is the sample that runs without kubelets. scripts/dev/kubernetes/run checks the chart on real ones.
"""

import argparse
import json
import math
import os
import sys
import time
from typing import Any

import chart_etcd
import chart_values
from grants import Grant, moves, violations
from network import PROGRAM, ROOT, begin, check, end, now
from pods import Cluster, Pod, parse
from referee_errors import unexpected_exceptions
from waiting import until

ITEMS = [f"camera-{number}" for number in range(6)]
WORK = sorted([*ITEMS, "billing", "lead of the ring"])  # see chart_app.py
DEFAULT_LEASE = 15
GRACE = 120  # twice the default, because five daemons that start at once can take a minute on a busy machine


def events(app: Pod) -> list[dict[str, Any]]:
    return [json.loads(line) for line in app.log.read_text().splitlines() if line.startswith("{") and line.endswith("}")]


def grants() -> list[Grant]:
    """All that the applications have had, in the order of their starts."""
    found = []
    for app in apps:
        latest = {}
        for event in events(app):
            if "start" in event:
                latest[event["start"]] = Grant(event["start"], event["epoch"], app.name, event["at"])
                found.append(latest[event["start"]])
            elif "stop" in event:
                latest[event["stop"]].stop = event["at"]
    return sorted(found, key=lambda it: it.start)


def held() -> list[str]:
    return sorted(it.name for it in grants() if it.stop == math.inf)


def ask(path: str) -> Any:
    return json.loads(nodes[0].get("/api/v1/" + path) or "{}")


def is_settled() -> bool:
    """Whether all daemons are healthy, the applications share the pool evenly, and all work is done."""
    for pod in cluster.running:
        pod.require_running()
    shares = [it["items"] for it in ask("pools/cameras").get("workers", []) if it["status"] == "active"]
    keys = [[event["keys"] for event in events(app) if "keys" in event][-1:] for app in apps]
    return (
        all(json.loads(it.get("/api/v1/health") or "{}").get("status") == "healthy" for it in daemons)
        and shares == [len(ITEMS) // len(apps)] * len(apps)
        and held() == WORK
        and all(keys)
        and sum(it[0] for it in keys) == 100
    )


def settle(what: str) -> None:
    try:
        print(f"{what}: settled after {until(what, is_settled):.0f} s")
    except TimeoutError:
        print(held(), ask("pools/cameras"), *(it.exec("status").stdout for it in daemons), sep="\n")
        raise
    until("a leader among the daemons", lambda: ask("rings/default/leader").get("leaderId"))
    leader_epochs.append(ask("rings/default/leader")["epoch"])


def replace(pods: list[Pod], pause: float = 0) -> None:
    for pod in pods:
        pod.terminate()
    for pod in pods:
        pod.remove()
    time.sleep(pause)
    for pod in pods:
        pod.start()
    for pod in pods:
        until(f"{pod.name} is ready", pod.is_ready)


def replace_one_by_one() -> None:
    before = [events(app) for app in apps]
    for pod in daemons:
        replace([pod], pause=DEFAULT_LEASE if pod is nodes[0] else 0)  # as if the node pulled a new image
        settle(f"{pod.name} replaced")
    news = [event for app, earlier in zip(apps, before) for event in events(app)[len(earlier) :]]
    check(not news, f"one by one: the applications keep their items, leaders and keys {news or ''}")


def replace_all() -> None:
    began = now()
    replace(daemons)
    settle("all replaced at once")
    stopped = [it.name for it in grants() if began < it.stop < math.inf]
    check(not stopped, f"all at once: the applications keep their items and leaders {stopped or ''}")


def restart_applications() -> None:
    """Makes the daemons grant everything anew, from what they have kept."""
    began = now()
    for app in apps:
        app.terminate()
    for app in apps:
        app.remove()
        app.entrypoint = application  # without the items, so it can't create the pool again
        app.start()
    settle("applications restarted")
    check({it.name for it in grants() if it.start > began} == set(WORK), "all items and leads are granted anew")


def run_hook(name: str) -> None:
    """Runs one of the chart's pods that ends by itself."""
    [found] = [it for it in cluster.all("Pod") if it["metadata"]["name"] == "ring-daemon-" + name]
    workload = {"kind": "Pod", "metadata": found["metadata"], "spec": {"template": found}}
    pod = Pod(cluster, workload, name, node_names[0], [f"PATH={ROOT}/scripts:{os.environ['PATH']}"])
    pod.container["args"] = pod.container["command"]
    pod.start()
    assert pod.process
    code = pod.process.wait(300)
    pod.remove()
    check(code == 0 and "Warning" not in pod.log.read_text(), f"the hook {name} passes: {pod.log.read_text().strip()}")


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--etcd", action="store_true", help="use a real etcd in place of the voters; needs etcd, etcdctl and openssl")
with_etcd = parser.parse_args().etcd
begin("helm", "yq", *(["etcd", "etcdctl", "openssl"] if with_etcd else []), own_clocks=False)
chart_values.check_objects()
chart_values.check_recommended_options()
chart_values.check_refusals()
chart_values.check_limited_namespaces()
chart_values.check_upgrades()
chart_values.check_certificate()

values = f"grace={GRACE}s,applicationNamespaces={{shop}}"
values += f",config.pools.min_lease={GRACE}s"  # no fallback helps while all pods are away
# On a busy machine, a daemon that stalls would be taken for dead, and keys would move. The profile saves processor time.
values += ",config.memberlist.ping_interval=4s,env[0].name=RING_DAEMON_PROFILE,env[0].value=small"
manifests = ROOT / "docs/kubernetes"
cluster = Cluster([*chart_values.render(f"{values},{chart_etcd.VALUES}"), chart_etcd.start()] if with_etcd else chart_values.render(values))
[daemon_set] = cluster.all("DaemonSet")
[deployment] = parse((manifests / "application.yaml").read_text())
deployment["metadata"]["namespace"] = "shop"
application = [sys.executable, "-B", str(ROOT / "scripts/dev/hosts/chart_app.py")]

node_names = ["node-0", "node-1"]
voters = [
    Pod(cluster, stateful_set, f"{stateful_set['metadata']['name']}-{it}", f"node-{it}", [PROGRAM])
    for stateful_set in cluster.all("StatefulSet")
    for it in range(stateful_set["spec"]["replicas"])
]
nodes = [Pod(cluster, daemon_set, "daemon-on-" + it, it, [PROGRAM]) for it in node_names]
apps = [Pod(cluster, deployment, f"app-{it}", node_names[it], [*application, *ITEMS]) for it in range(2)]
daemons = [*reversed(voters), *nodes]  # in the order of a rolling update
leader_epochs: list[int] = []

for one in [*apps, *daemons]:
    one.start()
settle("installed")
check(ask("pools/cameras")["strength"] == "strong", "the pool has voters or etcd")
check({it["zone"] for it in ask("rings/shop")["instances"]} == {"zone-of-" + it for it in node_names}, "applications have the zones of their nodes")
check(nodes[0].exec("pool", "cameras", "--add=" + ITEMS[0]).returncode == 0, "an operator's command in a daemon's pod needs no options")
check(not any("no effect" in it.log.read_text() for it in daemons), "the configuration has no option without effect")
if with_etcd:
    run_hook("check-node")
    run_hook("test")

replace_one_by_one()
replace_all()
restart_applications()

check([it["item"] for it in ask("pools/cameras")["items"]] == ITEMS, "no pool is lost")
wrong = violations(grants())
check(not wrong, f"no item or lead has two holders, and no epoch goes back, in {len(moves(grants()))} moves {wrong or ''}")
check(leader_epochs == sorted(leader_epochs) and leader_epochs[0] < leader_epochs[-1], "the epoch of the daemons' leader grows")
exceptions = [record for it in daemons for record in unexpected_exceptions(it.log.read_text())]
check(not exceptions, f"no daemon logs an exception {''.join(exceptions[:1])}")
end()
