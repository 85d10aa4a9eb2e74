"""Says in a few words what an incident was. The texts come from the trace, and are not escaped."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.trace.view.incidents.headlines import column_order
from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT, Effects, Incident
from paxos_engine.trace.view.incidents.kinds import NODE_FAULTS, TRAITS, Condition, IncidentKind
from paxos_engine.trace.wording import listed

MOMENT_SECONDS: Final = 0.01
"""A shorter incident gets no figure. The console stages such ones to make a gap."""


def describe(incident: Incident) -> str:
    """Return a clause such as "A1 A2 were down for 9.0 s", or "A5 is down" while it lasts."""
    clause = state_clause(incident.condition, is_past=incident.is_over)
    is_instant = incident.kind in (IncidentKind.TAKEOVER, IncidentKind.STAGED_TAKEOVER)
    if incident.end is None or is_instant or incident.kind is IncidentKind.HINDERED:
        return clause
    at_least = "at least " if incident.is_partial else ""
    seconds = incident.seconds(incident.end)
    duration = at_least + (format_seconds(seconds) if seconds >= MOMENT_SECONDS else "a moment")
    if incident.kind is IncidentKind.WIPED:
        return f"{clause}, and out for {duration}"
    return f"{clause} for {duration}"


def describe_lasting(incident: Incident) -> str:
    """Return a clause such as "A5 is down", for an incident that lasts."""
    if incident.kind is IncidentKind.WIPED:
        verb = "are" if len(incident.nodes) > 1 else "is"
        return f"{state_clause(incident.condition)} and {verb} still out"
    return state_clause(incident.condition, is_past=False)


def state_clause(condition: Condition, *, is_past: bool = True) -> str:
    """Return a clause such as "A1 A2 were down"."""
    return _clause(condition, "was", "were") if is_past else _clause(condition, "is", "are")


def describe_cause(faults: Iterable[Condition], *, is_past: bool = True) -> str:
    """Return a clause such as "A1 A2 were down and the network was lossy"."""
    return listed([state_clause(fault, is_past=is_past) for fault in _grouped(faults)])


def name_cause(faults: Iterable[Condition]) -> str:
    """Return words such as "A1 A2 down and the network lossy", which may follow "with"."""
    return listed([_clause(fault, "", "") for fault in _grouped(faults)])


def _grouped(faults: Iterable[Condition]) -> list[Condition]:
    """Return the faults, with one for all nodes or messages that have met the same fate."""
    groups: dict[Condition, list[Condition]] = {}
    for fault in dict.fromkeys(faults):
        key = Condition(fault.kind) if fault.kind in NODE_FAULTS else fault._replace(messages=())
        groups.setdefault(key, []).append(fault)
    return [
        key._replace(
            nodes=tuple(sorted((name for it in group for name in it.nodes), key=column_order)),
            messages=tuple(name for it in group for name in it.messages),
        )
        for key, group in groups.items()
    ]


def _clause(condition: Condition, singular: str, plural: str) -> str:
    traits = TRAITS[condition.kind]
    subject = traits.subject(condition)
    verb = plural if subject.is_plural else singular
    predicate = traits.predicate.format(detail=condition.detail)
    if traits.has_verb or not verb:
        return f"{subject.text} {predicate}"
    return f"{subject.text} {verb} {predicate}"


def tell(incident: Incident) -> str:
    """Return a whole report, such as "A3 was down for 6.0 s, with A1 A2 down: no quorum"."""
    text = describe(incident)
    if incident.causes:
        text += f", with {' and then with '.join(map(name_cause, incident.causes))}"
    for position, effects in enumerate(reported_effects(incident)):
        text += _lead_in(name_partners(incident, effects), is_first=not position)
        text += ", ".join(consequences(effects))
    return text


def reported_effects(incident: Incident) -> list[Effects]:
    """Return the effects that are worth reporting, those with the fewest faults first.

    Only the longest of their waits is kept, so that a sentence has one figure.
    """
    longest = max(incident.effects, key=lambda it: it.longest_wait, default=None)
    effects = (it if it is longest else it._replace(longest_wait=0.0) for it in incident.effects)
    return sorted((it for it in effects if it.is_notable), key=lambda it: len(it.partners))


def name_partners(incident: Incident, effects: Effects) -> str:
    """Return the rest of a cause, as in "with A1 A2 down"; empty if it is a single fault.

    It begins with "earlier" where "A3 is down" would put effects that have ended in the present.
    """
    if not effects.partners:
        return ""
    partners = f"with {name_cause(effects.partners)}"
    if effects.gap:
        return f"{partners} before"
    if effects.has_ended and not incident.is_over:
        return f"earlier {partners}"
    return partners


def _lead_in(partners: str, *, is_first: bool) -> str:
    if partners:
        return f"{',' if is_first else ';'} {partners}: "
    return ": " if is_first else ", "


def consequences(effects: Effects) -> list[str]:
    """Return a phrase for each thing that followed from a cause."""
    phrases = outage_phrases(effects)
    if takeover := takeover_phrase(effects):
        phrases.append(takeover)
    if effects.longest_wait >= MIN_NOTABLE_WAIT:
        phrases.append(describe_wait(effects))
    return phrases


def describe_wait(effects: Effects) -> str:
    """Return a phrase for the longest wait that a cause has led to."""
    return f"commands waited {format_seconds(effects.longest_wait)}"


def outage_phrases(effects: Effects) -> list[str]:
    """Return a phrase for each outage and gap that followed from a cause."""
    phrases = ["no quorum"] if effects.lost_quorum else []
    if effects.lost_leaders:
        phrases.append("no leader")
    if effects.gap:
        phrases.append(f"a gap at #{effects.gap}")
    return phrases


def takeover_phrase(effects: Effects) -> str:
    """Return a phrase for the takeovers that followed from a cause; empty if none did."""
    takeover = effects.takeover
    if takeover is None:
        return ""
    if effects.takeover_count > 1:
        return f"{effects.takeover_count:,} takeovers"
    delay = "" if takeover.seconds is None else f" in {format_seconds(takeover.seconds)}"
    return f"{takeover.leader} took over{delay}"


def format_seconds(seconds: float) -> str:
    """Format a duration, as in "40 ms", "0.5 s" and "21 s"."""
    if seconds < 0.1:
        return f"{seconds * 1000:.0f} ms"
    return f"{seconds:.1f} s" if seconds < 10 else f"{seconds:,.0f} s"
