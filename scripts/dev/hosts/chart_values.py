"""Renders the Helm chart, and checks what it makes of the values for etcd and limited namespaces. chart.py runs this."""

import base64
import functools
import hashlib
import json
import re
import shutil
import subprocess
from pathlib import Path

from network import FOLDER, ROOT, check
from pods import Object, parse

CHART = ROOT / "docs/kubernetes/chart"
RECOMMENDED = ROOT / "ring-daemon/src/main/resources/io/ringdaemon/daemon/config/recommended.txt"
ETCD = "etcd.endpoints={a:2379,b:2379}"


def helm(values: str, *more: str, chart: Path = CHART) -> subprocess.CompletedProcess[str]:
    command = ["helm", "template", "ring-daemon", str(chart), "--namespace=rings", "--kube-version=1.34.0", "--set", "image=unused," + values, *more]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def render(values: str, *more: str) -> list[Object]:
    result = helm(values, *more)
    if result.returncode:
        raise RuntimeError(result.stderr)
    return parse(result.stdout)


def daemon_set(objects: list[Object]) -> Object:
    [found] = [it for it in objects if it["kind"] == "DaemonSet"]
    return found


def check_objects() -> None:
    values = ",networkPolicy.enabled=true,podMonitor.enabled=true,config.locks.enabled=true,etcd.ca.secret=tls,etcd.user=ring,etcd.password.secret=login"
    objects = render(ETCD + values, "--is-upgrade")
    names = sorted(f"{it['kind']} {it['metadata']['name'].removeprefix('ring-daemon')}".strip() for it in objects if it["kind"] != "Secret")
    wanted = ["DaemonSet", "NetworkPolicy", "Pod -check-node", "Pod -test", "PodMonitor", "PriorityClass .rings", "Service", "Service -any"]
    check(names == wanted, f"with etcd, the chart has no voters and no volume claims {'' if names == wanted else names}")
    pod = daemon_set(objects)["spec"]["template"]
    [config] = parse(pod["metadata"]["annotations"]["ring-daemon/config"])
    check("voter" not in json.dumps(config) and config["locks"] == {"enabled": True}, "nor do the daemons' options name voters")
    specs = [pod["spec"], *(it["spec"] for it in objects if it["kind"] == "Pod")]
    mounted = [{it["name"]: it["secret"]["items"] for it in spec["volumes"] if it["name"].startswith("etcd-")} for spec in specs]
    keys = {"etcd-ca": [{"key": "ca.crt", "path": "ca.crt"}], "etcd-password": [{"key": "password", "path": "password"}]}
    check(mounted == [keys] * 3, "daemons and hooks get only the named keys of etcd's secrets")
    selectors = [it["spec"].get("podSelector") or it["spec"]["selector"] for it in objects if it["kind"] in ("NetworkPolicy", "PodMonitor")]
    labels = pod["metadata"]["labels"]
    selected = [it["matchLabels"].items() <= labels.items() and all(labels[rule["key"]] in rule["values"] for rule in it["matchExpressions"]) for it in selectors]
    check(selected == [True, True], "the network policy and the pod monitor select the daemons")


def lacking(values: str, scope: str) -> list[str]:
    """The recommended options that a new installation doesn't set."""
    objects = render("config.locks.enabled=true," + values)
    [config] = parse(daemon_set(objects)["spec"]["template"]["metadata"]["annotations"]["ring-daemon/config"])
    rows = [line.split(" | ") for line in RECOMMENDED.read_text().splitlines()[2:]]
    paths = [row[0].split("=")[0].replace("*", "default") for row in rows if row[1] in ("always", "new", scope)]
    return [path for path in paths if not functools.reduce(lambda block, name: block.get(name, {}), path.split("."), config)]


def check_recommended_options() -> None:
    """A daemon can't see the processes of other pods, so it has no proof of a crash. With etcd, an upgrade must turn nothing on."""
    check(lacking("", "always") == ["quick_failover"], "the chart has the recommended options")
    chosen = ",etcd.healthFromMesh=true"
    check(lacking(ETCD + chosen, "store") == ["quick_failover"], "with etcd it has them after one more value")
    for value in ("true", "false"):
        [config] = parse(daemon_set(render(f"{ETCD},etcd.jobsAsEntries={value}"))["spec"]["template"]["metadata"]["annotations"]["ring-daemon/config"])
        check(json.dumps(config["rings"]["default"]["jobs_as_entries"]) == value, f"etcd.jobsAsEntries={value} is passed on")


def text_in(secret: Object, key: str) -> str:
    return base64.b64decode(secret["data"][key]).decode()


def chart_with_secrets_in_files(name: str) -> Path:
    """Without a cluster "lookup" finds nothing, so a copy of the chart reads the installed secrets from files."""
    chart = Path(shutil.copytree(CHART, FOLDER / name))
    lookup = r'lookup "v1" "Secret" (\S+) (\$name|\((?:[^()]|\([^()]*\))*\))'
    for template in chart / "templates/secrets.yaml", chart / "templates/_names.tpl":
        template.write_text(re.sub(lookup, r'$.Files.Get (print \1 "." \2) | default "{}" | fromJson', template.read_text()))
    return chart


