"""Explains a stretch of instances: who missed what, why, and whether the values are safe."""

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any, Final

from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.incidents.headlines import headlines
from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT, Effects, Incident
from paxos_engine.trace.view.incidents.kinds import BARRIERS, LOSSY_KINDS, NODE_FAULTS, OUTAGES
from paxos_engine.trace.view.incidents.summary import tell
from paxos_engine.trace.view.misses import Miss, miss_verb
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.stretch import Stretch, causes_of, count_stretch, describe_counts
from paxos_engine.trace.wording import counted
from paxos_engine.why.reason import Explanation, Reason, because
from paxos_engine.why.wording import departs_from_rules

MAX_LISTED_ORIGINS: Final = 8
MAX_LISTED_INCIDENTS: Final = 12


def explain_stretch(
    view: ClusterView, first: int, last: int, *, has_wrong_rule: bool = False
) -> Explanation:
    """Explain the instances from `first` to `last`, however long ago they were chosen."""
    stretch = count_stretch(view, first, last)
    title = because("stretch", span=_span(first, last), counts=describe_counts(stretch))
    reasons = (
        *_delays(view, stretch),
        *_misses(view, stretch),
        *_caught_up(view, stretch),
        *_not_missed(view, stretch),
        *_safety(view, stretch, has_wrong_rule=has_wrong_rule),
        *_origins(view, stretch),
    )
    return Explanation(title, reasons)


