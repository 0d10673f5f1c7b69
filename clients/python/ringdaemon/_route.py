"""Takes a call to the owner or the holders of a key, and repeats it while the ring changes."""

import asyncio
import http.client
import inspect
import socket
import time
import traceback
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from ._calls import _Call, _Function
from ._checks import _check_function, _check_seconds
from ._errors import NoOwnersError, NotOwnerError, _describe
from ._follower import _Follower
from ._loops import _MustAwait, _running_loop
from ._ring import Instance

_ROUTE_PAUSE = 0.1  # seconds before the next attempt, unless a newer view arrives
# Exceptions of httpx, requests, urllib3 and aiohttp, by name, because the client imports none of them.
_NOT_CONNECTED = {"ConnectError", "ConnectTimeout", "PoolTimeout", "NewConnectionError", "ConnectTimeoutError", "ClientConnectorError"}
_BROKEN_CONNECTION = {"TransportError", "ProtocolError", "ReadTimeoutError", "ClientConnectionError", "ClientPayloadError"}


class _Caller(NamedTuple):
    """What a route needs of its registration."""

    client: _Follower
    problem: Callable[[], str]
    stands_for: Callable[[Instance], bool]  # whether calls for that instance belong in this process


class _Route:
    """One call of route() or route_all(). The rules are a coroutine; without a running loop, it blocks and never suspends."""

    def __init__(
        self, me: _Caller, key: str | bytes, local: Callable[[], object], remote: Callable[[Instance], object], timeout: float, idempotent: bool
    ):
        _check_function("local", local)
        _check_function("remote", remote)
        _check_seconds("timeout", timeout)
        self._me = me
        self._client = me.client
        self._key = key
        self._local = local
        self._remote = remote
        self._timeout = timeout
        self._idempotent = idempotent
        self._on_loop = _running_loop() is not None
        self._accepted: dict[tuple[str, str], object] = {}  # the results, by the ID and incarnation of the instance
        self._last_instance = "none"
        self._last_error: Exception | None = None

    def run(self, to_all: bool) -> Any:
        attempts = self._attempts(to_all)
        if self._on_loop:
            return _MustAwait("route_all" if to_all else "route", attempts)
        try:
            attempts.send(None)
        except StopIteration as end:
            return end.value

    async def _attempts(self, to_all: bool) -> object:
        client = self._client
        deadline = time.monotonic() + self._timeout
        while True:
            view = client.sent
            for instance in self._targets(to_all):
                if not self._has_accepted(instance):
                    await self._try(instance, client.holds if to_all else client.is_mine)
            if self._accepted and not to_all:
                return self._accepted.popitem()[1]
            latest = self._targets(to_all)
            if latest and all(map(self._has_accepted, latest)):
                return None
            if time.monotonic() >= deadline:
                cause = _describe(self._last_error) if self._last_error else "its holders keep changing"
                raise TimeoutError(
                    f"can't route {self._key!r} in ring {client.name} within {self._timeout:g} s; last instance: {self._last_instance}; cause: {cause}"
                ) from self._last_error
            pause_end = min(deadline, time.monotonic() + _ROUTE_PAUSE)
            await self._sleep(0)  # lets other tasks run, however fast the views change
            while client.sent is view and time.monotonic() < pause_end:
                await self._sleep(0.01)

    def _has_accepted(self, instance: Instance) -> bool:
        return (instance.id, instance.incarnation) in self._accepted

    def _targets(self, to_all: bool) -> tuple[Instance, ...]:
        client = self._client
        # After leave() the view no longer changes, but requests that were under way still need an answer.
        view = client.sent.without(client.self_id) if client.closed else client.sent
        try:
            instances = view.holders(self._key) if to_all else (view.owner(self._key),)
            if not instances:
                raise NoOwnersError("no instance holds the key")
        except NoOwnersError as error:
            self._last_error = NoOwnersError("; ".join(filter(None, [str(error), self._me.problem()])))
            return ()
        return instances

    async def _try(self, instance: Instance, is_here: Callable[[str | bytes], bool]) -> None:
        """Notes the result, or a failure after which the call may be repeated. Raises any other failure."""
        remote = not self._me.stands_for(instance)
        try:
            if not remote and not is_here(self._key):
                raise NotOwnerError(self._me.problem() or "this process doesn't have the key at present")
            result = await (self._call(self._remote, instance) if remote else self._call(self._local))
            self._accepted[instance.id, instance.incarnation] = result
        except Exception as error:
            # A connection that local() couldn't make proves nothing: it may have done a part of its work before.
            if not any(
                isinstance(one, NotOwnerError) or (remote and _never_connected(one)) or (self._idempotent and _is_io_error(one))
                for one in _causes(error)
            ):
                raise
            self._last_instance, self._last_error = f"{instance.id} at {instance.address}", error

    async def _call(self, function: Callable[..., object], *arguments: object) -> object:
        result = function(*arguments)
        if not inspect.isawaitable(result):
            return result
        return await result if self._on_loop else _Call(_Function(lambda: result, None)).run()

    async def _sleep(self, seconds: float) -> None:
        if self._on_loop:
            await asyncio.sleep(seconds)
        else:
            time.sleep(seconds)  # noqa: ASYNC251 - there is no loop


def _causes(error: BaseException) -> Iterator[BaseException]:
    """The error and those that it wraps. Not its __context__: that may be an earlier failure, which the function has handled."""
    found = [error]
    for one in found:
        yield one
        wrapped = (one.__cause__, getattr(one, "reason", None), *one.args)
        found += [inner for inner in wrapped if isinstance(inner, BaseException) and inner not in found]


def _has_class(error: BaseException, names: set[str]) -> bool:
    return any(one.__name__ in names for one in type(error).__mro__)


def _never_connected(error: BaseException) -> bool:
    if isinstance(error, (ConnectionRefusedError, socket.gaierror)) or _has_class(error, _NOT_CONNECTED):
        return True
    # The standard library raises the same timeout while it connects and while it reads. Only the traceback tells them apart.
    return isinstance(error, OSError) and any(frame.f_code is socket.create_connection.__code__ for frame, _ in traceback.walk_tb(error.__traceback__))


def _is_io_error(error: BaseException) -> bool:
    if type(error).__name__ == "HTTPError":  # urllib and requests raise this OSError for an answer with an error status
        return False
    return isinstance(error, (OSError, EOFError, http.client.HTTPException)) or _has_class(error, _BROKEN_CONNECTION)
