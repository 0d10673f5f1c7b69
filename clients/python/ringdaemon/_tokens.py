"""The circle of tokens: the hashes of keys, and sets of ranges."""

import itertools
import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from typing import Any

CIRCLE = 1 << 32


class Ranges:
    """A part of the circle. `ring.token_of(key) in ranges` asks for a key, and `str(ranges)` is a text that all clients can parse."""

    def __init__(self, ranges: Iterable[tuple[int, int]] = ()):
        """Takes the first and last token of each range, in any order."""
        self._bounds: list[int] = []  # ascending; in turn the first token inside, and the first outside
        for first, last in sorted(ranges):
            if not 0 <= first <= last < CIRCLE:
                raise ValueError(f"a range must be ascending and within 0-{CIRCLE - 1}, but one is {first}-{last}")
            if self._bounds and first <= self._bounds[-1]:
                self._bounds[-1] = max(self._bounds[-1], last + 1)
            else:
                self._bounds += (first, last + 1)

    @staticmethod
    def parse(text: str) -> Ranges:
        """Reads what str() has written. Raises ValueError for any other text."""
        ranges: list[tuple[int, int]] = []
        for part in text.strip().split(",") if text.strip() else ():
            found = re.fullmatch("([0-9]{1,10})-([0-9]{1,10})", part)
            if not found or not (ranges[-1][1] if ranges else -1) < int(found[1]) <= int(found[2]) < CIRCLE:
                raise ValueError(f"ranges must be ascending and look like 0-99,200-{CIRCLE - 1}, but one is {part[:40]!r}")
            ranges.append((int(found[1]), int(found[2])))
        return Ranges(ranges)

    def __contains__(self, token: int) -> bool:
        if isinstance(token, (str, bytes)):
            raise TypeError("ranges contain tokens, not keys: use ring.token_of(key)")
        return bisect_right(self._bounds, token) % 2 == 1

    def __iter__(self) -> Iterator[tuple[int, int]]:
        """The first and last token of each range, ascending."""
        return ((first, end - 1) for first, end in zip(self._bounds[::2], self._bounds[1::2]))

    def __sub__(self, other: Ranges) -> Ranges:
        bounds = sorted({*self._bounds, *other._bounds})
        return Ranges((first, end - 1) for first, end in itertools.pairwise(bounds) if first in self and first not in other)

    def __bool__(self) -> bool:
        return bool(self._bounds)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Ranges) and self._bounds == other._bounds

    def __hash__(self) -> int:
        return hash(tuple(self._bounds))

    def __str__(self) -> str:
        return ",".join(f"{first}-{last}" for first, last in self)

    def __repr__(self) -> str:
        return f"Ranges.parse('{self}')"


def _bytes(key: Any) -> bytes:
    """What is hashed of a key."""
    if isinstance(key, bytes):
        return key
    if hasattr(key, "encode"):  # subclasses and proxies of str
        return bytes(key.encode())
    raise TypeError(f"a key must be str or bytes, not {type(key).__name__}: convert it in the same way in all programs")


def token(key: str | bytes) -> int:
    """FNV-1a 32 of a key's UTF-8 bytes. That is wrong for a ring with another key_hash, so use Ring.token_of."""
    value = 0x811C9DC5
    for byte in key.encode() if type(key) is str else _bytes(key):
        value = (value ^ byte) * 0x01000193 & 0xFFFFFFFF
    return value


def _mixed(key: str | bytes) -> int:
    """FNV-1a 64, the last step of MurmurHash3, and of that the lower 32 bits."""
    value = 0xCBF29CE484222325
    for byte in key.encode() if type(key) is str else _bytes(key):
        value = (value ^ byte) * 0x100000001B3 & 0xFFFFFFFFFFFFFFFF
    for factor in (0xFF51AFD7ED558CCD, 0xC4CEB9FE1A85EC53):
        value = (value ^ value >> 33) * factor & 0xFFFFFFFFFFFFFFFF
    return (value ^ value >> 33) & 0xFFFFFFFF


_KEY_HASHES = {"fnv1a": token, "mixed": _mixed}
_KNOWN_HASHES = "keyHashes=" + ",".join(_KEY_HASHES)  # a daemon refuses rings with other hashes
