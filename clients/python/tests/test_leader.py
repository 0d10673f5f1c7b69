"""Leaders, refusals in the background, pools made by programs, and once(), with a scripted daemon and with the fakes."""

import asyncio
import math
import queue
import signal
import subprocess
import sys
import threading
import time
import urllib.parse
from collections.abc import Callable
from datetime import UTC, datetime, timedelta, timezone
from typing import Any
from unittest import mock

import ringdaemon
from ringdaemon import FakeElection, FakeJobs, Item, JobError, Leader, PoolError, RegistrationError, Term, Worker

from .test_ringdaemon import (
    PATIENCE,
    PROJECT,
    STARTING,
    Case,
    HttpCase,
    Refusal,
    Request,
    cancel_when_granted,
    instance,
    loop_of,
    until,
    work_while_held,
)

NINE = datetime(2026, 1, 1, 9, tzinfo=UTC)
SIGNAL_IN_ANOTHER_THREAD = """
import signal, threading, ringdaemon

%sdef task(term):
    signal.pthread_kill(threading.get_ident(), signal.SIGTERM)
    %sterm.wait(60)

ringdaemon.lead("billing", task)
print("returned")
"""

LEAVING_ON_SIGNAL = """
import os, signal, time, ringdaemon
me = ringdaemon.register("cache", id="a")
me.ready()
me.leave_on_signal(pause=0)
os.kill(os.getpid(), signal.SIGTERM)
for _ in range(600):
    time.sleep(0.1)
"""


