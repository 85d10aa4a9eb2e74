"""Describes fault plans for the ladder: changes, and the sides of a partition."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from paxos_engine.faults.rules import FaultRules, Link, count_links

SUMMARIZE_LINKS_FROM: Final = 3
"""From this many changed links on, a row gives their count instead of their names."""


def cut_off(rules: FaultRules, nodes: Sequence[str], acceptors: Sequence[str]) -> set[str]:
    """Return the nodes that a partition separates from the side with most acceptors.

    Args:
        rules: the faults.
        nodes: leaders and acceptors.
        acceptors: whose majority counts.
    """
    sides = map(set, rules.sides(nodes))
    main = max(sides, key=lambda side: len(side & set(acceptors)), default=set(nodes))
    return set(nodes) - main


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
