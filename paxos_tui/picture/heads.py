"""Column headers: each node's name, status, last heartbeat and proposal number."""

from __future__ import annotations

import statistics
from collections.abc import Iterable
from itertools import pairwise
from typing import Final

from paxos_engine import ClusterView, NodeView
from paxos_engine.roles.values import ZERO
from paxos_engine.why.reachability import required_quorum
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import GLYPHS, Canvas, Glyphs, Part
from paxos_tui.text import counted

MIN_ROWS_FOR_SIDES: Final = 3
"""Minimum header height at which partition sides get their own line."""

CUT_OFF: Final = (("cut off", "cut"), "fault")
"""The labels and style for a node outside the partition side with the most acceptors."""

MAJORITY_LABELS: Final = ("quorum", "most", "in")
"""The labels for a node on the partition side with the most acceptors."""

LATE_FACTOR: Final = 3.0
"""A heartbeat is shown as late after this many median heartbeat intervals."""

MIN_LATE_SECONDS: Final = 0.25
"""A heartbeat is never shown as late before this many seconds."""

STATUS_LABELS: Final = {
    "failed": ("DOWN", "OFF"),
    "crashed": ("CRASHED", "DOWN", "OFF"),
    "power cut": ("NO POWER", "DOWN", "OFF"),
    "paused": ("PAUSED", "HALT", "ZZZ"),
    "wiped": ("WIPED", "GONE", "OUT"),
    "broken": ("BROKEN", "BAD"),
}
"""Labels for each status other than "up", longest first."""

PHASES: Final = {
    "primary": ("primary", "leads", "lead", "up"),
    "preparing": ("prepares", "asks", "ask"),
    "following": ("backup", "up"),
    "not seen": ("up",),
}
"""Labels for each leader phase, longest first."""

PROPOSER_PHASES: Final = {
    "preparing": ("phase 1", "ph. 1", "p1"),
    "primary": ("phase 2", "ph. 2", "p2"),
}


def heads(
    view: ClusterView,
    columns: Columns,
    focus: str = "",
    rows: int = 4,
    glyphs: Glyphs = GLYPHS,
    *,
    elections: bool = True,
) -> list[list[Part]]:
    """Return the header lines, most important first.

    Args:
        view: the cluster.
        columns: the column layout.
        focus: the selected node.
        rows: the maximum number of lines.
        glyphs: the glyph set to draw with.
        elections: False shows each leader as a proposer in phase 1 or 2, and none as primary.
    """
    names, status = _line("", columns), _line("state" if elections else "", columns)
    beat, number = _line("beat", columns), _line("number", columns)
    _, *others = partition_sides(view) or [[]]
    isolated = {name for side in others for name in side} if rows < MIN_ROWS_FOR_SIDES else set()
    for name, x in columns.positions.items():
        node = view.nodes.get(name)
        star = glyphs.leads if elections and node is not None and node.leads else ""
        paint = "strong" if node is None or node.status == "up" else "down"
        names.centre(x, f"{name}{star}", "primary" if star else paint)
        if name == focus:
            names.put(x - (len(name + star) - 1) // 2 - 1, glyphs.focus, "primary")
        if node is None or node.role == "client":
            status.centre(x, _fitting(columns, "client"), "dim")
            continue
        labels, paint = (
            _status_labels(node, elections)
            if name not in isolated or node.status != "up"
            else CUT_OFF
        )
        status.centre(x, _fitting(columns, *labels), paint)
        labels, paint = _heartbeat_labels(node, view.now, glyphs)
        beat.centre(x, _fitting(columns, *labels), paint)
        proposal = "-" if node.number in (None, ZERO) else str(node.number)
        number.centre(x, proposal, "plain" if node.status == "up" else "dim")
    lines = [names, status]
    sides = _sides(view, columns)
    lines += [sides] if sides is not None else []
    fits = all(len(str(node.number)) < columns.step for node in view.nodes.values())
    lines += [beat, number] if fits else [beat]
    if columns.hidden:
        names.write(columns.label_x, f"and {counted(len(columns.hidden), 'more node')}", "dim")
    return [line.parts() for line in lines[:rows]]


def partition_sides(view: ClusterView) -> list[list[str]]:
    """Return the sides of the partition, most acceptors first; empty if there is none.

    Clients that no group names reach every side, and are omitted.
    """
    groups = [[*group] for group in view.faults.get("groups") or []]
    if not groups:
        return []
    named = {name for group in groups for name in group}
    rest = [node.name for node in (*view.leaders, *view.acceptors) if node.name not in named]
    acceptors = {node.name for node in view.acceptors}
    sides = [group for group in (*groups, rest) if group]
    return sorted(sides, key=lambda side: -len(acceptors.intersection(side)))


def _line(label: str, columns: Columns) -> Canvas:
    canvas = Canvas(columns.width)
    if len(label) < columns.ends[0] - 2:
        canvas.write(1, label, "dim")
    return canvas


def _fitting(columns: Columns, *labels: str) -> str:
    """Return the first of `labels` (longest first) that fits a column, or ""."""
    return next((word for word in labels if len(word) < columns.step), "")


def _status_labels(node: NodeView, elections: bool) -> tuple[tuple[str, ...], str]:
    if not node.status_seen:
        return ("not seen", "?"), "dim"
    if node.status != "up":
        return STATUS_LABELS[node.standing], "down"
    if node.role == "leader" and not elections:
        return PROPOSER_PHASES.get(node.phase, ("idle", "up")), "dim"
    if node.role == "leader":
        return PHASES[node.phase], "primary" if node.leads else "dim"
    return ("up",), "dim"


def _heartbeat_labels(node: NodeView, now: float, glyphs: Glyphs) -> tuple[tuple[str, ...], str]:
    """Return a heart glyph while heartbeats come on time, or else the time since the last one."""
    if node.heartbeat_at is None or node.status != "up":
        return ("-",), "dim"
    silent = now - node.heartbeat_at
    if silent <= max(MIN_LATE_SECONDS, LATE_FACTOR * _median_interval(node.heartbeats)):
        return (glyphs.beat,), "dim"
    exact, seconds, minutes = f"{silent:.1f}s", f"{silent:.0f}s", f"{silent / 60:.0f}m"
    labels = (f"{exact} ago", exact, seconds, minutes, f"{silent / 3600:.0f}h")
    return labels, "fault"


def _median_interval(beats: Iterable[float]) -> float:
    """Return the median interval between recent heartbeats, in seconds."""
    gaps = [later - earlier for earlier, later in pairwise([*beats][-8:])]
    return statistics.median(gaps) if gaps else 0.0


def _has_quorum(view: ClusterView, side: list[str]) -> bool:
    """Return whether a side of a partition has enough acceptors to choose values."""
    primary = next((node for node in view.leaders if node.is_primary and node.name in side), None)
    return sum(node.name in side for node in view.acceptors) >= required_quorum(view, primary)


def _sides(view: ClusterView, columns: Columns) -> Canvas | None:
    sides = partition_sides(view)
    if not sides:
        return None
    line = _line("side", columns)
    with_quorum = {name for side in sides if _has_quorum(view, side) for name in side}
    for name, x in columns.positions.items():
        if name in with_quorum:
            line.centre(x, _fitting(columns, *MAJORITY_LABELS), "plain")
        elif any(name in side for side in sides):
            line.centre(x, _fitting(columns, *CUT_OFF[0]), CUT_OFF[1])
    return line
