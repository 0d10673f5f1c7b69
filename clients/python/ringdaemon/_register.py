"""Registers this process at a daemon."""

import asyncio
import concurrent.futures
import socket
import threading
import time
from collections.abc import Callable, Generator, Mapping
from typing import Any

from ._calls import _Function
from ._checks import _check_labels, _check_listener, _check_name, _check_number, _check_placement
from ._connection import _RequestError
from ._daemon import _Daemon, _daemon_wait
from ._errors import RegistrationError, _WaitLog
from ._follower import _Follower
from ._handover import Handover, _Listener
from ._loops import _running_loop, _start_thread
from ._registrar import _HttpRegistrar
from ._registration import Registration, _request_timeout

_MAX_NUMBERED_IDS = 256
_FIRST_HANDOVER_DELAY = 1.0  # seconds in which the peers learn of a newcomer, and begin to send it their writes


def register(
    ring: str,
    *,
    port: int | None = None,
    id: str | None = None,
    address: str | None = None,
    zone: str | None = None,
    weight: int = 1,
    labels: Mapping[str, str] | None = None,
    replicas: int = 1,
    spread: str = "hosts",
    ttl: float = 10.0,
    on_handover: Callable[[Handover], object] | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
    shared: bool = False,
    _loop: asyncio.AbstractEventLoop | None = None,
) -> Registration:
    """Makes this process a JOINING instance of a ring, which is created on first use. Call ready() next.

    port, address  where other processes reach this one; the default address is that of the host
    id             decides which keys it gets; by default HOSTNAME-PORT, or without a port the first free HOSTNAME-N
    weight         1 to 32; its share of the keys, relative to the others
    replicas       1 to 16; how many owners a key has
    spread         the owners of a key are on different "hosts", in different "zones", or "anywhere"
    ttl            1 to 600; the seconds for which the registration holds without a renewal
    on_handover    moves this process's data whenever the ring changes; see Handover
    shared         the processes of this host with this ID and port are one instance, which lives while any of them does
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    While the daemon is away or another process has the ID, it tries for twice the ttl. Then it raises RegistrationError.
    The environment variable RING_DAEMON_WAIT, such as 5m, sets another time for a daemon that is away or starting.
    """
    _check_name("ring", ring)
    if id is not None:
        _check_name("id", id)
    if port is not None:
        _check_number("port", port, 65535)
    _check_number("weight", weight, 32)
    _check_placement(replicas, spread)
    _check_labels(labels)
    _check_listener("on_handover", on_handover)
    if shared and port is None and id is None:
        raise ValueError("shared=True needs the port that the processes share, or an id")
    if shared and on_handover:
        raise ValueError("shared=True can't have on_handover, because the processes share no memory: give each its own port instead")
    if not isinstance(ttl, (int, float)) or not 1 <= ttl <= 600:
        raise ValueError(f"ttl must be from 1 to 600 seconds, not {ttl!r}")
    daemon = _Daemon(url, token, ca_file)
    fields = {
        "address": address,
        "port": port,
        "zone": zone,
        "weight": weight,
        "labels": dict(labels) if labels else None,
        "replicas": replicas,
        "spread": spread,
        "ttl": f"{round(ttl * 1000)}ms",
    }
    daemon_deadline = time.monotonic() + _daemon_wait(2 * ttl)
    id_deadline = time.monotonic() + 2 * ttl
    number, log = 1, _WaitLog(f"The registration in ring {ring}")
    while True:
        chosen = id or f"{socket.gethostname()}-{port or number}"
        registrar = _HttpRegistrar(daemon, ring, chosen, fields, shared)
        try:
            first = registrar.put("JOINING", "", _request_timeout(max(daemon_deadline, id_deadline)))
            break
        except _RequestError as error:
            numbered = error.id_taken and not id and not port
            if numbered and number < _MAX_NUMBERED_IDS:
                number += 1
            elif error.id_taken and not numbered and time.monotonic() < id_deadline:
                log.still_waiting(error)
                time.sleep(0.25)
            elif error.temporary and time.monotonic() < daemon_deadline:
                id_deadline = time.monotonic() + 2 * ttl
                log.still_waiting(error)
                time.sleep(0.25)
            else:
                raise RegistrationError(f"can't register {chosen} in ring {ring}: {error}") from None
    client = _Follower(ring, [daemon], threading.Condition(), None)
    listener = _Listener(client, _Function(on_handover, _loop or _running_loop()), _FIRST_HANDOVER_DELAY) if on_handover else None
    for_fork = (lambda: _HttpRegistrar(daemon, ring, chosen, fields, shared)) if shared else None
    return Registration(client, chosen, registrar.incarnation, registrar, first, ttl, listener, for_fork, _serves=_loop is not None)


def register_async(ring: str, **options: Any) -> _Registering:
    """Like register(), without blocking the event loop. Await it, or use it with `async with`, which leaves at the end."""
    return _Registering(ring, options)


class _Registering:
    def __init__(self, ring: str, options: Mapping[str, Any]):
        self._ring = ring
        self._options = options

    def __await__(self) -> Generator[Any, None, Registration]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Registration:
        loop = _running_loop()
        registering = _start_thread(lambda: register(self._ring, **self._options, _loop=loop))
        try:
            self._me = await asyncio.wrap_future(registering)
        except asyncio.CancelledError:
            registering.add_done_callback(_leave_unwanted)
            raise
        return self._me

    async def __aexit__(self, *exception: object) -> None:
        await self._me.__aexit__()


def _leave_unwanted(registering: concurrent.futures.Future[Registration]) -> None:
    """The caller was cancelled, so nobody else could end this registration."""
    if not registering.exception():
        _start_thread(registering.result().leave)
