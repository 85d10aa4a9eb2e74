"""Joins the gaps of one catch-up into a range, so that they cannot crowd out the others."""

from collections.abc import Iterator
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.trace.view.gap_causes import GapCause

MAX_RANGES: Final = 1_000

CATCH_UP_SECONDS: Final = 2.0
"""Gaps that a leader finds with no longer pause between them belong to one catch-up."""

PROPOSED: Final = frozenset({"no-op", "found", "own"})
"""The outcomes of a gap for which its leader proposed a value."""


class GapRange(Struct, frozen=True, gc=False):
    """One or more gaps of a leader, with the same reason and outcome.

    Args:
        t: when the first was found.
        latest_t: when the last was found.
        first: the lowest instance.
        last: the highest instance.
        count: how many of the instances from `first` to `last` were gaps.
        value: what filled the gap, if it is only one.
        cause: what had kept their messages from the leader.
    """

    t: float
    latest_t: float
    node: str
    first: int
    last: int
    count: int
    reason: str
    outcome: str
    value: Value | None = None
    found_number: ProposalNumber | None = None
    cause: GapCause = GapCause.UNKNOWN

    @property
    def length(self) -> int:
        """The number of instances from the first to the last."""
        return self.last - self.first + 1

    @property
    def is_missed(self) -> bool:
        """Whether the leader only missed what others know, and had nothing to decide."""
        return self.reason == "missed" and self.outcome not in PROPOSED

    def is_continued_by(self, other: GapRange) -> bool:
        """Return whether `other` touches this range, or was found soon after it."""
        touches = other.first <= self.last + 1 and self.first <= other.last + 1
        return touches or other.t - self.latest_t <= CATCH_UP_SECONDS

    def joined(self, other: GapRange) -> GapRange:
        """Return the range with the gaps of both."""
        return replace(
            self,
            t=min(self.t, other.t),
            latest_t=max(self.latest_t, other.latest_t),
            first=min(self.first, other.first),
            last=max(self.last, other.last),
            count=self.count + other.count,
            value=None,
            cause=self.cause | other.cause,
        )


class GapRanges:
    """The latest ranges. Only missed gaps are joined, and their ranges are dropped first."""

    def __init__(self) -> None:
        self._ranges: dict[int, GapRange] = {}  # by id, oldest first
        self._growing: dict[tuple[str, str], int] = {}  # (leader, outcome) -> id
        self._last_id = 0

    def __iter__(self) -> Iterator[GapRange]:
        return iter(self._ranges.values())

    def copy(self) -> GapRanges:
        """Return an independent copy."""
        clone = GapRanges()
        clone._ranges = self._ranges.copy()
        clone._growing = self._growing.copy()
        clone._last_id = self._last_id
        return clone

    def add(self, gaps: GapRange) -> None:
        """Add gaps to the range that they continue, or as a new one."""
        kind = (gaps.node, gaps.outcome)
        growing_id = self._growing.get(kind, 0)
        growing = self._ranges.get(growing_id)
        if gaps.is_missed and growing is not None and growing.is_continued_by(gaps):
            self._ranges[growing_id] = growing.joined(gaps)
            return
        if len(self._ranges) >= MAX_RANGES:
            missed = (range_id for range_id, old in self._ranges.items() if old.is_missed)
            del self._ranges[next(missed, next(iter(self._ranges)))]
        self._last_id += 1
        self._ranges[self._last_id] = gaps
        if gaps.is_missed:
            self._growing[kind] = self._last_id

    def discard(self, gaps: GapRange) -> None:
        """Remove a range, if it is still as it was added."""
        for range_id, kept in reversed(self._ranges.items()):
            if kept == gaps:
                del self._ranges[range_id]
                return

    def seal(self, node: str) -> None:
        """Join no more gaps to the ranges of a leader that may miss the same instances again."""
        for leader, outcome in list(self._growing):
            if leader == node:
                del self._growing[leader, outcome]
