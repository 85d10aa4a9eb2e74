"""The causes of a wait that are states of the protocol, such as a gap or a duel.

Each detector takes a `WaitContext` and returns a `Cause`, or None if it does not apply. Causes that
are faults come from the record of incidents, and are worded in `fault_causes.py`.
"""

from collections.abc import Iterable, Sequence
from typing import Any, Final

from paxos_engine.roles.events import Entry
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.cluster import ClusterView, PendingCommand
from paxos_engine.trace.view.matrix import CellState
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import Reachability, required_quorum
from paxos_engine.trace.view.retention import are_logs_full, awaited_snapshots, max_lagging
from paxos_engine.trace.view.takeovers import Takeover
from paxos_engine.why.cause import Cause, recovery_remedy, status_entries
from paxos_engine.why.reason import Reason, because

STALL_SECONDS: Final = 1.0
"""A command counts as stalled after this long. Under load, shorter waits are normal."""

DUEL_WINDOW: Final = 3.0
"""Seconds of recent phase 1 attempts that are examined for a duel."""

DUEL_ROUNDS: Final = 4
"""A rise of this many rounds within `DUEL_WINDOW` indicates duelling leaders."""

PEACE_SECONDS: Final = 1.0
"""A leader that nobody challenges for so long has won its claim outside any duel."""


class WaitContext:
    """A pending command, and the cluster state needed to diagnose it.

    Args:
        view: the cluster.
        pending: the command.
    """

    def __init__(self, view: ClusterView, pending: PendingCommand) -> None:
        self.view = view
        self.client = pending.node
        self.since = pending.since
        self.seconds = view.now - pending.since
        self.reachability = Reachability(view)
        self.up = [node for node in view.leaders if node.takes_part]
        self.candidates = self.reachability.able_leaders()
        leading = [node for node in self.candidates if node.is_primary]
        self.leader = max(leading, key=lambda node: node.number or ZERO, default=None)
        causes = view.incidents.cause_history.present_causes(pending.since, view.now, pending.node)
        self.mechanism = causes[0].mechanism if causes else None
        self.faults = tuple(dict.fromkeys(fault for cause in causes for fault in cause.faults))

    def fault_reason(
        self, kind: str, entries: Iterable[Entry | None] = (), /, **fields: Any
    ) -> Reason:
        """Return a sentence that cites `entries` and the last change of the fault plan."""
        reason = because(kind, entries, **fields)
        return reason._replace(events=tuple(sorted({*reason.events, self.view.faults_at})))

    def reach_reason(self, kind: str, leader: NodeView) -> Reason:
        """Return a sentence on how many acceptors `leader` reaches, and how many it needs."""
        count = len(self.reachability.acceptors(leader))
        total = len(self.view.acceptors)
        fields = {"count": count, "total": total, "needed": required_quorum(self.view, leader)}
        return self.fault_reason(kind, [leader.silent], leader=leader.name, **fields)


def full_logs(wait: WaitContext) -> Cause | None:
    """Return a cause if the logs are full because compaction awaits a leader's snapshot."""
    view = wait.view
    if not are_logs_full(view):
        return None
    awaited = awaited_snapshots(view)
    unavailable = [node for node in awaited if node.status != "up"]
    if not unavailable:
        return _full_though_all_are_up(wait, awaited)
    names = tuple(node.name for node in unavailable)
    lacking = len(awaited) - max_lagging(view)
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


def duel(wait: WaitContext) -> Cause | None:
    """Return a cause if leaders keep preempting each other with higher numbers."""
    claims = [
        known
        for known in wait.view.takeovers.by_number.values()
        if known.prepared.t > wait.view.now - DUEL_WINDOW
    ]
    claims = _after_peace(wait, claims)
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


def _after_peace(wait: WaitContext, claims: list[Takeover]) -> list[Takeover]:
    """Return the claims after the last one whose leader led in peace before the command came."""
    worked = {span.label for span in wait.view.matrix.coverage.chosen.spans[-len(claims) :]}
    challenged_at = wait.view.now
    for position, claim in reversed(list(enumerate(claims))):
        if (won := claim.became_primary) and won.t <= wait.since:
            has_lasted = challenged_at - won.t >= PEACE_SECONDS
            if has_lasted or claim.number in worked or claim.number.round == 1:
                return claims[position + 1 :]
        challenged_at = claim.prepared.t
    return claims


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
    return Cause(wait.reach_reason("leader cut off", leader))
