"""The Node.js client on three voters: its lookups beside Python's, and how long an application has no leader."""

import os
import pathlib
import subprocess
import tempfile

from pools import BASE, ask_once, cluster, python, successions

LOOKUPS = """
require('./clients/node').register('cache', { ttl: '10m' }).then(me => {
  const keys = Array.from({ length: 200_000 }, (_, i) => `user-${i}`);
  for (const lookUp of [me.owner, me.isMine]) {
    keys.forEach(lookUp);
    const began = performance.now();
    keys.forEach(lookUp);
    console.log((1000 * keys.length) / (performance.now() - began));
  }
  return me.leave();
});
"""
PYTHON_LOOKUPS = """
import time, ringdaemon
with ringdaemon.register("cache", ttl=600) as me:
    me.ready()
    keys = [f"user-{i}" for i in range(200_000)]
    for look_up in me.ring.owner, me.is_mine:
        list(map(look_up, keys))
        began = time.perf_counter()
        list(map(look_up, keys))
        print(len(keys) / (time.perf_counter() - began))
"""
CANDIDATE = """
require('./clients/node').lead('billing', term => {
  require('node:fs').appendFileSync(process.argv[1], `${process.pid} ${Date.now() / 1000}\\n`);
  return term.wait();
}, { quickFailover: true });
"""


def node(program: str, port: int, *arguments: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen(["node", "-e", program, *arguments], env={**os.environ, "RING_DAEMON_URL": f"127.0.0.1:{port}"}, stdout=subprocess.PIPE)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, cluster(pathlib.Path(folder, "log")):
        events = pathlib.Path(folder, "events")
        successions(events, lambda port: node(CANDIDATE, port, str(events)))
        for number in range(99):
            assert ask_once("PUT", f"/rings/cache/registrations/web-{number}", {"incarnation": "a", "state": "ACTIVE", "ttl": "10m"})
        print(f"{'100 instances':16}{'owner / s':>14}{'is mine / s':>14}")
        for name, start, program in [("Node.js", node, LOOKUPS), ("Python", python, PYTHON_LOOKUPS)] * 3:
            owner, is_mine = map(float, start(program, BASE).communicate()[0].split())
            print(f"{name:16}{owner:14,.0f}{is_mine:14,.0f}", flush=True)


if __name__ == "__main__":
    main()
