"""One-line descriptions of events, including those that the engine's `tell` does not word."""

from __future__ import annotations

import re
from typing import Final

from msgspec.structs import asdict
from rich.cells import cell_len

from paxos_engine import Event, MessageLog, tell
from paxos_engine.roles import events as ev
from paxos_engine.why.telling import instance_range, message_name
from paxos_tui.telling.text import counted

SENTENCES: Final = {
    "delivered": "receives {message} from {from_}",
    "lost": "never receives {message} from {from_}: {reason}",
    "refused": "refuses {message} from {from_} ({reason})",
    "duplicated": "will receive {message} from {from_} twice",
    "delayed": "has not received {message} from {from_} yet: {delay}",
    "overflow": "loses {count} of its datagrams: its receive buffer is full",
    "timer": "handles a timer",
    "chosen": "casts the deciding vote for instance {instance} under {number}",
    "waiting": "has {commands} left to submit",
    "silent": "stops its heartbeats to other leaders, because too few acceptors answer it",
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

_ENDS: Final = re.compile(
    r"(?= \(|[:;,] | under | for (?:instance|every|what) | in instance | with )"
)
"""Matches the positions at which a sentence can be cut and remain grammatical."""


def brief(said: str, room: int) -> str:
    """Cut `text` at the last clause boundary that fits `width`; keep it all if none does."""
    if cell_len(said) <= room:
        return said
    shorter = [said[: end.start()] for end in _ENDS.finditer(said)]
    fitting = [part for part in shorter if cell_len(part) <= room and _is_whole(part)]
    return fitting[-1] if fitting else said


def _is_whole(part: str) -> bool:
    """Return whether the quotes and parentheses in `part` are balanced."""
    return part.count("'") % 2 == 0 and part.count("(") == part.count(")")


def sentence(event: Event, messages: MessageLog | None = None) -> str:
    """Return an event in one line. With `messages`, a message is named by its kind."""
    name = f"{event.name} over" if getattr(event, "over", False) else event.name
    words = SENTENCES.get(name)
    if words is None:
        return tell(event)
    fields = asdict(event) | _worded_fields(event)
    if "message" in fields:
        body = messages.body_of(fields["message"]) if messages is not None else None
        fields["message"] = message_name(body) if body is not None else "a message"
    return " ".join(words.format_map(fields).splitlines())


def _worded_fields(event: Event) -> dict[str, str]:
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
        case ev.Skipped(count=count):
            return {"events": counted(count, "event")}
    return {}
