"""Client for ring-daemon: makes this process an instance of a ring, and looks up the owners of keys without a request.

    import ringdaemon

    with ringdaemon.register("cache", port=9000) as me:   # at the daemon of this host
        me.ready()
        print(me.is_mine("user-17"), me.ring.owner("user-17").address)

RingClient follows a ring without joining it. work() takes items of a pool, each of which has exactly one worker.
FakeRing and FakePool replace the daemons in unit tests. Problems go to the logger "ringdaemon".

One file, standard library only, Python 3.8 or newer. Install it with pip, or copy it into your project.
docs/client-protocol.md describes the protocol and the rules.
"""

from __future__ import annotations

import contextlib
import enum
import http.client
import inspect
import ipaddress
import itertools
import json
import logging
import math
import os
import random
import re
import signal
import socket
import ssl
import sys
import threading
import time
import urllib.parse
import weakref
from array import array
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, MutableSequence, Sequence
from operator import attrgetter
from types import MappingProxyType
from typing import Any, NamedTuple, Protocol

CIRCLE = 1 << 32
_MAX_KEPT = 30  # seconds with a connection for which an older ring stays in use
_MAX_SILENCE = 10  # seconds between a daemon's signs of life
_MAX_NUMBERED_IDS = 256  # as many registrations as a daemon takes
_FIRST_HANDOVER_DELAY = 1.0  # seconds in which the peers learn of a newcomer, and begin to send it their writes
_TOKENS_PER_WEIGHT = 512
_MAX_RELEASED = 256  # items in one request of a worker
_LEAVE_PATIENCE = 10  # seconds beyond the stop time for which a worker that leaves waits for its calls
_MAX_POOL_ANSWER = 1 << 20  # bytes
_POOL_TIMEOUT = 8  # seconds; without a leader, a daemon answers after about 4
_STATES = ("JOINING", "ACTIVE", "LEAVING")  # of a registration, which only moves forward
_DEFAULT_URL = "http://127.0.0.1:7980"
_DEFAULT_TOKEN_FILES = ("/etc/ring-daemon/worker.token", "/etc/ring-daemon/operator.token")
_NO_OWNERS = "no instance can serve; using the last usable ring"
_NO_QUORUM = "too few instances for a quorum; using the last usable ring"

# The states that serve an operation, and those that add another instance to the set.
OPERATIONS = {
    "live": ({"ACTIVE"}, None),  # every instance that can't serve adds another one
    "read": ({"ACTIVE", "LEAVING", "PENDING"}, {"PENDING", "JOINING", "LEFT"}),
    "write": ({"ACTIVE"}, {"LEAVING", "PENDING", "JOINING", "LEFT"}),
    "write-no-extend": ({"ACTIVE"}, set()),
    "reporting": ({"ACTIVE", "LEAVING", "PENDING", "JOINING", "LEFT"}, set()),
}

_logger = logging.getLogger("ringdaemon")


class NoOwnersError(Exception):
    """The ring is empty or not known yet, or too few owners of the key are healthy."""


class RegistrationError(Exception):
    """The daemon has refused a registration or can't be reached, or the registration has ended."""


class Instance(NamedTuple):
    """An entry of a ring. Only these five fields are compared and unpacked."""

    id: str
    address: str
    zone: str
    state: str
    healthy: bool

    @property
    def incarnation(self) -> str:
        """Differs after each restart of the process. Empty in a ring of daemons."""
        return getattr(self, "_incarnation", "")

    @property
    def host(self) -> str:
        """The name of the daemon at which the process has registered. Empty in a ring of daemons."""
        return getattr(self, "_host", "")

    @property
    def labels(self) -> Mapping[str, str]:
        """As the process has registered them. Empty in a ring of daemons."""
        return MappingProxyType(getattr(self, "_labels", {}))


class _Registered(Instance):
    """An instance of a ring of applications. Released programs unpack five fields, so the others are attributes."""

    _incarnation: str
    _host: str
    _labels: dict[str, str]
    _reason: str  # why it isn't healthy

    def __repr__(self) -> str:
        return repr(Instance(*self))


def _instance(data: Mapping[str, Any]) -> Instance:
    """Reads an instance of the daemon's stream."""
    plain = Instance(data["id"], data["address"], data["zone"] or "", data["state"], data["status"] in ("healthy", "suspect"))
    registration = data.get("registration")
    if not registration:
        return plain
    one = _Registered(*plain)
    one._incarnation, one._host, one._labels = registration["incarnation"], registration["host"], registration.get("labels") or {}
    one._reason = data.get("reason") or data["status"]
    return one


class Owners(NamedTuple):
    """The instances to ask about a key, and how many of them may fail."""

    instances: tuple[Instance, ...]
    max_errors: int


class Move(NamedTuple):
    """Keys from start to just before end that another instance handles now. The range can contain the end of the circle."""

    start: int
    end: int
    before: str | None
    after: str | None

    @property
    def share(self) -> float:
        return ((self.end - self.start - 1) % CIRCLE + 1) / CIRCLE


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
        return Ranges((first, end - 1) for first, end in zip(bounds, bounds[1:]) if first in self and first not in other)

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


class Ring:
    """A ring at one moment. It never changes."""

    def __init__(
        self,
        instances: dict[str, Instance],
        tokens: Sequence[int],
        holders: Sequence[str],
        replicas: int,
        zone_aware: bool,
        key_hash: str = "fnv1a",
        *,
        _tokens_by_id: Mapping[str, Sequence[int]] | None = None,
    ):
        """tokens are ascending, and holders has the ID of the instance for each of them."""
        self.instances = instances
        self.replicas = replicas
        self.zone_aware = zone_aware
        self.key_hash = key_hash
        self.token_of = _KEY_HASHES[key_hash]  # the place of a key on the circle
        self._tokens = tokens
        self._ids = holders
        self._tokens_by_id = _by_id(tokens, holders) if _tokens_by_id is None else _tokens_by_id  # only instances that have tokens
        healthy = [instances[id] for id in self._tokens_by_id if instances[id].healthy]
        self._serving = {one.id for one in healthy if one.state == "ACTIVE"}
        # The instances that can hold keys, each with its group. A key has at most one owner in a group.
        self._groups: dict[str, object] = {
            one.id: one.zone if zone_aware and one.zone else (one.id,) for one in healthy if one.state in ("ACTIVE", "JOINING")
        }
        self._group_sizes = Counter(self._groups.values())
        # Results of lookups, by the index of the first token above the key.
        self._known_owner: dict[int, Instance] = {}
        self._known_owners: dict[tuple[str, int], Owners] = {}
        self._known_holders: dict[int, tuple[Instance, ...]] = {}

    def owner(self, key: str | bytes) -> Instance:
        """The instance that handles the key now."""
        index = bisect_right(self._tokens, self.token_of(key))
        known = self._known_owner.get(index)
        if known is None:
            self._check_serving()
            known = self._known_owner[index] = next(self.instances[id] for id in self._clockwise(index) if id in self._serving)
        return known

    def owners(self, key: str | bytes, operation: str = "live", *, count: int | None = None) -> Owners:
        """The instances that handle the key now, or those to ask for another operation.

        count asks for that many instead of the ring's replicas: from different zones first, and fewer if the ring has fewer.
        """
        index = bisect_right(self._tokens, self.token_of(key))
        if count is None:
            return self._known_owners.get((operation, index)) or self._find_owners(index, operation)
        if operation != "live":
            raise ValueError(f"count works only with the operation live, not {operation}")
        if count < 1:
            raise ValueError(f"count must be at least 1, not {count}")
        self._check_serving()
        found = {one.id: one for one in self._walk_live(index, count) if one.state == "ACTIVE"}
        for id in self._clockwise(index):  # if the zones have run out
            if len(found) >= min(count, len(self._serving)):
                break
            if id in self._serving:
                found.setdefault(id, self.instances[id])
        return Owners(tuple(found.values()), len(found) - 1)

    def owners_of(self, key: int, operation: str = "live") -> Owners:
        """The same for a place on the circle."""
        index = bisect_right(self._tokens, key)
        return self._known_owners.get((operation, index)) or self._find_owners(index, operation)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key: its owners, and the JOINING ones that will be owners. May be empty."""
        index = bisect_right(self._tokens, self.token_of(key))
        known = self._known_holders.get(index)
        if known is None:
            known = self._known_holders[index] = self._walk_live(index, self.replicas)
        return known

    def ranges(self, id: str) -> Ranges:
        """The part of the circle of which an instance is a holder. Empty if the ring doesn't have it."""
        ranges = []
        for own in self._tokens_by_id[id] if id in self._groups else ():
            index = self._range_start(id, _index_of(self._tokens, self._ids, own, id))
            start = self._tokens[index]
            ranges += [(start, own - 1)] if index >= 0 else [(start, CIRCLE - 1), (0, own - 1)]
        return Ranges((first, last) for first, last in ranges if first <= last)

    def _range_start(self, id: str, index: int) -> int:
        """Goes back from a token of an instance, as far as a walk from there would still take the instance. Returns that index."""
        passed = set()  # the groups that such a walk fills before it gets here
        while True:
            index -= 1  # below 0, it continues at the end of the circle
            other = self._ids[index]
            if other in self._serving:
                passed.add(self._groups[other])
            if other == id or self._groups[id] in passed or len(passed) >= self.replicas:
                return index

    def _clockwise(self, index: int) -> Iterator[str]:
        """The instance of each token, once around."""
        return map(self._ids.__getitem__, range(index - len(self._ids), index))

    def _check_serving(self) -> None:
        if not self._serving:
            raise NoOwnersError("0 of 1 needed owners can serve" if self._tokens else "no instance owns keys")

    def _walk_live(self, index: int, replicas: int) -> tuple[Instance, ...]:
        """Takes healthy ACTIVE instances from different groups, and the healthy JOINING ones that it passes."""
        found: dict[str, Instance] = {}
        full_groups: set[object] = set()
        joining: list[object] = []  # the group of each that was taken
        left = len(self._groups)  # instances that can still be taken; this ends the walk if there are too few groups
        for id in self._clockwise(index):
            if not left or len(full_groups) >= replicas:
                break
            group = self._groups.get(id)
            if group is None or group in full_groups or id in found:
                continue
            found[id] = self.instances[id]
            if id in self._serving:
                full_groups.add(group)
                left -= self._group_sizes[group] - joining.count(group)
            else:
                joining.append(group)
                left -= 1
        return tuple(found.values())

    def _find_owners(self, index: int, operation: str) -> Owners:
        if operation == "live" or not self._tokens:
            self._check_serving()
            fit = tuple(one for one in self._walk_live(index, self.replicas) if one.state == "ACTIVE")
            owners = Owners(fit, len(fit) - 1)
        else:
            owners = self._walk_for_quorum(index, operation)
        self._known_owners[operation, index] = owners
        return owners

    def _walk_for_quorum(self, index: int, operation: str) -> Owners:
        serving, extending = OPERATIONS[operation]
        found = []
        seen: set[str] = set()
        full_zones = set()
        counted = 0
        for id in self._clockwise(index):
            if counted == self.replicas or len(seen) == len(self._tokens_by_id):
                break
            if id in seen:
                continue
            seen.add(id)
            instance = self.instances[id]
            if self.zone_aware and instance.zone in full_zones:
                continue
            found.append(instance)
            if extending and instance.state in extending:
                continue  # another one takes its place
            counted += 1
            if instance.zone:
                full_zones.add(instance.zone)
        fit = tuple(one for one in found if one.healthy and one.state in serving)
        needed = max(self.replicas, len(found)) // 2 + 1
        if len(fit) < needed:
            raise NoOwnersError(f"{len(fit)} of {needed} needed owners can serve")
        return Owners(fit, len(fit) - needed)

    def moves_since(self, before: Ring) -> Iterator[Move]:
        """The keys that another instance handles than before. Slow in large rings: 1 s for 100,000 tokens."""
        if before.key_hash != self.key_hash:  # every range has other keys now
            before = Ring({}, [], [], 1, False)
        bounds = sorted(set(before._tokens) | set(self._tokens))
        last = None
        for i, start in enumerate(bounds):
            move = Move(start, bounds[(i + 1) % len(bounds)], before._first(start), self._first(start))
            if last and last.end == move.start and last[2:] == move[2:]:
                last = last._replace(end=move.end)
                continue
            if last and last.before != last.after:
                yield last
            last = move
        if last and last.before != last.after:
            yield last

    def _first(self, key: int) -> str | None:
        try:
            return self.owners_of(key).instances[0].id
        except NoOwnersError:
            return None

    def _has_owners(self) -> bool:
        return bool(self._serving)

    def _has_quorums(self) -> bool:
        """Counts instead of looking up all keys, so it can deny what lookups would still achieve."""
        zones = [self.instances[id].zone if self.zone_aware else "" for id in self._serving]
        serving = zones.count("") + len(set(zones) - {""})
        return serving > self.replicas // 2 and len(self._tokens_by_id) - len(self._serving) <= (self.replicas - 1) // 2

    def _places_keys_like(self, other: Ring) -> bool:
        """Whether a hand-over listener can ignore the differences, such as addresses."""
        of_ring = attrgetter("_tokens_by_id", "replicas", "zone_aware", "key_hash")
        of_instance = attrgetter("incarnation", "state", "healthy", "zone")
        return (
            of_ring(self) == of_ring(other)
            and self.instances.keys() == other.instances.keys()
            and all(one is other.instances[id] or of_instance(one) == of_instance(other.instances[id]) for id, one in self.instances.items())
        )

    def _circle_for(self, tokens_by_id: Mapping[str, Sequence[int]]) -> tuple[Sequence[int], Sequence[str]]:
        """The ascending tokens of a later view, and their IDs. Loops over the tokens that differ, and copies the rest in slices."""
        # A list is faster to search while it is small. An array is much faster to copy, and takes a tenth of the memory.
        tokens: MutableSequence[int] = [] if sum(map(len, tokens_by_id.values())) < 20_000 else array("I")
        if not self._tokens:
            pairs = sorted((one, id) for id, own in tokens_by_id.items() for one in own)
            tokens.extend([pair[0] for pair in pairs])
            return tokens, [pair[1] for pair in pairs]
        edits: list[tuple[int, str, bool]] = []  # token, ID, and whether it is added or removed
        for id in {*self._tokens_by_id, *tokens_by_id}:
            before, after = self._tokens_by_id.get(id, ()), tokens_by_id.get(id, ())
            if before is not after and before != after:
                now = set(after)
                edits += [(one, id, one in now) for one in now.symmetric_difference(before)]
        if not edits:
            return self._tokens, self._ids
        ids: list[str] = []
        copied = 0
        for one, id, added in sorted(edits):
            index = _index_of(self._tokens, self._ids, one, id)
            tokens.extend(self._tokens[copied:index])
            ids += self._ids[copied:index]
            if added:
                tokens.append(one)
                ids.append(id)
            copied = index if added else index + 1
        tokens.extend(self._tokens[copied:])
        ids += self._ids[copied:]
        return tokens, ids


