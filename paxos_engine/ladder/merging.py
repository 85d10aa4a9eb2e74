"""Merges rounds of one kind into one row when they come faster than people can read."""

from collections import deque
from itertools import islice
from typing import Final

from paxos_engine.ladder.label_parts import MAX_LISTED
from paxos_engine.ladder.rounds import RESPONSE_KINDS
from paxos_engine.ladder.rows import Row
from paxos_engine.ladder.table import RowTable
from paxos_engine.trace.value_text import text_of

BURST_ROWS: Final = 24
"""Once this many rows arrive within `BURST_SECONDS`, rows of the same kind are merged."""

BURST_SECONDS: Final = 0.5
"""The window for detecting a burst: about the time that the user needs to read new rows."""

SIMULTANEOUS_SECONDS: Final = 0.0005
"""Rounds of one kind that a node starts within this time count as sent together."""

MERGEABLE_KINDS: Final = frozenset(
    {"request", "redirect", "accept", "accepted", "reply", "decision"}
)
"""The per-command row kinds, which can be merged across commands."""

CAUSED_BY: Final = {
    "accept": "request",
    "accepted": "accept",
    "reply": "accepted",
    "decision": "accepted",
}
"""For each row kind, the kind that triggers it in normal operation."""


class RowMerger:
    """Finds the row that a new round can share, and merges the round into it."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._times: deque[float] = deque(maxlen=BURST_ROWS)  # start times of the last rows

    def copy_from(self, source: RowMerger) -> None:
        """Take over the state of `source`."""
        self._times = source._times.copy()

    def find_target(self, new_row: Row) -> Row | None:
        """Return the existing row that `new_row` should be merged into, or None.

        That is a row of the same kind that was sent at the same moment or, during a burst, the
        latest row of that kind.
        """
        if self._table.shows_each_try:
            return None
        times = self._times
        fast = len(times) == BURST_ROWS and new_row.t < times[0] + BURST_SECONDS and not new_row.why
        near = (
            islice(reversed(self._table.rows), 8)
            if new_row.kind in MERGEABLE_KINDS and self._table.merges_rows
            else ()
        )
        wanted = (new_row.what, new_row.kind, new_row.why, new_row.again, new_row.setting)
        for row in near:
            alike = (row.what, row.kind, row.why, row.again, row.setting) == wanted
            ours = row.node == new_row.node or new_row.kind in RESPONSE_KINDS
            same = row.number == new_row.number and (
                fast or new_row.t < row.t + SIMULTANEOUS_SECONDS
            )
            if alike and ours and same:
                return row
            if row.what == CAUSED_BY.get(new_row.what):
                break  # an effect must not appear above its possible cause
        return None

    def merge(self, new_row: Row, row: Row | None) -> Row:
        """Merge a new round of messages into `row`, or else append it; return its row."""
        if row is None:
            self._times.append(new_row.t)
            return self._table.add(new_row)
        row.add(new_row.instances)
        row.count += new_row.count
        row.seconds = max(row.seconds, new_row.seconds)
        # Values are named only if all are known, and in the order of their instances.
        in_order = not new_row.instances or new_row.instances[-1][1] == row.instances[-1][1]
        named = row.count <= MAX_LISTED and row.subject and new_row.subject and in_order
        row.subject = f"{text_of(row.subject)}, {text_of(new_row.subject)}" if named else ""
        return row
