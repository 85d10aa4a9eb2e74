"""Permanently folds lines of an outline, to keep its memory bounded."""

from __future__ import annotations

from collections.abc import Sequence

from paxos_tui.folding.importance import Importance
from paxos_tui.folding.lines import Line, join_folds


def thin(lines: Sequence[Line], max_lines: int) -> list[Line]:
    """Return about `max_lines` lines, by folding the least important ones, oldest first.

    Violations and the newest lines are never folded.
    """
    split = len(lines) - max_lines // 4
    older = join_folds(lines[:split])
    newest = lines[split:]
    excess = len(older) + len(newest) - max_lines
    for at in sorted(range(len(older)), key=lambda at: older[at].importance):
        line = older[at]
        if excess <= 0 or line.importance is Importance.VIOLATION:
            break
        if not line.is_folded:  # it joins each fold next to it, which saves a line
            excess -= sum(other.is_folded for other in older[max(0, at - 1) : at + 2])
            older[at] = Line.folded(line.row)
    return [*join_folds(older), *newest]