def _index_of(tokens: Sequence[int], ids: Sequence[str], token: int, id: str) -> int:
    """Where the token of an instance is, or belongs. Equal tokens are ordered by ID."""
    index = bisect_left(tokens, token)
    while index < len(tokens) and tokens[index] == token and ids[index] < id:
        index += 1
    return index


def _by_id(tokens: Iterable[int], ids: Iterable[str]) -> dict[str, list[int]]:
    result: dict[str, list[int]] = {}
    for one, id in zip(tokens, ids):
        result.setdefault(id, []).append(one)
    return result


class _Usable:
    """A usable view, and when the daemon last confirmed it."""

    def __init__(self, ring: Ring, confirmed: float):
        self.ring = ring
        self.confirmed = confirmed
        self.needed = False  # whether a lookup for a quorum had to use it


class _Keeper:
    """Keeps the last usable view while daemons stop and start: docs/clients.md, "While daemons restart"."""

    def __init__(self, is_usable: Callable[[Ring], bool]):
        self._is_usable = is_usable
        self._last: _Usable | None = None  # None before the first, and once it is given up
        self._keeping = False  # a later view than the last usable one has arrived
        self._kept = 0.0  # seconds with a connection since that view
        self._heard = 0.0

    def update(self, view: Ring, failing: set[str], first: bool, now: float) -> _Usable | None:
        """Takes the daemon's view, which may be the first of a connection. Returns the older view that is kept."""
        if self._is_usable(view):
            self._last, self._keeping, self._kept = _Usable(view, now), False, 0.0
        elif self._last:
            if self._keeping and not first:
                self._kept += now - self._heard
            # After a start, checks fail until their first result.
            self._keeping = self._keeping or first or not failing & self._last.ring._serving
            if not self._keeping or self._kept >= _MAX_KEPT:
                self._last = None
        self._heard = now
        return self._last if self._keeping else None


class _Daemon:
    """The address of a daemon, with the certificates and the token for it. Finds what isn't given as the commands do."""

    def __init__(self, url: str | None, token: str, ca_file: str | None):
        usual = _whole_url(os.environ.get("RING_DAEMON_URL", ""))
        whole = _whole_url(url) if url else usual
        self.url = _without_secrets(whole)  # for messages
        try:
            bare = re.sub("://[^/]*@", "://", whole, count=1)  # a user and a password are ignored
            parts = urllib.parse.urlsplit(bare)
            self.host = parts.hostname or ""
            self.port = parts.port or (443 if parts.scheme == "https" else 80)
            if parts.scheme not in ("http", "https") or not self.host or parts.query or parts.fragment:
                raise ValueError
            if not re.fullmatch(r"(\[\S+]|[^\s:\[\]]+)(:\d*)?", parts.netloc):  # urlsplit overlooks spaces, and text beside brackets
                raise ValueError
        except ValueError:
            raise ValueError(f"{self.url!r} isn't the URL of a daemon: use http://HOST:PORT") from None
        self.path = parts.path
        self.https = parts.scheme == "https"
        self.loopback = _is_loopback(self.host)
        self._is_usual = self.loopback or whole == usual  # then the environment describes this daemon
        self._ca_file = ca_file
        self._usual_ca_file = os.environ.get("RING_DAEMON_CA_FILE")
        self._cert_file = os.environ.get("RING_DAEMON_CERT_FILE")
        self._key_file = os.environ.get("RING_DAEMON_KEY_FILE")
        self._token_file = os.environ.get("RING_DAEMON_TOKEN_FILE")
        self._given_token = token.strip() if token else ""
        if self._given_token and not re.fullmatch("[ -~]+", self._given_token):
            raise ValueError("the token must be one line of ASCII text")
        self.token = self.read_token()
        self.tls = self._tls_context()
        self.upgraded = False  # whether the daemon has asked for https, although the URL says http

    def read_token(self) -> str:
        if self._given_token or not self._is_usual:
            return self._given_token
        file = self._token_file
        # Only for the default address: another port of this host may be a tunnel, or another user's program.
        if not file and not self._cert_file and re.fullmatch(r"(?i)https?://(127\.0\.0\.1|localhost):7980", self.url):
            file = next((one for one in _DEFAULT_TOKEN_FILES if os.access(one, os.R_OK)), None)
        if not file:
            return ""
        with _naming(file), open(file, "rb") as source:
            text = source.read(10_000).strip()
        if not re.fullmatch(b"[!-~]+", text):
            raise ValueError(f"{file} must contain one line with a token")
        return text.decode()

    def _tls_context(self) -> ssl.SSLContext:
        ca_file = self._ca_file or self._usual_ca_file
        if not self.https and not ca_file:
            # Used only if a daemon on loopback asks for https. It is checked no more than it would be without TLS.
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        else:
            with _naming(ca_file or "the system's certificates"):
                context = ssl.create_default_context(cafile=ca_file)
            if self._usual_ca_file and not self._ca_file and not self._is_usual:
                context.load_default_certs()  # the environment's CA may be for other daemons than this one
            context.check_hostname = not self.loopback  # the certificate may name only the address that other hosts use
        if bool(self._cert_file) != bool(self._key_file):
            raise ValueError("set RING_DAEMON_CERT_FILE and RING_DAEMON_KEY_FILE together")
        if self._cert_file:
            with _naming(f"{self._cert_file} and {self._key_file}"):
                context.load_cert_chain(self._cert_file, self._key_file, password="")  # never prompts
        return context


def _whole_url(text: str) -> str:
    text = text.strip() or _DEFAULT_URL
    return (text if "://" in text else "http://" + text).rstrip("/")


def _without_secrets(url: str) -> str:
    """Hides what may be a password, or a token in the query. The URL may be invalid."""
    return re.sub(r"(?s)\?.*=.*", "?***", re.sub(r"(?s)^(\w+://)?.*@", r"\1***@", url))


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


@contextlib.contextmanager
def _naming(file: str) -> Iterator[None]:
    """Puts the name of a file into errors, because the module ssl leaves it out."""
    try:
        yield
    except OSError as error:
        raise type(error)(error.errno, f"can't use {file}: {error.strerror}") from None


def _describe(error: BaseException) -> str:
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__


class _RequestError(Exception):
    """A request has failed. The status is 0 if there was no usable answer."""

    def __init__(self, message: str, status: int = 0, problem_type: str = ""):
        super().__init__(message)
        self.status = status
        self.problem_type = problem_type
        self.id_taken = status == 409 and problem_type == "/problems/id-taken"
        self.temporary = (status in (0, 408, 429) or status >= 500) and problem_type != "/problems/too-many-registrations"


