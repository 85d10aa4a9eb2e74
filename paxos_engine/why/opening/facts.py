"""Joins the same fact about several messages into one sentence."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from paxos_engine.roles.events import Entry
from paxos_engine.trace.wording import listed
from paxos_engine.why.journeys import Journey
from paxos_engine.why.opening.phrases import names_text
from paxos_engine.why.reason import Reason, because


class Fact(NamedTuple):
    """What one sentence says of one message.

    Args:
        journey: the message.
        kind: the kind of sentence.
        entries: the entries that show it.
        detail: the words that complete the sentence. Only facts with the same words are joined.
        seconds: the duration that the sentence names; None if it is unknown.
    """

    journey: Journey
    kind: str
    entries: Sequence[Entry | None] = ()
    detail: str = ""
    seconds: float | None = None


def joined(facts: Iterable[Fact], journeys: Sequence[Journey]) -> Iterator[Reason]:
    """Yield a sentence for each distinct fact, which says of which `journeys` it is true."""
    alike: defaultdict[tuple[str, str, bool], list[Fact]] = defaultdict(list)
    for fact in facts:
        alike[fact.kind, fact.detail, fact.seconds is None].append(fact)
    for (kind, detail, _), found in alike.items():
        meant = list({fact.journey.ident: fact.journey for fact in found}.values())
        subject = _subject(meant, journeys)
        is_one = len(meant) == 1
        duration = _duration([fact.seconds for fact in found if fact.seconds is not None])
        yield because(
            kind,
            (entry for fact in found for entry in fact.entries),
            which=subject[0].upper() + subject[1:],
            was="was" if is_one else "were",
            are="is" if is_one else "are",
            it="it" if is_one else "them",
            detail=detail,
            s="s" if is_one else "",
            after=duration and f" after {duration}",
            since_sent=duration and f" {duration} after {'it was' if is_one else 'they were'} sent",
            late_by=duration and f", after {duration}",
            by=duration and f" by {duration}",
        )


def _duration(durations: Sequence[float]) -> str:
    """Return the words for how long something took. Less than a millisecond is not worth any."""
    if not durations or f"{max(durations):.3f}" == "0.000":
        return ""
    shortest = f"{min(durations):.3f}"
    longest = f"{max(durations):.3f}"
    return f"{longest} s" if shortest == longest else f"{shortest} to {longest} s"


def _subject(meant: Sequence[Journey], journeys: Sequence[Journey]) -> str:
    """Return the words that pick some of the messages, such as "those to A1 and A2"."""
    if len(meant) == len(journeys):
        return {1: "it", 2: "both"}.get(len(meant), "all of them")
    links = {(journey.sender, journey.to) for journey in meant}
    if links == {(journey.sender, journey.to) for journey in journeys}:
        return f"{len(meant)} of them"
    route = _route(links, journeys)
    if len(meant) < sum((journey.sender, journey.to) in links for journey in journeys):
        return f"{len(meant)} of those {route}"
    return f"the one {route}" if len(meant) == 1 else f"those {route}"


def _route(links: set[tuple[str, str]], journeys: Sequence[Journey]) -> str:
    """Name links by their senders or their receivers alone, if that leaves no doubt."""
    existing = {(journey.sender, journey.to) for journey in journeys}
    senders = {sender for sender, _ in links}
    receivers = {to for _, to in links}
    if links == {link for link in existing if link[1] in receivers}:
        return f"to {names_text(receivers)}"
    if links == {link for link in existing if link[0] in senders}:
        return f"from {names_text(senders)}"
    by_senders: defaultdict[str, list[str]] = defaultdict(list)
    for receiver in sorted(receivers):
        by_senders[names_text(sender for sender, to in links if to == receiver)].append(receiver)
    return listed(f"from {names} to {names_text(to)}" for names, to in by_senders.items())
