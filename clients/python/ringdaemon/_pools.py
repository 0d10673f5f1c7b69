"""Finds the worker of an item, and changes the items of a pool."""

import contextlib
import json
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from ._checks import _check_name, _checked_items, _checked_list
from ._connection import _Connection, _RequestError
from ._daemon import _Daemon
from ._errors import PoolError
from ._passwords import _masked
from ._pool_link import _LIST_TIMEOUT, _POOL_TIMEOUT, _api_path, _json_body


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
        raise PoolError(f"can't find the worker of {_masked(item)} in pool {pool}: {error}") from None


def set_items(pool: str, items: Iterable[str] | Mapping[str, str], *, url: str | None = None, token: str = "", ca_file: str | None = None) -> None:
    """Replaces the items of a pool, which is created if there is none. A mapping has each name's data. Needs an operator's token. Raises PoolError."""
    _change_items(_Daemon(url, token, ca_file), pool, "PUT", {"items": _checked_list(items)})


def add_items(pool: str, items: Iterable[str] | Mapping[str, str], *, url: str | None = None, token: str = "", ca_file: str | None = None) -> None:
    """Adds items to a pool. A mapping has each name's data. Needs an operator's token. Raises PoolError."""
    _change_items(_Daemon(url, token, ca_file), pool, "PATCH", {"add": _checked_list(items)})


def remove_items(pool: str, items: Iterable[str], *, url: str | None = None, token: str = "", ca_file: str | None = None) -> None:
    """Removes items from a pool, so that their work stops. Needs an operator's token. Raises PoolError."""
    _change_items(_Daemon(url, token, ca_file), pool, "PATCH", {"remove": _checked_items(items)})


def _change_items(daemon: _Daemon, pool: str, method: str, body: Mapping[str, object]) -> None:
    _check_name("pool", pool)
    try:
        with contextlib.closing(_Connection(daemon)) as connection:
            connection.request(method, _api_path("pools", pool), _LIST_TIMEOUT, _json_body(body))
    except _RequestError as error:
        advice = " (pass an operator's token, or name its file in RING_DAEMON_TOKEN_FILE)" if error.status in (401, 403) else ""
        raise PoolError(f"can't change the items of pool {pool}: {error}{advice}") from None
