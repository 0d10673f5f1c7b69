"""When the connection ends that tells the daemon of a crash."""

import contextlib
import gc
import select
import socket
import subprocess
import sys
import threading
from typing import Any
from unittest import mock

from ringdaemon import Leader, Worker

from .test_ringdaemon import PATIENCE, PROJECT, HttpCase, until, work_while_held

FORKING = """
import os, sys, ringdaemon

def record(item):
    sys.stdin.readline()
    child = os.fork()
    if not child:
        sys.stdin.read()
        os._exit(0)
    print("forked", flush=True)
    item.wait(600)

ringdaemon.work("cameras", record, quick_failover=True)
"""


def is_open(connection: socket.socket) -> bool:
    return not select.select([connection], [], [], 0.1)[0]


class Proof(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        path = str(self.folder / "ring-daemon-a.sock")
        self.listener = self.cleanup.enter_context(socket.socket(socket.AF_UNIX))
        self.listener.bind(path)
        self.listener.listen()
        self.listener.settimeout(PATIENCE)
        self.daemon.hold, self.daemon.more = {"door": 7}, {"proofSocket": path}  # each answer repeats the offer

    def accept(self, letter: str) -> socket.socket:
        """On a slow machine the client may give up, and connect again."""
        while True:
            connection: socket.socket = self.cleanup.enter_context(self.listener.accept()[0])
            connection.settimeout(PATIENCE)
            with contextlib.suppress(OSError):
                connection.sendall(letter.encode() * 32)
            self.await_requests()
            if self.daemon.requests[-1].path.endswith("&proofKey=" + letter * 32):
                return connection

    def await_requests(self) -> None:
        count = len(self.daemon.requests)
        until(lambda: len(self.daemon.requests) > count + 1)

    def forked_worker(self) -> tuple[subprocess.Popen[bytes], socket.socket]:
        worker = self.cleanup.enter_context(subprocess.Popen([sys.executable, "-Wignore", "-c", FORKING], cwd=PROJECT, stdin=-1, stdout=-1, bufsize=0))
        self.cleanup.callback(worker.kill)
        connection = self.accept("a")
        assert worker.stdin and worker.stdout
        worker.stdin.write(b"\n")
        self.assertEqual(worker.stdout.readline(), b"forked\n")
        return worker, connection

    def test_it_connects_again_after_a_restart_and_says_that_it_has_left(self) -> None:
        with Worker("cameras", work_while_held, quick_failover=True):
            self.accept("a").close()
            connection = self.accept("b")
            self.assertTrue(is_open(connection))
        self.assertEqual((connection.recv(2), connection.recv(2)), (b"\0", b""))

    def test_it_stays_open_for_a_call_that_outlives_its_worker(self) -> None:
        hang = threading.Event()
        self.addCleanup(hang.set)
        with mock.patch("ringdaemon._worker_rules._LEAVE_PATIENCE", 0), Worker("cameras", lambda _: hang.wait(), stop_time=0, quick_failover=True):
            connection = self.accept("a")
        gc.collect()
        self.assertTrue(is_open(connection))

    def test_a_fork_keeps_it_open_after_a_crash(self) -> None:
        worker, connection = self.forked_worker()
        worker.kill()
        worker.wait()
        self.assertTrue(is_open(connection))
        assert worker.stdin
        worker.stdin.close()
        self.assertEqual(connection.recv(1), b"")

    def test_no_new_one_is_opened_after_a_fork(self) -> None:
        self.forked_worker()[1].close()
        until(lambda: "proof" not in self.daemon.requests[-1].path)
        self.assertEqual(select.select([self.listener], [], [], 0)[0], [])

    def test_a_candidate_gets_it_only_if_it_asks(self) -> None:
        self.daemon.hold, self.daemon.more = {}, {}
        cases: list[tuple[dict[str, Any], str]] = [
            ({}, ""),
            ({"quick_failover": False}, ""),
            ({"quick_failover": True}, "always"),
            ({"stop_time": 2, "quick_failover": True}, "always"),
        ]
        for number, (options, mode) in enumerate(cases):
            with Leader(f"election-{number}", **options) as candidate:
                until(lambda: not candidate.problem)
            first = next(one.path for one in self.daemon.requests if f"election-{number}" in one.path)
            self.assertEqual(first.partition("&proof=")[2], mode)
