"""Describes fault plans for the ladder: changes, and the sides of a partition."""

from collections.abc import Hashable, Sequence, Set
from typing import Final

from paxos_engine.faults.rules import FaultRules, Link, count_links
from paxos_engine.roles.events import Header
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.reachability import Reachability

SUMMARIZE_LINKS_FROM: Final = 3
"""From this many changed links on, a row gives their count instead of their names."""


class _Topology:
    """What a ladder knows of the nodes, in the form that `Reachability` reads."""

    def __init__(self, header: Header, rules: FaultRules) -> None:
        self.header: Header | None = header
        self.fault_rules = rules
        self.leaders = [NodeView(name, "leader") for name in header.leaders]
        self.acceptors = [NodeView(name, "acceptor") for name in header.acceptors]
        self.nodes = {node.name: node for node in (*self.leaders, *self.acceptors)}


def cut_off(header: Header, rules: FaultRules, primary: str, down: Set[str]) -> frozenset[str]:
    """Return the nodes that a partition separates from the side that can work.

    Args:
        header: the run's header.
        rules: the faults.
        primary: the last leader that took over.
        down: the nodes that are not up.
    """
    topology = _Topology(header, rules)
    for node in topology.nodes.values():
        node.is_primary = node.name == primary
        node.status = "failed" if node.name in down else "up"
    sides = rules.sides(list(topology.nodes))
    if not sides:
        return frozenset()
    return frozenset(topology.nodes).difference(Reachability(topology).main_side(sides))


def single_faults(rules: FaultRules) -> set[Hashable]:
    """Return a key for each fault of a plan that can begin and end by itself."""
    slow_disks = [(name, seconds) for name, seconds in rules.disk_delays.items() if seconds]
    adversary = rules.profile if rules.has_adversary else None
    faults = (rules.groups, adversary, rules.bandwidth, rules.disk_delay, *rules.cuts, *slow_disks)
    return {fault for fault in faults if fault}


def describe_change(before: FaultRules, after: FaultRules, nodes: Sequence[str], split: str) -> str:
    """Describe how two fault plans differ, if visibly; `split` goes before a partition's sides."""
    parts = []
    if after.groups != before.groups:
        sides_text = " | ".join(" ".join(side) for side in after.sides(nodes))
        healed = "split ends" if after.cuts else "network is whole again"
        parts.append(f"{split}{sides_text}" if sides_text else healed)
    if after.profile != before.profile:
        parts.append(f"network is {after.profile}")
    parts += _links(sorted(after.cuts - before.cuts), "cut", "{} cannot reach {} any more")
    parts += _links(sorted(before.cuts - after.cuts), "repaired", "{} reaches {} again")
    if (limit := after.bandwidth) != before.bandwidth:
        speed = f"limited to {limit.describe()}" if limit else "fast again"
        parts.append(f"links are {speed}")
    if after.disk_delay != before.disk_delay:
        seconds = after.disk_delay
        parts.append(
            f"every disk takes {seconds:g} s to sync" if seconds else "disks are fast again"
        )
    slow = after.disk_delays
    was = before.disk_delays
    for name, seconds in slow.items():
        if was.get(name) != seconds:
            speed = f"takes {seconds:g} s to sync" if seconds else "is fast again"
            parts.append(f"the disk of {name} {speed}")
    parts += [f"the disk of {name} is like the others again" for name in was if name not in slow]
    return ", ".join(parts)


def _links(links: Sequence[Link], state: str, one_way: str) -> list[str]:
    """Describe links that are now in `state`; `one_way` is the template for one direction."""
    if len(links) >= SUMMARIZE_LINKS_FROM:
        return [f"{count_links(links)} links are {state}"]
    if len(links) == 2 and links[0] == links[1][::-1]:
        return [f"the link {'-'.join(links[0])} is {state}"]
    return [one_way.format(*link) for link in links]
