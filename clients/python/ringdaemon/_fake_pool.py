"""A pool without daemons, for unit tests."""

from __future__ import annotations

import contextlib
import itertools
import math
import threading
from collections.abc import Callable

from ._checks import _check_name, _check_work
from ._worker import Item


class FakePool:
    """Runs a worker's function in unit tests, without a daemon. The test decides which items it holds. Nothing is tried again.

        with FakePool(record) as pool:
            pool.grant("door")     # record runs in a thread
            pool.revoke("door")    # waits until it has returned, and raises what it has raised
    """

    def __init__(self, function: Callable[[Item], object]):
        _check_work(function)
        self._function = function
        self._epochs = itertools.count(1)
        self._calls: dict[str, tuple[Item, threading.Thread, list[BaseException]]] = {}

    def __enter__(self) -> FakePool:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def grant(self, name: str) -> Item:
        """Starts the function for an item. Each grant has a higher epoch."""
        _check_name("name", name)
        if name in self._calls:
            raise ValueError(f"{name!r} is granted already: revoke it first")
        item = Item(name, next(self._epochs), lambda: math.inf)
        errors: list[BaseException] = []

        def call() -> None:
            try:
                self._function(item)
            except BaseException as error:  # noqa: BLE001 - wait() raises it
                errors.append(error)
            item._stopped.set()

        thread = threading.Thread(target=call, name="pool-fake-" + name, daemon=True)
        self._calls[name] = item, thread, errors
        thread.start()
        return item

    def revoke(self, name: str, timeout: float = 60.0) -> None:
        """Makes held() false, and then does what wait() does."""
        self._find(name)[0]._stopped.set()
        self.wait(name, timeout)

    def wait(self, name: str, timeout: float = 60.0) -> None:
        """Waits until the function has returned, and raises what it has raised. Raises TimeoutError if it still runs."""
        _, thread, errors = self._find(name)
        thread.join(timeout)
        if thread.is_alive():
            raise TimeoutError(f"the work on {name} still runs after {timeout:g} s: it must return once held() is false")
        del self._calls[name]
        if errors:
            raise errors[0]

    def close(self) -> None:
        """Revokes all items."""
        with contextlib.ExitStack() as waits:
            for name, (item, _, _) in list(self._calls.items()):
                item._stopped.set()
                waits.callback(self.wait, name)

    def _find(self, name: str) -> tuple[Item, threading.Thread, list[BaseException]]:
        if name not in self._calls:
            raise ValueError(f"{name!r} isn't granted: call grant() first")
        return self._calls[name]
