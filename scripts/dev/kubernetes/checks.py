"""Checks what docs/kubernetes/README.md promises, on real kubelets. "run" beside this file starts it."""

import argparse
import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from kube import (
    APPS,
    DAEMONS,
    ITEMS,
    LEAD,
    MANIFESTS,
    NODES,
    RING_LEAD,
    STATE,
    VOTERS,
    Failure,
    Ledger,
    Pod,
    api,
    attempt,
    check,
    edit_secret,
    get,
    keygen,
    kubectl,
    no_new_daemons,
    now,
    output,
    pods,
    refused,
    roll_out,
    run,
    secret,
    until,
)

CHART = MANIFESTS / "chart"
ledger = Ledger()
has_defaults = False  # whether the chart is installed with its defaults, and has passed all checks since


def helm(*arguments: str) -> subprocess.CompletedProcess[str]:
    return attempt(options.helm, "--namespace=rings", *arguments)


def upgrade(*arguments: str, chart: Path = CHART, image: str = "current") -> subprocess.CompletedProcess[str]:
    return helm("upgrade", "--install", "ring-daemon", str(chart), f"--set=image=ring-daemon:{image},applicationNamespaces={{shop}}", *arguments)


def revision() -> str:
    return str(json.loads(output(helm("history", "ring-daemon", "--output=json")))[-1]["revision"])


def clear() -> None:
    """Leaves the empty namespaces rings and shop, and new volumes."""
    global ledger, has_defaults
    has_defaults = False
    helm("uninstall", "ring-daemon", "--no-hooks")
    for namespace in "shop", "rings":
        kubectl("delete", "deployments,daemonsets,statefulsets,pods", "--all", "--grace-period=1", "-n", namespace)
    kubectl("delete", "namespace", "rings", "shop", "--ignore-not-found")
    kubectl("delete", "persistentvolumes", "--all")
    run("add-volumes")
    for namespace in "rings", "shop":
        kubectl("create", "namespace", namespace)
        kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
    until("the namespaces are new", lambda: not attempt("kubectl", "-n", "shop", "get", "serviceaccount", "default").returncode)
    ledger.close()
    ledger = Ledger()


def start_applications(image: str = "current") -> None:
    manifest = (MANIFESTS / "application.yaml").read_text().replace("registry.example/app:1", "registry.example/app:" + image)
    kubectl("apply", "-n", "shop", "--validate=strict", "-f", "-", text=manifest)
    roll_out()
    ledger.settle()


def defaults() -> None:
    global has_defaults
    if not has_defaults:
        clear()
        output(upgrade())
        start_applications()
        has_defaults = True


def nothing_stopped(since: float, but: str = "") -> None:
    ledger.settle()
    stopped = [it for it in ledger.stopped(since) if it != but]
    check(not stopped, f"no item or lead has stopped{but and ', apart from the ' + but} {stopped or ''}")


def check_install() -> None:
    """The defaults give a healthy cluster with voters and zones, which passes helm test."""
    defaults()
    check(api("pools/cameras")["strength"] == "strong", "the pool has voters")
    check({it["zone"] for it in api("rings/shop")["instances"]} == {"zone-1", "zone-2", "zone-3"}, "applications have the zones of their nodes")
    check(secret("ring-daemon-client", "shop").keys() == {"url", "worker.token"}, "applications get no other secret")
    check("Healthy" in output(helm("test", "ring-daemon", "--logs")), "helm test passes")
    refused("a misspelled value", "singlenode", upgrade("--set=singlenode=true"))
    refused("a grace without a unit", "grace", upgrade("--set=grace=60"))
    refused("fewer voters", "can't change its voters", upgrade("--set=singleNode=true"))
    refused("a missing secret", "has no secret absent", upgrade("--set=existingSecret=absent"))
    refused("another release's secret", "doesn't belong to this release", upgrade("--namespace=default"))


def check_crash() -> None:
    """After the crash of the leader's container, another pod leads within 20 s."""
    defaults()
    app = ledger.holder(LEAD)
    began = now()
    ledger.crash(app)
    until("a new term begins", lambda: ledger.started(LEAD, began))
    term = ledger.started(LEAD, began)
    assert term
    check(term.start - began <= 20, f"{'the restarted container' if term.holder == app.name else 'another pod'} leads {term.start - began:.1f} s after the crash")


def check_daemon_away() -> None:
    """The pod of the daemons' leader stays away for two minutes, and no item stops."""
    defaults()
    [daemon] = pods(NODES, api("rings/default/leader")["leaderId"])
    check(pods(APPS, daemon.node), f"an application runs on {daemon.node}")
    began = now()
    with no_new_daemons():
        daemon.delete()
        time.sleep(120)
        check(not pods(NODES, daemon.node), "its daemon was away for two minutes")
    roll_out()
    nothing_stopped(began, but=RING_LEAD)  # which needs the registration


