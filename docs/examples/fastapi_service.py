"""A FastAPI service in which each user is handled by one instance, and one process leads. See docs/python-web.md."""
# mypy: disable-error-code="import-not-found,untyped-decorator"

import asyncio
import contextlib
import os
from collections.abc import AsyncIterator

import httpx
import ringdaemon
from fastapi import FastAPI, HTTPException, Response

PORT = int(os.environ["PORT"])
me: ringdaemon.Registration
peers = httpx.AsyncClient(timeout=30, limits=httpx.Limits(keepalive_expiry=1))


async def bill(term: ringdaemon.Term) -> None:  # runs in one process of the whole service
    while True:  # until it is cancelled
        print("billing in epoch", term.epoch, flush=True)
        await asyncio.sleep(1)


@contextlib.asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    global me
    me = await ringdaemon.register_async("users", port=PORT, shared=True)
    async with peers, me.serving():
        me.lead(bill)
        yield


app = FastAPI(lifespan=lifespan)


async def handle(user: str, seconds: float) -> Response:
    await asyncio.sleep(seconds)  # stands for your work
    return Response(f"{user} was handled at port {PORT}\n")


async def forward(address: str, user: str, seconds: float) -> Response:
    answer = await peers.get(f"http://{address}/owned", params={"user": user, "seconds": seconds})
    if answer.status_code == 421:
        raise ringdaemon.NotOwnerError(address)
    return Response(answer.content, answer.status_code)


@app.get("/users/{user}")
async def from_client(user: str, seconds: float = 0) -> Response:
    return await me.route(user, lambda: handle(user, seconds), lambda owner: forward(owner.address, user, seconds))


@app.get("/owned")
async def from_peer(user: str, seconds: float = 0) -> Response:
    if not me.is_mine(user):
        raise HTTPException(421)
    return await handle(user, seconds)
