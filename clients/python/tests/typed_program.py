"""Uses the client as programs do. It is never run: with_servers.py checks its types."""

import asyncio
from datetime import UTC, datetime

import ringdaemon


def hourly(jobs: ringdaemon.FakeJobs) -> bool:
    if jobs.once("report", print, every=3600) is True:
        return False
    return ringdaemon.once("report", lambda: ringdaemon.once_epoch() + 1, every=3600, due=datetime.now(UTC), application="shop")


def pause(term: ringdaemon.Term) -> bool:
    while term.wait(1):
        term.wait(1)
    return term.wait(1)


def plain(me: ringdaemon.Registration) -> str:
    ringdaemon.lead("billing", pause)
    with me.lead(pause) as leader, ringdaemon.Worker("cameras", lambda item: item.data.upper()) as worker:
        print(leader.held(), leader.epoch + 1, worker.problem.upper(), me.ring.ring.owner("key").labels["version"])
    me.route_all("key", print, print)
    return me.route("key", lambda: "here", lambda owner: owner.address)


async def fetch(owner: ringdaemon.Instance | None = None) -> str:
    return await ringdaemon.to_thread(repr, owner)


async def bill(term: ringdaemon.Term) -> bool:
    task: asyncio.Task[bool] = asyncio.create_task(ringdaemon.once("report", fetch, every=60))
    return await term.wait(1) and await task and await ringdaemon.once_async("report", fetch, every=60)


async def awaited() -> str:
    async with ringdaemon.register_async("cache", port=9000) as me, ringdaemon.Leader("billing", bill) as leader:
        await me.route_all("key", fetch, fetch)
        print(leader.held())
        return await me.route("key", fetch, lambda owner: fetch(owner))
