"""Finds the worker of an item, and changes the items of a pool."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from ._checks import _check_name, _checked_items
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._errors import PoolError
from ._pool_link import _POOL_TIMEOUT, _api_path, _explained


class Assignment(NamedTuple):
    """The worker that holds an item."""

    worker: str
    host: str
    address: str  # empty if the worker has none
    epoch: int


def find_worker(pool: str, item: str, *, url: str | None = None, token: str = "", ca_file: str | None = None) -> Assignment | None:
    """Asks the daemon who holds an item. Returns None while nobody does. Raises PoolError, also for an unknown pool or item."""
    _check_name("pool", pool)
    _check_name("item", item)
    try:
        with contextlib.closing(_Connection(_Daemon(url, token, ca_file))) as connection:
            response = connection.request("GET", _api_path("pools", pool, "items", item), _POOL_TIMEOUT)
            with connection.failing_as_request():
                answer = json.loads(response.read(100_000))
                return Assignment(answer["worker"], answer["host"] or "", answer["address"] or "", answer["epoch"]) if answer["worker"] else None
    except _RequestError as error:
        raise PoolError(f"can't find the worker of {item} in pool {pool}: {_explained(error, 'pools')}") from None


def set_items(pool: str, items: Iterable[str], *, url: str | None = None, token: str = "", ca_file: str | None = None) -> None:
    """Replaces the items of a pool, which is created if there is none. Needs an operator's token. Raises PoolError."""
    _change_items(_Daemon(url, token, ca_file), pool, "PUT", {"items": _checked_items(items)})


def add_items(pool: str, items: Iterable[str], *, url: str | None = None, token: str = "", ca_file: str | None = None) -> None:
    """Adds items to a pool. Needs an operator's token. Raises PoolError."""
    _change_items(_Daemon(url, token, ca_file), pool, "PATCH", {"add": _checked_items(items)})


def remove_items(pool: str, items: Iterable[str], *, url: str | None = None, token: str = "", ca_file: str | None = None) -> None:
    """Removes items from a pool, so that their work stops. Needs an operator's token. Raises PoolError."""
    _change_items(_Daemon(url, token, ca_file), pool, "PATCH", {"remove": _checked_items(items)})


def _change_items(daemon: _Daemon, pool: str, method: str, body: Mapping[str, list[str]]) -> None:
    _check_name("pool", pool)
    try:
        with contextlib.closing(_Connection(daemon)) as connection:
            connection.request(method, _api_path("pools", pool), _POOL_TIMEOUT, json.dumps(body).encode())
    except _RequestError as error:
        advice = " (pass an operator's token, or name its file in RING_DAEMON_TOKEN_FILE)" if error.status in (401, 403) else ""
        raise PoolError(f"can't change the items of pool {pool}: {_explained(error, 'pools')}{advice}") from None
