"""Checks of the arguments that programs pass."""

from __future__ import annotations

import inspect
import math
from collections.abc import Iterable, Mapping


def _check_listener(name: str, value: object) -> None:
    if value is not None:
        _check_function(name, value)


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


def _checked_items(items: Iterable[str]) -> list[str]:
    if isinstance(items, (str, bytes)) or not isinstance(items, Iterable):
        raise TypeError(f"items must be a list of names, not {items!r}")
    names = list(items)
    for name in names:
        _check_name("each item", name)
    return names


def _check_job(name: str, function: object, every: float) -> None:
    _check_name("name", name)
    _check_function("function", function)
    if isinstance(every, bool) or not isinstance(every, (int, float)) or not 1 <= every <= 366 * 86400:
        raise ValueError(f"every must be a number of seconds from 1 to 366 days, such as 3600, not {every!r}")
