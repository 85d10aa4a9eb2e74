"""`WhatIf`: a cluster as it would be with only some of its faults, and what would stop it."""

from collections.abc import Collection, Iterable

from paxos_engine.trace.view.incidents.kinds import TRAITS, Condition
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import (
    Reachability,
    count_live_acceptors,
    required_quorum,
    smallest_quorum,
)
from paxos_engine.trace.view.state import Topology


class WhatIf:
    """The topology of a cluster after some faults are repaired. Unseen nodes count as working.

    Args:
        view: the cluster.
        repaired: the faults to leave out.
        primary: the last leader that took over, even if it is down; empty if none is known.
    """

    def __init__(self, view: Topology, repaired: Iterable[Condition], primary: str) -> None:
        self.header = view.header
        self.fault_rules = view.fault_rules
        self._primary = primary
        restored = {name for name, node in view.nodes.items() if not node.status_seen}
        for fault in repaired:
            if repair := TRAITS[fault.kind].repair:
                self.fault_rules = repair(self.fault_rules, fault)
            else:
                restored.update(fault.nodes)
        self.nodes = view.nodes | {name: self._restored(view.nodes[name]) for name in restored}
        self.leaders = [self.nodes[node.name] for node in view.leaders]
        self.acceptors = [self.nodes[node.name] for node in view.acceptors]
        self._reachability = Reachability(self)
        self._leader = self._reachability.working_leader()

    def _restored(self, node: NodeView) -> NodeView:
        is_primary = node.is_primary or node.name == self._primary  # a crash ends the primacy
        return NodeView(
            node.name,
            node.role,
            is_primary=is_primary,
            number=node.number,
            role_seen=node.role_seen,
        )

    def has_few_acceptors(self) -> bool:
        """Return whether fewer acceptors are up than any leader needs."""
        return count_live_acceptors(self) < smallest_quorum(self)

    def lacks_quorum(self) -> bool:
        """Return whether too few acceptors are up, or no leader that is up reaches enough."""
        return self.has_few_acceptors() or (self._leader is None and not self.lacks_leaders())

    def lacks_leaders(self) -> bool:
        """Return whether no leader is up."""
        return not any(node.takes_part for node in self.leaders)

    def has_lost_primary(self) -> bool:
        """Return whether the last primary is down or reaches no quorum."""
        primary = self.nodes.get(self._primary)
        if primary is None:
            return False
        return not (primary.takes_part and self._reachability.can_lead(primary))

    def count_out_of_reach(self, lagging: Collection[str]) -> int:
        """Return how many of the `lagging` leaders cannot catch up from any other."""
        up = {node.name for node in self.leaders if node.status == "up"}
        connected = self._reachability.connected
        sources = up.difference(lagging)
        return sum(
            name not in up or not any(connected(name, source) for source in sources)
            for name in lagging
        )

    def is_cut_off(self, client: str) -> bool:
        """Return whether a client is down, or has no round trip to the leader that can work."""
        if client in self.nodes and not self.nodes[client].takes_part:
            return True
        up = [node for node in self.leaders if node.takes_part]
        leaders = [self._leader] if self._leader else up
        can_serve = self._reachability.can_serve
        return bool(leaders) and not any(can_serve(client, node.name) for node in leaders)

    def needs_bad_links(self, clients: Collection[str]) -> bool:
        """Return whether commands or their votes have to cross a lossy or slow link."""
        if self._leader is None:
            return False
        good = Reachability(self, only_good=True)
        is_served = all(good.can_serve(client, self._leader.name) for client in clients)
        return not (is_served and good.can_lead(self._leader))

    def sync_seconds(self) -> float:
        """Return how long the next command waits for disks, including a takeover before it."""
        leader = self._leader
        if leader is None or self.header is None:
            return 0.0
        voters = self._reachability.acceptors(leader)
        delays = sorted(self.fault_rules.disk_delay_of(node.name) for node in voters)
        slowest_needed = delays[required_quorum(self, leader) - 1]
        if leader.is_primary or not leader.role_seen:
            return slowest_needed * (2 if self.header.mode == "classic" else 1)
        return self.fault_rules.disk_delay_of(leader.name) + 2 * slowest_needed
