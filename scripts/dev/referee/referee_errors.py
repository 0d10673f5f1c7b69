"""Tells the errors that the referee's faults explain from those of a bug."""

import re
from collections.abc import Iterator

# Whenever it chooses a daemon's launcher, the referee adds one of these lines to its log.
THIS_BUILD = "referee: starts this build\n"
OLDER_RELEASE = "referee: starts an older release\n"

INTERNAL_ERROR = re.compile(r"Something went wrong|Internal error|^\tat ", re.MULTILINE)
# What any command may say while a daemon starts, or a leader, a voter or the store is away.
AWAY = [
    "Can't reach http|No answer from|ended without (an|a whole) answer",
    "[Tt]his daemon is (starting|stopping)|Try again in a moment|hasn't found its cluster",
    "can't tell yet whether the ring|is starting them in the ring",
    "No leader has decided|The leader hasn't decided|nobody leads now|haven't confirmed the leader",
    "the change may or may not be made|The change may not be stored|isn't visible on this node yet",
    "the leader changed before the result was stored|the store refused it",
    "the leader can't write to its data_dir",
    "has too much to do|[Tt]oo many changes",
]
OF_POOLS = [
    "The list isn't stored|Send (it|the list) again|hasn't reached this daemon yet|The leader doesn't know the pool",
    "doesn't answer about|haven't been released yet|This one joins when another leaves",
    "The leader lacks a part of the pool|The leader hasn't taken over the pool",  # a large pool's three tables arrive one by one
]
OF_REQUESTS = [*OF_POOLS, r"^status 0\b|No cluster leader|leadership lost|rpc error making call"]
# Further refusals that pass, by the first word of a command or request.
REFUSALS = {
    "pool": OF_POOLS,
    "resign": ["has no leader at the moment|There's no such ring|The leader doesn't know the pool|because it has no candidate"],
    "drain": ["it isn't safe to turn it off|the drain is undone|has no leader|because work would stop"],
    "rotate": ["daemon doesn't run|don't have the new secrets, are down|hasn't read the changed files"],
    "voters": ["Not finished: .*|Start the missing voters|no running member has the address|isn't in use yet"],
    "forget": ["Use --yes to forget|can't reach most of the others|no instance has a fresh heartbeat|There's no such ring"],
    "leave": ["This host is a voter"],
    **dict.fromkeys(("PUT", "POST", "PATCH", "DELETE"), OF_REQUESTS),
}

# A log record ends where the next one begins, or an exception that no thread has caught.
RECORD_START = re.compile(r"^(?=\d{4}-\d\d-\d\dT|Exception in thread|referee: )", re.MULTILINE)
# A full disk, and a daemon that is stopped while its peers or its store are away.
EXPLAINED = re.compile(r"No space left on device|(uncleanly|did not stop cleanly)\. error=.*(Timeout|IO|Connect|Store|Mesh)Exception")


def passing_refusal(command: str, output: str) -> str:
    """The words by which the output names a refusal that may be repeated, or nothing."""
    found = re.search("|".join(AWAY + REFUSALS.get(command, [])), output.replace("\\'", "'"))  # as in a printed dict
    return found[0] if found and not INTERNAL_ERROR.search(output) else ""


def unexpected_exceptions(log: str) -> Iterator[str]:
    """The records with a stack trace that no fault explains. The bugs of older releases can't be mended."""
    is_older = False
    for record in RECORD_START.split(log):
        if record.startswith((THIS_BUILD, OLDER_RELEASE)):
            is_older = record.startswith(OLDER_RELEASE)
        if "\n\tat " in record and not is_older and not EXPLAINED.search(record):
            yield record
