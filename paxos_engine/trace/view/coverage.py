"""Which instances of a whole run are chosen, and which of them each node lacks."""

from __future__ import annotations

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
    """The part of the matrix that is never evicted: at most three bits for each node and instance.

    Args:
        members: the names of the leaders and acceptors.
    """

    def __init__(self, members: Iterable[str] = ()) -> None:
        self.chosen: SpanMap[ProposalNumber | None] = SpanMap()  # None if the number is forgotten
        self.origins: SpanMap[str] = SpanMap()  # `NO_OP`, or the leader that found the value
        self.disputed: set[int] = set()  # more than one value is chosen
        # The chosen instances whose value a node was not seen to accept or learn, or has lost.
        self.lacking = {name: InstanceBitmap() for name in members}
        # Two parts of those: it has voted for another value, or no accept was sent to it.
        self.outvoted = {name: InstanceBitmap() for name in self.lacking}
        self.unasked = {name: InstanceBitmap() for name in self.lacking}

    def copy(self) -> Coverage:
        """Return an independent copy."""
        clone = Coverage()
        clone.chosen = self.chosen.copy()
        clone.origins = self.origins.copy()
        clone.disputed = self.disputed.copy()
        clone.lacking = {name: instances.copy() for name, instances in self.lacking.items()}
        clone.outvoted = {name: instances.copy() for name, instances in self.outvoted.items()}
        clone.unasked = {name: instances.copy() for name, instances in self.unasked.items()}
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
        if is_held or is_outvoted:  # its accept may be among missing events
            self.unasked[node].discard(instance)
        if is_outvoted:
            self.outvoted[node].add(instance)
        else:
            self.outvoted[node].discard(instance)

    def wipe(self, node: str) -> None:
        """Record that `node` has lost everything."""
        if node in self.lacking:
            self.outvoted[node] = InstanceBitmap()
            self.unasked[node] = InstanceBitmap()
            for span in self.chosen.spans:
                self.lacking[node].add_range(span.first, span.last)

    def _forget_oldest_number(self) -> None:
        spans = self.chosen.spans
        for at, (older, newer) in enumerate(pairwise(spans[: MAX_SPANS // 2])):
            if older.last + 1 == newer.first:
                spans[at : at + 2] = [Span(older.first, newer.last, None)]
                return
