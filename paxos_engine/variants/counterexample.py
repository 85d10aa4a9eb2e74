"""Turns the trace of a variant's counterexample into lines of text, one for each step."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import Final, NamedTuple

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.acceptor import PAGE_BYTES
from paxos_engine.roles.values import Command, Value, commands_of
from paxos_engine.scenarios.model import DEFAULT_START, Setup
from paxos_engine.simulation.shrink.liveness import Stuck
from paxos_engine.trace.event_text import message_name, tell
from paxos_engine.trace.value_text import format_instance_range, with_session_names
from paxos_engine.trace.view.shown_results import with_shown_results
from paxos_engine.trace.wording import listed
from paxos_engine.variants.repeats import fold_repeats

LAST_STEPS: Final = 6
"""How many steps are shown from the end of a stuck run: enough for one attempt of a leader."""

_WORDED_AS_IN_THE_LOG: Final = (ev.Crashed, ev.Failed, ev.Dropped, ev.NewDisk, ev.Admitted)

_NAMED_BY: Final[dict[type[msg.Message], tuple[type[ev.Event], ...]]] = {
    msg.Prepare: (ev.Promised, ev.Rejected),
    msg.Accept: (ev.AcceptedValue, ev.Rejected),
    msg.Accepts: (ev.AcceptedValue, ev.Rejected),
    msg.Reply: (ev.Answered,),
    msg.Replies: (ev.Answered,),
}
"""The events that show by themselves that a message has arrived."""


class _Step(NamedTuple):
    """What a node does. With a `sender`, it receives the message that `text` names."""

    node: str
    text: str
    sender: str = ""


def describe_run(
    entries: Iterable[ev.Entry], harm: ev.Violation | None = None, start: Setup | None = None
) -> list[str]:
    """Return the events of a trace that matter for agreement or for the clients, as text.

    Consecutive events of one node share a line, and what repeats is folded.

    Args:
        entries: the trace.
        harm: the text ends at its last evidence, and has every message that can have led there.
        start: the setup of a scenario or chain. Its first election and sessions get one line.
    """
    entries = list(entries)
    evidence = harm.evidence if harm else ()
    opening = _opening(entries, start) if start else []
    if not opening or any(seq <= opening[-1].seq for seq in evidence):
        return _lines(_steps(entries, evidence))
    assert start is not None
    steps = _steps(entries, evidence, after=opening[-1].seq)
    return [*_settings(start), _describe_opening(opening), *_lines(steps)]


def _opening(entries: Sequence[ev.Entry], start: Setup) -> Sequence[ev.Entry]:
    """Return the entries in which the setup elects a primary and opens the sessions, if it does."""
    if not (start.primary or start.source == DEFAULT_START):
        return []
    sessions = [n for n, entry in enumerate(entries) if isinstance(entry.event, ev.SessionOpened)]
    return entries[: sessions[start.clients - 1] + 1] if len(sessions) >= start.clients else []


def _settings(start: Setup) -> Iterator[str]:
    settings = {
        "the leaders run both phases for each command": start.mode == "classic",
        f"an instance holds up to {start.batch} commands": start.batch > 1,
        "a page of a promise holds one vote": start.page_bytes < PAGE_BYTES,
    }
    if unusual := [text for text, is_set in settings.items() if is_set]:
        yield f"In this cluster {listed(unusual)}"


def _describe_opening(entries: Sequence[ev.Entry]) -> str:
    facts = []
    for entry in entries:
        match entry.event:
            case ev.BecamePrimary(number=number):
                facts.append(f"{entry.node} leads under {number}")
            case ev.SessionOpened(session=instance):
                facts.append(f"#{instance} holds the session of {entry.node}")
    return listed(facts)


def _steps(entries: Sequence[ev.Entry], evidence: Sequence[int], after: int = 0) -> list[_Step]:
    """Return the steps that follow the event `after`, up to the last of the `evidence`."""
    if evidence:
        entries = [entry for entry in entries if entry.seq <= max(evidence)]
    causes = _deliveries_before(evidence, entries)
    bodies: dict[str, msg.Message] = {}
    received: dict[str, msg.Message] = {}  # by node, the last message
    steps: list[_Step] = []
    for entry in with_shown_results(entries):
        event = entry.event
        node = entry.node
        if isinstance(event, ev.Sent):
            bodies[event.message] = event.body
        elif isinstance(event, ev.Delivered) and event.message in bodies:
            received[node] = bodies[event.message]
            if entry.seq in causes and entry.seq > after:
                steps.append(_Step(node, _message(received[node]), event.from_))
        elif entry.seq > after and (text := _step(event, received.get(node))):
            has_just_received = bool(steps) and steps[-1].node == node and bool(steps[-1].sender)
            if has_just_received and isinstance(event, _NAMED_BY.get(type(received[node]), ())):
                steps.pop()
            steps.append(_Step(node, text))
    return steps


def _deliveries_before(evidence: Sequence[int], entries: Sequence[ev.Entry]) -> set[int]:
    """Return the `seq` of each delivery from which a chain of messages leads to the evidence."""
    nodes = set()  # those whose earlier events may matter
    messages = set()
    deliveries = set()
    for entry in reversed(entries):
        event = entry.event
        if entry.seq in evidence or (isinstance(event, ev.Sent) and event.message in messages):
            nodes.add(entry.node)
        if isinstance(event, ev.Delivered) and entry.node in nodes:
            messages.add(event.message)
            deliveries.add(entry.seq)
    return deliveries


def _lines(steps: Iterable[_Step]) -> list[str]:
    lines = []
    for node, own_steps in groupby(steps, key=lambda step: step.node):
        clauses = fold_repeats(_clauses(own_steps), ", ")
        lines.append(_Step(node, ", ".join(clauses)))
    return fold_repeats(list(_join_nodes(lines)), "; ")


def _clauses(steps: Iterable[_Step]) -> list[str]:
    """Return the texts of one node's steps. Like messages from different senders share one."""
    clauses = []
    for (text, is_message), alike in groupby(
        steps, key=lambda step: (step.text, bool(step.sender))
    ):
        senders = [step.sender for step in alike]
        if not is_message:
            clauses += [text] * len(senders)
        elif len(set(senders)) == len(senders):
            clauses.append(f"receives {text} from {listed(senders)}")
        else:
            clauses += [f"receives {text} from {sender}" for sender in senders]
    return clauses


