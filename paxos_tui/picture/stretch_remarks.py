"""Words the remark of a stretch. It names a cause only if that covers all that a node missed."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from paxos_engine import ClusterView
from paxos_engine.trace.view.incidents.incident import (
    BARRIERS,
    NODE_FAULTS,
    OUTAGES,
    Incident,
    IncidentKind,
)
from paxos_engine.trace.view.incidents.summary import MIN_NOTABLE_WAIT, format_seconds
from paxos_engine.trace.view.misses import miss_verb
from paxos_engine.trace.view.stretch import Stretch, causes_of
from paxos_tui.picture.parts import Part
from paxos_tui.text import counted

MAX_EXAMINED: Final = 24
"""A stretch with more incidents only gets counts, so that a frame's cost stays bounded."""

_MIXED: Final = "mixed"


class _Clause(NamedTuple):
    full: str
    short: str = ""
    shortest: str = ""


def stretch_remarks(view: ClusterView, stretch: Stretch) -> list[Part]:
    """Return ways to say what went wrong in a stretch, the fullest first."""
    outages = [incident for incident in stretch.incidents if incident.kind in OUTAGES]
    clauses = [_outage(outage, stretch) for outage in outages if _spans(outage, stretch)]
    if not clauses:
        clauses = list(_faults(view, stretch))
        if outages:  # they held up only a part, and are not the cause of what was missed
            clauses.append(_Clause(counted(len(outages), "outage")))
    if clauses:
        return [Part(text, "fault") for text in _wordings(clauses)]
    if any(share.unasked for share in stretch.shares.values()):
        return [Part("not every acceptor was asked", "dim"), Part("not all asked", "dim")]
    return []


def outage_remark(view: ClusterView, instance: int) -> str:
    """Return a remark such as "waited: no quorum" if an outage has held up an instance; else ""."""
    kinds = (incident.kind for incident in view.incidents.between(instance, instance))
    return next((f"waited: {kind}" for kind in kinds if kind in OUTAGES), "")


def _wordings(clauses: Sequence[_Clause]) -> Iterator[str]:
    for count in range(len(clauses), 0, -1):
        yield "; ".join(clause.full for clause in clauses[:count])
        yield "; ".join(clause.short or clause.full for clause in clauses[:count])
    if clauses[0].shortest:
        yield clauses[0].shortest


def _outage(outage: Incident, stretch: Stretch) -> _Clause:
    """Word an outage. Of several rows that share it, only the first gives its duration."""
    kind = outage.kind.value
    if not stretch.chosen:
        return _Clause(kind)
    if outage.end is None or outage.is_partial or outage.first < stretch.first:
        return _Clause(f"waited: {kind}", shortest="waited")
    duration = format_seconds(outage.seconds(outage.end))
    return _Clause(f"{kind} for {duration}", f"{kind} {duration}", "waited")


def _faults(view: ClusterView, stretch: Stretch) -> Iterator[_Clause]:
    if len(stretch.incidents) > MAX_EXAMINED:
        yield from _counts(view, stretch, list(stretch.shares))
        return
    names_by_cause: defaultdict[str, list[str]] = defaultdict(list)
    for name in stretch.shares:
        if cause := _sole_cause(view, stretch, name):
            names_by_cause[cause].append(name)
    mixed = names_by_cause.pop(_MIXED, [])
    unlucky = names_by_cause.pop(IncidentKind.BAD_NETWORK, [])
    networks = [it for it in stretch.incidents if it.kind is IncidentKind.BAD_NETWORK]
    is_all_bad = any(_spans(network, stretch) for network in networks)
    if is_all_bad:
        yield _Clause("on a bad network", "bad network")
    for state, names in names_by_cause.items():
        yield _absent(view, stretch, names, state)
    if mixed:
        yield from _counts(view, stretch, [*mixed, *unlucky])
    elif not is_all_bad and (count := _count_chosen_during(view, stretch, networks)):
        yield _Clause(
            f"{count:,} chosen on a bad network",
            f"{count:,} on a bad network",
            "partly bad network",
        )
    if not (mixed or names_by_cause):
        yield from _mended(view, stretch)
    if outvoted := [name for name, share in stretch.shares.items() if share.outvoted]:
        who = " ".join(outvoted)
        yield _Clause(f"{who} voted for other values", f"{who} outvoted")
    yield from _delays(stretch)


