"""The requests of a pool's worker, and of an election's candidate."""

import contextlib
import json
import math
import time
import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Protocol

from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._daemon_choice import _MAX_HOLD, _Attempt, _DaemonChoice
from ._errors import _logger
from ._proof import _ProofConnection
from ._worker_rules import _PoolAnswer, _PoolRequest

_MAX_POOL_ANSWER = 16 << 20  # bytes
_POOL_TIMEOUT = 8  # seconds; without a leader, a daemon answers after about 4
_LIST_TIMEOUT = 60  # seconds; the voters store a list of up to 4 MiB before the daemon answers
_MAX_FALLBACKS = 8
_MAX_DELETES = 4  # attempts if there are fallbacks, without overdue ones


class _PoolLink(Protocol):
    """Where a worker asks for items: at a daemon, or in a FakeRing. Failures are raised as _RequestError."""

    def prepare(self, waits: bool) -> None:
        """Comes before each ask(), with that field of its request. From then on, abort() ends that request."""

    def ask(self, request: _PoolRequest, proof: _ProofConnection) -> _PoolAnswer:
        """Renews the lease."""

    def abort(self) -> None:
        """Ends the request that is under way. Any thread may call it."""

    def delete(self, incarnation: str) -> None:
        """Tells the leader that all work has ended."""

    def close(self) -> None:
        """No request follows."""


class _StillAwayError(_RequestError):
    """The own daemon doesn't answer yet, while a fallback does. That is no problem."""


