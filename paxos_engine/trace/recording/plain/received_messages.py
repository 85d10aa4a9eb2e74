"""Finds the lines of a plain log that are named like a promise or vote, but may be messages.

A leader may log the answer that it gets as `accepted`, with the acceptor in `from`. But an acceptor
may also log its own vote so, with the leader in `from`. Only the other lines tell the two apart.
"""

from collections.abc import Iterable
from typing import Final, NamedTuple

from paxos_engine.trace.recording.plain.lines import ACCEPTED, DECIDED, PlainLine

_SENDER_KEYS: Final = frozenset({"from", "src", "source", "sender", "peer", "acceptor"})


class SenderField(NamedTuple):
    """A field that names a sender in the lines of one event."""

    event: str
    key: str


def sender_fields(line: PlainLine) -> list[SenderField]:
    """Return the fields in which a promise or vote names a sender."""
    if line.event == DECIDED:  # a node may well learn a decision from another
        return []
    keys = _SENDER_KEYS.intersection(line.raw)
    return [SenderField(line.event, key) for key in keys if line.raw[key] is not None]


def marks_received_messages(field: SenderField, lines: Iterable[PlainLine]) -> bool:
    """Return whether the `lines` with `field` only repeat what their senders have logged.

    So do true votes that name their leader, if the leader's own vote lacks the field. But then a
    ballot has only one sender, and only one voter without the field.
    """
    logged: set[tuple[int, str]] = set()
    heard: set[tuple[int, str]] = set()
    first_senders: dict[tuple[int, str], str] = {}
    first_voters: dict[int, str] = {}
    has_two_senders = False
    has_two_voters = False
    for line in lines:
        step = hash((line.event, line.instance, line.ballot, line.value))
        if line.raw.get(field.key) is None:
            if line.event == field.event:
                logged.add((step, line.node))
            if line.event == ACCEPTED:  # promises prove nothing: leaders may share a ballot
                has_two_voters |= first_voters.setdefault(step, line.node) != line.node
        elif line.event == field.event:
            sender = str(line.raw[field.key])
            heard.add((step, sender))
            has_two_senders |= first_senders.setdefault((step, line.node), sender) != sender
    return heard <= logged and has_two_senders and has_two_voters
