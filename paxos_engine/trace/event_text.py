"""Formats an event as the rest of a sentence whose subject is the event's node."""

from collections.abc import Callable, Mapping
from itertools import accumulate
from string import Formatter
from typing import Any, Final

from msgspec.structs import asdict

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import ZERO, Value
from paxos_engine.trace.message_ids import sender_in_id
from paxos_engine.trace.nack_causes import NackCauses
from paxos_engine.trace.value_text import brief_clauses, value_text
from paxos_engine.trace.wording import counted, cut_clauses, list_clauses, listed

MAX_REPORTS: Final = 3

type BodyLookup = Callable[[str], msg.Message | None]
_FORMATTER: Final = Formatter()

MESSAGE_NAMES: Final[dict[type[msg.Message], str]] = {
    msg.Accept: "an accept",
    msg.Accepts: "accepts",
    msg.Accepted: "a vote",
    msg.Compacted: "a notice of dropped instances",
    msg.HeartbeatReply: "a heartbeat reply",
    msg.PreVoteReply: "a pre-vote reply",
    msg.CatchUpRequest: "a request for chosen values",
    msg.CatchUpReply: "a list of chosen values",
    msg.SnapshotRequest: "a snapshot request",
    msg.SnapshotChunk: "part of a snapshot",
    msg.Requests: "requests",
    msg.Replies: "replies",
    msg.Rejoin: "a request to rejoin",
    msg.Admit: "an admission",
    msg.TakeSnapshot: "a request for a new snapshot",
}
"""How a sentence names a message, where "a" and its kind would not read well."""

CRASH_CAUSES: Final = {"crash": "a crash", "power cut": "a power cut", "wipe": "a disk wipe"}

CRASH_LOSSES: Final = {
    **dict.fromkeys(("crash", "power cut"), "its memory"),
    "wipe": "its memory and its disk",
}
"""What each kind of crash takes from a node, without the details in the event."""

_PROPOSAL: Final = "{value}| for instance {instance}| under {number}"
_SKIPS: Final = "skips {command}| in instance {instance}|, because "

SENTENCES: Final = {
    "header": "starts| with {nodes}|: phase 1 needs {quorum[0]}|, and phase 2 needs {quorum[1]}",
    "sent_own": "sends {kind} to {to}",
    "delivered": "receives {message} from {from_}",
    "lost": "never receives {message} from {from_}|: {reason}",
    "refused": "drops {message} from {from_} as invalid| ({reason})",
    "duplicated": "will receive {message} from {from_} twice",
    "delayed": "has not received {message} from {from_} yet|: it is {delay}",
    "overflow": "loses {count} of its datagrams|: its receive buffer is full",
    "timer": "handles a timer",
    "timer_set": "updates its election timer",
    "prepared": "begins phase 1| under {number}{for_instances}| ({reason})",
    "proposed": "proposes " + _PROPOSAL + "{grounds}",
    "accepted": "accepts " + _PROPOSAL,
    "rejected": (
        "answers {number}| for instance {instance}| with a nack|, because it has promised"
        " or voted under {promised}"
    ),
    "primary": "leads| under {number}| ({reason})",
    "yielded": "gives way to {number}| ({reason})",
    "chosen": "casts the deciding vote| for instance {instance}| under {number}",
    "learned": "learns that {value} is chosen| for instance {instance}{how}",
    "synced": "has synced {records} to disk so far",
    "compacted": "drops everything up to instance {up_to}",
    "submitted": "submits command {sequence}|, {command.value!r:.60}",
    "answered": "gets the answer {result!r:.60} to command {sequence}|, from instance {instance}",
    "waiting": "has {commands} left to submit",
    "silent": "must stop its heartbeats to other leaders|, because too few acceptors answer it",
    "silent over": "sends heartbeats to other leaders again|, because enough acceptors answer it",
    "turns": "records the inputs of the nodes",
    "slow_motion": "begins slow motion",
    "slow_motion over": "ends slow motion",
    "heartbeat": "receives a heartbeat from {from_}|, which is primary| under {number}",
    "gap_found": "finds a gap| in instance {instance}",
    "gap_filled": "fills the gap| in instance {instance}| with {outcome}",
    "catch_up": "asks {peer}| for what was chosen{in_instances}",
    "session": "now has a session|, opened| in instance {session}",
    "retried": "sends command {sequence} again|, to {to}| ({reason})",
    "suspected": "hears no primary|, and tries to take over",
    "failed": "fails|: it neither sends nor receives|, but keeps its memory",
    "recovered": "recovers|: it sends and receives again",
    "paused": "is paused",
    "resumed": "resumes after a pause",
    "crashed": "stops because of an error| ({kind})",
    "faults_changed": "changes: {reason}",
    "written_off": "changes which leaders are written off|: {reason}",
    "new_disk": "gets the empty disk {disk}|, which does not count until it is admitted",
    "admitted": "is admitted| with disk {disk}| under {number}|, for all after instance {floor}",
    "promise_dropped": "drops the promise of {acceptor} for {number}|: its disk was replaced",
    "skipped": "is missing {events} here",
    "violation": "finds an invariant violated|: {rule}",
}
"""Event name -> a template that follows the node's name; `_template` has the special cases.

Placeholders are fields of the event or of its message. Where room is short, it may end at a `|`.
"""

