"""Looks up keys without end, for ClientRestartsIT. Prints each change of its state, and ends if a lookup fails."""

import time

from ringdaemon import RingClient  # type: ignore[import-not-found,unused-ignore]

client = RingClient()
client.wait(120)
printed = ""
while True:
    for key in range(20):
        client.owner(f"{key}-key")
        for operation in ("read", "write") if client.ring.replicas > 1 else ():
            client.owners(f"{key}-key", operation)
    serving = sum(one.healthy and one.state == "ACTIVE" for one in client.ring.instances.values())
    state = "problem" if client.problem else f"{serving} serve"
    if state != printed:
        printed = state
        print(state, flush=True)
    time.sleep(0.005)
