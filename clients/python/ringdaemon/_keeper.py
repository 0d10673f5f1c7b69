"""The rule that keeps an older view in use while daemons restart."""

from collections.abc import Callable

from ._ring import _View

_MAX_KEPT = 30  # seconds with a connection for which an older ring stays in use


class _Usable:
    """A usable view, and when the daemon last confirmed it."""

    def __init__(self, ring: _View, confirmed: float):
        self.ring = ring
        self.confirmed = confirmed
        self.needed = False  # whether a lookup for a quorum had to use it


class _Keeper:
    """Keeps the last usable view while daemons stop and start: docs/clients.md, "While daemons restart"."""

    def __init__(self, is_usable: Callable[[_View], bool]):
        self._is_usable = is_usable
        self._last: _Usable | None = None  # None before the first, and once it is given up
        self._keeping = False  # a later view than the last usable one has arrived
        self._kept = 0.0  # seconds with a connection since that view
        self._heard = 0.0

    def update(self, view: _View, failing: set[str], first: bool, now: float) -> _Usable | None:
        """Takes the daemon's view, which may be the first of a connection. Returns the older view that is kept."""
        if self._is_usable(view):
            self._last, self._keeping, self._kept = _Usable(view, now), False, 0.0
        elif self._last:
            if self._keeping and not first:
                self._kept += now - self._heard
            # After a start, checks fail until their first result.
            self._keeping = self._keeping or first or not failing & self._last.ring.serving
            if not self._keeping or self._kept >= _MAX_KEPT:
                self._last = None
        self._heard = now
        return self._last if self._keeping else None