DOWN_REASONS: Final = frozenset({"failed", "paused", "crashed", "broken"})
"""The loss reasons that mean that the receiver was not up."""

LOSSES: Final = {
    "cut": "the link is cut",
    "partition": "the network is split",
    "loss": "the network dropped it",
    "queue full": "the sender's link was full",
    "drop": "it was dropped on purpose",
    ev.BY_USER: "the user dropped it",
    **dict.fromkeys(("failed", "crashed", "broken"), "the node is down"),
}
"""Why a message was lost, by the reason in the event."""

_DELAYS: Final = {
    "hold": "held back",
    "queue": "leaving a narrow link after {:.3f} s",
    "delay": "delayed by {:.3f} s",
}

GAP_VALUES: Final = {
    "no-op": "a no-op",
    "found": "a value that a promise reported",
    "own": "its own earlier proposal",
    "learned": "a value that it has learned",
    "catch-up": "a value from another leader",
}
"""What filled a gap, by the outcome in the event."""


def tell(event: ev.Event, about: int | None = None, body_of: BodyLookup | None = None) -> str:
    """Describe `event` in one line, to follow the name of its node.

    Args:
        event: the event.
        about: the instance of interest; a long list of reported votes is reduced to it.
        body_of: looks up a message by its id, so that the line can name its kind.
    """
    return "".join(event_clauses(event, about, body_of))


def short_forms(event: ev.Event, body_of: BodyLookup | None = None) -> list[str]:
    """Return each way to describe `event`, from the fewest clauses to all that `tell` says."""
    forms = list(accumulate(event_clauses(event, body_of=body_of)))
    if isinstance(event, ev.Crashed) and event.kind in CRASH_LOSSES and not event.exit_reason:
        forms.insert(-1, f"{forms[-2]}, and loses {CRASH_LOSSES[event.kind]}")
    return forms


def event_clauses(
    event: ev.Event,
    about: int | None = None,
    body_of: BodyLookup | None = None,
    *,
    has_clients: bool = True,
) -> list[str]:
    """Return the clauses that `tell` joins. Unless `has_clients`, a value is only its content."""
    fields = _fields(event, about, body_of)
    clauses = [""]
    for words, name, spec, conversion in _FORMATTER.parse(_template(event, fields)):
        field = _FORMATTER.get_field(name, (), fields)[0] if name else ""
        if isinstance(field, Value):
            field = brief_clauses(field) if has_clients else value_text(field)
        if not isinstance(field, list):
            field = [format(_FORMATTER.convert_field(field, conversion), spec or "")]
        for first, *rest in (words.split("|"), field):
            clauses[-1:] = [clauses[-1] + first, *rest]
    return [" ".join(clause.splitlines()) for clause in clauses]


def decision_text(entry: ev.Entry, nack_causes: NackCauses) -> str:
    """Describe a protocol decision briefly; return "" for any other event."""
    event = entry.event
    text = ""
    match event:
        case ev.Promised():
            reported = ", ".join(value_text(report.value) for report in event.reported)
            text = f"promises {event.number} and reports {reported or 'no vote'}"
        case ev.Proposed():
            text = f"proposes {value_text(event.value)} in #{event.instance} under {event.number}"
        case ev.AcceptedValue():
            text = f"accepts {value_text(event.value)} under {event.number}"
        case ev.Rejected():
            verb = nack_causes.verb(entry.node, event.promised)
            text = f"answers {event.number} with a nack, because it has {verb} {event.promised}"
        case ev.Learned():
            text = f"concludes that {value_text(event.value)} is chosen in #{event.instance}"
        case ev.Applied(early=True):
            text = f"skips {value_text(event.command)} in #{event.instance}, where it is too early"
        case ev.Applied(duplicate_of=None):
            text = f"applies {value_text(event.command)} in #{event.instance}"
        case ev.Applied():
            text = f"skips #{event.instance}, because it repeats #{event.duplicate_of}"
        case ev.Answered():
            text = f"gets the answer {event.result!r}"
    return text


