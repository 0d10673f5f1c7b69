"""The referee's store: three real members of etcd, or three servers of Consul, each on a host of its own."""

import json
import os
import re
import shutil
import signal
import subprocess
import time
import uuid
from abc import ABC, abstractmethod
from functools import partial

from network import FOLDER, Host
from waiting import until

SNAPSHOT = FOLDER / "snapshot"
CERTIFICATES = FOLDER / "certificates"
# The store's own elections must not fail only because all hosts share one machine.
PRIORITY = ("nice", "-n", "-10")
AGENT = "consul-agent"
TOKEN_FILE = FOLDER / "consul.token"
# That of docs/stores.md, with the referee's prefixes.
POLICY = 'key_prefix "cluster-" { policy = "write" } key_prefix "ring-daemon/leader/" { policy = "write" } session_prefix "" { policy = "write" }'


class Store(ABC):
    # What "status" must say while the store is full, as a regular expression.
    full_warning: str
    program: str  # its name on each member

    def __init__(self) -> None:
        self.members: list[Host] = []

    def start(self) -> None:
        self.members = [Host(disk="2g", prefix="store") for _ in range(3)]
        self._run_members()
        self._await_health()

    def lift_quota(self) -> None:
        """Ends any limit that fill() has set."""
        self._await_health()

    def _await_health(self) -> None:
        until("all members of the store are healthy", lambda: not self.fault(), pause=0.5)

    @abstractmethod
    def _run_members(self) -> None: ...

    @abstractmethod
    def connect(self, host: Host) -> None:
        """Prepares a host for "init"."""

    @abstractmethod
    def init_options(self) -> list[str]: ...

    @abstractmethod
    def fault(self) -> str:
        """Empty if all members are healthy."""

    @abstractmethod
    def leader(self) -> Host | None: ...

    @abstractmethod
    def list_keys(self) -> list[str]: ...

    @abstractmethod
    def edit(self, key: str, value: str | None) -> None:
        """As an operator would by mistake. None deletes the key."""

    @abstractmethod
    def set_rights(self, are_granted: bool) -> None:
        """Those of all daemons."""

    @abstractmethod
    def save(self) -> None: ...

    @abstractmethod
    def restore(self, raises_revision: bool) -> None:
        """Goes back to what save() has saved, as the store's own manual says."""

    @abstractmethod
    def end_warning(self, action: str) -> bool:
        """Runs the command that the warning of a restore or repair names. Returns whether it names one."""

    @abstractmethod
    def fill(self) -> None:
        """Returns when the store refuses writes."""

    @abstractmethod
    def make_room(self) -> None: ...


