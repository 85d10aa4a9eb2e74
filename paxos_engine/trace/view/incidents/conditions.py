"""Finds what is wrong with a cluster at one moment, and which of it holds up commands."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.faults.rules import Link, count_links
from paxos_engine.trace.view.incidents.incident import (
    BARRIERS,
    NODE_FAULTS,
    OUTAGES,
    Condition,
    IncidentKind,
)
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import (
    Reachability,
    count_live_acceptors,
    required_quorum,
    smallest_quorum,
)
from paxos_engine.trace.view.state import ClusterState


class Diagnosis:
    """The conditions of a cluster at one moment, and their effects.

    Args:
        view: the cluster.
        primary: the last leader that took over, even if it is down; empty if none is known.
    """

    def __init__(self, view: ClusterState, primary: str) -> None:
        self._view = view
        self._rules = view.fault_rules
        self._reachability = Reachability(view)
        self._primary = view.nodes.get(primary)
        self._leader = self._reachability.working_leader()
        self._members = [node.name for node in (*view.leaders, *view.acceptors)]
        self._live_leaders = [node for node in view.leaders if node.may_take_part]
        self._has_few_acceptors = count_live_acceptors(view) < smallest_quorum(view)
        is_certain = all(node.status_seen or node.takes_part for node in view.nodes.values())
        reaches_too_few = is_certain and bool(self._live_leaders) and self._leader is None
        self._lacks_quorum = self._has_few_acceptors or reaches_too_few

    def conditions(self, before: Collection[Condition]) -> Iterator[Condition]:
        """Yield the faults in force and then their outages, given the conditions so far."""
        for node in self._view.nodes.values():
            if kind := _fault_of(node):
                yield Condition(kind, (node.name,))
        for barrier in self._barriers():
            same = (it for it in before if (it.kind, it.detail) == (barrier.kind, barrier.detail))
            # While no leader can work, nothing changes which side counts as cut off.
            yield barrier if self._leader else next(same, barrier)
        yield from self._bad_network()
        yield from self._slow_disks()
        if self._lacks_quorum:
            yield Condition(IncidentKind.NO_QUORUM)
        if not self._live_leaders:
            yield Condition(IncidentKind.NO_LEADER)

    def costs_quorum(self, condition: Condition) -> bool:
        """Return whether no quorum is left, and `condition` is one of the reasons."""
        return self._lacks_quorum and self._takes_acceptors(condition)

    def costs_leaders(self, condition: Condition) -> bool:
        """Return whether no leader is left, and `condition` is one of the reasons."""
        if self._live_leaders or condition.kind not in NODE_FAULTS:
            return False
        return self._view.nodes[condition.nodes[0]].role == "leader"

    def blocks(self, condition: Condition) -> bool:
        """Return whether `condition` is a reason why commands cannot be answered now."""
        if condition.kind in OUTAGES or self.costs_quorum(condition):
            return True
        primary = self._primary
        is_stranded = primary and primary.takes_part and not self._reachability.can_lead(primary)
        if is_stranded and self._takes_acceptors(condition):
            return True
        if condition.kind in BARRIERS:
            return self._is_client_cut_off()
        if condition.kind not in NODE_FAULTS:
            return False
        node = self._view.nodes[condition.nodes[0]]
        if node.role == "leader":
            return node is primary or not self._live_leaders
        return node.role == "client"

    def slows(self, condition: Condition) -> bool:
        """Return whether `condition` can delay commands."""
        has_leader = any(node.name in condition.nodes for node in self._view.leaders)
        if condition.kind in BARRIERS:
            return has_leader  # a client may ask it first
        if condition.kind is IncidentKind.SLOW_DISK:
            return has_leader or self._needs_slow_disk()
        return condition.kind is IncidentKind.BAD_NETWORK

    def _takes_acceptors(self, condition: Condition) -> bool:
        """Return whether a leader would reach more acceptors without `condition`."""
        if condition.kind in NODE_FAULTS:
            node = self._view.nodes[condition.nodes[0]]
            links = (self._reachability.connected(node.name, it.name) for it in self._live_leaders)
            return node.role == "acceptor" and (self._has_few_acceptors or any(links))
        if condition.kind not in BARRIERS or self._has_few_acceptors:
            return False
        reason = "cut" if condition.kind is IncidentKind.CUT else "partition"
        blocked = self._rules.blocked
        return any(
            reason in (blocked(leader.name, node.name), blocked(node.name, leader.name))
            for leader in self._live_leaders
            for node in self._view.acceptors
            if node.takes_part
        )

    def _is_client_cut_off(self) -> bool:
        if self._leader is None:
            return False
        clients = (node.name for node in self._view.nodes.values() if node.role == "client")
        return not all(self._reachability.can_serve(name, self._leader.name) for name in clients)

    def _needs_slow_disk(self) -> bool:
        if self._leader is None:
            return False
        voters = self._reachability.acceptors(self._leader)
        fast = [node for node in voters if not self._rules.disk_delay_of(node.name)]
        return len(fast) < required_quorum(self._view, self._leader)

    def _barriers(self) -> Iterator[Condition]:
        listed = frozenset(self._members).union(*self._rules.groups)
        sides = self._rules.sides([name for name in self._view.nodes if name in listed])
        if len(sides) > 1:
            main = self._reachability.main_side(sides)
            others = tuple(name for name in self._view.nodes if name in listed and name not in main)
            yield Condition(IncidentKind.SPLIT, others, " | ".join(map(" ".join, sides)))
        if cuts := self._rules.cuts:
            behind = tuple(filter(self._is_behind_cut, self._members))
            yield Condition(IncidentKind.CUT, behind, _describe_links(cuts))

    def _is_behind_cut(self, name: str) -> bool:
        """Return whether cut links keep the proposals, or a quorum's votes, from a node."""
        cuts = self._rules.cuts
        if self._leader is not None and (self._leader.name, name) in cuts:
            return True
        heard = sum((node.name, name) not in cuts for node in self._view.acceptors)
        return self._view.nodes[name].role == "leader" and heard < self._view.matrix.quorum

    def _bad_network(self) -> Iterator[Condition]:
        rules = self._rules
        if not rules.has_adversary:
            return
        receivers: set[str] = set()
        if rules.everywhere == PERFECT:
            receivers = {to for (_, to), faults in rules.links.items() if faults != PERFECT}
        yield Condition(IncidentKind.BAD_NETWORK, tuple(sorted(receivers)), rules.profile)

    def _slow_disks(self) -> Iterator[Condition]:
        by_delay: dict[float, list[str]] = {}
        for name in self._members:
            if seconds := self._rules.disk_delay_of(name):
                by_delay.setdefault(seconds, []).append(name)
        for seconds, names in by_delay.items():
            nodes = () if names == self._members else tuple(names)
            yield Condition(IncidentKind.SLOW_DISK, nodes, f"{seconds:g} s")


def _fault_of(node: NodeView) -> IncidentKind | None:
    if not node.status_seen:
        return None if node.role == "client" else IncidentKind.UNSEEN  # an idle one shows no life
    if node.has_lost_its_disk:
        return IncidentKind.WIPED
    if node.status == "paused":
        return IncidentKind.PAUSED
    return None if node.status == "up" else IncidentKind.DOWN


def _describe_links(cuts: Collection[Link]) -> str:
    sender, to = min(cuts)
    if len(cuts) == 1:
        return f"the link from {sender} to {to}"
    count = count_links(cuts)
    return f"the link between {sender} and {to}" if count == 1 else f"{count} links"
