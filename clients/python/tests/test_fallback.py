"""Another daemon stands in, with scripted daemons. ClientFallbacksIT has real ones."""

import itertools
import os
import signal
import ssl
import subprocess
import sys
import threading
from unittest import mock

from ringdaemon import Leader
from ringdaemon._daemon import _Daemon
from ringdaemon._daemon_choice import _DaemonChoice

from .test_ringdaemon import PATIENCE, PROJECT, STARTING, VECTORS, Case, HttpCase, Refusal, Request, ScriptedDaemon, until, work_while_held

STOPPED_WITH_ITS_DAEMON = """
import time, ringdaemon
me = ringdaemon.register("cache", ttl=600, on_handover=lambda _: None)
worker = ringdaemon.Worker("cameras", lambda item: item.wait(600))
me.leave_on_signal(timeout=600)
while worker.problem:
    time.sleep(0.01)
print("works", flush=True)
while True:
    time.sleep(0.1)
"""
FORKS = """
import os, sys, time, ringdaemon
leader = ringdaemon.Leader("billing", lambda term: term.wait(600))
sys.stdin.readline()
if not os.fork():
    print(leader.held(), flush=True)
    sys.stdin.read()
    os._exit(0)
time.sleep(600)
"""


class Choice(Case):
    def test_the_cases_of_all_clients(self) -> None:
        cases = VECTORS.with_name("choice.txt").read_text(encoding="utf-8").split("\ncase")[1:]
        self.assertGreater(len(cases), 3)
        for case in cases:
            names, *lines = case.rstrip().split("\n")
            choice = _DaemonChoice()
            choice.fallbacks = names.split()
            for line in lines:
                begin, end, waits, result, _, *expected = line.split()
                one = choice.attempt(waits == "waits", float(begin))
                found = [one.fallback or "own", "3s" if one.waits else "0s", f"{one.overdue_after or 0:g}"] + ["return"] * one.is_return
                self.assertEqual(found, expected, line)
                result, _, lease = result.partition(":")
                if lease:
                    choice.leased(float(begin), float(lease))
                if result == "answer":
                    choice.answered(one)
                elif result != "abort":
                    choice.missed(one, result == "overdue", float(end))


