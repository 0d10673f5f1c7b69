"""Moves a running Patroni with two PostgreSQL servers from Consul to three voters, with the commands of docs/patroni.md.

The primary must take writes all the time, and the replica none. Then another client fills the table, and Patroni must still work.
"""

import json
import os
import re
import signal
import subprocess
import sys
import threading
from pathlib import Path

from network import FOLDER, ROOT, SWITCH, Host, begin, check, end, shell
from waiting import until

PATRONI = FOLDER / "patroni"  # its user can't enter the home of root
CONSUL = f"{SWITCH}:8500"
DAEMON = "127.0.0.1:7980"
POSTGRES = max(Path("/usr/lib/postgresql").glob("*/bin"), default=None)
SEARCH_PATH = f"{FOLDER}/bin:{POSTGRES}:{os.environ['PATH']}"


class Database(Host):
    def __init__(self) -> None:
        super().__init__(disk="256m")
        shell(f"install -d -o nobody {self.data}/postgres")

    def run_patroni(self, store: str) -> None:
        """Starts or restarts it. A paused Patroni leaves PostgreSQL running."""
        access = ["local all all trust", "host all all all trust", "host replication all all trust"]
        config = {
            "scope": "db",
            "name": self.name,
            "consul": {"host": store},
            "restapi": {"listen": f"{self.ip}:8008", "connect_address": f"{self.ip}:8008"},
            "bootstrap": {"dcs": {"ttl": 30, "loop_wait": 3, "retry_timeout": 10, "failsafe_mode": True}},
            "postgresql": {
                "listen": f"{self.ip}:5432",
                "connect_address": f"{self.ip}:5432",
                "data_dir": f"{self.data}/postgres/data",
                "pgpass": f"{self.data}/postgres/pgpass",
                "pg_hba": access,
                "parameters": {"unix_socket_directories": "", "shared_buffers": "8MB", "wal_keep_size": "16MB"},
                "authentication": {role: {"username": "postgres"} for role in ("superuser", "replication")},
            },
        }
        file = self.write("patroni.yaml", json.dumps(config))
        if "patroni" in self.processes:
            self.stop("patroni", signal.SIGTERM)
        as_nobody = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "env", f"PATH={SEARCH_PATH}", "HOME=/"]
        self.start("patroni", *as_nobody, f"{PATRONI}/bin/python", "-B", "-m", "patroni", str(file))

    def type(self, commands: str) -> str:
        """As an operator on this host."""
        environment = [f"PATH={SEARCH_PATH}", f"PATRONICTL_CONFIG_FILE={self.folder}/patroni.yaml", f"CONSUL_HTTP_ADDR={CONSUL}"]
        return self.run("env", "-C", str(self.folder), *environment, "sh", "-ec", commands)

    def sql(self, statement: str) -> str | None:
        command = [f"{POSTGRES}/psql", "-h", self.ip, "-U", "postgres", "-Atc", statement]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        return None if done.returncode else done.stdout.strip()

    def takes_writes(self) -> bool:
        return self.sql("insert into rows default values") is not None

    def ask_locks(self, method: str, path: str, value: str = "") -> str:
        """The headers and the body."""
        return self.run("curl", "-si", "-X", method, "--data-binary", f"@{self.write('value', value)}", f"http://{DAEMON}/v1/{path}")


class Writers(threading.Thread):
    """Tries both servers again and again, and counts how often it wasn't only the first that took a write."""

    def __init__(self, primary: Database, replica: Database) -> None:
        super().__init__(daemon=True)
        self._servers = primary, replica
        self._ended = threading.Event()
        self._results: list[list[bool]] = []
        self.start()

    def run(self) -> None:
        while not self._ended.wait(0.2):
            self._results.append([it.takes_writes() for it in self._servers])

    def finish(self, what: str) -> None:
        self._ended.set()
        self.join()
        wrong = [it for it in self._results if it != [True, False]]
        check(self._results and not wrong, f"{what}: only the primary took writes in {len(self._results) - len(wrong)} of {len(self._results)} tries")


