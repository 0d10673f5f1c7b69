"""Checks of the arguments that programs pass."""

from __future__ import annotations

import inspect
import math
from collections.abc import Mapping


def _check_listener(on_handover: object) -> None:
    if on_handover is not None and (not callable(on_handover) or inspect.iscoroutinefunction(on_handover)):
        raise TypeError("on_handover must be a function that returns when its work is done, so it can't be async")


def _check_function(name: str, value: object) -> None:
    if not callable(value) or inspect.isgeneratorfunction(value) or inspect.isasyncgenfunction(value):
        raise TypeError(f"{name} must be a function, plain or async and without yield, not {value!r}")


def _check_seconds(name: str, value: object) -> None:
    if not isinstance(value, (int, float)) or not 0 <= value < math.inf:
        raise ValueError(f"{name} must be a number of seconds, not {value!r}")


def _check_name(name: str, value: object) -> None:
    if not isinstance(value, str) or not value:
        raise ValueError(f"{name} must be a str that isn't empty, not {value!r}")


def _check_number(name: str, value: object, highest: int) -> None:
    if isinstance(value, bool) or not isinstance(value, int) or not 1 <= value <= highest:
        raise ValueError(f"{name} must be an int from 1 to {highest}, not {value!r}")


def _check_placement(replicas: int, spread: str) -> None:
    _check_number("replicas", replicas, 16)
    if spread not in ("hosts", "zones", "anywhere"):
        raise ValueError(f"spread must be hosts, zones or anywhere, not {spread!r}")


def _check_labels(labels: Mapping[str, str] | None) -> None:
    for name, value in (labels or {}).items():
        if not isinstance(name, str) or not isinstance(value, str):
            raise TypeError(f"the names and values of labels must be str, but one is {name!r}: {value!r}")


def _check_work(function: object) -> None:
    if not callable(function) or inspect.iscoroutinefunction(function):
        raise TypeError("the work must be a function that takes an item and returns when its work has stopped, so it can't be async")