class Fallbacks(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.other = self.cleanup.enter_context(ScriptedDaemon())
        self.addCleanup(self.other.shutdown)
        self.daemon.hold = self.other.hold = {"leader": 7}
        self.name(self.other.url)
        # Only a test that wants it has overdue requests, however slow the machine is.
        self.cleanup.enter_context(mock.patch.multiple("ringdaemon._daemon_choice", _OVERDUE=PATIENCE, _MAX_OVERDUE=PATIENCE, _RETURN_PAUSE=0.5))

    def name(self, *urls: str) -> None:
        self.daemon.more = {"fallback": {"urls": urls, "host": "ours"}}

    def lead(self) -> Leader:
        leader = Leader("billing", work_while_held, id="me", quick_failover=True)
        self.addCleanup(leader.leave)
        until(leader.held)
        return leader

    def take_away(self) -> None:
        self.daemon.refuse = lambda _: STARTING

    def await_requests(self, daemon: ScriptedDaemon, count: int = 3) -> list[Request]:
        before = len(daemon.requests)
        until(lambda: len(daemon.requests) >= before + count)
        return daemon.requests[before:]

    def test_it_goes_to_a_fallback_and_returns(self) -> None:
        self.name("ftp://127.0.0.1", "", self.other.url + "/")
        self.other.more = {"fallback": {"urls": [], "host": "theirs"}, "proofSocket": "/ring-daemon-other.sock"}
        self.cleanup.enter_context(mock.patch.dict(os.environ, http_proxy=self.daemon.url, HTTP_PROXY=self.daemon.url))
        with self.assertLogs("ringdaemon", "INFO") as logs, mock.patch("ringdaemon._proof._ProofConnection.offered") as offered:
            leader = self.lead()
            self.take_away()
            self.await_requests(self.other)
            problems = set()
            self.daemon.refuse = lambda _: problems.add(leader.problem) or STARTING  # type: ignore[func-returns-value]
            self.other.refuse = lambda _: problems.add(leader.problem)
            self.await_requests(self.daemon, 2)
            self.assertEqual(problems, {""})
            self.daemon.refuse = lambda _: None
            until(lambda: not self.other.connections)
        self.assertEqual((leader.held(), leader.epoch), (True, 7))
        self.assertEqual({call.args for call in offered.call_args_list}, {("",)})
        self.assertEqual({(one.body["fallback"], "proof" in one.path, "canFallBack=true" in one.path) for one in self.other.requests}, {("ours", False, True)})
        self.assertEqual(len({one.port for one in self.other.requests}), 1)
        self.assertEqual({("fallback" in one.body, "proof" in one.path) for one in self.daemon.requests}, {(False, True)})
        self.assertRegex("\n".join(logs.output), f"^(WARNING.* ignores .*\n){{2}}WARNING.* fallback {self.other.url} .* 503.*\nINFO.* own daemon again$")

    def test_a_daemon_that_is_overdue_is_left(self) -> None:
        self.cleanup.enter_context(mock.patch("ringdaemon._pool_link._POOL_TIMEOUT", 2 * PATIENCE))
        self.cleanup.enter_context(mock.patch("ringdaemon._daemon_choice._OVERDUE", 0.1))
        leader, thawed = self.lead(), threading.Event()
        self.addCleanup(thawed.set)
        self.daemon.refuse = lambda _: None if thawed.wait() else STARTING
        self.await_requests(self.other)
        self.assertTrue(leader.held())

    def test_only_the_end_of_its_incarnation_counts_from_a_fallback(self) -> None:
        leader = self.lead()
        incarnation = self.daemon.requests[0].body["incarnation"]
        self.take_away()
        taken = Refusal(409, "/problems/worker-id-taken")
        for refusal in Refusal(200), Refusal(307), Refusal(400), Refusal(401), Refusal(404, "/problems/unknown-pool"), taken, Refusal(410), Refusal(422):
            self.other.refuse = mock.Mock(return_value=refusal)
            requests = self.await_requests(self.other, 2)
            self.assertEqual({one.body["incarnation"] for one in requests}, {incarnation})
            self.assertTrue(leader.held(), refusal)
        until(lambda: "422" in leader.problem)
        self.assertRegex(leader.problem, f"^{self.daemon.url} answers 503.*; the fallback {self.other.url} answers 422")
        self.assertGreater(len({one.port for one in self.other.requests}), 10)

        self.other.refuse = lambda request: Refusal(410, "/problems/worker-ended") if request.body.get("incarnation") == incarnation else None
        until(lambda: self.other.requests[-1].body.get("previous") == incarnation and leader.held())

    def test_a_fallback_gets_the_token_of_the_moment(self) -> None:
        file = self.folder / "token"
        file.write_text("old")
        os.environ["RING_DAEMON_TOKEN_FILE"] = str(file)
        leader = self.lead()
        self.take_away()
        self.assertEqual(self.await_requests(self.other)[0].token, "old")
        for token, status in ("new", 401), ("newer", 403):
            file.write_text(token)
            self.other.refuse = lambda request: None if request.token == token else Refusal(status)  # noqa: B023
            until(lambda: self.other.requests[-1].token == token and not leader.problem)  # noqa: B023

    def test_it_never_changes_from_https_to_http(self) -> None:
        certificate = self.certificate("own")
        self.daemon.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.daemon.tls.load_cert_chain(certificate)
        secure = self.cleanup.enter_context(ScriptedDaemon())
        self.addCleanup(secure.shutdown)
        secure.tls, secure.hold = self.daemon.tls, self.daemon.hold
        self.name(self.other.url, secure.url.replace("http", "https"))

        upgraded = self.lead()  # it hasn't checked its own daemon, which is no reason to trust another
        self.take_away()
        until(lambda: "CERTIFICATE_VERIFY_FAILED" in upgraded.problem)
        upgraded.leave()

        self.daemon.refuse = lambda _: None
        os.environ.update(RING_DAEMON_URL=self.daemon.url.replace("http", "https"), RING_DAEMON_CA_FILE=certificate)
        self.lead()
        self.take_away()
        self.await_requests(secure)
        self.assertEqual(self.other.requests, [])

    def test_the_name_of_a_fallback_is_checked_although_that_of_the_own_daemon_is_not(self) -> None:
        """This test sends nothing."""
        own = _Daemon("https://127.0.0.1:1", "", None)
        self.assertEqual((own.fallback("https://rings.test").tls().check_hostname, own.tls().check_hostname), (True, False))

    def test_a_delete_is_tried_four_times(self) -> None:
        for failures, expected in (0, [1, 1]), (1, [1, 2]), (2, [2, 2]):
            self.daemon.requests, self.other.requests = [], []
            self.daemon.refuse = lambda request: STARTING if request.method == "DELETE" else None
            self.other.refuse = mock.Mock(side_effect=itertools.chain([Refusal(200)] * failures, itertools.repeat(None)))
            with mock.patch("ringdaemon._pool_link._POOL_TIMEOUT", PATIENCE):
                self.lead().leave()
            self.assertEqual([len(one.sent("DELETE")) for one in (self.daemon, self.other)], expected)
            self.assertRegex(self.other.requests[0].path, r"/me\?incarnation=\w+&fallback=true$")

    def test_a_candidate_of_a_ring_leads_through_a_fallback_only_while_it_has_keys(self) -> None:
        for owner, limit in ("ringdaemon._registration.Registration", "_valid_until"), ("ringdaemon._follower._Follower", "fresh_until"):
            self.daemon.refuse = lambda _: None
            me = self.register(id="me")
            me.ready(PATIENCE)
            leader = me.lead(work_while_held)
            until(leader.held)
            self.take_away()
            self.assertEqual({one.body.get("max") for one in self.await_requests(self.other)}, {None})
            with mock.patch(f"{owner}.{limit}", mock.PropertyMock(return_value=0), create=True):
                self.assertFalse(me.is_mine("key"))
                for daemon in self.other, self.daemon:
                    until(lambda: daemon.sent("POST")[-1].body.get("max") == 0)  # noqa: B023
                until(lambda: self.other.requests[-1].body.get("released"))  # although the fallback still grants the lead
                self.assertFalse(leader.held())
                self.daemon.refuse = lambda _: None
                until(lambda: "max" not in self.daemon.sent("POST")[-1].body)
            leader.leave()
            me._end("the case has ended")

    def test_a_leave_without_its_daemon_hands_over_the_lead_and_names_the_cause(self) -> None:
        os.environ["RING_DAEMON_WAIT"] = "1m"
        me = self.register(id="me", ttl=1)
        me.ready(PATIENCE)
        until(me.lead(work_while_held).held)
        self.take_away()
        with self.assertRaisesRegex(TimeoutError, f"its keys move when that expires: its daemon is away: {self.daemon.url}"):
            me.leave()
        self.assertEqual(len(self.other.sent("DELETE")), 1)

    def start(self, program: str) -> subprocess.Popen[bytes]:
        command = [sys.executable, "-B", "-Wignore", "-c", program]
        process = self.cleanup.enter_context(subprocess.Popen(command, cwd=PROJECT, stdin=-1, stdout=-1, stderr=subprocess.DEVNULL, bufsize=0))
        self.cleanup.callback(process.kill)
        return process

    def test_a_stop_that_waits_for_the_daemon_does_not_keep_the_items(self) -> None:
        process = self.start(STOPPED_WITH_ITS_DAEMON)
        assert process.stdout
        self.assertEqual(process.stdout.readline(), b"works\n")
        self.take_away()
        process.send_signal(signal.SIGTERM)
        until(lambda: self.other.sent("DELETE"))
        self.assertIsNone(process.poll())

    def test_a_fork_does_not_keep_the_connection_to_a_fallback(self) -> None:
        process = self.start(FORKS)
        assert process.stdin and process.stdout
        until(lambda: any(one.body["seen"] for one in self.daemon.requests))
        self.take_away()
        self.await_requests(self.other)
        process.stdin.write(b"\n")
        self.assertEqual(process.stdout.readline(), b"False\n")
        self.await_requests(self.other)
        process.kill()
        until(lambda: not self.other.connections)
