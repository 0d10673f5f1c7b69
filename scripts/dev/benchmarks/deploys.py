"""How often a rolling deploy of ten Python workers starts each of 200 items, on three voters.

Then, or alone with the argument "crash-loop": how much of the time items run beside a host whose worker keeps crashing.
"""

import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile
import time

from pools import PORTS, ask_once, cluster, python, stop, until

ITEMS, WORKERS = 200, 10
JOIN_DELAY = 10  # seconds; longer than a step of the deploy
WORKER = """
import sys, ringdaemon
def task(item):
    with open(sys.argv[3], "a") as starts:
        starts.write(item.name + "\\n")
    item.wait(3600)
ringdaemon.work(sys.argv[1], task, id=sys.argv[2])
"""
# It notes each tenth of a second in which an item runs. With "bad", it dies 5 s after it gets work.
TICKING = """
import os, sys, threading, time, ringdaemon
ticks = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND | os.O_CREAT)
def task(item):
    if sys.argv[2] == "bad":
        threading.Timer(5, os.kill, (os.getpid(), 9)).start()
    while item.held():
        os.write(ticks, f"{int(10 * time.time())} {item.name}\\n".encode())
        item.wait(0.1 - time.time() % 0.1)
ringdaemon.work("crash-loop", task)
"""


def crash_loop(ticks: pathlib.Path) -> None:
    count, seconds = 12, 600
    until("the pool exists", lambda: ask_once("PUT", "/pools/crash-loop", {"count": count}))
    workers = [python(TICKING, port, str(ticks), "good") for port in PORTS[:2]]
    try:
        until("all items run", lambda: all(it["status"] == "held" for it in ask_once("GET", "/pools/crash-loop")["items"]))
        began = time.time()
        while (left := began + seconds - time.time()) > 0:
            workers.append(python(TICKING, PORTS[2], str(ticks), "bad"))
            with contextlib.suppress(subprocess.TimeoutExpired):
                workers[-1].wait(left)
    finally:
        stop(workers)
    ran = {it for it in ticks.read_text().splitlines() if began < int(it.split()[0]) / 10 <= began + seconds}
    print(f"Beside a worker that crashed {len(workers) - 3} times, {count} items ran {len(ran) / (10 * seconds * count):.1%} of ten minutes")


def deploy(starts: pathlib.Path, settings: dict[str, str], has_surge: bool) -> float:
    path = f"/pools/{starts.name}"
    workers: dict[str, subprocess.Popen[bytes]] = {}

    def hire(name: str) -> None:
        workers[name] = python(WORKER, PORTS[int(name[1:]) % 3], starts.name, name, str(starts))

    def is_settled(after_delays: bool) -> bool:
        pool = ask_once("GET", path)
        active = {it["id"] for it in pool["workers"] if it["status"] == "active" and not (after_delays and it.get("waiting"))}
        return active == workers.keys() and all(it["status"] == "held" for it in pool["items"])

    def settle(after_delays: bool) -> int:
        until("all items have their worker", lambda: is_settled(after_delays))
        time.sleep(0.5)  # the last tasks start
        return len(starts.read_text().split())

    items = [{"name": str(rank), "data": json.dumps({"weight": rank**-0.7})} for rank in range(1, ITEMS + 1)]
    until("the pool exists", lambda: ask_once("PUT", path, {"items": items, "settings": settings}))
    try:
        for number in range(WORKERS):
            hire(f"w{number}")
        before = settle(after_delays=True)
        for step in range(2 * WORKERS):
            if has_surge == (step % 2 == 0):
                hire(f"n{step // 2}")
            else:
                stop([workers.pop(f"w{step // 2}")])
            settle(after_delays=False)
        return (settle(after_delays=True) - before) / ITEMS
    finally:
        stop(workers.values())


def deploys(folder: str) -> None:
    delay = {"joinDelay": f"{JOIN_DELAY}s"}
    rows = {"no settings": {}, "delay": delay, "Zipf: weights, delay": delay | {"weightColumn": "weight"}}
    print(f"\n{'Real workers':32}{'starts, surge':>18}{'stop first':>18}")
    for number, (label, settings) in enumerate(rows.items()):
        surge, stop_first = (deploy(pathlib.Path(folder, f"pool-{number}-{it}"), settings, it) for it in (True, False))
        print(f"{label:32}{surge:18.2f}{stop_first:18.2f}", flush=True)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, cluster(pathlib.Path(folder, "log")):
        if sys.argv[1:] != ["crash-loop"]:
            deploys(folder)
        crash_loop(pathlib.Path(folder, "ticks"))


if __name__ == "__main__":
    main()
