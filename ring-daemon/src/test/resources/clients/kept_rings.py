"""Tests how the Python client keeps its last usable ring. ClientCasesIT runs it: kept_rings.py CASES."""

import json
import queue
import socket
import sys
import time
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import ringdaemon  # type: ignore[import-not-found,unused-ignore]

CASES = Path(sys.argv.pop())


def view(replicas: int, zone_aware: bool, leader: str, instances: list[str]) -> dict[str, Any]:
    """The data of an event, from instances as ID:STATE:STATUS:ZONE."""
    data: dict[str, Any] = {"replicationFactor": replicas, "zoneAware": zone_aware, "selfId": "a", "leaderId": leader, "epoch": 7}
    data |= {"keyHash": "fnv1a", "restartGraceMillis": 0}
    data["instances"] = [
        {"id": name, "address": "", "state": state, "status": status, "zone": zone.strip("-"), "tokens": [ord(name)]}
        for name, state, status, zone in (one.split(":") for one in instances)
    ]
    return data


def serving(ring: Any) -> str:
    return ",".join(sorted(one.id for one in ring.instances.values() if one.healthy and one.state == "ACTIVE")) or "-"


class KeptRings(unittest.TestCase):
    def test_the_cases_of_all_clients(self) -> None:
        for case in CASES.read_text().strip().split("\n\n")[1:]:
            head, *steps = (line.split() for line in case.splitlines())
            with mock.patch("threading.Thread"):
                client = ringdaemon.RingClient()
            for second, event, *instances, _, in_use, for_quorums in steps:
                data = view(int(head[1]), head[2] == "true", "", instances)
                data["removed"] = list(client._follower.sent.instances)
                with mock.patch("time.monotonic", return_value=float(second)):
                    client._follower.receive(event, data, True)
                older = client._follower._for_quorums
                found = serving(client.ring), serving(older.ring) if older else "-"
                self.assertEqual(found, (in_use, for_quorums), f"{head}, second {second}")

    def test_keys_have_the_hash_that_the_ring_names(self) -> None:
        with mock.patch("threading.Thread"):
            client = ringdaemon.RingClient()
        data = view(1, False, "", ["a:ACTIVE:healthy:-"])
        client._follower.receive("ring", data, True)
        before = client.ring
        client._follower.receive("ring", {**data, "keyHash": "mixed"}, True)
        client._follower.receive("change", {**data, "removed": []}, True)
        with self.assertRaisesRegex(ValueError, "key_hash later"):
            client._follower.receive("ring", {**data, "keyHash": "later"}, True)
        self.assertEqual((before.token_of("hello"), client.ring.token_of("hello")), (1335831723, 4256313924))
        self.assertEqual([(move.share, move.before) for move in client.ring.moves_since(before)], [(1, None)])

    def test_a_kept_ring_ages_and_is_reported_with_the_latest_leader(self) -> None:
        changes: queue.Queue[Any] = queue.Queue()
        with socket.create_server(("127.0.0.1", 0)) as server:
            url = f"http://127.0.0.1:{server.getsockname()[1]}"
            client = ringdaemon.RingClient("r", [url], on_change=lambda _, after: changes.put(after))
            connection, _ = server.accept()

        def send(leader: str, *instances: str) -> None:
            connection.sendall(f"event: ring\ndata: {json.dumps(view(3, False, leader, list(instances)))}\n\n:\n\n".encode())
            changes.get(timeout=60)
            self.assertEqual(client.leader, (leader, 7) if leader else None)

        with connection:
            connection.recv(10_000)
            connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
            send("a", "a:ACTIVE:healthy:-", "b:ACTIVE:suspect:-")
            send("a", "a:ACTIVE:healthy:-", "b:LEAVING:healthy:-")
            confirmed = time.monotonic()
            self.assertEqual((len(client.owners("k").instances), client.problem), (1, ""))
            self.assertEqual(len(client.owners("k", "write").instances), 2)
            self.assertIn("quorum", client.problem)
            send("")
            self.assertEqual(client.owner("k").id, "a")
            self.assertIn("no instance can serve", client.problem)
            self.assertLessEqual(time.monotonic() - confirmed, client.age())
            send("c", "b:ACTIVE:healthy:-", "c:ACTIVE:healthy:-")
            self.assertEqual(client.problem, "")

        client.close()


if __name__ == "__main__":
    unittest.main()