def timeout_text(event: ev.Event) -> str:
    """Describe in a few words what a node does when one of its timers expires."""
    match event:
        case ev.Prepared(reason=reason):
            return "fills the gap" if reason == "gap" else "tries to lead"
        case ev.Yielded():
            return "steps down"
        case ev.FellSilent(over=over):
            return "hears a quorum again" if over else "misses its quorum"
        case ev.Sent(body=msg.Prepare()):
            return "asks for promises again"
        case ev.Sent(body=body, cause=cause):
            return f"sends {message_name(body)}{' again' if cause == 'timer' else ''}"
    return "catches up"


def message_name(body: msg.Message) -> str:
    """Return the kind of a message as a noun phrase: "an accept"."""
    if isinstance(body, msg.CatchUpReply) and not body.entries:
        return "a catch-up reply without values"
    return MESSAGE_NAMES.get(type(body), f"a {msg.KINDS[type(body)]}")


def _template(event: ev.Event, fields: Mapping[str, Any]) -> str:
    match event:
        case ev.Sent(body=body):
            return "sends {to} {message}" + _message_template(body, fields)
        case ev.Promised():
            return "promises {number}{for_instances}|, and reports " + _reports_template(fields)
        case ev.Applied():
            return _applied_template(event)
        case ev.SnapshotMade(kind):
            verb = "installs" if kind == "installed" else "takes"
            return verb + " a snapshot after instance {applied}| (state hash {state})"
        case ev.Answered(outcome=outcome) if outcome != "chosen":
            return "stops waiting for command {sequence}|: its outcome is unknown| ({result:.60})"
        case ev.Crashed(exit_reason=reason) if reason:
            return "goes down| ({exit_reason})|, and loses its memory and its unsynced records"
        case ev.Crashed(kind) if kind in CRASH_CAUSES:
            return "goes down in " + CRASH_CAUSES[kind] + "|, and loses {forgotten}"
        case ev.Restarted(note=note):
            return "restarts| with {held}| ({note})" if note else "restarts| with {held}"
        case ev.Suspected(reason=ev.BY_USER):
            return "tries to take over|, because the user tells it to"
        case ev.Suspected(reason=ev.BY_SCRIPT | ev.BY_SETUP):
            return "tries to take over|, because the scenario tells it to"
        case ev.Skipped(reason=reason) if reason:
            return "is missing events| ({reason}) here"
    name = f"{event.name} over" if getattr(event, "over", False) else event.name
    return SENTENCES.get(name, event.name)


def _applied_template(event: ev.Applied) -> str:
    if event.expired:
        return _SKIPS + "its session has expired"
    if event.early:
        return _SKIPS + "an earlier command is missing"
    if event.duplicate_of is not None:
        return _SKIPS + "it counts as a duplicate"
    returned = "" if event.result is None else "| with result {result!r}"
    return "applies {command}| in instance {instance}" + returned + "| (state hash {state})"


def _message_template(body: msg.Message, fields: Mapping[str, Any]) -> str:
    match body:
        case msg.Prepare():
            return "| under {number}{for_instances}"
        case msg.Promise():
            return " of {number}{for_instances}|, and reports " + _reports_template(fields)
        case msg.Accept():
            return "| for instance {instance}| under {number}|: {value}"
        case msg.Accepts() | msg.Accepted() | msg.Decision():
            return "{for_instances}| under {number}"
        case msg.Nack():
            return " of {number}|, which is below {promised}"
        case msg.Request():
            return "|: {command}"
        case msg.Reply():
            return " to command {sequence}|: {result!r:.60}"
        case msg.Redirect(held=True):
            return "|: command {sequence} waits for an earlier one"
        case msg.Redirect(primary=str()):
            return " to {primary}"
    return ""


def _reports_template(fields: Mapping[str, Any]) -> str:
    count = len(fields["reported"])
    shown = [
        f"{{reported[{n}].value}} for #{{reported[{n}].instance}}| under {{reported[{n}].number}}"
        for n in range(min(count, MAX_REPORTS))
    ]
    more = f" and {count - MAX_REPORTS} more" if count > MAX_REPORTS else ""
    return "|, ".join(shown) + more or ("nothing for #{about}" if "about" in fields else "nothing")


