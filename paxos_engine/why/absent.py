"""Wait causes due to unavailable nodes: no quorum, no leader, full logs or lost history."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from paxos_engine.roles.events import Entry
from paxos_engine.roles.quorum import majority
from paxos_engine.trace.nodeview import NodeView
from paxos_engine.why.cause import Cause, Wait, bring_back
from paxos_engine.why.kept import awaited_snapshots, kept
from paxos_engine.why.reason import Reason, because
from paxos_engine.why.ways import needed


def few_acceptors(wait: Wait) -> Cause | None:
    """Return a cause if fewer than a quorum of acceptors are up."""
    view = wait.view
    away = [node for node in view.acceptors if node.status != "up"]
    leader = next((node for node in wait.up if node.is_primary), None)
    total, enough = len(view.acceptors), needed(view, leader)
    count = total - len(away)
    if count >= enough:
        return None
    reason = because("few acceptors", _changed(away), count=count, total=total, needed=enough)
    more = [*_standing(away)]
    if leader is not None:
        reached = tuple(node.name for node in wait.ways.acceptors(leader))
        more.append(because("reaches", leader=leader.name, acceptors=reached))
    return Cause(reason, bring_back(away, enough - count), (*more,))


def no_leader(wait: Wait) -> Cause | None:
    """Return a cause if no leader is up."""
    if wait.up:
        return None
    leaders = sorted(wait.view.leaders, key=lambda node: -node.applied_up_to)
    reason = because("no leader", _changed(leaders))
    return Cause(reason, bring_back(leaders, 1), (*_standing(leaders),))


def full_logs(wait: Wait) -> Cause | None:
    """Return a cause if the logs are full because compaction awaits a leader's snapshot."""
    view = wait.view
    awaited = awaited_snapshots(view)
    if not awaited or view.header is None or kept(view) <= view.header.retain:
        return None
    away = [node for node in awaited if node.status != "up"]
    if not away:
        return _full_though_all_are_up(wait, awaited)
    names = tuple(node.name for node in away)
    counted = len(view.leaders) - len(view.written_off)
    lacking = majority(counted) - (counted - len(awaited))
    remedy = bring_back(away, min(lacking, len(away))) or ("write off", *names)
    return Cause(wait_for_snapshots(names, _changed(away)), remedy)


def wait_for_snapshots(leaders: Sequence[str], entries: Iterable[Entry | None] = ()) -> Reason:
    """Return the sentence that the logs are full while `leaders` are unavailable."""
    them = "it" if len(leaders) == 1 else "them"
    return because("full logs", entries, leaders=leaders, them=them)


def _full_though_all_are_up(wait: Wait, awaited: list[NodeView]) -> Cause:
    others = {node.name for node in wait.up} - {node.name for node in awaited}
    cut = [n.name for n in awaited if not any(wait.ways.join(n.name, other) for other in others)]
    if cut:
        return Cause(wait.by_faults("full and cut off", leaders=tuple(cut)), ("heal",))
    return Cause(because("full for now", leaders=tuple(node.name for node in awaited)))


def lost_history(wait: Wait) -> Cause | None:
    """Return a cause if no candidate leader can fetch the history that acceptors compacted."""
    if wait.leader is not None:
        return None
    dropped = max((node.compacted for node in wait.view.acceptors), default=0)
    having = [node for node in wait.up if node.applied_up_to >= dropped]
    if any(wait.ways.join(node.name, other.name) for node in wait.able for other in having):
        return None
    if having:
        return Cause(wait.by_faults("out of reach", leader=having[0].name, last=dropped), ("heal",))
    away = [node for node in wait.view.leaders if node.status != "up"]
    longest = sorted(away, key=lambda node: -node.applied_up_to)
    remedy = bring_back(longest, 1)
    if remedy is None:
        had = [n for n in wait.view.leaders if max(n.once_applied, n.applied_up_to) >= dropped]
        names = tuple(node.name for node in had or away)  # the wipe may predate this trace
        return Cause(because("lost", _changed(away), last=dropped, leaders=names), None)
    changed = [node for node in away if node.name == remedy[1]]
    reason = because("one may have", _changed(changed), leader=remedy[1], last=dropped)
    return Cause(reason, remedy)


def _standing(nodes: Iterable[NodeView]) -> Iterator[Reason]:
    """Yield one sentence per status, naming the unavailable nodes that have it."""
    found: dict[str, list[NodeView]] = {}
    for node in nodes:
        found.setdefault(node.standing, []).append(node)
    for standing, those in found.items():
        names = tuple(node.name for node in those)
        yield because("away", _changed(those), nodes=names, standing=standing)


def _changed(nodes: Iterable[NodeView]) -> Iterator[Entry | None]:
    return (node.changed for node in nodes)
