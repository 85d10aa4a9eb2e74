"""Finds what keeps a new disk from being admitted. It needs only the view, for status lines."""

from collections.abc import Iterator
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.quorum import majority
from paxos_engine.roles.values import ZERO
from paxos_engine.trace import wording
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import Reachability, required_quorum
from paxos_engine.trace.view.takeovers import Takeover
from paxos_engine.why.cause import Cause, recovery_remedy, status_reasons
from paxos_engine.why.reason import Reason, because
from paxos_engine.why.sentences import IN_SHORT

SNAPSHOT_SECONDS: Final = 2.0
"""A primary that has applied the floor takes its snapshot well within this time."""


def why_joining(view: ClusterView, node: NodeView) -> str:
    """Return in a few words why a joining node waits; "" if nothing is known to be in its way."""
    reason = admission_cause(view, node).reason
    return reason.in_short if reason.kind in IN_SHORT and reason.kind != "cause unseen" else ""


def admission_cause(view: ClusterView, node: NodeView) -> Cause:
    """Return what a node that is up and joining waits for."""
    if never := never_admitted(view, node):
        return Cause(never)
    servers = (*view.leaders, *view.acceptors)
    if view.is_primary_unseen or not all(n.status_seen and n.admission_seen for n in servers):
        return Cause(because("cause unseen"))
    reachability = Reachability(view)
    primary = max(
        (leader for leader in view.leaders if leader.leads),
        key=lambda primary: (
            reachability.connected(primary.name, node.name),
            primary.number or ZERO,
        ),
        default=None,
    )
    if primary is None:
        return _few_acceptors(view, node, None) or _no_primary(view, node)
    fields = {"node": node.name, "leader": primary.name}
    if not reachability.connected(primary.name, node.name):
        return Cause(because("admit: cut off", **fields), ("heal",))
    phase = admitting_phase(view, node, primary)
    floor = None if phase is None else _least_floor(view, phase)
    if phase is not None and floor is not None:
        find = _missing_history if node.role == "leader" else _missing_snapshots
        cause = find(view, node, phase, floor)
    elif phase is None or not _has_promises(view, phase):
        cause = _few_acceptors(view, node, primary)
    else:
        cause = None
    if phase is None:
        return cause or Cause(
            because("cause unseen" if view.skipped else "admit: rejoin", **fields)
        )
    return cause or Cause(
        because("admit: phase 1", [phase.prepared], number=phase.number, **fields)
    )


def never_admitted(view: ClusterView, node: NodeView) -> Reason | None:
    """Return why no new disk of `node` can be admitted any more; None if one may be."""
    lost = [n for n in (*view.leaders, *view.acceptors) if n.has_lost_its_disk]
    since = min((n.new_disk.seq for n in lost if n.is_joining and n.new_disk), default=None)
    # A phase 1 from before the latest loss may still lead to an admission.
    may_follow = since is not None and any(
        phase.admits_a_disk and phase.prepared.seq > since and _may_admit(view, phase, lost)
        for phase in view.takeovers.by_number.values()
    )
    if may_follow or view.skipped or view.has_wrong_rule:
        return None
    count = sum(n not in lost for n in view.acceptors)
    needed = required_quorum(view, None)
    entries = [n.changed for n in lost]
    if count < needed:
        return because("admit: no acceptors", entries, node=node.name, count=count, needed=needed)
    if all(leader in lost for leader in view.leaders):
        return because("admit: no leaders", entries, node=node.name)
    return None


def _may_admit(view: ClusterView, phase: Takeover, lost: list[NodeView]) -> bool:
    """Return whether enough acceptors have promised for `phase`, or still can."""
    able = {node.name for node in view.acceptors if node not in lost}
    enough = len(able | {entry.node for entry in phase.promises}) >= required_quorum(view, None)
    return enough and any(n.is_joining and phase.may_be_for(n.name) for n in lost)


def admitting_phase(view: ClusterView, node: NodeView, primary: NodeView) -> Takeover | None:
    """Return the latest phase 1 that `primary` may have begun for the new disk of `node`."""
    since = max(view.skipped_at, node.new_disk.seq if node.new_disk else 0)
    for phase in reversed(view.takeovers.by_number.values()):
        if phase.prepared.node != primary.name:
            continue
        is_same_term = phase.ended is None or isinstance(phase.ended.event, ev.Prepared)
        if phase.prepared.seq < since or not is_same_term:
            break
        if phase.admits_a_disk and phase.may_be_for(node.name):
            return phase
    return None


def _has_promises(view: ClusterView, phase: Takeover) -> bool:
    return len({entry.node for entry in phase.promises}) >= required_quorum(view, None)


