"""Opens the explanation of messages: who sent what to whom, their fate, and their effect."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from paxos_engine.ladder.rounds import ROW_KINDS
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.trace.wording import counted
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.journeys import Journey
from paxos_engine.why.opening.contents import contents_key, contents_text
from paxos_engine.why.opening.effects import Arrival, effects_of, refusals_to_come
from paxos_engine.why.opening.facts import joined
from paxos_engine.why.opening.fates import fate_of, fate_of_arrival
from paxos_engine.why.opening.phrases import names_text
from paxos_engine.why.opening.repeats import repeats_among
from paxos_engine.why.reason import MAX_VALUE_CHARS, Reason, because

MAX_GROUPS: Final = 3
"""A row may have messages with different contents. This many of them are described."""

MAX_TITLE_VALUE_CHARS: Final = 400
"""The first sentence quotes so much of a single command or result, so that it can be read back."""

NOUNS: Final[dict[type[msg.Message], tuple[str, str]]] = {
    **dict.fromkeys((msg.Accept, msg.Accepts), ("an accept", "accepts")),
    **dict.fromkeys((msg.Reply, msg.Replies), ("a reply", "replies")),
    msg.Accepted: ("a vote", "votes"),
    msg.HeartbeatReply: ("a heartbeat reply", "heartbeat replies"),
    msg.PreVoteReply: ("a pre-vote reply", "pre-vote replies"),
    msg.CatchUpRequest: ("a catch-up request", "catch-up requests"),
    msg.CatchUpReply: ("a catch-up reply", "catch-up replies"),
    msg.Compacted: ("a notice of compaction", "notices of compaction"),
    msg.SnapshotRequest: ("a snapshot request", "snapshot requests"),
    msg.SnapshotChunk: ("a part of a snapshot", "parts of a snapshot"),
    msg.Rejoin: ("a rejoin request", "rejoin requests"),
    msg.Admit: ("an admit", "admits"),
    msg.TakeSnapshot: ("a request for a new snapshot", "requests for a new snapshot"),
}
"""The singular and the plural of the kinds of message that need more than "a" and "s"."""

_STEP_KINDS: Final[dict[type[ev.Event], str]] = {
    ev.Lost: "loses",
    ev.Duplicated: "duplicates",
    ev.Delayed: "delays",
    ev.Refused: "drops",
}


def open_with_sending(evidence: Evidence, journeys: Sequence[Journey]) -> Iterator[Reason]:
    """Yield the sentences about messages that were sent, and all that has come of them."""
    groups = _by_contents(journeys)
    for group in groups[:MAX_GROUPS]:
        yield _statement(evidence, "sends", group, [journey.sent for journey in group])
        yield from _story(evidence, group)
    yield from _count_others(groups)


def open_with_arrival(
    evidence: Evidence,
    arrivals: Sequence[Arrival],
    *,
    is_late: bool = False,
    is_again: bool = False,
) -> Iterator[Reason]:
    """Yield the sentences about single deliveries, which a row may know to be late or repeated."""
    groups = _by_contents([journey for journey, _ in arrivals])
    for group in groups[:MAX_GROUPS]:
        idents = {journey.ident for journey in group}
        own = [(journey, entry) for journey, entry in arrivals if journey.ident in idents]
        kind = "reaches late" if is_late else "reaches it"
        if is_again or all(journey.arrivals[0].seq < entry.seq for journey, entry in own):
            kind = "reaches again"
        yield _statement(evidence, kind, group, [entry for _, entry in own])
        facts = (fact for arrival in own for fact in fate_of_arrival(evidence, *arrival))
        yield from joined(facts, group)
        yield from joined(repeats_among(evidence, group), group)
        yield from effects_of(evidence, own)
    yield from _count_others(groups)


def open_with_step(evidence: Evidence, journey: Journey, step: ev.Entry) -> Iterator[Reason]:
    """Yield the sentences about one event of a message, such as its loss."""
    if isinstance(step.event, ev.Sent):
        yield from open_with_sending(evidence, [journey])
    elif isinstance(step.event, ev.Delivered):
        yield from open_with_arrival(evidence, [(journey, step)])
    else:
        yield _statement(evidence, _STEP_KINDS[type(step.event)], [journey], [step])
        yield from _story(evidence, [journey])


def later_in_row(
    evidence: Evidence, journeys: Sequence[Journey], *, are_arrivals: bool
) -> Iterator[Reason]:
    """Yield the sentences about messages that a row gets only after the moment explained."""
    groups = _by_contents(journeys)
    for group in groups[:MAX_GROUPS]:
        kind = "reaches later" if are_arrivals else "sends later"
        yield _statement(evidence, kind, group, [], MAX_VALUE_CHARS)
    yield from _count_others(groups)


def _story(evidence: Evidence, journeys: Sequence[Journey]) -> Iterator[Reason]:
    """Yield the fates of messages, why they were repeated, and what they have changed."""
    fates = (fact for journey in journeys for fact in fate_of(evidence, journey))
    yield from joined(fates, journeys)
    yield from joined(repeats_among(evidence, journeys), journeys)
    yield from effects_of(evidence, [(it, entry) for it in journeys for entry in it.arrivals])
    yield from refusals_to_come(evidence, journeys)


def _by_contents(journeys: Sequence[Journey]) -> list[list[Journey]]:
    groups: defaultdict[object, dict[str, Journey]] = defaultdict(dict)
    for journey in journeys:
        groups[contents_key(journey.body)][journey.ident] = journey
    return [list(group.values()) for group in groups.values()]


def _count_others(groups: Sequence[Sequence[Journey]]) -> Iterator[Reason]:
    if others := [journey.sent for group in groups[MAX_GROUPS:] for journey in group]:
        yield because("other messages", others, messages=counted(len(others), "more message"))


def _statement(
    evidence: Evidence,
    kind: str,
    journeys: Sequence[Journey],
    entries: list[ev.Entry | None],
    max_chars: int = MAX_TITLE_VALUE_CHARS,
) -> Reason:
    """Return the sentence that names the senders, the receivers and the contents."""
    body_type = type(journeys[0].body)
    name = ROW_KINDS[body_type]
    singular, plural = NOUNS.get(body_type, (f"a {name}", f"{name}s"))
    is_one = len({(journey.sender, journey.body) for journey in journeys}) == 1
    noun = singular if is_one else plural
    senders = {journey.sender for journey in journeys}
    return because(
        kind,
        entries,
        senders=names_text(senders),
        receivers=names_text(journey.to for journey in journeys),
        send="sends" if len(senders) == 1 else "send",
        reach="reaches" if is_one else "reach",
        noun=noun,
        Noun=noun[0].upper() + noun[1:],
        contents=contents_text(evidence, journeys, max_chars),
    )
