"""Says what became of a message: it arrived, perhaps late or twice, or was lost or refused."""

from collections.abc import Iterator
from typing import Final

from paxos_engine.ladder.messages import HEARTBEAT_TYPES
from paxos_engine.roles import events as ev
from paxos_engine.trace.wording import counted
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.journeys import Journey, message_of
from paxos_engine.why.opening.facts import Fact
from paxos_engine.why.reason import quoted

LOSSES: Final = {
    "cut": " on a cut link",
    "partition": " in a partition",
    "loss": ": the network drops messages at random",
    ev.BY_USER: ", because the user chose so",
    ev.QUEUE_FULL: " on a full link",
    "drop": "",  # a scenario or the user chose to lose it
    **dict.fromkeys(
        ("failed", "crashed", "broken", "power cut", "wiped"), ", with the receiver down"
    ),
}
"""Why a message was lost, by the reason in the event."""

_OTHER_DELAYS: Final = {"hold": "held back on purpose", ev.QUEUED: "queued on a narrow link"}

MILLISECOND: Final = 0.001

ROUNDING_SECONDS: Final = 1e-5
"""A recording rounds its times, so a delayed message may seem to arrive this much too early."""


def fate_of(evidence: Evidence, journey: Journey) -> Iterator[Fact]:
    """Yield what has become of a message so far."""
    arrivals = journey.arrivals
    losses = journey.steps_of(ev.Lost)
    duplications = journey.steps_of(ev.Duplicated)
    if arrivals:
        yield _first_arrival(evidence, journey, arrivals[0])
    elif len(losses) > len(duplications):
        yield Fact(journey, "message lost", losses, _loss_text(losses[-1]))
    elif not journey.steps_of(ev.Refused):
        yield _not_arrived(evidence, journey)
    if len(arrivals) > 1:
        times = "twice" if len(arrivals) == 2 else f"{len(arrivals):,} times"
        yield Fact(journey, "arrived again", [*duplications, *arrivals], times)
    elif duplications:
        yield Fact(journey, "message duplicated", duplications)
    if losses and (arrivals or len(losses) <= len(duplications)):
        yield Fact(journey, "copy lost", losses, _loss_text(losses[-1]))
    yield from _refusal(journey)


def fate_of_arrival(evidence: Evidence, journey: Journey, arrival: ev.Entry) -> Iterator[Fact]:
    """Yield how one copy of a message has arrived: as a duplicate, delayed, or as usual."""
    earlier = [found for found in journey.arrivals if found.seq < arrival.seq]
    if earlier:
        seconds = _seconds(evidence, journey.sent, arrival)
        yield Fact(journey, "second copy", [earlier[0], arrival], seconds=seconds)
    else:
        first = _first_arrival(evidence, journey, arrival)
        has_clock = not evidence.wording.is_textbook and (first.seconds or 0) >= MILLISECOND
        if first.detail or has_clock:  # otherwise it would only say again that it has arrived
            yield first
        if overtaking := _overtaking(evidence, journey, arrival):
            yield Fact(journey, "overtaken", overtaking, counted(len(overtaking), "later message"))
    yield from _refusal(journey)


def _first_arrival(evidence: Evidence, journey: Journey, arrival: ev.Entry) -> Fact:
    kind = "arrived late" if journey.is_late else "arrived"
    seconds = _seconds(evidence, journey.sent, arrival)
    for entry in journey.steps:
        event = entry.event
        if isinstance(event, ev.Delayed) and entry.seq < arrival.seq:
            # Of two copies, the one that was not delayed may have come first.
            has_waited = seconds is not None and seconds + ROUNDING_SECONDS >= event.seconds
            if has_waited or not journey.steps_of(ev.Duplicated):
                return Fact(journey, kind, [entry, arrival], _delay_text(event), seconds)
    return Fact(journey, kind, [arrival], seconds=seconds)


def _not_arrived(evidence: Evidence, journey: Journey) -> Fact:
    if (end := journey.later_end) is not None and isinstance(end.event, ev.Delivered):
        arrival = _first_arrival(evidence, journey, end)
        return arrival._replace(kind="will arrive late" if journey.is_late else "will arrive")
    if end is not None and not journey.steps_of(ev.Duplicated):  # else a copy may still arrive
        return Fact(journey, "will be lost", [end], _loss_text(end))
    if journey.sent is None or not evidence.shows_all_since(journey.sent):
        return Fact(journey, "fate unknown", [journey.sent])
    for entry in reversed(journey.steps):
        if isinstance(event := entry.event, ev.Delayed):
            if event.by in _OTHER_DELAYS:
                return Fact(journey, "not arrived", [entry], _delay_text(event))
            is_one_copy = not journey.steps_of(ev.Duplicated)
            seconds = event.seconds if is_one_copy else None
            return Fact(journey, "still delayed", [entry], seconds=seconds)
    status = getattr(evidence.view.nodes.get(journey.to), "status", "up")
    detail = {"up": "", "paused": ": the receiver is paused"}.get(status, ": the receiver is down")
    return Fact(journey, "not arrived", [journey.sent], detail)


def _refusal(journey: Journey) -> Iterator[Fact]:
    for entry in journey.steps_of(ev.Refused)[:1]:
        assert isinstance(entry.event, ev.Refused)
        yield Fact(journey, "message refused", [entry], entry.event.reason)


def _overtaking(evidence: Evidence, journey: Journey, arrival: ev.Entry) -> list[ev.Entry]:
    """Return the deliveries of messages that were sent after this one, but arrived before it."""
    sent = journey.sent
    if sent is None or not evidence.shows_all_since(sent):
        return []
    found = {}
    for delivery in evidence.journeys.received_by(journey.to):
        if not sent.seq < delivery.seq < arrival.seq:
            continue
        other = evidence.journeys.find(message_of(delivery) or "")
        is_later = other and other.sent and other.sent.seq > sent.seq
        if other and is_later and not isinstance(other.body, HEARTBEAT_TYPES):
            found[other.ident] = delivery
    return list(found.values())


def _seconds(evidence: Evidence, start: ev.Entry | None, end: ev.Entry) -> float | None:
    """Return the time between two entries; None if their clocks may not agree."""
    if start is None or evidence.wording.is_foreign or end.t < start.t:
        return None
    return end.t - start.t


def _loss_text(loss: ev.Entry) -> str:
    assert isinstance(loss.event, ev.Lost)
    reason = loss.event.reason
    return LOSSES.get(reason, f": {quoted(reason)}" if reason else "")


def _delay_text(delay: ev.Delayed) -> str:
    return f": {_OTHER_DELAYS.get(delay.by, 'delayed by the network')}"
