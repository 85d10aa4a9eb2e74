"""Says that a message repeats an earlier one, and why its sender has sent it again."""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from typing import Final

from paxos_engine.ladder.rounds import ROW_KINDS, instances_of, requested_keys
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.journeys import Journey
from paxos_engine.why.opening.contents import MAX_INSTANCES_LOOKED_UP, replies_in
from paxos_engine.why.opening.facts import Fact

_PERIODIC: Final = (msg.Heartbeat, msg.HeartbeatReply, msg.PreVoteReply, msg.Redirect)
"""These tell how things stand now, so an equal one is no repetition."""

_QUESTIONS: Final = (msg.Prepare, msg.Accept, msg.Accepts, msg.Request, msg.Requests)


def repeats_among(evidence: Evidence, journeys: Sequence[Journey]) -> Iterator[Fact]:
    """Yield the facts about those of some messages of one kind that were sent before."""
    kind = ROW_KINDS[type(journeys[0].body)]
    by_item: defaultdict[tuple[str, Hashable], list[Journey]] = defaultdict(list)
    for sender in {journey.sender for journey in journeys}:
        for other in evidence.journeys.sent_by(sender):
            if ROW_KINDS[type(other.body)] == kind:
                for item in _items(evidence, other.body):
                    by_item[sender, item].append(other)
    for journey in journeys:
        alike = [by_item[journey.sender, item] for item in _items(evidence, journey.body)]
        yield from _repeat(evidence, journey, alike)


def _items(evidence: Evidence, body: msg.Message) -> Sequence[Hashable]:
    """Return the parts of a message that may be repeated in another combination."""
    match body:
        case msg.Accept() | msg.Accepts():
            return [(accept.number, accept.instance, accept.value) for accept in body.each()]
        case msg.Accepted(number, intervals) | msg.Decision(number, intervals):
            spans = (range(low, high + 1)[:MAX_INSTANCES_LOOKED_UP] for low, high in intervals)
            return [(number, instance) for span in spans for instance in span]
        case msg.Request() | msg.Requests():
            return requested_keys(body)
        case msg.Reply() | msg.Replies():
            # A row has reworded results, and the trace has the stored ones.
            return replies_in(evidence.view.messages.results.reword(body))
    return () if isinstance(body, _PERIODIC) else (body,)


def _repeat(evidence: Evidence, journey: Journey, alike: list[list[Journey]]) -> Iterator[Fact]:
    """Describe a repetition. `alike` has, for each item of the message, all that carry it."""
    sent = journey.sent
    if sent is None or not isinstance(sent.event, ev.Sent):
        return
    timer = evidence.journeys.timer_before(sent) if sent.event.cause == "timer" else None
    earlier = [[it for it in carriers if _is_earlier(it, journey, timer)] for carriers in alike]
    originals = [carriers[-1] for carriers in earlier if carriers]
    if not originals:
        return
    kind = "sent again" if len(originals) == len(alike) else "partly sent again"
    why = _cause(evidence, journey, sent, timer)
    yield Fact(journey, kind, [originals[0].sent, timer, sent], f", because {why}" if why else "")
    on_this_link = [it for it in earlier[0] if it.to == journey.to]
    for previous in on_this_link[-1:]:
        losses = previous.steps_of(ev.Lost)
        if not previous.arrivals and len(losses) > len(previous.steps_of(ev.Duplicated)):
            yield Fact(journey, "earlier one lost", losses)


def _is_earlier(other: Journey, journey: Journey, timer: ev.Entry | None) -> bool:
    """Return whether `other` was sent before, and not just as part of the same broadcast."""
    assert other.sent is not None
    assert journey.sent is not None
    if other.sent.seq >= journey.sent.seq:
        return False
    if other.to == journey.to or requested_keys(journey.body):
        return True
    return timer is not None and other.sent.seq < timer.seq


def _cause(evidence: Evidence, journey: Journey, sent: ev.Entry, timer: ev.Entry | None) -> str:
    """Return why a message was sent again, as far as the events show."""
    assert isinstance(sent.event, ev.Sent)
    for command in requested_keys(journey.body)[:1]:
        retries = [
            retry
            for entry, retry in evidence.of_command(*command, ev.Retried)
            if entry.node == journey.sender and entry.seq < sent.seq  # a leader only forwards
        ]
        if retries:
            return "of a redirect" if retries[-1].redirected else "no answer had come"
    if timer is not None:
        return f"a timer of {journey.sender} ran out{_still_missing(evidence, journey, timer)}"
    trigger = evidence.journeys.find(sent.event.cause)
    if trigger is not None and isinstance(trigger.body, _QUESTIONS):
        return "the sender was asked again"
    return ""


def _still_missing(evidence: Evidence, journey: Journey, timer: ev.Entry) -> str:
    """Return what the sender of an accept or a prepare was waiting for at `timer`."""
    body = journey.body
    ends: list[ev.Entry]
    if isinstance(body, msg.Accept | msg.Accepts):
        ((first, last),) = instances_of(body)
        ends = [e for at in range(first, last + 1) for e, _ in evidence.about(at, ev.Learned)]
        missing = "votes"
    elif isinstance(body, msg.Prepare):
        steps: list[tuple[ev.Entry, ev.BecamePrimary | ev.Proposed]] = [
            *evidence.of_node(journey.sender, ev.BecamePrimary),
            *evidence.of_node(journey.sender, ev.Proposed),
        ]
        ends = [entry for entry, event in steps if event.number == body.number]
        missing = "promises"
    else:
        return ""
    if any(entry.node == journey.sender and entry.seq < timer.seq for entry in ends):
        return ""
    return f" while it was still waiting for {missing}"
