"""The parts that labels consist of, and the formats for nodes, instances and values."""

import re
from collections.abc import Iterable, Iterator
from enum import IntEnum
from typing import Final, Literal, NamedTuple

from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW
from paxos_engine.ladder.rows import Row, RowMessage
from paxos_engine.trace.event_text import DOWN_REASONS
from paxos_engine.trace.value_text import format_instance_range
from paxos_engine.trace.wording import counted

type Tone = Literal["what", "value", "number", "why", "count", "chosen", "wrong"]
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

_NUMBER_STARTS: Final = frozenset("0123456789#+-")
_ENDS_WITH_NUMBER: Final = re.compile(r"(?<![ACL\d])\d+$|\.L\d+$")  # a node's name is no number


class Brevity(IntEnum):
    """How tersely a label is worded. A narrow row takes the first level that fits."""

    FULL = 0
    SHORT = 1
    COUNTS = 2
    TERSE = 3
    MINIMAL = 4


def punctuated(parts: Iterable[LabelPart]) -> Iterator[tuple[str, LabelPart, str]]:
    """Yield each part of a label that has a text, with what stands before it and after it.

    Two numbers never stand side by side. The second gets quotes if it is a value, as in
    "reply #3 '2'", and otherwise parentheses, as in "accept #2 set x 1 (1.L2)".
    """
    previous = ""
    for part in parts:
        if not part.text:
            continue
        before = ""
        after = ""
        if part.text[0] in _NUMBER_STARTS and _ENDS_WITH_NUMBER.search(previous):
            before, after = (" '", "'") if part.tone == "value" else (" (", ")")
        elif previous:
            before = "  " if part.tone in ("why", "wrong") else " "  # these begin a new phrase
        yield before, part, after
        previous = after or part.text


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


def _holds_tries(row: Row) -> bool:
    # In a burst, and among votes, several messages on one link may be about different commands.
    return row.again or (row.count <= 1 and row.what != "accepted")


def shown_messages(row: Row, at: int) -> list[RowMessage]:
    """Return a row's links as of entry `at`, and then the other tries that the network dropped."""
    links = row.links(at)
    if not _holds_tries(row):
        return links
    lost = (it for it in row.until(at) if it.fate_at(at) == "lost" and it not in links)
    dropped = (it for it in lost if it.why not in DOWN_REASONS and it.to not in row.setting.down)
    return [*links, *dropped]


def doubled_count(row: Row, at: int) -> int:
    """Return how many arrows or tries of a row an adversary has duplicated as of entry `at`."""
    if not row.has_adversary:  # a script's duplicate always arrives in a row of its own
        return 0
    doubled = (message for message in row.until(at) if message.is_doubled_at(at))
    links = [(it.sender, it.to) for it in doubled if it.to not in row.setting.down]
    return len(links if _holds_tries(row) else set(links))


def has_crossed_arrow(row: Row, at: int) -> bool:
    """Return whether a row shows a lost try on a link that is not lost, as of entry `at`."""
    lost = {(it.sender, it.to) for it in shown_messages(row, at) if it.fate_at(at) == "lost"}
    return any((it.sender, it.to) in lost for it in row.links(at) if it.fate_at(at) != "lost")


def fate_phrase(row: Row, fate: str, count: int, at: int) -> str:
    """Return a phrase such as "2 lost" for so many arrows of a row, as of entry `at`."""
    if len(list(row.until(at))) == 1:
        return fate
    # An arrow may stand for several messages, of which it shows the one that got furthest.
    is_exact = row.count == 1 and len(row.messages) < MAX_MESSAGES_PER_ROW
    return f"{count if is_exact else 'some'} {fate}"


def chosen_part(row: Row, count: int, at: int) -> LabelPart:
    """Return the CHOSEN badge of a row whose votes have chosen `count` instances by entry `at`."""
    if row.second:
        return LabelPart("[A SECOND VALUE IS CHOSEN]", "wrong", "[SECOND VALUE]")
    if count >= instance_count(row):
        if more := row.more_chosen:
            return LabelPart(f"[CHOSEN] with {more:,} more", "chosen", f"[CHOSEN] +{more:,}")
        return LabelPart("[CHOSEN]", "chosen")
    with_quorum = sum(tally.until(at) >= row.quorum for tally in row.tallies)
    if with_quorum == instance_count(row):  # the others are marked in another row
        return LabelPart("[ALL CHOSEN]", "chosen")
    # A bare count would read as that of the values, or of the votes.
    return LabelPart(f"[{counted(count, 'instance')} CHOSEN]", "chosen", "[SOME CHOSEN]")
