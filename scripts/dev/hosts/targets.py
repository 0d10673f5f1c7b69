"""Three real servers share 60 targets that note who scrapes them, while servers, daemons and hosts fail. Takes about six minutes."""

import argparse
import json
import re
import threading
import time
from collections import Counter, defaultdict
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from network import PROGRAM, ROOT, SWITCH, Host, begin, check, end, now
from waiting import until

PORTS = range(9100, 9160)
SERVERS = {
    "prometheus": ["prometheus", "--config.file=server.yml", "--storage.tsdb.path=tsdb"],
    "vmagent": ["vmagent", "-promscrape.config=server.yml", "-promscrape.httpSDCheckInterval=10s", "-remoteWrite.url=http://127.0.0.1:1"],
}
last_scrapes: dict[int, dict[str, float]] = defaultdict(dict)


class Target(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        last_scrapes[self.connection.getsockname()[1]][self.client_address[0]] = now()
        self.send_response_only(200)
        self.end_headers()


def scrapers(since: float) -> list[set[str]]:
    return [{ip for ip, at in last_scrapes[port].copy().items() if at > since} for port in PORTS]


def at_rest(hosts: list[Host]) -> list[str]:
    found: list[set[str]] = []

    def one_each() -> bool:
        found[:] = scrapers(now() - 3)
        return all(len(it) == 1 for it in found) and set().union(*found) == {host.ip for host in hosts}

    until("each target has one scraper", one_each)
    return [min(it) for it in found]


def start(host: Host, seeds: list[Host], server: str, has_checks: bool = True) -> None:
    line = re.findall("^http_sd_configs.*", (ROOT / "docs/scrape-targets.md").read_text(), re.MULTILINE)[0]
    ready = "9090/-/ready"
    if server == "vmagent":
        line, ready = line.replace(", refresh_interval: 10s", ""), "8429/health"
    host.write("server.yml", f"scrape_configs:\n- job_name: node\n  scrape_interval: 1s\n  {line}\n")
    host.write("node-1.json", json.dumps([{"targets": [f"{SWITCH}:{port}" for port in PORTS]}]))
    ring = {"checks": [{"http": f"http://127.0.0.1:{ready}", "interval": "1s", "threshold": 2}] if has_checks else []}
    host.start_daemon(seeds, {"rings": {"prometheus": ring}, "targets": {"node": {"files": ["node-*.json"]}}})
    host.start("server", *SERVERS[server])


def fail(host: Host, what: str) -> None:
    if what == "host":
        host.power_off()
    else:
        host.stop(what)
    since = now()
    took = until("others scrape all", lambda: all(it - {host.ip} for it in scrapers(since)))
    check(took < 30, f"others scraped every target {took:.1f} s after kill -9 of a {what}")
    host.repair()


def fail_without_checks(server: str) -> None:
    hosts = [Host() for _ in range(3)]
    for host in hosts:
        start(host, hosts, server, has_checks=False)
    owners = at_rest(hosts)
    restarted, dead = hosts[:2]
    restarted.stop("server")
    dead.stop("server")
    since = now()
    time.sleep(100)
    restarted.repair()
    took = 100 + until("others scrape all", lambda: all(scrapers(since + 1)), limit=140)
    check(165 < took < 220, f"others scraped every target {took:.1f} s after kill -9 of a server")
    kept = [it for it, owner in zip(scrapers(since + 1), owners, strict=True) if owner == restarted.ip]
    check(all(it == {restarted.ip} for it in kept), "a server that was away for 100 s kept its targets")
    dead.repair()
    check(at_rest(hosts) == owners, "the targets returned")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", choices=SERVERS, default="prometheus")
    parser.add_argument("--without-checks", action="store_true", help="only let a server die that no health check watches")
    options = parser.parse_args()
    server = options.server
    begin(server)
    for port in PORTS:
        threading.Thread(target=ThreadingHTTPServer((SWITCH, port), Target).serve_forever, args=(60,), daemon=True).start()
    if options.without_checks:
        fail_without_checks(server)
        end()
        return
    hosts = [Host() for _ in range(3)]
    for host in hosts:
        host.unplug()
        start(host, hosts, server)
    time.sleep(50)
    for host in hosts:
        host.repair()
    owners = at_rest(hosts)
    most = max(Counter(ip for it in scrapers(0) for ip in it).values())
    check(most < len(PORTS), f"network 50 s late: no server had more than {most} targets; shares {dict(Counter(owners))}")
    for host, what in zip(hosts, ("server", "daemon", "host"), strict=True):
        fail(host, what)
        check(at_rest(hosts) == owners, "its targets returned")
    fourth = Host()
    start(fourth, hosts, server)
    moved = [new for old, new in zip(owners, at_rest([*hosts, fourth]), strict=True) if new != old]
    check(set(moved) == {fourth.ip} and 5 <= len(moved) <= 28, f"a fourth host took {len(moved)} targets, and nothing else moved")
    fourth.run(PROGRAM, "drain")
    check(at_rest(hosts) == owners, "it was drained")
    end()


main()
