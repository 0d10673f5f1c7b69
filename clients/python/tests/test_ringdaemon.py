"""Tests of the Python client that need no daemon. In clients/python: python3 -m unittest"""

import asyncio
import contextlib
import itertools
import json
import logging
import os
import pickle
import queue
import random
import re
import select
import shutil
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Coroutine, Iterable, Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

import ringdaemon
from ringdaemon import (
    FakePool,
    FakeRing,
    Handover,
    Instance,
    Item,
    NoOwnersError,
    PoolError,
    Ranges,
    Registration,
    RegistrationError,
    Ring,
    RingClient,
    Worker,
)

PROJECT = Path(__file__).resolve().parents[1]
VECTORS = PROJECT.parents[1] / "ring-core/src/test/resources/client/handover.txt"
PATIENCE = 60  # seconds; only a test that fails waits so long
KEYS = [f"user-{number}" for number in range(300)]
EVERYTHING = Ranges.parse("0-4294967295")

logging.getLogger("ringdaemon").addHandler(logging.NullHandler())


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("the condition wasn't met in time")
        time.sleep(0.01)


def loop_of(worker: Worker) -> ringdaemon._worker_loop._WorkerLoop:
    loop = worker._participant.loop
    assert loop
    return loop


def ids(instances: Iterable[Instance]) -> str:
    return ",".join(one.id for one in instances) or "-"


def instance(
    id: str, tokens: Iterable[int], state: str = "ACTIVE", status: str = "healthy", zone: str = "", incarnation: str = ""
) -> dict[str, Any]:
    """As in a daemon's stream."""
    data: dict[str, Any] = {"id": id, "address": id, "zone": zone or None, "state": state, "status": status, "tokens": list(tokens)}
    if incarnation:
        data["registration"] = {"incarnation": incarnation, "host": "host", "labels": {}}
    return data


def event(*instances: dict[str, Any], **fields: object) -> dict[str, Any]:
    usual = {"replicationFactor": 1, "zoneAware": False, "keyHash": "mixed", "selfId": "a", "leaderId": None, "epoch": 0, "removed": []}
    return {**usual, "restartGraceMillis": 5000, "instances": instances, **fields}


def derived_tokens(ring: str, id: str, weight: int) -> list[int]:
    fake = FakeRing(ring)
    fake.add(id, weight=weight)
    return list(fake.client().ring._tokens)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.cleanup = contextlib.ExitStack()
        self.addCleanup(self.cleanup.close)
        others = {name: value for name, value in os.environ.items() if not name.startswith("RING_DAEMON_")}
        self.cleanup.enter_context(mock.patch.dict(os.environ, others, clear=True))

    def fake(self, replicas: int = 1, spread: str = "hosts") -> FakeRing:
        return self.cleanup.enter_context(FakeRing("cache", replicas, spread))

    def unconnected(self) -> RingClient:
        """A client whose events come from the test."""
        with mock.patch.object(ringdaemon._follower._Follower, "start"):
            client = RingClient("r", ["http://127.0.0.1:1"])
        self.addCleanup(client.close)
        return client


