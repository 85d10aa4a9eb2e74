"""Wrong rules for the size of a quorum and for counting its members."""

from collections.abc import Collection, Iterable
from typing import Any

from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol
from paxos_engine.roles.quorum import Quorums


class AnyQuorums(Quorums):
    """Quorums that are not required to intersect."""

    __slots__ = ()

    def __post_init__(self) -> None:
        """Skip validation."""


class HalfIsEnough(PaxosLeader):
    """Half of the acceptors form a quorum, so two quorums may be disjoint (S17)."""

    def __init__(
        self, name: str, leaders: Iterable[str], quorums: Quorums, *arguments: Any, **options: Any
    ) -> None:
        half = max(1, len(quorums.acceptors) // 2)
        unchecked = AnyQuorums(quorums.acceptors, half, half)
        super().__init__(name, leaders, unchecked, *arguments, **options)


class CountsMessages(PaxosLeaderProtocol):
    """Votes are counted per message, not per acceptor."""

    def is_quorum(self, voters: Collection[str], size: int) -> bool:
        """Count duplicates too."""
        return len(voters) >= size


class SmallQuorum(PaxosLeaderProtocol):
    """One acceptor fewer than a quorum is enough, as if one that is down did not count."""

    def is_quorum(self, voters: Collection[str], size: int) -> bool:
        """Require one voter fewer than `size`."""
        return super().is_quorum(voters, max(1, size - 1))