def check_node_shutdown() -> None:
    """All pods of the leader's node are stopped together, and their work is handed over."""
    defaults()
    app = ledger.holder(LEAD)
    grants = [it for it in ledger.held() if it.holder == app.name and it.name != RING_LEAD]
    kubectl("cordon", app.node)
    try:
        with no_new_daemons():
            began = now()
            for pod in pods(DAEMONS, app.node) + pods(APPS, app.node):
                pod.delete("--wait=false")
            until("its work runs elsewhere", lambda: all(ledger.started(it.name, began) for it in grants))
    finally:
        kubectl("uncordon", app.node)
    pauses = [later.start - it.stop for it in grants if (later := ledger.started(it.name, began))]
    check(max(pauses) < 10, f"no lease had to end: the longest pause was {max(pauses):.1f} s")
    roll_out()
    replace_applications()  # one on each node again


def replace_applications() -> None:
    kubectl("rollout", "restart", "deployment/my-app", "-n", "shop")
    kubectl("rollout", "status", "deployment/my-app", "-n", "shop", "--timeout=600s")


def check_mistyped() -> None:
    """A mistyped option or account is refused. Without that check, it harms no old pod that restarts."""
    defaults()
    good, before = revision(), (pods(DAEMONS), secret())
    refused("a mistyped option", "min_leas", upgrade("--set=config.pools.min_leas=0s"))
    refused("a mistyped account", "http.auth:3", upgrade("--set=accounts={reader anonymus}"))
    check((pods(DAEMONS), secret()) == before, "no pod or secret has changed")
    output(upgrade("--set=config.pools.min_leas=0s,checkUpgrades=false,nodes.updateStrategy.type=OnDelete"))
    until("a new voter says why it fails", lambda: "min_leas" in json.dumps(get("pod", "ring-daemon-voter-2")["status"]))
    crash_and_return(pods(NODES)[0])
    crash_and_return(pods(VOTERS)[0])
    output(helm("rollback", "ring-daemon", good))
    pods(VOTERS)[2].delete()
    roll_out()


def crash_and_return(daemon: Pod) -> None:
    daemon.crash()
    until(f"the old pod {daemon.name} is ready after a crash", lambda: (it := daemon.again()).restarts > daemon.restarts and it.ready)


def check_rollback() -> None:
    """An upgrade and its rollback stop no work, and the rollback brings back no retired key."""
    defaults()
    began, earlier, old, new = now(), revision(), secret()["gossip.keys"], keygen()
    for keys in [old, new], [new, old], [new]:
        counts = {it: kubectl("logs", it.name).count("gossip uses keys") for it in pods(DAEMONS)}
        edit_secret("gossip.keys", "\n".join(keys))
        kubectl("annotate", "--overwrite", "pods", "--all", f"refresh={now()}")  # the kubelet then updates their files at once
        until("all daemons use the changed keys", lambda: all(kubectl("logs", it.name).count("gossip uses keys") > count for it, count in counts.items()))  # noqa: B023
    output(upgrade("--set=grace=61s"))
    roll_out()
    output(helm("rollback", "ring-daemon", earlier))
    check(secret()["gossip.keys"] == new, "the secret has only the new key")
    roll_out()
    nothing_stopped(began)


def check_token() -> None:
    """A new worker's token causes no 401, and the old one ends with the upgrade."""
    defaults()
    began, earlier, old, new = now(), revision(), secret()["worker.token"], keygen()
    daemons, apps = pods(NODES), pods(APPS)
    edit_secret("worker.token", new)
    statuses = set()
    with ThreadPoolExecutor() as executor:
        upgraded = executor.submit(upgrade)
        while not upgraded.done():
            tokens = {it.on_node("cat", f"/var/lib/kubelet/pods/{it.uid}/volumes/kubernetes.io~secret/secret/worker.token") for it in apps}
            with suppress(Failure):  # while the hook replaces it
                tokens.add(secret("ring-daemon-client", "shop")["worker.token"])  # what a new pod would get
            statuses |= {it.ask("/api/v1/pools", token)[0] for it in daemons for token in tokens}
            time.sleep(2)
    output(upgraded.result())
    check(statuses == {200} and tokens == {new}, f"every daemon accepted every application's token all the time, for {now() - began:.0f} s {statuses}")
    output(helm("rollback", "ring-daemon", earlier))
    check(secret("ring-daemon-client", "shop")["worker.token"] == new, "a rollback keeps the new token")
    until("the old token is refused", lambda: all(it.ask("/api/v1/pools", old)[0] == 401 for it in daemons))
    time.sleep(20)  # longer than a lease
    nothing_stopped(began)
    check(not [it for it in ledger.messages if re.search(r"\b401\b", it.split(" ", 2)[2])], "no application has logged a 401")


