"""The causes that can keep a command waiting, and their remedies.

Each detector takes a `WaitContext` and returns a `Cause`, or None if it does not apply. They are
grouped by topic: unavailable nodes, then network, disks and gaps, then leader election.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, Final

from paxos_engine.roles.events import Entry
from paxos_engine.roles.quorum import majority
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.cluster import ClusterView, PendingCommand
from paxos_engine.trace.view.matrix import CellState
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import (
    LOSSY,
    Reachability,
    required_quorum,
    smallest_quorum,
)
from paxos_engine.why.admission_causes import admission_cause, never_admitted
from paxos_engine.why.cause import Cause, recovery_remedy, status_entries, status_reasons
from paxos_engine.why.reason import Reason, because
from paxos_engine.why.retention import awaited_snapshots, retained_instances

STALL_SECONDS: Final = 1.0
"""A command counts as stalled after this long. Under load, shorter waits are normal."""

ELECTION_SECONDS: Final = 3.0
"""Time within which an election completes, unless the network hinders it."""

SLOW_SYNC: Final = 0.1
"""The fsync delay, in seconds, from which a disk counts as slow."""

DUEL_WINDOW: Final = 3.0
"""Seconds of recent phase 1 attempts that are examined for a duel."""

DUEL_ROUNDS: Final = 4
"""A rise of this many rounds within `DUEL_WINDOW` indicates duelling leaders."""


class WaitContext:
    """A pending command, and the cluster state needed to diagnose it.

    Args:
        view: the cluster.
        pending: the command.
    """

    def __init__(self, view: ClusterView, pending: PendingCommand) -> None:
        self.view = view
        self.client = pending.node
        self.seconds = view.now - pending.since
        self.reachability = Reachability(view)
        self.up = [node for node in view.leaders if node.takes_part]
        self.candidates = self.reachability.able_leaders()
        leading = [node for node in self.candidates if node.is_primary]
        self.leader = max(leading, key=lambda node: node.number or ZERO, default=None)

    def fault_reason(
        self, kind: str, entries: Iterable[Entry | None] = (), /, **fields: Any
    ) -> Reason:
        """Return a sentence that cites `entries` and the last change of the fault plan."""
        reason = because(kind, entries, **fields)
        return reason._replace(events=tuple(sorted({*reason.events, self.view.faults_at})))


def few_acceptors(wait: WaitContext) -> Cause | None:
    """Return a cause if fewer than a quorum of acceptors are up."""
    view = wait.view
    unavailable = [node for node in view.acceptors if not node.takes_part]
    leader = next((node for node in wait.up if node.is_primary), None)
    total = len(view.acceptors)
    enough = smallest_quorum(view)
    count = total - len(unavailable)
    if count >= enough:
        return None
    reason = because(
        "few acceptors", status_entries(unavailable), count=count, total=total, needed=enough
    )
    more = list(status_reasons(unavailable))
    if leader is not None:
        reached = tuple(node.name for node in wait.reachability.acceptors(leader))
        more.append(because("reaches", leader=leader.name, acceptors=reached))
    return Cause(reason, _remedy_or_admission(view, unavailable, enough - count), tuple(more))


def _remedy_or_admission(
    view: ClusterView, nodes: list[NodeView], count: int
) -> tuple[str, ...] | None:
    """Return how to get `count` of `nodes` back, also by an admission that is under way."""
    if remedy := recovery_remedy(nodes, count):
        return remedy
    for node in nodes:
        if node.is_joining and node.status == "up" and not never_admitted(view, node):
            return admission_cause(view, node).remedy
    return None


def no_leader(wait: WaitContext) -> Cause | None:
    """Return a cause if no leader is up."""
    if wait.up:
        return None
    leaders = sorted(wait.view.leaders, key=lambda node: -node.applied_up_to)
    kind = "no admitted leader" if any(node.status == "up" for node in leaders) else "no leader"
    reason = because(kind, status_entries(leaders))
    remedy = _remedy_or_admission(wait.view, leaders, 1)
    return Cause(reason, remedy, tuple(status_reasons(leaders)))


def full_logs(wait: WaitContext) -> Cause | None:
    """Return a cause if the logs are full because compaction awaits a leader's snapshot."""
    view = wait.view
    awaited = awaited_snapshots(view)
    if not awaited or view.header is None or retained_instances(view) <= view.header.retain:
        return None
    unavailable = [node for node in awaited if node.status != "up"]
    if not unavailable:
        return _full_though_all_are_up(wait, awaited)
    names = tuple(node.name for node in unavailable)
    counted = len(view.leaders) - len(view.written_off)
    lacking = majority(counted) - (counted - len(awaited))
    remedy = recovery_remedy(unavailable, min(lacking, len(unavailable))) or ("write off", *names)
    return Cause(wait_for_snapshots(names, status_entries(unavailable)), remedy)


