#!/usr/bin/env python3
"""What a large cluster costs. "scripts/bench scale" builds the programs and runs this."""

import argparse
import contextlib
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from join_costs import costs_of_a_join
from registrations import registrations
from stage import BenchError, find, java, output, stage

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]

# By then the daemon's first gossip has ended, and with it the peak of its connections.
MEASURED_AFTER_SECONDS = 35

# By then a small cluster has opened all its connections, and a large one has closed those of its start.
AT_REST_AFTER_SECONDS = 40
REST_SECONDS = 60

# Gossip about a start goes on after all agree, and would slow down the next program's start.
AFTER_A_START_SECONDS = 4

NODES_PER_PROCESSOR = 60

# All nodes share one process. While they start, each has connections to up to 50 peers.
FILES_PER_NODE = 150


def row(what: str, measured: object, goal: object = "") -> None:
    print(f"  {what:<52}{measured!s:>10}{goal!s:>8}", flush=True)


def daemon(options: argparse.Namespace) -> None:
    print(f"{'One real daemon among fake hosts':<54}{'measured':>10}{'goal':>8}")
    for hosts, tokens, goals in (
        (2000, 128, {"most connections": 200, "heap, MiB": 30}),
        (450, 2048, {"received, MB": 7, "sent, MB": 2}),
    ):
        for name, value in join(options, hosts, tokens).items():
            row(f"{hosts:,} hosts x {tokens:,} tokens: {name}", value, goals.get(name, ""))


def join(options: argparse.Namespace, hosts: int, tokens: int) -> dict[str, object]:
    with stage(options.launcher, options.classpath, hosts, tokens) as cluster:
        cluster.wait_for_hosts(hosts)
        joined = time.monotonic() - cluster.started
        time.sleep(max(0, MEASURED_AFTER_SECONDS - joined))
        figures = cluster.ask()
        return {
            "joined after, s": round(joined),
            "most connections": figures["mostConnections"],
            "heap, MiB": round(cluster.heap() / 2**20),
            "received, MB": f"{figures['received'] / 1e6:.1f}",
            "sent, MB": f"{figures['sent'] / 1e6:.1f}",
        }


def clients(options: argparse.Namespace) -> None:
    hosts = 450
    print(f"{'One host joins 450 with 2,048 tokens each':<44}{'processor time, ms':>20}{'received, KB':>14}")
    with stage(options.launcher, options.classpath, hosts, 2048) as cluster:
        cluster.wait_for_hosts(hosts)
        for name, millis, received in costs_of_a_join(cluster, hosts):
            print(f"  {name:<42}{millis:>20.0f}{received / 1e3:>14.0f}", flush=True)


def cut(options: argparse.Namespace) -> None:
    print("The membership layer in virtual time")
    suspicions = output(*java(options.classpath, "mesh.scalecube.CutBench", 200)).strip()
    row("false suspicions when one of 200 nodes was cut off", suspicions, 0)
    print(output(*java(options.classpath, "mesh.scalecube.DetectionBench", 100, 5)), end="", flush=True)


def most_nodes() -> int:
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    return min(NODES_PER_PROCESSOR * (os.cpu_count() or 1), files // FILES_PER_NODE)


def memberlist(options: argparse.Namespace) -> None:
    version = find(r"hashicorp/memberlist (\S+)", (HERE / "hashicorp.mod").read_text())
    with tempfile.TemporaryDirectory(prefix="ring-scale-") as folder:
        # The module of this program replaces memberlist with Grafana's fork, so it is built with other requirements.
        program = folder + "/nodes"
        output("go", "build", f"-modfile={HERE / 'hashicorp.mod'}", "-buildvcs=false", "-o", program, "./nodes", cwd=ROOT / "scripts/dev/interop/checker")
        programs = {"ring-daemon": java(options.classpath, "bench.EngineBench", "scalecube"), f"hashicorp/memberlist {version}": [program]}
        runs = {(size, name): [*command, str(size)] for size in options.nodes for name, command in programs.items()}
        starts = [[start_alone(command) for command in runs.values()] for _ in range(options.starts)]
        rounds = [one_round(list(runs.values())) for _ in range(options.rounds)]
    print(f"Real nodes in one process, membership only: median (range) of {options.starts} starts alone, and of {options.rounds} rounds side by side.")
    print("Bytes and processor time are those of one node at rest")
    print_cells("nodes", "", ["all agree, ms", "beside others, ms", "crash known, ms", "silence known, ms", "deaths, 10 % loss", "bytes/s", "% of a core"])
    for index, (size, name) in enumerate(runs):
        columns = [[times[index] for times in starts], *zip(*(results[index] for results in rounds), strict=True)]
        cells = (f"{statistics.median(values):g} ({min(values):g}-{max(values):g})" for values in columns)
        print_cells(str(size), name, list(cells))


def print_cells(size: str, name: str, cells: list[str]) -> None:
    print(f"{size:>5} {name:<28}" + "".join(f"{cell:>22}" for cell in cells), flush=True)


@contextlib.contextmanager
def running(command: list[str]) -> Iterator[IO[str]]:
    """The output of a program. It has a network namespace of its own, because it counts all bytes on loopback and drops packets there."""
    apart = ["unshare", "-rn", str(ROOT / "scripts/bench"), "apart"]
    with subprocess.Popen([*apart, *command, str(AT_REST_AFTER_SECONDS), str(REST_SECONDS)], stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            yield process.stdout
        finally:
            process.kill()


def start_alone(command: list[str]) -> float:
    with running(command) as text:
        line = text.readline()
        print(f"  {Path(command[-2]).name}, {command[-1]} nodes: {line}", end="", flush=True)
        return float(find(r"started after (\d+)", line))


def one_round(commands: list[list[str]]) -> list[list[float]]:
    """The programs start one after the other, and then rest side by side. Earlier ones still open connections while later ones start."""
    with contextlib.ExitStack() as cleanup:
        outputs = []
        for command in commands:
            outputs.append(cleanup.enter_context(running(command)))
            find("(started)", outputs[-1].readline())
            time.sleep(AFTER_A_START_SECONDS)
        return [[float(value) for value in find(r"((?: +[\d.]+){6})$", text.readline()).split()] for text in outputs]


PARTS = {"daemon": daemon, "clients": clients, "cut": cut, "memberlist": memberlist, "registrations": registrations}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; by default all")
    parser.add_argument("--classpath", required=True, help="of the tests of ring-gossip")
    parser.add_argument("--launcher", default=str(ROOT / "scripts/ring-daemon"), help="of the real daemon, such as one from scripts/dev/released")
    parser.add_argument("--nodes", type=int, nargs="+", default=[10, 50, min(100, most_nodes())], help="real nodes beside memberlist")
    parser.add_argument("--rounds", type=int, default=3, help="of that comparison, three minutes each")
    parser.add_argument("--starts", type=int, default=5, help="of each program alone")
    options = parser.parse_args()
    for part in options.parts:
        if part not in PARTS:
            parser.error(f"there is no part {part}: choose from {', '.join(PARTS)}")
    try:
        for part in options.parts or PARTS:
            PARTS[part](options)
    except (BenchError, OSError, subprocess.TimeoutExpired) as failure:
        sys.exit(f"bench scale: {failure}")


if __name__ == "__main__":
    main()
