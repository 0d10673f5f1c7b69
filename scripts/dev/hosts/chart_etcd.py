"""A real etcd outside the pods, for "chart.py --etcd". It wants TLS, a client certificate, and a user who has only the documented rights."""

import base64
import subprocess

from network import FOLDER, SWITCH, shell
from pods import Object
from waiting import until

VALUES = f"etcd.endpoints={{{SWITCH}:2379}},etcd.serverName=etcd.test,etcd.ca.secret=etcd,etcd.client.secret=etcd,etcd.user=ring,etcd.password.secret=etcd"
VALUES += ",etcd.healthFromMesh=true"


def start() -> Object:
    """Returns the secret that VALUES name. etcd ends with the test's namespace."""
    cert, key = FOLDER / "etcd.crt", FOLDER / "etcd.key"
    names = f"subjectAltName=DNS:etcd.test,IP:{SWITCH}"
    shell(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd.test -addext {names} -out {cert} -keyout {key} 2>/dev/null")
    url = f"https://{SWITCH}:2379"
    options = [f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--data-dir={FOLDER}/etcd", "--auto-compaction-retention=10m"]
    options += [f"--cert-file={cert}", f"--key-file={key}", f"--trusted-ca-file={cert}", "--client-cert-auth"]
    with open(FOLDER / "etcd.log", "wb") as log:
        subprocess.Popen(["etcd", *options], stdout=log, stderr=log)
    etcdctl = ["etcdctl", f"--endpoints={url}", f"--cacert={cert}", f"--cert={cert}", f"--key={key}", "--command-timeout=30s"]
    until("etcd answers", lambda: subprocess.run([*etcdctl, "get", "x"], capture_output=True, check=False).returncode == 0)
    rights = [f"role grant-permission ring --prefix=true readwrite {it}" for it in ("collectors/ring-daemon.rings/", "ring-daemon/leader/")]
    for command in ["user add root:unused", "user add ring:throwaway", "role add ring", *rights, "user grant-role ring ring", "auth enable"]:
        subprocess.run([*etcdctl, *command.split()], stdout=subprocess.DEVNULL, check=True)
    files = {"ca.crt": cert.read_bytes(), "tls.crt": cert.read_bytes(), "tls.key": key.read_bytes(), "password": b"throwaway"}
    data = {name: base64.b64encode(content).decode() for name, content in files.items()}
    return {"kind": "Secret", "metadata": {"namespace": "rings", "name": "etcd"}, "data": data}
