"""Computes which nodes can reach each other under the current network faults."""

from collections.abc import Iterable
from typing import Final

from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.state import Topology

LOSSY: Final = 0.05
"""The loss rate from which a link counts as bad."""

SLOW: Final = 0.03
"""The delay, in seconds, from which a link counts as bad."""


class Reachability:
    """The connectivity of a cluster at one moment.

    Args:
        view: the cluster.
        only_good: whether to treat lossy or slow links as cut.
        rules: faults to use instead of those that the view has seen.
    """

    def __init__(
        self, view: Topology, *, only_good: bool = False, rules: FaultRules | None = None
    ) -> None:
        self._view = view
        self._rules = rules or view.fault_rules
        self._only_good = only_good

    def reaches(self, sender: str, to: str) -> bool:
        """Return whether messages from `sender` can reach `to`."""
        if self._rules.blocked(sender, to):
            return False
        return not (self._only_good and _is_bad(self._rules.link_faults(sender, to)))

    def connected(self, one: str, other: str) -> bool:
        """Return whether two nodes can reach each other in both directions."""
        return one == other or (self.reaches(one, other) and self.reaches(other, one))

    def acceptors(self, leader: NodeView) -> list[NodeView]:
        """Return the acceptors that can answer a leader."""
        up = [node for node in self._view.acceptors if node.takes_part]
        return [node for node in up if self.connected(leader.name, node.name)]

    def can_lead(self, leader: NodeView) -> bool:
        """Return whether `leader` is connected to a quorum of acceptors."""
        enough = len(self.acceptors(leader)) >= required_quorum(self._view, leader)
        return enough and not leader.is_joining

    def able_leaders(self) -> list[NodeView]:
        """Return the leaders that are up and connected to a quorum."""
        return [node for node in self._view.leaders if node.takes_part and self.can_lead(node)]

    def working_leader(self) -> NodeView | None:
        """Return the newest primary that reaches a quorum, or else a leader that can take over."""
        able = self.able_leaders()
        if primaries := [node for node in able if node.is_primary]:
            return max(primaries, key=lambda node: node.number or ZERO)
        return able[-1] if able else None

    def main_side(self, sides: Iterable[list[str]]) -> list[str]:
        """Return the side of a partition that can work, or else the one with most acceptors."""
        leader = self.working_leader()
        wanted = {leader.name} if leader else {node.name for node in self._view.acceptors}
        return max(sides, key=lambda side: len(wanted.intersection(side)))

    def can_serve(self, client: str, leader: str) -> bool:
        """Return whether `client` can get a reply while `leader` is primary.

        Other leaders forward requests to the primary, and reply once they learn the chosen value.
        """
        up = [node.name for node in self._view.leaders if node.status == "up"]
        asks = any(
            self.reaches(client, name) and (name == leader or self.reaches(name, leader))
            for name in up
        )
        return asks and any(self.connected(client, name) for name in self._learners(leader, up))

    def _learners(self, leader: str, up: Iterable[str]) -> set[str]:
        """Return the leaders that learn `leader`'s decisions, from votes or by catch-up."""
        votes = required_quorum(self._view, self._view.nodes[leader])
        informed = {leader, *(name for name in up if self._votes_received(name, leader) >= votes)}
        while more := {
            n for n in up if n not in informed and any(self.connected(n, k) for k in informed)
        }:
            informed |= more
        return informed

    def _votes_received(self, name: str, leader: str) -> int:
        """Return how many votes for `leader`'s proposals can reach the leader `name`."""
        up = [node.name for node in self._view.acceptors if node.takes_part]
        return (
            sum(self.reaches(acceptor, name) for acceptor in up)
            if self.reaches(leader, name)
            else 0
        )


def newest_primary(leaders: Iterable[NodeView], status: str = "up") -> str | None:
    """Return the primary: of those with `status` that believe they lead, the highest-numbered."""
    primaries = [node for node in leaders if node.is_primary and node.status == status]
    return max(primaries, key=lambda node: node.number or ZERO).name if primaries else None


def votes_needed(view: Topology) -> int:
    """Return how many votes choose a value."""
    return 1 if view.header is None else view.header.quorum[1]


def is_outbid(number: ProposalNumber, view: Topology) -> bool:
    """Return whether too few acceptors are left to vote under `number`, as after late promises."""
    willing = [node for node in view.acceptors if node.number is None or node.number <= number]
    return len(willing) < votes_needed(view)


def takeover_quorum(view: Topology) -> int:
    """Return how many acceptors a leader needs for both phases."""
    return 1 if view.header is None else max(view.header.quorum)


def primary_quorum(view: Topology) -> int:
    """Return how many acceptors a primary needs. In classic mode each value takes both phases."""
    is_classic = view.header is not None and view.header.mode == "classic"
    return takeover_quorum(view) if is_classic else votes_needed(view)


def required_quorum(view: Topology, leader: NodeView | None) -> int:
    """Return the quorum size for `leader`, or for a leader that is not the primary."""
    may_be_primary = leader is not None and (leader.is_primary or not leader.role_seen)
    return primary_quorum(view) if may_be_primary else takeover_quorum(view)


def smallest_quorum(view: Topology) -> int:
    """Return the quorum size for the live leader that needs the fewest acceptors."""
    leaders = [node for node in view.leaders if node.may_take_part]
    return min(required_quorum(view, leader) for leader in (None, *leaders))


def count_live_acceptors(view: Topology) -> int:
    """Return how many acceptors are not known to be down or joining."""
    return sum(node.may_take_part for node in view.acceptors)


def _is_bad(link: LinkFaults) -> bool:
    return link.loss >= LOSSY or link.delay >= SLOW
