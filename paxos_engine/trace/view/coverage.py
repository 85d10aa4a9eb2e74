"""Which instances of a whole run are chosen, and which of them each node lacks.

The instance table counts its stretches from these bitmaps, and `misses.py` gives each miss to at
most one incident. The bitmaps and the incidents are part of the view, so they follow the cursor,
and outlive the view's cells.
"""

from collections.abc import Iterable
from itertools import pairwise
from typing import Final

from paxos_engine.roles.values import NoOp, ProposalNumber, Value
from paxos_engine.trace.view.instance_sets import InstanceBitmap, Span, SpanMap

MAX_SPANS: Final = 256
"""The spans that keep their proposal number, and those that keep their origin."""

NO_OP: Final = "no-op"
"""The origin of a value that only fills a gap."""


class Coverage:
    """The part of the matrix that is never evicted: at most a few bits for each node and instance.

    Args:
        members: the names of the leaders and acceptors.
    """

    def __init__(self, members: Iterable[str] = ()) -> None:
        self.chosen: SpanMap[ProposalNumber | None] = SpanMap()  # None if the number is forgotten
        self.origins: SpanMap[str] = SpanMap()  # `NO_OP`, or the leader that found the value
        self.disputed: set[int] = set()  # more than one value is chosen
        # The chosen instances whose value a node was not seen to accept or learn, or has lost.
        self.lacking = {name: InstanceBitmap() for name in members}
        # Parts of those: it voted for another value, was not asked, or lost an unsynced record.
        self.outvoted = {name: InstanceBitmap() for name in self.lacking}
        self.unasked = {name: InstanceBitmap() for name in self.lacking}
        self.rolled_back = {name: InstanceBitmap() for name in self.lacking}

    def copy(self) -> Coverage:
        """Return an independent copy."""
        clone = Coverage()
        clone.chosen = self.chosen.copy()
        clone.origins = self.origins.copy()
        clone.disputed = self.disputed.copy()
        clone.lacking = _copied(self.lacking)
        clone.outvoted = _copied(self.outvoted)
        clone.unasked = _copied(self.unasked)
        clone.rolled_back = _copied(self.rolled_back)
        return clone

    def choose(self, instance: int, number: ProposalNumber, value: Value) -> None:
        """Record the first decision of an instance."""
        self.chosen.add(instance, number)
        if len(self.chosen.spans) > MAX_SPANS:
            self._forget_oldest_number()
        if type(value) is NoOp:
            self.add_origin(instance, NO_OP)

    def add_origin(self, instance: int, origin: str) -> None:
        """Record that a value is a no-op, or which leader has found it in a promise."""
        self.origins.add(instance, origin)
        del self.origins.spans[:-MAX_SPANS]

    def mark(self, node: str, instance: int, *, is_held: bool, is_outvoted: bool = False) -> None:
        """Record whether `node` has the value of a chosen instance, or a vote for another."""
        lacking = self.lacking.get(node)
        if lacking is None:
            return
        if is_held:
            lacking.discard(instance)
        else:
            lacking.add(instance)
        if is_held or is_outvoted:
            self.rolled_back[node].discard(instance)
            self.unasked[node].discard(instance)
        if is_outvoted:
            self.outvoted[node].add(instance)
        else:
            self.outvoted[node].discard(instance)

    def note_rollback(self, node: str, instance: int) -> None:
        """Record that a power cut is why `node` lacks an instance, if it does."""
        if instance in self.lacking.get(node, ()) and instance not in self.outvoted[node]:
            self.rolled_back[node].add(instance)

    def wipe(self, node: str) -> None:
        """Record that `node` has lost everything."""
        if node in self.lacking:
            self.outvoted[node] = InstanceBitmap()
            self.unasked[node] = InstanceBitmap()
            self.rolled_back[node] = InstanceBitmap()
            for span in self.chosen.spans:
                self.lacking[node].add_range(span.first, span.last)

    def _forget_oldest_number(self) -> None:
        spans = self.chosen.spans
        for at, (older, newer) in enumerate(pairwise(spans[: MAX_SPANS // 2])):
            if older.last + 1 == newer.first:
                spans[at : at + 2] = [Span(older.first, newer.last, None)]
                return


def _copied(bitmaps: dict[str, InstanceBitmap]) -> dict[str, InstanceBitmap]:
    return {name: instances.copy() for name, instances in bitmaps.items()}
