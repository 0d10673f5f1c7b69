"""Tests that need the real daemon at RING_DAEMON_URL, without accounts. PythonWebIT runs them: python3 -m unittest tests.with_daemon"""

import asyncio
import contextlib
import multiprocessing
import os
import unittest
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from multiprocessing.connection import Connection
from typing import Any
from unittest import mock

import ringdaemon
from ringdaemon import Item, Leader, Worker

from .test_ringdaemon import PATIENCE, cancel_when_granted, until, work_while_held


class WithDaemon(unittest.TestCase):
    def setUp(self) -> None:
        self.name = "test-" + os.urandom(4).hex()
        self.cleanup = contextlib.ExitStack()
        self.addCleanup(self.cleanup.close)


class Verbs(WithDaemon):
    def test_the_next_candidate_leads_with_a_higher_epoch(self) -> None:
        self.assertIsNone(ringdaemon.find_leader(self.name))
        candidates = [self.cleanup.enter_context(Leader(self.name, work_while_held, id=id, port=9000)) for id in "ab"]
        until(lambda: any(one.held() for one in candidates))
        second, first = sorted(candidates, key=Leader.held)
        until(lambda: ringdaemon.find_leader(self.name))
        found = ringdaemon.find_leader(self.name)
        self.assertEqual(found and (found.id, found.address[-5:], found.epoch), (first.id, ":9000", first.epoch))
        first.leave()
        until(second.held)
        self.assertGreater(second.epoch, first.epoch)

    def test_one_call_gets_the_turn(self) -> None:
        runs: list[int] = []

        async def main() -> list[bool]:
            return list(await asyncio.gather(*(ringdaemon.once(self.name, lambda: runs.append(1), every=3600) for _ in range(3))))

        self.assertEqual((sorted(asyncio.run(main())), runs), ([False, False, True], [1]))

    def test_each_due_time_has_one_run_with_a_higher_epoch(self) -> None:
        epochs: list[int] = []

        def once(minutes: int) -> bool:
            return ringdaemon.once(self.name, lambda: epochs.append(ringdaemon.once_epoch()), 300, due=first + timedelta(minutes=minutes))

        first = datetime.now(UTC) - timedelta(hours=1)
        with self.assertLogs("ringdaemon", "WARNING") as logs:
            self.assertEqual([once(minutes) for minutes in (0, 0, 1, 5)], [True, False, False, True])
        self.assertEqual(["is skipped" in line for line in logs.output], [True, True], "asked again, and too near")
        self.assertLess(epochs[0], epochs[1])

    def test_a_cancelled_call_leaves_its_turn_to_the_next(self) -> None:
        function = mock.AsyncMock()
        with self.assertLogs("ringdaemon", "WARNING"):
            asyncio.run(cancel_when_granted(ringdaemon.once_async(self.name, function, 3600)))
        function.assert_not_called()
        self.assertTrue(ringdaemon.once(self.name, int, 3600))

    def test_a_worker_waits_for_the_pool_that_another_creates(self) -> None:
        held: set[str] = set()

        async def poll(item: Item) -> None:
            held.add(item.name)
            try:
                await item.wait(2 * PATIENCE)
            finally:
                held.remove(item.name)

        with self.assertLogs("ringdaemon", "ERROR") as logs:
            waiting = self.cleanup.enter_context(Worker(self.name, poll, id="a"))
            until(lambda: logs.output)
        with Worker(self.name, poll, id="b", items=["x", "y"]):
            until(lambda: not waiting.problem)
        until(lambda: held == {"x", "y"})
        ringdaemon.add_items(self.name, ["z"])
        ringdaemon.remove_items(self.name, ["x"])
        until(lambda: held == {"y", "z"})
        ringdaemon.set_items(self.name, ["w"])
        until(lambda: held == {"w"})