def _least_floor(view: ClusterView, phase: Takeover) -> int | None:
    """Return an instance that the floor is not below; None while phase 1 seems to go on."""
    if view.tells_messages or not _has_promises(view, phase):
        return phase.least_floor
    assert isinstance(phase.prepared.event, ev.Prepared)
    return phase.prepared.event.from_instance - 1


def _no_primary(view: ClusterView, node: NodeView) -> Cause:
    reason = because("admit: no primary", node=node.name)
    able = [leader for leader in view.leaders if leader.takes_part]
    if able:
        return Cause(reason)
    others = [leader for leader in view.leaders if leader is not node]
    return Cause(reason, recovery_remedy(others, 1) or (), tuple(status_reasons(others)))


def _few_acceptors(view: ClusterView, node: NodeView, primary: NodeView | None) -> Cause | None:
    up = [acceptor for acceptor in view.acceptors if acceptor.takes_part]
    answering = up if primary is None else Reachability(view).acceptors(primary)
    needed = required_quorum(view, None)
    if len(answering) >= needed:
        return None
    missing = [
        acceptor for acceptor in view.acceptors if not acceptor.takes_part and acceptor is not node
    ]
    details = list(status_reasons(missing))
    if primary is not None and (cut := tuple(n.name for n in up if n not in answering)):
        details.append(because("out of its reach", leader=primary.name, nodes=cut))
    remedy = ("heal",) if len(up) >= needed else recovery_remedy(missing, needed - len(up))
    count = len(answering)
    sizes = {"count": count, "acceptors": wording.counted(count, "acceptor"), "needed": needed}
    reason = because("admit: few acceptors", node=node.name, **sizes)
    return Cause(reason, remedy or (), tuple(details))


def _missing_history(
    view: ClusterView, node: NodeView, phase: Takeover, floor: int
) -> Cause | None:
    """Return a cause if a joining leader lacks the history up to the floor (new-disk rule 9)."""
    if view.skipped or node.applied_up_to >= floor:
        return None
    reason = because("admit: history", [phase.prepared], node=node.name, last=floor)
    return Cause(reason, (), (because("history rule"),))


def _missing_snapshots(
    view: ClusterView, node: NodeView, phase: Takeover, floor: int
) -> Cause | None:
    """Return a cause if the snapshots of too few leaders cover the floor (new-disk rule 6)."""
    primary = view.nodes[phase.prepared.node]
    counted = [n for n in view.leaders if n is primary or n.name not in view.written_off]
    # A snapshot from before the phase 1 may be among missing events.
    lacking = [n for n in counted if n.snapshot < floor and not _may_hide_snapshot(view, n, floor)]
    wanted = majority(len(counted)) - (len(counted) - len(lacking))
    if wanted <= 0:
        return None
    names = tuple(leader.name for leader in lacking)
    fields = {"leaders": names, "has": "has" if len(names) == 1 else "have", "last": floor}
    reason = because("admit: snapshots", [phase.prepared], node=node.name, **fields)
    reachability = Reachability(view)
    down = [n for n in lacking if n.status != "up"]
    cut = tuple(
        n.name
        for n in lacking
        if n not in down and not reachability.connected(primary.name, n.name)
    )
    details = [*_snapshot_rule(counted), *status_reasons(down)]
    if cut:
        details.append(because("out of its reach", leader=primary.name, nodes=cut))
    is_overdue = primary.applied is not None and view.now > SNAPSHOT_SECONDS + phase.prepared.t
    if primary in lacking and primary.applied_up_to >= floor and is_overdue and view.tells_messages:
        details.append(because("no snapshot yet", leader=primary.name, last=floor))
    short = wanted - (len(lacking) - len(down) - len(cut))
    return Cause(reason, _snapshot_remedy(down, bool(cut), short), tuple(details))


def _may_hide_snapshot(view: ClusterView, leader: NodeView, floor: int) -> bool:
    """Return whether the trace may lack the leader's latest snapshot, and that covers `floor`."""
    if view.skipped and leader.status != "up":
        return view.matrix.complete_from > floor
    return (leader.status == "up" and bool(view.skipped)) or floor <= view.before_trace


def _snapshot_rule(counted: list[NodeView]) -> Iterator[Reason]:
    yield because("snapshot rule")
    if len(counted) == 2:
        yield because("needs both")


def _snapshot_remedy(down: list[NodeView], is_cut: bool, short: int) -> tuple[str, ...]:
    """Return how to get `short` more leaders to take a snapshot."""
    if short <= 0:
        return ()
    if is_cut:
        return ("heal",)
    return recovery_remedy(down, short) or ("write off", *(leader.name for leader in down))