class _Connection:
    """Sends one thread's requests to a daemon, and keeps the socket open between them. Any thread may abort it."""

    def __init__(self, daemon: _Daemon):
        self._daemon = daemon
        self._http = http.client.HTTPConnection(daemon.host, daemon.port)
        self._socket: socket.socket | None = None  # http.client forgets it while it reads a response without a length
        self._response: http.client.HTTPResponse | None = None
        self._aborted = False
        _connections.add(self)

    def request(
        self, method: str, path: str, timeout: float, body: bytes | None = None, accept: str = "application/json"
    ) -> http.client.HTTPResponse:
        """Returns a successful response, whose body is still to be read. Raises _RequestError for any other."""
        daemon = self._daemon
        token, secured, token_renewed = daemon.token, daemon.https or daemon.upgraded, False
        while True:
            headers = {"Accept": accept}
            if token:
                headers["Authorization"] = "Bearer " + token
            if body:
                headers["Content-Type"] = "application/json"
            with self.failing_as_request():
                if not self._http.sock:
                    self._connect(secured, timeout)
                self._http.sock.settimeout(timeout)
                self._http.request(method, daemon.path + path, body, headers)
                response = self._response = self._http.getresponse()
            if 200 <= response.status < 300:
                return response
            refusal = self._refusal(response)
            self.close()
            if not secured and daemon.loopback and "Upgrade" in response.headers and "X-Ring-Daemon" in response.headers:
                secured = daemon.upgraded = True
            elif response.status == 401 and not token_renewed:
                try:
                    daemon.token = daemon.read_token()
                except (OSError, ValueError) as unusable:
                    raise _RequestError(f"{refusal} ({unusable})", 401) from None
                if daemon.token == token:
                    raise refusal
                token, token_renewed = daemon.token, True
            else:
                raise refusal

    @contextlib.contextmanager
    def failing_as_request(self) -> Iterator[None]:
        """Turns a broken connection and an answer that can't be understood into a _RequestError."""
        try:
            yield
        except (OSError, http.client.HTTPException, ValueError, LookupError, TypeError, AttributeError, OverflowError) as error:
            self.close()
            raise _RequestError(f"{self._daemon.url}: {_describe(error)}") from error

    def _connect(self, secured: bool, timeout: float) -> None:
        daemon = self._daemon
        daemon.upgraded = False  # unless the handshake works: the daemon may have been restarted without TLS
        self._socket = socket.create_connection((daemon.host, daemon.port), timeout)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if secured:
            self._socket = daemon.tls.wrap_socket(self._socket, server_hostname=daemon.host, do_handshake_on_connect=False)
        if self._aborted:
            raise ConnectionAbortedError("the client is closed")
        if isinstance(self._socket, ssl.SSLSocket):
            self._socket.do_handshake()
            daemon.upgraded = True
        self._http.sock = self._socket

    def _refusal(self, response: http.client.HTTPResponse) -> _RequestError:
        detail, problem_type = response.reason, ""
        with contextlib.suppress(OSError, http.client.HTTPException, ValueError, LookupError, TypeError):  # it may come from a proxy
            problem = json.loads(response.read(10_000))
            detail, problem_type = problem["detail"], problem["type"]
        if response.status == 401:
            detail = f"{detail} Pass a token, set RING_DAEMON_TOKEN_FILE, or add this user to the group ring-daemon-workers."
        return _RequestError(f"{self._daemon.url} answers {response.status}: {detail}", response.status, problem_type)

    def close(self) -> None:
        """The next request connects again."""
        self._http.close()
        for one in self._response, self._socket:
            if one:
                one.close()
        self._response = self._socket = None

    def abort(self) -> None:
        """Ends the current request at once, and refuses later ones."""
        self._aborted = True
        current = self._socket
        if current:
            with contextlib.suppress(OSError):  # it is closed already
                socket.socket.shutdown(current, socket.SHUT_RDWR)  # SSLSocket's method would disturb the thread that reads

    def _after_fork(self) -> None:
        """Closes only the child's copy of the socket, so that the daemon still notices when the parent dies."""
        descriptor = self._socket.detach() if self._socket else -1
        if descriptor >= 0:
            with contextlib.suppress(OSError):  # another thread was closing it
                os.close(descriptor)


def _ring_path(ring: str) -> str:
    return "/api/v1/rings/" + urllib.parse.quote(ring, safe="")


