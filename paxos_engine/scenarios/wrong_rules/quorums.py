"""A wrong rule about quorum sizes, listed in `WRONG_RULES`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from paxos_engine.roles.leader import PaxosLeader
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
