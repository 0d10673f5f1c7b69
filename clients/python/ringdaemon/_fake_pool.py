"""A pool and an election without daemons, for unit tests."""

import contextlib
import itertools
import math
import time
from collections.abc import Callable
from typing import Any, Self

from ._calls import _Function
from ._checks import _check_function, _check_name, _checked_list
from ._errors import PoolError
from ._fake_rules import _announce_fake, _item_refusal, _ring_refusal
from ._item import Item, Term, _Grant
from ._loops import _in_thread, _running_loop
from ._passwords import _masked


class _FakeGrants:
    """The calls of a function for the items that a test has granted, by name."""

    def __init__(self, function: Callable[..., object]):
        _check_function("function", function)
        self.granted: dict[str, _Grant[Any]] = {}
        self._epochs = itertools.count(1)
        self._function = function

    def start[T: Item](self, kind: type[T], name: str, data: str = "") -> T:
        grant = _Grant(kind, _Function(self._function, _running_loop()), name, next(self._epochs), lambda: math.inf, data)
        grant.call.always_begins = True  # so that a test which revokes at once sees the same each time
        grant.call.ended.add_done_callback(lambda _: grant.stop())
        self.granted[name] = grant
        grant.call.start("pool-fake-" + _masked(name))
        return grant.item

    def wait(self, name: str, timeout: float, method: str) -> None:
        call, deadline = self.granted[name].call, time.monotonic() + timeout
        while not call.wait(0):
            call.function.check_may_block(method)
            if not call.wait(min(0.05, timeout)) and time.monotonic() >= deadline:
                raise TimeoutError(f"the work on {_masked(name)} still runs after {timeout:g} s: it must return once held() is false")
        del self.granted[name]
        error = call.failure()
        if error:
            raise error

    def close(self) -> None:
        with contextlib.ExitStack() as waits:
            for name, grant in list(self.granted.items()):
                grant.stop()
                waits.callback(self.wait, name, 60.0, "close")


class FakePool:
    """Runs a worker's function in unit tests, without a daemon. The test decides which items it holds. Nothing is tried again.

        with FakePool(record) as pool:
            pool.grant("door")     # record runs in a thread, or as a task
            pool.revoke("door")    # waits until it has returned, and raises what it has raised

    In a coroutine, use `async with` and the methods that end in _async.
    """

    def __init__(self, function: Callable[[Item], object]):
        _announce_fake("FakePool", "leads, and holds every item that it grants")
        self._grants = _FakeGrants(function)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close_async()

    def grant(self, name: str, data: str = "") -> Item:
        """Starts the function for an item. Each grant has a higher epoch."""
        _check_name("name", name)
        _checked_list({name: data})
        if refusal := _item_refusal(name, data):
            raise PoolError(f"can't grant {_masked(name)!r}: {refusal}")
        if name in self._grants.granted:
            raise ValueError(f"{_masked(name)!r} is granted already: revoke it first")
        return self._grants.start(Item, name, data)

    def revoke(self, name: str, timeout: float = 60.0) -> None:
        """Makes held() false, cancels a task, and then does what wait() does."""
        self._find(name).stop()
        self._grants.wait(name, timeout, "revoke")

    def wait(self, name: str, timeout: float = 60.0) -> None:
        """Waits until the function has returned, and raises what it has raised. Raises TimeoutError if it still runs."""
        self._find(name)
        self._grants.wait(name, timeout, "wait")

    def close(self) -> None:
        """Revokes all items."""
        self._grants.close()

    async def revoke_async(self, name: str, timeout: float = 60.0) -> None:
        await _in_thread(lambda: self.revoke(name, timeout))

    async def wait_async(self, name: str, timeout: float = 60.0) -> None:
        await _in_thread(lambda: self.wait(name, timeout))

    async def close_async(self) -> None:
        await _in_thread(self.close)

    def _find(self, name: str) -> _Grant[Item]:
        if name not in self._grants.granted:
            raise ValueError(f"{_masked(name)!r} isn't granted: call grant() first")
        return self._grants.granted[name]


class FakeElection:
    """Runs a leader's function in unit tests, without a daemon. The test decides when it leads.

        with FakeElection(bill) as election:
            election.elect()       # bill runs in a thread, or as a task
            election.depose()      # waits until it has returned, and raises what it has raised

    In a coroutine, use `async with` and the methods that end in _async.
    """

    def __init__(self, function: Callable[[Term], object], name: str = "test"):
        _check_name("name", name)
        if refusal := _ring_refusal(name):
            raise PoolError(f"can't take part in election {name}: {refusal}")
        _announce_fake("FakeElection", "leads")
        self._name = name
        self._grants = _FakeGrants(function)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close_async()

    def elect(self) -> Term:
        """Starts the function. Each term has a higher epoch."""
        if self._grants.granted:
            raise ValueError("it is elected already: call depose() first")
        return self._grants.start(Term, self._name)

    def depose(self, timeout: float = 60.0) -> None:
        """Ends the term, waits until the function has returned, and raises what it has raised. Raises TimeoutError if it still runs."""
        if not self._grants.granted:
            raise ValueError("it isn't elected: call elect() first")
        self._grants.granted[self._name].stop()
        self._grants.wait(self._name, timeout, "depose")

    def close(self) -> None:
        """Ends the term, if there is one."""
        self._grants.close()

    async def depose_async(self, timeout: float = 60.0) -> None:
        await _in_thread(lambda: self.depose(timeout))

    async def close_async(self) -> None:
        await _in_thread(self.close)
