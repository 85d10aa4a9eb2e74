"""Describes fault plans for the ladder: changes, and the sides of a partition."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Final

SUMMARIZE_LINKS_FROM: Final = 3
"""From this many changed links on, a row gives their count instead of their names."""


def cut_off(plan: Mapping[str, Any], nodes: Sequence[str], acceptors: Sequence[str]) -> set[str]:
    """Return the nodes that a partition separates from the side with most acceptors.

    Args:
        plan: the fault plan, as a trace has it.
        nodes: leaders and acceptors.
        acceptors: whose majority counts.
    """
    groups = [set(group) for group in plan.get("groups") or ()]
    candidates = filter(None, (*groups, set(nodes).difference(*groups)))
    return set(nodes) - max(candidates, key=lambda side: len(side & set(acceptors)), default=set())


def sides(plan: Mapping[str, Any], nodes: Sequence[str]) -> list[list[str]]:
    """Return the sides of the partition, if any; unlisted nodes form one side."""
    groups = [[name for name in nodes if name in group] for group in plan.get("groups") or ()]
    if not groups:
        return []
    named = {name for group in groups for name in group}
    rest = [name for name in nodes if name not in named]
    return [group for group in (*groups, rest) if group]


def describe_change(
    before: Mapping[str, Any], after: Mapping[str, Any], nodes: Sequence[str], split: str
) -> str:
    """Describe how two fault plans differ, if visibly; `split` goes before a partition's sides."""
    parts = []
    if after.get("groups") != before.get("groups"):
        sides_text = " | ".join(" ".join(side) for side in sides(after, nodes))
        healed = "split ends" if after.get("cuts") else "network is whole again"
        parts.append(f"{split}{sides_text}" if sides_text else healed)
    if after.get("profile") != before.get("profile"):
        parts.append(f"network is {after.get('profile', 'calm')}")
    cuts = list(map(tuple, after.get("cuts") or ()))
    old = list(map(tuple, before.get("cuts") or ()))
    broken = [link for link in cuts if link not in old]
    parts += _links(broken, "cut", "{} cannot reach {} any more")
    parts += _links([link for link in old if link not in cuts], "repaired", "{} reaches {} again")
    if after.get("disk_delay") != before.get("disk_delay"):
        seconds = after.get("disk_delay") or 0.0
        parts.append(
            f"every disk takes {seconds:g} s to sync" if seconds else "disks are fast again"
        )
    slow = after.get("disk_delays") or {}
    was = before.get("disk_delays") or {}
    for name, seconds in slow.items():
        if was.get(name) != seconds:
            speed = f"takes {seconds:g} s to sync" if seconds else "is fast again"
            parts.append(f"the disk of {name} {speed}")
    parts += [f"the disk of {name} is like the others again" for name in was if name not in slow]
    return ", ".join(parts)


def count_links(cuts: Sequence[Sequence[str]]) -> int:
    """Count the links among (sender, receiver) pairs; both directions are one link."""
    return len({frozenset(pair) for pair in cuts})


def _links(links: Sequence[tuple[str, ...]], state: str, one_way: str) -> list[str]:
    """Describe links that are now in `state`; `one_way` is the template for one direction."""
    if len(links) >= SUMMARIZE_LINKS_FROM:
        return [f"{count_links(links)} links are {state}"]
    if len(links) == 2 and links[0] == links[1][::-1]:
        return [f"the link {'-'.join(links[0])} is {state}"]
    return [one_way.format(*link) for link in links]
