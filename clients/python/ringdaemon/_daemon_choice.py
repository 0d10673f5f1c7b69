"""The rule for which daemon a worker asks, without sockets or a clock."""

import math
from collections.abc import Sequence
from typing import NamedTuple

_MAX_HOLD = 2.0  # seconds for which a daemon holds a request that waits
_RETURN_PAUSE = 5.0  # seconds between attempts to return to the own daemon
_MAX_LATE = 14
_OVERDUE = 1.0  # seconds
_MAX_OVERDUE = 8.0
_SHORT_LEASE = 10.0  # seconds; with a lease below it, an attempt may only take a share of what is left


class _Attempt(NamedTuple):
    """Where a request goes, and how."""

    fallback: str  # a URL; empty for the own daemon
    waits: bool
    overdue_after: float | None  # the seconds within which the answer must begin; None if there is nobody else to ask
    is_return: bool = False  # it tries the own daemon while a fallback answers, so a miss is no problem


class _DaemonChoice:
    """Chooses between a worker's own daemon and the fallbacks that it has named (docs/pool-protocol.md).

    After misses the order is: own, fallback, fallback, own, and so on. While a fallback answers, the worker stays with it, and tries
    its own daemon every few seconds. An attempt that the worker itself aborts has no result.
    """

    def __init__(self) -> None:
        self.fallbacks: Sequence[str] = ()
        self.is_away = False  # whether the last answer came from a fallback
        self._next_fallback = 0  # modulo their number
        self._misses = 0  # attempts in a row without an answer
        self._late = 0  # grows with each overdue attempt and shrinks with each answer, so that a slow cluster still gets through
        self._return_at = -math.inf
        self._short_lease_end = -math.inf  # unless the last lease was short

    def attempt(self, waits: bool, now: float) -> _Attempt:
        if not self.fallbacks:
            return _Attempt("", waits, None)
        stays = self.is_away and not self._misses
        is_return = stays and now >= self._return_at
        own = self._misses % 3 == 0 and (is_return or not stays)
        if own:
            self._return_at = now + _RETURN_PAUSE
        waits = waits and not self._misses and not is_return
        overdue_after = min(_MAX_OVERDUE, (_MAX_HOLD if waits else 0) + _OVERDUE + 0.5 * self._late)
        if (left := self._short_lease_end - now) > 0:  # one silent daemon must not use up the lease
            overdue_after = min(overdue_after, max(1.2, left / 3) if waits else max(0.4, left / 5))
        return _Attempt("" if own else self.fallbacks[self._next_fallback % len(self.fallbacks)], waits, overdue_after, is_return)

    def leased(self, sent: float, length: float) -> None:
        """Any daemon has granted a lease, to a request that was sent at that time."""
        self._short_lease_end = sent + length if length < _SHORT_LEASE else -math.inf

    def answered(self, attempt: _Attempt) -> None:
        self.is_away, self._misses, self._late = bool(attempt.fallback), 0, max(0, self._late - 1)

    def missed(self, attempt: _Attempt, overdue: bool, now: float) -> None:
        self._misses += 1
        if overdue:
            self._late = min(_MAX_LATE, self._late + 1)
        if attempt.fallback:
            self._next_fallback += 1
        else:  # counted from its end, or attempts that take longer than the pause would crowd out the renewals
            self._return_at = now + _RETURN_PAUSE
