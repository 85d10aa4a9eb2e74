"""Quorums of acceptors: their sizes, and the check that they intersect."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from functools import lru_cache


@dataclass(frozen=True, slots=True)
class Quorums:
    """The acceptors of a cluster and how many of them make a quorum of phase 1 and of phase 2.

    Agreement needs each quorum of phase 1 to share an acceptor with each quorum of phase 2
    (Howard, Malkhi, Spiegelman: "Flexible Paxos", section 3); two majorities always do.
    """

    acceptors: tuple[str, ...]
    phase1: int
    phase2: int

    def __post_init__(self) -> None:
        count = len(self.acceptors)
        if count < 1:
            raise ValueError("a cluster needs at least 1 acceptor")
        if not (1 <= self.phase1 <= count and 1 <= self.phase2 <= count):
            raise ValueError(f"a quorum has 1 to {count} of {count} acceptors")
        if self.phase1 + self.phase2 <= count:
            raise ValueError(
                f"quorums of {self.phase1} and {self.phase2} among {count} acceptors can be"
                f" disjoint: together they need at least {count + 1}"
            )

    @classmethod
    def majorities(cls, acceptors: Iterable[str]) -> Quorums:
        """Return the usual choice: a majority for both phases."""
        names = tuple(acceptors)
        return cls(names, majority(len(names)), majority(len(names)))

    @property
    def both_phases(self) -> int:
        """How many acceptors make a quorum of either phase."""
        return max(self.phase1, self.phase2)

    @property
    def admission(self) -> int:
        """How many promises admit a new disk: enough to meet every quorum (new-disk rule 4)."""
        return self.both_phases

    def distinct(self, voters: Iterable[str]) -> frozenset[str]:
        """Return the acceptors among `voters`, each once: a duplicate is no second vote."""
        return _distinct(self.acceptors, tuple(voters))

    def pick_phase2(self, instance: int, alive: Collection[str]) -> tuple[str, ...]:
        """Pick a phase 2 quorum for `instance`, preferring acceptors that are `alive`.

        The choice rotates with the instance, to spread the load. Safety depends only on which
        acceptors vote, not on which are asked.
        """
        offset = instance % len(self.acceptors)
        rotated = (*self.acceptors[offset:], *self.acceptors[:offset])
        alive_first = sorted(rotated, key=lambda acceptor: acceptor not in alive)
        picked = tuple(alive_first[: self.phase2])
        assert len(picked) == self.phase2, "fewer could not choose anything"
        return picked


@lru_cache(1_024)  # the same few sets of voters decide every instance
def _distinct(acceptors: tuple[str, ...], voters: tuple[str, ...]) -> frozenset[str]:
    return frozenset(acceptors).intersection(voters)


def majority(count: int) -> int:
    """Return the size of the smallest majority of `count` nodes."""
    return count // 2 + 1


def covered_by_majority(reached: Iterable[int]) -> int:
    """Return the highest instance that a majority has reached, given how far each is."""
    descending = sorted(reached, reverse=True)
    assert descending, "a majority needs at least one leader"
    return descending[majority(len(descending)) - 1]