def _join_nodes(lines: Iterable[_Step]) -> Iterator[str]:
    """Yield the lines as text. Nodes that do exactly the same, one after another, share one."""
    for text, alike in groupby(lines, key=lambda line: line.text):
        first, *others = [line.node for line in alike]
        also = f", and so {'does' if len(others) == 1 else 'do'} {listed(others)}" if others else ""
        yield f"{first} {text}{also}"


def _message(body: msg.Message) -> str:
    match body:
        case msg.Prepare():
            return f"the prepare {body.number} for {format_instance_range(body.cursor, body.last)}"
        case msg.Promise() if body.cursor != body.first or not body.final:
            instances = format_instance_range(body.cursor, body.covers_to)
            return f"the page for {instances} of the promise {body.number}"
        case msg.Promise() | msg.Nack():
            return f"{message_name(body)} for {body.number}"
        case msg.Accept() | msg.Accepts():
            values = (f"{_value(accept.value)} for #{accept.instance}" for accept in body.each())
            return f"the accept of {listed(values)} under {body.number}"
        case msg.Accepted() | msg.Decision():
            instances = listed(format_instance_range(*interval) for interval in body.intervals)
            return f"{message_name(body)} for {instances} under {body.number}"
        case msg.Heartbeat():
            chosen = f"chosen up to #{body.chosen_up_to}" if body.chosen_up_to else "nothing chosen"
            return f"a heartbeat under {body.number} ({chosen})"
        case msg.Request() | msg.Requests():
            return f"a request for {listed(map(_value, body.commands))}"
    return message_name(body)


