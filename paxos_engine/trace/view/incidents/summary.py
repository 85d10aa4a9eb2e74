"""Says in a few words what an incident was. The texts come from the trace, and are not escaped."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from paxos_engine.trace.view.incidents.incident import (
    ABSENCES,
    BARRIERS,
    OUTAGES,
    Incident,
    IncidentKind,
)

TOGETHER_SECONDS: Final = 1.5
"""Faults of several nodes count as one if they begin and end this close to each other."""

MIN_NOTABLE_WAIT: Final = 0.25


def headlines(incidents: Iterable[Incident]) -> list[Incident]:
    """Return the incidents as a person would count them. Outages are left to their causes."""
    found: list[Incident] = []
    for incident in incidents:
        if incident.kind in OUTAGES:
            continue
        if found and _belong_together(found[-1], incident):
            found[-1] = _joined(found[-1], incident)
        else:
            found.append(incident)
    return found


def _belong_together(earlier: Incident, later: Incident) -> bool:
    if earlier.kind is not later.kind or earlier.kind not in ABSENCES:
        return False
    if earlier.kind in BARRIERS:  # the same links may cut other nodes off after a takeover
        is_same_cut = earlier.kind is IncidentKind.CUT and earlier.detail == later.detail
        return is_same_cut and earlier.end_seq == later.seq
    if later.start - earlier.start > TOGETHER_SECONDS:
        return False
    if earlier.end is None or later.end is None:
        return earlier.end == later.end
    return later.start <= earlier.end and abs(later.end - earlier.end) <= TOGETHER_SECONDS


def _joined(earlier: Incident, later: Incident) -> Incident:
    last_to_end = max(earlier, later, key=lambda it: (not it.is_over, it.end_seq or 0))
    return earlier._replace(
        nodes=tuple(sorted({*earlier.nodes, *later.nodes}, key=_column_order)),
        first=min(earlier.first, later.first),
        end_seq=last_to_end.end_seq,
        end=last_to_end.end,
        last=last_to_end.last,
        is_partial=earlier.is_partial or later.is_partial,
        lost_quorum=earlier.lost_quorum or later.lost_quorum,
        lost_leaders=earlier.lost_leaders or later.lost_leaders,
        takeover=earlier.takeover or later.takeover,
        takeover_count=earlier.takeover_count + later.takeover_count,
        longest_wait=max(earlier.longest_wait, later.longest_wait),
    )


def _column_order(name: str) -> tuple[bool, int, str]:
    """Sort leaders before acceptors, and A2 before A10."""
    return name.startswith("A"), len(name), name


def describe(incident: Incident) -> str:
    """Return a clause such as "A1 A2 were down for 9.0 s", or "A5 is down" while it lasts."""
    clause = state_clause(incident, is_past=incident.is_over)
    if incident.end is None or incident.kind is IncidentKind.TAKEOVER:
        return clause
    at_least = "at least " if incident.is_partial else ""
    duration = at_least + format_seconds(incident.seconds(incident.end))
    if incident.kind is IncidentKind.WIPED:
        return f"{clause}, and out for {duration}"
    return f"{clause} for {duration}"


def describe_since(incident: Incident) -> str:
    """Return a clause such as "A5 has been down since then", for an incident that lasts."""
    if incident.kind is IncidentKind.WIPED:
        verb = "are" if len(incident.nodes) > 1 else "is"
        return f"{state_clause(incident)} and {verb} still out"
    clause = _clause(incident, "has been", "have been")
    return f"{clause.replace('been not seen', 'not been seen')} since then"


def state_clause(incident: Incident, *, is_past: bool = True) -> str:
    """Return a clause such as "A1 A2 were down"."""
    return _clause(incident, "was", "were") if is_past else _clause(incident, "is", "are")


def _clause(incident: Incident, singular: str, plural: str) -> str:
    who = " ".join(incident.nodes)
    verb = plural if len(incident.nodes) > 1 else singular
    match incident.kind:
        case IncidentKind.CUT:
            is_one_link = incident.detail.startswith("the link")
            clause = f"{incident.detail} {singular if is_one_link else plural} cut"
        case IncidentKind.BAD_NETWORK:
            profile = "unreliable" if incident.detail in ("custom", "unknown") else incident.detail
            network = f"the network to {who}" if who else "the network"
            clause = f"{network} {singular} {profile}"
        case IncidentKind.SLOW_DISK:
            disks = "the disks" if len(incident.nodes) > 1 else "the disk"
            clause = f"{disks} of {who} {verb} slow" if who else f"every disk {singular} slow"
        case IncidentKind.NO_QUORUM | IncidentKind.NO_LEADER:
            clause = f"there {singular} {incident.kind}"
        case IncidentKind.STANDSTILL:
            clause = "the whole cluster stood still"
        case IncidentKind.TAKEOVER:
            clause = f"{who} lost the lead"
        case _:
            clause = f"{who} {verb} {incident.state}"
    return clause


def consequences(incident: Incident) -> list[str]:
    """Return a phrase for each thing that followed from an incident."""
    phrases = cluster_effects(incident)
    if incident.longest_wait >= MIN_NOTABLE_WAIT:
        phrases.append(describe_wait(incident))
    return phrases


def describe_wait(incident: Incident) -> str:
    """Return a phrase for the longest wait that an incident has caused."""
    return f"commands waited {format_seconds(incident.longest_wait)}"


def cluster_effects(incident: Incident) -> list[str]:
    """Return a phrase for each outage and takeover that followed from an incident."""
    phrases = ["no quorum"] if incident.lost_quorum else []
    if incident.lost_leaders:
        phrases.append("no leader")
    if incident.takeover_count > 1:
        phrases.append(f"{incident.takeover_count:,} takeovers")
    elif takeover := incident.takeover:
        delay = "" if takeover.seconds is None else f" in {format_seconds(takeover.seconds)}"
        phrases.append(f"{takeover.leader} took over{delay}")
    return phrases


def format_seconds(seconds: float) -> str:
    """Format a duration, as in "40 ms", "0.5 s" and "21 s"."""
    if seconds < 0.1:
        return f"{seconds * 1000:.0f} ms"
    return f"{seconds:.1f} s" if seconds < 10 else f"{seconds:,.0f} s"
