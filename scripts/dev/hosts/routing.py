"""The examples of docs/routing.md on three hosts: a user's server is killed, frozen and drained while a client sends 100 requests a second
through each proxy. Resolvers and generated files are tried, too. Takes about three minutes."""

import argparse
import http.client
import re
import signal
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from network import PROGRAM, ROOT, Host, begin, check, end, leader, now
from waiting import until

PAGE = "".join((ROOT / "docs" / page).read_text() for page in ("routing.md", "dns.md", "ring-file.md"))
PROXIES = {"nginx": 8000, "haproxy": 8001}


def block(language: str) -> str:
    return PAGE.split(f"```{language}\n")[1].split("```")[0].replace("/usr/share/ring-daemon/lib", str(ROOT / "ring-daemon/src/package"))


def setting(program: str) -> list[str]:
    return re.findall("`(.*?)`", PAGE.split(f"\n| {program} |")[1].split("\n")[0])


def nginx(host: Host, name: str, text: str) -> None:
    common = f"daemon off; master_process off; pid {host.folder}/{name}.pid; error_log stderr; events {{}}"
    host.start(name, "nginx", "-c", str(host.write(f"{name}.conf", f"{common} http {{ access_log off; {text} }}")))


def request(connection: http.client.HTTPConnection, user: str) -> str:
    """The name of the server that answered; nothing if none did."""
    with suppress(OSError, http.client.HTTPException):
        connection.request("GET", "/", headers={"X-User": user})
        answer = connection.getresponse()
        body = answer.read().decode()
        return body if answer.status == 200 else ""
    connection.close()
    return ""


def traffic(front: Host, port: int, user: str, seconds: float, rate: int = 100) -> list[tuple[float, str]]:
    connection = http.client.HTTPConnection(front.ip, port, timeout=0.5)
    answers: list[tuple[float, str]] = []
    began = now()
    while now() - began < seconds:
        answers.append((now() - began, request(connection, user)))
        time.sleep(max(0, began + len(answers) / rate - now()))
    return answers


def failures(front: Host, own: Host) -> None:
    user = next(f"{i}-user" for i in range(1000) if own.ask(f"/owner?key={i}-user")[0] == 200)
    faults: list[tuple[str, float, Callable[[], object]]] = [
        ("killed", 1, lambda: own.stop("app")),
        ("frozen", 5, lambda: own.processes["app"].send_signal(signal.SIGSTOP)),
        ("drained", 1, lambda: own.ask("/api/v1/drain", "PUT")),
    ]
    for proxy, port in PROXIES.items():
        for what, limit, fault in faults:
            fault()
            last = max((at for at, server in traffic(front, port, user, limit + 2) if server in ("", own.name)), default=0)
            own.repair()
            own.ask("/api/v1/drain", "DELETE")
            back = [server for at, server in traffic(front, port, user, 5) if at > 2]
            check(last < limit and set(back) == {own.name}, f"{proxy}: last request to a {what} server after {last:.2f} s; then {len(back)} to {set(back)}")
        traffic(front, port, user, 15, 10_000)
        before = processor_seconds(front)
        count = sum(server == own.name for _, server in traffic(front, port, user, 10, 1000))
        print(f"       {proxy}: {count / 10:.0f} requests a second, the daemon took {(processor_seconds(front) - before) * 10:.1f} % of a core")


def processor_seconds(host: Host) -> float:
    return sum(map(int, Path(f"/proc/{host.processes['daemon'].pid}/stat").read_text().split()[13:15])) / 100


