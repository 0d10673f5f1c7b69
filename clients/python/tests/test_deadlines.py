"""The client's threads stop the work in time. Only the tests move the lease clock, so the times are exact on any machine."""

import queue
import threading
import time
from unittest import mock

from ringdaemon import Item, Leader, Worker
from ringdaemon._once import _HttpTurn

from .test_ringdaemon import PATIENCE, STARTING, HttpCase, Refusal, Request, loop_of


class Deadlines(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.now = 0.0
        self.clock = mock.Mock(side_effect=lambda: self.now)
        for module in "_item", "_worker_loop":
            self.cleanup.enter_context(mock.patch(f"ringdaemon.{module}._lease_clock", self.clock))
        self.daemon.hold, self.daemon.valid_millis, self.daemon.refuse = {"leader": 7}, 15_000, self.grant_once_and_slowly

    def grant_once_and_slowly(self, request: Request) -> Refusal | None:
        if self.now == 0:
            self.now = 3
            return None
        return STARTING if request.method == "POST" else None

    def start(self, kind: type[Worker]) -> tuple[Worker, Item]:
        """Its function never asks whether it may go on."""
        items: queue.Queue[Item] = queue.Queue()
        test_ended = threading.Event()

        def work(item: Item) -> None:
            items.put(item)
            test_ended.wait()

        worker = kind("billing", work)
        self.addCleanup(worker.leave)
        self.addCleanup(test_ended.set)
        self.addCleanup(self.clock.configure_mock, side_effect=lambda: self.now + time.monotonic())  # or a faulty worker would never leave
        return worker, items.get(timeout=PATIENCE)

    def next_sleep(self, worker: Worker, now: float) -> float:
        """Wakes the timer's thread at that time, and returns for how long it then sleeps."""
        changed = loop_of(worker)._changed
        sleeps: queue.Queue[float] = queue.Queue()

        def wait(seconds: float) -> bool:
            if "-timer-" in threading.current_thread().name:
                sleeps.put(seconds)
            return threading.Condition.wait(changed, seconds)

        with changed:
            self.now = now
            self.cleanup.enter_context(mock.patch.object(changed, "wait", wait))
            changed.notify_all()
        return sleeps.get(timeout=PATIENCE)

    def test_the_timer_stops_the_work_when_the_lease_ends(self) -> None:
        worker, item = self.start(Worker)
        self.assertEqual(self.next_sleep(worker, 4), 0.5, "a sleep doesn't count a suspension")
        self.assertEqual(self.next_sleep(worker, 14.75), 0.25)
        self.assertFalse(item._stop.event.is_set())
        self.next_sleep(worker, 15)
        self.assertTrue(item._stop.event.is_set())

    def assert_held_until_the_lease_ends(self, kind: type[Worker]) -> None:
        worker, item = self.start(kind)
        with loop_of(worker)._changed:  # its threads stand still
            self.now = 14.999
            self.assertTrue(item.held())
            self.now = 15
            self.assertFalse(item.held())

    def test_an_items_lease_counts_from_before_the_request(self) -> None:
        self.assert_held_until_the_lease_ends(Worker)

    def test_a_terms_lease_counts_from_before_the_request(self) -> None:
        self.assert_held_until_the_lease_ends(Leader)

    def test_a_run_of_once_is_renewed_every_second(self) -> None:
        turn, ended = mock.Mock(), mock.Mock()
        ended.wait.side_effect = [False, False, True]
        _HttpTurn._renew(turn, ended)
        self.assertEqual((ended.wait.call_args_list, turn._post.call_count), ([mock.call(1)] * 3, 2))