def check_certificate() -> None:
    def deploy(chart: Path, values: str, *more: str) -> tuple[str, str]:
        """Returns the applications' CA, and the scheme of the daemons' probes and of the applications' URL."""
        objects = parse(helm(values, *more, chart=chart).stdout)
        schemes = {daemon_set(objects)["spec"]["template"]["spec"]["containers"][0]["readinessProbe"]["httpGet"]["scheme"].lower()}
        ca = ""
        for secret in (it for it in objects if it["kind"] == "Secret"):
            (chart / "{namespace}.{name}".format(**secret["metadata"])).write_text(json.dumps(secret))
            if secret["metadata"]["name"] == "ring-daemon-client":
                schemes.add(text_in(secret, "url").split(":")[0])
                ca = secret["data"].get("ca.crt", "")
        return ca, " ".join(schemes)

    new, old = chart_with_secrets_in_files("new-chart"), chart_with_secrets_in_files("old-chart")
    ca, scheme = deploy(new, "grace=60s")
    check(bool(ca) and scheme == "https", "a new installation has TLS")
    check(deploy(new, "grace=60s", "--is-upgrade") == (ca, "https"), "an upgrade keeps its certificate")
    check(deploy(old, "existingSecret=own") == ("", "http"), "an existingSecret gets no certificate")
    check(deploy(old, "config.server.tls_cert_path=") == ("", "http"), "TLS can be left out")
    check(deploy(old, "grace=60s", "--is-upgrade") == ("", "http"), "an upgrade doesn't turn TLS on")
    check(deploy(old, "grace=60s") == ("", "http"), "nor does an installation that finds the secret of an earlier one")


def check_limited_namespaces() -> None:
    chart = chart_with_secrets_in_files("limited-chart")

    def upgrade(values: str) -> tuple[str, list[str]]:
        """Returns the hash of the token in the namespace shop, and each version of the accounts that the daemons get."""
        secrets = [it for it in parse(helm(values, "--is-upgrade", chart=chart).stdout) if it["kind"] == "Secret"]
        secrets.sort(key=lambda it: int(it["metadata"]["annotations"]["helm.sh/hook-weight"]))
        for secret in secrets:
            (chart / "{namespace}.{name}".format(**secret["metadata"])).write_text(json.dumps(secret))
        [token] = [text_in(it, "worker.token") for it in secrets if it["metadata"]["namespace"] == "shop"]
        return hashlib.sha256(token.encode()).hexdigest(), [text_in(it, "http.auth") for it in secrets if it["metadata"]["name"] == "ring-daemon"]

    unlimited, limited = "applicationNamespaces={shop}", "limitedNamespaces.shop={shop-,service/shop/}"
    shared, _ = upgrade(unlimited)
    own, [during, after] = upgrade(limited)
    line = f"worker token namespace.shop sha256:{own} prefixes=shop-,service/shop/\n"
    check(own != shared and line in during and line in after, "a limited namespace gets a token of its own, which the daemons accept first")
    check(upgrade(limited) == (own, [after]), "an upgrade keeps that token")
    _, [during, after] = upgrade(unlimited)
    check(line in during and own not in after, "a token that is replaced works until the applications have the new one")
    check(upgrade(limited)[0] != own, "a namespace that was removed doesn't get its old token back")


def check_refusals() -> None:
    for values, cause in {
        "etcd.ca.secret=tls": "need etcd.endpoints",
        ETCD + ",etcd.user=ring": "both etcd.user and etcd.password.secret",
        "etcd.endpoints={no-port}": "endpoints",
        "limitedNamespaces.shop={shop-*}": "limitedNamespaces",
        "limitedNamespaces.shop={shop-},applicationNamespaces={shop}": "a token without limits",
        "limitedNamespaces.shop={shop-},existingSecret=s": "doesn't change an existingSecret",
    }.items():
        check(cause in helm(values).stderr, f"{values} is refused with its cause")
    earlier = "existingSecret=s,etcd=null,limitedNamespaces=null"
    check(helm(earlier).stdout == helm("existingSecret=s").stdout != "", "the values of an earlier release, which lack etcd, give the same objects")


def check_upgrades() -> None:
    """Without a cluster "lookup" finds nothing, so a copy of the chart reads the installed DaemonSet from a file."""
    chart = Path(shutil.copytree(CHART, FOLDER / "chart"))
    nodes = chart / "templates/nodes.yaml"
    lookup = 'lookup "apps/v1" "DaemonSet" .Release.Namespace (include "ring-daemon.name" .)'
    nodes.write_text(nodes.read_text().replace(lookup, '.Files.Get "installed.json" | fromJson'))
    voters = "grace=60s"
    for installed, upgrades in {voters: {voters: True, ETCD: False}, ETCD: {voters: False, ETCD + ",etcd.prefix=other": False, "etcd.endpoints={c:2379}": True}}.items():
        (chart / "installed.json").write_text(json.dumps(daemon_set(render(installed))))
        for values, allowed in upgrades.items():
            result = helm(values, chart=chart)
            good = result.returncode == 0 if allowed else "an upgrade can't move them" in result.stderr
            check(good, f"an upgrade from {installed} to {values} is {'allowed' if allowed else 'refused'}")