def wait_for_snapshots(leaders: Sequence[str], entries: Iterable[Entry | None] = ()) -> Reason:
    """Return the sentence that the logs are full while `leaders` are unavailable."""
    them = "it" if len(leaders) == 1 else "them"
    return because("full logs", entries, leaders=leaders, them=them)


def _full_though_all_are_up(wait: WaitContext, awaited: list[NodeView]) -> Cause:
    others = {node.name for node in wait.up} - {node.name for node in awaited}
    cut = [
        n.name
        for n in awaited
        if not any(wait.reachability.connected(n.name, other) for other in others)
    ]
    if cut:
        return Cause(wait.fault_reason("full and cut off", leaders=tuple(cut)), ("heal",))
    return Cause(because("full for now", leaders=tuple(node.name for node in awaited)))


def lost_history(wait: WaitContext) -> Cause | None:
    """Return a cause if no candidate leader can fetch the history that acceptors compacted."""
    if wait.leader is not None:
        return None
    dropped = max((node.compacted for node in wait.view.acceptors), default=0)
    holders = [n for n in wait.view.leaders if n.status == "up" and n.applied_up_to >= dropped]
    if any(
        wait.reachability.connected(node.name, other.name)
        for node in wait.candidates
        for other in holders
    ):
        return None
    if holders:
        return Cause(
            wait.fault_reason("out of reach", leader=holders[0].name, last=dropped), ("heal",)
        )
    unavailable = [node for node in wait.view.leaders if node.status != "up"]
    longest = sorted(unavailable, key=lambda node: -node.applied_up_to)
    remedy = recovery_remedy(longest, 1)
    if remedy is None:
        had = [n for n in wait.view.leaders if max(n.once_applied, n.applied_up_to) >= dropped]
        names = tuple(node.name for node in had or unavailable)  # the wipe may predate this trace
        return Cause(
            because("lost", status_entries(unavailable), last=dropped, leaders=names), None
        )
    changed = [node for node in unavailable if node.name == remedy[1]]
    reason = because("one may have", status_entries(changed), leader=remedy[1], last=dropped)
    return Cause(reason, remedy)


def cut_off(wait: WaitContext) -> Cause | None:
    """Return a cause if no leader reaches a quorum of acceptors."""
    if wait.candidates:
        return None
    best = max(wait.up, key=lambda node: (node.is_primary, len(wait.reachability.acceptors(node))))
    return Cause(_reach_reason(wait, "cut off", best), ("heal",))


def _reach_reason(wait: WaitContext, kind: str, leader: NodeView) -> Reason:
    """Return a sentence on how many acceptors `leader` reaches, and how many it needs."""
    count = len(wait.reachability.acceptors(leader))
    total = len(wait.view.acceptors)
    fields = {"count": count, "total": total, "needed": required_quorum(wait.view, leader)}
    return wait.fault_reason(kind, [leader.silent], leader=leader.name, **fields)


def client_cut_off(wait: WaitContext) -> Cause | None:
    """Return a cause if the client has no round trip to the primary or any candidate."""
    client = wait.client
    reachability = wait.reachability
    leaders = [wait.leader] if wait.leader is not None else wait.candidates
    if any(reachability.can_serve(client, node.name) for node in leaders):
        return None
    connected = tuple(node.name for node in wait.up if reachability.connected(client, node.name))
    fields = {"client": client, "leader": leaders[0].name, "leaders": connected}
    kind = "client astray" if connected else "client alone"
    return Cause(wait.fault_reason(kind, **fields), ("heal",))


def slow_disks(wait: WaitContext) -> Cause | None:
    """Return a cause if slow fsyncs delay the votes or promises needed for a quorum."""
    preparing = [node for node in wait.candidates if node.phase == "preparing"]
    leader = wait.leader or next(iter(preparing), None)
    if leader is None:
        return None
    voters = wait.reachability.acceptors(leader)
    slow = [node for node in voters if _has_slow_sync(wait, node)]
    if leader is not wait.leader and _has_slow_sync(wait, leader):
        slow = [leader]  # a leader must sync its new round before it sends a prepare
    elif len(voters) - len(slow) >= required_quorum(wait.view, leader):
        return None
    names = tuple(node.name for node in slow)
    seconds = max(_sync_delay(wait, node) for node in slow)
    reason = wait.fault_reason("slow disks", nodes=names, seconds=f"{seconds:g} s")
    own = [name for name in names if name in wait.view.fault_rules.disk_delays]
    return Cause(reason, ("fast disks", *own))


