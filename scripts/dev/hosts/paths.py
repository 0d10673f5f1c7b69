"""Real daemons on hosts whose address comes late or changes, whose path loses large packets, or whose firewall forgets connections."""

import argparse
import json

from network import Host, begin, check, end, leader, now
from waiting import until

RING = {"rings": {"default": {"num_tokens": 512, "replication_factor": 1, "tokens_observe_period": "1s"}}}


def serving(host: Host) -> list[str]:
    status, body = host.ask("/api/v1/rings/default")
    instances = json.loads(body)["instances"] if status == 200 else []
    return sorted(one["id"] for one in instances if (one["state"], one["status"]) == ("ACTIVE", "healthy"))


def whole(hosts: list[Host]) -> bool:
    return all(serving(host) == [one.name for one in hosts] for host in hosts)


def late_and_new_address(first: Host, second: Host) -> None:
    second.run("sh", "-ec", "ip address flush dev eth0; ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0")
    second.start_daemon([first], RING | {"memberlist": {"bind_addr": "0.0.0.0", "allow_insecure": True, "join_members": [f"{first.ip}:7946"]}})
    until("it runs", lambda: "started. node=" in (second.folder / "daemon.log").read_text())
    for address in (second.ip, "10.99.0.102"):
        second.ip = address
        second.run("sh", "-ec", f"ip address flush dev eth0; ip address add {second.ip}/24 dev eth0")
        took = until("one ring", lambda: whole([first, second]) and second.ip in first.ask("/api/v1/rings/default")[1])
        check(second.processes["daemon"].poll() is None, f"the same process advertises {second.ip} after {took:.0f} s")


def large_packets_lost(hosts: list[Host]) -> None:
    newcomer = hosts[-1]
    newcomer.drop("meta length > 1400")
    newcomer.start_daemon(hosts[:1], RING)
    took = until("all report it", lambda: all("MTU" in host.ask("/api/v1/health")[1] for host in hosts))
    answers = [newcomer.ask(path)[0] for path in ("/ready", "/leader", "/owner?key=a")]
    check(answers == [503] * 3, f"all name the MTU after {took:.0f} s, and the newcomer answers {answers}")
    newcomer.repair()
    until("one ring", lambda: whole(hosts) and not any("MTU" in host.ask("/api/v1/health")[1] for host in hosts))


def connections_forgotten(hosts: list[Host]) -> None:
    leader(hosts)
    lines = hosts[-1].run("ss", "-Htn", "state", "established", "( sport = 7946 or dport = 7946 )").splitlines()
    ports = ", ".join({side.rsplit(":", 1)[1] for line in lines for side in line.split()[-2:]} - {"7946"})
    hosts[-1].drop(f"tcp sport {{ {ports} }}")
    hosts[-1].drop(f"tcp dport {{ {ports} }}")
    deadline, steady = now() + 20, True
    while now() < deadline:
        steady &= whole(hosts)
    check(steady, f"nobody is suspected when {len(lines)} connections are forgotten")


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    begin("ss")
    hosts = [Host() for _ in range(3)]
    hosts[0].start_daemon([], RING)
    leader(hosts[:1])
    late_and_new_address(hosts[0], hosts[1])
    large_packets_lost(hosts)
    connections_forgotten(hosts)
    end()


if __name__ == "__main__":
    main()
