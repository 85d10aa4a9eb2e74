"""The parts that labels consist of, and the formats for nodes, instances and values."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import IntEnum
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.ladder.rows import Row
from paxos_engine.trace.value_text import format_instance_range
from paxos_engine.trace.wording import counted

Tone: TypeAlias = Literal["what", "value", "number", "why", "count", "chosen", "wrong"]
"""The semantic category of a label part, which selects its style."""


class LabelPart(NamedTuple):
    """One part of a row's label, without a trailing space.

    Args:
        text: the full text.
        tone: the category, for styling.
        short: the text for narrow layouts; empty to omit the part, None if it has no short form.
    """

    text: str
    tone: Tone
    short: str | None = None


class InFlightPart(LabelPart):
    """A part that says no more than the arrows of messages that do not arrive in their row."""


MAX_LISTED: Final = 4
"""The maximum number of values that a label lists individually."""


class Brevity(IntEnum):
    """How tersely a label is worded. A narrow row takes the first level that fits."""

    FULL = 0
    SHORT = 1
    COUNTS = 2
    TERSE = 3
    MINIMAL = 4


def format_nodes(nodes: Iterable[str], separator: str = ", ") -> str:
    """Return nodes in the order of their columns, or their count if they are many."""
    names = sorted(set(nodes), key=lambda name: (name.startswith("A"), len(name), name))
    return separator.join(names) if len(names) <= MAX_LISTED + 1 else f"{len(names)} nodes"


def format_range(first: int, last: int | None, preposition: str = "in") -> str:
    """Format the instances that phase 1 covers."""
    if last is None:
        return f"from #{first} on"
    return f"{preposition} {format_instance_range(first, last)}"


def format_instances(row: Row) -> str:
    """Format a row's instances as `#4` or `#4 to #9`; empty if it has none."""
    spans = [format_instance_range(low, high) for low, high in row.instances]
    if len(spans) > MAX_LISTED:
        first = row.instances[0][0]
        last = row.instances[-1][1]
        return f"{instance_count(row):,} instances between #{first} and #{last}"
    return ", ".join(spans)


def instance_count(row: Row) -> int:
    """Return the number of instances that a row is about."""
    return sum(high - low + 1 for low, high in row.instances)


def instances_part(row: Row) -> LabelPart:
    """Return a row's instances, or their number where there is little room."""
    every = format_instances(row)
    short = f"{instance_count(row):,} instances"
    is_shorter = len(row.instances) > 1 and len(short) < len(every)
    return LabelPart(every, "number", short if is_shorter else None)


def delay_parts(row: Row, at: int) -> Iterator[LabelPart]:
    """Yield the longest delay in a row of late arrivals, as in "+230 ms", under an adversary."""
    if row.has_adversary:
        seconds = max((message.ended - message.t for message in row.until(at)), default=0.0)
        yield LabelPart(
            f"+{seconds * 1000:.0f} ms" if seconds < 1 else f"+{seconds:.1f} s", "count"
        )


def chosen_part(row: Row, count: int) -> LabelPart:
    """Return the CHOSEN badge, with a count if only some of the row's instances are chosen."""
    if row.second:
        return LabelPart("[A SECOND VALUE IS CHOSEN]", "wrong", "[SECOND VALUE]")
    if count >= instance_count(row):
        return LabelPart("[CHOSEN]", "chosen")
    # A bare count would read as that of the values, or of the votes.
    return LabelPart(f"[{counted(count, 'instance')} CHOSEN]", "chosen", "[SOME CHOSEN]")