def _sole_cause(view: ClusterView, stretch: Stretch, name: str) -> str:
    """Return the cause of all that a node has missed; `_MIXED` if none is, or "" without misses."""
    share = stretch.shares[name]
    if not share.missed:
        # A thrifty primary soon stops asking a node that is away.
        away = (it for it in _absences(stretch) if name in it.nodes and _spans(it, stretch))
        return next((it.state for it in away), "") if share.unasked or share.outvoted else ""
    misses = causes_of(view, stretch, name)
    if not misses and not view.tells_messages:  # it may not have been asked
        return ""
    states = {miss.incident.state for miss in misses}
    is_covered = sum(miss.amount for miss in misses) == share.missed
    return states.pop() if is_covered and len(states) == 1 else _MIXED


def _absent(view: ClusterView, stretch: Stretch, names: Sequence[str], state: str) -> _Clause:
    who = " ".join(names)
    if len(names) > 1:
        return _Clause(f"{who} were {state}", f"{who} {state}", f"{len(names)} were {state}")
    share = stretch.shares[who]
    plain = f"{who} was {state}"
    if share.missed and share.held and state != IncidentKind.WIPED:
        missed = f"{miss_verb(view)} {share.missed:,}"
        return _Clause(f"{plain}, {missed}", f"{who} {missed}", plain)
    return _Clause(plain, shortest=f"{who} {state}")


def _counts(view: ClusterView, stretch: Stretch, names: Sequence[str]) -> Iterator[_Clause]:
    """Yield how much these nodes have missed, without a cause."""
    counts = {name: it.missed for name, it in stretch.shares.items() if it.missed and name in names}
    if counts:
        worst, *others = sorted(counts, key=counts.__getitem__, reverse=True)
        first = f"{worst} {miss_verb(view)} {counts[worst]:,}"
        yield _Clause(", ".join([first, *(f"{name} {counts[name]:,}" for name in others)]), first)


def _count_chosen_during(view: ClusterView, stretch: Stretch, incidents: Sequence[Incident]) -> int:
    count = 0
    first = stretch.first
    for incident in incidents:
        last = min(incident.last_chosen, stretch.last)
        count += view.matrix.coverage.chosen.count(max(first, incident.first), last)
        first = max(first, last + 1)
    return count


def _mended(view: ClusterView, stretch: Stretch) -> Iterator[_Clause]:
    """Yield the nodes that were away while values were chosen, and have all of them by now."""
    names_by_state: defaultdict[str, list[str]] = defaultdict(list)
    absences = [it for it in _absences(stretch) if _is_more_than_an_edge(it, stretch)]
    for name, share in stretch.shares.items():
        states = {it.state for it in absences if name in it.nodes and it.is_over}
        if states and share.held and share.held + share.pending == stretch.chosen:
            names_by_state[states.pop() if len(states) == 1 else "away"].append(name)
    for state, names in names_by_state.items():
        clause = _absent(view, stretch, names, state)
        if all(view.nodes[name].role == "leader" for name in names):  # acceptors fetch nothing
            clause = _Clause(f"{clause.full}, and caught up", f"{' '.join(names)} caught up")
        yield clause


def _delays(stretch: Stretch) -> Iterator[_Clause]:
    """Yield slow disks, and the longest wait of these instances in a failover or a bad network."""
    delaying = [it for it in stretch.incidents if it.longest_wait >= MIN_NOTABLE_WAIT]
    if any(it.kind is IncidentKind.SLOW_DISK and _spans(it, stretch) for it in delaying):
        yield _Clause("slow disk")
    causes = [it for it in _absences(stretch) if it.takeover]
    causes += [it for it in delaying if it.kind is IncidentKind.BAD_NETWORK]
    wait = max((it.longest_wait_in(stretch.instances) for it in causes), default=0.0)
    if wait >= MIN_NOTABLE_WAIT:
        duration = format_seconds(wait)
        yield _Clause(f"commands waited {duration}", f"wait {duration}")


def _absences(stretch: Stretch) -> list[Incident]:
    return [it for it in stretch.incidents if it.kind in NODE_FAULTS or it.kind in BARRIERS]


def _spans(incident: Incident, stretch: Stretch) -> bool:
    return incident.first <= stretch.first and stretch.last <= incident.last


def _is_more_than_an_edge(incident: Incident, stretch: Stretch) -> bool:
    """Return whether a stretch and what was chosen during an incident mostly overlap."""
    overlap = min(incident.last_chosen, stretch.last) - max(incident.first, stretch.first) + 1
    shorter = min(incident.last_chosen - incident.first, stretch.last - stretch.first) + 1
    return overlap > 0 and 2 * overlap > shorter
