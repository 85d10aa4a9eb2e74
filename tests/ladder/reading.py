"""Builds a ladder, and reads its rows as plain values."""

from collections.abc import Iterable

from paxos_engine import Entry, Ladder
from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev


def ladder_of(entries: Iterable[Entry]) -> Ladder:
    ladder = Ladder()
    ladder.apply_all(entries)
    return ladder


def label_text(row: Row, at: int = 1 << 62) -> str:
    """Return a row's label as plain text, for a cluster of three acceptors."""
    return " ".join(part.text for part in row_label(row, 3, at))


def row_contents(row: Row) -> object:
    """Return everything that a row displays, for comparison."""
    messages = [(message.ident, message.fate, message.why, message.end) for message in row.messages]
    return label_text(row), row.seq, row.setting, messages


def trace(*events):
    header = ("cluster", ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {}))
    return [Entry(seq, seq / 1000, *event) for seq, event in enumerate((header, *events))]
