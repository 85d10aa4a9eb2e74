"""Phrases for what a message or an event contains: instances, values and reported votes."""

from collections.abc import Iterable, Sequence
from typing import Final

from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import Value
from paxos_engine.trace.holes import merged
from paxos_engine.trace.wording import listed
from paxos_engine.why.reason import value_label

MAX_LISTED: Final = 3
"""The values, reports or ranges that a sentence names. It counts the others."""


def some_of(names: Sequence[str]) -> str:
    """Join the first few names, and count the rest."""
    if len(names) <= MAX_LISTED:
        return listed(names)
    return f"{', '.join(names[:MAX_LISTED])} and {len(names) - MAX_LISTED:,} more"


def instances_text(spans: Iterable[tuple[int, int]]) -> str:
    """Return ranges of instances as in "#2 and #5 to #9"."""
    ranges = merged(spans)
    names = [f"#{low}" if low == high else f"#{low} to #{high}" for low, high in ranges]
    if further := sum(high - low + 1 for low, high in ranges[MAX_LISTED:]):
        names[MAX_LISTED:] = [f"{further:,} more"]
    return listed(names)


def range_text(first: int, last: int | None) -> str:
    """Return the range of a prepare or a promise, with its preposition."""
    return f"from #{first} on" if last is None else f"for {instances_text([(first, last)])}"


def command_text(sequence: int) -> str:
    """Return the words for a client's command by its number, where 0 asks for a session."""
    return f"command {sequence}" if sequence else "the request for a session"


def values_text(values: Iterable[Value]) -> str:
    """Return the distinct values, in order."""
    return some_of([value_label(value) for value in dict.fromkeys(values)])


def reports_text(reports: Iterable[AcceptedReport], *, is_textbook: bool) -> str:
    """Return the votes that a promise reports."""
    names = []
    for instance, number, value in dict.fromkeys(reports):
        place = "" if is_textbook else f" for #{instance}"
        names.append(f"{value_label(value)}{place} under {number}")
    return some_of(names) if names else "no vote"


def names_text(nodes: Iterable[str]) -> str:
    """Return the distinct nodes, sorted so that A2 comes before A10."""
    return listed(sorted(set(nodes), key=lambda name: (name[:1], len(name), name)))