def check_dead_node() -> None:
    """A dead node's work moves, the budget keeps the other voters, and the other nodes' daemons are updated."""
    defaults()
    node = pods(VOTERS)[2].node  # a StatefulSet replaces no pod before this one, so the majority stays
    names = [it.name for it in ledger.held() if it.holder in {app.name for app in pods(APPS, node)} and it.name != RING_LEAD]
    began = now()
    run("ip", "link", "set", node, "nomaster")
    try:
        until("its work runs elsewhere", lambda: all(ledger.started(it, began) for it in names))
        until("Kubernetes has noticed", lambda: not any(it.ready for it in pods(DAEMONS, node)))
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "ring-daemon-voter-0"}, "deleteOptions": {"dryRun": ["All"]}}
        evict = ["kubectl", "create", "--raw=/api/v1/namespaces/rings/pods/ring-daemon-voter-0/eviction", "-f", "-"]
        until("the budget keeps a second voter", lambda: "disruption budget" in attempt(*evict, text=json.dumps(eviction)).stderr)
        old = {it.uid for it in pods(NODES)}
        output(upgrade("--set=podLabels.updated=yes"))
        until("the other nodes have new daemons", lambda: sum(it.ready and it.uid not in old for it in pods(NODES)) == 2)
    finally:
        run("ip", "link", "set", node, "master", "nodes")
    roll_out()
    output(upgrade())
    roll_out()


def check_lost_volume() -> None:
    """A voter with a new volume gets the data from the others."""
    defaults()
    began = now()
    run("add-volumes")
    kubectl("delete", "persistentvolumeclaim", "data-ring-daemon-voter-0", "--wait=false")
    pods(VOTERS)[0].delete()
    roll_out()
    nothing_stopped(began)


def check_reinstall() -> None:
    """A new installation, at once, has the same secret and pools, and all voters can be reached."""
    defaults()
    reinstall()


def reinstall(*arguments: str) -> None:
    before = secret()
    kubectl("exec", "daemonset/ring-daemon", "--", "ring-daemon", "pool", "kept", "--count=3")
    output(helm("uninstall", "ring-daemon", "--wait"))
    output(upgrade(*arguments))
    roll_out()
    check(secret() == before, "the secret is the same")
    until("the pool is back", lambda: api("pools/kept"))
    remove = ["kubectl", "-n", "rings", "exec", "daemonset/ring-daemon", "--", "ring-daemon", "pool", "kept", "--delete"]
    until("there is a leader, which deletes it", lambda: not attempt(*remove).returncode)  # a pool without workers isn't healthy


def check_upgrade() -> None:
    """A cluster from the released chart upgrades with its pools, and its released clients lose nothing."""
    clear()
    released = Path(os.environ["RELEASED"]) / "docs/kubernetes/chart"
    output(upgrade(chart=released, image="released"))
    start_applications("released")
    began, before = now(), secret()
    output(helm("upgrade", "ring-daemon", str(CHART), "--reuse-values", "--set=image=ring-daemon:current"))
    roll_out()
    nothing_stopped(began)
    check(secret() == before and secret("ring-daemon-client", "shop")["worker.token"] == before["worker.token"], "the secrets are the same")
    check([it["item"] for it in api("pools/cameras")["items"]] == ITEMS, "the pool is the same")
    with no_new_daemons():
        pods(NODES, ledger.holder(LEAD).node)[0].delete()
        time.sleep(20)  # longer than the lease that the clients ask for
    roll_out()
    nothing_stopped(began)
    output(upgrade(chart=released, image="released"))
    roll_out()
    nothing_stopped(began)
    check(secret() == before, "the released chart takes over again, with the same secret")


def check_single_node() -> None:
    """With singleNode, work outlasts the voter's pod, and a new installation mends itself."""
    clear()
    output(upgrade("--set=singleNode=true"))
    start_applications()
    check(not get("poddisruptionbudgets")["items"], "no budget blocks a drain")
    refused("more voters", "can't change its voters", upgrade())
    began = now()
    pods(VOTERS)[0].delete()
    roll_out()
    nothing_stopped(began)
    reinstall("--set=singleNode=true")


