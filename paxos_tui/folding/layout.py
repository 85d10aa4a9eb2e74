"""Decides which rows of an outline are folded too, so that it fits the screen."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from paxos_tui.folding.importance import Importance
from paxos_tui.folding.lines import Line, extend

RECENT_CAUSE_SECONDS: Final = 6.0
"""Causes this close before the newest one are kept on the screen with it, if they fit."""


def fit(lines: Sequence[Line], room: int, *, last_page_only: bool = False) -> list[Line]:
    """Fold the least important lines, until each cause and what follows it take `room` lines.

    Args:
        lines: an outline, whose routine rows are folded already.
        room: the lines of a page.
        last_page_only: whether earlier lines may be left out.
    """
    fitted: list[Line] = []
    for page in _pages(lines, room):
        fitted[:0] = page
        if last_page_only and len(fitted) > room:
            break
    return fitted


def thin(lines: Sequence[Line], max_lines: int) -> list[Line]:
    """Fold the least important and oldest lines: commands before faults, and never a violation."""
    causes = [at for at in _causes(lines) if not (lines[at].row.wrong or lines[at].row.second)]
    causes.sort(key=lambda at: not lines[at].row.is_round)
    return _fold_to_fit(lines, max_lines, [*_folding_order(lines), *causes])


def _pages(lines: Sequence[Line], room: int) -> Iterator[Sequence[Line]]:
    """Yield the lines from each cause to the next, newest first. Recent causes share a page."""
    causes = _causes(lines)
    end = len(lines)
    for start in _recent(lines, causes[-room:]):
        page = _page(lines[start:], room)
        if len(page) <= room:
            yield page
            end = start
            break
    for start in reversed([0, *causes]):
        if start < end:
            yield _page(lines[start:end], room)
            end = start


def _page(lines: Sequence[Line], room: int) -> Sequence[Line]:
    """Return the lines folded to fit `room`, unless there is no load among them."""
    if len(lines) <= room or not any(line.is_folded for line in lines):
        return lines
    return _fold_to_fit(lines, room, _folding_order(lines))


def _causes(lines: Sequence[Line]) -> list[int]:
    return [at for at, line in enumerate(lines) if line.importance is Importance.CAUSE]


def _recent(lines: Sequence[Line], causes: Sequence[int]) -> list[int]:
    """Return the positions of the newest cause and of those shortly before it, oldest first."""
    if not causes:
        return []
    earliest = lines[causes[-1]].row.t - RECENT_CAUSE_SECONDS
    return [at for at in causes if lines[at].row.t >= earliest]


def _fold_to_fit(lines: Sequence[Line], room: int, order: Iterable[int]) -> list[Line]:
    """Fold the lines at these positions, one by one, until `room` lines are left."""
    is_folded = [line.is_folded for line in lines]
    count = len(lines)
    for at in order:
        if count <= room:
            break
        is_folded[at] = True
        count -= _folded_neighbours(is_folded, at)  # it joins each of them, which saves a line
    marked = (
        Line.folded(line.row) if is_folded[at] and _folded_neighbours(is_folded, at) else line
        for at, line in enumerate(lines)
    )
    return extend([], marked)


def _folded_neighbours(is_folded: Sequence[bool], at: int) -> int:
    above = at > 0 and is_folded[at - 1]
    below = at + 1 < len(is_folded) and is_folded[at + 1]
    return above + below


def _folding_order(lines: Sequence[Line]) -> list[int]:
    """Return the positions of the lines that may be folded: the least important and oldest first.

    A kind of row that has occurred since the last cause counts as a repeat. So the gaps of a
    hostile network give way before the steps of a takeover do.
    """
    ranks: dict[int, Importance] = {}
    newest_outcomes: dict[str, int] = {}
    seen: set[tuple[str, Importance]] = set()
    for at, line in enumerate(lines):
        if line.importance is Importance.CAUSE:
            seen.clear()
        elif not line.is_folded:
            kind = (line.row.what, line.importance)
            if line.importance is Importance.OUTCOME:
                newest_outcomes[line.row.what] = at
                ranks[at] = Importance.EVENT
            else:
                ranks[at] = Importance.REPEAT if kind in seen else line.importance
            seen.add(kind)
    for at in newest_outcomes.values():
        del ranks[at]
    return sorted(ranks, key=ranks.__getitem__)
