"""Formats an event as the rest of a sentence whose subject is the event's node."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from msgspec.structs import asdict

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.value_text import brief, value_text
from paxos_engine.trace.wording import counted, listed

MAX_REPORTS: Final = 3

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

SENTENCES: Final = {
    "delivered": "receives {message} from {from_}",
    "lost": "never receives {message} from {from_}: {reason}",
    "refused": "drops {message} from {from_} as invalid ({reason})",
    "duplicated": "will receive {message} from {from_} twice",
    "delayed": "has not received {message} from {from_} yet: {delay}",
    "overflow": "loses {count} of its datagrams: its receive buffer is full",
    "timer": "handles a timer",
    "chosen": "casts the deciding vote for instance {instance} under {number}",
    "waiting": "has {commands} left to submit",
    "silent": "must stop its heartbeats to other leaders, because too few acceptors answer it",
    "silent over": "sends heartbeats to other leaders again, because enough acceptors answer it",
    "turns": "records the inputs of the nodes",
    "heartbeat": "receives a heartbeat from {from_}, which is primary under {number}",
    "gap_found": "finds a gap in instance {instance}",
    "gap_filled": "fills the gap in instance {instance} with {outcome}",
    "catch_up": "asks {peer} for what was chosen in {instances}",
    "session": "now has a session, opened in instance {session}",
    "retried": "sends command {sequence} again, to {to} ({reason})",
    "suspected": "hears no primary, and tries to take over",
    "failed": "fails: it neither sends nor receives, but keeps its memory",
    "recovered": "recovers: it sends and receives again",
    "paused": "is paused",
    "resumed": "resumes after a pause",
    "faults_changed": "changes: {reason}",
    "written_off": "changes which leaders are written off: {reason}",
    "new_disk": "gets the empty disk {disk}, which does not count until it is admitted",
    "admitted": "is admitted with disk {disk} under {number}, for all after instance {floor}",
    "promise_dropped": "drops the promise of {acceptor} for {number}: its disk was replaced",
    "skipped": "is missing {events} here",
    "violation": "finds an invariant violated: {rule}",
}
"""Event name -> a template that follows the node's name; placeholders are event fields."""

LOSSES: Final = {
    "cut": "the link is cut",
    "partition": "the network is split",
    "loss": "the network dropped it",
    "drop": "the scenario dropped it",
    **dict.fromkeys(("failed", "crashed", "broken"), "the node is down"),
}
"""Why a message was lost, by the reason in the event."""

GAP_VALUES: Final = {
    "no-op": "a no-op",
    "found": "a value that a promise reported",
    "own": "its own earlier proposal",
    "learned": "a value that it has learned",
    "catch-up": "a value from another leader",
}
"""What filled a gap, by the outcome in the event."""


def tell(
    event: ev.Event,
    about: int | None = None,
    body_of: Callable[[str], msg.Message | None] | None = None,
) -> str:
    """Describe `event` in one line, to follow the name of its node.

    Args:
        event: the event.
        about: the instance of interest; a long list of reported votes is reduced to it.
        body_of: looks up a message by its id, so that the line can name its kind.
    """
    name = f"{event.name} over" if getattr(event, "over", False) else event.name
    if template := SENTENCES.get(name):
        fields = asdict(event) | _worded_fields(event)
        if "message" in fields:
            body = body_of(fields["message"]) if body_of is not None else None
            fields["message"] = message_name(body) if body is not None else "a message"
        text = template.format_map(fields)
    else:
        text = _protocol_text(event, about) or _log_text(event) or _environment_text(event)
    return " ".join((text or event.name).splitlines())


def decision_text(event: ev.Event) -> str:
    """Describe a protocol decision briefly; return "" for any other event."""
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
            text = f"answers {event.number} with a nack, because it has promised {event.promised}"
        case ev.Learned():
            text = f"concludes that {value_text(event.value)} is chosen in #{event.instance}"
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
    return MESSAGE_NAMES.get(type(body), f"a {msg.KINDS[type(body)]}")


def _message_details(body: msg.Message, about: int | None) -> str:
    match body:
        case msg.Prepare(number, first, last):
            return f" under {number} for {instance_range(first, last)}"
        case msg.Promise(number, first, last):
            reports = _reports(body.reported, about)
            return f" of {number} for {instance_range(first, last)}, and reports {reports}"
        case msg.Accept(number, instance, value):
            return f" for instance {instance} under {number}: {brief(value)}"
        case msg.Accepts(number, first):
            return f" for {instance_range(first, body.last)} under {number}"
        case msg.Accepted(number, intervals) | msg.Decision(number, intervals):
            return f" for {listed(instance_range(*each) for each in intervals)} under {number}"
        case msg.Nack(number, _, promised):
            return f" of {number}, because it has promised {promised}"
        case msg.Request(command):
            return f": {brief(command)}"
        case msg.Reply(_, sequence, _, result):
            return f" to command {sequence}: {result!r:.60}"
        case msg.Redirect(primary=str(primary)):
            return f" to {primary}"
    return ""


