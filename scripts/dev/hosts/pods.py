"""Simulates the kubelet, kube-proxy and DNS: runs the pods of Kubernetes objects as processes, each with a network of its own."""

import base64
import http.client
import json
import re
import ssl
import subprocess
from collections import deque
from pathlib import Path
from typing import Any

from network import FOLDER, SWITCH, shell

Object = dict[str, Any]


def parse(yaml: str) -> list[Object]:
    objects: list[Object] = json.loads(subprocess.check_output(["yq", "-s", "map(values)"], input=yaml, text=True))
    return objects


class Cluster:
    """Has the objects, and routes the address of each service to the first of its pods that runs, ready or not."""

    def __init__(self, objects: list[Object]) -> None:
        self.objects = objects
        self.running: list[Pod] = []
        self.free_addresses = deque(f"10.244.0.{number}" for number in range(1, 20))
        self.services = {f"10.96.0.{number}": it for number, it in enumerate(self.all("Service"), 1)}
        shell("echo 1 > /proc/sys/net/ipv4/ip_forward; ip route add blackhole 10.96.0.0/16")  # a service without a pod doesn't answer

    def all(self, kind: str) -> list[Object]:
        return [it for it in self.objects if it["kind"] == kind]

    def secret(self, namespace: str, name: str) -> dict[str, str]:
        [data] = [it["data"] for it in self.all("Secret") if (it["metadata"]["namespace"], it["metadata"]["name"]) == (namespace, name)]
        return {key: base64.b64decode(text).decode() for key, text in data.items()}

    def hosts_file(self, namespace: str) -> str:
        lines = ["127.0.0.1 localhost"]
        for address, service in self.services.items():
            name, its_namespace = service["metadata"]["name"], service["metadata"]["namespace"]
            lines.append(f"{address} {name}.{its_namespace}.svc {name if its_namespace == namespace else ''}")
        return "\n".join(lines) + "\n"

    def route_services(self) -> None:
        rules = []
        for address, service in self.services.items():
            spec = service["spec"]
            ports = ", ".join(str(it["port"]) for it in spec["ports"])
            for target in (it for it in self.running if spec["selector"].items() <= it.labels.items()):
                callers = [it for it in self.running if spec.get("internalTrafficPolicy") != "Local" or it.node == target.node]
                rules.append(f"ip saddr {{ {', '.join(it.ip for it in callers)} }} ip daddr {address} tcp dport {{ {ports} }} dnat to {target.ip};")
        chain = f"chain in {{ type nat hook prerouting priority -100; {' '.join(rules)} }}"
        subprocess.run(["nft", "-f", "-"], input=f"table ip services {{ {chain}; }}\nflush table ip services\ntable ip services {{ {chain}; }}", text=True, check=True)


