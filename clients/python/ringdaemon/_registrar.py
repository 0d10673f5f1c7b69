"""The requests that create, renew and remove a registration."""

import contextlib
import json
import os
import time
import urllib.parse
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, Protocol

from ._calls import _Function
from ._connection import _Connection, _ring_path
from ._daemon import _Daemon
from ._pool_link import _HttpPoolLink, _PoolLink

_STATES = ("JOINING", "ACTIVE", "LEAVING")  # of a registration, which only moves forward


class _Confirmation(NamedTuple):
    """A daemon's answer to a registration."""

    state: str
    registered_at: str
    sent: float  # when the request was sent
    valid_until: float
    incarnation: str = ""  # of the instance; empty in a FakeRing


class _Registrar(Protocol):
    """Where one process is registered: at a daemon, or in a FakeRing. Failures are raised as _RequestError."""

    def keep(self, start_renewing: Callable[[_HttpRegistrar], None], end: Callable[[str], object]) -> None:
        """Comes first. A daemon needs renewals, and answers them if the registration is lost. A FakeRing calls end() instead."""

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        """Sends the registration, and is answered at once."""

    def delete(self, timeout: float) -> None:
        """Removes the registration."""

    def stop_renewing(self) -> None:
        """Ends the renewal that is waiting."""

    def candidate_link(self, id: str, fields: Mapping[str, Any], function: _Function, serves_until: Callable[[], float]) -> _PoolLink:
        """For a candidate of this instance in the election of its ring's leader. See _HttpPoolLink for serves_until."""


class _HttpRegistrar:
    """The requests about one registration."""

    def __init__(self, daemon: _Daemon, ring: str, id: str, fields: Mapping[str, Any], shared: bool):
        self.incarnation = os.urandom(12).hex()  # a shared process adopts that of its instance
        self._process = os.urandom(12).hex() if shared else None
        self._daemon = daemon
        self._ring = ring
        self._id = id
        self._path = f"{_ring_path(ring)}/registrations/{urllib.parse.quote(id, safe='')}"
        self._fields = fields
        self.renewals = _Connection(daemon)

    def keep(self, start_renewing: Callable[[_HttpRegistrar], None], end: Callable[[str], object]) -> None:
        start_renewing(self)

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            return self._put(connection, "", state, registered_at, timeout)

    def renew(self, state: str, registered_at: str, handover: str) -> _Confirmation:
        """Waits at the daemon, which takes a connection that breaks meanwhile for the death of this process."""
        return self._put(self.renewals, "?wait=3s&handover=" + handover, state, registered_at, timeout=6)

    def _put(self, connection: _Connection, query: str, state: str, registered_at: str, timeout: float) -> _Confirmation:
        fields = {**self._fields, "incarnation": self.incarnation, "process": self._process, "state": state, "registeredAt": registered_at or None}
        body = json.dumps({name: value for name, value in fields.items() if value is not None}).encode()
        sent = time.monotonic()
        response = connection.request("PUT", self._path + query, timeout, body)
        with connection.failing_as_request():
            answer = json.loads(response.read(100_000))
            if answer["state"] not in _STATES:
                raise ValueError(f"the registration has the state {answer['state']}, which this client doesn't know: upgrade it")
            if self._process:
                self.incarnation = answer["incarnation"]
            return _Confirmation(answer["state"], answer["registeredAt"], sent, sent + answer["validMillis"] / 1000, self.incarnation)

    def delete(self, timeout: float) -> None:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            process = f"&process={self._process}" if self._process else ""
            connection.request("DELETE", f"{self._path}?incarnation={self.incarnation}{process}", timeout)

    def stop_renewing(self) -> None:
        self.renewals.abort()

    def candidate_link(self, id: str, fields: Mapping[str, Any], function: _Function, serves_until: Callable[[], float]) -> _PoolLink:
        return _HttpPoolLink(self._daemon, "elections", self._ring, id, {**fields, "instance": self._id}, serves_until=serves_until)
