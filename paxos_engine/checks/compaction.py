"""Compaction safety: only instances in the snapshots of a majority of leaders are dropped.

(Chandra, Griesemer, Redstone: "Paxos Made Live", 5.5: a snapshot makes the log before it
unnecessary.) If an acceptor dropped more, a leader might find the chosen values neither there nor
on another leader.
"""

from typing import Final

from paxos_engine.checks.base import Invariant, InvariantCheck, violated
from paxos_engine.roles.events import (
    Dropped,
    Entry,
    Header,
    Restarted,
    SnapshotMade,
    Violation,
    WrittenOff,
)
from paxos_engine.roles.quorum import covered_by_majority

COVERED: Final = "only what snapshots cover is dropped"


class CompactionCheck(InvariantCheck):
    """Checks each compaction against the leaders' snapshots.

    A snapshot counts as soon as it is made. A restarted leader is assumed to cover everything that
    it has applied, since its snapshot may predate the trace. Coverage never decreases: a
    written-off leader that returns fetches a snapshot for the instances that it missed.
    """

    watches = (Header, SnapshotMade, Restarted, WrittenOff, Dropped)
    rules = (
        Invariant(
            COVERED,
            'Chandra, Griesemer, Redstone, "Paxos Made Live", 5.5',
            "A node drops an instance only once a majority of the leaders have it in a snapshot,"
            " so that it is chosen and nobody needs its votes again. Leaders that were written off"
            " as gone for good do not count.",
        ),
    )

    def __init__(self) -> None:
        self._leaders: tuple[str, ...] = ()
        self._snapshots: dict[str, tuple[int, int]] = {}  # leader -> (last instance, seq)
        self._written_off: frozenset[str] = frozenset()
        self._covered = 0

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        match entry.event:
            case Header(leaders=leaders):
                self._leaders = leaders
            case SnapshotMade(applied=applied) | Restarted(applied=applied):
                if applied > self._snapshots.get(entry.node, (0, 0))[0]:
                    self._snapshots[entry.node] = (applied, entry.seq)
                    self._update_covered()
            case WrittenOff(leaders=leaders):
                self._written_off = frozenset(leaders)
                self._update_covered()
            case Dropped(up_to=up_to) if self._leaders and up_to > self._covered:
                made = sorted(seq for _, seq in self._snapshots.values())
                fields = {"up_to": up_to, "covered": self._covered}
                return violated(entry, COVERED, "dropped too much", *made, **fields)
        return None

    def _update_covered(self) -> None:
        counted = [leader for leader in self._leaders if leader not in self._written_off]
        reached = [self._snapshots.get(leader, (0, 0))[0] for leader in counted]
        if reached:
            self._covered = max(self._covered, covered_by_majority(reached))
