"""Tests of the modules in this folder."""

import math
import unittest

from grants import Grant, overlaps, two_at_once, violations
from waiting import until

FIRST = Grant("door", 5, "a", 10, 20)


class NeverTwo(unittest.TestCase):
    def test_pairs(self) -> None:
        for case, other, expected in [
            ("begins as the first ends", Grant("door", 6, "b", 20), False),
            ("begins too early", Grant("door", 6, "b", 19.9), True),
            ("other work", Grant("yard", 6, "b", 15), False),
            ("the same grant, seen again", Grant("door", 5, "a", 15, 15), False),
            ("the same holder with another epoch", Grant("door", 6, "a", 15), True),
            ("another holder with the same epoch", Grant("door", 5, "b", 15), True),
            ("asked and answered during the first", Grant("door", 4, "b", 16, 15), True),
            ("a late answer to an earlier request", Grant("door", 4, "b", 16, 9), False),
        ]:
            with self.subTest(case):
                self.assertEqual((two_at_once(FIRST, other), two_at_once(other, FIRST)), (expected, expected))

    def test_a_holder_that_never_stops_overlaps_all_later_ones(self) -> None:
        stuck, last = Grant("door", 1, "c", 0, math.inf), Grant("door", 6, "b", 30)
        self.assertEqual(overlaps([stuck, FIRST, last]), [(stuck, FIRST), (stuck, last)])
        self.assertEqual(len(violations([stuck, FIRST, last])), 2)

    def test_the_epochs_of_each_work_must_grow(self) -> None:
        for epoch, count in [(4, 1), (5, 1), (6, 0)]:
            with self.subTest(epoch):
                self.assertEqual(len(violations([Grant("door", epoch, "a", 30), Grant("yard", 1, "a", 25), FIRST])), count)


class Waiting(unittest.TestCase):
    def test_it_asks_until_the_condition_holds(self) -> None:
        answers = [False, False, True, False]
        until("ready", lambda: answers.pop(0), pause=0)
        self.assertEqual(answers, [False])

    def test_a_timeout_names_the_condition(self) -> None:
        with self.assertRaisesRegex(TimeoutError, "not within 0 s: ready"):
            until("ready", lambda: False, limit=0, pause=0)


if __name__ == "__main__":
    unittest.main()