def instance_range(first: int, last: int | None) -> str:
    """Return a range of instances in words; None leaves it open."""
    if last is None:
        return f"every instance from {first} on"
    return f"instance {first}" if first == last else f"instances {first} to {last}"


def _fields(event: ev.Event, about: int | None, body_of: BodyLookup | None) -> dict[str, Any]:
    fields: dict[str, Any] = asdict(event) | _instance_fields(event) | _worded_fields(event)
    if isinstance(event, ev.Sent):
        body = event.body
        fields |= asdict(body) | _instance_fields(body) | {"message": message_name(body)}
    elif "message" in fields:
        found = body_of(fields["message"]) if body_of is not None else None
        fields["message"] = message_name(found) if found is not None else "a message"
    if about is not None and len(fields.get("reported", ())) > MAX_REPORTS:
        reports = [report for report in fields["reported"] if report.instance == about]
        fields |= {"reported": reports, "about": about}
    return fields


def _instance_fields(subject: ev.Event | msg.Message) -> dict[str, list[str]]:
    match subject:
        case ev.Prepared(_, first, last) | ev.Promised(_, first, last):
            return {"for_instances": _range_clauses("for", (first, last))}
        case msg.Prepare() | msg.Promise() | msg.Accepts():
            return {"for_instances": _range_clauses("for", (subject.first, subject.last))}
        case msg.Accepted(_, intervals) | msg.Decision(_, intervals):
            return {"for_instances": _range_clauses("for", *intervals)}
        case ev.CatchUpAsked(first=first, last=last):
            return {"in_instances": _range_clauses("in", (first, last))}
    return {}


def _range_clauses(preposition: str, *spans: tuple[int, int | None]) -> list[str]:
    """Word ranges of instances. A sentence does not end just before "instances 2 to 6"."""
    head, *rest = list_clauses(instance_range(*span) for span in spans)
    is_plural = any(last not in (first, None) for first, last in spans[:1])
    return [f" {preposition} {head}", *rest] if is_plural else ["", f" {preposition} {head}", *rest]


def _promiser_clauses(promises: tuple[str, ...]) -> list[str]:
    """Name who has promised, which only our own ids show."""
    acceptors = dict.fromkeys(map(sender_in_id, promises))
    if not acceptors or "" in acceptors:
        return [""]
    first, *rest = cut_clauses(list_clauses(acceptors), 80)
    return ["", ",", f" with promises from {first}", *rest]


def _learning_clauses(event: ev.Learned) -> list[str]:
    """Name the number and the source of a learned value, as far as the event has them."""
    clauses = [""]
    if event.number != ZERO:
        clauses.append(f" under {event.number}")
    if event.source == "votes":
        clauses.append(f" (votes from {listed(event.voters)})")
    elif event.peer:
        clauses.append(f" (told by {event.peer})")
    return clauses


def _worded_fields(event: ev.Event) -> dict[str, Any]:
    """Return the placeholders that are not plain fields, each as text or as a list of clauses."""
    match event:
        case ev.Proposed(promises=promises):
            return {"grounds": _promiser_clauses(promises)}
        case ev.Learned():
            return {"how": _learning_clauses(event)}
        case ev.Applied(command=None):
            return {"command": "the no-op"}
        case ev.Header(acceptors=names):
            return {"nodes": counted(len(names), "acceptor")}
        case ev.Synced(mark):
            return {"records": counted(mark, "record")}
        case ev.Restarted(promised, accepted, applied):
            promise = "no promise" if promised == ZERO else f"a promise of {promised}"
            held = f"{promise} and votes in {counted(accepted, 'instance')}"
            return {"held": f"{counted(applied, 'instance')} applied" if promised is None else held}
        case ev.Lost(reason=reason):
            return {"reason": LOSSES.get(reason, reason)}
        case ev.Delayed(by=by, seconds=seconds):
            return {"delay": _DELAYS.get(by, _DELAYS["delay"]).format(seconds)}
        case ev.GapFilled(outcome=outcome):
            return {"outcome": GAP_VALUES.get(outcome, outcome)}
        case ev.Waiting(count=count):
            return {"commands": counted(count, "command")}
        case ev.Skipped(count):
            return {"events": counted(count, "event")}
    return {}