class Lookups(Case):
    def test_the_vectors_of_all_clients(self) -> None:
        lines = [line for line in VECTORS.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")]
        self.assertGreater(len(lines), 200)
        client, fields = self.unconnected(), {}
        before = ring = client.ring
        for line in lines:
            question, _, expected = line.partition(" = ")
            kind, *words = question.split()
            if kind == "case":
                fields = {"replicationFactor": int(words[0]), "zoneAware": words[1] == "true"}
                ring = Ring({}, [], [], 1, False)
            elif kind == "view":
                client._follower.receive("ring", event(*map(self.instance_of_vector, words), **fields), True)
                before, ring = ring, client._follower.sent
            else:
                with self.subTest(line):
                    self.assertEqual(self.answer(kind, words, before, ring), expected)

    def instance_of_vector(self, word: str) -> dict[str, Any]:
        id, incarnation, state, status, zone, text = word.split(":")
        tokens = derived_tokens("cache", id, 1) if text == "derived" else [int(one) for one in text.split("+") if one != "-"]
        return instance(id, tokens, state, status, zone.strip("-"), incarnation)

    def answer(self, kind: str, words: list[str], before: Ring, ring: Ring) -> str:
        if kind == "tokens":
            tokens = derived_tokens(words[0], words[1], int(words[2]))
            return f"{len(tokens)} {tokens[0]} {tokens[-1]} {sum(tokens)}"
        if kind in ("holders", "count"):
            with mock.patch.object(ring, "token_of", int), contextlib.suppress(NoOwnersError):
                return ids(ring.holders(words[0]) if kind == "holders" else ring.owners(words[0], count=int(words[1])).instances)
            return "-"
        id = words[0]
        ranges = ring.ranges(id)
        if kind == "size":
            return f"{len(list(ranges))} {sum(last - first + 1 for first, last in ranges)}"
        self.assertIn(kind, ("ranges", "gained"))
        if kind == "gained" and id in before.instances and before.instances[id].incarnation == ring.instances[id].incarnation:
            ranges -= before.ranges(id)
        return str(ranges) or "-"

    def test_any_series_of_changes_gives_the_sorted_tokens_and_ranges_that_match_the_holders(self) -> None:
        chance = random.Random(1)
        for replicas, zone_aware in itertools.product((1, 2, 4), (False, True)):
            client, tokens = self.unconnected(), {}
            client._follower.receive("ring", event(replicationFactor=replicas, zoneAware=zone_aware), True)
            for _ in range(100):
                id, gone = chance.sample("abcdefg", 2)
                state, status = chance.choice(("ACTIVE", "ACTIVE", "JOINING", "LEAVING")), chance.choice(("healthy", "healthy", "down"))
                one = instance(id, chance.sample(range(40), chance.randrange(5)), state, status, chance.choice(("", "x", "y")))
                if id in tokens and chance.random() < 0.3:
                    del one["tokens"]
                else:
                    tokens[id] = one["tokens"]
                removed = [gone] if chance.random() < 0.3 and tokens.pop(gone, None) is not None else []
                client._follower.receive("change", event(one, removed=removed), True)

                ring = client._follower.sent
                self.assertEqual(list(zip(ring._tokens, ring._ids)), sorted((token, id) for id in tokens for token in tokens[id]))
                ranges = {id: ring.ranges(id) for id in tokens}
                with mock.patch.object(ring, "token_of", int):
                    for point in (*range(41), ringdaemon.CIRCLE - 1):
                        self.assertEqual({one.id for one in ring.holders(str(point))}, {id for id in tokens if point in ranges[id]})

    def test_a_change_looks_only_at_the_tokens_that_differ(self) -> None:
        client = self.unconnected()
        others = [instance(f"i{number}", range(number, 30_000, 20)) for number in range(19)]
        client._follower.receive("ring", event(*others), True)
        with mock.patch("ringdaemon._ring._index_of", wraps=ringdaemon._ring._index_of) as search:
            client._follower.receive("change", event(instance("new", [19, 39, 59])), True)
            self.assertEqual(search.call_count, 3)
            tokens = client.ring._tokens
            self.assertEqual(list(tokens), [token for token in range(30_000) if token % 20 < 19 or token < 60])
            client._follower.receive("ring", event(*others, instance("new", [19, 39, 59], "LEAVING")), True)
            self.assertIs(client.ring._tokens, tokens)

    def test_a_walk_ends_when_the_hosts_run_out(self) -> None:
        fake = self.fake(replicas=3)
        for id in "abcd":
            fake.add(id, host="x" if id < "c" else "y")
        ring = fake.client().ring
        walk = ring._clockwise(0)
        with mock.patch.object(ring, "_clockwise", return_value=walk):
            self.assertEqual({one.host for one in ring.holders("key")}, {"x", "y"})
        self.assertGreater(len(list(walk)), 2000)

    def test_keys_are_text_or_bytes(self) -> None:
        for key_hash in "fnv1a", "mixed":
            ring = Ring({}, [], [], 1, False, key_hash)
            self.assertEqual(ring.token_of("é".encode()), ring.token_of("é"))
            self.assertNotEqual(ring.token_of(b"\xff"), ring.token_of(b"\xfe"))
            with self.assertRaisesRegex(TypeError, "str or bytes, not int"):
                ring.owner(17)  # type: ignore[arg-type]

    def test_a_count_must_be_positive_and_is_only_for_live(self) -> None:
        fake = self.fake()
        fake.add("a")
        fake.add("b")
        client = fake.client()
        self.assertEqual(len(client.owners("key", count=5).instances), 2)
        with self.assertRaisesRegex(ValueError, "at least 1"):
            client.owners("key", count=0)
        with self.assertRaisesRegex(ValueError, "only with the operation live"):
            client.owners("key", "read", count=1)

    def test_an_instance_is_still_a_tuple_of_five(self) -> None:
        fake = self.fake()
        fake.add("a", host="x", address="10.0.0.1:9000", labels={"version": "7"})
        one, plain = fake.client().owner("key"), Instance("a", "10.0.0.1:9000", "x", "ACTIVE", True)
        self.assertEqual((tuple(one), hash(one), repr(one)), (tuple(plain), hash(plain), repr(plain)))
        self.assertEqual((one.host, one.labels, pickle.loads(pickle.dumps(one)).labels), ("x", {"version": "7"}, {"version": "7"}))
        self.assertEqual((plain.host, plain.labels, plain.incarnation), ("", {}, ""))

    def test_ranges_as_text(self) -> None:
        ranges = Ranges.parse("0-99,100-100,200-4294967295\n")
        self.assertEqual(str(ranges), "0-100,200-4294967295")
        self.assertEqual([token in ranges for token in (0, 100, 101, 199, 200, 4294967295)], [True, True, False, False, True, True])
        self.assertFalse(Ranges.parse(""))
        for text in "5", "9-5", "0-5,5-9", "7-9,0-5", "0-4294967296", "0-5,", "-1-5", "0 - 5", "0-1_0", "0-٥":
            with self.subTest(text), self.assertRaisesRegex(ValueError, "look like 0-99"):
                Ranges.parse(text)
        with self.assertRaisesRegex(TypeError, "token_of"):
            self.assertIn("user-17", ranges)


class RingsOfDaemons(Case):
    def test_is_mine_and_holds_end_after_the_grace_and_ten_seconds(self) -> None:
        for fields, limit in ({"restartGraceMillis": 30_000}, 40), ({"restartGraceMillis": 0}, 10):
            client = self.unconnected()
            with mock.patch("time.monotonic", return_value=100) as clock:
                client._follower.receive("ring", event(instance("a", [1]), **fields), True)
                for age, expected in (limit - 1, True), (limit + 1, False):
                    clock.return_value = 100 + age
                    self.assertEqual((client.is_mine("key"), client.holds("key"), client.owner("key").id), (expected, expected, "a"))

    def test_is_mine_never_uses_a_kept_view(self) -> None:
        client = self.unconnected()
        client._follower.receive("ring", event(instance("a", [1])), True)
        client._follower.receive("change", event(instance("a", [1], "LEAVING")), True)
        self.assertEqual((client.owner("key").id, client.is_mine("key"), client.holds("key"), client.holders("key")), ("a", False, False, ()))

    def test_the_listener_waits_for_the_own_id_and_gains_everything_with_another_hash(self) -> None:
        changes: queue.Queue[Handover] = queue.Queue()
        client = self.unconnected()
        listener = ringdaemon._handover._Listener(client._follower, ringdaemon._calls._Function(changes.put, None), 0)
        listener.start()
        client._follower.receive("ring", event(instance("a", [1]), selfId="b"), False)
        self.assertFalse(listener.is_due())
        for key_hash in "fnv1a", "mixed":
            client._follower.receive("ring", event(instance("a", [1]), keyHash=key_hash), True)
            self.assertEqual(changes.get(timeout=PATIENCE).gained, EVERYTHING)
        until(lambda: not listener.is_due())
        client._follower.receive("change", event({**instance("a", [1], status="suspect"), "address": "other"}), True)
        self.assertFalse(listener.is_due())
        self.assertTrue(changes.empty())

    def test_wait_waits_for_an_instance_that_serves_but_fails_only_without_a_view(self) -> None:
        client = self.unconnected()
        with self.assertRaisesRegex(TimeoutError, "no daemon has answered"):
            client.wait(0.01)
        client._follower.receive("ring", event(instance("a", [1], "JOINING")), True)
        client.wait(0.01)
        threading.Timer(0.1, client._follower.receive, ("change", event(instance("a", [1])), True)).start()
        client.wait(PATIENCE)
        self.assertEqual(client.owner("key").id, "a")


class Gate:
    """A listener that shows each change to the test, and returns or raises when the test says so."""

    def __init__(self) -> None:
        self._changes: queue.Queue[Handover] = queue.Queue()
        self._results: queue.Queue[BaseException | None] = queue.Queue()

    def __call__(self, change: Handover) -> None:
        self._changes.put(change)
        error = self._results.get(timeout=PATIENCE)
        if error:
            raise error

    def next(self) -> Handover:
        return self._changes.get(timeout=PATIENCE)

    def finish(self, error: BaseException | None = None) -> None:
        self._results.put(error)


class Process:
    """A replicated cache like docs/examples/sharded_cache.py, whose requests are calls."""

    def __init__(self, ring: FakeRing, id: str, running: dict[str, Process]):
        self.id, self.running = id, running
        self.keys: set[str] = set()
        self.lock = threading.Lock()
        with self.lock:  # peers may call before register() has returned
            running[id] = self
            self.me = ring.register(id, host=id[0], on_handover=self.hand_over)
        self.me.ready(PATIENCE)

    def store(self, key: str) -> None:
        with self.lock:
            if not self.me.holds(key):
                raise OSError("refused")
            self.keys.add(key)

    def snapshot(self) -> set[str]:
        with self.lock:
            return set(self.keys)

    def hand_over(self, change: Handover) -> None:
        if self.running.get(self.id) is not self:
            return  # it was killed
        fetched = {key for peer in change.peers for key in self.running[peer.id].snapshot() if change.ring.token_of(key) in change.gained}
        with self.lock:
            self.keys |= fetched
        for key in filter(change.lost, self.snapshot()):
            holders = change.holders(key)
            for holder in holders:
                self.running[holder.id].store(key)
            with self.lock:
                if holders and change.lost(key):
                    self.keys.remove(key)


class HandOver(Case):
    def test_a_rolling_deploy_loses_no_key(self) -> None:
        for killed, replicas, names in (True, 2, "x1 y1"), (True, 2, "x1 x2 y1 y2 z1 z2"), (False, 2, "x1 x2 y1 z1"), (False, 1, "x1 y1 z1"):
            with self.subTest(killed=killed, replicas=replicas, names=names):
                ring = self.fake(replicas)
                running: dict[str, Process] = {}
                for id in names.split():
                    Process(ring, id, running)
                client = ring.client()
                for key in KEYS:
                    for holder in client.holders(key):
                        running[holder.id].store(key)
                placed = {id: process.snapshot() for id, process in running.items()}
                self.assertEqual(sum(map(len, placed.values())), replicas * len(KEYS))

                for id in names.split():
                    if killed:
                        del running[id]
                        ring.fail(id)
                    else:
                        running[id].me.leave(PATIENCE)
                    Process(ring, id, running)
                ring.settle(PATIENCE)

                self.assertEqual({id: process.snapshot() for id, process in running.items()}, placed)

    def test_ready_and_leave_wait_for_the_listener(self) -> None:
        ring, gate = self.fake(), Gate()
        ring.add("b")
        ring.add("dead")
        ring.fail("dead")
        client, me = ring.client(), ring.register("a", on_handover=gate)
        first = gate.next()
        self.assertEqual((first.gained, ids(first.peers)), (client.ring.ranges("a"), "b"))
        key = next(key for key in KEYS if me.holds(key))
        with self.assertRaisesRegex(TimeoutError, "listener hasn't finished"):
            me.ready(0.05)
        self.assertEqual((client.ring.instances["a"].state, me.is_mine(key)), ("JOINING", False))

        gate.finish()
        me.ready(PATIENCE)
        me.ready(0)
        self.assertTrue(me.is_mine(key))
        self.assertFalse(gate.next().gained)
        gate.finish()

        leaving = threading.Thread(target=me.leave)
        leaving.start()
        last = gate.next()
        self.assertEqual((client.ring.instances["a"].state, last.lost(key), ids(last.holders(key))), ("LEAVING", True, "b"))
        gate.finish()
        me.leave(PATIENCE)  # waits for the other thread
        self.assertNotIn("a", client.ring.instances)
        leaving.join(PATIENCE)
        with self.assertRaisesRegex(RegistrationError, "has left"):
            me.ready()

    def test_a_slow_listener_gets_one_change_but_lost_follows_the_latest_view(self) -> None:
        ring, gate = self.fake(), Gate()
        ring.add("b")
        ring.add("c")
        ring.register("a", on_handover=gate)
        first = gate.next()
        ring.remove("b")
        ring.remove("c")
        self.assertTrue(any(first.ring.token_of(key) not in first.gained for key in KEYS))
        self.assertFalse(any(map(first.lost, KEYS)))
        gate.finish()
        self.assertEqual(gate.next().gained, EVERYTHING - first.gained)

        ring.add("b")
        ring.remove("b")  # the view is the same again, but the listener may have seen the one between
        gate.finish()
        self.assertFalse(gate.next().gained)
        gate.finish()
        ring.settle(PATIENCE)

    def test_a_listener_that_fails_is_reported_and_called_again_from_the_same_view(self) -> None:
        ring, gate = self.fake(), Gate()
        me = ring.register("a", on_handover=gate)
        with self.assertLogs("ringdaemon", "WARNING"):
            for error in SystemExit(), OSError("the peer is away"):
                self.assertEqual(gate.next().gained, EVERYTHING)
                gate.finish(error)
            self.assertEqual(gate.next().gained, EVERYTHING)
        self.assertIn("OSError: the peer is away", me.problem)
        for waiting in me.ready, ring.settle:
            with self.assertRaisesRegex(TimeoutError, "the peer is away"):
                waiting(0.01)
        gate.finish()
        ring.settle(PATIENCE)
        self.assertEqual(me.problem, "")

    def test_leave_removes_the_registration_after_its_timeout(self) -> None:
        ring = self.fake()
        me = ring.register("a", on_handover=mock.Mock(side_effect=OSError("the peer is away")))
        until(lambda: me.problem)
        with self.assertRaisesRegex(TimeoutError, "hasn't handed over.*the peer is away"):
            me.leave(0.05)
        self.assertEqual(ring.client().ring.instances, {})
        me.leave(0)

    def test_the_listener_cannot_call_ready_or_leave(self) -> None:
        ring = self.fake()
        calls: queue.Queue[Callable[[], None]] = queue.Queue()
        me = ring.register("a", on_handover=lambda _: calls.get(timeout=PATIENCE)())
        calls.put(me.ready)
        until(lambda: "ready() waits for the hand-over listener" in me.problem)
        calls.put(me.leave)
        until(lambda: "leave() waits for the hand-over listener" in me.problem)


class Fake(Case):
    def test_an_id_is_free_once_its_holder_has_failed(self) -> None:
        ring = self.fake()
        old = ring.register("a")
        with self.assertRaisesRegex(RegistrationError, "has this ID"):
            ring.register("a")
        ring.fail("a")
        with self.assertRaisesRegex(TimeoutError, "a isn't healthy: the test has called fail"):
            old.ready(0.01)
        with ring.register("a") as new:
            new.ready()
            old.leave()
            self.assertEqual((old.is_mine("key"), new.is_mine("key"), new.ring.owner("key").incarnation), (False, True, new.incarnation))
        self.assertEqual(ring.client().ring.instances, {})

    def test_replicas_are_spread(self) -> None:
        for spread, expected in ("anywhere", 4), ("hosts", 3), ("zones", 2):
            ring = self.fake(4, spread)
            for id, host, zone in ("a", "x", "east"), ("b", "x", "east"), ("c", "y", "east"), ("d", "z", None):
                ring.add(id, host, zone=zone)
            self.assertEqual(len(ring.client().holders("key")), expected)

    def test_a_token_claimed_twice_goes_to_the_smaller_id_unless_that_leaves(self) -> None:
        ring = self.fake()
        with mock.patch("ringdaemon._fake_ring._mixed", return_value=7):
            ring.add("b")
            ring.add("a")
            self.assertEqual(list(ring.client().ring._ids), ["a"])
            ring.add("a", state="LEAVING")
            self.assertEqual(list(ring.client().ring._ids), ["b"])

    def test_a_client_hears_of_each_change(self) -> None:
        ring = self.fake()
        sizes: list[int] = []
        ring.client(lambda before, after: sizes.append(len(after.instances)))
        ring.add("a")
        ring.remove("a")
        self.assertEqual(sizes, [0, 1, 1])  # the last usable ring is kept
        with self.assertRaisesRegex(ValueError, "no instance 'a'"):
            ring.fail("a")


class Request(NamedTuple):
    method: str
    path: str
    token: str
    body: dict[str, Any]
    port: int  # of the client, so it tells connections apart


async def cancel_when_granted(once: Coroutine[Any, Any, bool]) -> None:
    """Blocks the loop until the call has its turn, so that its async function can't start before the cancellation."""
    loop = asyncio.get_running_loop()
    with mock.patch.object(loop, "call_soon_threadsafe", wraps=loop.call_soon_threadsafe) as passed:
        task = asyncio.create_task(once)
        await asyncio.sleep(0)
        until(lambda: passed.called)
    task.cancel()
    await asyncio.wait([task])


class Refusal(NamedTuple):
    status: int
    type: str = "about:blank"
    fields: tuple[tuple[str, object], ...] = ()  # further ones of the problem


TAKEN = Refusal(409, "/problems/id-taken")
STARTING = Refusal(503, "/problems/starting")


class ScriptedDaemon(socketserver.ThreadingTCPServer):
    """Has one registration and streams it. `refuse` decides which requests get an error instead."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), ScriptedHandler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.refuse: Callable[[Request], Refusal | None] = lambda _: None
        self.valid_millis = 600_000
        self.hold: dict[str, int] = {}  # what a pool's worker gets
        self.more: dict[str, Any] = {}  # further fields of its answers
        self.tls: ssl.SSLContext | None = None
        self.requests: list[Request] = []
        self.instances: list[dict[str, Any]] = []
        self.connections: set[int] = set()  # the clients' ports of those that are open
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def sent(self, method: str) -> list[Request]:
        return [one for one in self.requests if one.method == method]

    def finish_request(self, request: Any, client_address: Any) -> None:
        self.connections.add(client_address[1])
        with contextlib.suppress(OSError), contextlib.ExitStack() as cleanup:
            if self.tls and request.recv(1, socket.MSG_PEEK) == b"\x16":  # a TLS handshake
                request = cleanup.enter_context(self.tls.wrap_socket(request, server_side=True))
            ScriptedHandler(request, client_address, self)
        self.connections.discard(client_address[1])


class ScriptedHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: ScriptedDaemon

    def serve(self) -> None:
        daemon = self.server
        length = int(self.headers.get("Content-Length", "0"))
        sent = self.rfile.read(length)
        if len(sent) < length:
            raise ConnectionResetError("the client has ended between its headers and its body")
        body = json.loads(sent or "{}")
        request = Request(self.command, self.path, self.headers.get("Authorization", "")[len("Bearer ") :], body, self.client_address[1])
        refusal = daemon.refuse(request)
        daemon.requests.append(request)
        if daemon.tls and not isinstance(self.connection, ssl.SSLSocket):
            self.reply(400, {"type": "about:blank", "detail": "This port uses TLS."}, "Upgrade: TLS/1.2\r\n")
        elif refusal:
            self.reply(refusal.status, {"type": refusal.type, "detail": f"Detail of {refusal.status}.", **dict(refusal.fields)})
        elif self.command == "POST":
            self.reply(200, {"version": 1, "epoch": 7, "leaseMillis": daemon.valid_millis, "hold": daemon.hold, "release": {}, **daemon.more})
        elif self.command == "GET":
            self.stream()
        elif self.command == "DELETE":
            daemon.instances = []
            self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")
        else:
            if "wait=" not in self.path:
                daemon.instances = [instance(self.path.split("/")[-1], [1], body["state"], incarnation=body["incarnation"])]
            self.reply(200, {"state": body["state"], "registeredAt": "then", "validMillis": daemon.valid_millis})

    do_GET = do_POST = do_PUT = do_DELETE = serve

    def reply(self, status: int, data: object, headers: str = "") -> None:
        text = json.dumps(data)
        self.wfile.write(f"HTTP/1.1 {status} Reason\r\nX-Ring-Daemon: 1\r\n{headers}Content-Length: {len(text)}\r\n\r\n{text}".encode())

    def stream(self) -> None:
        """Sends each new view, and no signs of life, until the client closes the connection."""
        self.close_connection = True
        self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        sent = None
        while not select.select([self.connection], [], [], 0.01)[0]:
            if sent is not self.server.instances:
                sent = self.server.instances
                text = f"event: ring\ndata: {json.dumps(event(*sent, selfId='', restartGraceMillis=600_000))}\n\n"
                self.wfile.write(f"{len(text):x}\r\n{text}\r\n".encode())


class HttpCase(Case):
    def setUp(self) -> None:
        super().setUp()
        self.folder = Path(self.cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.daemon = self.cleanup.enter_context(ScriptedDaemon())
        self.addCleanup(self.daemon.shutdown)
        os.environ["RING_DAEMON_URL"] = self.daemon.url

    def register(self, **options: Any) -> Registration:
        me = ringdaemon.register("cache", **options)
        self.addCleanup(me.ring.close)
        self.addCleanup(me._end, "the test has ended")
        return me

    def follow(self, *urls: str, **options: Any) -> RingClient:
        client = RingClient("cache", urls, **options)
        self.addCleanup(client.close)
        return client

    def certificate(self, name: str) -> str:
        """Makes one that is self-signed and for another address, with its key in the same file."""
        key, certificate, both = self.folder / "key", self.folder / "certificate", self.folder / name
        command = f"openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -subj /CN={name}".split()
        subprocess.run([*command, "-keyout", str(key), "-out", str(certificate)], check=True, capture_output=True, timeout=PATIENCE)
        both.write_text(key.read_text() + certificate.read_text())
        return str(both)

    def refuse_first(self, *refusals: Refusal) -> None:
        remaining = iter(refusals)
        self.daemon.refuse = lambda _: next(remaining, None)


class Registering(HttpCase):
    def test_a_registration_from_start_to_end(self) -> None:
        threads, began = set(threading.enumerate()), time.monotonic()
        calls: list[float] = []
        with self.register(port=9000, labels={"v": "7"}, replicas=2, on_handover=lambda _: calls.append(time.monotonic())) as me:
            self.assertEqual(me.id, socket.gethostname() + "-9000")
            me.ready(PATIENCE)
            self.assertEqual((me.is_mine("key"), me.holds("key"), ids(me.holders("key")), me.problem), (True, True, me.id, ""))
            until(lambda: len([one for one in self.daemon.sent("PUT") if one.body["state"] == "ACTIVE"]) > 2)
        self.assertGreaterEqual(calls[0] - began, 1)
        self.assertFalse(me.is_mine("key"))
        self.assertEqual([one.name for one in set(threading.enumerate()) - threads if one.name.startswith("ring-")], [])

        path = "/api/v1/rings/cache/registrations/" + me.id
        body = {"incarnation": me.incarnation, "port": 9000, "weight": 1, "labels": {"v": "7"}, "replicas": 2, "spread": "hosts", "ttl": "10000ms"}
        first, *later = self.daemon.sent("PUT")
        self.assertEqual((first.path, first.body), (path, {**body, "state": "JOINING"}))
        self.assertEqual([one.body for one in later], [{**body, "state": one.body["state"], "registeredAt": "then"} for one in later])
        self.assertEqual([one.body["state"] for one in later if one.path == path], ["ACTIVE", "LEAVING"])
        renewals = [one for one in later if one.path == path + "?wait=3s&handover=pending"]
        self.assertEqual(len({one.port for one in renewals}), 1)
        self.assertLessEqual(len(renewals), (time.monotonic() - began) * 10 + 1)
        self.assertEqual([one.path for one in self.daemon.sent("DELETE")], [f"{path}?incarnation={me.incarnation}"])

    def test_renewals_say_done_only_after_the_listener_has_sent_the_keys_to_another_instance(self) -> None:
        fails = threading.Event()

        def hand_over(_: ringdaemon.Handover) -> None:
            if fails.is_set():
                raise OSError("refused")

        def reports(progress: str) -> None:
            until(lambda: self.daemon.sent("PUT")[-1].path.endswith("&handover=" + progress))

        me = self.register(id="me", on_handover=hand_over)
        me.ready(PATIENCE)
        reports("pending")
        healthy, drained = self.daemon.instances[0], instance("me", [1], status="failing", incarnation=me.incarnation)
        fails.set()
        self.daemon.instances = [drained]
        reports("failing")
        fails.clear()
        reports("pending")  # it has finished, but nobody could take the keys
        self.daemon.instances = [drained, instance("other", [2], incarnation="b")]
        reports("done")
        self.daemon.instances = [healthy, instance("other", [2], incarnation="b")]
        reports("pending")

    def test_the_id_is_percent_encoded(self) -> None:
        self.register(id="a/é ?")
        self.assertEqual(self.daemon.requests[0].path, "/api/v1/rings/cache/registrations/a%2F%C3%A9%20%3F")

    def test_bad_arguments_send_nothing(self) -> None:
        cases: list[tuple[str, Any]] = [("port", 0), ("port", "80"), ("id", ""), ("weight", 33), ("replicas", 0), ("spread", "racks")]
        for name, value in [*cases, ("ttl", 0.5), ("ttl", "10s"), ("labels", {"v": 7}), ("url", "ftp://host"), ("token", "a\nb")]:
            with self.subTest(name), self.assertRaisesRegex((ValueError, TypeError), f"(?i){name}"):
                self.register(**{name: value})
        self.assertEqual(self.daemon.requests, [])

    def test_refusals_that_will_not_change_fail_at_once(self) -> None:
        for refusal, text in (
            (Refusal(400), "Detail of 400"),
            (Refusal(401), "RING_DAEMON_TOKEN_FILE"),
            (Refusal(403), "Detail of 403"),
            (Refusal(404), "Detail of 404"),
            (Refusal(405), "Detail of 405"),
            (Refusal(409, "/problems/not-an-application-ring"), "Detail of 409"),
            (Refusal(503, "/problems/too-many-registrations"), "Detail of 503"),
        ):
            self.refuse_first(refusal)
            with self.subTest(refusal), self.assertRaisesRegex(RegistrationError, text):
                self.register()

    def test_it_waits_for_the_daemon_and_for_a_given_id(self) -> None:
        self.refuse_first(STARTING, Refusal(500), TAKEN)
        self.assertEqual(self.register(id="a", ttl=PATIENCE).id, "a")

    def test_it_gives_up_after_twice_the_ttl(self) -> None:
        self.daemon.refuse = lambda _: TAKEN
        began = time.monotonic()
        with self.assertRaisesRegex(RegistrationError, "-9000 in ring cache"):
            self.register(port=9000, ttl=1)
        self.assertGreaterEqual(time.monotonic() - began, 2)
        with socket.socket() as unused, self.assertRaisesRegex(RegistrationError, "ConnectionRefused|timed out"):
            unused.bind(("127.0.0.1", 0))
            self.register(url=f"127.0.0.1:{unused.getsockname()[1]}", ttl=1)

    def test_ring_daemon_wait_sets_the_time_for_a_daemon_but_not_for_an_id(self) -> None:
        began = time.monotonic()
        self.daemon.refuse = lambda _: STARTING if time.monotonic() - began < 2.5 else TAKEN
        with mock.patch.dict(os.environ, RING_DAEMON_WAIT="1h30m"), self.assertRaisesRegex(RegistrationError, "Detail of 409"):
            self.register(id="a", ttl=1)
        self.refuse_first(STARTING)
        with mock.patch.dict(os.environ, RING_DAEMON_WAIT="0"), self.assertRaisesRegex(RegistrationError, "Detail of 503"):
            self.register(id="a")
        for wrong in "300", "-5m", "soon":
            with mock.patch.dict(os.environ, RING_DAEMON_WAIT=wrong), self.assertRaisesRegex(ValueError, "RING_DAEMON_WAIT must be"):
                self.register(id="a")

    def test_without_id_and_port_it_takes_the_first_free_number(self) -> None:
        self.daemon.refuse = lambda _: TAKEN
        with self.assertRaisesRegex(RegistrationError, "-256 in ring cache"):
            self.register()
        self.refuse_first(TAKEN, TAKEN)
        self.assertEqual(self.register().id, socket.gethostname() + "-3")

    def test_renewals_outlast_an_outage_which_is_logged_once(self) -> None:
        me = self.register(id="a")
        me.ready(PATIENCE)
        with self.assertLogs("ringdaemon", "WARNING") as logged:
            before = len(self.daemon.requests)
            self.daemon.refuse = lambda _: Refusal(503, "/problems/too-many-registrations")
            until(lambda: len(self.daemon.requests) > before + 4)
            self.assertIn("Detail of 503", me.problem)
            self.assertTrue(me.is_mine("key"))
            self.refuse_first()
            until(lambda: not me.problem)
        self.assertEqual(len(logged.output), 1)

    def test_the_last_answer_replaces_the_validity(self) -> None:
        me = self.register(id="a")
        me.ready(PATIENCE)
        self.daemon.valid_millis = 0
        until(lambda: not me.is_mine("key"))
        self.assertFalse(me.holds("key"))
        self.assertIn("has run out", me.problem)
        self.assertTrue(me._send(lambda: ringdaemon._registrar._Confirmation("JOINING", "then", sent=0, valid_until=float("inf"))))
        self.assertEqual((me.is_mine("key"), me._state), (False, "ACTIVE"))  # that was the late answer to an earlier request
        self.daemon.valid_millis = 600_000
        until(lambda: me.is_mine("key"))

    def test_a_registration_whose_id_is_taken_is_lost_for_good(self) -> None:
        me = self.register(id="a")
        me.ready(PATIENCE)
        with self.assertLogs("ringdaemon", "ERROR"):
            self.refuse_first(TAKEN)
            until(lambda: isinstance(me._renewer, threading.Thread) and not me._renewer.is_alive())
        self.assertEqual((me.is_mine("key"), me.holds("key"), me.ring.owner("key").id), (False, False, "a"))
        self.assertIn("is lost", me.problem)
        with self.assertRaisesRegex(RegistrationError, "is lost"):
            me.ready()
        requests = len(self.daemon.requests)
        me.leave()
        self.assertEqual(len(self.daemon.requests), requests)

    def test_views_of_another_incarnation_do_not_count(self) -> None:
        listener = mock.Mock()
        self.daemon.refuse = lambda request: STARTING if request.method == "GET" else None
        me = self.register(id="a", on_handover=listener)
        self.daemon.instances = [instance("a", [1], incarnation="earlier")]
        self.refuse_first()
        me.ring.wait(PATIENCE)
        with self.assertRaisesRegex(TimeoutError, "view doesn't show a"):
            me.ready(1.2)
        self.assertEqual((me.is_mine("key"), me.holds("key"), listener.call_count), (False, False, 0))

    def test_ready_and_leave_report_a_daemon_that_refuses(self) -> None:
        me = self.register(id="a")
        until(lambda: not me.problem)
        self.daemon.refuse = lambda _: STARTING
        with self.assertRaisesRegex(TimeoutError, "Detail of 503"):
            me.ready(0.3)
        self.assertEqual(me._state, "JOINING")
        with self.assertRaisesRegex(TimeoutError, "couldn't remove.*Detail of 503"):
            me.leave(0.3)


class Connecting(HttpCase):
    def test_close_ends_the_stream_at_once(self) -> None:
        self.daemon.instances = [instance("a", [1])]
        client = self.follow()
        client.wait(PATIENCE)
        with mock.patch.object(sys.modules[__name__], "PATIENCE", 20):  # less than the stream's timeout
            client.close()
            until(lambda: not self.daemon.connections)
        self.assertEqual((client.owner("key").id, client.problem), ("a", "the client is closed"))

    def test_the_detail_of_a_refusal_is_the_problem_until_the_ring_exists(self) -> None:
        self.daemon.refuse = lambda _: Refusal(404)
        client = self.follow()
        until(lambda: client.problem == f"{self.daemon.url} answers 404: Detail of 404.")
        self.refuse_first()
        until(lambda: not client.problem)

    def test_a_ring_of_applications_that_has_disappeared_has_no_holders_once_its_view_is_old(self) -> None:
        self.daemon.refuse = lambda _: Refusal(404, "/problems/unknown-ring")
        for incarnation, age, holders in ("1", 14, 1), ("1", 16, 0), ("", 16, 1):
            client = self.unconnected()
            with self.subTest(incarnation=incarnation, age=age), mock.patch("time.monotonic", return_value=100) as clock:
                follower = client._follower
                follower._daemons = [ringdaemon._daemon._Daemon(self.daemon.url, "", None)]
                follower.receive("ring", event(instance("a", [1], incarnation=incarnation)), True)
                clock.return_value += age
                follower._follow_one(follower._daemons[0])
                self.assertEqual((len(client.holders("key")), client.owner("key").id), (holders, "a"))
                self.assertIn("answers 404", client.problem)

    def test_another_daemon_is_followed_until_the_first_answers(self) -> None:
        other = self.cleanup.enter_context(ScriptedDaemon())
        self.addCleanup(other.shutdown)
        self.daemon.instances, other.instances = [instance("first", [1])], [instance("other", [1])]
        self.daemon.refuse = lambda _: STARTING
        client = self.follow(self.daemon.url, other.url)
        client.wait(PATIENCE)
        self.assertEqual(client.owner("key").id, "other")
        self.refuse_first()

        def is_back() -> bool:
            other.instances = list(other.instances)  # the client tries the first daemon only when it hears from the other
            return client.owner("key").id == "first"

        until(is_back)

    def test_a_token_is_read_again_after_401(self) -> None:
        file = self.folder / "token"
        file.write_text("old\n")
        os.environ["RING_DAEMON_TOKEN_FILE"] = str(file)

        def rotate(request: Request) -> Refusal | None:
            if request.token == "new":
                return None
            file.write_text("new\n")
            return Refusal(401)

        self.daemon.refuse = rotate
        self.register(id="a").ready(PATIENCE)
        self.assertEqual([one.token for one in self.daemon.requests[:3]], ["old", "new", "new"])

    def test_a_new_token_is_used_without_a_401_once_daemons_have_had_time_to_read_it(self) -> None:
        file = self.folder / "token"
        file.write_text("old\n")
        os.environ["RING_DAEMON_TOKEN_FILE"] = str(file)
        connection = ringdaemon._connection._Connection(ringdaemon._daemon._Daemon(self.daemon.url, "", None))
        self.addCleanup(connection.close)
        self.daemon.refuse = lambda _: Refusal(503)
        for text, age in (("new", -3600), ("", 3600), ("new", 3600)):
            file.write_text(text)
            os.utime(file, (time.time() - age,) * 2)
            with self.assertRaises(ringdaemon._connection._RequestError):
                connection.request("GET", "/rings/cache", PATIENCE)
        self.assertEqual([one.token for one in self.daemon.requests], ["old", "old", "new"])

    def test_the_urls_of_all_clients(self) -> None:
        cases = re.findall(r'(?m)^"(.*)" = (.*)$', VECTORS.with_name("urls.txt").read_text(encoding="utf-8"))
        self.assertGreater(len(cases), 60)
        for text, expected in cases:
            os.environ["RING_DAEMON_URL"] = text.replace(r"\t", "\t").replace(r"\n", "\n")
            try:
                daemon = ringdaemon._daemon._Daemon(None, "given", None)  # connects to nothing
                found, shown = f"{'https' if daemon.https else 'http'} {daemon.host} {daemon.port} {daemon.path or '-'}", daemon.url
            except ValueError as error:
                found, shown = "refused", str(error)
            with self.subTest(text):
                self.assertEqual(found, expected)
                self.assertNotIn("sesame", shown)

    def test_a_problem_does_not_show_the_password_of_the_url(self) -> None:
        self.daemon.refuse = lambda _: Refusal(404)
        client = self.follow(self.daemon.url.replace("://", "://office:sesame@"))
        until(lambda: "answers 404" in client.problem)
        self.assertNotIn("sesame", client.problem)

    def test_which_daemon_gets_which_token(self) -> None:
        def token(url: str | None, given: str = "") -> str:
            return ringdaemon._daemon._Daemon(url, given, None).token  # connects to nothing

        for name in "operator", "mine":
            (self.folder / name).write_text(name)
        with mock.patch("ringdaemon._daemon._DEFAULT_TOKEN_FILES", (str(self.folder / "worker"), str(self.folder / "operator"))):
            del os.environ["RING_DAEMON_URL"]
            self.assertEqual([token(None), token("https://localhost:7980/"), token("127.0.0.1:7981")], ["operator", "operator", ""])
            (self.folder / "worker").write_text("worker")
            self.assertEqual(token(None), "worker")
            os.environ.update(RING_DAEMON_URL="usual.invalid:7980", RING_DAEMON_TOKEN_FILE=str(self.folder / "mine"))
            self.assertEqual({token(None), token("http://usual.invalid:7980/"), token("[::1]:7981")}, {"mine"})
            self.assertEqual([token("other.invalid:7980"), token(None, "given\n")], ["", "given"])

    def test_unusable_files_are_named(self) -> None:
        (self.folder / "wrong").write_text("two words")
        for names, file in itertools.product((["TOKEN"], ["CA"], ["CERT", "KEY"]), ("wrong", "missing")):
            path = str(self.folder / file)
            with mock.patch.dict(os.environ, {f"RING_DAEMON_{name}_FILE": path for name in names}):
                with self.subTest(names=names, file=file), self.assertRaises((OSError, ValueError)) as raised:
                    self.follow()
                self.assertIn(path, str(raised.exception))

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_a_daemon_on_loopback_can_ask_for_https(self) -> None:
        own, other = self.certificate("own"), self.certificate("other")
        tls = self.daemon.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(own)
        with self.register(id="unchecked") as me:
            me.ready(PATIENCE)
        wrong_ca, said_https = self.follow(ca_file=other), self.follow(self.daemon.url.replace("http", "https"))
        until(lambda: "CERTIFICATE_VERIFY_FAILED" in wrong_ca.problem)
        until(lambda: "CERTIFICATE_VERIFY_FAILED" in said_https.problem)
        with mock.patch("ringdaemon._daemon._is_loopback", return_value=False), self.assertRaisesRegex(RegistrationError, "uses TLS"):
            self.register()

        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_verify_locations(other)
        os.environ.update(RING_DAEMON_CA_FILE=own, RING_DAEMON_CERT_FILE=other, RING_DAEMON_KEY_FILE=other)
        with self.register(id="checked") as me:
            me.ready(PATIENCE)


FORKING = """
import os, sys, time, ringdaemon
calls = []
me = ringdaemon.register("cache", id="a", on_handover=calls.append)
client = ringdaemon.RingClient("cache", on_handover=calls.append)
me.ready()
client.wait(60)
with me:
    print("ready", flush=True)
    sys.stdin.readline()
    if os.fork():
        os._exit(0)
    calls.clear()
    for refused in me.ready, me.leave, lambda: me.is_mine("key"), lambda: me.holds("key"):
        try:
            refused()
        except ringdaemon.RegistrationError as error:
            print(error, flush=True)
    deadline = time.monotonic() + 60
    while {client.owner("key").id, me.holders("key")[0].id} != {"b"} and time.monotonic() < deadline:
        time.sleep(0.01)
    print(client.owner("key").id, me.ring.owner("key").id, len(calls), flush=True)
    sys.stdin.readline()
print("ended")
"""

FORKING_WHILE_CONNECTING = """
import os, socket, sys, ringdaemon
connect = socket.create_connection
def connect_and_fork(*arguments):
    socket.create_connection = connect
    opened = connect(*arguments)
    if not os.fork():
        sys.stdin.read()
        os._exit(0)
    return opened
socket.create_connection = connect_and_fork
ringdaemon.register("cache", id="a")
print("registered", flush=True)
os._exit(0)
"""

FORKING_ON_CHANGE = """
import os, threading, ringdaemon
forked = threading.Event()
def on_change(before, after):
    if not os.fork():
        os.write(1, repr(client._follower.on_change).encode())
        os._exit(0)
    os.wait()
    forked.set()
client = ringdaemon.RingClient("cache")
client._follower.on_change = ringdaemon._calls._Function(on_change, None)
print("following", flush=True)
forked.wait(60)
"""


@unittest.skipUnless(hasattr(os, "fork"), "needs fork")
class Forking(HttpCase):
    @contextlib.contextmanager
    def program(self, text: str) -> Iterator[tuple[Any, Any]]:
        """Its input and output."""
        command = [sys.executable, "-B", "-W", "ignore::DeprecationWarning", "-c", text]
        with subprocess.Popen(command, cwd=PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as one:
            yield one.stdin, one.stdout

    def test_a_child_follows_the_ring_but_has_no_part_in_the_registration(self) -> None:
        with self.program(FORKING) as (input, output):
            self.assertEqual(output.readline(), "ready\n")
            until(lambda: any("wait=" in one.path for one in self.daemon.sent("PUT")))  # the parent opens no further connection
            of_parent = set(self.daemon.connections)
            self.assertGreaterEqual(len(of_parent), 3)
            print(file=input, flush=True)
            for _ in range(4):
                self.assertIn("call register() after the fork", output.readline())
            until(lambda: not of_parent & self.daemon.connections)  # the parent has ended, and the child lives
            renewals = len(self.daemon.sent("PUT"))
            self.daemon.instances = [instance("b", [1])]
            self.assertEqual(output.readline(), "b b 0\n")
            input.close()
            self.assertEqual(output.read(), "ended\n")
        self.assertEqual((len(self.daemon.sent("PUT")), self.daemon.sent("DELETE")), (renewals, []))

    def test_a_child_keeps_no_connection_open_that_its_parent_was_opening(self) -> None:
        with self.program(FORKING_WHILE_CONNECTING) as (_, output):
            self.assertEqual(output.readline(), "registered\n")
            until(lambda: not self.daemon.connections)

    def test_on_change_is_not_called_in_a_child_that_it_has_forked(self) -> None:
        self.daemon.refuse = lambda _: STARTING
        with self.program(FORKING_ON_CHANGE) as (_, output):
            self.assertEqual(output.readline(), "following\n")
            self.refuse_first()
            self.assertEqual(output.read(), "None")


class WorkerRules(unittest.TestCase):
    def test_the_cases_of_all_clients(self) -> None:
        cases = VECTORS.with_name("worker.txt").read_text(encoding="utf-8").split("\ncase ")[1:]
        self.assertGreater(len(cases), 10)
        for case in cases:
            title, *lines = case.strip().splitlines()
            election = lines[0] == "election"
            self.rules = ringdaemon._worker_rules._WorkerRules("w", 2, attempts=1 if election else 3)
            with self.subTest(title):
                for line in lines[election:]:
                    question, _, expected = line.partition(" =")
                    now, kind, *words = question.split()
                    self.assertEqual(self.ask(float(now)) if kind == "ask" else self.apply(float(now), kind, words), expected.strip(), line)

    def ask(self, now: float) -> str:
        if now < self.rules.request_at():
            return "later"
        self.request = self.rules.request(now)
        fields = self.request.fields
        words = [fields["incarnation"]]
        for name in filter(fields.__contains__, ("previous", "seen", "released", "failed", "max")):
            value = fields[name]
            words.append(f"{name}=" + (",".join(f"{key}:{value[key]}" for key in sorted(value)) if isinstance(value, dict) else str(value)))
        return " ".join(words + ["wait"] * self.request.waits)

    def apply(self, now: float, kind: str, words: list[str]) -> str:
        if kind == "answer":
            hold, release = ({name: int(epoch) for name, epoch in re.findall(r"(\w+):(\d+)", word)} for word in words[2:])
            self.rules.answered(self.request, ringdaemon._worker_rules._PoolAnswer(int(words[0]), int(words[1]), hold, release), now)
        elif kind == "refuse":
            self.rules.failed(self.request, words == ["410"], now)
        elif kind in ("return", "fail"):
            self.rules.returned(words[0], [*words, "broken"][1] if kind == "fail" else "", now)
        elif kind == "lapse":
            self.rules.lapsed(words[0])
            self.rules.returned(words[0], "", now)
        elif kind == "leave":
            self.rules.leave()
        due = self.rules.advance_at() <= now
        actions = sorted(f"{action} {name}:{epoch}" for action, name, epoch in self.rules.advance(now))
        self.assertTrue(due or kind != "tick" or not actions, "the timer would have slept")
        return ", ".join(actions + ["left" if self.rules.has_left() else "gave up"] * self.rules.is_over())

    def test_the_password_cases_of_all_clients(self) -> None:
        for line in VECTORS.with_name("passwords.txt").read_text(encoding="utf-8").splitlines():
            sides = line.split(" => ")
            if not line.startswith("#"):
                self.assertEqual(ringdaemon._passwords._masked(sides[0]), sides[-1])

    def test_releases_are_sent_in_parts(self) -> None:
        rules = ringdaemon._worker_rules._WorkerRules("w", 2, attempts=3)
        recalled = {str(number): 1 for number in range(300)}
        request = rules.request(0)
        for version, count in (1, 256), (2, 44):
            rules.answered(request, ringdaemon._worker_rules._PoolAnswer(version, 15, {}, recalled), 0)
            rules.advance(0)
            request = rules.request(0)
            self.assertEqual(len(request.fields["released"]), count)
            recalled = {name: 1 for name in recalled if name not in request.fields["released"]}


def work_while_held(item: Item) -> None:
    while item.wait(PATIENCE):
        pass


WORKING = """
import os, signal, time, ringdaemon

def record(item):
    reader, writer = os.pipe()
    child = os.fork()
    if not child:
        print("child", item.held(), signal.getsignal(signal.SIGTERM) == signal.SIG_DFL, flush=True)
        os.write(writer, b"x")
        time.sleep(60)
        os._exit(0)
    os.read(reader, 1)
    os.kill(child, signal.SIGTERM)
    print("parent", item.held(), os.WTERMSIG(os.waitpid(child, 0)[1]), flush=True)
    os.kill(os.getpid(), signal.%s)
    print("stopped", item.wait(60), flush=True)

ringdaemon.work("cameras", record, stop_time=60)
print("returned", signal.getsignal(signal.SIGTERM) == signal.SIG_DFL)
"""


class Working(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.daemon.hold = {"door": 7}
        self.items: queue.Queue[Item] = queue.Queue()

    def record(self, item: Item) -> None:
        self.items.put(item)
        work_while_held(item)

    def test_it_sends_its_settings_and_leaves_after_its_work_has_stopped(self) -> None:
        with Worker("cameras", self.record, max=3, port=80, stop_time=60) as worker:
            item = self.items.get(timeout=PATIENCE)
            self.assertEqual((item.name, item.epoch, item.held(), worker.wait(0), worker.problem), ("door", 7, True, False, ""))
        self.assertFalse(item.held())
        first, path = self.daemon.requests[0], f"/api/v1/pools/cameras/workers/{socket.gethostname()}-{os.getpid()}"
        incarnation = first.body.pop("incarnation")
        self.assertEqual((first.path, first.body), (path + "?wait=3s&canFallBack=true", {"seen": 0, "max": 3, "port": 80, "lease": "15000ms", "stopTime": "60000ms"}))
        self.assertEqual([one.path for one in self.daemon.sent("DELETE")], [f"{path}?incarnation={incarnation}"])

    def test_a_release_does_not_wait_for_the_request_that_is_under_way(self) -> None:
        waiting, answer = threading.Event(), threading.Event()
        self.addCleanup(answer.set)

        def delay(request: Request) -> None:
            if request.body.get("seen") and "wait=3s" in request.path:
                waiting.set()
                answer.wait(PATIENCE)

        self.daemon.refuse = delay
        with mock.patch("ringdaemon._pool_link._POOL_TIMEOUT", 2 * PATIENCE), Worker("cameras", lambda _: waiting.wait(PATIENCE)):
            until(lambda: any(one.body.get("released") == {"door": 7} for one in self.daemon.requests))

    def test_an_unchanged_answer_keeps_the_items_and_their_data(self) -> None:
        self.daemon.more = {"digest": "d1", "data": {"door": "x" * 2_000_000}}
        with Worker("cameras", self.record, items={"door": "north", "yard": ""}):
            item = self.items.get(timeout=PATIENCE)
            self.daemon.more = {"digest": "d1", "unchanged": True, "hold": None}
            count = len(self.daemon.requests)
            until(lambda: len(self.daemon.requests) > count + 1)
            self.assertEqual((len(item.data), item.held()), (2_000_000, True))
            self.assertRegex(self.daemon.requests[-1].path, "&known=d1$")
        self.assertEqual(self.daemon.requests[0].body, {"items": [{"name": "door", "data": "north"}, "yard"]})

    def test_the_log_shows_no_password(self) -> None:
        def fail(item: Item) -> None:
            raise OSError(f"can't open {item.name}")

        self.daemon.hold = {"rtsp://admin:secret@door": 7}
        with self.assertLogs("ringdaemon", "ERROR") as logs, Worker("cameras", fail):
            until(lambda: logs.output)
        self.assertIn("OSError: can't open rtsp://admin:***@door", logs.output[0])
        self.assertNotIn("secret", logs.output[0])

    def test_held_reads_the_clock_itself_and_stays_false(self) -> None:
        with Worker("cameras", self.record) as worker:
            item = self.items.get(timeout=PATIENCE)
            with loop_of(worker)._changed:  # its threads stand still
                with mock.patch("ringdaemon._item._lease_clock", return_value=loop_of(worker)._rules.lease_end):
                    self.assertFalse(item.held())
                self.assertFalse(item.held())

    def test_the_work_stops_with_the_lease_and_resumes_in_a_new_incarnation(self) -> None:
        self.daemon.valid_millis = 1000
        with Worker("cameras", self.record):
            item = self.items.get(timeout=PATIENCE)
            self.daemon.refuse = lambda _: Refusal(403)
            self.assertTrue(item._stop.event.wait(PATIENCE))
            self.refuse_first(Refusal(410, "/problems/worker-ended"))
            self.assertIsNot(self.items.get(timeout=PATIENCE), item)
            self.assertIn("previous", self.daemon.requests[-1].body)

    def test_leave_gives_up_on_a_call_that_hangs_and_releases_nothing(self) -> None:
        hang = threading.Event()
        self.addCleanup(hang.set)

        def hanging(item: Item) -> None:
            self.items.put(item)
            hang.wait()

        with self.assertLogs("ringdaemon", "ERROR") as logs, mock.patch("ringdaemon._worker_rules._LEAVE_PATIENCE", 0.3), Worker("cameras", hanging, stop_time=0):
            self.items.get(timeout=PATIENCE)
        self.assertIn("the work on door still runs", logs.output[0])
        self.assertEqual(self.daemon.sent("DELETE"), [])
        self.assertFalse(any("released" in one.body for one in self.daemon.requests))

    def test_a_failure_is_logged_and_tried_again(self) -> None:
        def fail(item: Item) -> None:
            self.items.put(item)
            sys.exit("broken")

        with self.assertLogs("ringdaemon", "ERROR") as logs, Worker("cameras", fail):
            self.assertEqual([self.items.get(timeout=PATIENCE).epoch for _ in range(2)], [7, 7])
        self.assertIn("SystemExit: broken", logs.output[0])

    def test_refusals(self) -> None:
        for refusal, text in (Refusal(401), "Pass a token"), (Refusal(403), "Detail of 403"), (Refusal(404), "Detail of 404"):
            self.refuse_first(STARTING, refusal)
            with self.assertRaisesRegex(PoolError, text):
                ringdaemon.work("cameras", self.record)
        for refusal in Refusal(404, "/problems/unknown-pool"), Refusal(409, "/problems/worker-id-taken"), Refusal(422):
            worker = Worker("cameras", self.record)
            item = self.items.get(timeout=PATIENCE)
            self.daemon.refuse = mock.Mock(return_value=refusal)
            with self.assertRaisesRegex(PoolError, f"Detail of {refusal.status}.$"):
                worker.wait(PATIENCE)
            self.assertFalse(item.held())
            self.refuse_first()

    @unittest.skipUnless(hasattr(os, "fork"), "needs fork")
    def test_a_signal_ends_work_and_a_forked_child_holds_nothing(self) -> None:
        for count, name in enumerate(["SIGTERM", "SIGINT"], 1):
            command = [sys.executable, "-B", "-W", "ignore::DeprecationWarning", "-c", WORKING % name]
            output = subprocess.check_output(command, cwd=PROJECT, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE)
            self.assertEqual(output, "child False True\nparent True 15\nstopped False\nreturned True\n")
            self.assertEqual(len(self.daemon.sent("DELETE")), count)


class FakePools(unittest.TestCase):
    def test_it_grants_and_revokes(self) -> None:
        with FakePool(work_while_held) as pool:
            first, other = pool.grant("door"), pool.grant("yard")
            self.assertRaisesRegex(ValueError, "granted already", pool.grant, "door")
            self.assertRaisesRegex(TimeoutError, "still runs", pool.wait, "door", 0.01)
            pool.revoke("door")
            self.assertEqual((first.held(), other.held()), (False, True))
            self.assertRaisesRegex(ValueError, "isn't granted", pool.revoke, "door")
            self.assertGreater(pool.grant("door").epoch, first.epoch)
        self.assertFalse(other.held())

    def test_the_test_sees_what_the_function_has_raised(self) -> None:
        pool = FakePool(lambda item: int(item.name))
        pool.grant("door")
        self.assertRaisesRegex(ValueError, "door", pool.revoke, "door")
        pool.grant("yard")
        self.assertRaisesRegex(ValueError, "yard", pool.close)
