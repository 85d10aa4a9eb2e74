"""Tracks the gaps that leaders find in their logs, and how each gap is resolved."""

from __future__ import annotations

from collections import OrderedDict, deque
from dataclasses import dataclass, replace
from typing import Final

from paxos_engine.roles.events import GapFilled, GapFound
from paxos_engine.roles.values import ProposalNumber, Value

MAX_CLOSED_GAPS: Final = 256
"""Number of implicitly closed gaps that a later `GapFilled` can still update."""


@dataclass(slots=True)
class GapLine:
    """One gap: its instance, the leader that found it, the reason and the outcome."""

    t: float
    node: str
    instance: int
    reason: str
    outcome: str = "open"
    value: Value | None = None
    found_number: ProposalNumber | None = None


class GapLog:
    """The most recent gaps.

    A gap is closed by a `GapFilled` event, or implicitly when its leader learns the instance from
    votes, crashes, steps down or installs a snapshot.

    Args:
        max_gaps: the number of gaps to keep.
    """

    def __init__(self, max_gaps: int = 1_000) -> None:
        self.lines: deque[GapLine] = deque(maxlen=max_gaps)
        self.open: dict[tuple[str, int], GapLine] = {}
        self._closed: OrderedDict[tuple[str, int], GapLine] = OrderedDict()

    def copy(self) -> GapLog:
        """Return an independent copy."""
        clone = GapLog()
        tables = (self.lines, self.open.values(), self._closed.values())
        # A line is in up to two of the tables: both must have the same copy of it.
        copies = {id(line): replace(line) for table in tables for line in table}
        clone.lines = deque((copies[id(line)] for line in self.lines), self.lines.maxlen)
        clone.open = {key: copies[id(line)] for key, line in self.open.items()}
        clone._closed = OrderedDict((key, copies[id(line)]) for key, line in self._closed.items())
        return clone

    def on_found(self, t: float, node: str, event: GapFound) -> None:
        """Record a gap that a leader found, unless it is already open."""
        key = (node, event.instance)
        if key not in self.open:
            line = GapLine(t, node, event.instance, event.reason)
            self.open[key] = line
            self.lines.append(line)

    def on_filled(self, t: float, node: str, event: GapFilled) -> None:
        """Record the outcome of a gap, even if the gap was already closed implicitly."""
        key = (node, event.instance)
        line = self.open.pop(key, None) or self._closed.pop(key, None)
        if line is None:
            line = GapLine(t, node, event.instance, event.reason)
            self.lines.append(line)
        line.outcome = event.outcome
        line.value, line.found_number = event.value, event.found_number

    def close(self, node: str, instance: int, outcome: str, value: Value | None = None) -> None:
        """Close the gap of `node` at `instance`, if any, without a `GapFilled` event."""
        key = (node, instance)
        line = self.open.pop(key, None)
        if line is not None:
            line.outcome, line.value = outcome, value
            self._closed[key] = line
            if len(self._closed) > MAX_CLOSED_GAPS:
                self._closed.popitem(last=False)

    def close_all(self, node: str, outcome: str, up_to: int | None = None) -> None:
        """Close all open gaps of `node`, or only those up to the instance `up_to`."""
        for owner, instance in list(self.open):
            if owner == node and (up_to is None or instance <= up_to):
                self.close(node, instance, outcome)