class Fakes(WithDaemon):
    def agree[T](self, values: Iterable[T], real: Callable[[T], object], fake: Callable[[T], object]) -> None:
        def outcome(function: Callable[[T], object], value: T) -> str:
            try:
                function(value)
            except (ringdaemon.JobError, ringdaemon.PoolError, ringdaemon.RegistrationError) as error:
                return type(error).__name__
            return "accepted"

        expected = [(value, outcome(real, value)) for value in values]
        self.assertEqual([(value, outcome(fake, value)) for value in values], expected)
        self.assertEqual(len({result for _, result in expected}), 2)

    def test_names(self) -> None:
        names = [pattern % self.name for pattern in ("%s", "_%s@a:b.", "%s report", "-%s", "%s/a", "%sé", "%s\n", "%s" + "x" * 115, "%s" + "x" * 116)]

        def take_part(name: str) -> None:
            with Leader(name, work_while_held) as leader:
                until(lambda: leader.wait(0.01) or not leader.problem)

        self.agree(names, lambda name: ringdaemon.once(name, int, 60), lambda name: ringdaemon.FakeJobs().once(name, int, 60))
        self.agree(names, take_part, lambda name: ringdaemon.FakeElection(work_while_held, name))
        self.agree(names, lambda name: ringdaemon.register(name).leave(), ringdaemon.FakeRing)

    def test_items(self) -> None:
        items = [(name, "") for name in ("front door", " door", "..", "a\tb", "a\u200bb", "é" * 100, "é" * 101)]
        items += [("door", data) for data in ("a\nb", "a\0b", "é" * 512, "é" * 513)]
        self.agree(items, lambda item: ringdaemon.set_items(self.name, dict([item])), lambda item: ringdaemon.FakePool(id).grant(*item))

    def test_instances(self) -> None:
        options: list[dict[str, Any]] = [{"id": id} for id in ("a b", " ", "..", "a\nb", "x" * 256, "x" * 257)]
        options += [{"id": "a", "address": address} for address in ("10.0.0.1:80", "0.0.0.0", "::", "a b", "http://a")]
        options += [{"id": "a", "labels": labels} for labels in ({"a/b": "é"}, {"a b": ""}, {"a": "\n"}, {"a": "x" * 1023}, {"a": "x" * 1024})]
        options += [{"id": "a", "zone": "a\nb"}]
        self.agree(options, lambda one: ringdaemon.register(self.name, **one).leave(), lambda one: ringdaemon.FakeRing().register(**one))

    def test_times_of_a_candidate(self) -> None:
        def lead(me: ringdaemon.Registration, times: tuple[float, float]) -> None:
            with me, me.lead(work_while_held, lease=times[0], stop_time=times[1]) as leader:
                until(lambda: leader.wait(0.01) or not leader.problem)

        times = [(4.9, 0.0), (5, 3600), (600, 0), (601, 0), (5, 3601)]
        self.agree(times, lambda one: lead(ringdaemon.register(self.name), one), lambda one: lead(ringdaemon.FakeRing().register("a"), one))


class Forks(WithDaemon):
    def setUp(self) -> None:
        super().setUp()
        self.me = self.cleanup.enter_context(ringdaemon.register(self.name, port=9000, shared=True))
        self.me.ready(PATIENCE)
        self.leader: Leader | None = None

    def fork(self) -> Connection:
        """Starts a child, which answers each expression that it is sent."""
        ours, theirs = multiprocessing.Pipe()

        def answer() -> None:
            while True:
                theirs.send(eval(theirs.recv(), {"me": self.me, "leader": self.leader, "os": os}))

        child = multiprocessing.get_context("fork").Process(target=answer)
        child.start()
        self.cleanup.callback(child.join)
        self.cleanup.callback(child.kill)
        return ours

    def ask(self, child: Connection, expression: str) -> object:
        child.send(expression)
        self.assertTrue(child.poll(PATIENCE))
        return child.recv()

    def is_served(self) -> bool:
        return bool(self.me.holders("key"))

    def test_the_workers_take_over_from_their_master(self) -> None:
        self.leader = self.me.lead(work_while_held)
        first, second = self.fork(), self.fork()
        for worker in first, second:
            self.assertEqual(self.ask(worker, "me.is_mine('key'), me.incarnation"), (True, self.me.incarnation))
        until(lambda: self.ask(first, "leader.held()") or self.ask(second, "leader.held()"))
        until(lambda: not self.me._joined)
        self.ask(first, "me.leave()")
        until(lambda: self.ask(second, "me.is_mine('key') and leader.held()"))

        second.send("os._exit(1)")
        until(lambda: not self.is_served())  # although the master lives
        self.assertIs(self.ask(self.fork(), "me.is_mine('key')"), True)

    def test_the_instance_outlives_a_master_that_leaves(self) -> None:
        worker = self.fork()
        self.assertIs(self.ask(worker, "me.is_mine('key')"), True)
        self.me.leave()
        self.assertEqual(self.ask(worker, "me.is_mine('key'), me.problem"), (True, ""))

    def test_a_helper_of_a_process_that_serves_does_not_keep_the_instance(self) -> None:
        self.assertTrue(self.me.is_mine("key"))
        helper = self.fork()
        self.me.leave()
        until(lambda: self.ask(helper, "me.holders('key')") == ())

    def test_a_master_that_has_withdrawn_joins_again_when_it_serves(self) -> None:
        self.ask(self.fork(), "me.leave()")
        until(lambda: not self.is_served())
        until(lambda: self.me.is_mine("key"))
