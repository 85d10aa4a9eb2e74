"""Computes the log compaction point from the leaders' durable snapshots.

An instance may be compacted once it is in the snapshots of a majority of the leaders that can still
return. A permanently lost leader could block compaction for ever, so it can be written off. Only
the user can know that a leader is lost for good: a timeout never writes one off.
"""

from collections.abc import Iterable

from paxos_engine.roles.messages import HeartbeatReply
from paxos_engine.roles.quorum import covered_by_majority
from paxos_engine.roles.values import ZERO, ProposalNumber


class SnapshotTracker:
    """Tracks the last instance covered by each leader's durable snapshot.

    Args:
        name: the local leader, which never writes itself off.
        leaders: all leaders.
    """

    def __init__(self, name: str, leaders: Iterable[str]) -> None:
        self._name = name
        self._snapshot_up_to = dict.fromkeys(leaders, 0)
        self._counts_from: dict[str, ProposalNumber] = {}  # for leaders with a new disk
        self.written_off: frozenset[str] = frozenset()

    def update(self, leader: str, snapshot: int) -> None:
        """Record that `leader` has a snapshot up to instance `snapshot`, unless written off."""
        if leader in self._snapshot_up_to and leader not in self.written_off:
            self._snapshot_up_to[leader] = max(snapshot, self._snapshot_up_to[leader])

    def on_reply(self, sender: str, reply: HeartbeatReply) -> None:
        """Record the snapshot in `reply`, unless that may come from a replaced disk."""
        if reply.number >= self._counts_from.get(sender, ZERO):
            self.update(sender, reply.snapshot)

    def forget(self, leader: str, below: ProposalNumber = ZERO) -> None:
        """Forget the snapshot of `leader`, which was on a disk that is gone.

        That disk's late replies, to heartbeats with a number less than `below`, will not count.
        """
        if leader in self._snapshot_up_to:
            self._snapshot_up_to[leader] = 0
            self._counts_from[leader] = max(below, self._counts_from.get(leader, ZERO))

    def write_off(self, leaders: Iterable[str]) -> None:
        """Replace the set of leaders whose snapshots compaction does not wait for."""
        self.written_off = frozenset(leaders) - {self._name}
        self._snapshot_up_to |= dict.fromkeys(self.written_off, 0)

    @property
    def compaction_point(self) -> int:
        """The highest instance in the snapshots of a majority of the leaders not written off."""
        counted = self._snapshot_up_to.keys() - self.written_off
        return covered_by_majority(self._snapshot_up_to[leader] for leader in counted)
