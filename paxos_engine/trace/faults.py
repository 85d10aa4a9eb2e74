"""Formats the serialised fault plan of a trace."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


def told(plan: Mapping[str, Any]) -> str:
    """Summarise a serialised fault plan for the status line."""
    parts = [str(plan.get("profile", "calm"))]
    groups = plan.get("groups") or []
    if groups:
        parts.append("partition " + " | ".join(",".join(group) for group in groups))
    parts += [f"cut {a}->{b}" for a, b in plan.get("cuts") or []]
    if plan.get("disk_delay"):
        parts.append(f"disks {plan['disk_delay']:g} s slow")
    slow = plan.get("disk_delays") or {}
    parts += [f"disk of {node} {seconds:g} s slow" for node, seconds in sorted(slow.items())]
    return ", ".join(parts)