def bad_network(wait: WaitContext) -> Cause | None:
    """Return a cause if a stalled command depends on lossy or slow links."""
    if wait.seconds < (STALL_SECONDS if wait.leader is not None else ELECTION_SECONDS):
        return None
    good = Reachability(wait.view, only_good=True)
    leaders = [wait.leader] if wait.leader is not None else wait.candidates
    if any(good.can_lead(node) and good.can_serve(wait.client, node.name) for node in leaders):
        return None
    rules = wait.view.fault_rules
    links = [rules.everywhere, *rules.links.values()]
    loss = max(link.loss for link in links)
    if loss >= LOSSY:
        return Cause(wait.fault_reason("lossy", percent=round(100 * loss)), ("calm",))
    delay = max(link.delay for link in links)
    return Cause(wait.fault_reason("slow network", seconds=f"{delay:g} s"), ("calm",))


def gap(wait: WaitContext) -> Cause | None:
    """Return a cause if a gap keeps the primary from applying later chosen instances."""
    leader = wait.leader
    view = wait.view
    if leader is None or wait.seconds < STALL_SECONDS:
        return None
    first = leader.applied_up_to + 1
    if view.matrix.highest_chosen <= first or not _is_missing(wait, leader, first):
        return None
    kind = "open gap" if view.chosen_value(first) is None else "unknown gap"
    reason = because(kind, [leader.applied], instance=first, leader=leader.name)
    return Cause(reason, ("fill gaps",))


def _is_missing(wait: WaitContext, leader: NodeView, instance: int) -> bool:
    """Return whether `leader` has not learned `instance`; False if the view cannot show it."""
    view = wait.view
    if instance <= view.before_trace or not view.is_kept(instance):
        return False
    return view.cell(leader.name, instance).state not in (CellState.CHOSEN, CellState.NOOP)


def _has_slow_sync(wait: WaitContext, node: NodeView) -> bool:
    return node.unsynced > 0 and _sync_delay(wait, node) >= SLOW_SYNC


def _sync_delay(wait: WaitContext, node: NodeView) -> float:
    return wait.view.fault_rules.disk_delay_of(node.name)


def duel(wait: WaitContext) -> Cause | None:
    """Return a cause if leaders keep preempting each other with higher numbers."""
    claims = [
        known
        for known in wait.view.takeovers.by_number.values()
        if known.prepared.t > wait.view.now - DUEL_WINDOW
    ]
    leaders = sorted({claim.prepared.node for claim in claims})
    rivals = [node.name for node in wait.candidates if node.name in leaders]
    if len(rivals) < 2:
        return None
    first = claims[0]
    last = claims[-1]
    if last.number.round - first.number.round < DUEL_ROUNDS:
        return None
    reason = because(
        "duel", [claim.prepared for claim in (*claims[:2], *claims[-2:])],
        leaders=tuple(leaders), first=first.number.round, last=last.number.round,
        seconds=f"{last.prepared.t - first.prepared.t:.1f} s",
    )  # fmt: skip
    return Cause(reason, ("fail", rivals[0]))


def no_primary(wait: WaitContext) -> Cause | None:
    """Return a cause with the election's progress if there is no working primary."""
    if wait.leader is not None:
        return None
    claims = list(reversed(wait.view.takeovers.by_number.values()))
    preparing = {node.name for node in wait.candidates if node.phase == "preparing"}
    for claim in claims:
        if (
            claim.prepared.node in preparing
            and claim.became_primary is None
            and claim.ended is None
        ):
            fields = {"leader": claim.prepared.node, "number": claim.number}
            return Cause(because("claim", [claim.prepared], **fields))
    led = [node for node in wait.view.leaders if node.is_primary]
    if led:
        return _stale_primary(wait, max(led, key=lambda node: node.number or ZERO))
    for claim in claims:
        if claim.became_primary is not None:
            return Cause(because("leader gone", [claim.ended], leader=claim.prepared.node))
    return Cause(because("nobody yet"))


def _stale_primary(wait: WaitContext, leader: NodeView) -> Cause:
    """Return the cause for a primary that is down or cut off but has not stepped down."""
    if leader.status != "up":
        return Cause(because("leader gone", [leader.changed], leader=leader.name))
    return Cause(_reach_reason(wait, "leader cut off", leader))
