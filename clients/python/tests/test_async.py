"""Async functions, and calls that must not block an event loop."""

import asyncio
import concurrent.futures
import inspect
import os
import signal
import threading
import time
import warnings
from collections.abc import Awaitable, Callable
from unittest import mock

import ringdaemon
from ringdaemon import FakeElection, FakePool, Handover, Item, PoolError, Ring, Worker

from .test_ringdaemon import PATIENCE, Case, HttpCase, loop_of, until


async def soon(condition: Callable[[], object]) -> None:
    for _ in range(100 * PATIENCE):
        if condition():
            return
        await asyncio.sleep(0.01)
    raise AssertionError("the condition wasn't met in time")


class Tasks(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.daemon.hold = {"door": 7}
        self.loops: dict[str, asyncio.AbstractEventLoop] = {}  # of the items that are polled now

    async def poll(self, item: Item) -> None:
        self.loops[item.name] = asyncio.get_running_loop()
        try:
            while await item.wait(0.5):
                pass
        finally:
            del self.loops[item.name]

    def test_500_items_need_a_handful_of_threads(self) -> None:
        self.daemon.hold = {str(number): 1 for number in range(500)}
        for function in self.poll, lambda item: self.poll(item):
            before = threading.active_count()
            with Worker("feeds", function):
                until(lambda: len(self.loops) == 500)
                until(lambda: threading.active_count() <= before + 5)  # noqa: B023
            self.assertEqual(self.loops, {})

    def test_tasks_run_on_the_callers_loop_and_the_lease_is_renewed_while_that_is_blocked(self) -> None:
        async def main() -> None:
            async with Worker("cameras", self.poll) as worker:
                await soon(lambda: self.loops == {"door": asyncio.get_running_loop()})
                before = len(self.daemon.requests)
                until(lambda: len(self.daemon.requests) > before + 2)
                self.assertFalse(await worker.wait_async(0.01))
            self.assertEqual((self.loops, len(self.daemon.sent("DELETE"))), ({}, 1))

        asyncio.run(main())

    def test_a_task_is_cancelled_at_once_and_its_item_is_released_only_after_its_cleanup(self) -> None:
        steps: list[object] = []

        async def sleep(item: Item) -> None:
            steps.append("begun")
            try:
                await asyncio.sleep(2 * PATIENCE)
            finally:
                before = len(self.daemon.requests)
                await soon(lambda: len(self.daemon.requests) > before + 2)
                steps.append([one for one in self.daemon.requests if one.method == "DELETE" or "released" in one.body])

        with mock.patch("ringdaemon._errors._logger.error") as error, Worker("cameras", sleep):
            until(lambda: steps)
        self.assertEqual((steps, error.call_count), (["begun", []], 0))

    def test_a_cancelled_task_keeps_its_item_for_a_given_stop_time(self) -> None:
        with mock.patch("ringdaemon._errors._logger.warning") as warning, Worker("cameras", self.poll, stop_time=0.7):
            until(lambda: self.loops)
            began = time.monotonic()
            self.daemon.hold, self.daemon.more = {}, {"release": {"door": 7}}
            until(lambda: any("released" in one.body for one in self.daemon.requests))
            self.assertGreaterEqual(time.monotonic() - began, 0.7)
        warning.assert_not_called()

    def released(self) -> bool:
        return any("released" in one.body for one in self.daemon.requests)

    def assert_item_outlasts_step(self, run: Callable[[Callable[[], None]], Awaitable[object]], stop_time: float | None) -> None:
        """The step goes on for three more requests after its item was recalled."""
        self.daemon.requests.clear()
        self.daemon.hold, self.daemon.more = {"door": 7}, {}
        begun, items, released_in_step = threading.Event(), list[Item](), list[bool]()

        def step() -> None:
            begun.set()
            until(lambda: not items[0].held())
            before = len(self.daemon.requests)
            until(lambda: len(self.daemon.requests) > before + 2)
            released_in_step.append(self.released())

        async def task(item: Item) -> None:
            items.append(item)
            await run(step)

        with mock.patch("ringdaemon._errors._logger.warning"), Worker("cameras", task, stop_time=stop_time):
            until(begun.is_set)
            self.daemon.hold, self.daemon.more = {}, {"release": {"door": 7}}
            until(lambda: released_in_step and self.released())
        self.assertEqual(released_in_step, [False])

    def test_an_item_is_kept_until_the_calls_in_executors_have_ended_even_beyond_the_stop_time(self) -> None:
        async def in_group(step: Callable[[], None]) -> None:
            async with asyncio.TaskGroup() as group:
                group.create_task(asyncio.to_thread(step))

        with concurrent.futures.ThreadPoolExecutor() as own:
            self.assert_item_outlasts_step(asyncio.to_thread, 0)
            self.assert_item_outlasts_step(in_group, 0)
            self.assert_item_outlasts_step(lambda step: asyncio.get_running_loop().run_in_executor(own, step), 0)

    def test_an_item_is_kept_for_the_default_stop_time_if_the_process_has_other_threads(self) -> None:
        with concurrent.futures.ThreadPoolExecutor() as own, mock.patch("ringdaemon._worker_loop._Stopping.time", 5):
            self.assert_item_outlasts_step(lambda step: asyncio.wrap_future(own.submit(step)), None)

    def test_without_other_threads_an_item_is_released_at_once(self) -> None:
        async def task(item: Item) -> None:
            await asyncio.to_thread(int)
            await self.poll(item)

        earlier, everything = set(threading.enumerate()) - {threading.main_thread()}, threading.enumerate

        def without_the_tests_threads() -> list[threading.Thread]:
            return [one for one in everything() if one not in earlier and "process_request" not in one.name]

        with mock.patch("threading.enumerate", without_the_tests_threads), mock.patch("ringdaemon._worker_loop._Stopping.time", 600), Worker("cameras", task):
            until(lambda: self.loops)
            self.daemon.hold, self.daemon.more = {}, {"release": {"door": 7}}
            until(self.released)

    def test_a_task_that_ends_before_its_thread_tells_it_to_stop_and_drops_a_cancelled_call(self) -> None:
        queued, held = mock.Mock(), list[bool]()

        async def task(item: Item) -> None:
            loop = asyncio.get_running_loop()
            loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
            loop.run_in_executor(None, lambda: held.append(item.wait(2 * PATIENCE)))
            loop.run_in_executor(None, queued).cancel()

        async def main() -> None:
            async with FakePool(task) as pool:
                pool.grant("door")
                await pool.wait_async("door", PATIENCE)
                self.assertEqual((held, queued.call_count), ([False], 0))

        with self.assertLogs("ringdaemon", "WARNING") as logs:
            asyncio.run(main())
        self.assertIn("Nobody takes over before that returns", logs.output[-1])

    def test_a_cancelled_run_lasts_until_its_thread_has_ended(self) -> None:
        begun, finish = threading.Event(), threading.Event()

        def step() -> None:
            begun.set()
            finish.wait(PATIENCE)

        async def main() -> None:
            task = asyncio.create_task(ringdaemon.once("report", lambda: asyncio.to_thread(step), 60))
            await soon(begun.is_set)
            task.cancel()
            before = len(self.daemon.requests)
            await soon(lambda: len(self.daemon.requests) > before)
            self.assertIn("/renew", self.daemon.requests[before].path)
            finish.set()
            await asyncio.wait([task])
            self.assertIn("stopped=true", self.daemon.requests[-1].path)

        asyncio.run(main())

    def test_to_thread_outlasts_cancellations_and_loses_no_error(self) -> None:
        finish = threading.Event()

        def charge() -> None:
            finish.wait(PATIENCE)
            raise OSError("declined")

        async def main() -> None:
            self.assertEqual(await ringdaemon.to_thread(int, "ff", base=16), 255)
            task = asyncio.create_task(ringdaemon.to_thread(charge))
            for _ in range(3):
                await asyncio.sleep(0.01)
                task.cancel()
            self.assertFalse(task.done())
            finish.set()
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())

        with self.assertLogs("ringdaemon", "ERROR") as logs:
            asyncio.run(main())
        self.assertIn("declined", logs.output[0])

    def test_once_async_is_a_coroutine_function_and_mistakes_with_once_are_explained(self) -> None:
        async def main() -> None:
            future = asyncio.get_running_loop().create_future()

            async def report() -> None:
                await future

            with self.assertLogs("ringdaemon", "ERROR") as logs, warnings.catch_warnings():
                warnings.simplefilter("ignore", RuntimeWarning)
                ringdaemon.once("report", report, 60)
                with self.assertRaisesRegex(RuntimeError, "different loop"):
                    await ringdaemon.to_thread(ringdaemon.once, "report", report, 60)
            self.assertRegex(" ".join(logs.output), "write `await once.*use once_async")
            future = asyncio.get_running_loop().create_future()
            asyncio.get_running_loop().call_later(0.1, future.set_result, None)
            self.assertIs(await ringdaemon.once_async("report", report, 60), True)

        self.assertTrue(inspect.iscoroutinefunction(ringdaemon.once_async))
        asyncio.run(main())

    def test_a_task_does_not_begin_if_its_item_was_lost_while_the_loop_was_blocked(self) -> None:
        function = mock.AsyncMock()

        async def main() -> None:
            async with Worker("cameras", function) as worker:
                until(lambda: loop_of(worker)._calls and loop_of(worker)._calls["door"].call.loop)

        asyncio.run(main())
        function.assert_not_awaited()

    def test_a_task_can_leave(self) -> None:
        async def main() -> None:
            worker: Worker = Worker("cameras", lambda _: worker.leave_async())
            self.assertTrue(await worker.wait_async(PATIENCE))

        asyncio.run(main())

    def test_calls_that_would_block_the_loop_for_ever_are_refused(self) -> None:
        async def main() -> None:
            self.assertRaisesRegex(RuntimeError, "async with Worker", ringdaemon.work, "cameras", self.poll)
            async with Worker("cameras", lambda item: self.poll(item)) as worker:
                self.assertRaisesRegex(RuntimeError, "await wait_async", worker.wait)
            async with ringdaemon.register_async("cache", id="a", on_handover=mock.AsyncMock(wraps=self.nothing)) as me:
                self.assertRaisesRegex(RuntimeError, "await ready_async", me.ready)

        asyncio.run(main())

    async def nothing(self, _: object) -> None:
        pass

    def test_a_worker_leaves_when_its_loop_is_closed(self) -> None:
        async def start() -> Worker:
            worker = Worker("cameras", self.poll)
            await soon(lambda: self.loops)
            return worker

        with self.assertLogs("ringdaemon", "ERROR"):
            self.assertRaisesRegex(PoolError, "loop is closed", asyncio.run(start()).wait, PATIENCE)
        self.assertEqual(len(self.daemon.sent("DELETE")), 1)

    def test_once_is_awaited_and_reports_a_cancellation(self) -> None:
        begun = threading.Event()

        async def sleep() -> None:
            begun.set()
            await asyncio.sleep(2 * PATIENCE)

        async def main() -> None:
            function = mock.AsyncMock()
            self.assertIs(await ringdaemon.once("report", function, 60), True)
            function.assert_awaited_once()
            self.assertRaisesRegex(TypeError, "await once", bool, ringdaemon.once("report", function, 60))
            task = asyncio.create_task(ringdaemon.once("report", sleep, 60))
            await soon(begun.is_set)
            task.cancel()
            await asyncio.wait([task])
            self.assertIn("stopped=true", self.daemon.requests[-1].path)

        asyncio.run(main())

    def test_a_registration_whose_caller_is_cancelled_is_removed(self) -> None:
        async def main() -> None:
            self.daemon.refuse = lambda _: until(registering.cancelled)
            registering = asyncio.ensure_future(ringdaemon.register_async("cache", id="a").__aenter__())
            await asyncio.sleep(0)
            registering.cancel()
            await soon(lambda: self.daemon.sent("DELETE"))

        asyncio.run(main())

    def test_the_server_gets_sigterm_only_after_the_instance_has_left(self) -> None:
        removals: list[int] = []  # when the server's handler runs

        def handler(number: int, frame: object) -> None:
            removals.append(len(self.daemon.sent("DELETE")))

        async def main() -> None:
            me = await ringdaemon.register_async("cache", id="a")
            async with me.serving(pause=0.1):
                self.assertTrue(me.is_mine("key"))
                os.kill(os.getpid(), signal.SIGTERM)
                os.kill(os.getpid(), signal.SIGTERM)  # from systemd, and from the server's master
                await soon(lambda: removals)
                self.assertEqual((me.is_mine("key"), me._client.closed), (False, False))
            self.assertEqual((removals, me._client.closed, signal.getsignal(signal.SIGTERM)), ([1], True, handler))

        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, handler))
        asyncio.run(main())


