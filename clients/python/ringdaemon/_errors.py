"""The exceptions that programs catch, and the logger for all other problems."""

import logging
import time

_logger = logging.getLogger("ringdaemon")
_LONG_WAIT = 5  # seconds


class NoOwnersError(Exception):
    """The ring is empty or not known yet, or too few owners of the key are healthy."""


class NotOwnerError(Exception):
    """Raise it in a function of route() or route_all() if the instance has refused the key and done nothing. The call is repeated."""


class RegistrationError(Exception):
    """The daemon has refused a registration or can't be reached, or the registration has ended."""


class PoolError(Exception):
    """The daemon has refused a worker, a candidate, a lookup or a change of items, or one of the last two can't reach it."""


class JobError(Exception):
    """once() can't tell whether to run its function: the daemon has refused the request, or no leader has decided in time."""


def _describe(error: BaseException) -> str:
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__


class _WaitLog:
    """Says that something waits for a daemon: after a few seconds, and then once a minute."""

    def __init__(self, subject: str):
        self._subject = subject
        self._began = time.monotonic()
        self._due = self._began + _LONG_WAIT

    def still_waiting(self, cause: object) -> None:
        now = time.monotonic()
        if now >= self._due:
            self._due = now + 60
            _logger.warning("%s has waited %d s for a daemon, and keeps trying: %s", self._subject, now - self._began, cause)
