"""What daemons refuse, so that the fakes refuse it too. Each function returns the reason, or an empty text."""

import re
import unicodedata
from collections.abc import Mapping
from typing import Any

from ._errors import _logger


def _announce_fake(kind: str, effect: str) -> None:
    _logger.warning("%s is a fake for tests, and asks no daemon: each instance of this program %s", kind, effect)


def _is_printable(text: str) -> bool:
    return not any(unicodedata.category(one) in ("Cc", "Cf", "Cs", "Zl", "Zp") for one in text)


def _size(text: str) -> int:
    return len(text.encode(errors="replace"))


def _job_refusal(name: str) -> str:
    if not re.fullmatch(r"[A-Za-z0-9_][A-Za-z0-9._@:-]{0,127}", name):
        return "a name has 1 to 128 letters, digits and . _ @ : -, and begins with a letter, digit or underscore"
    return ""


def _item_refusal(name: str, data: str) -> str:
    if name in (".", "..") or _size(name) > 200 or not _is_printable(name) or name.strip() != name:
        return 'an item has 1 to 200 bytes of printable characters, no space at either end, and isn\'t "." or ".."'
    if _size(data) > 1024 or "\0" in data:
        return "an item's data has up to 1,024 bytes, and no null character"
    return ""


def _ring_refusal(name: str) -> str:
    """Also for elections."""
    if not re.fullmatch(r"[A-Za-z0-9]([A-Za-z0-9._-]{0,126}[A-Za-z0-9])?", name):
        return "a name has 1 to 128 letters, digits, dots, dashes and underscores, and begins and ends with a letter or digit"
    return ""


def _instance_refusal(id: str, address: str | None, zone: str | None, labels: Mapping[str, str]) -> str:
    if id in (".", "..") or not id.strip() or not all(len(text) <= 256 and _is_printable(text) for text in (id, zone or "")):
        return 'an ID or zone has up to 256 printable characters, and an ID isn\'t blank, "." or ".."'
    if address and re.fullmatch(r".*\S\s+\S.*|(0\.0\.0\.0|\[[0:]+])(:\d+)?|[0:]*:[0:]*", address):
        return "the address must be the name or IP address at which other hosts reach the process"
    if not all(re.fullmatch(r"[A-Za-z0-9._/-]{1,64}", name) and _is_printable(value) for name, value in labels.items()):
        return "a label's name has 1 to 64 letters, digits, dots, slashes, dashes and underscores, and its value is printable"
    if sum(_size(name + value) for name, value in labels.items()) > 1024:
        return "the labels can have 1,024 bytes in total"
    return ""


def _candidate_refusal(fields: Mapping[str, Any]) -> str:
    lease, stop_time = (int(fields[name][: -len("ms")]) / 1000 for name in ("lease", "stopTime"))
    return "" if 5 <= lease <= 600 and stop_time <= 3600 else "lease must be from 5 to 600 seconds, and stop_time at most 3600"
