"""Far more candidates for "billing" than an election has seats. None of them wants to lead. See docs/pool-protocol.md."""

import asyncio
import os
import re
import resource
from contextlib import suppress
from pathlib import Path

COUNT = 2000
PAUSE = 2
BODY = '{"incarnation": "a", "seen": 0, "max": 0}'


async def candidate(number: int, token: str) -> None:
    await asyncio.sleep(number * 5 * PAUSE / COUNT)
    request = (
        f"POST /api/v1/elections/billing/candidates/crowd-{number}?wait=0s HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {token}\r\n"
        f"Content-Type: application/json\r\nContent-Length: {len(BODY)}\r\n\r\n{BODY}"
    )
    with suppress(OSError, asyncio.IncompleteReadError):
        reader, writer = await asyncio.open_connection("127.0.0.1", 7980)
        while True:
            writer.write(request.encode())
            head = await reader.readuntil(b"\r\n\r\n")
            await reader.readexactly(int(re.findall(rb"(?i)content-length: (\d+)", head)[0]))
            await asyncio.sleep(PAUSE)


async def main() -> None:
    token = Path(os.environ["RING_DAEMON_TOKEN_FILE"]).read_text().strip()
    await asyncio.gather(*(candidate(number, token) for number in range(COUNT)))


resource.setrlimit(resource.RLIMIT_NOFILE, (2 * COUNT, 2 * COUNT))
asyncio.run(main())
