"""How much of the history a disk holds, and how much a successor needs."""

from collections.abc import Iterable

from msgspec import Struct

from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    CompactedRecord,
    Record,
    SnapshotRecord,
)
from paxos_engine.roles.quorum import Quorums


class Extent(Struct, frozen=True):
    """The part of the history that is on one disk.

    Args:
        chosen: the instance up to which a leader has all chosen values or a snapshot, synced.
        compacted: the instance up to which an acceptor has dropped its votes. A leader gives what
            the promises of its running phase 1 say.
        has_first_vote: whether an acceptor has a vote in instance 1.
    """

    chosen: int = 0
    compacted: int = 0
    has_first_vote: bool = False


def extent_of(records: Iterable[Record]) -> Extent:
    """Return the extent of a leader's or an acceptor's log."""
    chosen = 0
    compacted = 0
    has_first_vote = False
    learned = set()
    for record in records:
        match record:
            case ChosenRecord():
                learned.add(record.instance)
            case SnapshotRecord():
                chosen = max(chosen, record.snapshot.applied)
            case CompactedRecord():
                compacted = max(compacted, record.up_to)
            case AcceptRecord(instance=1):
                has_first_vote = True
    while chosen + 1 in learned:
        chosen += 1
    return Extent(chosen, compacted, has_first_vote and not compacted)


def witnesses_needed(quorums: Quorums) -> int:
    """Return how many acceptors meet every phase 2 quorum, and so have every chosen value."""
    return len(quorums.acceptors) - quorums.phase2 + 1


def dropped_up_to(compacted: Iterable[int], quorums: Quorums) -> int:
    """Return the last instance in which too few of the acceptors still have their votes.

    `compacted` has a number for each of them. A new disk has no votes up to its floor.
    """
    return max(sorted(compacted)[: witnesses_needed(quorums)], default=0)