class Handover:
    """A change of the ring, as the listener on_handover gets it.

    The listener fetches the gained ranges from the peers, sends lost keys to their holders, and deletes those that are still lost.
    If it raises, it is called again with the latest view, and gains everything since the last call that it finished.
    """

    def __init__(self, client: RingClient, ring: Ring, gained: Ranges):
        self.ring = ring  # the view of this change
        self.gained = gained  # what this instance holds in that view, and didn't in the last one that the listener finished
        self.peers = tuple(one for one in ring.instances.values() if one.healthy and one.id != client.self_id)
        self._client = client

    def lost(self, key: str | bytes) -> bool:
        """Whether this instance doesn't hold the key, by the latest view. Ask again just before you delete."""
        return not any(map(self._client._is_self, self.holders(key)))

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key, by the latest view."""
        return self._client.holders(key)


class _Listener:
    """Calls on_handover in a thread of its own, until it has finished the client's latest view. The client's lock guards all fields."""

    def __init__(self, client: RingClient, on_handover: Callable[[Handover], object], delay: float):
        self.finished = Ring({}, [], [], 1, False)  # the view of the last call that returned
        self.failure = ""  # of the last call
        self.stopped = False
        self.thread = threading.Thread(target=self._run, args=(delay,), name="ring-handover-" + client._name, daemon=True)
        self._client = client
        self._on_handover = on_handover
        self._finished_changes = 0  # the client's number of changes at that view

    def is_due(self) -> bool:
        return not self.stopped and self._finished_changes != self._client._changes and self._client._knows_self()

    def progress(self) -> str:
        """What renewals tell the daemon, which waits for "done" when its host is drained."""
        client = self._client
        with client._changed:
            own = client._self_in(self.finished)
            # A listener keeps the keys that have no holder, so it is only done if another instance serves.
            if self._finished_changes == client._changes and own and not own.healthy and self.finished._has_owners():
                return "done"
            return "failing" if self.failure else "pending"

    def _run(self, delay: float) -> None:
        client = self._client
        held = Ranges()  # in the finished view
        while True:
            with client._changed:
                client._changed.wait_for(lambda: self.stopped, delay)
                client._changed.wait_for(lambda: self.stopped or self.is_due())
                if self.stopped:
                    return
                view, changes, id = client._sent, client._changes, client.self_id
            holds = view.ranges(id)
            try:
                self._on_handover(Handover(client, view, holds - held if view.key_hash == self.finished.key_hash else holds))
                failure, delay = "", 0
            except BaseException as error:  # also sys.exit(), which would end only this thread
                failure, delay = "the hand-over listener has failed: " + _describe(error), min(2, delay * 2) if self.failure else 0.1
                if failure != self.failure:
                    # Peers that refuse or are away are usual during a deploy, so those errors get no traceback.
                    _logger.warning("Ring %s: %s. It will be called again", client._name, failure, exc_info=not isinstance(error, OSError))
            with client._changed:
                self.failure = failure
                if not failure:
                    self.finished, self._finished_changes, held = view, changes, holds
                client._report(client._view_problem)


def _check_listener(on_handover: object) -> None:
    if on_handover is not None and (not callable(on_handover) or inspect.iscoroutinefunction(on_handover)):
        raise TypeError("on_handover must be a function that returns when its work is done, so it can't be async")


class RingClient:
    """Follows a ring in a thread of its own. While daemons restart or can't be reached, lookups continue with the last usable view.

    In a forked child it follows the ring again, but on_handover runs only in the parent.
    """

    def __init__(
        self,
        ring: str = "default",
        urls: Sequence[str] = (),
        token: str = "",
        ca_file: str | None = None,
        on_change: Callable[[Ring, Ring], object] | None = None,
        on_handover: Callable[[Handover], object] | None = None,
    ):
        """The first of urls is the daemon of this host; others are used while it can't be reached.

        Without urls, token or ca_file it finds them as the commands do. on_change gets the view before and after each change, and
        delays the next one. on_handover has a thread of its own, and works for the instance of this host's daemon.
        """
        _check_listener(on_handover)
        daemons = [_Daemon(url, token, ca_file) for url in ([urls] if isinstance(urls, str) else urls or [""])]
        self._set_up(ring, daemons, threading.Condition(), on_change)
        self._start(on_handover, 0)

    def _set_up(
        self, ring: str, daemons: Sequence[_Daemon], changed: threading.Condition, on_change: Callable[[Ring, Ring], object] | None
    ) -> None:
        """Has no daemons if a FakeRing provides the views."""
        self.ring = Ring({}, [], [], 1, False)
        self.self_id = ""  # the instance of the first daemon, so of this host; or that of the registration
        self.leader: tuple[str, int] | None = None  # id and epoch
        self.problem = "no daemon has answered yet"  # or why lookups use an older view, or the listener fails; otherwise empty
        self._name = ring
        self._daemons = daemons
        self._on_change = on_change
        self._changed = changed  # the lock for changes of all fields; notified after each
        self._sent = self.ring  # the daemon's view
        self._has_view = False
        self._first_has_answered = False
        self._changes = 0  # how often the daemon's view has changed in a way that matters for a hand-over
        self._failing: set[str] = set()  # its ACTIVE instances whose check fails
        self._owners_keeper = _Keeper(Ring._has_owners)
        self._quorums_keeper = _Keeper(Ring._has_quorums)
        self._for_quorums: _Usable | None = None
        self._view_problem = self.problem
        self._confirmed = time.monotonic()  # the view in use, which may be a kept one
        self._restart_grace = 0.0
        self._fresh_until = -math.inf  # until then, the daemon's view is young enough for is_mine and holds
        self._incarnation = ""  # of the registration that this client belongs to, if any
        self._valid_until = math.inf  # of that registration
        self._forked = False
        self._closed = False
        self._listener: _Listener | None = None
        self._follower: threading.Thread | None = None
        self._stream: _Connection | None = None

    def _start(self, on_handover: Callable[[Handover], object] | None, delay: float) -> None:
        if on_handover:
            self._listener = _Listener(self, on_handover, delay)
            self._listener.thread.start()
        _clients.add(self)
        if self._daemons:
            self._follower = threading.Thread(target=self._follow, name="ring-client-" + self._name, daemon=True)
            self._follower.start()

    def wait(self, seconds: float) -> None:
        """Waits until an instance serves, so that lookups work. Raises TimeoutError only if no view has arrived in that time."""
        with self._changed:
            self._changed.wait_for(lambda: self.ring._has_owners() or self._closed, seconds)
            if not self._has_view:
                raise TimeoutError(f"ring {self._name} isn't known: {self.problem}")

    def owner(self, key: str | bytes) -> Instance:
        """The instance that handles the key now."""
        return self.ring.owner(key)

    def owners(self, key: str | bytes, operation: str = "live", *, count: int | None = None) -> Owners:
        """The instances that handle the key now, or those to ask for another operation. count is as in Ring.owners.

        Unlike a lookup in self.ring, this one uses an older view if the key has no quorum while daemons restart.
        """
        ring = self.ring
        try:
            return ring.owners_of(ring.token_of(key), operation) if count is None else ring.owners(key, operation, count=count)
        except NoOwnersError:
            if operation == "live":
                raise
        with self._changed:
            try:
                return self.ring.owners(key, operation)  # it may have changed since
            except NoOwnersError:
                older = self._for_quorums
                if not older:
                    raise
            older.needed = True
            self._report(self._view_problem or _NO_QUORUM)
        return older.ring.owners(key, operation)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key, by the daemon's latest view. Write to all of them. May be empty."""
        return self._sent.holders(key)

    def is_mine(self, key: str | bytes) -> bool:
        """Whether the own instance handles the key. False once the daemon has been silent for its restart_grace and 10 s."""
        current = self._is_current()
        try:
            return self._is_self(self._sent.owner(key)) and current
        except NoOwnersError:
            return False

    def holds(self, key: str | bytes) -> bool:
        """Whether the own instance is among the holders of the key. Turns false like is_mine."""
        current = self._is_current()
        return any(map(self._is_self, self._sent.holders(key))) and current

    def age(self) -> float:
        """How many seconds ago the daemon confirmed the view; at most 10 while there is no problem."""
        if not self._daemons:
            return 0.0
        older = self._for_quorums
        return time.monotonic() - (older.confirmed if older and older.needed else self._confirmed)

    def close(self) -> None:
        """Stops following. Lookups continue with the last view, but is_mine and holds are false."""
        with self._changed:
            self._closed, self._fresh_until = True, -math.inf
            if self._listener:
                self._listener.stopped = True
            if self._stream:
                self._stream.abort()
            self._report("the client is closed")

    def _is_current(self) -> bool:
        """Call it before reading the view, so that an old view is never judged by the age of a newer one."""
        self._check_not_forked()
        now = time.monotonic()
        return now < self._fresh_until and now < self._valid_until

    def _check_not_forked(self) -> None:
        if self._forked and self._incarnation:
            raise RegistrationError(f"{self.self_id} is the registration of the parent process: call register() after the fork")

    def _is_self(self, instance: Instance) -> bool:
        return instance.id == self.self_id and self._incarnation in ("", instance.incarnation)

    def _self_in(self, view: Ring) -> Instance | None:
        instance = view.instances.get(self.self_id)
        return instance if instance and self._is_self(instance) else None

    def _knows_self(self) -> bool:
        """Whether a listener can rely on the daemon's view. Otherwise it would take all keys for lost."""
        return self._self_in(self._sent) is not None if self._incarnation else self._first_has_answered

    def _report(self, view_problem: str) -> None:
        """Updates problem, and wakes all that wait for a change. The caller has the lock."""
        self._view_problem = view_problem
        self.problem = view_problem or (self._listener.failure if self._listener else "")
        self._changed.notify_all()

    def _after_fork(self) -> None:
        """A child has only the thread that forked, and locks may be held by threads that it doesn't have."""
        self._changed = threading.Condition()
        self._forked, self._stream = True, None
        if self._listener:
            self._listener.stopped, self._listener = True, None
        if self._follower is threading.current_thread():
            self._on_change = None  # it would fork again in each child, without end
        if not self._closed:
            self.problem = self._view_problem
            self._start(None, 0)

    def _follow(self) -> None:
        pause = 0.1
        longest_pause = 0.3 if self._incarnation else 2.0
        while not self._closed and self._follower is threading.current_thread():
            if any(self._follow_one(daemon) for daemon in self._daemons):
                pause = 0.1
            with self._changed:
                self._changed.wait_for(lambda: self._closed, pause * random.uniform(0.5, 1.5))
            pause = min(longest_pause, pause * 2)

    def _follow_one(self, daemon: _Daemon) -> bool:
        """Follows a daemon until the connection ends; returns whether it has sent the ring."""
        with self._changed:
            if self._closed:
                return False
            stream = self._stream = _Connection(daemon)
        first, answered, event = daemon is self._daemons[0], False, ""
        try:
            path = f"{_ring_path(self._name)}?tokens=true&{_KNOWN_HASHES}"
            response = stream.request("GET", path, 2.5 * _MAX_SILENCE, accept="text/event-stream")
            tried = time.monotonic()
            with stream.failing_as_request():
                for line in response:
                    if answered and not first and time.monotonic() - tried > 5:
                        if self._first_answers():
                            return True
                        tried = time.monotonic()
                    before = self.ring
                    if line.startswith(b"event: "):
                        event = line[7:].decode().strip()
                    elif line.startswith(b"data: ") and event in ("ring", "change"):
                        self._receive(event, json.loads(line[6:]), first)
                        answered = True
                        self._announce(before)
                    elif line.startswith(b":") and answered:
                        self._choose_view(False)  # confirms the view, or ends the time for which an older one is kept
                        if self.ring is not before:
                            self._announce(before)
            problem = f"{daemon.url}: the daemon has closed the connection"
        except _RequestError as error:
            problem = str(error)
        finally:
            stream.close()
        with self._changed:
            if not self._closed:
                self._report(problem)
        return answered

    def _first_answers(self) -> bool:
        """Asks for the stream, because a daemon that is starting refuses only that."""
        try:
            with contextlib.closing(_Connection(self._daemons[0])) as connection:
                connection.request("GET", f"{_ring_path(self._name)}?{_KNOWN_HASHES}", 2, accept="text/event-stream")
        except _RequestError:
            return False
        return True

    def _receive(self, event: str, data: Mapping[str, Any], first: bool) -> None:
        """Takes an event of the stream. first is whether it comes from the daemon of this host."""
        before = self._sent
        whole = event == "ring"
        key_hash = data.get("keyHash", "fnv1a") if whole else before.key_hash  # older daemons don't name it
        if key_hash not in _KEY_HASHES:
            raise ValueError(f"the ring has key_hash {key_hash}, which this client doesn't know: upgrade it")
        instances = {} if whole else dict(before.instances)
        tokens_by_id = {} if whole else dict(before._tokens_by_id)
        failing = set() if whole else set(self._failing)
        for gone in () if whole else data["removed"]:
            del instances[gone]
            failing.discard(gone)
            tokens_by_id.pop(gone, None)
        for one in data["instances"]:
            id = one["id"]
            instances[id] = _instance(one)
            failing.discard(id)
            if one["state"] == "ACTIVE" and one["status"] == "failing":
                failing.add(id)
            if one.get("tokens"):
                tokens_by_id[id] = array("I", one["tokens"])
            elif "tokens" in one:  # otherwise they are the same as before
                tokens_by_id.pop(id, None)
        tokens, ids = before._circle_for(tokens_by_id)
        replicas = data["replicationFactor"] if whole else before.replicas
        zone_aware = data["zoneAware"] if whole else before.zone_aware
        view = Ring(instances, tokens, ids, replicas, zone_aware, key_hash, _tokens_by_id=tokens_by_id)
        self_id = data["selfId"] if whole and first and not self._incarnation else self.self_id
        leader = (data["leaderId"], data["epoch"]) if data["leaderId"] else None
        with self._changed:
            if self._closed:
                return
            if not self._has_view or self_id != self.self_id or not view._places_keys_like(before):
                self._changes += 1
            if whole:
                self._restart_grace = data.get("restartGraceMillis", 5000) / 1000  # older daemons don't name it
            self._sent, self._failing, self.self_id, self.leader = view, failing, self_id, leader
            self._has_view = True
            self._first_has_answered |= first
            self._choose_view(whole)

    def _choose_view(self, first_of_connection: bool) -> None:
        with self._changed:
            if self._closed:
                return
            now = time.monotonic()
            kept = self._owners_keeper.update(self._sent, self._failing, first_of_connection, now)
            older = self._quorums_keeper.update(self._sent, self._failing, first_of_connection, now)
            self.ring, self._confirmed = (kept.ring, kept.confirmed) if kept else (self._sent, now)
            self._for_quorums = older = older if older and older.ring.key_hash == self.ring.key_hash else None
            self._fresh_until = now + self._restart_grace + _MAX_SILENCE
            self._report(_NO_OWNERS if kept else _NO_QUORUM if older and older.needed else "")

    def _announce(self, before: Ring) -> None:
        if self._on_change and not self._closed:
            try:
                self._on_change(before, self.ring)
            except BaseException:  # also sys.exit(), which would end only this thread
                _logger.exception("on_change of ring %s has failed", self._name)


class _Confirmation(NamedTuple):
    """A daemon's answer to a registration."""

    state: str
    registered_at: str
    sent: float  # when the request was sent
    valid_until: float


class _Registrar(Protocol):
    """Where one process is registered: at a daemon, or in a FakeRing. Failures are raised as _RequestError."""

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        """Sends the registration, and is answered at once."""

    def delete(self, timeout: float) -> None:
        """Removes the registration."""

    def stop_renewing(self) -> None:
        """Ends the renewal that is waiting."""


class _HttpRegistrar:
    """The requests about one registration."""

    def __init__(self, daemon: _Daemon, ring: str, id: str, fields: Mapping[str, Any]):
        self._daemon = daemon
        self._path = f"{_ring_path(ring)}/registrations/{urllib.parse.quote(id, safe='')}"
        self._fields = fields
        self.renewals = _Connection(daemon)

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            return self._put(connection, "", state, registered_at, timeout)

    def renew(self, state: str, registered_at: str, handover: str) -> _Confirmation:
        """Waits at the daemon, which takes a connection that breaks meanwhile for the death of this process."""
        return self._put(self.renewals, "?wait=3s&handover=" + handover, state, registered_at, timeout=6)

    def _put(self, connection: _Connection, query: str, state: str, registered_at: str, timeout: float) -> _Confirmation:
        fields = {**self._fields, "state": state, "registeredAt": registered_at or None}
        body = json.dumps({name: value for name, value in fields.items() if value is not None}).encode()
        sent = time.monotonic()
        response = connection.request("PUT", self._path + query, timeout, body)
        with connection.failing_as_request():
            answer = json.loads(response.read(100_000))
            if answer["state"] not in _STATES:
                raise ValueError(f"the registration has the state {answer['state']}, which this client doesn't know: upgrade it")
            return _Confirmation(answer["state"], answer["registeredAt"], sent, sent + answer["validMillis"] / 1000)

    def delete(self, timeout: float) -> None:
        with contextlib.closing(_Connection(self._daemon)) as connection:
            connection.request("DELETE", f"{self._path}?incarnation={self._fields['incarnation']}", timeout)

    def stop_renewing(self) -> None:
        self.renewals.abort()


def _request_timeout(deadline: float) -> float:
    """Even the last attempt before a deadline gets the time to succeed."""
    return min(5.0, max(1.0, deadline - time.monotonic()))