def install_commands() -> None:
    (FOLDER / "bin").mkdir()
    PATRONI.mkdir()
    subprocess.run(["mount", "--bind", os.environ["REFEREE_PATRONI"], PATRONI], check=True)
    (FOLDER / "bin/consul").symlink_to(os.environ["REFEREE_CONSUL"])
    (FOLDER / "bin/patronictl").symlink_to(Path(os.environ["REFEREE_PATRONI"], "bin/patronictl"))


def steps_of_the_guide() -> list[str]:
    section = (ROOT / "docs/patroni.md").read_text().split("## Move a running Patroni")[1].split("\n#")[0]
    return re.findall(r"```sh\n(.*?)```", section, re.DOTALL)


def has_one_leader_and_a_replica(host: Database) -> bool:
    members = json.loads(host.type("patronictl list -f json"))
    return sorted((it["Role"], it["State"]) for it in members) == [("Leader", "running"), ("Replica", "streaming")]


def start_voters(hosts: list[Host]) -> None:
    ring = {"tokens_observe_period": "0s", "leader_election": {"voters": [f"{it.ip}:7946" for it in hosts], "patience": 4}}
    for host in hosts:
        options = {"data_dir": f"{host.data}/ring", "locks": {"enabled": True, "strong": True}, "rings": {"default": ring}}
        host.start_daemon(hosts, options)


def fill_table(host: Database) -> None:
    count = 0
    for size in (512 << 10, 30_000, 1_000, 0):
        while "no room" not in host.ask_locks("PUT", f"kv/other/{count}", "x" * size):
            count += 1


def main() -> None:
    if not POSTGRES:
        sys.exit("install PostgreSQL first")
    begin("curl", "setpriv", own_clocks=False)
    install_commands()
    primary, replica = Database(), Database()
    agent = [os.environ["REFEREE_CONSUL"], "agent", "-dev", f"-client={SWITCH}", "-hcl=disable_update_check = true"]
    with open(FOLDER / "consul.log", "w") as log:
        consul = subprocess.Popen(agent, stdout=log, stderr=log)
    start_voters([primary, replica, Host(disk="64m")])
    primary.run_patroni(CONSUL)
    until("the primary runs", lambda: primary.sql("create table rows (id serial)") is not None, pause=1)
    replica.run_patroni(CONSUL)
    until("the replica follows", lambda: has_one_leader_and_a_replica(primary), pause=1)
    until("locks are strong", lambda: all("x-ring-daemon-locks: strong" in it.ask_locks("GET", "kv/a").lower() for it in (primary, replica)))

    writers = Writers(primary, replica)
    pause, copy, resume = steps_of_the_guide()
    primary.type(pause)
    primary.type(copy)
    primary.run_patroni(DAEMON)
    until("the primary holds its key", lambda: '"Session"' in primary.ask_locks("GET", "kv/service/db/leader"), pause=1)
    replica.run_patroni(DAEMON)
    until("the replica has a session", lambda: '"Session"' in primary.ask_locks("GET", f"kv/service/db/members/{replica.name}"), pause=1)
    primary.type(resume)
    consul.terminate()
    until("the replica follows", lambda: has_one_leader_and_a_replica(primary), pause=1)
    writers.finish("the move")

    writers = Writers(primary, replica)
    primary.type("patronictl edit-config --force -s ttl=90")  # plain writes that grow are refused from now on
    fill_table(primary)
    primary.type("patronictl edit-config --force -s ttl=40")
    until("both have new sessions", lambda: primary.ask_locks("GET", "session/list?consistent").count('"TTL":"20s"') == 2, pause=1)
    writers.finish("new sessions in a full table")
    primary.stop("patroni", signal.SIGTERM)
    until("the replica takes over", replica.takes_writes, pause=1)
    check(not primary.takes_writes(), "a failover in a full table")
    end()


main()
