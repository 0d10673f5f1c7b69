"""The requests of a pool's worker, and of an election's candidate."""

from __future__ import annotations

import contextlib
import json
import urllib.parse
from collections.abc import Mapping
from typing import Any, Protocol

from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._proof import _ProofConnection
from ._worker_rules import _PoolAnswer, _PoolRequest

_MAX_POOL_ANSWER = 16 << 20  # bytes
_POOL_TIMEOUT = 8  # seconds; without a leader, a daemon answers after about 4
_LIST_TIMEOUT = 60  # seconds; the voters store a list of up to 4 MiB before the daemon answers


class _PoolLink(Protocol):
    """Where a worker asks for items: at a daemon, or in a FakeRing. Failures are raised as _RequestError."""

    def prepare(self) -> None:
        """Comes before each ask(). From then on, abort() ends that request."""

    def ask(self, request: _PoolRequest, proof: _ProofConnection) -> _PoolAnswer:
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
        self._known = _PoolAnswer(0, 0, {}, {})  # the last answer that listed the items
        self._digest = ""  # of that answer; empty if the daemon is older

    def prepare(self) -> None:
        if self._connection.aborted:
            self._connection.close()
            self._connection = _Connection(self._daemon)

    def ask(self, request: _PoolRequest, proof: _ProofConnection) -> _PoolAnswer:
        query = {"wait": "3s" if request.waits else "0s", "known": self._digest, "proof": proof.mode, "proofKey": proof.key}
        path = self._path + "?" + urllib.parse.urlencode({name: value for name, value in query.items() if value})
        try:
            if self._new_pool:
                self._post(self._pool_path, self._new_pool, _LIST_TIMEOUT)
                self._new_pool = None
            text = self._post(path, {**self._fields, **request.fields}, _POOL_TIMEOUT)
        except _RequestError as error:
            if error.status == 403:  # the connection does this only after a 401
                with contextlib.suppress(OSError, ValueError):  # the 403 is reported
                    self._daemon.token = self._daemon.read_token()
            raise _explained(error, "items=" if self._new_pool else self._kind) from None
        with self._connection.failing_as_request():
            answer = json.loads(text)
            version, lease = int(answer["version"]), answer["leaseMillis"] / 1000
            proof.offered(answer.get("proofSocket") or "")
            if not answer.get("unchanged"):
                hold, release, data = (dict(answer.get(name) or {}) for name in ("hold", "release", "data"))
                self._known, self._digest = _PoolAnswer(version, lease, hold, release, data), answer.get("digest") or ""
            elif not self._digest:
                raise ValueError("the answer lacks the items")
        return self._known._replace(version=version, lease=lease, obstacle=answer.get("obstacle") or "")

    def _post(self, path: str, body: Mapping[str, Any], timeout: float) -> bytes:
        response = self._connection.request("POST", path, timeout, _json_body(body))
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


def _json_body(fields: Mapping[str, object]) -> bytes:
    """In UTF-8, because escapes would make a list up to three times as large. Only a lone surrogate is escaped."""
    return json.dumps(fields, ensure_ascii=False).encode(errors="backslashreplace")


def _api_path(*segments: str) -> str:
    return "/api/v1/" + "/".join(urllib.parse.quote(one, safe="") for one in segments)


def _explained(error: _RequestError, feature: str) -> _RequestError:
    """Adds the next step if the daemon doesn't know the route."""
    if error.status in (404, 405) and error.problem_type not in ("/problems/unknown-pool", "/problems/unknown-item", "/problems/unknown-election"):
        return _RequestError(f"{error} (the daemon is too old for {feature}: upgrade it)", error.status, error.problem)
    return error
