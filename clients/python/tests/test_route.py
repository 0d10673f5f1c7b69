"""route() and route_all(), in a FakeRing."""

import asyncio
import http.client
import socket
import threading
import urllib.error
import urllib.request
from typing import Any
from unittest import mock

from ringdaemon import Instance, NotOwnerError

from .test_ringdaemon import KEYS, PATIENCE, Case


class Routing(Case):
    def setUp(self) -> None:
        super().setUp()
        self.ring = self.fake(replicas=2)
        self.me = self.ring.register("a")
        self.me.ready()
        self.ring.add("b")
        self.mine = next(key for key in KEYS if self.me.is_mine(key))
        self.other = next(key for key in KEYS if not self.me.is_mine(key))

    def route(self, remote: Any, **options: Any) -> object:
        return self.me.route(self.other, lambda: "local", remote, **{"timeout": PATIENCE, **options})

    def test_it_calls_the_owner_and_follows_the_ring_after_a_refusal(self) -> None:
        self.assertEqual([self.me.route(key, lambda: "local", lambda owner: owner.id) for key in (self.mine, self.other)], ["local", "b"])

        def refuse(owner: Instance) -> None:
            self.ring.remove(owner.id)
            raise NotOwnerError

        self.assertEqual(self.route(refuse), "local")

    def test_it_waits_for_an_owner(self) -> None:
        self.ring.fail("a")
        self.ring.fail("b")
        threading.Timer(0.1, self.ring.add, ["c"]).start()
        self.assertEqual(self.route(lambda owner: owner.id), "c")

    def test_it_never_calls_local_without_the_confirmation_of_the_daemon(self) -> None:
        self.me._valid_until = 0
        never = mock.Mock(side_effect=AssertionError)
        with self.assertRaisesRegex(TimeoutError, f"'{self.mine}' in ring cache.*last instance: a at a.*has run out"):
            self.me.route(self.mine, never, never, timeout=0.1)

    def test_after_leave_it_forwards_the_own_keys(self) -> None:
        self.me.ring.close()  # the last view may still show it as ACTIVE
        self.me.leave()
        self.assertEqual(self.me.route(self.mine, lambda: "local", lambda owner: owner.id), "b")

    def test_it_repeats_a_call_that_could_not_connect(self) -> None:
        closed = self.cleanup.enter_context(socket.socket())
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for remote in lambda _: opener.open("http://" + address), lambda _: http.client.HTTPConnection(address).request("GET", "/"):
            with self.assertRaisesRegex(TimeoutError, "last instance: b.*refused"):
                self.route(remote, timeout=0.1)

    def test_it_repeats_a_call_that_may_have_been_executed_only_if_it_is_idempotent(self) -> None:
        after_handled_refusal = TimeoutError()
        after_handled_refusal.__context__ = ConnectionRefusedError()
        for error in ConnectionResetError(), http.client.IncompleteRead(b""), after_handled_refusal:
            self.assertRaises(type(error), self.route, mock.Mock(side_effect=[error, "again"]))
            self.assertEqual(self.route(mock.Mock(side_effect=[error, "again"]), idempotent=True), "again")
        for other in KeyError(), urllib.error.HTTPError("", 500, "", mock.Mock(), None):
            self.assertRaises(type(other), self.route, mock.Mock(side_effect=[other, "again"]), idempotent=True)
        self.assertRaises(ConnectionRefusedError, self.me.route, self.mine, mock.Mock(side_effect=[ConnectionRefusedError, "again"]), print)

    def test_route_all_reaches_each_holder_of_the_latest_view_once(self) -> None:
        calls: list[str] = []

        def remote(holder: Instance) -> None:
            calls.append(holder.id)
            if calls.count("b") == 1:
                raise NotOwnerError
            if holder.id == "b":
                self.ring.remove("b")
                self.ring.add("c")

        self.assertIsNone(self.me.route_all(self.other, lambda: calls.append("local"), remote, PATIENCE))
        self.assertEqual(calls, ["b", "local", "b", "c"])
        self.ring.fail("a")
        self.ring.fail("c")
        self.assertRaisesRegex(TimeoutError, "no instance holds", self.me.route_all, "key", print, print, 0.1)

    def test_coroutines_run_on_the_callers_loop_or_on_the_librarys(self) -> None:
        async def loop(*_: object) -> object:
            return asyncio.get_running_loop()

        async def main() -> None:
            refused_first = mock.AsyncMock(side_effect=[NotOwnerError, "again"])
            self.assertEqual(await asyncio.create_task(self.me.route(self.other, loop, refused_first)), "again")
            self.assertIs(await self.me.route(self.mine, lambda: loop(), loop), await loop())
            self.assertRaisesRegex(TypeError, "await route_all", bool, self.me.route_all(self.mine, loop, loop))

        asyncio.run(main())
        self.assertIsInstance(self.route(loop), asyncio.AbstractEventLoop)
