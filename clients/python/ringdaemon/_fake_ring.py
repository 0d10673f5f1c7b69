"""A ring without daemons, for unit tests."""

import contextlib
import math
import os
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Self

from ._calls import _Function
from ._checks import _check_labels, _check_listener, _check_name, _check_number, _check_placement
from ._errors import RegistrationError
from ._fake_leader import _FakeCandidate, _FakeRingElection
from ._fake_rules import _announce_fake, _candidate_refusal, _instance_refusal, _ring_refusal
from ._follower import _Follower
from ._handover import Handover, _Listener
from ._loops import _in_thread, _running_loop
from ._pool_link import _PoolLink
from ._registrar import _STATES, _Confirmation, _HttpRegistrar
from ._registration import Registration
from ._ring import Ring
from ._ring_client import RingClient
from ._tokens import _mixed

_TOKENS_PER_WEIGHT = 512


class FakeRing:
    """A ring of applications for unit tests. It needs no daemon or socket, and places keys exactly as daemons do.

        with FakeRing("cache", replicas=2) as ring:
            me = ring.register("a", on_handover=move)
            me.ready()
            ring.add("b")
            ring.settle()      # move has finished its work for b

    All clients have a change when the call that makes it returns. Any thread may use it. Of the registrations that
    have called lead(), the first ACTIVE one leads; settle() waits for that. In a coroutine, use settle_async().
    """

    def __init__(self, name: str = "test", replicas: int = 1, spread: str = "hosts"):
        _check_name("name", name)
        _check_placement(replicas, spread)
        if refusal := _ring_refusal(name):
            raise RegistrationError(f"can't register in ring {name}: {refusal}")
        _announce_fake("FakeRing", "leads, and has a ring of its own")
        self._name = name
        self._replicas = replicas
        self._spread = spread
        self._changed = threading.Condition()  # also the lock of all clients, so that they get each change at once
        self._instances: dict[str, dict[str, Any]] = {}  # as in a daemon's stream, but with all tokens that they claim
        self._registrars: dict[str, _FakeRegistrar] = {}
        self._clients: list[_Follower] = []
        self._listeners: dict[_Follower, _Listener] = {}
        self._election = _FakeRingElection(self._changed)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def add(
        self,
        id: str,
        host: str | None = None,
        address: str | None = None,
        labels: Mapping[str, str] | None = None,
        weight: int = 1,
        state: str = "ACTIVE",
        zone: str | None = None,
    ) -> None:
        """Adds a healthy instance that has no process, or replaces the one with this ID. The default host and address are the ID."""
        instance = self._new_instance(id, host, address, labels, weight, state, zone)
        with self._change():
            self._replace(id, instance)

    def remove(self, id: str) -> None:
        """Removes an instance without a hand-over. If it has registered, that registration is lost."""
        with self._change():
            self._find(id)
            self._replace(id, None)

    def fail(self, id: str) -> None:
        """Makes an instance unhealthy, as after a crash. Its ID is then free for register()."""
        with self._change():
            self._find(id).update(status="failing", reason="the test has called fail()")

    def register(
        self,
        id: str,
        host: str | None = None,
        address: str | None = None,
        labels: Mapping[str, str] | None = None,
        weight: int = 1,
        zone: str | None = None,
        on_handover: Callable[[Handover], object] | None = None,
    ) -> Registration:
        """Like ringdaemon.register, but the listener is called without a delay."""
        _check_listener("on_handover", on_handover)
        instance = self._new_instance(id, host, address, labels, weight, "JOINING", zone)
        with self._change():
            if id in self._instances and self._instances[id]["status"] == "healthy":
                raise RegistrationError(f"can't register {id} in ring {self._name}: a healthy instance has this ID")
            self._replace(id, instance)
            client = self._new_client(None)
            listener = None
            if on_handover:
                listener = self._listeners[client] = _Listener(client, _Function(on_handover, _running_loop()), 0)
            registrar = self._registrars[id] = _FakeRegistrar(instance, self._election, self._change, lambda: self._replace(id, None))
            first = _Confirmation("JOINING", "", 0, math.inf)
            return Registration(client, id, instance["registration"]["incarnation"], registrar, first, 0, listener)

    def client(self, on_change: Callable[[Ring, Ring], object] | None = None) -> RingClient:
        """A client that follows this ring. on_change runs in the thread that changes the ring."""
        with self._changed:
            client = self._new_client(on_change)
            before = client.ring
            client.receive("ring", self._event(), True)
        client.announce(before)
        return RingClient(_follower=client)

    def settle(self, timeout: float = 60.0) -> None:
        """Waits until all listeners have finished the latest view, and the lead has moved. Raises TimeoutError with the cause."""

        def busy() -> list[str]:
            due = (one for one, listener in self._listeners.items() if listener.is_due())
            causes = [f"{one.self_id}: {one.problem or 'the hand-over listener is still running'}" for one in due]
            announcing = any(one.is_announcing() for one in self._clients)
            return causes + ["on_change is still running"] * announcing + self._election.busy()

        deadline = time.monotonic() + timeout
        with self._changed:
            while busy():
                for function in self._functions():
                    function.check_may_block("settle")
                if time.monotonic() >= deadline:
                    raise TimeoutError(f"ring {self._name} hasn't settled after {timeout:g} s: " + "; ".join(busy()))
                self._changed.wait(0.01)

    async def settle_async(self, timeout: float = 60.0) -> None:
        """Like settle(), without blocking the event loop."""
        await _in_thread(lambda: self.settle(timeout))

    def _functions(self) -> Iterator[_Function]:
        """Those that settle() waits for."""
        yield from (one.function for one in self._listeners.values())
        yield from (one.on_change for one in self._clients if one.on_change)
        yield from (one.leader_function for one in self._registrars.values() if one.leader_function)

    def close(self) -> None:
        """Stops the listeners and the leader, and closes all clients, without a hand-over."""
        with self._changed:
            for registrar in self._registrars.values():
                registrar.end(f"the fake ring {self._name} is closed")
            for client in self._clients:
                client.close()

    def _new_instance(
        self, id: str, host: str | None, address: str | None, labels: Mapping[str, str] | None, weight: int, state: str, zone: str | None
    ) -> dict[str, Any]:
        _check_name("id", id)
        _check_number("weight", weight, 32)
        _check_labels(labels)
        if state not in _STATES:
            raise ValueError(f"state must be JOINING, ACTIVE or LEAVING, not {state!r}")
        if refusal := _instance_refusal(id, address, zone, labels or {}):
            raise RegistrationError(f"can't register {id} in ring {self._name}: {refusal}")
        host = host or id
        return {
            "id": id,
            "address": address or host,
            "zone": {"hosts": host, "zones": zone or host, "anywhere": zone}[self._spread],
            "state": state,
            "status": "healthy",
            "tokens": {_mixed(f"{self._name}/{id}/{i}") for i in range(_TOKENS_PER_WEIGHT * weight)},
            "registration": {"incarnation": os.urandom(12).hex(), "host": host, "labels": dict(labels or {})},
        }

    def _new_client(self, on_change: Callable[[Ring, Ring], object] | None) -> _Follower:
        client = _Follower(self._name, [], self._changed, on_change)
        self._clients.append(client)
        return client

    def _find(self, id: str) -> dict[str, Any]:
        if id not in self._instances:
            raise ValueError(f"ring {self._name} has no instance {id!r}")
        return self._instances[id]

    def _replace(self, id: str, instance: dict[str, Any] | None) -> None:
        registrar = self._registrars.pop(id, None)
        if registrar:
            registrar.end(f"the registration of {id} in ring {self._name} is lost: the test has removed or replaced it")
        self._instances.pop(id, None)
        if instance:
            self._instances[id] = instance

    @contextlib.contextmanager
    def _change(self) -> Iterator[None]:
        """Holds the lock during a change, and then gives the new view to all clients."""
        with self._changed:
            yield
            self._election.decide()
            self._clients = [client for client in self._clients if not client.closed]
            self._listeners = {client: listener for client, listener in self._listeners.items() if not client.closed}
            views_before = [(client, client.ring) for client in self._clients]
            event = self._event()
            for client in self._clients:
                client.receive("ring", event, True)
        for client, before in views_before:
            client.announce(before)

    def _event(self) -> dict[str, Any]:
        """The whole ring. A token that is claimed twice belongs to an instance that isn't LEAVING, then to the smaller ID."""
        taken: set[int] = set()
        instances = {}
        for one in sorted(self._instances.values(), key=lambda one: (one["state"] == "LEAVING", one["id"])):
            instances[one["id"]] = {**one, "tokens": sorted(one["tokens"] - taken)}
            taken |= one["tokens"]
        return {
            "replicationFactor": self._replicas,
            "zoneAware": self._spread != "anywhere",
            "keyHash": "mixed",
            "restartGraceMillis": math.inf,  # so that views don't age
            "selfId": "",
            "leaderId": None,
            "instances": [instances[id] for id in sorted(instances)],
        }


