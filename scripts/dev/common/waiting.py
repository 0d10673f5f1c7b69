"""Waits for a condition. The scripts that start tests and benchmarks put this folder into PYTHONPATH."""

import time
from collections.abc import Callable


def until(what: str, condition: Callable[[], object], limit: float = 180, pause: float = 0.1) -> float:
    """Returns how many seconds it took. Raises TimeoutError after "limit" seconds."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > limit:
            raise TimeoutError(f"not within {limit} s: {what}")
        time.sleep(pause)
    return time.monotonic() - began
