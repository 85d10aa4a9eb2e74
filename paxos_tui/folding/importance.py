"""How much each row of the ladder matters to the outline of a run."""

from enum import IntEnum
from typing import Final

from paxos_engine.ladder.merging import MERGEABLE_KINDS
from paxos_engine.ladder.rows import OWN_SNAPSHOT, Row
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Prepare, Promise
from paxos_engine.trace.milestones import DOWN_OR_UP


class Importance(IntEnum):
    """How much a row matters. Routine rows are always folded, others only if they do not fit."""

    ROUTINE = 0  # the commands of a load
    REPEAT = 1  # late answers and retries
    DETAIL = 2  # the messages of an election, or of catching up
    PROPOSAL = 3  # the accept of a typed command
    EVENT = 4  # a leader tries to lead, gives way or finds a gap
    CHOICE = 5  # the votes that choose a typed command
    REPLY = 6  # the reply to a typed command
    OUTCOME = 7  # a new primary, or a new disk that is admitted
    COMMAND = 8  # a command that the user typed
    FAULT = 9  # a fault begins or ends
    VIOLATION = 10  # never folded


KEY_IMPORTANCES: Final = tuple(it for it in Importance if it >= Importance.REPLY)
"""`<` and `>` reach such rows even if they are folded."""

INDEXED_IMPORTANCES: Final = (Importance.CHOICE, *KEY_IMPORTANCES)
"""An outline finds such rows without a scan."""

_OF_EVENT: Final[dict[type[ev.Event] | None, Importance]] = {
    **dict.fromkeys(DOWN_OR_UP, Importance.FAULT),
    ev.FaultsChanged: Importance.FAULT,
    ev.Lost: Importance.FAULT,  # only the user's losses have a row
    ev.NewDisk: Importance.FAULT,
    ev.Skipped: Importance.FAULT,
    ev.BecamePrimary: Importance.OUTCOME,
    ev.Admitted: Importance.OUTCOME,
}

PRE_VOTES: Final = ("pre-vote", "pre-vote-reply")
"""The row kinds of a pre-vote. They rank low, since "tries to lead" follows if it succeeds."""

PHASE_ONE: Final = ("prepare", "promise")

_OF_NOTABLE_COMMAND: Final = {
    "request": Importance.COMMAND,
    "accept": Importance.PROPOSAL,
    "reply": Importance.REPLY,
}


def importance_of(row: Row) -> Importance:
    """Return the importance of a row, assuming that any commands in it belong to a load."""
    if row.violation is not None or row.wrong or row.second:
        return Importance.VIOLATION
    if not row.is_round:
        if row.kind == OWN_SNAPSHOT:
            return Importance.ROUTINE
        return _OF_EVENT.get(row.event, Importance.EVENT)
    if row.what == "accept" and row.why:  # it fills a gap, or proposes a reported value
        return Importance.REPEAT if row.again else Importance.DETAIL
    if row.kind in MERGEABLE_KINDS or is_classic_phase_one(row):
        return Importance.ROUTINE
    if row.again or row.what == "arrival" or row.what in PRE_VOTES:
        return Importance.REPEAT
    return Importance.DETAIL


def importance_of_notable(row: Row, seq: int) -> Importance:
    """Return the importance, as of entry `seq`, of a row that is narrowed to notable commands."""
    if shows_choice(row, seq):
        return Importance.CHOICE
    is_forwarded = row.what == "request" and row.node.startswith("L")
    if row.again or is_forwarded:
        return Importance.REPEAT
    return _OF_NOTABLE_COMMAND.get(row.what, Importance.REPEAT)


def shows_choice(row: Row, seq: int) -> bool:
    """Return whether a row says `[CHOSEN]` as of entry `seq`."""
    if not row.chosen or row.last_seq <= seq:
        return bool(row.chosen)
    return any(message.seq > row.chosen for message in row.until(seq))


def is_election_message(row: Row) -> bool:
    """Return whether a row has the prepares or promises of a leader that tries to lead."""
    return row.kind in PHASE_ONE and not is_classic_phase_one(row)


def is_chatter(row: Row) -> bool:
    """Return whether an adversary causes such rows all the time, mostly without a consequence."""
    return row.has_adversary and (is_pre_vote(row) or row.event is ev.FellSilent)


def is_pre_vote(row: Row) -> bool:
    """Return whether a row has pre-votes or their replies, including late ones."""
    return row.kind in PRE_VOTES


def is_catch_up(row: Row) -> bool:
    """Return whether a row is about instances that a leader has missed."""
    if row.is_round:
        return row.what.startswith(("catch-up", "snapshot"))
    return row.event in (ev.GapFound, ev.SnapshotMade)


def is_classic_phase_one(row: Row) -> bool:
    """Return whether a row prepares a single command, as classic mode does for each."""
    body = row.messages[0].body
    return isinstance(body, Prepare | Promise) and body.last is not None