class _HttpPoolLink:
    """The requests about one worker. kind is "pools" or "elections". With new_pool, it first creates the pool if there is none.

    While the worker's own daemon doesn't answer, they go to the fallbacks that it has named. A ring's candidate leads through
    those only until serves_until(), on the monotonic clock.
    """

    def __init__(
        self,
        daemon: _Daemon,
        kind: str,
        name: str,
        id: str,
        fields: Mapping[str, Any],
        new_pool: Mapping[str, Any] | None = None,
        serves_until: Callable[[], float] = lambda: math.inf,
    ):
        self._daemon = daemon
        self._title = f"{id} in {kind[:-1]} {name}"  # for messages
        self._pool_path = _api_path(kind, name)
        self._path = _api_path(kind, name, "workers" if kind == "pools" else "candidates", id)
        self._fields = {field: value for field, value in fields.items() if value is not None}
        self._new_pool = new_pool  # None once it exists, so that a pool which an operator deletes stays deleted
        self._serves_until = serves_until
        self._known = _PoolAnswer(0, 0, {}, {})  # the last answer that listed the items
        self._digest = ""  # of that answer
        self._choice = _DaemonChoice()
        self._attempt = _Attempt("", False, None)  # the latest
        self._host = ""  # what the own daemon calls its host
        self._offer: tuple[list[str], bool] = [], False  # the URLs that it has named, and whether it has used TLS
        self._daemons = {"": daemon}  # by _Attempt.fallback
        self._connections = {"": _Connection(daemon)}  # likewise; at most one is to a fallback
        self._connection = self._connections[""]  # of the latest attempt
        self._own_failure = self._fallback_failure = ""  # the last of each, until that side answers

    def prepare(self, waits: bool) -> None:
        if self._connection.aborted:
            self._disconnect(self._attempt.fallback)
        attempt = self._attempt = self._choice.attempt(waits, time.monotonic())
        if attempt.fallback not in self._connections:
            self._connections[attempt.fallback] = _Connection(self._daemons[attempt.fallback])
        self._connection = self._connections[attempt.fallback]

    def ask(self, request: _PoolRequest, proof: _ProofConnection) -> _PoolAnswer:
        attempt, fields, sent = self._attempt, {**self._fields, **request.fields}, time.monotonic()
        query = {"wait": "3s" if attempt.waits else "0s", "canFallBack": "true", "known": self._digest}
        if attempt.fallback:
            fields["fallback"] = self._host
        else:
            query.update(proof=proof.mode, proofKey=proof.key)
        serves_for = self._serves_until() - time.monotonic() if attempt.fallback or self._choice.is_away else math.inf
        if serves_for <= 0:
            fields["max"] = 0
        elif serves_for < _MAX_HOLD:
            query["wait"] = "0s"
        path = self._path + "?" + urllib.parse.urlencode({name: value for name, value in query.items() if value})
        with self._noting_result():
            if self._new_pool:  # so no fallback is known yet
                self._send("POST", self._pool_path, _json_body(self._new_pool), _LIST_TIMEOUT)
                self._new_pool = None
            text = self._send("POST", path, _json_body(fields), _POOL_TIMEOUT)
            with self._connection.failing_as_request():
                answer = json.loads(text)
                version, lease = int(answer["version"]), answer["leaseMillis"] / 1000
                self._choice.leased(sent, lease)
                if not attempt.fallback:
                    self._learn(answer.get("fallback") or {})
                    proof.offered(answer.get("proofSocket") or "")
                if not answer.get("unchanged"):
                    hold, release, data = (dict(answer.get(name) or {}) for name in ("hold", "release", "data"))
                    self._known, self._digest = _PoolAnswer(version, lease, hold, release, data), answer.get("digest") or ""
                elif not self._digest:
                    raise ValueError("the answer lacks the items")
        known = self._known._replace(version=version, lease=lease, obstacle=answer.get("obstacle") or "")
        if attempt.fallback and time.monotonic() >= self._serves_until():  # a daemon that thaws passes on old requests for the lead
            return known._replace(hold={}, release={**known.release, **known.hold})
        return known

    def _send(self, method: str, path: str, body: bytes | None, timeout: float) -> bytes:
        response = self._connection.request(method, path, timeout, body, within=self._attempt.overdue_after)
        with self._connection.failing_as_request():
            if self._attempt.fallback and response.status != (200 if body else 204):
                raise ValueError(f"no daemon answers with the status {response.status}")
            text = response.read(_MAX_POOL_ANSWER)
        if not response.isclosed():  # the rest of the answer would be in the way of the next one
            self._connection.close()
        return text

    def _learn(self, named: Mapping[str, Any]) -> None:
        """Takes the fallbacks from an answer of the own daemon."""
        offer = named.get("urls", [])[:_MAX_FALLBACKS], self._connection.secured
        self._host = named.get("host", "")
        if offer == self._offer:
            return
        self._offer, self._daemons = offer, {"": self._daemon}
        for url in offer[0]:
            try:
                fallback = self._daemon.fallback(url)
                if self._connection.secured and not fallback.https:
                    raise ValueError(f"{fallback.url} lacks https, which its own daemon has")
                self._daemons[url] = fallback
            except ValueError as error:
                _logger.warning("%s ignores one of pools.fallback_urls: %s", self._title, error)
        self._choice.fallbacks = [url for url in self._daemons if url]

    @contextlib.contextmanager
    def _noting_result(self) -> Iterator[None]:
        """Tells the choice how the attempt has ended. A fallback's failure loses its status, so that it is never a refusal."""
        attempt = self._attempt
        try:
            yield
        except _RequestError as error:
            if error.status == 403:  # the connection does this only after a 401
                with contextlib.suppress(OSError, ValueError):  # the 403 is reported
                    self._daemons[attempt.fallback].token = self._daemon.read_token()
            ended = error.status == 410 and error.problem_type == "/problems/worker-ended"
            if ended or (not attempt.fallback and 0 < error.status < 500):
                self._note_answer()
                raise
            if not self._choice.fallbacks:
                raise
            if self._connection.aborted:
                raise _RequestError(str(error)) from None
            self._note_miss(error)
            kind = _StillAwayError if attempt.is_return else _RequestError
            raise kind("; ".join(filter(None, [self._own_failure, self._fallback_failure]))) from error.__cause__
        self._note_answer()

    def _note_answer(self) -> None:
        fallback = self._attempt.fallback
        if fallback and not self._choice.is_away:
            _logger.warning("%s uses the fallback %s until its own daemon answers: %s", self._title, self._daemons[fallback].url, self._own_failure)
        elif not fallback and self._choice.is_away:
            _logger.info("%s uses its own daemon again", self._title)
        self._choice.answered(self._attempt)
        self._own_failure, self._fallback_failure = self._own_failure if fallback else "", ""
        for other in self._connections.keys() - {fallback}:
            self._disconnect(other)

    def _note_miss(self, error: _RequestError) -> None:
        self._choice.missed(self._attempt, error.is_timeout(), time.monotonic())
        self._disconnect(self._attempt.fallback)  # behind a service, the next connection may reach another daemon
        if self._attempt.fallback:
            self._fallback_failure = f"the fallback {error}"
        else:
            self._own_failure = str(error)

    def _disconnect(self, fallback: str) -> None:
        if fallback in self._connections:
            self._connections.pop(fallback).close()

    def abort(self) -> None:
        self._connection.abort()

    def delete(self, incarnation: str) -> None:
        self._disconnect("")  # the daemon may have closed it, and without fallbacks there is only one attempt
        remaining, deadline = _MAX_DELETES, time.monotonic() + _POOL_TIMEOUT
        while True:
            self.prepare(waits=False)
            query = f"?incarnation={incarnation}" + ("&fallback=true" if self._attempt.fallback else "")
            try:
                with self._noting_result():
                    self._send("DELETE", self._path + query, None, _POOL_TIMEOUT)
                return
            except _RequestError as error:
                remaining -= not error.is_timeout()  # the daemons may be electing their leader
                if error.status or not (self._choice.fallbacks and remaining) or time.monotonic() >= deadline:
                    raise
            time.sleep(0.25)

    def close(self) -> None:
        for fallback in list(self._connections):
            self._disconnect(fallback)


def _json_body(fields: Mapping[str, object]) -> bytes:
    """In UTF-8, because escapes would make a list up to three times as large. Only a lone surrogate is escaped."""
    return json.dumps(fields, ensure_ascii=False).encode(errors="backslashreplace")


def _api_path(*segments: str) -> str:
    return "/api/v1/" + "/".join(urllib.parse.quote(one, safe="") for one in segments)
