"""One view of a ring, and the lookups in it."""

from array import array
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, MutableSequence, Sequence
from operator import attrgetter
from types import MappingProxyType
from typing import Any, NamedTuple

from ._errors import NoOwnersError
from ._tokens import _KEY_HASHES, CIRCLE, Ranges

# The states that serve an operation, and those that add another instance to the set.
OPERATIONS = {
    "live": ({"ACTIVE"}, None),  # every instance that can't serve adds another one
    "read": ({"ACTIVE", "LEAVING", "PENDING", "READONLY"}, {"PENDING", "JOINING", "LEFT"}),
    "write": ({"ACTIVE"}, {"LEAVING", "PENDING", "JOINING", "LEFT", "READONLY"}),
    "write-no-extend": ({"ACTIVE"}, {"READONLY"}),
    "reporting": ({"ACTIVE", "LEAVING", "PENDING", "JOINING", "LEFT", "READONLY"}, set()),
}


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
    _reason: str

    def describe(self, registration: Mapping[str, Any], reason: str) -> _Registered:
        """Sets the attributes. The constructor can't, because pickle calls it with the five fields."""
        self._incarnation, self._host, self._labels = registration["incarnation"], registration["host"], registration.get("labels") or {}
        self._reason = reason
        return self

    @property
    def reason(self) -> str:
        """Why it isn't healthy."""
        return self._reason

    def __repr__(self) -> str:
        return repr(Instance(*self))


def _instance(data: Mapping[str, Any]) -> Instance:
    """Reads an instance of the daemon's stream."""
    plain = Instance(data["id"], data["address"], data["zone"] or "", data["state"], data["status"] in ("healthy", "suspect"))
    registration = data.get("registration")
    return _Registered(*plain).describe(registration, data.get("reason") or data["status"]) if registration else plain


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


class _View(Ring):
    """A ring as a daemon has sent it, with what the library needs to follow its changes."""

    @property
    def serving(self) -> set[str]:
        return self._serving

    @property
    def tokens_by_id(self) -> Mapping[str, Sequence[int]]:
        return self._tokens_by_id

    def without(self, id: str) -> Ring:
        """The view in which that instance is LEAVING."""
        if id not in self.instances:
            return self
        instances = {**self.instances, id: Instance(*self.instances[id])._replace(state="LEAVING")}
        return Ring(instances, self._tokens, self._ids, self.replicas, self.zone_aware, self.key_hash, _tokens_by_id=self._tokens_by_id)

    def has_owners(self) -> bool:
        return bool(self._serving)

    def has_quorums(self) -> bool:
        """Counts instead of looking up all keys, so it can deny what lookups would still achieve."""
        zones = [self.instances[id].zone if self.zone_aware else "" for id in self._serving]
        serving = zones.count("") + len(set(zones) - {""})
        return serving > self.replicas // 2 and len(self._tokens_by_id) - len(self._serving) <= (self.replicas - 1) // 2

    def places_keys_like(self, other: _View) -> bool:
        """Whether a hand-over listener can ignore the differences, such as addresses."""
        of_ring = attrgetter("tokens_by_id", "replicas", "zone_aware", "key_hash")
        of_instance = attrgetter("incarnation", "state", "healthy", "zone")
        return (
            of_ring(self) == of_ring(other)
            and self.instances.keys() == other.instances.keys()
            and all(one is other.instances[id] or of_instance(one) == of_instance(other.instances[id]) for id, one in self.instances.items())
        )

    def circle_for(self, tokens_by_id: Mapping[str, Sequence[int]]) -> tuple[Sequence[int], Sequence[str]]:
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
