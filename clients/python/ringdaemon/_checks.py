"""Checks of the arguments that programs pass."""

import inspect
import math
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import NamedTuple

from ._passwords import _masked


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
        raise ValueError(f"{name} must be a str that isn't empty, not {_masked(repr(value))}")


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
        raise TypeError(f"items must be a list of names, not {_masked(repr(items))}")
    names = list(items)
    for name in names:
        _check_name("each item", name)
    return names


def _checked_list(items: Iterable[str] | Mapping[str, str]) -> list[object]:
    """The items as the API takes them. A mapping has the data of each name."""
    data = items if isinstance(items, Mapping) else {}
    names = _checked_items(items)
    for name, text in data.items():
        if not isinstance(text, str):
            raise TypeError(f"the data of {_masked(name)} must be a str, for example from json.dumps(), not a {type(text).__name__}")
    return [{"name": name, "data": data[name]} if data.get(name) else name for name in names]


class _JobCall(NamedTuple):
    """What a call of once() asks for. Times are in milliseconds; a due time that isn't given is 0."""

    name: str
    every: int
    due: int
    next: int
    application: str

    @property
    def turn(self) -> int:
        """The least time between two runs."""
        return self.every * 5 // 6


def _checked_job(name: str, function: object, every: float, due: datetime | None, next: datetime | None, application: str) -> _JobCall:
    _check_name("name", name)
    _check_function("function", function)
    if isinstance(every, bool) or not isinstance(every, (int, float)) or not 1 <= every <= 366 * 86400:
        raise ValueError(f"every must be a number of seconds from 1 to 366 days, such as 3600, not {every!r}")
    if not isinstance(application, str):
        raise TypeError(f"application must be a str, not {application!r}")
    job = _JobCall(name, round(every * 1000), _checked_due("due", due), _checked_due("next", next), application)
    if job.next and not job.due:
        raise ValueError("next needs due, the time for which this call is scheduled, but that is None")
    if job.next and job.next <= job.due:
        raise ValueError(f"next must be later than due, but {next} isn't later than {due}")
    return job


def _checked_due(name: str, value: datetime | None) -> int:
    """Unix milliseconds, or 0 for None."""
    if value is None:
        return 0
    if not isinstance(value, datetime):
        raise TypeError(f"{name} must be a datetime with a time zone, such as datetime.fromtimestamp(seconds, timezone.utc), not {value!r}")
    if value.utcoffset() is None:
        raise ValueError(f"{name} needs a time zone, because {value} could be local time or UTC: use astimezone() or replace(tzinfo=...)")
    millis = round(value.timestamp() * 1000)
    if not 0 < millis < 10**14 or 10**9 <= millis < 10**10:  # as daemons check it
        raise ValueError(f"{name} can't be {value}: check the clock, and whether seconds and milliseconds were mixed up")
    return millis