class Etcd(Store):
    """Debian's etcdctl serves for both releases, but a current etcd has moved "snapshot restore" to etcdutl."""

    full_warning = r"(?s)full.*compact.*defrag.*disarm"
    program = "etcd"

    def __init__(self, is_current: bool, has_tls: bool) -> None:
        super().__init__()
        self._is_current = is_current
        self.has_tls = has_tls
        self._restores = 0  # with a new cluster ID
        self._password = str(uuid.uuid4())

    def _run_members(self) -> None:
        if self.has_tls:
            make_certificates([it.ip for it in self.members])
        for member in self.members:
            self._run(member)

    def _run(self, member: Host, *options: str, is_alone: bool = False) -> None:
        """It compacts every minute, so that watches meet compactions in a short run too."""
        url = self._url(member)
        serving = [f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls=http://{member.ip}:2380"]
        if self.has_tls:
            files = {"trusted-ca-file": "ca.pem", "cert-file": "server.pem", "key-file": "server.key"}
            serving += ["--client-cert-auth", *(f"--{option}={CERTIFICATES / file}" for option, file in files.items())]
        program = os.environ["REFEREE_ETCD"] if self._is_current else "etcd"
        limits = ["--auto-compaction-retention=1m", "--snapshot-count=1000"]
        member.start("etcd", *PRIORITY, program, "--logger=zap", *self._identity(member, is_alone), *serving, *limits, *options)

    def _identity(self, member: Host, is_alone: bool = False) -> list[str]:
        cluster = ",".join(f"{it.name}=http://{it.ip}:2380" for it in ([member] if is_alone else self.members))
        peer = f"--initial-advertise-peer-urls=http://{member.ip}:2380"
        return [f"--name={member.name}", f"--data-dir={member.data}/etcd", peer, f"--initial-cluster={cluster}"]

    def _url(self, member: Host) -> str:
        return f"{'https' if self.has_tls else 'http'}://{member.ip}:2379"

    def _client_files(self, *options: str) -> list[str]:
        """Takes the names of the options for the CA, the certificate and its key."""
        files = zip(options, ("ca.pem", "client.pem", "client.key"), strict=True)
        return [f"{option}={CERTIFICATES / file}" for option, file in files] if self.has_tls else []

    def _etcdctl(self, *words: str, members: list[Host] | None = None, typed: str = "", check: bool = True) -> subprocess.CompletedProcess[str]:
        endpoints = ",".join(map(self._url, members or self.members))
        tls = self._client_files("--cacert", "--cert", "--key")
        return run_tool("etcdctl", f"--endpoints={endpoints}", "--command-timeout=30s", *tls, *words, typed=typed, check=check)

    def _status(self, field: str) -> list[int]:
        """Of each member. The field may be one of the header."""
        answers = {it["Endpoint"]: it["Status"] for it in json.loads(self._etcdctl("endpoint", "status", "-w", "json").stdout)}
        return [(status | status["header"]).get(field, 0) for status in (answers[self._url(it)] for it in self.members)]

    def connect(self, host: Host) -> None:
        """The daemons talk to the members themselves."""

    def init_options(self) -> list[str]:
        addresses = ",".join(f"{it.ip}:2379" for it in self.members)
        return [f"--store=etcd://{addresses}", *self._client_files("--store-ca", "--store-cert", "--store-key")]

    def fault(self) -> str:
        done = self._etcdctl("endpoint", "health", "--command-timeout=2s", check=False)
        return f"etcd isn't healthy: {done.stderr[-300:]}" if done.returncode else ""

    def leader(self) -> Host | None:
        views = zip(self.members, self._status("member_id"), self._status("leader"), strict=True)
        return next((member for member, own, leading in views if own == leading), None)

    def move_leader(self, member: Host) -> None:
        self._etcdctl("move-leader", f"{self._status('member_id')[self.members.index(member)]:x}")

    def list_keys(self, members: list[Host] | None = None) -> list[str]:
        return self._etcdctl("get", "", "--from-key", "--keys-only", members=members).stdout.split()

    def edit(self, key: str, value: str | None) -> None:
        self._etcdctl(*(["del", key] if value is None else ["put", key, value]))

    def save(self) -> None:
        self._etcdctl("snapshot", "save", str(SNAPSHOT), members=[self.leader() or self.members[0]])

    def restore(self, raises_revision: bool) -> None:
        for member in self.members:
            member.stop("etcd")
            shutil.rmtree(member.data / "etcd")
        self._restore_files(raises_revision)
        for member in self.members:
            member.boot()
        self._await_health()

    def _restore_files(self, raises_revision: bool) -> None:
        """Only a current etcd can raise the revision."""
        program = os.environ["REFEREE_ETCDUTL"] if self._is_current else "etcdctl"
        options = ["--bump-revision=1000000000", "--mark-compacted"] if raises_revision and self._is_current else []
        options.append(f"--initial-cluster-token=etcd-cluster{self._restores or ''}")
        for member in self.members:
            run_tool(program, "snapshot", "restore", str(SNAPSHOT), *self._identity(member), *options)

    def change_id(self) -> None:
        """The next restore gives the cluster another ID."""
        self._restores += 1

    def start_alone(self, member: Host) -> None:
        """The member loses its disk, and starts a cluster of its own."""
        member.stop("etcd")
        shutil.rmtree(member.data / "etcd")
        self._run(member, is_alone=True)

    def force_new_cluster(self, member: Host, is_empty: bool = False) -> None:
        """The member goes on as a cluster of its own, with the same ID. It must not reach the others, because it would shut them down."""
        member.stop("etcd")
        if is_empty:  # the same flags give the same ID, and the member writes it to its disk before it meets anybody
            shutil.rmtree(member.data / "etcd")
            self._run(member)
            until("the member has saved its ID", lambda: member.ask("/version", port=2380)[0] != 0)
            time.sleep(1)
            member.stop("etcd", signal.SIGTERM)
        self._run(member, "--force-new-cluster")
        until("the member answers alone", partial(self._succeeds, [member], "endpoint", "health", "--command-timeout=2s"), pause=0.5)

    def grow_from(self, survivor: Host) -> None:
        """Adds the other members, which must be stopped, to the survivor's cluster."""
        survivor.stop("etcd", signal.SIGTERM)
        self._run(survivor)
        joined = [survivor]
        for member in [it for it in self.members if it is not survivor]:
            shutil.rmtree(member.data / "etcd")
            until("etcd adds a member", partial(self._succeeds, joined, "member", "add", member.name, f"--peer-urls=http://{member.ip}:2380"), pause=1)
            joined.append(member)
            self._run(member, "--initial-cluster-state=existing", "--initial-cluster=" + ",".join(f"{it.name}=http://{it.ip}:2380" for it in joined))
            member.repair()

    def move(self) -> list[Host]:
        """Copies all data to three new members, and returns the old ones, which keep running."""
        self.save()
        old, self.members = self.members, [Host(disk="2g", prefix="store") for _ in range(3)]
        self._restore_files(raises_revision=False)
        for member in self.members:
            self._run(member)
        self._await_health()
        return old

    def add_again(self, member: Host) -> None:
        """As etcd's manual replaces a failed member."""
        member.stop("etcd")
        shutil.rmtree(member.data / "etcd")
        member.run("nft", "flush ruleset")
        others = [it for it in self.members if it is not member]
        old = next(line.split(",")[0] for line in self._etcdctl("member", "list", members=others).stdout.splitlines() if f" {member.name}," in line)
        for words in (["remove", old], ["add", member.name, f"--peer-urls=http://{member.ip}:2380"]):
            until("etcd changes its members", partial(self._succeeds, others, "member", *words), pause=1)
        self._run(member, "--initial-cluster-state=existing")

    def _succeeds(self, members: list[Host], *words: str) -> bool:
        return not self._etcdctl(*words, members=members, check=False).returncode

    def end_warning(self, action: str) -> bool:
        if command := re.search(r"etcdctl (del \S+)$", action):
            self._etcdctl(*command[1].split())
        return bool(command)

    def fill(self) -> None:
        """As another user of etcd would, with many revisions of one key."""
        self._restart(f"--quota-backend-bytes={max(self._status('dbSize')) + (64 << 20)}")
        ballast = "x" * (1 << 20)
        until("etcd is full", lambda: "space exceeded" in self._etcdctl("put", "ballast", typed=ballast, check=False).stderr, pause=0)
        until("etcd raises its alarm", lambda: "NOSPACE" in self._etcdctl("alarm", "list").stdout)

    def make_room(self) -> None:
        """What the warning says."""
        self._etcdctl("compact", "--physical", str(max(self._status("revision"))), check=False)  # it may have compacted by itself
        self._etcdctl("defrag")
        self._etcdctl("alarm", "disarm")

    def lift_quota(self) -> None:
        self._restart()

    def set_rights(self, are_granted: bool) -> None:
        """The daemons have no user, so they have no rights while authentication is on."""
        if are_granted:
            self._etcdctl(f"--user=root:{self._password}", "auth", "disable")
            self._etcdctl("user", "delete", "root")
            self._etcdctl("role", "delete", "root")
        else:
            self._etcdctl("user", "add", f"root:{self._password}")
            self._etcdctl("auth", "enable")

    def _restart(self, *options: str) -> None:
        for member in self.members:
            member.stop("etcd", signal.SIGTERM)
            self._run(member, *options)
            self._await_health()


class Consul(Store):
    """Each daemon talks to an agent on its own host, as docs/stores.md advises, and has only the rights that it names."""

    # A server that can't write gives up the lead. If all do, no client is told why, so "status" can only name Consul.
    full_warning = r"in\s+Consul\s+at"
    program = AGENT

    def __init__(self) -> None:
        super().__init__()
        self._admin = str(uuid.uuid4())
        self._accessors: list[str] = []  # of the daemons' tokens, the oldest first

    def start(self) -> None:
        super().start()
        self._consul("acl", "policy", "create", "-name=daemons", f"-rules={POLICY}")
        self.issue_token()

    def issue_token(self) -> str:
        token = json.loads(self._consul("acl", "token", "create", "-policy-name=daemons", "-format=json").stdout)
        self._accessors.append(token["AccessorID"])
        TOKEN_FILE.write_text(token["SecretID"])
        return str(token["SecretID"])

    def set_rights(self, are_granted: bool) -> None:
        rules = POLICY if are_granted else POLICY.replace("cluster-", "mistyped-")
        self._consul("acl", "policy", "update", "-name=daemons", f"-rules={rules}")

    def revoke_oldest_token(self) -> None:
        self._consul("acl", "token", "delete", f"-id={self._accessors.pop(0)}")

    def _run_members(self) -> None:
        # With a short log, half an hour fits on the disk, and fill() is quick. A server that is away stays one of the three.
        log = "raft_snapshot_threshold = 500 raft_trailing_logs = 200"
        limits = log + " autopilot { cleanup_dead_servers = false }"
        for member in self.members:
            self._run(member, "-server", "-bootstrap-expect=3", f"-client={member.ip}", f"-data-dir={member.data}/consul", f"-hcl={limits}")

    def _run(self, host: Host, *options: str) -> None:
        """The timing is what Consul's manual advises for production."""
        common = [f"-node={host.name}", f"-bind={host.ip}", "-dns-port=-1", "-grpc-tls-port=-1", "-serf-wan-port=-1", "-retry-interval=1s"]
        settings = "-hcl=disable_update_check = true performance { raft_multiplier = 1 }"
        acl = f'-hcl=acl {{ enabled = true default_policy = "deny" tokens {{ initial_management = "{self._admin}" agent = "{self._admin}" }} }}'
        seeds = [f"-retry-join={it.ip}" for it in self.members]
        host.start(AGENT, *PRIORITY, os.environ["REFEREE_CONSUL"], "agent", *common, settings, acl, *seeds, *options)

    def _consul(self, *words: str, typed: str = "", check: bool = True) -> subprocess.CompletedProcess[str]:
        address = f"CONSUL_HTTP_ADDR={self.members[0].ip}:8500"
        return run_tool("env", address, f"CONSUL_HTTP_TOKEN={self._admin}", os.environ["REFEREE_CONSUL"], *words, typed=typed, check=check)

    def connect(self, host: Host) -> None:
        self._run(host, f"-data-dir={host.folder}/consul")

    def init_options(self) -> list[str]:
        return ["--store=consul://127.0.0.1:8500", f"--store-token-file={TOKEN_FILE}"]

    def fault(self) -> str:
        for member in self.members:
            status, text = member.ask(f"/v1/operator/autopilot/health?token={self._admin}", port=8500, timeout=2)
            if status != 200 or json.loads(text)["FailureTolerance"] < 1:
                return f"Consul isn't healthy: {member.name} answers {status} {text[:300]}"
        return ""

    def leader(self) -> Host | None:
        address = self.members[0].ask("/v1/status/leader", port=8500)[1]
        return next((it for it in self.members if f'"{it.ip}:' in address), None)

    def list_keys(self) -> list[str]:
        return self._consul("kv", "get", "-keys", "-separator=").stdout.split()

    def edit(self, key: str, value: str | None) -> None:
        self._consul("kv", *(["delete", key] if value is None else ["put", key, value]))

    def save(self) -> None:
        self._consul("snapshot", "save", str(SNAPSHOT))

    def restore(self, raises_revision: bool) -> None:
        """The servers keep running, and always raise their index."""
        self._consul("snapshot", "restore", str(SNAPSHOT))

    def end_warning(self, action: str) -> bool:
        if command := re.search(r"consul (kv delete \S+)$", action):
            self._consul(*command[1].split())
        return bool(command)

    def fill(self) -> None:
        """Consul writes until its log has used up the room that it had reserved."""

        def refuses(size: int) -> bool:
            for member in self.members:
                member.fill_disk()
            error = self._consul("kv", "put", "ballast", "-", typed="x" * size, check=False).stderr
            return bool(re.search("no space left|No cluster leader|rpc error making call: rpc error", error))

        for size in (500_000, 30_000, 2_000):
            until("Consul is full", partial(refuses, size), pause=0)

    def make_room(self) -> None:
        """It also starts the servers that have crashed because they couldn't write."""
        for member in self.members:
            member.repair()


def run_tool(*line: str, typed: str = "", check: bool = True) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(line, input=typed, capture_output=True, text=True, timeout=120, check=False)
    with open(FOLDER / "store-commands.log", "a") as log:
        print("$", *line, f"\n{done.stdout}{done.stderr}exit code {done.returncode}", file=log)
    if check:
        done.check_returncode()
    return done


def make_certificates(addresses: list[str]) -> None:
    """One for all members, and one for all clients."""
    CERTIFICATES.mkdir()
    signed = ["-CA", f"{CERTIFICATES}/ca.pem", "-CAkey", f"{CERTIFICATES}/ca.key", "-addext", "basicConstraints=CA:false"]
    names = ["-addext", "subjectAltName=" + ",".join(f"IP:{it}" for it in addresses)]
    for name, options in {"ca": [], "server": signed + names, "client": signed}.items():
        files = ["-keyout", f"{CERTIFICATES / name}.key", "-out", f"{CERTIFICATES / name}.pem"]
        run_tool("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-days", "800", "-subj", f"/CN={name}", *files, *options)
