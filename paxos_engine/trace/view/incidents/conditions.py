"""Finds the faults of a cluster at one moment, and the nodes that it does not see."""

from collections.abc import Collection, Iterator

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import Reachability, votes_needed
from paxos_engine.trace.view.state import Topology


def find_conditions(view: Topology, before: Collection[Condition] = ()) -> Iterator[Condition]:
    """Yield each fault and unseen node of `view`, but no outages.

    `before` is the previous result. It decides which side of a partition counts as cut off while no
    leader can work.
    """
    for node in view.nodes.values():
        if kind := _fault_of(node):
            yield Condition(kind, (node.name,))
    yield from _bad_network(view)
    if bandwidth := view.fault_rules.bandwidth:
        yield Condition(IncidentKind.NARROW, (), bandwidth.describe())
    if view.fault_rules.is_partitioned:
        leader = Reachability(view).working_leader()
        for barrier in (*_split(view), *_cuts(view, leader)):
            same = (it for it in before if it._replace(nodes=barrier.nodes) == barrier)
            # While no leader can work, nothing changes which side counts as cut off.
            yield barrier if leader else next(same, barrier)
    yield from _slow_disks(view)


def _fault_of(node: NodeView) -> IncidentKind | None:
    if not node.status_seen:
        return None if node.role == "client" else IncidentKind.UNSEEN  # an idle one shows no life
    if node.has_lost_its_disk:
        return IncidentKind.WIPED
    if node.status == "paused":
        return IncidentKind.PAUSED
    return None if node.status == "up" else IncidentKind.DOWN


def _members(view: Topology) -> list[str]:
    return [node.name for node in (*view.leaders, *view.acceptors)]


def _split(view: Topology) -> Iterator[Condition]:
    groups = view.fault_rules.groups
    listed = frozenset(_members(view)).union(*groups)
    unknown_clients = sorted(listed - view.nodes.keys())  # a simulated run has no ports
    names = [name for name in (*view.nodes, *unknown_clients) if name in listed]
    sides = view.fault_rules.sides(names)
    if len(sides) > 1:
        main = Reachability(view).main_side(sides)
        others = tuple(name for name in names if name not in main)
        yield Condition(IncidentKind.SPLIT, others, " | ".join(map(" ".join, sides)))


def _cuts(view: Topology, leader: NodeView | None) -> Iterator[Condition]:
    if cuts := view.fault_rules.cuts:
        behind = tuple(name for name in _members(view) if _is_behind_cut(view, name, leader))
        yield Condition(IncidentKind.CUT, behind, links=cuts)


def _is_behind_cut(view: Topology, name: str, leader: NodeView | None) -> bool:
    """Return whether cut links keep the proposals, or a quorum's votes, from a node."""
    cuts = view.fault_rules.cuts
    if leader is not None and (leader.name, name) in cuts:
        return True
    heard = sum((node.name, name) not in cuts for node in view.acceptors)
    return view.nodes[name].role == "leader" and heard < votes_needed(view)


def _bad_network(view: Topology) -> Iterator[Condition]:
    rules = view.fault_rules
    if not rules.has_adversary:
        return
    receivers: set[str] = set()
    if rules.everywhere == PERFECT:
        receivers = {to for (_, to), faults in rules.links.items() if faults != PERFECT}
    profile = "unreliable" if rules.profile in ("custom", "unknown") else rules.profile
    yield Condition(IncidentKind.BAD_NETWORK, tuple(sorted(receivers)), profile)


def _slow_disks(view: Topology) -> Iterator[Condition]:
    members = _members(view)
    by_delay: dict[float, list[str]] = {}
    for name in members:
        if seconds := view.fault_rules.disk_delay_of(name):
            by_delay.setdefault(seconds, []).append(name)
    for seconds, names in by_delay.items():
        nodes = () if names == members else tuple(names)
        yield Condition(IncidentKind.SLOW_DISK, nodes, f"{seconds:g} s")