class Registration:
    """This process as an instance of a ring. register() makes it; `with` calls leave() at the end. Any thread may use it.

    It is JOINING until ready(), ACTIVE until leave(), and LEAVING until the listener has handed over its keys.
    In a forked child, lookups work, but is_mine, holds, ready and leave raise RegistrationError.
    """

    def __init__(self, client: RingClient, id: str, incarnation: str, registrar: _Registrar, first: _Confirmation, ttl: float):
        self.id = id
        self.incarnation = incarnation
        self.ring = client  # for lookups; its lock guards the fields below
        self._registrar = registrar
        self._ttl = ttl
        self._state = "JOINING"  # what renewals say
        self._confirmation = first  # the answer to the request that was sent last
        self._failure = ""  # of the last request
        self._ended = ""  # why it isn't renewed any more
        self._was_ready = False
        self._leaver: threading.Thread | None = None  # the thread that has called leave() first
        self._has_left = False
        self._renewer: threading.Thread | None = None
        client.self_id, client._incarnation, client._valid_until = id, incarnation, first.valid_until

    def __enter__(self) -> Registration:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        if not self.ring._forked:
            self.leave()

    @property
    def problem(self) -> str:
        """What is wrong with the registration, the view or the listener; otherwise empty."""
        client = self.ring
        if client._forked:
            return client.problem
        own = client._self_in(client._sent)
        if self._ended or self._failure:
            return self._ended or self._failure
        if time.monotonic() >= client._valid_until:
            return "the daemon's confirmation of the registration has run out"
        if isinstance(own, _Registered) and not own.healthy:
            return "; ".join(filter(None, [f"{self.id} isn't healthy: {own._reason}", client.problem]))
        return client.problem or ("" if own else f"the daemon's view doesn't show {self.id}")

    def is_mine(self, key: str | bytes) -> bool:
        """Whether this process handles the key. False while the daemon doesn't confirm the registration, or the view is too old."""
        return self.ring.is_mine(key)

    def holds(self, key: str | bytes) -> bool:
        """Whether this process is among the holders of the key. Refuse to store other keys. Turns false like is_mine."""
        return self.ring.holds(key)

    def holders(self, key: str | bytes) -> tuple[Instance, ...]:
        """The instances that store the key. Write to all of them. May be empty."""
        return self.ring.holders(key)

    def ready(self, timeout: float = 60.0) -> None:
        """Waits until the listener has fetched this process's keys, and then becomes ACTIVE. Raises TimeoutError with the cause."""
        self._check_caller("ready")
        client, listener = self.ring, self.ring._listener
        deadline = time.monotonic() + timeout

        def is_healthy(view: Ring) -> bool:
            own = client._self_in(view)
            return own is not None and own.healthy

        def wait_for(condition: Callable[[], bool]) -> None:
            with client._changed:
                met = client._changed.wait_for(lambda: self._ended or self._leaver or condition(), deadline - time.monotonic())
                if self._ended or self._leaver:
                    raise RegistrationError(self._ended or f"{self.id} is leaving ring {client._name}")
                if not met:
                    raise TimeoutError(f"{self.id} isn't ready in ring {client._name} after {timeout:g} s: {self._cause('ACTIVE')}")

        while self._state == "JOINING":
            wait_for(lambda: is_healthy(client._sent) and (not listener or is_healthy(listener.finished)))
            if not self._send(lambda: self._registrar.put("ACTIVE", self._confirmation.registered_at, _request_timeout(deadline))):
                time.sleep(random.uniform(0.1, 0.3))
            wait_for(lambda: self._state != "JOINING" or time.monotonic() < deadline)
        wait_for(lambda: self._was_ready or self._shows(client._sent, "ACTIVE"))
        self._was_ready = True

    def leave(self, timeout: float = 60.0) -> None:
        """Becomes LEAVING, waits until the listener has handed over the keys, and removes the registration.

        After the timeout it removes the registration all the same, and then raises TimeoutError with the cause.
        """
        self._check_caller("leave")
        client, listener = self.ring, self.ring._listener
        deadline = time.monotonic() + timeout
        with client._changed:
            if self._leaver:  # it is this thread if a signal handler has interrupted leave()
                if not client._changed.wait_for(lambda: self._has_left or self._leaver is threading.current_thread(), timeout):
                    raise TimeoutError(f"{self.id} is still leaving ring {client._name} after {timeout:g} s: {self._cause('LEAVING')}")
                return
            self._leaver, self._state = threading.current_thread(), "LEAVING"
            client._changed.notify_all()
        problems = []
        try:
            if not self._ended:  # if this request fails, the renewals send the state
                self._send(lambda: self._registrar.put("LEAVING", self._confirmation.registered_at, _request_timeout(deadline)))
            with client._changed:
                if not client._changed.wait_for(
                    lambda: not listener or self._ended or self._shows(listener.finished, "LEAVING"), deadline - time.monotonic()
                ):
                    problems.append(f"hasn't handed over its keys after {timeout:g} s: {self._cause('LEAVING')}")
        finally:
            not_removed = self._remove(deadline)
        if not_removed:
            problems.append(f"couldn't remove its registration, which will expire: {not_removed}")
        if problems:
            raise TimeoutError(f"{self.id} has left ring {client._name}, but " + "; and ".join(problems))

    def _check_caller(self, method: str) -> None:
        self.ring._check_not_forked()
        if self.ring._listener and self.ring._listener.thread is threading.current_thread():
            raise RuntimeError(f"{method}() waits for the hand-over listener, so the listener can't call it")

    def _shows(self, view: Ring, state: str) -> bool:
        own = self.ring._self_in(view)
        return own is not None and own.state == state

    def _cause(self, state: str) -> str:
        """Why the way to that state takes so long."""
        listener, problem = self.ring._listener, self.problem
        if listener and listener.failure not in problem:
            return f"{problem}; {listener.failure}"
        busy = listener and listener.is_due()
        return problem or ("the hand-over listener hasn't finished" if busy else f"the daemon's view doesn't show it as {state}")

    def _remove(self, deadline: float) -> str:
        """Stops all threads and removes the registration. Returns why that has failed."""
        client = self.ring
        try:
            registered = self._end(f"{self.id} has left ring {client._name}")
            client.close()
            deadline = min(deadline, time.monotonic() + self._ttl)  # later, the registration has expired anyway
            while registered:
                try:
                    self._registrar.delete(_request_timeout(deadline))
                    break
                except _RequestError as error:
                    if error.id_taken:
                        break
                    if not error.temporary or time.monotonic() >= deadline:
                        return str(error)
                time.sleep(random.uniform(0.1, 0.3))
            return ""
        finally:
            with client._changed:
                self._has_left = True
                client._changed.notify_all()
            for thread in self._renewer, client._follower, client._listener.thread if client._listener else None:
                if thread:
                    thread.join(1)  # a listener that hangs can't be stopped

    def _end(self, reason: str) -> bool:
        """Stops the renewals and the listener. Returns False if that was done before."""
        client = self.ring
        with client._changed:
            if self._ended:
                return False
            self._ended, client._valid_until = reason, -math.inf
            if client._listener:
                client._listener.stopped = True
            client._changed.notify_all()
        self._registrar.stop_renewing()
        return True

    def _lose(self, why: str) -> None:
        if self._end(f"the registration of {self.id} in ring {self.ring._name} is lost, so register again: {why}"):
            _logger.error("The registration of %s in ring %s is lost: %s", self.id, self.ring._name, why)

    def _send(self, request: Callable[[], _Confirmation]) -> bool:
        """Makes a request and notes its result. Returns whether it has succeeded."""
        client = self.ring
        try:
            answer = request()
        except _RequestError as error:
            if error.id_taken:
                self._lose(str(error))
            with client._changed:
                self._failure = f"the registration isn't confirmed: {error}"
            return False
        with client._changed:
            self._failure = ""
            self._state = max(self._state, answer.state, key=_STATES.index)
            if answer.sent >= self._confirmation.sent and not self._ended:
                self._confirmation, client._valid_until = answer, answer.valid_until
            client._changed.notify_all()
        return True

    def _handover_progress(self) -> str:
        return self.ring._listener.progress() if self.ring._listener else "none"

    def _start_renewing(self, registrar: _HttpRegistrar) -> None:
        self._renewer = threading.Thread(target=self._renew, args=(registrar,), name="ring-renewal-" + self.ring._name, daemon=True)
        self._renewer.start()

    def _renew(self, registrar: _HttpRegistrar) -> None:
        failures = 0  # in a row
        with contextlib.closing(registrar.renewals):
            while not self._ended:
                began = time.monotonic()
                if self._send(lambda: registrar.renew(self._state, self._confirmation.registered_at, self._handover_progress())):
                    if failures > 1:
                        _logger.info("The registration of %s in ring %s is confirmed again", self.id, self.ring._name)
                    failures, pause = 0, began + 0.1 - time.monotonic()
                else:
                    # The first failure may be only a closed connection, and the daemon allows a second to replace that.
                    failures += 1
                    pause = 0 if failures == 1 else random.uniform(0.1, min(0.5, 0.1 * failures))
                    if failures == 2 and not self._ended:
                        _logger.warning("%s keeps trying to renew its registration in ring %s: %s", self.id, self.ring._name, self._failure)
                with self.ring._changed:
                    self.ring._changed.wait_for(lambda: self._ended, pause)


