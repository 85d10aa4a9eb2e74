"""Says what the arrival of messages has changed at their receivers."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any, Final

from paxos_engine.ladder.rounds import instances_of, requested_keys
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import ProposalNumber, commands_of
from paxos_engine.trace.value_text import as_typed
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.journeys import Journey
from paxos_engine.why.opening.contents import replies_in
from paxos_engine.why.opening.phrases import instances_text, names_text, values_text
from paxos_engine.why.reason import Reason, because

type Arrival = tuple[Journey, ev.Entry]
"""A message, and one of its deliveries."""

_ON_VALUES: Final = {
    ev.AcceptedValue: "then voted",
    ev.Proposed: "then proposed",
    ev.Learned: "then learned",
}
"""The kinds of sentence for the events that have an instance and a value."""

_OTHER_CAUSES: Final[dict[type[ev.Event], tuple[type[msg.Message], ...]]] = {
    ev.Retried: (msg.Redirect,),
    ev.Admitted: (msg.Admit,),
}


def effects_of(evidence: Evidence, arrivals: Sequence[Arrival]) -> Iterator[Reason]:
    """Yield what the receivers did. Those that did the same share a sentence."""
    steps: defaultdict[tuple[str, type[ev.Event]], list[ev.Entry]] = defaultdict(list)
    for journey, delivery in arrivals:
        for entry in evidence.journeys.reaction(delivery):
            if _answers(entry.event, journey.body):
                steps[entry.node, type(entry.event)].append(entry)
    alike: defaultdict[tuple[str, tuple[tuple[str, Any], ...]], list[ev.Entry]] = defaultdict(list)
    for entries in steps.values():
        kind, fields = _describe(evidence, entries)
        alike[kind, tuple(fields.items())] += entries
    for (kind, items), entries in alike.items():
        nodes = {entry.node for entry in entries}
        they = "it" if len(nodes) == 1 else "they"
        yield because(kind, entries, nodes=names_text(nodes), they=they, **dict(items))
    yield from _votes_without_effect(evidence, arrivals, {node for node, _ in steps})


def _answers(event: ev.Event, body: msg.Message) -> bool:
    """Return whether a message can be the cause of an event that directly follows its arrival."""
    number = getattr(body, "number", None)
    match event:
        case ev.Promised():
            return isinstance(body, msg.Prepare) and event.number == number
        case ev.AcceptedValue():
            is_asked = isinstance(body, msg.Accept | msg.Accepts) and event.number == number
            return is_asked and _is_about(body, event.instance)
        case ev.Rejected():
            return (
                isinstance(body, msg.Prepare | msg.Accept | msg.Accepts) and event.number == number
            )
        case ev.BecamePrimary():
            return isinstance(body, msg.Promise) and event.number == number
        case ev.Proposed() if isinstance(body, msg.Promise):
            return event.number == number
        case ev.Proposed():
            commands = {(command.client, command.sequence) for command in commands_of(event.value)}
            return not commands.isdisjoint(requested_keys(body))
        case ev.Learned():
            return _is_about(body, event.instance)
        case ev.Answered(sequence=sequence):  # a row may show only some of a message's replies
            return any(reply.sequence == sequence for reply in replies_in(body))
        case ev.SessionOpened(session=session):
            return any(reply.instance == session for reply in replies_in(body))
        case ev.Yielded():
            return event.number in (number, getattr(body, "promised", None))
        case ev.SnapshotMade(kind):
            return isinstance(body, msg.SnapshotChunk if kind == "installed" else msg.TakeSnapshot)
    return isinstance(body, _OTHER_CAUSES.get(type(event), ()))


def _is_about(body: msg.Message, instance: int) -> bool:
    return any(low <= instance <= high for low, high in instances_of(body))


def _describe(evidence: Evidence, entries: Sequence[ev.Entry]) -> tuple[str, dict[str, Any]]:
    """Return the kind and the fields of the sentence for one node's events of one type."""
    first = entries[0]
    match first.event:
        case ev.AcceptedValue() | ev.Proposed() | ev.Learned():
            return _ON_VALUES[type(first.event)], _value_fields(evidence, entries)
        case ev.Promised(number):
            return "then promised", {"number": number}
        case ev.Rejected(_, number, promised):
            bound = evidence.how_bound(first.node, promised, first)
            return "then refused", {"number": number, "promised": promised, "bound": bound}
        case ev.BecamePrimary():
            return "then led", {}
        case ev.Yielded(number):
            return "then gave way", {"number": number}
        case ev.Retried(to=to):
            return "then asked", {"leader": to}
        case ev.Admitted():
            return "then admitted", {}
        case ev.SnapshotMade(kind, applied):
            verb = "installed" if kind == "installed" else "took"
            return "then had a snapshot", {"verb": verb, "last": applied}
    return "then answered", {"answers": "this answer" if len(entries) == 1 else "these answers"}


def _value_fields(evidence: Evidence, entries: Sequence[ev.Entry]) -> dict[str, Any]:
    events = [
        entry.event
        for entry in entries
        if isinstance(entry.event, ev.AcceptedValue | ev.Proposed | ev.Learned)
    ]
    events.sort(key=lambda event: event.instance)
    return {
        "values": values_text(as_typed(event.value, evidence.is_typed) for event in events),
        "instances": instances_text((event.instance, event.instance) for event in events),
        "are": "is" if len({event.value for event in events}) == 1 else "are",
    }


def _votes_without_effect(
    evidence: Evidence, arrivals: Sequence[Arrival], reacting: set[str]
) -> Iterator[Reason]:
    """Name the leaders that have learned nothing from the votes which reached them."""
    idle = [
        delivery
        for journey, delivery in arrivals
        if isinstance(journey.body, msg.Accepted) and journey.to not in reacting
        if journey.sent is not None and evidence.shows_all_since(delivery)
    ]
    if idle:
        yield because("learned nothing", idle, nodes=names_text(entry.node for entry in idle))
    repeated = [
        delivery
        for journey, delivery in arrivals
        if isinstance(journey.body, msg.Accepted) and delivery != journey.arrivals[0]
    ]
    if repeated:
        yield because("counts once", repeated)


def refusals_to_come(evidence: Evidence, journeys: Sequence[Journey]) -> Iterator[Reason]:
    """Name the acceptors that have outgrown a prepare or an accept which is still on its way."""
    refusing: defaultdict[tuple[ProposalNumber, ProposalNumber], list[str]] = defaultdict(list)
    for journey in journeys:
        body = journey.body
        node = evidence.view.nodes.get(journey.to)
        is_over = journey.arrivals or journey.steps_of(ev.Lost) or journey.steps_of(ev.Refused)
        if is_over or journey.sent is None or not evidence.shows_all_since(journey.sent):
            continue
        is_voting = node is not None and node.role == "acceptor" and node.takes_part
        if is_voting and isinstance(body, msg.Prepare | msg.Accept):
            promised = evidence.promised_by(journey.to, instances_of(body)[0][0])
            if promised > body.number:
                refusing[body.number, promised].append(journey.to)
    for (number, promised), nodes in refusing.items():
        fields = {"number": number, "promised": promised}
        are = "is" if len(set(nodes)) == 1 else "are"
        yield because("outgrown", nodes=names_text(nodes), are=are, **fields)
