"""Oracle checks for sentences about what has reached a leader, computed from the raw events."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Nack, Promise
from tests.why.oracle_instances import SentenceFields, confirms
from tests.why.trace_prefix import TracePrefix


def deliveries(moment: TracePrefix, given: SentenceFields) -> dict[str, int]:
    """Map each acceptor whose open-ended promise for the number arrived to the `seq` of that."""
    found: dict[str, int] = {}
    dropped = [e for _, e in moment.all(ev.PromiseDropped) if e.number == given["number"]]
    for entry, acceptor, page in moment.delivered_promises(given["number"]):
        disk = dict(page.disks).get(acceptor, 1)
        if page.last is None and not any(e.acceptor == acceptor and e.disk > disk for e in dropped):
            found.setdefault(acceptor, entry.seq)
    return found


def _end_of_phase_one(moment: TracePrefix, given: SentenceFields) -> int:
    """Return the `seq` at which the leader stopped waiting for these promises."""
    leader = given["number"].leader
    asked = [(e, p) for e, p in moment.all(ev.Prepared) if p.to_instance is None]
    began = max(entry.seq for entry, prepared in asked if prepared.number == given["number"])
    ends = [*asked, *moment.all(ev.BecamePrimary), *moment.all(ev.Yielded), *moment.all(ev.Crashed)]
    later = (entry.seq for entry, _ in ends if entry.node == leader and entry.seq > began)
    return min(later, default=moment.last + 1)


def heard_in_time(moment: TracePrefix, given: SentenceFields) -> set[str]:
    """Return the acceptors whose promise arrived while the leader was waiting for it."""
    end = _end_of_phase_one(moment, given)
    return {acceptor for acceptor, seq in deliveries(moment, given).items() if seq < end}


def _in_flight(moment: TracePrefix, messages: list[str]) -> bool:
    copies = [d for _, d in moment.all(ev.Duplicated) if d.message in messages]
    ended = [e for _, e in (*moment.all(ev.Lost), *moment.all(ev.Delivered))]
    return len(messages) + len(copies) > sum(event.message in messages for event in ended)


def _promises_of(moment: TracePrefix, acceptor: str, given: SentenceFields) -> list[str]:
    return [
        sent.message
        for entry, sent in moment.all(ev.Sent)
        if isinstance(page := sent.body, Promise)
        and (entry.node, page.number, page.last, page.final)
        == (acceptor, given["number"], None, True)
    ]


@confirms("heard no promise")
def _heard_no_promise(moment: TracePrefix, given: SentenceFields) -> bool:
    return not heard_in_time(moment, given)


@confirms("promise lost")
def _promise_lost(moment: TracePrefix, given: SentenceFields) -> bool:
    sent = [_promises_of(moment, acceptor, given) for acceptor in given["acceptors"]]
    is_unheard = deliveries(moment, given).keys().isdisjoint(given["acceptors"])
    return is_unheard and all(messages and not _in_flight(moment, messages) for messages in sent)


@confirms("promise under way")
def _promise_under_way(moment: TracePrefix, given: SentenceFields) -> bool:
    sent = [_promises_of(moment, acceptor, given) for acceptor in given["acceptors"]]
    is_unheard = deliveries(moment, given).keys().isdisjoint(given["acceptors"])
    return is_unheard and all(not messages or _in_flight(moment, messages) for messages in sent)


@confirms("promise too late")
def _promise_too_late(moment: TracePrefix, given: SentenceFields) -> bool:
    arrived = list(deliveries(moment, given))  # in order
    in_time = heard_in_time(moment, given).intersection(arrived[: moment.header.quorum[0]])
    return set(given["acceptors"]) <= set(arrived) - in_time


def _nacks(moment: TracePrefix, given: SentenceFields) -> list[str]:
    return [
        sent.message
        for entry, sent in moment.all(ev.Sent)
        if isinstance(sent.body, Nack)
        and (entry.node, sent.body.number) == (given["acceptor"], given["number"])
    ]


@confirms("nack lost")
def _nack_lost(moment: TracePrefix, given: SentenceFields) -> bool:
    lost = {event.message for _, event in moment.all(ev.Lost)}
    return not lost.isdisjoint(_nacks(moment, given))


@confirms("nack under way")
def _nack_under_way(moment: TracePrefix, given: SentenceFields) -> bool:
    return _in_flight(moment, _nacks(moment, given))


@confirms("wants")
def _wants(moment: TracePrefix, given: SentenceFields) -> bool:
    wanted = [event.command for _, event in moment.all(ev.Submitted)]
    return bool(wanted[moment.header.leaders.index(given["leader"])] == given["value"])


@confirms("other numbers")
def _other_numbers(moment: TracePrefix, given: SentenceFields) -> bool:
    return set(given["acceptors"]) <= {
        entry.node
        for entry, vote in moment.about(ev.AcceptedValue, given["instance"])
        if vote.value == given["value"] and vote.number != given["number"]
    }
