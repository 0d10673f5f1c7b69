"""The requests of a pool's worker, and of an election's candidate."""

from __future__ import annotations

import contextlib
import json
import urllib.parse
from collections.abc import Mapping
from typing import Any, NamedTuple, Protocol

from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._worker_rules import _PoolRequest

_MAX_POOL_ANSWER = 1 << 20  # bytes
_POOL_TIMEOUT = 8  # seconds; without a leader, a daemon answers after about 4


class _PoolAnswer(NamedTuple):
    version: int
    lease: float
    hold: Mapping[str, int]
    release: Mapping[str, int]


class _PoolLink(Protocol):
    """Where a worker asks for items: at a daemon, or in a FakeRing. Failures are raised as _RequestError."""

    def prepare(self) -> None:
        """Comes before each ask(). From then on, abort() ends that request."""

    def ask(self, request: _PoolRequest) -> _PoolAnswer:
        """Renews the lease."""

    def abort(self) -> None:
        """Ends the request that is under way. Any thread may call it."""

    def delete(self, incarnation: str) -> None:
        """Tells the leader that all work has ended."""

    def close(self) -> None:
        """No request follows."""


class _HttpPoolLink:
    """The requests about one worker. kind is "pools" or "elections". With new_pool, it first creates the pool if there is none."""

    def __init__(self, daemon: _Daemon, kind: str, name: str, id: str, fields: Mapping[str, Any], new_pool: Mapping[str, Any] | None = None):
        self._daemon = daemon
        self._kind = kind
        self._pool_path = _api_path(kind, name)
        self._path = _api_path(kind, name, "workers" if kind == "pools" else "candidates", id)
        self._fields = {field: value for field, value in fields.items() if value is not None}
        self._new_pool = new_pool  # None once it exists, so that a pool which an operator deletes stays deleted
        self._connection = _Connection(daemon)

    def prepare(self) -> None:
        if self._connection._aborted:
            self._connection.close()
            self._connection = _Connection(self._daemon)

    def ask(self, request: _PoolRequest) -> _PoolAnswer:
        try:
            if self._new_pool:
                self._post(self._pool_path, self._new_pool)
                self._new_pool = None
            text = self._post(f"{self._path}?wait={3 if request.waits else 0}s", {**self._fields, **request.fields})
        except _RequestError as error:
            if error.status == 403:  # the connection does this only after a 401
                with contextlib.suppress(OSError, ValueError):  # the 403 is reported
                    self._daemon.token = self._daemon.read_token()
            raise _explained(error, "items=" if self._new_pool else self._kind) from None
        with self._connection.failing_as_request():
            answer = json.loads(text)
            return _PoolAnswer(int(answer["version"]), answer["leaseMillis"] / 1000, dict(answer.get("hold") or {}), dict(answer.get("release") or {}))

    def _post(self, path: str, body: Mapping[str, Any]) -> bytes:
        response = self._connection.request("POST", path, _POOL_TIMEOUT, json.dumps(body).encode())
        with self._connection.failing_as_request():
            text = response.read(_MAX_POOL_ANSWER)
        if not response.isclosed():  # the rest of the answer would be in the way of the next one
            self._connection.close()
        return text

    def abort(self) -> None:
        self._connection.abort()

    def delete(self, incarnation: str) -> None:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            connection.request("DELETE", f"{self._path}?incarnation={incarnation}", _POOL_TIMEOUT)

    def close(self) -> None:
        self._connection.close()


def _api_path(*segments: str) -> str:
    return "/api/v1/" + "/".join(urllib.parse.quote(one, safe="") for one in segments)


def _explained(error: _RequestError, feature: str) -> _RequestError:
    """Adds the next step if the daemon doesn't know the route."""
    if error.status in (404, 405) and error.problem_type not in ("/problems/unknown-pool", "/problems/unknown-item", "/problems/unknown-election"):
        return _RequestError(f"{error} (the daemon is too old for {feature}: upgrade it)", error.status, error.problem)
    return error