def register(
    ring: str,
    *,
    port: int | None = None,
    id: str | None = None,
    address: str | None = None,
    zone: str | None = None,
    weight: int = 1,
    labels: Mapping[str, str] | None = None,
    replicas: int = 1,
    spread: str = "hosts",
    ttl: float = 10.0,
    on_handover: Callable[[Handover], object] | None = None,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> Registration:
    """Makes this process a JOINING instance of a ring, which is created on first use. Call ready() next.

    port, address  where other processes reach this one; the default address is that of the host
    id             decides which keys it gets; by default HOSTNAME-PORT, or without a port the first free HOSTNAME-N
    weight         1 to 32; its share of the keys, relative to the others
    replicas       1 to 16; how many owners a key has
    spread         the owners of a key are on different "hosts", in different "zones", or "anywhere"
    ttl            1 to 600; the seconds for which the registration holds without a renewal
    on_handover    moves this process's data whenever the ring changes; see Handover
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    While the daemon is away or another process has the ID, it tries for twice the ttl. Then it raises RegistrationError.
    """
    _check_name("ring", ring)
    if id is not None:
        _check_name("id", id)
    if port is not None:
        _check_number("port", port, 65535)
    _check_number("weight", weight, 32)
    _check_placement(replicas, spread)
    _check_labels(labels)
    _check_listener(on_handover)
    if not isinstance(ttl, (int, float)) or not 1 <= ttl <= 600:
        raise ValueError(f"ttl must be from 1 to 600 seconds, not {ttl!r}")
    daemon = _Daemon(url, token, ca_file)
    incarnation = os.urandom(12).hex()
    fields = {
        "incarnation": incarnation,
        "address": address,
        "port": port,
        "zone": zone,
        "weight": weight,
        "labels": dict(labels) if labels else None,
        "replicas": replicas,
        "spread": spread,
        "ttl": f"{round(ttl * 1000)}ms",
    }
    deadline = time.monotonic() + 2 * ttl
    number = 1
    while True:
        chosen = id or f"{socket.gethostname()}-{port or number}"
        registrar = _HttpRegistrar(daemon, ring, chosen, fields)
        try:
            first = registrar.put("JOINING", "", _request_timeout(deadline))
            break
        except _RequestError as error:
            numbered = error.id_taken and not id and not port
            if numbered and number < _MAX_NUMBERED_IDS:
                number += 1
            elif not numbered and (error.id_taken or error.temporary) and time.monotonic() < deadline:
                time.sleep(0.25)
            else:
                advice = " (the daemon is too old for registrations: upgrade it)" if error.status in (404, 405) else ""
                raise RegistrationError(f"can't register {chosen} in ring {ring}: {error}{advice}") from None
    client = RingClient.__new__(RingClient)
    client._set_up(ring, [daemon], threading.Condition(), None)
    registration = Registration(client, chosen, incarnation, registrar, first, ttl)
    client._start(on_handover, _FIRST_HANDOVER_DELAY)
    registration._start_renewing(registrar)
    return registration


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


class FakeRing:
    """A ring of applications for unit tests. It needs no daemon or socket, and places keys exactly as daemons do.

        with FakeRing("cache", replicas=2) as ring:
            me = ring.register("a", on_handover=move)
            me.ready()
            ring.add("b")
            ring.settle()      # move has finished its work for b

    All clients have a change when the call that makes it returns. Any thread may use it.
    """

    def __init__(self, name: str = "test", replicas: int = 1, spread: str = "hosts"):
        _check_name("name", name)
        _check_placement(replicas, spread)
        self._name = name
        self._replicas = replicas
        self._spread = spread
        self._changed = threading.Condition()  # also the lock of all clients, so that they get each change at once
        self._instances: dict[str, dict[str, Any]] = {}  # as in a daemon's stream, but with all tokens that they claim
        self._registrations: dict[str, Registration] = {}
        self._clients: list[RingClient] = []

    def __enter__(self) -> FakeRing:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def add(
        self,
        id: str,
        host: str | None = None,
        address: str | None = None,
        labels: Mapping[str, str] | None = None,
        weight: int = 1,
        state: str = "ACTIVE",
        zone: str | None = None,
    ) -> None:
        """Adds a healthy instance that has no process, or replaces the one with this ID. The default host and address are the ID."""
        instance = self._new_instance(id, host, address, labels, weight, state, zone)
        with self._change():
            self._replace(id, instance)

    def remove(self, id: str) -> None:
        """Removes an instance without a hand-over. If it has registered, that registration is lost."""
        with self._change():
            self._find(id)
            self._replace(id, None)

    def fail(self, id: str) -> None:
        """Makes an instance unhealthy, as after a crash. Its ID is then free for register()."""
        with self._change():
            self._find(id).update(status="failing", reason="the test has called fail()")

    def register(
        self,
        id: str,
        host: str | None = None,
        address: str | None = None,
        labels: Mapping[str, str] | None = None,
        weight: int = 1,
        zone: str | None = None,
        on_handover: Callable[[Handover], object] | None = None,
    ) -> Registration:
        """Like ringdaemon.register, but the listener is called without a delay."""
        _check_listener(on_handover)
        instance = self._new_instance(id, host, address, labels, weight, "JOINING", zone)
        with self._change():
            if id in self._instances and self._instances[id]["status"] == "healthy":
                raise RegistrationError(f"can't register {id} in ring {self._name}: a healthy instance has this ID")
            self._replace(id, instance)
            client = self._new_client(None)
            incarnation, first = instance["registration"]["incarnation"], _Confirmation("JOINING", "", 0, math.inf)
            registration = self._registrations[id] = Registration(client, id, incarnation, _FakeRegistrar(self, instance), first, 0)
            client._start(on_handover, 0)
        return registration

    def client(self, on_change: Callable[[Ring, Ring], object] | None = None) -> RingClient:
        """A client that follows this ring. on_change runs in the thread that changes the ring."""
        with self._changed:
            client = self._new_client(on_change)
            before = client.ring
            client._receive("ring", self._event(), True)
        client._announce(before)
        return client

    def settle(self, timeout: float = 60.0) -> None:
        """Waits until all listeners have finished the latest view. Raises TimeoutError with the cause."""

        def busy() -> list[str]:
            due = (one for one in self._clients if one._listener and one._listener.is_due())
            return [f"{one.self_id}: {one.problem or 'the hand-over listener is still running'}" for one in due]

        with self._changed:
            if not self._changed.wait_for(lambda: not busy(), timeout):
                raise TimeoutError(f"ring {self._name} hasn't settled after {timeout:g} s: " + "; ".join(busy()))

    def close(self) -> None:
        """Stops the listeners and closes all clients, without a hand-over."""
        with self._changed:
            for registration in self._registrations.values():
                registration._end(f"the fake ring {self._name} is closed")
            for client in self._clients:
                client.close()

    def _new_instance(
        self, id: str, host: str | None, address: str | None, labels: Mapping[str, str] | None, weight: int, state: str, zone: str | None
    ) -> dict[str, Any]:
        _check_name("id", id)
        _check_number("weight", weight, 32)
        _check_labels(labels)
        if state not in _STATES:
            raise ValueError(f"state must be JOINING, ACTIVE or LEAVING, not {state!r}")
        host = host or id
        return {
            "id": id,
            "address": address or host,
            "zone": {"hosts": host, "zones": zone or host, "anywhere": zone}[self._spread],
            "state": state,
            "status": "healthy",
            "tokens": {_mixed(f"{self._name}/{id}/{i}") for i in range(_TOKENS_PER_WEIGHT * weight)},
            "registration": {"incarnation": os.urandom(12).hex(), "host": host, "labels": dict(labels or {})},
        }

    def _new_client(self, on_change: Callable[[Ring, Ring], object] | None) -> RingClient:
        client = RingClient.__new__(RingClient)
        client._set_up(self._name, [], self._changed, on_change)
        self._clients.append(client)
        return client

    def _find(self, id: str) -> dict[str, Any]:
        if id not in self._instances:
            raise ValueError(f"ring {self._name} has no instance {id!r}")
        return self._instances[id]

    def _replace(self, id: str, instance: dict[str, Any] | None) -> None:
        registration = self._registrations.pop(id, None)
        if registration:
            registration._end(f"the registration of {id} in ring {self._name} is lost: the test has removed or replaced it")
        self._instances.pop(id, None)
        if instance:
            self._instances[id] = instance

    @contextlib.contextmanager
    def _change(self) -> Iterator[None]:
        """Holds the lock during a change, and then gives the new view to all clients."""
        with self._changed:
            yield
            self._clients = [client for client in self._clients if not client._closed]
            views_before = [(client, client.ring) for client in self._clients]
            event = self._event()
            for client in self._clients:
                client._receive("ring", event, True)
        for client, before in views_before:
            client._announce(before)

    def _event(self) -> dict[str, Any]:
        """The whole ring. A token that is claimed twice belongs to an instance that isn't LEAVING, then to the smaller ID."""
        taken: set[int] = set()
        instances = {}
        for one in sorted(self._instances.values(), key=lambda one: (one["state"] == "LEAVING", one["id"])):
            instances[one["id"]] = {**one, "tokens": sorted(one["tokens"] - taken)}
            taken |= one["tokens"]
        return {
            "replicationFactor": self._replicas,
            "zoneAware": self._spread != "anywhere",
            "keyHash": "mixed",
            "restartGraceMillis": math.inf,  # so that views don't age
            "selfId": "",
            "leaderId": None,
            "instances": [instances[id] for id in sorted(instances)],
        }


class _FakeRegistrar:
    """One registration in a FakeRing. It never expires, so it needs no renewals."""

    def __init__(self, ring: FakeRing, instance: dict[str, Any]):
        self._ring = ring
        self._instance = instance  # once the ring has dropped it, changes have no effect

    def put(self, state: str, registered_at: str, timeout: float) -> _Confirmation:
        with self._ring._change():
            state = self._instance["state"] = max(state, self._instance["state"], key=_STATES.index)
        return _Confirmation(state, "", 0, math.inf)

    def delete(self, timeout: float) -> None:
        with self._ring._change():
            if self._ring._instances.get(self._instance["id"]) is self._instance:
                self._ring._replace(self._instance["id"], None)

    def stop_renewing(self) -> None:
        pass


class PoolError(Exception):
    """The daemon has refused a worker or a lookup, or a lookup can't reach it."""


def _lease_clock() -> float:
    """Seconds on a monotonic clock. On Linux it goes on while the host is suspended, as the leader's clock does."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if sys.platform == "linux" else time.monotonic()


class _TaskState(enum.Enum):
    """The states of a task, and what happens when their time is up."""

    WAITING = enum.auto()  # the call is started, for the first time or after a failure
    RUNNING = enum.auto()  # no time limit
    STOPPING = enum.auto()  # the call has been told to stop; it is stuck after the stop time
    STUCK = enum.auto()  # the call has outlasted the stop time; no time limit
    FINISHED = enum.auto()  # the work has ended for good, or never began; the item is released


class _Task:
    """An item that this incarnation has got and not yet released."""

    def __init__(self, epoch: int, now: float):
        self.epoch = epoch
        self.state = _TaskState.WAITING
        self.until = now  # when the state's time is up
        self.started = now  # the latest call
        self.failures = 0
        self.given_up = ""  # why another worker should try the item; empty if it needn't

    def enter(self, state: _TaskState, until: float = math.inf) -> None:
        self.state, self.until = state, until

    def fail(self, reason: str, now: float) -> None:
        if now - self.started >= 60:
            self.failures = 0
        pause_end = now + 2**self.failures
        self.failures += 1
        if self.failures < 3:
            self.enter(_TaskState.WAITING, pause_end)
        else:
            self.give_up(reason, pause_end)

    def give_up(self, reason: str, release_at: float) -> None:
        self.given_up = reason[:100]
        self.enter(_TaskState.FINISHED, release_at)


class _PoolRequest(NamedTuple):
    sent: float
    waits: bool  # whether the daemon may delay its answer
    fields: dict[str, Any]


class _WorkerRules:
    """The loop of docs/pool-protocol.md, without threads, sockets or a clock. After each event, advance() says what to do."""

    def __init__(self, random_name: str, stop_time: float):
        self.incarnation = random_name
        self.lease_end = -math.inf  # until the incarnation's first answer
        self.leaving = False
        self.has_news = False  # the daemon should hear something at once, so a request that is waiting there is ended
        self._random_name = random_name
        self._stop_time = stop_time
        self._restarts = 0
        self._previous: str | None = None
        self._ended = False  # the incarnation is over, and its work is stopping
        self._seen = 0
        self._hold: Mapping[str, int] = {}
        self._tasks: dict[str, _Task] = {}
        self._released: dict[str, tuple[int, str]] = {}  # the epoch, and the reason if it was given up
        self._orphans: set[str] = set()  # items of earlier incarnations whose call hasn't returned
        self._give_up_at = math.inf  # set by the first advance() after leave()
        self._given_up = False  # it has waited long enough for its calls, and renews no more
        self._ask_at = -math.inf  # unless there is news
        self._retry_at = -math.inf  # even if there is news

    def advance(self, now: float) -> list[tuple[str, str, int]]:
        """Returns actions, each with item and epoch: "start", "stop", or "overdue" if a call has outlasted the stop time."""
        self._check_lease(now)
        actions = []
        for name, task in list(self._tasks.items()):
            if self._ended or self.leaving or self._hold.get(name) != task.epoch:
                if task.state in (_TaskState.WAITING, _TaskState.FINISHED):
                    task.enter(_TaskState.FINISHED, now)
                elif task.state is _TaskState.RUNNING:
                    task.enter(_TaskState.STOPPING, now + self._stop_time)
                    actions.append(("stop", name, task.epoch))
            if now < task.until:
                continue
            if task.state is _TaskState.FINISHED:
                del self._tasks[name]
                self._released[name], self.has_news = (task.epoch, task.given_up), True
            elif task.state is _TaskState.STOPPING:
                task.enter(_TaskState.STUCK)
                actions.append(("overdue", name, task.epoch))
            elif name in self._orphans:
                task.give_up("an earlier call for this item hasn't returned", now + 1)
            else:
                task.started = now
                task.enter(_TaskState.RUNNING)
                actions.append(("start", name, task.epoch))
        if self.leaving:
            self._give_up_at = min(self._give_up_at, now + self._stop_time + _LEAVE_PATIENCE)
            self._given_up = now >= self._give_up_at
        elif self._ended and all(task.state is _TaskState.STUCK for task in self._tasks.values()):
            self._begin_incarnation()
        return actions

    def _begin_incarnation(self) -> None:
        self._orphans.update(self._tasks)
        self._restarts += 1
        self._previous, self.incarnation = self.incarnation, f"{self._random_name}-{self._restarts}"
        self._ended, self.lease_end, self._seen, self._hold, self._tasks, self._released = False, -math.inf, 0, {}, {}, {}

    def advance_at(self) -> float:
        """When advance() has something to do, unless an event comes first."""
        lease_end = self.lease_end if self._has_lease() and not self._ended else math.inf
        return min([lease_end, math.inf if self._given_up else self._give_up_at, *(task.until for task in self._tasks.values())])

    def returned(self, name: str, failure: str, now: float) -> None:
        """The call for an item has ended. The failure is empty if it didn't raise."""
        if name in self._orphans:
            self._orphans.remove(name)
            return
        task = self._tasks[name]
        if task.state is not _TaskState.RUNNING:
            task.enter(_TaskState.FINISHED, now)
        elif failure:
            task.fail(failure, now)
        else:
            task.enter(_TaskState.FINISHED, task.started + 1)  # a function that returns at once mustn't keep the leader busy

    def leave(self) -> None:
        self.has_news |= not self.leaving
        self.leaving = True

    def has_left(self) -> bool:
        """Whether only the DELETE remains."""
        return self.leaving and not self._tasks and not self._orphans

    def is_over(self) -> bool:
        """Whether the worker has left, or waits no longer for its calls. In the second case it must not send the DELETE."""
        return self.has_left() or self._given_up

    def request_at(self) -> float:
        return math.inf if self._ended or self._given_up else max(self._retry_at, -math.inf if self.has_news else self._ask_at)

    def request(self, now: float) -> _PoolRequest:
        """The next request. Read the time before it is sent."""
        released = list(self._released.items())[:_MAX_RELEASED]
        fields: dict[str, Any] = {"incarnation": self.incarnation, "seen": self._seen}
        if self._previous and not self._orphans:  # it frees all items of that incarnation at once
            fields["previous"] = self._previous
        if released:
            fields["released"] = {name: epoch for name, (epoch, _) in released}
        failed = {name: reason for name, (_, reason) in released if reason}
        if failed:
            fields["failed"] = failed
        if self.leaving:
            fields["max"] = 0
        stopping = any(task.state is _TaskState.STOPPING for task in self._tasks.values())
        waits = not (self.has_news or stopping or len(self._released) > _MAX_RELEASED)
        self.has_news, self._ask_at = False, now + 0.2
        return _PoolRequest(now, waits, fields)

    def answered(self, request: _PoolRequest, version: int, lease: float, hold: Mapping[str, int], release: Mapping[str, int], now: float) -> None:
        self._check_lease(now)
        if self._ended or request.fields["incarnation"] != self.incarnation or version < self._seen or request.sent + lease <= now:
            return
        if version > self._seen:
            self._ask_at = now  # the leader waits for the version to be repeated
        self._seen, self._hold, self.lease_end = version, hold, max(self.lease_end, request.sent + lease)
        self._released = {name: one for name, one in self._released.items() if one[0] in (hold.get(name), release.get(name))}
        for name, epoch in {**release, **hold}.items():
            if name not in self._tasks and name not in self._released:
                self._tasks[name] = _Task(epoch, now)  # advance() starts it, or releases it if it isn't to be held

    def failed(self, request: _PoolRequest, worker_ended: bool, now: float) -> None:
        self._ended |= worker_ended and request.fields["incarnation"] == self.incarnation
        self._retry_at = now + 0.25

    def _has_lease(self) -> bool:
        return self.lease_end > -math.inf

    def _check_lease(self, now: float) -> None:
        self._ended |= self._has_lease() and now >= self.lease_end


class Item:
    """An item of a pool, as one call of the worker's function gets it. Any thread may use it."""

    def __init__(self, name: str, epoch: int, lease_end: Callable[[], float]):
        self.name = name
        self.epoch = epoch  # higher with each grant; give it to your storage, so that it can refuse a former worker
        self._lease_end = lease_end
        self._stopped = threading.Event()
        self._process = os.getpid()

    def __repr__(self) -> str:
        return f"Item({self.name!r}, epoch={self.epoch})"

    def held(self) -> bool:
        """Whether the work may go on. Once it is false, it stays false. It is false in a forked child."""
        if os.getpid() != self._process:
            return False
        if _lease_clock() >= self._lease_end():  # after a freeze, the worker's threads may not have run yet
            self._stopped.set()
        return not self._stopped.is_set()

    def wait(self, seconds: float) -> bool:
        """Sleeps, but only while the item is held. Returns held()."""
        if self.held():
            self._stopped.wait(min(seconds, threading.TIMEOUT_MAX))
        return self.held()


def _check_work(function: object) -> None:
    if not callable(function) or inspect.iscoroutinefunction(function):
        raise TypeError("the work must be a function that takes an item and returns when its work has stopped, so it can't be async")


def _pool_path(pool: str, kind: str, name: str) -> str:
    return f"/api/v1/pools/{urllib.parse.quote(pool, safe='')}/{kind}/{urllib.parse.quote(name, safe='')}"


def _pool_problem(error: _RequestError) -> str:
    too_old = error.status in (404, 405) and error.problem_type not in ("/problems/unknown-pool", "/problems/unknown-item")
    return f"{error} (the daemon is too old for pools: upgrade it)" if too_old else str(error)


class Worker:
    """This process as a worker of a pool, in the background. It takes the arguments of work(); `with` calls leave() at the end."""

    def __init__(
        self,
        pool: str,
        function: Callable[[Item], object],
        *,
        id: str | None = None,
        max: int | None = None,
        port: int | None = None,
        address: str | None = None,
        lease: float = 15.0,
        stop_time: float = 2.0,
        url: str | None = None,
        token: str = "",
        ca_file: str | None = None,
    ):
        self.id = f"{socket.gethostname()}-{os.getpid()}" if id is None else id
        _check_name("pool", pool)
        _check_name("id", self.id)
        _check_work(function)
        if max is not None:
            _check_number("max", max, 2**31 - 1)
        if port is not None:
            _check_number("port", port, 65535)
        for name, seconds in ("lease", lease), ("stop_time", stop_time):
            if not isinstance(seconds, (int, float)) or not 0 <= seconds < math.inf:
                raise ValueError(f"{name} must be a number of seconds, not {seconds!r}")
        fields = {"max": max, "port": port, "address": address, "lease": f"{round(lease * 1000)}ms", "stopTime": f"{round(stop_time * 1000)}ms"}
        self.problem = "no daemon has answered yet"  # or why the last request has failed; otherwise empty
        self._pool = pool
        self._function = function
        self._fields = {name: value for name, value in fields.items() if value is not None}
        self._path = _pool_path(pool, "workers", self.id)
        self._daemon = _Daemon(url, token, ca_file)
        self._process = os.getpid()
        self._changed = threading.Condition()  # the lock of the fields below; notified after each event
        self._rules = _WorkerRules(os.urandom(12).hex(), stop_time)
        self._calls: dict[str, tuple[Item, threading.Thread]] = {}
        self._connection = _Connection(self._daemon)
        self._request: _PoolRequest | None = None  # the one that is under way
        self._failures = 0  # of requests, in a row
        self._accepted = False  # whether a request has ever succeeded
        self._refusal = ""  # why the worker can't go on
        self._done = threading.Event()
        threading.Thread(target=self._keep_time, name="pool-timer-" + pool, daemon=True).start()
        threading.Thread(target=self._keep_asking, name="pool-requests-" + pool, daemon=True).start()

    def __enter__(self) -> Worker:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        if os.getpid() == self._process:
            self.leave()

    def leave(self) -> None:
        """Stops all items, releases each when its call has returned, and leaves the pool. Raises like wait().

        If a call still runs 10 s after stop_time, the worker stops renewing its lease, and leave() returns.
        If the worker's own function calls it, it doesn't wait.
        """
        self._check_not_forked()
        with self._changed:
            self._rules.leave()
            self._changed.notify_all()
            inside = any(thread is threading.current_thread() for _, thread in self._calls.values())
        if not inside:
            self.wait()

    def wait(self, timeout: float | None = None) -> bool:
        """Waits until the worker has left, and returns whether it has. Raises PoolError if the daemon has refused it."""
        self._check_not_forked()
        done = self._done.wait(timeout)
        if done and self._refusal:
            raise PoolError(f"{self.id} can't work in pool {self._pool}: {self._refusal}")
        return done

    def _check_not_forked(self) -> None:
        if os.getpid() != self._process:
            raise PoolError(f"{self.id} is the worker of the parent process: start a worker after the fork")

    def _keep_time(self) -> None:
        """Stops the items in time, however long a request takes."""
        with self._changed:
            while True:
                self._advance()
                if self._rules.is_over():
                    return
                self._changed.wait(min(0.5, self._rules.advance_at() - _lease_clock()))  # wait() doesn't count a suspension

    def _advance(self) -> None:
        """Does what the rules say. The caller has the lock."""
        rules = self._rules
        incarnation = rules.incarnation
        for action, name, epoch in rules.advance(_lease_clock()):
            if action == "start":
                self._start(Item(name, epoch, lambda: rules.lease_end))
            elif action == "stop":
                self._calls[name][0]._stopped.set()
            else:
                _logger.warning("Pool %s: the work on %s has outlasted stop_time, which delays its move. Check held() more often", self._pool, name)
        if rules.incarnation != incarnation:
            _logger.warning("%s has lost its lease and its items in pool %s, and joins again", self.id, self._pool)
        if self._request and (rules.is_over() or (rules.has_news and self._request.waits)):
            self._request = None
            self._connection.abort()
        self._changed.notify_all()

    def _start(self, item: Item) -> None:
        thread = threading.Thread(target=self._call, args=(item,), name=f"pool-{self._pool}-{item.name}", daemon=True)
        try:
            thread.start()
            self._calls[item.name] = item, thread
        except RuntimeError as error:
            _logger.error("Pool %s: can't start a thread for %s, so set max: %s", self._pool, item.name, error)
            self._rules.returned(item.name, _describe(error), _lease_clock())

    def _call(self, item: Item) -> None:
        failure = ""
        try:
            self._function(item)
        except BaseException as error:  # also sys.exit(), which would end only this thread
            if os.getpid() != self._process:
                raise
            failure = _describe(error)
            _logger.exception("Pool %s: the work on %s has failed", self._pool, item.name)
        if os.getpid() == self._process:
            item._stopped.set()
            with self._changed:
                del self._calls[item.name]
                self._rules.returned(item.name, failure, _lease_clock())
                self._changed.notify_all()

    def _keep_asking(self) -> None:
        try:
            while request := self._next_request():
                self._ask(request)
            with self._changed:
                running = ", ".join(sorted(self._calls))
            if running:
                _logger.error("Pool %s: the work on %s still runs. The lease is no longer renewed, and the items move when it ends", self._pool, running)
            elif not self._refusal:
                with contextlib.closing(_Connection(self._daemon)) as connection:
                    connection.request("DELETE", f"{self._path}?incarnation={self._rules.incarnation}", _POOL_TIMEOUT)
        except _RequestError as error:
            if self._accepted and error.status != 410:
                _logger.warning("%s couldn't leave pool %s, so its items move when its lease ends: %s", self.id, self._pool, error)
        finally:
            self._connection.close()
            self._done.set()

    def _next_request(self) -> _PoolRequest | None:
        """Waits until a request is due. Returns None once the worker is over."""
        with self._changed:
            while not self._rules.is_over():
                pause = math.inf if self._refusal else self._rules.request_at() - _lease_clock()
                if pause <= 0:
                    if self._connection._aborted:
                        self._connection.close()
                        self._connection = _Connection(self._daemon)
                    self._request = self._rules.request(_lease_clock())
                    return self._request
                self._changed.wait(min(0.5, pause))
        return None

    def _ask(self, request: _PoolRequest) -> None:
        body = json.dumps({**self._fields, **request.fields}).encode()
        try:
            response = self._connection.request("POST", f"{self._path}?wait={3 if request.waits else 0}s", _POOL_TIMEOUT, body)
            with self._connection.failing_as_request():
                answer = json.loads(response.read(_MAX_POOL_ANSWER))
                version, lease = int(answer["version"]), answer["leaseMillis"] / 1000
                hold, release = dict(answer.get("hold") or {}), dict(answer.get("release") or {})
        except _RequestError as error:
            self._note_failure(request, error)
            return
        if self._failures > 1:
            _logger.info("%s reaches pool %s again", self.id, self._pool)
        with self._changed:
            self._request, self._failures, self._accepted, self.problem = None, 0, True, ""
            self._rules.answered(request, version, lease, hold, release, _lease_clock())
            self._advance()

    def _note_failure(self, request: _PoolRequest, error: _RequestError) -> None:
        if error.status == 403:  # the connection does this only after a 401
            with contextlib.suppress(OSError, ValueError):  # the 403 is reported
                self._daemon.token = self._daemon.read_token()
        final = error.status in (400, 422) or error.problem_type in ("/problems/unknown-pool", "/problems/worker-id-taken")
        with self._changed:
            if self._request is None and not error.status:  # _advance() has aborted it
                return
            self._request, self._failures, self.problem = None, self._failures + 1, _pool_problem(error)
            self._rules.failed(request, error.status == 410, _lease_clock())
            if final or not (self._accepted or error.temporary or error.status == 410):
                self._refusal = self.problem
                self._rules.leave()
            self._advance()
        if not self._refusal and self._failures == 2:  # the first failure may be only a closed connection
            _logger.warning("%s keeps trying to work in pool %s: %s", self.id, self._pool, self.problem)


def work(
    pool: str,
    function: Callable[[Item], object],
    *,
    id: str | None = None,
    max: int | None = None,
    port: int | None = None,
    address: str | None = None,
    lease: float = 15.0,
    stop_time: float = 2.0,
    url: str | None = None,
    token: str = "",
    ca_file: str | None = None,
) -> None:
    """Works in a pool: calls function(item) in a thread for each item that this process gets.

    The function works while item.held(). If it returns earlier, the item is released. If it raises, it is called again after 1 s and
    2 s, and then another worker gets the item. While the lease is renewed, an item moves only when its call has returned.
    In the main thread, SIGTERM and Ctrl-C make work() leave the pool and return.

    id             by default HOSTNAME-PID
    max            the most items that it takes; by default any number
    port, address  where other processes reach this one; see find_worker
    lease          the seconds for which the work goes on without an answer of the leader
    stop_time      the seconds that the function may take to return once held() is false; after that the item is stuck
    url, token, ca_file  of this host's daemon; by default they are found as the commands find them

    It keeps trying while the daemon is away, and raises PoolError if the daemon refuses the worker.
    """
    in_main_thread = threading.current_thread() is threading.main_thread()
    handlers: dict[int, Any] = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT) if in_main_thread}
    process, signalled = os.getpid(), False

    def restore_handlers() -> None:
        for number, handler in handlers.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)

    def on_signal(number: int, frame: object) -> None:
        nonlocal signalled
        signalled = True
        restore_handlers()  # a second signal acts as usual
        if os.getpid() != process:  # a forked child has inherited this handler
            signal.raise_signal(number)

    try:
        for number in handlers:
            signal.signal(number, on_signal)
        with Worker(
            pool, function, id=id, max=max, port=port, address=address, lease=lease, stop_time=stop_time, url=url, token=token, ca_file=ca_file
        ) as worker:
            while not signalled and not worker._done.wait(0.1):
                pass
    finally:
        restore_handlers()


