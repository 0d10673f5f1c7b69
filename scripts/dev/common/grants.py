"""The rule "never two": an item, a lead or a job has one holder at a time, and each holder has a higher epoch than the one before."""

import math
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import combinations, pairwise


@dataclass
class Grant:
    """The holder had begun the work "name" by "start", and didn't end it before "stop". All times are of one clock.

    If it was seen only once, between a request and its answer, "start" is the time of the answer, and so is later than "stop".
    """

    name: str
    epoch: int
    holder: str
    start: float
    stop: float = math.inf


def two_at_once(a: Grant, b: Grant) -> bool:
    """Whether these are different grants of one work, and neither can have ended before the other began."""
    return a.name == b.name and (a.holder, a.epoch) != (b.holder, b.epoch) and a.start < b.stop and b.start < a.stop


def overlaps(grants: Iterable[Grant]) -> list[tuple[Grant, Grant]]:
    return [pair for pair in combinations(grants, 2) if two_at_once(*pair)]


def moves(grants: Iterable[Grant]) -> list[tuple[Grant, Grant]]:
    """Each grant with the next one of the same work."""
    return [(a, b) for a, b in pairwise(sorted(grants, key=lambda it: (it.name, it.start))) if a.name == b.name]


def violations(grants: list[Grant]) -> list[str]:
    stale = [f"the epoch doesn't grow from {a} to {b}" for a, b in moves(grants) if a.epoch >= b.epoch]
    return [f"two at once: {a} and {b}" for a, b in overlaps(grants)] + stale
