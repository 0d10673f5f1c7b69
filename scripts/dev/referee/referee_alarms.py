"""Which problems each event must raise, and which it may raise. The words are the codes of docs/runbooks.md. Only warnings and worse count."""

from typing import NamedTuple

# Work that has lost its holder. The instances of the ring "web" count as hosts.
WORK = (
    "pool_unassigned pool_failing work_stuck work_waiting election_vacant election_failing job_overdue job_failing job_incomplete "
    "host_suspect instance_failing too_few_replicas"
)
ELECTION = f"{WORK} no_leader leader_flapping"
# A daemon is away, stands still or starts.
HOST = f"{ELECTION} host_down host_stalling voter_missing gossip_failing gossip_slow not_ready cannot_lead"
RELEASES = f"{HOST} older_release settings_differ"
DISK = f"{HOST} disk_failing"
FILES = f"{HOST} data_set_aside"
RESTORE = f"{FILES} store_restored store_edited"
# With a store, a host that is cut off or frozen loses that too. Without voters, the merge after a split can undo an edit.
HOST_WITH_STORE = "store_unavailable host_without_store"
HOST_WITH_SPLITS = "data_set_aside"


class Alarms(NamedTuple):
    must: str  # each of these; "a|b" stands for one of the two
    may: str


def each(events: str, alarms: Alarms) -> dict[str, Alarms]:
    return dict.fromkeys(events.split(), alarms)


# A fault that may last only a second, or that hits all hosts at once, needn't be seen by anybody.
BY_EVENT = {
    **each("kill freeze cut stall-leader stall-all lose-answers lossy-link thin-link blackout wipe restart resign replace-list", Alarms("", HOST)),
    **each("pause reweigh disaster cleanup old-files snapshot delete long-absence wipe-all", Alarms("", HOST)),
    **each("deploy promote restore-part", Alarms("", WORK)),
    **each("lose-host slow-return cut-holder", Alarms("host_down|host_suspect|voter_missing", HOST)),
    **each("kill-holders freeze-holders", Alarms("", WORK)),
    **each("freeze-work crowd", Alarms("", f"{WORK} table_full")),
    "crash-loop": Alarms("pool_failing", WORK),
    "keep-stalling": Alarms("host_stalling", HOST),
    **each("long-link broken-paths", Alarms("gossip_failing", HOST)),
    "drain": Alarms("host_drained", HOST),
    "rotate": Alarms("rotation_unfinished", HOST),
    **each("replace-voter replace-host switch-log", Alarms("", f"{HOST} settings_differ config_not_applied")),
    "add-ring": Alarms("", f"{HOST} settings_differ work_refused"),
    **each("upgrade older-leader move-jobs", Alarms("", RELEASES)),
    **each("drop-pause older-daemon", Alarms("older_release", f"{RELEASES} data_set_aside")),
    "fill": Alarms("table_full", HOST),
    "load": Alarms("", "table_full gossip_slow"),
    **each("hang-disk full-disk full-disks", Alarms("", DISK)),  # a log has room in reserve, so no write need fail
    **each("damage wipe-two", Alarms("", FILES)),
    **each("clock-ahead clock-behind", Alarms("clock_wrong", HOST)),
    # With a store.
    **each("kill-member freeze-member cut-member replace-token", Alarms("", f"{ELECTION} {HOST_WITH_STORE}")),
    **each("kill-store freeze-store cut-store hang-member lose-rights", Alarms("", HOST)),
    "long-outage": Alarms("store_unavailable", HOST),
    "full-store": Alarms("store_unavailable", f"{HOST} store_filling"),
    "lose-store": Alarms("store_unavailable host_without_store", HOST),
    "lose-peers": Alarms("gossip_failing", HOST),
    "stranger": Alarms("store_foreign", HOST),
    "edit-store": Alarms("store_edited", FILES),
    **each("restore restore-without-one restore-in-blackout", Alarms("store_restored", RESTORE)),
    "restore-new-id": Alarms("store_restored", f"{RESTORE} store_foreign"),
    "restore-without-copy": Alarms("store_restored data_set_aside", RESTORE),
}


class Circumstances(NamedTuple):
    has_store: bool
    can_split: bool
    is_busy: bool  # other programs take the processors, so daemons may stand still in any event


def wrong_alarms(event: str, raised: set[str], fresh: set[str], given: Circumstances) -> list[str]:
    """raised: all codes that a daemon has shown during the event. fresh: those that don't just last from an earlier one."""
    alarms = BY_EVENT[event]
    allowed = {*alarms.must.replace("|", " ").split(), *alarms.may.split(), *(HOST.split() if given.is_busy else [])}
    if "host_down" in allowed:
        allowed.update(HOST_WITH_STORE.split() if given.has_store else [], HOST_WITH_SPLITS.split() if given.can_split else [])
    missing = [it for it in alarms.must.split() if raised.isdisjoint(it.split("|"))]
    return [f"no daemon has reported {it}" for it in missing] + [f"a daemon has reported {it} without a reason" for it in sorted(fresh - allowed)]
