"""Explains a stretch of instances: who missed what, why, and why the values are safe."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import Any, Final

from paxos_engine.trace.view.absences import NETWORK, Absence, AbsenceCause
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.stretch import Stretch, count_missed, count_stretch, describe_counts
from paxos_engine.trace.wording import counted
from paxos_engine.why.reason import Explanation, Reason, because

MAX_LISTED_ORIGINS: Final = 8

_KINDS: Final = {
    AbsenceCause.WIPED: "lost with the disk",
    AbsenceCause.SILENT: "missed while silent",
}


def explain_stretch(
    view: ClusterView, first: int, last: int, *, has_wrong_rule: bool = False
) -> Explanation:
    """Explain the instances from `first` to `last`, however long ago they were chosen."""
    stretch = count_stretch(view, first, last)
    title = because("stretch", span=_span(first, last), counts=describe_counts(stretch))
    reasons = (
        *_misses(view, stretch),
        *_not_missed(view, stretch),
        *_safety(view, stretch, has_wrong_rule=has_wrong_rule),
        *_origins(view, stretch),
    )
    return Explanation(title, reasons)


def _misses(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    """Yield a sentence for each absence, and then the misses that none of them explains."""
    totals = Counter({name: share.missed for name, share in stretch.shares.items()})
    explained: Counter[str] = Counter()
    absences = sorted(view.absences.between(stretch.first, stretch.last), key=lambda it: it.seq)
    for absence in absences:
        if absence.node == NETWORK or absence.cause is AbsenceCause.UNSEEN:
            continue
        node = view.nodes[absence.node]
        first = max(absence.first, stretch.first)
        last = min(absence.last, stretch.last)
        explained[node.name] += count_missed(view, node, first, last)
        yield from _absence(view, absence, count_stretch(view, first, last))
    if others := totals - explained:
        counts = [f"{_amount(view.nodes[name], count)} by {name}" for name, count in others.items()]
        besides = " besides" if explained.total() else ""
        yield because("missed otherwise", counts=counts, besides=besides)
        if unreliable := next((it for it in absences if it.node == NETWORK), None):
            yield _citing("unreliable network", unreliable)


def _absence(view: ClusterView, absence: Absence, during: Stretch) -> Iterator[Reason]:
    node = view.nodes[absence.node]
    share = during.shares[node.name]
    if share.missed:
        first = max(during.first, node.applied_up_to + 1, node.floor + 1)
        bounds = view.matrix.coverage.lacking[node.name].bounds(first, during.last)
        assert bounds is not None, "what is missed is lacking"
        kind = _KINDS.get(absence.cause, "missed while absent")
        yield _citing(kind, absence, missed=_amount(node, share.missed), span=_span(*bounds))
    elif share.held == during.chosen > 0:
        yield _citing("made up for", absence, span=_span(during.first, during.last))


def _not_missed(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    shares = stretch.shares
    if stretch.chosen and all(share.held == stretch.chosen for share in shares.values()):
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
    quorums_meet = promises + votes > len(acceptors)
    if has_wrong_rule or view.absences.has_unsafe_restart or not quorums_meet:
        yield because("stretch unsafe")
        return
    if any(share.missed or share.compacted for share in stretch.shares.values()):
        yield because("stretch safe", votes=votes, promises=promises, acceptors=len(acceptors))
    if any(node.has_lost_its_disk for node in acceptors):
        yield because("lost disks wait")
    elif any(stretch.shares[node.name].missed for node in acceptors):
        yield because("votes stay missed")
    if any(stretch.shares[node.name].missed for node in view.leaders):
        yield because("leaders fetch")
    dropped = max(node.compacted for node in acceptors)
    if dropped >= stretch.first:
        yield because("stretch dropped", instance=dropped)


def _origins(view: ClusterView, stretch: Stretch) -> Iterator[Reason]:
    spans = view.matrix.coverage.origins.between(stretch.first, stretch.last)
    for first, last, origin in spans[-MAX_LISTED_ORIGINS:]:
        if origin == NO_OP:
            yield because("stretch of no-ops", span=_span(first, last))
        else:
            yield because("stretch found", span=_span(first, last), leader=origin)


def _citing(kind: str, absence: Absence, **fields: Any) -> Reason:
    """Return a sentence about an absence, which leads to the event that began it."""
    given = {"node": absence.node, "cause": absence.cause.value, "t": float(absence.t), **fields}
    return Reason(kind, given, (absence.seq,))


def _amount(node: NodeView, count: int) -> str:
    return counted(count, "value" if node.role == "leader" else "vote")


def _span(first: int, last: int) -> str:
    return f"#{first}" if first == last else f"#{first} to #{last}"
