"""Client for ring-daemon: follows a ring and looks up the owners of keys in this process.

    from ringdaemon import RingClient

    ring = RingClient("default")          # of the daemon on this host
    ring.wait(10)
    print(ring.owner("user-17").address)

One file, standard library only, Python 3.8 or newer. Install it with pip, or copy it into your project.
docs/clients.md describes the protocol and the rules.
"""

import contextlib
import http.client
import json
import os
import random
import ssl
import sys
import threading
import time
import traceback
import urllib.error
import urllib.parse
import urllib.request
from bisect import bisect_right
from typing import Callable, Dict, Iterator, List, NamedTuple, Optional, Sequence, Set, Tuple

CIRCLE = 1 << 32
_MAX_KEPT = 30  # seconds with a connection for which an older ring stays in use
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


class NoOwnersError(Exception):
    """The ring is empty or not known yet, or too few owners of the key are healthy."""


class Instance(NamedTuple):
    id: str
    address: str
    zone: str
    state: str
    healthy: bool


class Owners(NamedTuple):
    """The instances to ask about a key, and how many of them may fail."""

    instances: Tuple[Instance, ...]
    max_errors: int


class Move(NamedTuple):
    """Keys from start to just before end that another instance handles now. The range can contain the end of the circle."""

    start: int
    end: int
    before: Optional[str]
    after: Optional[str]

    @property
    def share(self) -> float:
        return ((self.end - self.start - 1) % CIRCLE + 1) / CIRCLE


def token(key: str) -> int:
    """FNV-1a 32 of a key's UTF-8 bytes. That is wrong for a ring with another key_hash, so use Ring.token_of."""
    value = 0x811C9DC5
    for byte in key.encode():
        value = (value ^ byte) * 0x01000193 & 0xFFFFFFFF
    return value


def _mixed(key: str) -> int:
    """FNV-1a 64, the last step of MurmurHash3, and of that the lower 32 bits."""
    value = 0xCBF29CE484222325
    for byte in key.encode():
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
        instances: Dict[str, Instance],
        tokens: Sequence[int],
        holders: Sequence[str],
        replicas: int,
        zone_aware: bool,
        key_hash: str = "fnv1a",
    ):
        self.instances = instances
        self.replicas = replicas
        self.zone_aware = zone_aware
        self.key_hash = key_hash
        self.token_of = _KEY_HASHES[key_hash]  # the place of a key on the circle
        self._tokens = tokens
        self._holders = holders  # the instance that has each token
        holding = set(holders)
        self._members = len(holding)
        self._serving = {id for id in holding if instances[id].healthy and instances[id].state == "ACTIVE"}
        self._known: Dict[Tuple[str, int], Owners] = {}

    def owner(self, key: str) -> Instance:
        """The instance that handles the key now."""
        return self.owners_of(self.token_of(key)).instances[0]

    def owners(self, key: str, operation: str = "live") -> Owners:
        """The instances that handle the key now, or those to ask for another operation."""
        return self.owners_of(self.token_of(key), operation)

    def owners_of(self, key: int, operation: str = "live") -> Owners:
        """The same for a place on the circle."""
        index = bisect_right(self._tokens, key)
        known = self._known.get((operation, index))
        if known is None:
            known = self._known[operation, index] = self._walk(index, operation)
        return known

    def _walk(self, index: int, operation: str) -> Owners:
        if not self._tokens:
            raise NoOwnersError("no instance owns keys")
        serving, extending = OPERATIONS[operation]
        found: List[Instance] = []
        seen = set()
        full_zones = set()
        counted = 0
        for step in range(len(self._tokens)):
            if counted == self.replicas or len(seen) == self._members:
                break
            holder = self._holders[(index + step) % len(self._tokens)]
            instance = self.instances[holder]
            if holder in seen or (self.zone_aware and instance.zone in full_zones):
                continue
            seen.add(holder)
            found.append(instance)
            serves = instance.healthy and instance.state in serving
            if (not serves) if extending is None else (instance.state in extending):
                continue  # another one takes its place
            counted += 1
            if instance.zone:
                full_zones.add(instance.zone)
        fit = tuple(one for one in found if one.healthy and one.state in serving)
        needed = 1 if operation == "live" else max(self.replicas, len(found)) // 2 + 1
        if len(fit) < needed:
            raise NoOwnersError(f"{len(fit)} of {needed} needed owners can serve")
        return Owners(fit, len(fit) - needed)

    def moves_since(self, before: "Ring") -> Iterator[Move]:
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

    def _first(self, key: int) -> Optional[str]:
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
        return serving > self.replicas // 2 and self._members - len(self._serving) <= (self.replicas - 1) // 2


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
        self._last: Optional[_Usable] = None  # None before the first, and once it is given up
        self._keeping = False  # a later view than the last usable one has arrived
        self._kept = 0.0  # seconds with a connection since that view
        self._heard = 0.0

    def update(self, view: Ring, failing: Set[str], first: bool, now: float) -> Optional[_Usable]:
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


