"""Wait causes due to leader election: duelling leaders, or no primary yet."""

from __future__ import annotations

from typing import Final

from paxos_engine.roles.values import ZERO
from paxos_engine.trace.nodeview import NodeView
from paxos_engine.why.cause import Cause, Wait
from paxos_engine.why.reason import because
from paxos_engine.why.ways import needed

LATELY: Final = 3.0
"""Seconds of recent phase 1 attempts that are examined for a duel."""

DUEL: Final = 4
"""A rise of this many rounds within `DUEL_WINDOW` indicates duelling leaders."""


def duel(wait: Wait) -> Cause | None:
    """Return a cause if leaders keep preempting each other with higher numbers."""
    claims = [
        known
        for known in wait.view.takeovers.by_number.values()
        if known.prepared.t > wait.view.now - LATELY
    ]
    leaders = sorted({claim.prepared.node for claim in claims})
    rivals = [node.name for node in wait.able if node.name in leaders]
    if len(rivals) < 2:
        return None
    first, last = claims[0], claims[-1]
    if last.number.round - first.number.round < DUEL:
        return None
    reason = because(
        *("duel", [claim.prepared for claim in (*claims[:2], *claims[-2:])]),
        leaders=tuple(leaders), first=first.number.round, last=last.number.round,
        seconds=f"{last.prepared.t - first.prepared.t:.1f} s",
    )  # fmt: skip
    return Cause(reason, ("fail", rivals[0]))


def nobody_leads(wait: Wait) -> Cause | None:
    """Return a cause with the election's progress if there is no working primary."""
    if wait.leader is not None:
        return None
    claims = [*reversed(wait.view.takeovers.by_number.values())]
    preparing = {node.name for node in wait.able if node.phase == "preparing"}
    for claim in claims:
        if claim.prepared.node in preparing and claim.leads is None and claim.ended is None:
            told = {"leader": claim.prepared.node, "number": claim.number}
            return Cause(because("claim", [claim.prepared], **told))
    led = [node for node in wait.view.leaders if node.is_primary]
    if led:
        return _last_one(wait, max(led, key=lambda node: node.number or ZERO))
    for claim in claims:
        if claim.leads is not None:
            return Cause(because("leader gone", [claim.ended], leader=claim.prepared.node))
    return Cause(because("nobody yet"))


def _last_one(wait: Wait, leader: NodeView) -> Cause:
    """Return the cause for a primary that is down or cut off but has not stepped down."""
    if leader.status != "up":
        return Cause(because("leader gone", [leader.changed], leader=leader.name))
    reached, total = wait.ways.acceptors(leader), len(wait.view.acceptors)
    told = {"count": len(reached), "total": total, "needed": needed(wait.view, leader)}
    return Cause(wait.by_faults("leader cut off", [leader.silent], leader=leader.name, **told))
