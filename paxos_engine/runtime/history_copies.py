"""Tracks which leaders hold the history that acceptors have compacted."""

from paxos_engine.node.node import Node
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.leader import PaxosLeader


class HistoryCopies:
    """What is on each leader's disk. Unlike a role, it is still known while a node is crashed."""

    def __init__(self) -> None:
        self._held: dict[str, int] = {}  # leader -> the end of its durable history
        self._compacted: dict[str, int] = {}  # node -> what it has dropped, or told others to

    def observe(self, node: Node) -> None:
        """Take note of a node that is up. Call it on the node's thread, between turns."""
        role = node.role
        if isinstance(role, PaxosAcceptor) and role.compacted:
            self._compacted[role.name] = role.compacted
        elif isinstance(role, PaxosLeader):
            if not node.disk.pending:
                self._held[role.name] = role.log.chosen_up_to
            if role.log.compacted > (known := self._compacted.get(role.name, 0)):
                # A restored log begins at its own snapshot, which no acceptor need have dropped.
                agreed = min(role.log.compacted, role.snapshot_tracker.compaction_point)
                self._compacted[role.name] = max(known, agreed)

    def forget(self, name: str) -> None:
        """Note that the disk of a node is gone, or has failed."""
        self._held.pop(name, None)

    def holders(self) -> list[str]:
        """Return the leaders whose disks hold every compacted instance."""
        needed = max(self._compacted.copy().values(), default=0)
        return [name for name, held in self._held.copy().items() if held >= needed]

    def missing_without(self, leader: str = "") -> int:
        """Return the last compacted instance if no leader but `leader` holds it, or else 0."""
        needed = max(self._compacted.copy().values(), default=0)
        others = (held for name, held in self._held.copy().items() if name != leader)
        return needed if max(others, default=0) < needed else 0

    def last_copy_on(self, name: str) -> int:
        """Return the last compacted instance if only the disk of `name` holds it, or else 0."""
        needed = self.missing_without(name)
        return needed if self._held.get(name, 0) >= needed else 0