def _step(event: ev.Event, received: msg.Message | None) -> str:
    """Describe an event, or return "". `received` is the last message that its node got."""
    match event:
        case ev.Submitted(command=command) if not command.opens_session:
            return f"submits {_value(command)}"
        case ev.Answered() if event.sequence:
            return f"gets the answer {event.result!r} to its command {event.sequence}"
        case ev.Prepared():
            instances = format_instance_range(event.from_instance, event.to_instance)
            return f"prepares {event.number} for {instances}"
        case ev.Promised():
            votes = [
                f"{_value(it.value)} under {it.number} in #{it.instance}" for it in event.reported
            ]
            return f"promises {event.number} and reports {' and '.join(votes) or 'nothing'}"
        case ev.Proposed():
            return f"proposes {_value(event.value)} for #{event.instance} under {event.number}"
        case ev.AcceptedValue():
            return f"accepts {_value(event.value)} for #{event.instance} under {event.number}"
        case ev.Rejected():
            request = "prepare" if isinstance(received, msg.Prepare) else "accept"
            refused = f"the {request} {event.number} for #{event.instance}"
            return f"refuses {refused} with a nack that names {event.promised}"
        case ev.Learned():
            return f"learns {_value(event.value)} for #{event.instance}"
        case ev.Applied(command=Command(opens_session=False) as command, took_effect=True):
            return (
                f"applies {_value(command)} in #{event.instance} with the result {event.result!r}"
            )
        case ev.SnapshotMade():
            verb = "installs" if event.kind == "installed" else "takes"
            return f"{verb} a snapshot up to #{event.applied}"
        case ev.Restarted():
            return "restarts"
    return tell(event) if isinstance(event, _WORDED_AS_IN_THE_LOG) else ""


def _value(value: Value) -> str:
    """Return a value as text, with the client and sequence number of each command."""
    return with_session_names(" + ".join(map(str, commands_of(value)))) or "the no-op"


def describe_stuck_run(
    run: Stuck, entries: Iterable[ev.Entry], *, is_right_stuck: bool
) -> list[str]:
    """Return the cluster, commands, faults and last steps of a run that does not finish, as text.

    Args:
        run: the shrunk plan, and what it leaves unfinished.
        entries: its trace.
        is_right_stuck: whether the built-in rules also fail to finish that plan.
    """
    plan = run.plan
    events = [(ask.t, f"{ask.client} submits {ask.value!r:.60}") for ask in plan.asks]
    for fault in plan.acts:
        nodes = f" of {', '.join(fault.nodes)}" if fault.nodes else ""
        trigger = f", after its next event {fault.after!r}" if fault.after else ""
        events.append((fault.t, f"{fault.kind}{nodes}{trigger}"))
    healed = "a core of nodes and links" if plan.heals_only_core else "everything that can recover"
    right_rules = "do not finish this run either" if is_right_stuck else "finish this run"
    entries = list(entries)
    last_of_storm = max((entry.seq for entry in entries if entry.t < plan.storm), default=0)
    last_steps = _lines(_steps(entries, evidence=(), after=last_of_storm))[-LAST_STEPS:]
    return [
        *_setting(run),
        *(f"At {t:.2f} s: {text}" for t, text in sorted(events)),
        f"At {plan.storm:.2f} s: {healed} is healed",
        f"The last steps are: {'; '.join(last_steps)}"
        if last_steps
        else "Nobody proposes or votes",
        f"{plan.calm:.0f} s later, {run.stuck}. The built-in rules {right_rules}",
    ]


def _setting(run: Stuck) -> Iterator[str]:
    plan = run.plan
    yield f"The run has {plan.describe_size('fault')}, in {plan.shape.mode} mode"
    if plan.faults != PERFECT:
        faults = plan.faults
        shares = {"loses": faults.loss, "doubles": faults.duplicate, "reorders": faults.reorder}
        effects = [f"{verb} {share:.0%}" for verb, share in shares.items() if share]
        if faults.delay:
            effects.append("delays some")
        yield f"The network {', '.join(effects)} of the messages"
