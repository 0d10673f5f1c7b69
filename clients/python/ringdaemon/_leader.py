"""Elects one process as the leader, and finds it. An election is a pool with one item."""

import contextlib
import json
import math
import time
from collections.abc import Callable
from typing import Any, NamedTuple, Self

from ._calls import _Function
from ._checks import _check_function, _check_listener, _check_name
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._errors import PoolError, _logger
from ._item import Term, _Grant
from ._loops import _running_loop
from ._participant import _Participant
from ._pool_link import _POOL_TIMEOUT, _api_path, _HttpPoolLink, _PoolLink
from ._worker import Worker, _check_may_run_blocking, _run_until_stopped, _worker_fields, _worker_ids
from ._worker_loop import _Stopping, _WorkerLoop


class Leader(Worker):
    """This process as a candidate of an election, in the background. It takes the arguments of lead(), and is otherwise a Worker.

    Without a function, ask held() before each step of the leader's work. The process then keeps the lead for stop_time after
    held() has turned false, so that the last step can end.
    """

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
        quick_failover: bool = False,
        url: str | None = None,
        token: str = "",
        ca_file: str | None = None,
        _blocking: bool = False,
        _participant: _Participant | None = None,
    ):
        if _participant:  # of a registration
            self._participant = _participant
            return
        _check_name("election", election)
        new_id = _worker_ids(id)
        stopping = _Stopping(stop_time, quick_failover)
        daemon, fields = _Daemon(url, token, ca_file), _worker_fields(port, address, lease, stopping.time)
        _check_listener("function", function)
        self._participant = _candidate(election, function, new_id, lambda id, _: _HttpPoolLink(daemon, "elections", election, id, fields), stopping, _blocking)
        self._participant.start_alone()

    def __enter__(self) -> Self:
        return self

    async def __aenter__(self) -> Self:
        return self

    def held(self) -> bool:
        """Whether this process leads now."""
        loop = self._participant.ask()
        return loop is not None and loop.latest is not None and loop.latest.held()

    @property
    def epoch(self) -> int:
        """That of this candidate's latest term, or 0 before its first. Give it to your storage, so that it can refuse a former leader."""
        loop = self._participant.loop
        return loop.latest.epoch if loop and loop.latest else 0


class _CandidateLoop(_WorkerLoop):
    _kind = "election"
    _verb = "take part"
    _attempts = 1

    def _new_grant(self, name: str, epoch: int) -> _Grant[Any]:
        rules = self._rules
        return _Grant(Term, self.function, self._name, epoch, lambda: rules.lease_end)

    def _warn_returning(self, name: str) -> None:
        _logger.warning(
            "In %s, the function keeps returning at once. That ends its term, so what it has started runs in several processes. "
            "It must work or wait while term.held(), and stop what it has started before it returns",
            self._title,
        )

    def _warn_overdue(self, name: str) -> None:
        if not isinstance(self.function.function, _KeepLead):
            _logger.warning("In %s, the function has outlasted stop_time, which delays the next leader. Check held() more often", self._title)


class _KeepLead:
    """The function of a candidate that has none."""

    def __init__(self, stop_time: float):
        self._stop_time = stop_time

    def __call__(self, term: Term) -> None:
        while term.wait(math.inf):
            pass
        time.sleep(self._stop_time)


def _candidate(
    election: str,
    function: Callable[[Term], object] | None,
    new_id: Callable[[], str],
    new_link: Callable[[str, _Function], _PoolLink],
    stopping: _Stopping,
    blocking: bool,
) -> _Participant:
    def new_loop(id: str) -> _WorkerLoop:
        called = _Function(_KeepLead(stopping.time) if function is None else function, None if blocking else _running_loop())
        return _CandidateLoop(election, id, called, new_link(id, called), stopping, blocking)

    return _Participant(f"election {election}", new_id, new_loop, has_function=function is not None)


def lead(
    election: str,
    function: Callable[[Term], object],
    *,
    id: str | None = None,
    port: int | None = None,
    address: str | None = None,
    lease: float = 15.0,
    stop_time: float | None = None,
    quick_failover: bool = False,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> None:
    """Takes part in an election, which its first candidate creates. Calls function(term) each time this process becomes the leader.

    The function works while term.held(); then an async one is cancelled. If it returns earlier or raises, another candidate leads.
    In the main thread, SIGTERM and Ctrl-C make lead() give up the lead and return. The options are those of work().
    stop_time is 2 s by default. With quick_failover, the next candidate leads at once if this process dies; the work must not run in a subprocess.

    It keeps trying while the daemon is away, and raises PoolError if the daemon refuses the candidate.
    """
    _check_function("function", function)
    _check_may_run_blocking(function, "Leader")
    _run_until_stopped(
        lambda: Leader(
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
        )
    )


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
        raise PoolError(f"can't find the leader of election {election}: {error}") from None
