"""Holds the rows of a ladder, and the state of the run that new rows depend on."""

from collections import deque
from collections.abc import Mapping, Set
from copy import copy
from typing import Any, Final

from paxos_engine.ladder.order import OpenRows
from paxos_engine.ladder.rows import FaultState, Row, RowMessage
from paxos_engine.ladder.totals import Totals
from paxos_engine.roles import events as ev

MAX_ROWS: Final = 4_000
"""The number of rows kept; older rows are rebuilt by seeking back."""


class RowTable:
    """The rows of one run, to which every part of the fold adds.

    Args:
        max_rows: how many rows are kept.
    """

    def __init__(self, max_rows: int) -> None:
        self.max_rows = max_rows
        self.rows: deque[Row] = deque()
        self.open = OpenRows()
        self.dropped = 0  # the number of old rows evicted
        self.version = 0  # incremented when any row is added or changed
        self.header: ev.Header | None = None
        self.fault_state = FaultState()
        self.totals = Totals()
        self.merges_rows = True
        self.is_slow = False  # the cluster runs in slow motion
        self.is_played_slowly = False  # whatever its speed was
        self.has_adversary = False
        self.is_single: bool | None = None  # the textbook case; None before the first phase 1

    def copy_from(
        self, source: RowTable, max_rows: int, messages: Mapping[int, RowMessage], waiting: Set[int]
    ) -> None:
        """Fill this empty table with the last rows of `source`.

        Args:
            source: the table to copy.
            max_rows: how many of its rows to take.
            messages: by their `seq`, copies of the messages that may still change.
            waiting: the `seq` of each row that has a message in flight.
        """
        self.open.update((seq, row.copy(messages)) for seq, row in source.open.items())
        for row in list(source.rows)[-max_rows:]:
            if source.open.get(row.seq) is row:
                self.rows.append(self.open[row.seq])
            else:  # a closed row changes only with its messages, so both tables can hold it
                self.rows.append(row.copy(messages) if row.seq in waiting else row)
        self.dropped = source.dropped + len(source.rows) - len(self.rows)
        self.version = source.version
        self.header = source.header
        self.fault_state = source.fault_state
        self.totals = copy(source.totals)
        self.merges_rows = source.merges_rows
        self.is_slow = source.is_slow
        self.is_played_slowly = source.is_played_slowly
        self.has_adversary = source.has_adversary
        self.is_single = source.is_single

    @property
    def last(self) -> Row | None:
        """The newest row, if there is one."""
        return self.rows[-1] if self.rows else None

    @property
    def shows_each_try(self) -> bool:
        """Whether messages are seen to travel, so that only those sent together share a row."""
        return self.is_slow or self.is_played_slowly

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Keep the header, and decide whether rows are merged."""
        self.header = event
        # Scenarios run on a fast virtual clock, but each of their messages must be visible.
        self.merges_rows = not event.is_scripted

    def on_slow_motion(self, entry: ev.Entry, event: ev.SlowMotion) -> None:
        """Note whether the cluster runs in slow motion."""
        self.is_slow = not event.over
        self.version += 1

    def add(self, row: Row) -> Row:
        """Append a row, evict the oldest if there are too many, and return the new one."""
        row.single = bool(self.is_single)
        row.has_store = self.header is not None and self.header.has_store
        row.has_adversary = self.merges_rows and (row.has_adversary or self.has_adversary)
        row.totals = copy(self.totals)
        self.totals.add_row(row.t)
        self.rows.append(row)
        self.open.add(row)
        self.version += 1
        if len(self.rows) > self.max_rows:
            self.rows.popleft()
            self.dropped += 1
        return row

    def remove_last(self) -> None:
        """Remove the newest row."""
        row = self.rows.pop()
        self.open.pop(row.seq, None)
        self.totals.rows -= 1
        self.totals.last_row_at = row.totals.last_row_at
        self.totals.busy_since = row.totals.busy_since

    def add_event_row(self, entry: ev.Entry, what: str, **fields: Any) -> None:
        """Add a row for an event that is not a message."""
        node = entry.node
        fields = {"event": type(entry.event), **fields}
        self.add(Row(entry.seq, entry.t, what, self.fault_state, node, active={node}, **fields))