def check_restricted() -> None:
    """It runs with rights in one namespace, with a user ID as OpenShift gives it, with HTTPS, and with the optional objects."""
    clear()
    kubectl("create", "rolebinding", "tenant", "--clusterrole=admin", "--user=tenant")
    key, certificate = str(STATE / "tls.key"), str(STATE / "tls.crt")
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-keyout", key, "-out", certificate,
        "-addext", "subjectAltName=DNS:ring-daemon.rings.svc,DNS:ring-daemon-any.rings.svc")
    kubectl("create", "secret", "tls", "https", "--key", key, "--cert", certificate)
    values = {
        "image": "ring-daemon:current",
        "singleNode": True,
        "createPriorityClass": False,
        "podSecurityContext": {"runAsUser": 1000650000, "fsGroup": 1000650000},
        "commonLabels": {"team": "shop"},
        "networkPolicy": {"enabled": True},
        "nodes": {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
            {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-1"]}]}]}}}},
        "extraVolumes": [{"name": "https", "secret": {"secretName": "https", "defaultMode": 0o440}}],
        "extraVolumeMounts": [{"name": "https", "mountPath": "/etc/https"}],
        "config": {"server": {"tls_cert_path": "/etc/https/tls.crt", "tls_key_path": "/etc/https/tls.key"}},
        "env": [{"name": "RING_DAEMON_CA_FILE", "value": "/etc/https/tls.crt"}],
    }
    (STATE / "values.json").write_text(json.dumps(values))
    install = ["--kube-as-user=tenant", "upgrade", "--install", "ring-daemon", str(CHART), "--values", str(STATE / "values.json")]
    output(helm(*install))
    roll_out()
    check([it.node for it in pods(NODES)] == ["node-1"] and len(pods("team=shop")) == 2, "the pods have the affinity and the label")
    check(re.search(r"Uid:\s+1000650000", kubectl("exec", "daemonset/ring-daemon", "--", "cat", "/proc/1/status")), "the daemon has the user ID")
    until("helm test passes", lambda: not helm("--kube-as-user=tenant", "test", "ring-daemon").returncode)
    before = secret()
    output(helm(*install, "--set=existingSecret=ring-daemon"))
    check(secret() == before, "the chart's secret can become an existing one")
    for_openshift = output(helm("template", str(CHART), "--set=image=any", "--api-versions=security.openshift.io/v1"))
    check("65532" not in for_openshift, "on OpenShift the chart names no ID")
    kubectl("scale", "statefulset/ring-daemon-voter", "--replicas=0")
    until("a daemon that reaches no voter isn't ready", lambda: not pods(NODES)[0].ready)
    check(helm("test", "ring-daemon").returncode, "helm test then fails")


def check_manifests() -> None:
    """A restricted namespace accepts the plain manifests, with the secret of docs/kubernetes-manifests.md."""
    clear()
    page = (MANIFESTS.parent / "kubernetes-manifests.md").read_text()
    steps = re.search(r" +ring-daemon keygen > gossip.keys.*?kubectl create secret [^\n]*", page, re.DOTALL)
    assert steps
    run("sh", "-ec", f"cd {STATE}; PATH={MANIFESTS.parents[1]}/scripts:$PATH\n{steps[0]} --namespace=rings")
    kubectl("apply", "--validate=strict", "-f", str(MANIFESTS))  # no node has their images
    count = sum(it["spec"].get("replicas", 3) for it in get("deployments,statefulsets,daemonsets")["items"])
    until("all pods are created", lambda: len(get("pods")["items"]) == count)
    volumes = [volume for it in get("pods")["items"] for volume in it["spec"]["volumes"]]
    check({it["key"] for volume in volumes for it in volume.get("secret", {}).get("items", [])} <= secret().keys(), "the secret has their keys")


CHECKS: dict[str, Callable[[], None]] = {
    name.removeprefix("check_").replace("_", "-"): function for name, function in list(globals().items()) if name.startswith("check_")
}
parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--helm", default="helm", help="another Helm than version 4")
parser.add_argument("--list", action="store_true")
parser.add_argument("checks", nargs="*")
options = parser.parse_args()
if unknown := set(options.checks) - CHECKS.keys():
    parser.error(f"no check {', '.join(unknown)}; there are: {' '.join(CHECKS)}")
if options.list:
    print(*(f"  {name:14} {function.__doc__}" for name, function in CHECKS.items()), sep="\n")
    sys.exit()

failed = []
for name in options.checks or CHECKS:
    print(f"{name}: {CHECKS[name].__doc__}")
    try:
        CHECKS[name]()
        if ledger.grants:
            ledger.settle()
            ledger.check_successions()
    except (Failure, TimeoutError) as failure:
        print("  FAILED:", failure)
        print(kubectl("get", "pods", "--all-namespaces", "--output=wide"), api("health"), *ledger.held(), *ledger.messages[-40:], sep="\n")
        for pod in pods(DAEMONS):
            print(pod.name, attempt("kubectl", "-n", "rings", "logs", "--tail=25", pod.name).stdout, sep="\n")
        failed.append(name)
        has_defaults = False
sys.exit("FAILED: " + " ".join(failed) if failed else 0)