def resolvers(front: Host, hosts: list[Host], resolved: str) -> None:
    def shows(what: str, script: str, expected: list[str]) -> None:
        until(what, lambda: all(it in front.run("sh", "-c", script + " || true") for it in expected), 60)
        check(True, what)

    def using(server: str) -> str:
        file = front.write(server, f"nameserver {server}\n")
        return f"""unshare --mount sh -c 'mount --bind {file} /etc/resolv.conf; exec "$@"' sh"""

    addresses = [host.ip for host in hosts]
    shows("dig finds the leader", setting("dig")[0], [leader(hosts).ip])
    front.start("dnsmasq", "dnsmasq", "-d", "-C/dev/null", "--no-resolv", "-z", "-a127.0.0.2", "--" + setting("dnsmasq")[0])
    options = 'server: interface: 127.0.0.3 username: "" pidfile: "" use-syslog: no\n'
    front.start("unbound", "unbound", "-dc", str(front.write("unbound.conf", options + setting("unbound")[0] + "\n")))
    config = front.write("resolved.conf", "\n".join(["[Resolve]", *setting("systemd-resolved")]))
    private = f"mount -t tmpfs none /run; install -Dm644 {config} /run/systemd/resolved.conf.d/ring.conf; install -do nobody /run/systemd/resolve"
    rights = "+net_bind_service,+net_raw,+setpcap"
    front.start("resolved", "unshare", "--mount", "sh", "-ec", f"{private}; exec setpriv --reuid=nobody --inh-caps={rights} --ambient-caps={rights} {resolved}")
    for name, server in (("dnsmasq", "127.0.0.2"), ("unbound", "127.0.0.3"), ("systemd-resolved", "127.0.0.53")):
        shows(f"getent through {name}", f"{using(server)} getent ahosts default.members.ring.internal", addresses)
    front.write("prometheus.yml", f"scrape_configs: [{{job_name: app, scrape_interval: 1s, {setting('Prometheus')[0]}}}]")
    front.start("prometheus", "sh", "-c", using("127.0.0.2") + " prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb")
    shows("Prometheus scrapes the members", "curl -s 127.0.0.1:9090/api/v1/targets | grep -o 'status 204' | wc -l", ["3"])
    lines = setting("HAProxy")
    front.write("dns.cfg", "\n".join(["global", "maxconn 100", *lines[:4], "listen app", "bind :8002", *lines[4:], ""]))
    front.start("dns-proxy", "haproxy", "-f", "dns.cfg")
    shows("HAProxy's server-template", "for _ in 1 2 3; do curl -s 127.0.0.1:8002; done", [host.name for host in hosts])


def files(front: Host, own: Host) -> None:
    file, reloads = front.write("ring.conf", ""), front.write("reloads", "")
    test = front.write("test.conf", f"pid {front.folder}/test.pid; error_log stderr; events {{}} http {{ access_log off; include {file}; }}")
    front.start("file", PROGRAM, "ring", "--watch", "--hold=5s", "--template=nginx", "--output=ring.conf", f"--exec=nginx -tc {test} && echo >>reloads")
    until("nginx accepts the file", reloads.read_text)
    own.stop("app")
    threading.Timer(2, own.boot).start()
    time.sleep(7)
    check(reloads.read_text() == "\n", "a server that blinks changes no file")
    own.stop("app")
    check(5 < until("it is left out", lambda: own.ip not in file.read_text()) < 8, "one that stays away does")
    backend = front.write("backend.cfg", "frontend in\nbind :8003\ndefault_backend default\n" + front.run(PROGRAM, "ring", "--template=haproxy"))
    front.run("haproxy", "-q", "-c", "-f", str(backend))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--resolved", default="/lib/systemd/systemd-resolved", help="the program systemd-resolved")
    resolved = parser.parse_args().resolved
    begin("nginx", "haproxy", "dig", "dnsmasq", "unbound", "prometheus", resolved)
    hosts = [Host() for _ in range(3)]
    ready = {"http": "http://127.0.0.1:9000/ready", "interval": "200ms", "timeout": "1s", "threshold": 2}
    for host in hosts:
        nginx(host, "app", f"server {{ listen 9000; location / {{ return 200 {host.name}; }} location /metrics {{ return 204; }} }}")
        host.start_daemon(hosts, {"rings": {"default": {"instance_port": 9000, "checks": [ready]}}, "dns": {"listen_port": 7953}})
    front = hosts[0]
    nginx(front, "nginx", block("nginx"))
    front.start("haproxy", "haproxy", "-f", str(front.write("haproxy.cfg", block("haproxy"))))
    leader(hosts)
    resolvers(front, hosts, resolved)
    front.stop("dns-proxy")
    failures(front, hosts[1])
    files(front, hosts[1])
    end()


main()
