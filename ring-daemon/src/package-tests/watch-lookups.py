"""Looks up keys with the client library and the HTTP API, and prints each change and failure. Creates the file given when it has begun."""

import http.client
import json
import sys
import time
import urllib.request
from pathlib import Path

from ringdaemon import NoOwnersError, RingClient  # type: ignore[import-not-found,unused-ignore]

KEYS = [f"{number}-key" for number in range(300)]


def from_daemon() -> list[str] | None:
    """The owners; None while the daemon is away or starting."""
    request = urllib.request.Request(
        "http://127.0.0.1:7980/api/v1/rings/default/owners", json.dumps({"keys": KEYS}).encode(), {"Content-Type": "application/json"}
    )
    try:
        with urllib.request.urlopen(request, timeout=5) as answer:
            return [result["instances"][0]["id"] if result["instances"] else "" for result in json.load(answer)["results"]]
    except (OSError, http.client.HTTPException):
        return None


def main() -> None:
    client = RingClient("default")
    client.wait(60)
    first = [client.owner(key).id for key in KEYS]
    Path(sys.argv[1]).touch()
    while True:
        try:
            if [client.owner(key).id for key in KEYS] != first:
                print(time.strftime("%T"), "the client names other owners")
        except NoOwnersError as error:
            print(time.strftime("%T"), "a lookup failed:", error)
        if from_daemon() not in (None, first):
            print(time.strftime("%T"), "the daemon names other owners")
        time.sleep(0.1)


if __name__ == "__main__":
    main()
