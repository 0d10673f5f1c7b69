"""The election of a FakeRing's leader."""

import math
import threading
from collections.abc import Callable

from ._connection import _RequestError
from ._worker_rules import _PoolAnswer, _PoolRequest


class _FakeRingElection:
    """Gives the lead to the first candidate that may have it, and to the next only after a release. The ring's lock guards it."""

    def __init__(self, changed: threading.Condition):
        self.changed = changed
        self.candidates: list[_FakeCandidate] = []
        self.leader: _FakeCandidate | None = None
        self.recalled = False
        self.epoch = 0
        self.version = 1

    def decide(self) -> None:
        if not self.leader:
            self.leader = next((one for one in self.candidates if one.may_lead()), None)
            if self.leader:
                self.recalled, self.epoch, self.version = False, self.epoch + 1, self.version + 1
        elif not self.recalled and not self.leader.may_lead():
            self.recalled, self.version = True, self.version + 1
        self.changed.notify_all()

    def release(self, candidate: _FakeCandidate, stays: bool) -> None:
        """A candidate that stays becomes the last choice."""
        self.candidates.remove(candidate)
        if stays:
            self.candidates.append(candidate)
        if self.leader is candidate:
            self.leader, self.version = None, self.version + 1
        self.decide()

    def busy(self) -> list[str]:
        """Why the lead is still moving."""
        if not self.leader or (not self.recalled and self.leader.seen == self.version):
            return []
        return [f"{self.leader.id}: " + ("the leader's function is still running" if self.recalled else "its term hasn't begun")]


class _FakeCandidate:
    """Answers the requests of a real Leader. Its lease never ends."""

    def __init__(self, election: _FakeRingElection, id: str, may_lead: Callable[[], bool], refusal: str):
        self.id = id
        self.may_lead: Callable[[], bool] = lambda: not refusal and may_lead()
        self.seen = 0
        self._refusal = refusal
        self._election = election
        self._aborted = threading.Event()  # abort() can't take the ring's lock, because its caller has the Leader's
        with election.changed:
            election.candidates.append(self)
            election.decide()

    def prepare(self, waits: bool) -> None:
        self._aborted.clear()

    def ask(self, request: _PoolRequest, proof: object) -> _PoolAnswer:
        if self._refusal:
            raise _RequestError(self._refusal, 400)
        election = self._election
        with election.changed:
            self.seen = request.fields["seen"]
            if election.leader is self and request.fields.get("released") == {"leader": election.epoch}:
                election.release(self, stays=True)
            election.changed.notify_all()
        while request.waits and election.version == self.seen and not self._aborted.wait(0.01):
            pass
        with election.changed:
            granted = {"leader": election.epoch} if election.leader is self else {}
            return _PoolAnswer(election.version, math.inf, *(({}, granted) if election.recalled else (granted, {})))

    def abort(self) -> None:
        self._aborted.set()

    def delete(self, incarnation: str) -> None:
        pass

    def close(self) -> None:
        with self._election.changed:
            self._election.release(self, stays=False)
