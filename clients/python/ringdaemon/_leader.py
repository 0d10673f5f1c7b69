"""Elects one process as the leader, and finds it. An election is a pool with one item."""

from __future__ import annotations

import contextlib
import json
import math
import time
from collections.abc import Callable
from typing import NamedTuple

from ._calls import _Function
from ._checks import _check_function, _check_name
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._errors import PoolError, _logger
from ._item import Item, Term
from ._loops import _running_loop
from ._pool_link import _POOL_TIMEOUT, _api_path, _explained, _HttpPoolLink, _PoolLink
from ._signals import _noting_signals
from ._worker import Worker, _check_may_run_blocking, _worker_fields, _worker_id


class Leader(Worker):
    """This process as a candidate of an election, in the background. It takes the arguments of lead(), and is otherwise a Worker.

    Without a function, ask held() before each step of the leader's work. The process then keeps the lead for stop_time after
    held() has turned false, so that the last step can end.
    """

    _kind = "election"
    _verb = "take part"
    _attempts = 1

    def __init__(
        self,
        election: str,
        function: Callable[[Term], object] | None = None,
        *,
        id: str | None = None,
        port: int | None = None,
        address: str | None = None,
        lease: float = 15.0,
        stop_time: float | None = None,
        quick_failover: bool | None = None,
        url: str | None = None,
        token: str = "",
        ca_file: str | None = None,
        _blocking: bool = False,
    ):
        _check_name("election", election)
        id = _worker_id(id)
        stop_time, proof = _stop_time_and_proof(stop_time, quick_failover)
        link = _HttpPoolLink(_Daemon(url, token, ca_file), "elections", election, id, _worker_fields(port, address, lease, stop_time))
        self._set_up_candidate(election, function, id, link, stop_time, proof, _blocking)
        self._start()

    def _set_up_candidate(
        self, election: str, function: Callable[[Term], object] | None, id: str, link: _PoolLink, stop_time: float, proof: str, blocking: bool
    ) -> None:
        if function is not None:
            _check_function("function", function)
        self.id = id
        self._has_function = function is not None
        self._stop_time = stop_time
        self._term: Term | None = None  # the latest
        self._before_asking: Callable[[], None] | None = None  # set for the candidate of a shared registration
        called = _Function(self._keep_lead if function is None else function, None if blocking else _running_loop())
        self._set_up(election, called, link, stop_time, proof, blocking)

    def __enter__(self) -> Leader:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    async def __aenter__(self) -> Leader:  # noqa: PYI034
        return self

    def held(self) -> bool:
        """Whether this process leads now."""
        if self._before_asking:
            self._before_asking()
        term = self._term
        return term is not None and term.held()

    @property
    def epoch(self) -> int:
        """That of this candidate's latest term, or 0 before its first. Give it to your storage, so that it can refuse a former leader."""
        return self._term.epoch if self._term else 0

    def _keep_lead(self, term: Term) -> None:
        while term.wait(math.inf):
            pass
        time.sleep(self._stop_time)

    def _new_item(self, name: str, epoch: int) -> Item:
        rules = self._rules
        self._term = Term(self._name, epoch, lambda: rules.lease_end)
        return self._term

    def _warn_overdue(self, name: str) -> None:
        if self._has_function:
            _logger.warning("In %s, the function has outlasted stop_time, which delays the next leader. Check held() more often", self._title)

    def _set_available(self, available: bool) -> None:
        """While it isn't available, it stays in the election but doesn't get the lead."""
        with self._changed:
            self._rules.set_available(available)
            self._advance()


def _stop_time_and_proof(stop_time: float | None, quick_failover: bool | None) -> tuple[float, str]:
    """Fills in a candidate's defaults. A given stop time suggests work that goes on outside this process."""
    by_default = "configured" if quick_failover is None and stop_time is None else ""
    return 2.0 if stop_time is None else stop_time, "always" if quick_failover else by_default


def lead(
    election: str,
    function: Callable[[Term], object],
    *,
    id: str | None = None,
    port: int | None = None,
    address: str | None = None,
    lease: float = 15.0,
    stop_time: float | None = None,
    quick_failover: bool | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> None:
    """Takes part in an election, which its first candidate creates. Calls function(term) each time this process becomes the leader.

    The function works while term.held(); then an async one is cancelled. If it returns earlier or raises, another candidate leads.
    In the main thread, SIGTERM and Ctrl-C make lead() give up the lead and return. The options are those of work().
    stop_time is 2 s by default. quick_failover is by default as the daemon is configured, but off if stop_time is given.

    It keeps trying while the daemon is away, and raises PoolError if the daemon refuses the candidate.
    """
    _check_function("function", function)
    _check_may_run_blocking(function, "Leader")
    with _noting_signals() as signalled:
        Leader(
            election,
            function,
            id=id,
            port=port,
            address=address,
            lease=lease,
            stop_time=stop_time,
            quick_failover=quick_failover,
            url=url,
            token=token,
            ca_file=ca_file,
            _blocking=True,
        )._run_until(signalled)


class Elected(NamedTuple):
    """The candidate that leads."""

    id: str
    host: str
    address: str  # empty if the candidate has none
    epoch: int


def find_leader(election: str, *, url: str | None = None, token: str = "", ca_file: str | None = None) -> Elected | None:
    """Asks the daemon who leads. Returns None while nobody does. The answer is a hint, which may be out of date. Raises PoolError."""
    _check_name("election", election)
    try:
        with contextlib.closing(_Connection(_Daemon(url, token, ca_file))) as connection:
            response = connection.request("GET", _api_path("elections", election), _POOL_TIMEOUT)
            with connection.failing_as_request():
                leader = json.loads(response.read(1_000_000))["leader"]
                return Elected(leader["id"], leader["host"] or "", leader["address"] or "", leader["epoch"]) if leader else None
    except _RequestError as error:
        if error.problem_type == "/problems/unknown-election":
            return None
        raise PoolError(f"can't find the leader of election {election}: {_explained(error, 'elections')}") from None