class Leading(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.daemon.hold = {"leader": 7}

    def test_a_function_that_fails_is_called_once_and_gives_way(self) -> None:
        function = mock.Mock(side_effect=OSError("broken"))
        with self.assertLogs("ringdaemon", "ERROR"), Leader("billing", function, id="a"):
            until(lambda: any(one.body.get("failed") == {"leader": "OSError: broken"} for one in self.daemon.requests))
        self.assertEqual([repr(call.args[0]) for call in function.call_args_list], ["Term('billing', epoch=7)"])
        self.assertEqual({one.path.split("?")[0] for one in self.daemon.requests}, {"/api/v1/elections/billing/candidates/a"})

    def test_without_a_function_it_keeps_the_lead_for_the_stop_time(self) -> None:
        with mock.patch("ringdaemon._errors._logger.warning") as warning:
            with Leader("billing", stop_time=0.3) as leader:
                until(leader.held)
                began = time.monotonic()
            self.assertGreaterEqual(time.monotonic() - began, 0.3)
        self.assertEqual((leader.held(), leader.epoch, warning.call_count, len(self.daemon.sent("DELETE"))), (False, 7, 0, 1))

    def test_lead_ends_whichever_thread_gets_the_signal(self) -> None:
        for words in ("", ""), ("async ", "await "):
            program = SIGNAL_IN_ANOTHER_THREAD % words
            output = subprocess.check_output([sys.executable, "-B", "-c", program], cwd=PROJECT, stderr=subprocess.STDOUT, timeout=PATIENCE)
            self.assertEqual(output, b"returned\n")
        self.assertEqual(len(self.daemon.sent("DELETE")), 2)

    def test_a_signal_has_its_usual_effect_after_the_instance_has_left(self) -> None:
        ended = subprocess.run([sys.executable, "-B", "-c", LEAVING_ON_SIGNAL], cwd=PROJECT, timeout=PATIENCE, check=False)
        self.assertEqual((ended.returncode, len(self.daemon.sent("DELETE"))), (-signal.SIGTERM, 1))

    def test_an_instance_is_a_candidate_while_it_is_active_and_resigns_before_it_leaves(self) -> None:
        self.daemon.hold = {}
        me = self.register(id="a")
        me.lead(work_while_held)
        self.assertRaisesRegex(RegistrationError, "already", me.lead)
        until(lambda: self.daemon.sent("POST"))
        self.assertEqual({(one.body["instance"], one.body["max"]) for one in self.daemon.sent("POST")}, {("a", 0)})
        me.ready(PATIENCE)
        until(lambda: "max" not in self.daemon.sent("POST")[-1].body)
        me.leave()
        steps = [one.path.split("/")[3] for one in self.daemon.requests if one.method == "DELETE" or one.body.get("state") == "LEAVING"]
        self.assertEqual((steps[0], steps[-1]), ("elections", "rings"))


class Warnings(HttpCase):
    def test_a_function_that_keeps_returning_at_once_is_logged_once(self) -> None:
        def grant_again(request: Request) -> None:
            for name, epoch in request.body.get("released", {}).items():
                self.daemon.hold = {name: epoch + 1}

        self.daemon.refuse = grant_again
        for kind, advice in (Leader, "while term.held()"), (Worker, "while item.held()"):
            self.daemon.hold, function = {"leader": 1}, mock.Mock()
            with self.assertLogs("ringdaemon", "WARNING") as logs, kind("billing", function):
                until(lambda: function.call_count >= 4)  # noqa: B023
            self.assertEqual([advice in line for line in logs.output], [True])

    def test_a_long_wait_for_the_daemon_is_logged(self) -> None:
        self.cleanup.enter_context(mock.patch("ringdaemon._errors._LONG_WAIT", 0))
        self.daemon.instances = [instance("a", [1])]
        waits: dict[str, Callable[[], object]] = {
            "Job report": lambda: ringdaemon.once("report", mock.Mock(), 60),
            "The client of ring cache": lambda: self.follow().wait(PATIENCE),
            "The registration in ring cache": self.register,
        }
        for subject, wait in waits.items():
            self.refuse_first(STARTING, STARTING)
            with self.assertLogs("ringdaemon", "WARNING") as logs:
                wait()
            self.assertRegex("\n".join(logs.output), f"^WARNING:ringdaemon:{subject} has waited .* Detail of 503.$")

    def test_each_fake_says_that_each_instance_leads(self) -> None:
        with self.assertLogs("ringdaemon", "WARNING") as logs:
            FakeJobs(), FakeElection(print), ringdaemon.FakePool(print), self.fake()
        self.assertEqual(["each instance of this program leads" in line for line in logs.output], [True] * 4)


class InTheBackground(HttpCase):
    def test_a_refusal_stops_the_work_is_logged_once_and_is_tried_again(self) -> None:
        self.daemon.hold = {"door": 7}
        items: queue.Queue[Item] = queue.Queue()

        def record(item: Item) -> None:
            items.put(item)
            work_while_held(item)

        with self.assertLogs("ringdaemon", "WARNING") as logs, Worker("cameras", record, items=["door"]) as worker:
            item = items.get(timeout=PATIENCE)
            self.refuse_first(*[Refusal(404, "/problems/unknown-pool")] * 2)
            until(lambda: "Detail of 404" in worker.problem and not item.held())
            self.assertTrue(items.get(timeout=PATIENCE).held())
            self.assertEqual(worker.problem, "")
        self.assertEqual([one.levelname for one in logs.records], ["ERROR"])
        self.assertEqual([one.body for one in self.daemon.requests if one.path == "/api/v1/pools/cameras"], [{"items": ["door"]}])

    def test_the_problem_of_a_candidate_is_the_obstacle_in_its_latest_answer(self) -> None:
        self.daemon.more = {"obstacle": "its host is drained"}
        with ringdaemon.Leader("billing", work_while_held, id="me") as leader:
            until(lambda: leader.problem == "me doesn't lead: its host is drained")
            self.daemon.more = {}
            until(lambda: not leader.problem)

    def test_a_bad_request_ends_it_with_an_error(self) -> None:
        self.refuse_first(Refusal(400))
        with self.assertLogs("ringdaemon", "ERROR"):
            worker = Worker("cameras", work_while_held)
            self.assertTrue(loop_of(worker).done.wait(PATIENCE))
        self.assertRaisesRegex(PoolError, "Detail of 400", worker.wait)

    def test_bad_arguments_send_nothing(self) -> None:
        self.assertRaisesRegex(TypeError, "list of names", Worker, "feeds", print, items="abc")
        self.assertRaisesRegex(ValueError, "each item", ringdaemon.set_items, "feeds", [1])
        self.assertRaisesRegex(TypeError, "without yield", Leader, "billing", lambda term: (yield))
        self.assertRaisesRegex(ValueError, "needs the port", self.register, shared=True)
        self.assertRaisesRegex(ValueError, "share no memory", self.register, port=80, shared=True, on_handover=print)
        for every in 0.5, 367 * 86400, "1h", math.nan:
            self.assertRaisesRegex(ValueError, "366 days", ringdaemon.once, "report", print, every)
        self.assertEqual(self.daemon.requests, [])


class Once(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.cleanup.enter_context(mock.patch("ringdaemon._once._JOB_RETRY_PAUSE", 0.01))

    def queries(self, verb: str) -> list[dict[str, str]]:
        urls = [urllib.parse.urlsplit(one.path) for one in self.daemon.requests]
        return [dict(urllib.parse.parse_qsl(one.query)) for one in urls if one.path == "/api/v1/jobs/report/" + verb]

    def test_it_waits_for_a_decision_renews_and_reports_the_exception(self) -> None:
        def fail() -> None:
            until(lambda: self.queries("renew"))
            self.refuse_first(STARTING, STARTING)
            raise OSError("disk\nfull")

        self.refuse_first(STARTING, Refusal(409, "/problems/job-waiting"))
        self.assertRaisesRegex(OSError, "disk", ringdaemon.once, "report", fail, every=3600)
        begin, end = self.queries("begin")[2], self.queries("end")[-1]
        self.assertEqual((begin["every"], begin["polling"]), ("3600000ms", "true"))
        self.assertEqual((end["holder"], end["exit_code"], end["reason"]), (begin["holder"], "1", "OSError"))
        self.assertIn("in fail", end["stderr"])
        self.assertGreater(len(self.queries("end")), 1)

    def test_only_a_refused_turn_is_false(self) -> None:
        function = mock.Mock()
        self.refuse_first(Refusal(409, "/problems/job-refused", (("skipped", True),)))
        with self.assertLogs("ringdaemon", "WARNING"):
            self.assertIs(ringdaemon.once("report", function, 60), False)
        for refusal, text in (STARTING, "no leader has decided"), (Refusal(403), "Detail of 403"), (Refusal(404), "Detail of 404"):
            self.daemon.refuse = mock.Mock(return_value=refusal)
            self.assertRaisesRegex(JobError, text, ringdaemon.once, "report", function, 60, timeout=0.05)
        function.assert_not_called()

    def test_due_times_are_sent_in_milliseconds_whatever_their_zone(self) -> None:
        self.refuse_first(STARTING)
        ringdaemon.once("report", int, 60, due=NINE.astimezone(timezone(timedelta(hours=2))), next=NINE + timedelta(minutes=5), application="a shop")
        asyncio.run(ringdaemon.once_async("report", int, 60, due=NINE, next=NINE + timedelta(minutes=5), application="a shop"))
        ringdaemon.once("report", int, 60)
        sent = [(one.get("due"), one.get("next"), one.get("application")) for one in self.queries("begin")]
        self.assertEqual(sent, [("1767258000000", "1767258300000", "a shop")] * 3 + [(None, None, None)])

    def test_a_malformed_due_time_is_explained_and_takes_no_turn(self) -> None:
        jobs = FakeJobs()
        cases: list[tuple[str, dict[str, Any]]] = [
            ("due needs a time zone", {"due": NINE.replace(tzinfo=None)}),
            ("next needs a time zone", {"due": NINE, "next": NINE.replace(year=2027, tzinfo=None)}),
            ("must be a datetime", {"due": NINE.timestamp()}),
            ("must be a datetime", {"due": NINE.date()}),
            ("seconds and milliseconds", {"due": datetime.fromtimestamp(NINE.timestamp() / 1000, UTC)}),
            ("check the clock", {"due": datetime.fromtimestamp(0, UTC)}),
            ("check the clock", {"due": NINE, "next": datetime.max.replace(tzinfo=UTC)}),
            ("next needs due", {"next": NINE}),
            ("later than due", {"due": NINE, "next": NINE}),
            ("application must be a str", {"application": 7}),
        ]
        for text, options in cases:
            for once in ringdaemon.once, jobs.once:
                self.assertRaisesRegex((TypeError, ValueError), text, once, "report", int, 60, **options)
        self.assertEqual((self.daemon.requests, jobs.runs), ([], []))

    def test_a_task_learns_its_epoch(self) -> None:
        epochs = []

        async def note() -> None:
            epochs.append(ringdaemon.once_epoch())
            epochs.append(await ringdaemon.to_thread(ringdaemon.once_epoch))

        ringdaemon.once("report", lambda: epochs.append(ringdaemon.once_epoch()), 60)
        ringdaemon.once("report", note, 60)
        asyncio.run(ringdaemon.once_async("report", note, 60))
        self.assertEqual((epochs, self.queries("end")[0]["epoch"]), ([7] * 5, "7"))
        self.assertRaisesRegex(RuntimeError, "only in the function", ringdaemon.once_epoch)

    def test_a_drained_host_is_logged_for_each_due_time_but_not_for_each_poll(self) -> None:
        self.daemon.refuse = mock.Mock(return_value=Refusal(409, "/problems/job-refused", (("drained", True),)))
        with self.assertLogs("ringdaemon", "WARNING") as logs:
            self.assertFalse(any(ringdaemon.once("on-drained-host", int, 3600, due=due) for due in (None, None, NINE)))
        self.assertEqual(["is drained" in line for line in logs.output], [True, True])

    def test_each_warning_of_the_daemon_is_logged_once(self) -> None:
        def report() -> None:
            self.daemon.refuse = lambda one: Refusal(409, "/problems/job-refused", (("warning", "beside"),)) if "/renew" in one.path else None
            self.daemon.more = {"warning": "overlapped"}
            until(lambda: len(self.queries("renew")) > 1)

        self.daemon.more = {"warning": "clock"}
        with self.assertLogs("ringdaemon", "WARNING") as logs:
            ringdaemon.once("report", report, 60)
        self.assertEqual([line.split()[-1] for line in logs.output], ["clock", "beside", "overlapped"])

    def test_a_run_that_stood_still_says_so_although_the_daemon_does_not(self) -> None:
        with mock.patch("ringdaemon._once._lease_clock", return_value=0) as clock, self.assertLogs("ringdaemon", "WARNING") as logs:
            ringdaemon.once("report", lambda: clock.configure_mock(return_value=30.001), 60)
        [line] = logs.output
        self.assertRegex(line, "wasn't renewed for 30 s.*keeps the GIL")

    def assert_given_back(self, reason: str) -> None:
        [end] = self.queries("end")
        self.assertEqual((end["unstarted"], end["stopped"], end.get("exit_code")), ("true", "true", None))
        self.assertIn(reason, end["reason"])

    def test_a_call_that_is_cancelled_while_it_asks_gives_its_turn_back_before_it_ends(self) -> None:
        function, asked = mock.Mock(), threading.Event()

        def answer_late(request: Request) -> None:
            if "/begin" in request.path:
                asked.set()
                until(lambda: self.queries("end"))

        async def main() -> None:
            task = asyncio.create_task(ringdaemon.once("report", function, 60))
            await ringdaemon.to_thread(asked.wait, PATIENCE)
            task.cancel()
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())
            self.assert_given_back("CancelledError")

        self.daemon.refuse = answer_late
        with self.assertLogs("ringdaemon", "WARNING") as logs:
            asyncio.run(main())
        self.assertIn("gives its turn back", logs.output[0])
        function.assert_not_called()

    def test_ctrl_c_while_it_asks_gives_the_turn_back(self) -> None:
        def interrupt(request: Request) -> None:
            if "/begin" in request.path:
                signal.pthread_kill(caller, signal.SIGINT)
                until(lambda: self.queries("end"))

        caller, self.daemon.refuse = threading.get_ident(), interrupt
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        self.assertRaises(KeyboardInterrupt, ringdaemon.once, "report", self.fail, 60)
        self.assert_given_back("KeyboardInterrupt")

    def test_a_coroutine_that_is_cancelled_before_its_loop_starts_it_takes_no_turn(self) -> None:
        function, jobs = mock.AsyncMock(), FakeJobs()
        asyncio.run(cancel_when_granted(ringdaemon.once_async("report", function, 60)))
        asyncio.run(cancel_when_granted(jobs.once_async("report", function, 60)))
        function.assert_not_called()
        self.assert_given_back("CancelledError")
        self.assertEqual((jobs.once("report", int, 60), len(jobs.runs)), (True, 1))

    def test_a_refusal_gives_a_turn_back_only_if_an_earlier_answer_is_unknown(self) -> None:
        refused = Refusal(409, "/problems/job-refused")
        self.refuse_first(Refusal(409, "/problems/job-waiting"), refused, STARTING, refused)
        self.assertEqual([ringdaemon.once("report", self.fail, 60) for _ in range(2)], [False, False])
        self.assert_given_back("answer")


class Fakes(Case):
    def test_a_fake_election(self) -> None:
        with FakeElection(work_while_held) as election:
            first = election.elect()
            self.assertRaisesRegex(ValueError, "elected already", election.elect)
            election.depose()
            self.assertEqual((first.held(), election.elect().epoch), (False, 2))
        failing = FakeElection(lambda term: int(term.name))
        failing.elect()
        self.assertRaisesRegex(ValueError, "invalid literal", failing.depose)

    def test_fake_jobs(self) -> None:
        jobs = FakeJobs()
        self.assertEqual([jobs.once("report", mock.Mock(), every=60) for _ in range(2)], [True, False])
        jobs.advance(60)
        self.assertRaises(OSError, jobs.once, "report", mock.AsyncMock(side_effect=OSError), 60)
        self.assertEqual([(one.began, type(one.error)) for one in jobs.runs], [(0, type(None)), (60, OSError)])
        jobs.advance(5)
        self.assertEqual([jobs.once("report", mock.Mock(), every) for every in (60, 5)], [False, True])

    def test_fake_jobs_count_epochs(self) -> None:
        jobs, epochs = FakeJobs(), []
        for minutes in 0, 0, 5:
            asyncio.run(jobs.once_async("report", lambda: epochs.append(ringdaemon.once_epoch()), 300, due=NINE + timedelta(minutes=minutes)))
        self.assertEqual(epochs, [1, 2])

    def test_fake_jobs_answer_the_shared_cases_as_a_daemon_does(self) -> None:
        def job(name: str) -> bool:
            word, _, times = name.partition("*")
            return jobs.once(urllib.parse.unquote(word) * int(times or 1), int, 60)

        def turn(first: str, pause: str, second: str) -> bool:
            self.assertTrue(jobs.once("report", int, int(first)))
            jobs.advance(int(pause))
            return jobs.once("report", int, int(second))

        def due(every: str, *calls: str) -> bool:
            for call in calls:
                times = [NINE + timedelta(seconds=int(one)) for one in call.split("/") if one != "-"] + [None, None]
                ran = jobs.once("report", int, int(every), due=times[0], next=times[1])
            return ran

        kinds: dict[str, Callable[..., bool]] = {
            "job": job,
            "period": lambda every: jobs.once("report", int, int(every)),
            "turn": turn,
            "due": due,
            "millis": lambda value: jobs.once("report", int, 60, due=datetime.fromtimestamp(int(value) / 1000, UTC)),
        }
        lines = (PROJECT.parents[1] / "ring-core/src/test/resources/client/fakes.txt").read_text(encoding="utf-8").splitlines()
        cases = [words for words in map(str.split, lines) if words and words[0] != "#" and words[1] in kinds]
        self.assertEqual({words[1] for words in cases}, set(kinds))
        for expected, kind, *values in cases:
            jobs = FakeJobs()
            try:
                answer = "accepted" if kinds[kind](*values) else "skipped"
            except (JobError, ValueError):
                answer = "refused"
            self.assertEqual(answer, expected, (kind, values))

    def test_the_first_active_instance_of_a_fake_ring_leads_and_the_next_takes_over(self) -> None:
        ring, only_one = self.fake(), threading.Lock()
        epochs: list[Any] = []

        def task(term: Term) -> None:
            epochs.append(only_one.acquire(blocking=False) and term.epoch)
            work_while_held(term)
            only_one.release()

        instances = [ring.register(id) for id in "abcd"]
        leaders = [instances[0].lead(task), instances[1].lead(task), instances[2].lead(task), instances[3].lead()]

        def leading() -> str:
            ring.settle(PATIENCE)
            return "".join(me.id for me, leader in zip(instances, leaders) if leader.held())

        self.assertEqual(leading(), "")
        for me in (instances[1], instances[0], *instances[2:]):
            me.ready()
        self.assertEqual(leading(), "b")
        instances[1].leave()
        self.assertEqual(leading(), "a")
        ring.fail("a")
        self.assertEqual(leading(), "c")
        ring.remove("c")
        self.assertEqual((leading(), epochs), ("d", [1, 2, 3]))
