"""Formats events for the transcripts that tests of the roles compare."""

from msgspec.structs import asdict

from paxos_engine.roles.events import Event
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import ProposalNumber

SAID_IN_WORDS = ("redirected", "heard_higher")
"""Fields that only repeat the event's reason."""


def describe(event: Event) -> str:
    """Format an event as one line: its name, then its non-empty fields."""
    parts = [event.name]
    for name, value in asdict(event).items():
        if name not in SAID_IN_WORDS and value is not False and value not in (None, (), ""):
            parts.append(f"{name.rstrip('_')}={_text(value)}")
    return " ".join(parts)


def _text(value: object) -> str:
    match value:
        case AcceptedReport(instance, number, accepted):
            return f"{instance}: {number} {accepted}"
        case ProposalNumber():
            return str(value)
        case tuple():
            return f"[{', '.join(_text(item) for item in value)}]"
        case float():
            return f"{value:.3f}"
        case _:
            return getattr(value, "describe", value.__str__)()
