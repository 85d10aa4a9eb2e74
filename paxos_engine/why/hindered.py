"""Wait causes while enough nodes are up: network faults, slow disks and gaps."""

from __future__ import annotations

from typing import Final

from paxos_engine.trace.matrix import CellState
from paxos_engine.trace.nodeview import NodeView
from paxos_engine.why.cause import Cause, Wait
from paxos_engine.why.reason import because
from paxos_engine.why.ways import LOSSY, Ways, needed

LONG: Final = 1.0
"""A command counts as stalled after this long. Under load, shorter waits are normal."""

LEADERLESS: Final = 3.0
"""Time within which an election completes, unless the network hinders it."""

SLOW_SYNC: Final = 0.1
"""The fsync delay, in seconds, from which a disk counts as slow."""


def cut_off(wait: Wait) -> Cause | None:
    """Return a cause if no leader reaches a quorum of acceptors."""
    if wait.able:
        return None
    view, ways = wait.view, wait.ways
    best = max(wait.up, key=lambda node: (node.is_primary, len(ways.acceptors(node))))
    count, total = len(ways.acceptors(best)), len(view.acceptors)
    told = {"leader": best.name, "count": count, "total": total, "needed": needed(view, best)}
    return Cause(wait.by_faults("cut off", [best.silent], **told), ("heal",))


def client_cut_off(wait: Wait) -> Cause | None:
    """Return a cause if the client has no round trip to the primary or any candidate."""
    client, ways = wait.client, wait.ways
    leaders = [wait.leader] if wait.leader is not None else wait.able
    if any(ways.serve(client, node.name) for node in leaders):
        return None
    joined = tuple(node.name for node in wait.up if ways.join(client, node.name))
    told = {"client": client, "leader": leaders[0].name, "leaders": joined}
    kind = "client astray" if joined else "client alone"
    return Cause(wait.by_faults(kind, **told), ("heal",))


def slow_disks(wait: Wait) -> Cause | None:
    """Return a cause if slow fsyncs delay the votes or promises needed for a quorum."""
    asking = [node for node in wait.able if node.phase == "preparing"]
    leader = wait.leader or next(iter(asking), None)
    if leader is None:
        return None
    voters = wait.ways.acceptors(leader)
    slow = [node for node in voters if _holds_back(wait, node)]
    if leader is not wait.leader and _holds_back(wait, leader):
        slow = [leader]  # a leader must sync its new round before it sends a prepare
    elif len(voters) - len(slow) >= needed(wait.view, leader):
        return None
    names = tuple(node.name for node in slow)
    seconds = max(_sync_takes(wait, node) for node in slow)
    reason = wait.by_faults("slow disks", nodes=names, seconds=f"{seconds:g} s")
    plan = wait.view.faults
    own = [name for name in names if name in (plan.get("disk_delays") or {})]
    return Cause(reason, ("fast disks", *own))


def bad_network(wait: Wait) -> Cause | None:
    """Return a cause if a stalled command depends on lossy or slow links."""
    if wait.seconds < (LONG if wait.leader is not None else LEADERLESS):
        return None
    good = Ways(wait.view, only_good=True)
    leaders = [wait.leader] if wait.leader is not None else wait.able
    if any(good.can_lead(node) and good.serve(wait.client, node.name) for node in leaders):
        return None
    plan = wait.view.faults
    links = [plan.get("everywhere") or {}, *(plan.get("links") or {}).values()]
    loss = max(link.get("loss", 0.0) for link in links)
    if loss >= LOSSY:
        return Cause(wait.by_faults("lossy", percent=round(100 * loss)), ("calm",))
    delay = max(link.get("delay", 0.0) for link in links)
    return Cause(wait.by_faults("slow network", seconds=f"{delay:g} s"), ("calm",))


def gap(wait: Wait) -> Cause | None:
    """Return a cause if a gap keeps the primary from applying later chosen instances."""
    leader, view = wait.leader, wait.view
    if leader is None or wait.seconds < LONG:
        return None
    first = leader.applied_up_to + 1
    if view.matrix.highest_chosen <= first or not _is_missing(wait, leader, first):
        return None
    kind = "open gap" if view.chosen_value(first) is None else "unknown gap"
    reason = because(kind, [leader.applied], instance=first, leader=leader.name)
    return Cause(reason, ("fill gaps",))


def _is_missing(wait: Wait, leader: NodeView, instance: int) -> bool:
    """Return whether `leader` has not learned `instance`; False if the view cannot show it."""
    view = wait.view
    if instance <= view.before_trace or not view.is_kept(instance):
        return False
    return view.cell(leader.name, instance).state not in (CellState.CHOSEN, CellState.NOOP)


def _holds_back(wait: Wait, node: NodeView) -> bool:
    return node.unsynced > 0 and _sync_takes(wait, node) >= SLOW_SYNC


def _sync_takes(wait: Wait, node: NodeView) -> float:
    plan = wait.view.faults
    own = (plan.get("disk_delays") or {}).get(node.name)
    return float(plan.get("disk_delay") or 0.0) if own is None else float(own)