class Pod:
    """A pod of a workload. Each start stands for a new pod: it has another address, and keeps only its volume claims."""

    def __init__(self, cluster: Cluster, workload: Object, name: str, node: str, entrypoint: list[str]) -> None:
        self.cluster = cluster
        self.name = name
        self.node = node
        self.entrypoint = entrypoint
        self.namespace: str = workload["metadata"]["namespace"]
        self.spec: Object = workload["spec"]["template"]["spec"]
        [self.container] = self.spec["containers"]
        self.claims = [it["metadata"]["name"] for it in workload["spec"].get("volumeClaimTemplates", [])]
        self.labels = workload["spec"]["template"]["metadata"]["labels"] | {"topology.kubernetes.io/zone": "zone-of-" + node}
        self.annotations = workload["spec"]["template"]["metadata"].get("annotations", {})
        if workload["kind"] == "StatefulSet":
            self.labels["statefulset.kubernetes.io/pod-name"] = name
        self.log = FOLDER / f"{name}.log"
        self.starts = 0
        self.ip = ""
        self.prefix: list[str] = []  # runs a command in the pod
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def folder(self) -> Path:
        return FOLDER / f"{self.name}.{self.starts}"

    def start(self) -> None:
        self.starts += 1
        self.folder.mkdir()
        self.connect()
        paths = {it["mountPath"]: str(self.volume_folder(it["name"]) / it.get("subPath", "")) for it in self.container["volumeMounts"]}

        def relocate(text: str) -> str:
            return re.sub("|".join(map(re.escape, paths)), lambda found: paths[found[0]], text)

        for volume in self.spec["volumes"]:
            for file, text in self.volume_files(volume).items():
                (self.volume_folder(volume["name"]) / file).touch(0o600)
                (self.volume_folder(volume["name"]) / file).write_text(relocate(text) if "downwardAPI" in volume else text)
        variables = {it["name"]: relocate(it["value"] if "value" in it else self.look_up(it["valueFrom"])) for it in self.container["env"]}
        arguments = [re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], relocate(it)) for it in self.container.get("args", [])]
        (self.folder / "hosts").write_text(self.cluster.hosts_file(self.namespace) + f"{self.ip} {self.name}\n")
        enter = f'mount --bind {self.folder}/hosts /etc/hosts; echo {self.name} > /proc/sys/kernel/hostname; exec env "$@"'
        self.prefix = ["nsenter", f"--net={self.folder}/network", "unshare", "--mount", "--uts", "sh", "-ec", enter, "sh"]
        self.prefix += [f"{name}={value}" for name, value in variables.items()]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*self.prefix, *self.entrypoint, *arguments], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def connect(self) -> None:
        """Takes the address that another pod has given up last, which is the worst case for a daemon that remembers addresses."""
        self.ip = next(it for it in self.cluster.free_addresses if it != self.ip)
        self.cluster.free_addresses.remove(self.ip)
        network = self.folder / "network"
        network.touch()
        shell(f"unshare --net={network} true; ip link add {self.ip} up type veth peer name eth0 netns {network}")
        inside = f"ip link set lo up; ip link set eth0 up; ip address add {self.ip}/32 dev eth0; ip route add default via {SWITCH} dev eth0 onlink"
        shell(f"nsenter --net={network} sh -ec '{inside}'; ip route add {self.ip} dev {self.ip} src {SWITCH}")
        self.cluster.running.append(self)
        self.cluster.route_services()

    def volume_folder(self, name: str) -> Path:
        folder = FOLDER / f"{name}-{self.name}" if name in self.claims else self.folder / name
        folder.mkdir(exist_ok=True)
        return folder

    def volume_files(self, volume: Object) -> dict[str, str]:
        if "secret" in volume:
            return self.cluster.secret(self.namespace, volume["secret"]["secretName"])
        return {it["path"]: self.look_up(it) for it in volume.get("downwardAPI", {}).get("items", [])}

    def look_up(self, source: Object) -> str:
        if secret := source.get("secretKeyRef"):
            return self.cluster.secret(self.namespace, secret["name"])[secret["key"]]
        fields: dict[str, str] = {f"metadata.labels['{name}']": value for name, value in self.labels.items()}
        fields |= {f"metadata.annotations['{name}']": value for name, value in self.annotations.items()}
        fields |= {"metadata.name": self.name, "spec.nodeName": self.node, "status.podIP": self.ip}
        return fields[source["fieldRef"]["fieldPath"]]

    def require_running(self) -> subprocess.Popen[bytes]:
        if not self.process or self.process.poll() is not None:
            raise RuntimeError(f"{self.name} has ended by itself: {self.log.read_text()[-1000:]}")
        return self.process

    def terminate(self) -> None:
        self.require_running().terminate()

    def remove(self) -> None:
        """Waits for the end of its process, and frees its address."""
        assert self.process
        self.process.wait(self.spec.get("terminationGracePeriodSeconds", 30))
        shell(f"ip link delete {self.ip}")
        self.cluster.running.remove(self)
        self.cluster.free_addresses.appendleft(self.ip)
        self.cluster.route_services()

    def exec(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.prefix, *self.entrypoint, *arguments], capture_output=True, text=True, timeout=180, check=False)

    def get(self, path: str) -> str | None:
        """The body, if the status is 200."""
        port = self.container["ports"][0]["containerPort"]
        connection = http.client.HTTPConnection(self.ip, port, timeout=5)
        if self.container["readinessProbe"]["httpGet"].get("scheme") == "HTTPS":
            as_kubelet = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            as_kubelet.check_hostname, as_kubelet.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.ip, port, timeout=5, context=as_kubelet)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.read().decode() if answer.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def is_ready(self) -> bool:
        self.require_running()
        return self.get(self.container["readinessProbe"]["httpGet"]["path"]) is not None