class Assignment(NamedTuple):
    """The worker that holds an item."""

    worker: str
    host: str
    address: str  # empty if the worker has none
    epoch: int


def find_worker(pool: str, item: str, *, url: str | None = None, token: str = "", ca_file: str | None = None) -> Assignment | None:
    """Asks the daemon who holds an item. Returns None while nobody does. Raises PoolError, also for an unknown pool or item."""
    _check_name("pool", pool)
    _check_name("item", item)
    try:
        with contextlib.closing(_Connection(_Daemon(url, token, ca_file))) as connection:
            response = connection.request("GET", _pool_path(pool, "items", item), _POOL_TIMEOUT)
            with connection.failing_as_request():
                answer = json.loads(response.read(100_000))
                return Assignment(answer["worker"], answer["host"] or "", answer["address"] or "", answer["epoch"]) if answer["worker"] else None
    except _RequestError as error:
        raise PoolError(f"can't find the worker of {item} in pool {pool}: {_pool_problem(error)}") from None


class FakePool:
    """Runs a worker's function in unit tests, without a daemon. The test decides which items it holds. Nothing is tried again.

        with FakePool(record) as pool:
            pool.grant("door")     # record runs in a thread
            pool.revoke("door")    # waits until it has returned, and raises what it has raised
    """

    def __init__(self, function: Callable[[Item], object]):
        _check_work(function)
        self._function = function
        self._epochs = itertools.count(1)
        self._calls: dict[str, tuple[Item, threading.Thread, list[BaseException]]] = {}

    def __enter__(self) -> FakePool:  # noqa: PYI034 - typing.Self needs Python 3.11
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def grant(self, name: str) -> Item:
        """Starts the function for an item. Each grant has a higher epoch."""
        _check_name("name", name)
        if name in self._calls:
            raise ValueError(f"{name!r} is granted already: revoke it first")
        item = Item(name, next(self._epochs), lambda: math.inf)
        errors: list[BaseException] = []

        def call() -> None:
            try:
                self._function(item)
            except BaseException as error:  # noqa: BLE001 - wait() raises it
                errors.append(error)
            item._stopped.set()

        thread = threading.Thread(target=call, name="pool-fake-" + name, daemon=True)
        self._calls[name] = item, thread, errors
        thread.start()
        return item

    def revoke(self, name: str, timeout: float = 60.0) -> None:
        """Makes held() false, and then does what wait() does."""
        self._find(name)[0]._stopped.set()
        self.wait(name, timeout)

    def wait(self, name: str, timeout: float = 60.0) -> None:
        """Waits until the function has returned, and raises what it has raised. Raises TimeoutError if it still runs."""
        _, thread, errors = self._find(name)
        thread.join(timeout)
        if thread.is_alive():
            raise TimeoutError(f"the work on {name} still runs after {timeout:g} s: it must return once held() is false")
        del self._calls[name]
        if errors:
            raise errors[0]

    def close(self) -> None:
        """Revokes all items."""
        with contextlib.ExitStack() as waits:
            for name, (item, _, _) in list(self._calls.items()):
                item._stopped.set()
                waits.callback(self.wait, name)

    def _find(self, name: str) -> tuple[Item, threading.Thread, list[BaseException]]:
        if name not in self._calls:
            raise ValueError(f"{name!r} isn't granted: call grant() first")
        return self._calls[name]


_clients: weakref.WeakSet[RingClient] = weakref.WeakSet()
_connections: weakref.WeakSet[_Connection] = weakref.WeakSet()


def _after_fork() -> None:
    for connection in list(_connections):
        connection._after_fork()
    for client in list(_clients):
        client._after_fork()


if hasattr(os, "register_at_fork"):  # Windows has no fork
    os.register_at_fork(after_in_child=_after_fork)


if __name__ == "__main__":  # python3 ringdaemon.py RING KEY...
    client = RingClient(sys.argv[1])
    client.wait(10)
    for text in sys.argv[2:]:
        print(text, *(one.id for one in client.owners(text).instances))
