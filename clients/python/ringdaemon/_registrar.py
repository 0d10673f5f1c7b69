"""The requests that create, renew and remove a registration."""

from __future__ import annotations

import contextlib
import json
import time
import urllib.parse
from collections.abc import Mapping
from typing import Any, NamedTuple, Protocol

from ._connection import _Connection, _ring_path
from ._daemon import _Daemon

_STATES = ("JOINING", "ACTIVE", "LEAVING")  # of a registration, which only moves forward


class _Confirmation(NamedTuple):
    """A daemon's answer to a registration."""

    state: str
    registered_at: str
    sent: float  # when the request was sent
    valid_until: float


class _Registrar(Protocol):
    """Where one process is registered: at a daemon, or in a FakeRing. Failures are raised as _RequestError."""

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        """Sends the registration, and is answered at once."""

    def delete(self, timeout: float) -> None:
        """Removes the registration."""

    def stop_renewing(self) -> None:
        """Ends the renewal that is waiting."""


class _HttpRegistrar:
    """The requests about one registration."""

    def __init__(self, daemon: _Daemon, ring: str, id: str, fields: Mapping[str, Any]):
        self._daemon = daemon
        self._path = f"{_ring_path(ring)}/registrations/{urllib.parse.quote(id, safe='')}"
        self._fields = fields
        self.renewals = _Connection(daemon)

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            return self._put(connection, "", state, registered_at, timeout)

    def renew(self, state: str, registered_at: str, handover: str) -> _Confirmation:
        """Waits at the daemon, which takes a connection that breaks meanwhile for the death of this process."""
        return self._put(self.renewals, "?wait=3s&handover=" + handover, state, registered_at, timeout=6)

    def _put(self, connection: _Connection, query: str, state: str, registered_at: str, timeout: float) -> _Confirmation:
        fields = {**self._fields, "state": state, "registeredAt": registered_at or None}
        body = json.dumps({name: value for name, value in fields.items() if value is not None}).encode()
        sent = time.monotonic()
        response = connection.request("PUT", self._path + query, timeout, body)
        with connection.failing_as_request():
            answer = json.loads(response.read(100_000))
            if answer["state"] not in _STATES:
                raise ValueError(f"the registration has the state {answer['state']}, which this client doesn't know: upgrade it")
            return _Confirmation(answer["state"], answer["registeredAt"], sent, sent + answer["validMillis"] / 1000)

    def delete(self, timeout: float) -> None:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            connection.request("DELETE", f"{self._path}?incarnation={self._fields['incarnation']}", timeout)

    def stop_renewing(self) -> None:
        self.renewals.abort()
