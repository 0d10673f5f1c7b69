"""The referee must see each kind of broken promise, and excuse only what the manual does."""

import unittest
from pathlib import Path

from referee_alarms import BY_EVENT, Circumstances, explains_crashing, wrong_alarms
from referee_errors import (
    OLDER_RELEASE,
    THIS_BUILD,
    passing_refusal,
    unexpected_exceptions,
)
from referee_rules import Line, Rules, Work


class RulesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.rules = Rules()
        self.rules.expect("billing", Work(), 0)

    def write(self, at: float, event: str, epoch: int, pid: int, work: str = "billing", asked: float = 0) -> None:
        self.rules.read(Line(at, event, work, epoch, f"h{pid}", pid, asked))

    def assert_violated(self, words: str) -> None:
        self.assertEqual(len(self.rules.violations), 1, self.rules.violations)
        self.assertIn(words, self.rules.violations[0])

    def test_a_successor_follows_an_end_or_a_death(self) -> None:
        self.write(1, "begin", 1, pid=1)
        self.write(2, "end", 1, pid=1)
        self.write(3, "begin", 2, pid=2)
        self.write(4, "begin", 3, pid=3)
        self.assertEqual(self.rules.violations, [])

    def test_two_tasks_meet(self) -> None:
        self.write(1, "begin", 1, pid=1)
        self.write(2, "meet", 2, pid=2)
        self.assert_violated("has the file lock")

    def test_a_frozen_task_may_be_met_after_its_lease_but_must_then_stop(self) -> None:
        self.write(1, "begin", 1, pid=1)
        self.rules.frozen([1], 2)
        self.write(19, "meet", 2, pid=2)
        self.rules.thawed(30)
        self.write(30.1, "step", 1, pid=1)
        self.assertEqual((self.rules.violations, self.rules.excused_meetings), ([], 1))
        self.write(36, "step", 1, pid=1)
        self.assert_violated("goes on after")

    def test_a_frozen_task_is_met_during_its_lease(self) -> None:
        self.write(1, "begin", 1, pid=1)
        self.rules.frozen([1], 2)
        self.write(4, "meet", 2, pid=2)
        self.assert_violated("has the file lock")

    def test_two_have_one_epoch(self) -> None:
        self.write(1, "begin", 5, pid=1)
        self.write(2, "begin", 5, pid=2)
        self.assert_violated("begins after")

    def test_an_epoch_goes_back(self) -> None:
        self.write(1, "begin", 5, pid=1)
        self.write(2, "begin", 4, pid=1)
        self.assert_violated("begins after")

    def test_only_a_delay_excuses_two_runs_in_a_period(self) -> None:
        self.rules.expect("report", Work(period=12), 0)
        self.write(9, "begin", 0, pid=1, work="report", asked=0)
        self.write(12, "begin", 0, pid=2, work="report", asked=12)
        self.assertEqual(self.rules.violations, [])
        self.write(14, "begin", 0, pid=3, work="report", asked=12)
        self.assert_violated("in the same period")

    def test_a_due_time_runs_once_however_late_unless_a_clock_is_wrong(self) -> None:
        self.rules.expect("report", Work(period=10, has_due_times=True), 0)
        self.write(19, "begin", 1, pid=1, work="report", asked=19)
        self.write(20, "begin", 2, pid=2, work="report", asked=20)
        self.rules.without_due_times.add(50)
        self.write(60, "begin", 3, pid=1, work="report", asked=60)
        self.write(69, "begin", 4, pid=2, work="report", asked=69)
        self.rules.without_due_times.end(70)
        self.write(90, "begin", 5, pid=1, work="report", asked=90)
        self.assertEqual(self.rules.violations, [])
        self.write(99, "begin", 6, pid=2, work="report", asked=99)
        self.assert_violated("a second time")

    def test_each_due_time_needs_a_run_or_a_skip(self) -> None:
        self.rules.expect("report", Work(period=10, has_due_times=True), 0)
        self.write(10, "begin", 1, pid=1, work="report", asked=10)
        self.write(50, "begin", 2, pid=1, work="report", asked=50)
        self.assertEqual(self.rules.unexplained("report"), [20, 30, 40])
        self.rules.shown("report", 30, 40)
        self.assertEqual(self.rules.unexplained("report"), [20])

    def test_work_may_rest_only_while_somebody_is_told(self) -> None:
        self.write(1, "begin", 1, pid=1)
        self.rules.health(False, 100)
        self.rules.health(True, 130)
        self.assertEqual(self.rules.violations, [])
        self.rules.health(True, 135)
        self.assert_violated("has rested")

    def test_no_warning_excuses_a_rest_while_the_store_has_a_majority(self) -> None:
        self.write(1, "begin", 1, pid=1)
        self.rules.steady = {"billing": 10}
        self.write(14, "step", 1, pid=1)
        self.rules.health(False, 18)
        self.assertEqual(self.rules.violations, [])
        self.rules.health(False, 20)
        self.assert_violated("only one member")

    def test_such_a_rest_also_counts_if_it_ends_between_two_rounds_of_answers(self) -> None:
        self.rules.steady = {"billing": 0}
        self.write(1, "begin", 1, pid=1)
        self.write(7, "begin", 2, pid=2)
        self.assert_violated("only one member")

    def split(self) -> None:
        """From 10 to 40, in which both hosts work."""
        self.write(1, "begin", 1, pid=1)
        self.rules.splits.add(10)
        self.write(20, "meet", 7, pid=2)
        self.write(21, "meet", 5, pid=1)
        self.write(22, "step", 7, pid=2)
        self.rules.splits.end(40)
        self.write(50, "step", 5, pid=1)
        self.assertEqual(self.rules.violations, [])

    def test_after_a_split_only_the_highest_epoch_goes_on(self) -> None:
        self.split()
        self.write(60, "step", 7, pid=2)
        self.assertEqual(self.rules.violations, [])
        self.write(60, "step", 5, pid=1)
        self.assert_violated("goes on after")

    def test_after_a_split_no_tasks_meet(self) -> None:
        self.split()
        self.write(60, "meet", 8, pid=1)
        self.assert_violated("has the file lock")

    def test_after_a_split_an_epoch_exceeds_those_of_both_hosts(self) -> None:
        self.split()
        self.write(60, "begin", 6, pid=1)
        self.assert_violated("begins after")

    def test_in_a_split_the_epochs_of_each_host_rise(self) -> None:
        self.split()
        self.write(51, "begin", 6, pid=2)
        self.assert_violated("begins after")

    def test_a_turn_is_repeated_only_in_a_split_or_without_the_jobs(self) -> None:
        self.rules.expect("daily", Work(period=86400), 0)
        self.rules.splits.add(10, 20)
        self.rules.without_jobs.add(100, 120)
        for at in (1, 15, 110):
            self.write(at, "begin", at, pid=at, work="daily", asked=at)
        self.assertEqual(self.rules.violations, [])
        self.write(130, "begin", 130, pid=1, work="daily", asked=130)
        self.assert_violated("in the same period")


