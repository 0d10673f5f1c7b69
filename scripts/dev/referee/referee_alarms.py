"""Judges the problems that an event has raised, by the table in alarms.txt."""
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple


class Alarms(NamedTuple):
    must: str  # each of these; "a|b" stands for one of the two
    may: str


def read_table() -> tuple[dict[str, str], dict[str, Alarms]]:
    """The codes for which each name stands, and the alarms of each event."""
    names: dict[str, str] = {}
    by_event: dict[str, Alarms] = {}
    for line in Path(__file__).with_name("alarms.txt").read_text().splitlines():
        if line.startswith("#") or not line:
            continue
        first, *rest = (" ".join(names.get(word, word) for word in part.split()) for part in line.replace("=", ":").split(":"))
        if "=" in line:
            names[first] = rest[0]
        else:
            by_event.update(dict.fromkeys(first.split(), Alarms(*rest)))
    return names, by_event


NAMES, BY_EVENT = read_table()


class Circumstances(NamedTuple):
    has_store: bool
    can_split: bool
    is_busy: bool  # other programs take the processors, so daemons may stand still in any event


def explains_crashing(deaths: Sequence[float], has_own_clock: bool) -> bool:
    """Whether a daemon may say that it has died three times in ten minutes. deaths: the seconds at which it was started after one.

    A daemon dates a death a while after its start, and by its own clock.
    """
    return len(deaths) >= 3 and (has_own_clock or deaths[-1] - deaths[-3] <= 12 * 60)


def wrong_alarms(event: str, raised: set[str], fresh: set[str], given: Circumstances) -> list[str]:
    """raised: all codes that a daemon has shown during the event. fresh: those that don't just last from an earlier one."""
    alarms = BY_EVENT[event]
    allowed = {*alarms.must.replace("|", " ").split(), *alarms.may.split(), *(NAMES["HOST"].split() if given.is_busy else [])}
    if "host_down" in allowed:
        allowed.update(NAMES["HOST_WITH_STORE"].split() if given.has_store else [], NAMES["HOST_WITH_SPLITS"].split() if given.can_split else [])
    missing = [it for it in alarms.must.split() if raised.isdisjoint(it.split("|"))]
    return [f"no daemon has reported {it}" for it in missing] + [f"a daemon has reported {it} without a reason" for it in sorted(fresh - allowed)]
