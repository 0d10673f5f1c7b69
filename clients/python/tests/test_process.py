"""What exits and forks do to a candidate. with_servers.py has the real servers."""

import signal
import subprocess
import sys

from .test_ringdaemon import PATIENCE, PROJECT, HttpCase

PRELUDE = """
import multiprocessing, os, signal, sys, threading, time, ringdaemon
begun = threading.Event()

def bill(term):
    begun.set()
    term.wait(600)
    time.sleep(0.2)
    print("finished", flush=True)

def start(function=bill, **options):
    leader = ringdaemon.Leader("billing", function, **options)
    begun.wait(60)
    return leader

def in_child(function):
    child = multiprocessing.get_context("fork").Process(target=function)
    child.start()
    child.join()
"""


class Programs(HttpCase):
    def setUp(self) -> None:
        super().setUp()
        self.daemon.hold = {"leader": 7}

    def run_program(self, text: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-B", "-W", "ignore::DeprecationWarning", "-c", PRELUDE + text]
        return subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, timeout=PATIENCE, check=False)

    def test_an_exit_lets_the_task_finish_and_leaves(self) -> None:
        for text, code in (
            ("start()", 0),
            ("start(); sys.exit(3)", 3),
            ("start(); os.kill(os.getpid(), signal.SIGTERM); time.sleep(60)", -signal.SIGTERM),
            ("in_child(start)", 0),
            ("start(); os.fork() and os.wait()", 0),  # the child's exit leaves nothing
            ("threading.Thread(target=ringdaemon.lead, args=('billing', bill)).start(); begun.wait(60); raise KeyboardInterrupt", -signal.SIGINT),
        ):
            with self.subTest(text):
                self.daemon.requests.clear()
                done = self.run_program(text)
                self.assertEqual((done.returncode, done.stdout, len(self.daemon.sent("DELETE"))), (code, "finished\n", 1), done.stderr)

    def test_an_exit_cuts_off_a_task_that_ignores_its_stop_and_says_so(self) -> None:
        done = self.run_program("start(lambda term: (begun.set(), time.sleep(600)), stop_time=0)")
        self.assertIn("is cut off", done.stderr)
        self.assertEqual(self.daemon.sent("DELETE"), [])

    def test_the_handler_of_the_program_stays(self) -> None:
        done = self.run_program("signal.signal(signal.SIGTERM, print); start(); print(signal.getsignal(signal.SIGTERM) is print, flush=True)")
        self.assertEqual(done.stdout, "True\nfinished\n")

    def test_a_child_learns_why_it_does_not_lead_and_the_parent_goes_on(self) -> None:
        ask = "in_child(lambda: print(leader.held(), leader.held(), leader.problem)); print(leader.held(), flush=True)"
        for text in "leader = start()", "leader = ringdaemon.Leader('billing', stop_time=0)\nwhile not leader.held(): time.sleep(0.01)":
            with self.subTest(text):
                done = self.run_program(f"{text}\n{ask}")
                self.assertRegex(done.stdout, "^False False .* join election billing after the fork\nTrue\n")
                self.assertEqual(done.stderr.count("after the fork"), 1)

    def test_the_end_of_a_child_is_not_the_end_of_a_run_of_once(self) -> None:
        self.run_program("ringdaemon.once('report', lambda: os.wait() if os.fork() else sys.exit(), 60)")
        self.assertEqual([one.path.split("&")[1] for one in self.daemon.requests if "/end?" in one.path], ["exit_code=0"])

    def test_calls_of_once_name_their_process_and_a_child_is_another(self) -> None:
        self.run_program("call = lambda: ringdaemon.once('report', int, 60); call(); call(); in_child(call)")
        first, second, child = (one.path.partition("&process=")[2].partition("&")[0] for one in self.daemon.requests if "/begin?" in one.path)
        self.assertEqual(first, second)
        self.assertNotEqual(first, child)