def _opener(url: str, ca_file: Optional[str]) -> urllib.request.OpenerDirector:
    """Sends requests to one daemon. On this host, its certificate may name only the address that other hosts use."""
    context = ssl.create_default_context(cafile=ca_file)
    context.check_hostname = urllib.parse.urlsplit(url).hostname not in ("127.0.0.1", "::1", "localhost")
    return urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))


class RingClient:
    """Follows a ring in a thread of its own. While daemons restart or can't be reached, lookups continue with the last usable view."""

    def __init__(
        self,
        ring: str = "default",
        urls: Sequence[str] = (),
        token: str = "",
        ca_file: Optional[str] = None,
        on_change: Optional[Callable[[Ring, Ring], None]] = None,
    ):
        """The first of urls is the daemon of this host; others are used while it can't be reached. on_change gets the view before and after each change."""
        self.ring = Ring({}, [], [], 1, False)
        self.self_id = ""  # the instance of the first daemon, so of this host
        self.leader: Optional[Tuple[str, int]] = None  # id and epoch
        self.problem = "no daemon has answered yet"  # or why lookups use an older view; otherwise empty
        self._name = ring
        self._path = "/api/v1/rings/" + urllib.parse.quote(ring, safe="")
        self._urls = urls or [os.environ.get("RING_DAEMON_URL") or "http://127.0.0.1:7980"]
        self._headers = {"Accept": "text/event-stream"}
        if token:
            self._headers["Authorization"] = "Bearer " + token.strip()
        self._openers = {url: _opener(url, ca_file) for url in self._urls}
        self._on_change = on_change
        self._tokens: Dict[str, List[int]] = {}
        self._sent = self.ring  # the daemon's view
        self._failing: Set[str] = set()  # its ACTIVE instances whose check fails
        self._owners_keeper = _Keeper(Ring._has_owners)
        self._quorums_keeper = _Keeper(Ring._has_quorums)
        self._lock = threading.Lock()  # for changes of ring, problem and the next two
        self._for_quorums: Optional[_Usable] = None
        self._confirmed = time.monotonic()
        self._ready = threading.Event()
        self._closed = threading.Event()
        threading.Thread(target=self._follow, name="ring-client-" + ring, daemon=True).start()

    def wait(self, seconds: float) -> None:
        """Waits for the first view."""
        if not self._ready.wait(seconds):
            raise TimeoutError(f"ring {self._name} isn't known: {self.problem}")

    def owner(self, key: str) -> Instance:
        """The instance that handles the key now."""
        return self.ring.owner(key)

    def owners(self, key: str, operation: str = "live") -> Owners:
        """The instances that handle the key now, or those to ask for another operation.

        Unlike a lookup in self.ring, this one uses an older view if the key has no quorum while daemons restart.
        """
        try:
            return self.ring.owners(key, operation)
        except NoOwnersError:
            if operation == "live":
                raise
        with self._lock:
            try:
                return self.ring.owners(key, operation)  # it may have changed since
            except NoOwnersError:
                older = self._for_quorums
                if not older:
                    raise
            older.needed = True
            self.problem = self.problem or _NO_QUORUM
        return older.ring.owners(key, operation)

    def age(self) -> float:
        """How many seconds ago the daemon confirmed the view; at most 10 while there is no problem."""
        older = self._for_quorums
        return time.monotonic() - (older.confirmed if older and older.needed else self._confirmed)

    def close(self) -> None:
        """Stops following, at the daemon's next sign of life."""
        self._closed.set()

    def _follow(self) -> None:
        pause = 0.1
        while not self._closed.is_set():
            if any(self._follow_one(url) for url in self._urls):
                pause = 0.1
            self._closed.wait(pause * random.uniform(0.5, 1.5))
            pause = min(2.0, pause * 2)

    def _follow_one(self, url: str) -> bool:
        """Follows a daemon until the connection ends; returns whether it has sent the ring."""
        answered = False
        try:
            request = urllib.request.Request(url.rstrip("/") + self._path + "?tokens=true&" + _KNOWN_HASHES, headers=self._headers)
            with self._openers[url].open(request, timeout=25) as response:  # something comes every 10 s
                event = ""
                tried = time.monotonic()
                for line in response:
                    if self._closed.is_set():
                        return True
                    if answered and url != self._urls[0] and time.monotonic() - tried > 5:
                        if self._first_answers():
                            return True
                        tried = time.monotonic()
                    if line.startswith(b"event: "):
                        event = line[7:].decode().strip()
                    elif line.startswith(b"data: ") and event in ("ring", "change"):
                        self._receive(event, json.loads(line[6:]), url == self._urls[0])
                        answered = True
                    elif line.startswith(b":") and answered:
                        self._sign_of_life()
            reason = "the daemon has closed the connection"
        except urllib.error.HTTPError as error:
            reason = str(error)
            with contextlib.suppress(OSError, http.client.HTTPException):  # the connection can break here, too
                reason = error.read(10_000).decode(errors="replace")
        except (OSError, ValueError, KeyError, http.client.HTTPException) as error:
            reason = str(error)
        with self._lock:
            self.problem = f"{url}: {reason}"
        return answered

    def _first_answers(self) -> bool:
        """Asks for the stream, because a daemon that is starting refuses only that."""
        url = self._urls[0]
        request = urllib.request.Request(url.rstrip("/") + self._path + "?" + _KNOWN_HASHES, headers=self._headers)
        try:
            self._openers[url].open(request, timeout=2).close()
            return True
        except (OSError, http.client.HTTPException):
            return False

    def _receive(self, event: str, data: dict, first: bool) -> None:
        before = self._sent
        whole = event == "ring"
        key_hash = data.get("keyHash", "fnv1a") if whole else before.key_hash  # older daemons don't name it
        if key_hash not in _KEY_HASHES:
            raise ValueError(f"the ring has key_hash {key_hash}, which this client doesn't know: upgrade it")
        instances = {} if whole else dict(before.instances)
        if whole:
            self._tokens, self._failing = {}, set()
            self.self_id = data["selfId"] if first else self.self_id
        moved = whole
        for gone in () if whole else data["removed"]:
            del instances[gone]
            self._failing.discard(gone)
            moved |= bool(self._tokens.pop(gone, None))
        for one in data["instances"]:
            healthy = one["status"] in ("healthy", "suspect")
            instances[one["id"]] = Instance(one["id"], one["address"], one["zone"] or "", one["state"], healthy)
            self._failing.discard(one["id"])
            if one["state"] == "ACTIVE" and one["status"] == "failing":
                self._failing.add(one["id"])
            if "tokens" in one:  # otherwise they are the same as before
                self._tokens[one["id"]] = one["tokens"]
                moved = True
        tokens, holders = before._tokens, before._holders
        if moved:
            pairs = sorted((token, id) for id, tokens in self._tokens.items() for token in tokens)
            tokens, holders = [pair[0] for pair in pairs], [pair[1] for pair in pairs]
        replicas = data["replicationFactor"] if whole else before.replicas
        zone_aware = data["zoneAware"] if whole else before.zone_aware
        self._sent = Ring(instances, tokens, holders, replicas, zone_aware, key_hash)
        in_use = self.ring
        self.leader = (data["leaderId"], data["epoch"]) if data["leaderId"] else None
        self._choose_view(whole)
        self._ready.set()
        self._announce(in_use)

    def _sign_of_life(self) -> None:
        """Confirms the view, or ends the time for which an older one is kept."""
        before = self.ring
        self._choose_view(False)
        if self.ring is not before:
            self._announce(before)

    def _choose_view(self, first_of_connection: bool) -> None:
        now = time.monotonic()
        kept = self._owners_keeper.update(self._sent, self._failing, first_of_connection, now)
        older = self._quorums_keeper.update(self._sent, self._failing, first_of_connection, now)
        with self._lock:
            self.ring, self._confirmed = (kept.ring, kept.confirmed) if kept else (self._sent, now)
            self._for_quorums = older = older if older and older.ring.key_hash == self.ring.key_hash else None
            self.problem = _NO_OWNERS if kept else _NO_QUORUM if older and older.needed else ""

    def _announce(self, before: Ring) -> None:
        if self._on_change:
            try:
                self._on_change(before, self.ring)
            except Exception:
                traceback.print_exc()


if __name__ == "__main__":  # python3 ringdaemon.py RING KEY...
    client = RingClient(sys.argv[1])
    client.wait(10)
    for text in sys.argv[2:]:
        print(text, *(one.id for one in client.owners(text).instances))