def _protocol_text(event: ev.Event, about: int | None) -> str:
    match event:
        case ev.Sent(_, to, body):
            return f"sends {to} {message_name(body)}{_message_details(body, about)}"
        case ev.Prepared(number, first, last, reason):
            return f"begins phase 1 under {number} for {instance_range(first, last)} ({reason})"
        case ev.Promised(number, first, last, reported):
            has = _reports(reported, about)
            return f"promises {number} for {instance_range(first, last)}, and reports {has}"
        case ev.Proposed(instance, number, value, promises):
            acceptors = listed(dict.fromkeys(each.partition(".")[0] for each in promises))
            what = f"{brief(value)} for instance {instance} under {number}"
            return f"proposes {what}, with promises from {acceptors:.80}"
        case ev.AcceptedValue(instance, number, value):
            return f"accepts {brief(value)} for instance {instance} under {number}"
        case ev.Rejected(instance, number, promised):
            what = f"{number} for instance {instance}"
            return f"answers {what} with a nack, because it has promised {promised}"
        case ev.BecamePrimary(number, reason):
            return f"leads under {number} ({reason})"
        case ev.Yielded(number, reason):
            return f"gives way to {number} ({reason})"
    return ""


def _log_text(event: ev.Event) -> str:
    match event:
        case ev.Learned(instance, number, value, source, voters, peer):
            how = f"votes from {listed(voters)}" if source == "votes" else f"told by {peer}"
            what = f"{brief(value)} is chosen for instance {instance} under {number}"
            return f"learns that {what} ({how})"
        case ev.Applied(instance, command, result, state, duplicate_of):
            what = brief(command) if command else "the no-op"
            if duplicate_of is not None or event.expired:
                why = "its session has expired" if event.expired else "it counts as a duplicate"
                return f"skips {what} in instance {instance}, because {why}"
            result_text = f" with result {result!r}" if result is not None else ""
            return f"applies {what} in instance {instance}{result_text} (state hash {state})"
        case ev.SnapshotMade(kind, applied, state):
            verb = "installs" if kind == "installed" else "takes"
            return f"{verb} a snapshot after instance {applied} (state hash {state})"
        case ev.Dropped(up_to):
            return f"drops everything up to instance {up_to}"
        case ev.Submitted(_, sequence, command):
            return f"submits command {sequence}, {command.value!r:.60}"
        case ev.Answered(_, sequence, instance, result, outcome):
            if outcome != "chosen":
                return (
                    f"stops waiting for command {sequence}: its outcome is unknown ({result:.60})"
                )
            return f"gets the answer {result!r:.60} to command {sequence}, from instance {instance}"
    return ""


def _environment_text(event: ev.Event) -> str:
    match event:
        case ev.Header(acceptors, _, quorum):
            return (
                f"starts with {counted(len(acceptors), 'acceptor')}: phase 1 needs {quorum[0]},"
                f" and phase 2 needs {quorum[1]}"
            )
        case ev.Synced(mark):
            return f"has synced {counted(mark, 'record')} to disk so far"
        case ev.Crashed(exit_reason=reason) if reason:
            return f"goes down ({reason}), and loses its memory and its unsynced records"
        case ev.Crashed(kind, forgotten) if kind in CRASH_CAUSES:
            return f"goes down in {CRASH_CAUSES[kind]}, and loses {forgotten}"
        case ev.Crashed(kind):
            return f"stops because of an error ({kind})"
        case ev.Restarted(promised, accepted, applied, _, note):
            promise = "no promise" if promised == ZERO else f"a promise of {promised}"
            held = f"{promise} and votes in {counted(accepted, 'instance')}"
            held = held if promised is not None else f"{counted(applied, 'instance')} applied"
            return f"restarts with {held}{f' ({note})' if note else ''}"
    return ""


def instance_range(first: int, last: int | None) -> str:
    """Return a range of instances in words; None leaves it open."""
    if last is None:
        return f"every instance from {first} on"
    return f"instance {first}" if first == last else f"instances {first} to {last}"


def _reports(reported: Iterable[msg.AcceptedReport], about: int | None) -> str:
    reports = list(reported)
    if about is not None and len(reports) > MAX_REPORTS:
        reports = [report for report in reports if report.instance == about]
        if not reports:
            return f"nothing for #{about}"
    if not reports:
        return "nothing"
    shown = [f"{brief(r.value)} for #{r.instance} under {r.number}" for r in reports[:MAX_REPORTS]]
    more = f" and {len(reports) - MAX_REPORTS} more" if len(reports) > MAX_REPORTS else ""
    return ", ".join(shown) + more


def _worded_fields(event: ev.Event) -> dict[str, str]:
    match event:
        case ev.Lost(reason=reason):
            return {"reason": LOSSES.get(reason, reason)}
        case ev.Delayed(by="hold"):
            return {"delay": "it is held back"}
        case ev.Delayed(seconds=seconds):
            return {"delay": f"it is delayed by {seconds:.3f} s"}
        case ev.GapFilled(outcome=outcome):
            return {"outcome": GAP_VALUES.get(outcome, outcome)}
        case ev.CatchUpAsked(first=first, last=last):
            return {"instances": instance_range(first, last)}
        case ev.Waiting(count=count):
            return {"commands": counted(count, "command")}
        case ev.Skipped(count, reason):
            return {"events": f"events ({reason})" if reason else counted(count, "event")}
    return {}
