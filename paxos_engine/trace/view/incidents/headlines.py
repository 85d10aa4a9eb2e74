"""Joins the incidents that a person would count as one, such as nodes that fail together."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT, Incident
from paxos_engine.trace.view.incidents.kinds import ABSENCES, BARRIERS, OUTAGES, Condition

TOGETHER_SECONDS: Final = 1.5
"""Faults of several nodes count as one if they begin and end this close to each other."""


def headlines(incidents: Iterable[Incident]) -> list[Incident]:
    """Return `incidents` with those merged that a user sees as one.

    Outages are left out, because they are reported as effects of their causes.
    """
    found: list[Incident] = []
    for incident in incidents:
        if incident.kind in OUTAGES:
            continue
        headline = incident
        while found and _only_opened_gap(found[-1], incident):
            opener = found.pop()
            headline = incident._replace(id=opener.id, seq=opener.seq)
        if found and _belong_together(found[-1], headline):
            headline = _joined(found.pop(), headline)
        found.append(headline)
    return found


def column_order(name: str) -> tuple[bool, int, str]:
    """Sort leaders before acceptors, and A2 before A10."""
    return name.startswith("A"), len(name), name


def _belong_together(earlier: Incident, later: Incident) -> bool:
    if earlier.kind is not later.kind or earlier.kind not in ABSENCES:
        return False
    if earlier.kind in BARRIERS:  # the same links may cut other nodes off after a takeover
        links = later.condition.links
        return bool(links) and earlier.condition.links == links and earlier.end_seq == later.seq
    return _are_simultaneous(earlier, later) and _share_all_effects(earlier, later)


def _only_opened_gap(earlier: Incident, later: Incident) -> bool:
    """Return whether the only effect of `earlier` is a gap that is reported with `later`."""
    is_partner = any(it.gap and earlier.condition in it.partners for it in later.effects)
    is_brief = later.start - earlier.start <= TOGETHER_SECONDS
    has_cost = any(it.takeover or it.longest_wait >= MIN_NOTABLE_WAIT for it in earlier.effects)
    return is_partner and is_brief and not has_cost


def _are_simultaneous(earlier: Incident, later: Incident) -> bool:
    if later.start - earlier.start > TOGETHER_SECONDS:
        return False
    if earlier.end is None or later.end is None:
        return earlier.end == later.end
    return later.start <= earlier.end and abs(later.end - earlier.end) <= TOGETHER_SECONDS


def _share_all_effects(earlier: Incident, later: Incident) -> bool:
    """Return whether each notable effect was caused by both incidents together."""
    if any(effects.is_notable for effects in earlier.effects):
        return False
    faults = {Condition(earlier.kind, (node,)) for node in earlier.nodes}
    return all(faults <= set(effects.partners) for effects in later.effects if effects.is_notable)


def _joined(earlier: Incident, later: Incident) -> Incident:
    nodes = tuple(sorted({*earlier.nodes, *later.nodes}, key=column_order))
    members = {Condition(earlier.kind, (node,)) for node in nodes}
    effects = [
        it._replace(partners=tuple(fault for fault in it.partners if fault not in members))
        for it in (*earlier.effects, *later.effects)
        if it.is_notable
    ]
    last_to_end = max(earlier, later, key=lambda it: (not it.is_over, it.end_seq or 0))
    return earlier._replace(
        condition=earlier.condition._replace(nodes=nodes),
        first=min(earlier.first, later.first),
        end_seq=last_to_end.end_seq,
        end=last_to_end.end,
        last=last_to_end.last,
        last_chosen=last_to_end.last_chosen,
        is_partial=earlier.is_partial or later.is_partial,
        effects=tuple(effects),
        lost_quorum=earlier.lost_quorum or later.lost_quorum,
        longest_wait=max(earlier.longest_wait, later.longest_wait),
    )