class _FakeRegistrar:
    """One registration in a FakeRing. It never expires, so it needs no renewals."""

    def __init__(
        self,
        instance: dict[str, Any],
        election: _FakeRingElection,
        change: Callable[[], contextlib.AbstractContextManager[None]],
        remove: Callable[[], None],
    ):
        self.leader_function: _Function | None = None
        self._instance = instance  # once the ring has dropped it, changes have no effect
        self._election = election
        self._change = change
        self._remove = remove
        self._end: Callable[[str], object] | None = None  # None once the registration has been told

    def keep(self, start_renewing: Callable[[_HttpRegistrar], None], end: Callable[[str], object]) -> None:
        self._end = end

    def end(self, reason: str) -> None:
        end, self._end = self._end, None
        if end:
            end(reason)

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        with self._change():
            state = self._instance["state"] = max(state, self._instance["state"], key=_STATES.index)
        return _Confirmation(state, "", 0, math.inf)

    def delete(self, timeout: float) -> None:
        with self._change():
            if self._end:
                self._remove()

    def stop_renewing(self) -> None:
        pass

    def candidate_link(self, id: str, fields: Mapping[str, Any], function: _Function, serves_until: Callable[[], float]) -> _PoolLink:
        self.leader_function = function
        return _FakeCandidate(self._election, self._instance["id"], self._is_active, _candidate_refusal(fields))

    def _is_active(self) -> bool:
        return self._end is not None and (self._instance["state"], self._instance["status"]) == ("ACTIVE", "healthy")