def _delays(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    """Yield the outages of a stretch with their causes, and what else held up its commands."""
    outages = [_with_effects_on(stretch, it) for it in stretch.incidents if it.kind in OUTAGES]
    others = [_with_effects_on(stretch, it) for it in stretch.incidents if it.kind not in OUTAGES]
    delaying = [it for it in others if it.effects]
    told = sorted([*outages, *headlines(delaying)], key=lambda it: it.id)
    for incident in told[-MAX_LISTED_INCIDENTS:]:
        kind = "incident" if incident.is_over else "lasting incident"
        yield _citing(kind, incident, what=tell(incident))
    if len(told) > MAX_LISTED_INCIDENTS:
        yield because("more incidents")
    if stretch.first <= view.incidents.dropped.last:
        yield because("incidents dropped", instance=view.incidents.dropped.last)


def _with_effects_on(stretch: Stretch, incident: Incident) -> Incident:
    """Return an incident with only the effects that belong to the instances of a stretch."""
    if incident.kind in OUTAGES and not incident.is_over and stretch.open:
        return incident  # its commands still wait
    effects = (_effects_on(stretch, incident, it) for it in incident.effects)
    return incident._replace(effects=tuple(filter(None, effects)))


def _effects_on(stretch: Stretch, incident: Incident, effects: Effects) -> Effects | None:
    wait = effects.longest_wait_in(stretch.instances)
    outages = [it for it in stretch.incidents if incident.overlaps(it)]
    whole_cause = (*effects.partners, incident.condition)
    if any(whole_cause in outage.causes for outage in outages):  # the outage tells the wait
        return None
    own = effects._replace(longest_wait=wait)
    if wait >= MIN_NOTABLE_WAIT or effects.gap in stretch.instances:
        return own
    # A lasting delay records only its peaks, so its wait in this stretch is not known.
    is_lasting_delay = incident.traits.slows and not effects.partners
    return own if is_lasting_delay and effects.longest_wait >= MIN_NOTABLE_WAIT else None


def _misses(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    """Yield what was missed in each incident, and then the misses that none of them covers."""
    unexplained = Counter({name: share.missed for name, share in stretch.shares.items()})
    by_incident: dict[Incident, list[Miss]] = {}
    for name in stretch.shares:
        for miss in causes_of(view, stretch, name):
            by_incident.setdefault(miss.incident, []).append(miss)
            unexplained[name] -= miss.amount
    incidents = sorted(by_incident, key=lambda it: it.id)
    earlier: Counter[str] = Counter()
    for incident in incidents[:-MAX_LISTED_INCIDENTS]:
        earlier.update({miss.node: miss.amount for miss in by_incident[incident]})
    if earlier:
        yield because("missed earlier", counts=_amounts(view, earlier))
    for incident in incidents[-MAX_LISTED_INCIDENTS:]:
        yield from _missed_in(view, incident, by_incident[incident])
    if counts := _amounts(view, unexplained):
        yield because(
            "missed otherwise" if view.tells_messages else "perhaps unasked", counts=counts
        )


def _missed_in(view: ClusterView, incident: Incident, misses: list[Miss]) -> Iterator[Reason]:
    kind = incident.traits.miss_sentence
    if incident.kind in LOSSY_KINDS:
        counts = _amounts(view, {miss.node: miss.amount for miss in misses})
        span = _span(min(miss.first for miss in misses), max(miss.last for miss in misses))
        yield _citing(kind, incident, counts=counts, span=span)
        return
    for miss in misses:
        amount = _amount(view.nodes[miss.node], miss.amount)
        span = _span(miss.first, miss.last)
        yield _citing(
            kind, incident, node=miss.node, verb=miss_verb(view), missed=amount, span=span
        )


def _caught_up(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    """Yield the nodes that have all that was chosen while they were away."""
    absences = [it for it in stretch.incidents if it.kind in NODE_FAULTS | BARRIERS and it.is_over]
    for incident in absences[-MAX_LISTED_INCIDENTS:]:
        first = max(incident.first, stretch.first)
        last = min(incident.last_chosen, stretch.last)
        if first > last:
            continue
        for name, share in count_stretch(view, first, last).shares.items():
            if name in incident.nodes and share.held == last - first + 1:
                yield _citing("made up for", incident, node=name, span=_span(first, last))


def _not_missed(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    shares = stretch.shares
    for name, share in shares.items():
        if share.outvoted:
            yield because("voted otherwise", node=name, amount=counted(share.outvoted, "instance"))
    if counts := _amounts(view, {name: share.unasked for name, share in shares.items()}):
        yield because("votes not asked for", counts=counts)
    if waiting := [name for name, share in shares.items() if share.pending]:
        yield because("on their way", nodes=waiting)
    if stretch.unseen:
        yield because("stretch unseen", amount=stretch.unseen)
    elif stretch.chosen and all(share.held == stretch.chosen for share in shares.values()):
        yield because("stretch complete")
    for node in view.acceptors:
        if shares[node.name].compacted:
            yield because("stretch compacted", [node.admitted], node=node.name, instance=node.floor)
    if unseen := [name for name, share in shares.items() if share.unseen]:
        yield because("shares unseen", nodes=unseen)


def _safety(view: ClusterView, stretch: Stretch, *, has_wrong_rule: bool) -> Iterator[Reason]:
    assert view.header is not None, "a view with instances has a header"
    promises, votes = view.header.quorum
    acceptors = view.acceptors
    if stretch.open:
        yield because("stretch open", votes=votes)
    if not stretch.chosen:
        return
    if has_wrong_rule or departs_from_rules(view):
        yield because("stretch unsafe")
        return
    disks = sum(not node.has_lost_its_disk for node in acceptors)
    if disks < promises:
        yield because("too few disks", count=disks, acceptors=len(acceptors), promises=promises)
        yield from _copies_left(view, stretch)
        return
    dropped = max(max(node.compacted, node.floor) for node in acceptors)
    if dropped >= stretch.first:
        yield from _snapshots(view, dropped)
    first = max(stretch.first, dropped + 1)
    has_holes = any(it.missed or it.outvoted or it.unasked for it in stretch.shares.values())
    is_certain = all(node.admission_seen for node in acceptors)
    if has_holes and is_certain and view.matrix.coverage.chosen.count(first, stretch.last):
        which = "chosen values" if first == stretch.first else f"values chosen from #{first} on"
        sizes = {"votes": votes, "promises": promises, "acceptors": len(acceptors)}
        yield because("stretch safe", which=which, **sizes)
    if disks < len(acceptors):
        yield because("lost disks wait")
    elif any(stretch.shares[node.name].missed for node in acceptors):
        yield because("votes stay missed")
    if any(stretch.shares[node.name].missed for node in view.leaders):
        yield because("leaders fetch")


def _copies_left(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    if stretch.unseen:
        return
    voters = [stretch.shares[node.name] for node in view.acceptors]
    if not any(share.held or share.unseen for share in voters):
        yield because("no voter left")
    if names := [it.name for it in view.leaders if stretch.shares[it.name].held == stretch.chosen]:
        yield because("leaders hold it", leaders=names)


def _snapshots(view: ClusterView, dropped: int) -> Iterator[Reason]:
    """Say whether any leader has the instances that acceptors no longer report."""
    if any(node.applied_up_to >= dropped for node in view.leaders):
        yield because("stretch dropped", instance=dropped)
    elif not view.skipped:
        yield because("snapshots lost", instance=dropped)


def _origins(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    spans = view.matrix.coverage.origins.between(stretch.first, stretch.last)
    for first, last, origin in spans[-MAX_LISTED_ORIGINS:]:
        if origin == NO_OP:
            yield because("stretch of no-ops", span=_span(first, last))
        else:
            yield because("stretch found", span=_span(first, last), leader=origin)


def _citing(kind: str, incident: Incident, **fields: Any) -> Reason:
    """Return a sentence about an incident, which leads to the event that began it."""
    until = "on" if incident.end is None else f"to {incident.end:.3f} s"
    given = {"cause": incident.state, "t": float(incident.start), "until": until, **fields}
    return Reason(kind, given, (incident.seq,))


def _amounts(view: ClusterView, counts: Mapping[str, int]) -> list[str]:
    return [
        f"{_amount(view.nodes[name], count)} of {name}" for name, count in counts.items() if count
    ]


def _amount(node: NodeView, count: int) -> str:
    return counted(count, "value" if node.role == "leader" else "vote")


def _span(first: int, last: int) -> str:
    return f"#{first}" if first == last else f"#{first} to #{last}"