class Listeners(Case):
    def test_ready_waits_until_an_awaitable_has_run(self) -> None:
        loops = []

        async def hand_over(change: Handover) -> None:
            await asyncio.sleep(0.05)
            loops.append(asyncio.get_running_loop())

        async def main() -> None:
            async with self.fake().register("a", on_handover=hand_over) as me:
                await me.ready_async(PATIENCE)
                self.assertIs(loops[0], asyncio.get_running_loop())

        asyncio.run(main())
        loops.clear()
        self.fake().register("a", on_handover=lambda change: hand_over(change)).ready(PATIENCE)
        self.assertTrue(loops)

    def test_changes_arrive_in_order(self) -> None:
        sizes: list[int] = []

        async def on_change(before: Ring, after: Ring) -> None:
            await asyncio.sleep(0.05 if len(after.instances) == 1 else 0)
            sizes.append(len(after.instances))

        def change() -> ringdaemon.FakeRing:
            ring = self.fake()
            ring.client(on_change)
            ring.add("a")
            ring.add("b")
            return ring

        async def main() -> None:
            await change().settle_async(PATIENCE)

        change()
        asyncio.run(main())
        self.assertEqual(sizes, [0, 1, 2] * 2)


class Fakes(Case):
    def test_they_cancel_tasks_and_raise_what_those_raise(self) -> None:
        async def forgets_await(item: Item) -> None:
            while item.wait(1):
                pass

        async def main() -> None:
            async with FakePool(lambda _: asyncio.sleep(2 * PATIENCE)) as pool, FakeElection(forgets_await) as election:
                pool.grant("door")
                self.assertRaisesRegex(RuntimeError, "await revoke_async", pool.revoke, "door")
                await pool.revoke_async("door")
                election.elect()
                with self.assertRaisesRegex(TypeError, "await wait"):
                    await election.depose_async()

        asyncio.run(main())
