"""Permanently folds lines of an outline, to keep its memory bounded."""

from collections.abc import Container, Sequence

from paxos_tui.folding.command_rows import CommandFinder
from paxos_tui.folding.importance import Importance
from paxos_tui.folding.lines import Line, join_folds
from paxos_tui.folding.outline import Outline


def thin(outline: Outline, max_lines: int) -> Outline:
    """Return an outline of about `max_lines` lines, in which the least important ones are folded.

    It records up to where it has lost faults, or rows that a typed command needs to be drawn.
    """
    commands = CommandFinder(outline).newest_first(range(len(outline.lines)))
    needed = (at for it in commands for at in (*it.steps, *it.quorum, *it.votes))
    steps = {outline.lines[at].seq for at in needed}
    faults = {outline.lines[at].seq for at in outline.key_positions[Importance.FAULT]}
    requests = {outline.lines[at].seq for at in outline.key_positions[Importance.COMMAND]}
    thinned = Outline(outline.commands)
    thinned.extend(_thin_lines(outline.lines, max_lines, steps))
    kept = {line.seq for line in thinned.lines if not line.is_folded}
    thinned.faults_from = max((seq + 1 for seq in faults - kept), default=outline.faults_from)
    thinned.commands_from = max((seq + 1 for seq in steps - kept), default=outline.commands_from)
    thinned.requests_from = max((seq + 1 for seq in requests - kept), default=outline.requests_from)
    return thinned


def _thin_lines(lines: Sequence[Line], max_lines: int, steps: Container[int]) -> list[Line]:
    """Fold lines, oldest first within each importance. `steps` has the `seq` of some that matter.

    Violations and the newest lines are never folded.
    """

    def importance(line: Line) -> Importance:
        return max(line.importance, Importance.CHOICE) if line.seq in steps else line.importance

    split = len(lines) - max_lines // 4
    older = join_folds(lines[:split])
    newest = lines[split:]
    excess = len(older) + len(newest) - max_lines
    for at in sorted(range(len(older)), key=lambda at: importance(older[at])):
        line = older[at]
        if excess <= 0 or line.importance is Importance.VIOLATION:
            break
        if not line.is_folded:  # it joins each fold next to it, which saves a line
            excess -= sum(other.is_folded for other in older[max(0, at - 1) : at + 2])
            older[at] = Line.folded(line.row)
    return [*join_folds(older), *newest]
