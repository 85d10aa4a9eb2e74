"""Finds the row of the message log that shows an event. Later rows may have begun by then."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from paxos_engine.ladder.order import MAX_OPEN_ROWS
from paxos_engine.ladder.rows import Row, RowMessage
from paxos_engine.roles import events as ev
from paxos_tui.folding.lines import row_at

MAX_REACTION_SECONDS: Final = 0.05
"""A message that is further from an event than this is not taken for its cause or effect."""

_LEARNED_FROM: Final = ("accepted", "decision", "catch-up-reply")

_CAUSES: Final[dict[type[ev.Event], tuple[str, ...]]] = {
    ev.Answered: ("reply",),
    ev.Promised: ("prepare",),
    ev.AcceptedValue: ("accept",),
    ev.Learned: _LEARNED_FROM,
    ev.Applied: _LEARNED_FROM,
}
"""The kinds of message that a node receives just before an event."""

_EFFECTS: Final[dict[type[ev.Event], str]] = {
    ev.Submitted: "request",
    ev.Retried: "request",
    ev.Prepared: "prepare",
    ev.Proposed: "accept",
    ev.ValueChosen: "accepted",
}
"""The kind of message that a node sends just after an event."""


class EventRow(NamedTuple):
    """A row, and the first entry at which it shows the event."""

    row: Row
    moment: int


def find_event_row(rows: Sequence[Row], entry: ev.Entry) -> EventRow | None:
    """Return the row with the message that `entry` is about, reacts to or causes; None if none."""
    event_type = type(entry.event)
    causes: dict[int, Row] = {}
    effects: dict[int, Row] = {}
    for row, message in _messages_near(rows, entry.seq):
        fate = message.fate_in_row(entry.seq)
        if message.seq == entry.seq or (fate and message.end == entry.seq):
            return EventRow(row, entry.seq)
        if row.kind in _CAUSES.get(event_type, ()) and message.to == entry.node:
            if fate == "delivered" and entry.t - message.ended <= MAX_REACTION_SECONDS:
                causes[message.end] = row
        elif row.what == _EFFECTS.get(event_type) and _is_sent_right_after(message, entry):
            effects[message.seq] = row
    if causes:
        return EventRow(causes[max(causes)], entry.seq)
    if effects:
        return EventRow(effects[min(effects)], min(effects))
    return None


def _is_sent_right_after(message: RowMessage, entry: ev.Entry) -> bool:
    is_soon = message.seq > entry.seq and message.t - entry.t <= MAX_REACTION_SECONDS
    return is_soon and message.sender == entry.node


def _messages_near(rows: Sequence[Row], seq: int) -> Iterator[tuple[Row, RowMessage]]:
    here = row_at(rows, seq)
    for at in range(max(0, here - MAX_OPEN_ROWS), min(len(rows), here + MAX_OPEN_ROWS)):
        for message in rows[at].messages:
            yield rows[at], message