class ErrorsTest(unittest.TestCase):
    def test_only_named_refusals_are_repeated(self) -> None:
        self.assertEqual(passing_refusal("pool", "The leader hasn't decided: nobody leads now."), "The leader hasn't decided")
        self.assertTrue(passing_refusal("voters", "Not finished: the list isn't saved yet."))
        self.assertFalse(passing_refusal("pool", "Not finished: the list isn't saved yet."))
        self.assertFalse(passing_refusal("voters", "Refused: that would leave 0 voters."))
        self.assertFalse(passing_refusal("PUT", "status 503: The pools are in another ring."))
        self.assertTrue(passing_refusal("PUT", "status 503: " + repr('This daemon hasn\'t found its cluster. See "status".')))
        self.assertFalse(passing_refusal("voters", "Not finished: Something went wrong. See this daemon's log."))

    def test_only_a_fault_or_an_older_release_excuses_a_stack_trace(self) -> None:
        bug = "2026-01-01T00:00:00.000Z ERROR loop a task failed\njava.lang.IllegalStateException\n\tat A.b(A.java:1)\n"
        full = bug + "Caused by: java.io.IOException: No space left on device\n"
        uncaught = 'Exception in thread "a" java.lang.NullPointerException\n\tat A.b(A.java:1)\n'
        log = OLDER_RELEASE + bug + THIS_BUILD + bug + full + uncaught
        self.assertEqual(list(unexpected_exceptions(log)), [bug, uncaught])


class AlarmsTest(unittest.TestCase):
    IDLE = Circumstances(has_store=False, can_split=False, is_busy=False)

    def test_a_missing_and_a_false_alarm_are_both_wrong(self) -> None:
        self.assertEqual(wrong_alarms("drain", {"host_drained", "no_leader"}, {"no_leader"}, self.IDLE), [])
        self.assertEqual(wrong_alarms("drain", set(), set(), self.IDLE), ["no daemon has reported host_drained"])
        self.assertEqual(wrong_alarms("restart", set(), {"data_set_aside"}, self.IDLE), ["a daemon has reported data_set_aside without a reason"])

    def test_a_busy_machine_excuses_only_what_a_failing_host_does(self) -> None:
        busy = self.IDLE._replace(is_busy=True)
        self.assertTrue(wrong_alarms("deploy", set(), {"no_leader"}, self.IDLE))
        self.assertFalse(wrong_alarms("deploy", set(), {"no_leader"}, busy))
        self.assertTrue(wrong_alarms("deploy", set(), {"disk_failing"}, busy))

    def test_only_three_deaths_in_ten_minutes_explain_crashing(self) -> None:
        self.assertTrue(all(wrong_alarms(event, set(), {"daemon_crashing"}, self.IDLE._replace(is_busy=True)) for event in ("restart", "kill")))
        self.assertEqual([explains_crashing(it, False) for it in ([0, 1], [0, 1, 900], [0, 400, 800, 900])], [False, False, True])

    def test_each_word_is_a_code(self) -> None:
        runbooks = (Path(__file__).parents[3] / "docs/runbooks.md").read_text()
        words = {word for it in BY_EVENT.values() for word in f"{it.must} {it.may}".replace("|", " ").split()}
        self.assertEqual([it for it in words if f"\n### {it}\n" not in runbooks], [])


if __name__ == "__main__":
    unittest.main()
