"""Short labels for the rows of a network that loses, delays and duplicates messages.

A full label names the nodes of each such message. A short one counts them: the arrows show who.
"""

from collections.abc import Container, Iterator
from typing import Final

from paxos_engine.ladder.label_parts import (
    LabelPart,
    chosen_part,
    delay_parts,
    doubled_count,
    fate_phrase,
    format_nodes,
    has_crossed_arrow,
    instances_part,
    shown_messages,
)
from paxos_engine.ladder.labels import content_parts, noun_part, row_label
from paxos_engine.ladder.reply_labels import voter_parts
from paxos_engine.ladder.rounds import RESPONSE_KINDS
from paxos_engine.ladder.rows import Row
from paxos_engine.roles.events import GapFound, Suspected

type Label = list[LabelPart]

_COUNTED_KINDS: Final = frozenset(
    {"request", "accept", "reply", "decision", "prepare", "pre-vote", "pre-vote-reply"}
    | {"catch-up-request", "catch-up-reply"}
)
"""The kinds of row whose short label is their subject and the fates of their messages."""


def short_labels(row: Row, acceptors: int, at: int, drawn: Container[str]) -> Iterator[Label]:
    """Yield ever shorter labels for a row as of entry `at`, each complete in itself.

    A row has none on a calm network, or if it gives a reason, such as that for a no-op. The
    shortest ones leave a loss or a delay to its arrow, but only if both of its nodes are `drawn`.
    """
    if not row.has_adversary or row.second:
        return
    if row.event in (Suspected, GapFound):
        yield [part for part in row_label(row) if part.tone != "why"]
    elif row.what == "arrival":
        yield from _arrival(row, at)
    elif row.what == "accepted":
        yield from _votes(row, acceptors, at, drawn)
    elif row.what in _COUNTED_KINDS and not row.why and row.links(at):
        yield from _round(row, at, drawn)


def _round(row: Row, at: int, drawn: Container[str]) -> Iterator[Label]:
    content = list(content_parts(row, at))
    subject = [part for part in content if part.tone != "why"]
    brief = shortened(subject)
    repeats_value = row.what == "accept" or row.again
    bare = [part for part in brief if not (repeats_value and part.tone == "value")]
    fates = _fates(row, at)
    if not fates:
        yield content
    elif content[-1].text in fates:  # a request's lost tries must not displace "L2 is down"
        reasons = [part for part in content[:-1] if part.tone == "why"]
        yield [*subject, *reasons[-1:], *_phrase(fates)]
    for start in (subject, brief, bare):
        yield [*start, *_phrase(fates)]
    if _has_hidden_fate(row, at, drawn):
        return
    if len(fates) > 2:
        yield [*bare, *_phrase(fates[:2])]
    if len(fates) > 1:
        yield [*bare, *_phrase(fates[:1])]


def _votes(row: Row, acceptors: int, at: int, drawn: Container[str]) -> Iterator[Label]:
    until = min(at, row.last_seq)
    if any(not tally.until(until) for tally in row.tallies):
        return  # the full label says that the vote is not on disk
    start = [LabelPart("accepted", "what"), *shortened([instances_part(row)])]
    if chosen := row.chosen_until(until):
        start += shortened([chosen_part(row, chosen, until)])
    voters = list(voter_parts(row, acceptors, at))
    fates = _fates(row, at)
    yield [*start, *voters, *_phrase(fates)]
    if _has_hidden_fate(row, at, drawn):
        yield [*start, *_phrase(fates)]
    elif chosen:
        if doubled_count(row, at):
            yield [*start, *voters, *_phrase(fates[:1])]
            yield [*start, *shortened(voters), *_phrase(fates[:1])]
        yield [*start, *voters]
        yield [*start, *shortened(voters)]
    elif fates:
        yield [*start, *_phrase(fates)]
        yield [*start, *_phrase(fates[:2])]
        yield [*start, *_phrase(fates[:1])]


def _arrival(row: Row, at: int) -> Iterator[Label]:
    if row.kind == "promise":
        return  # the full label says what it reports
    messages = list(row.until(at))
    start = [noun_part(row)]
    if row.kind == "prepare":
        start.append(LabelPart(str(row.number), "number"))
    elif row.instances:
        start += shortened([instances_part(row)])
    if row.again:
        ways = ["arrives again", "duplicate", "twice"]
    elif row.kind in RESPONSE_KINDS:
        senders = format_nodes((message.sender for message in messages), " ")
        ways = [f"arrives late from {senders}", f"from {senders}", "late"]
    else:
        receivers = format_nodes((message.to for message in messages), " ")
        ways = [f"reaches {receivers} late", f"reaches {receivers}", "late"]
    delay = list(delay_parts(row, at))
    for way in ways:
        yield [*start, LabelPart(way, "count"), *delay]
    yield [*start, *delay]
    yield [*start, LabelPart(ways[-1], "count")]


def _fates(row: Row, at: int) -> list[str]:
    """Return phrases such as "2 lost" for the arrows of a row, the most important first."""
    links = shown_messages(row, at)
    counts = {
        "doubled": doubled_count(row, at),  # first, because no arrow shows it
        "lost": sum(message.fate_at(at) == "lost" for message in links),
        "late": sum(message.arrives_later(at) for message in links),
        "in flight": sum(not message.fate_at(at) for message in links),
    }
    if has_crossed_arrow(row, at):  # or the crosses would seem to be the duplicates
        counts = {"lost": counts["lost"]} | counts
    return [fate_phrase(row, fate, count, at) for fate, count in counts.items() if count]


def _has_hidden_fate(row: Row, at: int, drawn: Container[str]) -> bool:
    """Return whether a message that is lost, late or in flight has no arrow to show that."""
    hidden = (it for it in shown_messages(row, at) if it.sender not in drawn or it.to not in drawn)
    return any(it.fate_at(at) in ("", "lost") or it.arrives_later(at) for it in hidden)


def _phrase(fates: list[str]) -> Label:
    if not fates:
        return []
    return [LabelPart(", ".join(fates), "wrong" if fates == ["lost"] else "why")]


def shortened(parts: Label) -> Label:
    """Return the short form of each part, without those that are optional."""
    return [LabelPart(part.short or part.text, part.tone) for part in parts if part.short != ""]
