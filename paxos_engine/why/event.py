"""Explains an event, a row of the ladder or a move of the lab, and then its background."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Envelope
from paxos_engine.why.background import background_of_event, background_of_message
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.journeys import Journey, message_of
from paxos_engine.why.node import explain_node
from paxos_engine.why.opening.events import open_with_event, open_with_merged_row
from paxos_engine.why.opening.messages import (
    later_in_row,
    open_with_arrival,
    open_with_sending,
    open_with_step,
)
from paxos_engine.why.reason import Explanation, Reason, because
from paxos_engine.why.row_messages import journey_in_row
from paxos_engine.why.sentences import openings
from paxos_engine.why.unseen import qualified

_STATES_ITS_EVENT: Final = frozenset({
    "begins", "network", "rule broken", "tries to lead", "refused", "admitted", "took a snapshot",
    "failed", "paused", "crashed", "wiped", "broken", "joining", "wants",
})  # fmt: skip
"""A background that begins with one of these sentences needs no opening, if it cites the event."""


@qualified
def explain_event(evidence: Evidence, entry: ev.Entry) -> Explanation:
    """Explain an event: what happened, what came of it, and then its instance, command or node.

    Args:
        evidence: the run up to the moment that is asked about; the event is part of it.
        entry: the event.
    """
    if journey := _journey_of(evidence, entry):
        opening = open_with_step(evidence, journey, entry)
        return opened(opening, background_of_message(evidence, journey))
    background = background_of_event(evidence, entry)
    if background is not None:
        title = background.title
        if title.kind in _STATES_ITS_EVENT and entry.seq == max(title.events, default=None):
            return background
    return opened(open_with_event(evidence, entry), background)


@qualified
def explain_event_row(evidence: Evidence, row: Row, entry: ev.Entry) -> Explanation:
    """Explain a row of the ladder that has no messages, and begins with `entry`."""
    explanation = explain_event(evidence, entry)
    if row.event is ev.Lost:
        return opened([because("user loses", [entry])], explanation)
    title = open_with_merged_row(evidence, row, entry)
    return explanation._replace(title=title) if title is not None else explanation


@qualified
def explain_messages(evidence: Evidence, row: Row, revealed_seq: int = NOW) -> Explanation:
    """Explain the messages of a row of the ladder, as they stand at the end of the evidence.

    What the row knows of later events is told as the future, up to `revealed_seq`.
    """
    now = evidence.last.seq if evidence.last is not None else NOW
    past_count = sum(1 for _ in row.until(now))  # a narrowed row may begin before its messages
    messages = list(row.until(max(now, revealed_seq))) or row.messages[:1]
    journeys = [journey_in_row(evidence, row, message, revealed_seq) for message in messages]
    past = journeys[:past_count]
    arrivals = [
        (journey, entry)
        for journey, message in zip(past, messages, strict=False)
        for entry in journey.arrivals
        if entry.seq == message.seq  # only so in a row of late arrivals
    ]
    if arrivals:
        opening = list(open_with_arrival(evidence, arrivals, is_late=True, is_again=row.again))
    else:
        opening = list(open_with_sending(evidence, past))
    opening += later_in_row(evidence, journeys[past_count:], are_arrivals=row.what == "arrival")
    if any(it.body is not message.body for it, message in zip(journeys, messages, strict=True)):
        opening.append(because("row is narrowed"))
    elif len(row.messages) >= MAX_MESSAGES_PER_ROW and row.messages[-1].seq < row.last_seq:
        opening.append(because("row is full"))
    return opened(opening, background_of_message(evidence, journeys[0]))


@qualified
def explain_held(evidence: Evidence, envelope: Envelope) -> Explanation:
    """Explain a message that the lab holds."""
    journey = evidence.journeys.of(envelope.id, envelope.sender, envelope.to, envelope.message)
    return opened(open_with_sending(evidence, [journey]), background_of_message(evidence, journey))


@qualified
def explain_move(evidence: Evidence, text: str, leader: str = "") -> Explanation:
    """Explain a move of the lab that has no message.

    Args:
        evidence: the run before the move.
        text: what the lab's list says of it.
        leader: the leader that it lets start phase 1; empty if the move only waits.
    """
    if not leader:
        return Explanation(because("move waits", text=text))
    return opened([because("move claims", text=text)], explain_node(evidence, leader))


def opened(opening: Iterable[Reason], background: Explanation | None) -> Explanation:
    """Return `background` with the sentences of `opening` in front."""
    title, *reasons = opening
    if background is None:
        return Explanation(title, tuple(reasons))
    return Explanation(title, (*reasons, *background.lines), background.remedy)


def opening_of(explanation: Explanation) -> list[Reason]:
    """Return the sentences that are about the selected event itself."""
    return [line for line in explanation.lines if line.kind in openings.SENTENCES]


def without_opening(explanation: Explanation) -> Explanation:
    """Return the background alone, or the whole explanation if it has none."""
    lines = [line for line in explanation.lines if line.kind not in openings.SENTENCES]
    return Explanation(lines[0], tuple(lines[1:]), explanation.remedy) if lines else explanation


def _journey_of(evidence: Evidence, entry: ev.Entry) -> Journey | None:
    """Return the message that an event is about; None if there is none, or it is unknown."""
    ident = message_of(entry)
    if not ident:
        return None
    journey = evidence.journeys.find(ident)
    event = entry.event
    if journey is None and isinstance(event, ev.Sent):
        journey = evidence.journeys.of(ident, entry.node, event.to, event.body)
    elif journey is None and (body := evidence.view.messages.body_of(ident)) is not None:
        journey = evidence.journeys.of(ident, getattr(event, "from_", ""), entry.node, body)
    if journey is None or isinstance(event, ev.Sent) or entry in journey.steps:
        return journey
    return None  # the event is older than the evidence
