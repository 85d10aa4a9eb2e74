"""How much each row of the ladder matters to the outline of a run."""

from __future__ import annotations

from enum import IntEnum
from typing import Final

from paxos_engine.ladder.merging import MERGEABLE_KINDS
from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Prepare, Promise
from paxos_engine.trace.milestones import DOWN_OR_UP


class Importance(IntEnum):
    """Routine rows are always folded. The others follow, if room is short."""

    ROUTINE = 0  # the commands of a load
    REPEAT = 1  # late answers, retries, and whatever has been shown since the last cause
    DETAIL = 2  # the messages of an election, of catching up, or of a typed command
    EVENT = 3  # a leader tries to lead, gives way or finds a gap
    OUTCOME = 4  # a new primary, or the reply to the user; the newest is never folded
    CAUSE = 5  # a fault, a violation, or a command that the user typed; never folded


_OF_EVENT: Final[dict[type[ev.Event] | None, Importance]] = {
    **dict.fromkeys(DOWN_OR_UP, Importance.CAUSE),
    ev.FaultsChanged: Importance.CAUSE,
    ev.NewDisk: Importance.CAUSE,
    ev.Skipped: Importance.CAUSE,
    ev.BecamePrimary: Importance.OUTCOME,
    ev.Admitted: Importance.OUTCOME,
}

_PRE_VOTES: Final = ("pre-vote", "pre-vote-reply")
"""They say no more than the row "tries to lead" that follows."""

_OF_NOTABLE_COMMAND: Final = {
    "request": Importance.CAUSE,
    "accept": Importance.DETAIL,
    "accepted": Importance.EVENT,
    "reply": Importance.OUTCOME,
}


def importance_of(row: Row) -> Importance:
    """Return the importance of a row whose commands, if it has any, are those of a load."""
    if row.violation is not None or row.wrong or row.second:
        return Importance.CAUSE
    if not row.is_round:
        if row.what == "takes a snapshot":
            return Importance.ROUTINE
        return _OF_EVENT.get(row.event, Importance.EVENT)
    if row.what == "accept" and row.why:  # it fills a gap, or proposes a reported value
        return Importance.REPEAT if row.again else Importance.DETAIL
    if row.kind in MERGEABLE_KINDS or _is_classic_phase_one(row):
        return Importance.ROUTINE
    if row.again or row.what == "arrival" or row.what in _PRE_VOTES:
        return Importance.REPEAT
    return Importance.DETAIL


def importance_of_notable(row: Row) -> Importance:
    """Return the importance of a row that is narrowed to notable commands."""
    is_forwarded = row.what == "request" and row.node.startswith("L")
    if row.again or is_forwarded:
        return Importance.REPEAT
    return _OF_NOTABLE_COMMAND[row.what]


def _is_classic_phase_one(row: Row) -> bool:
    """Return whether a row prepares a single command, as classic mode does for each."""
    body = row.messages[0].body
    return isinstance(body, Prepare | Promise) and body.last is not None
