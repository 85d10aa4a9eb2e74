"""Places the panes of all nodes: the leaders on top, and the acceptors below them."""

from collections.abc import Sequence
from math import ceil
from typing import Final, NamedTuple

GUTTER: Final = 2
"""Cells between two panes."""

STEPS: Final = ((50, 9), (36, 4), (28, 2), (18, 1))
"""The least width and height of a pane, from the most comfortable to the last resort."""

LEADER_EXTRA_LINES: Final = 1
"""The least that a leader gets more than an acceptor, because it also has gaps."""


class Box(NamedTuple):
    """The place of a node's pane. A spare place has no name."""

    name: str
    x: int
    y: int
    width: int
    height: int


def lay_out_panes(
    leaders: Sequence[str], acceptors: Sequence[str], width: int, height: int, selected: str = ""
) -> list[list[Box]]:
    """Return the rows of panes. If not even all titles fit, those around `selected` remain."""
    rows: list[Sequence[str]] = []
    columns = 1
    for min_width, min_height in STEPS:
        max_columns = max(1, (width + GUTTER) // (min_width + GUTTER))
        columns = max(_even_columns(len(group), max_columns) for group in (leaders, acceptors))
        rows = [*_rows_of(leaders, columns), *_rows_of(acceptors, columns)]
        if len(rows) * min_height <= height:
            break
    at = next((at for at, row in enumerate(rows) if selected in row), 0)
    top = max(0, at - height + 1)
    rows = rows[top : top + height]
    pane_width = (width + GUTTER) // columns - GUTTER
    boxes = []
    y = 0
    for row, row_height in zip(rows, _heights(rows, leaders, height), strict=True):
        names = [*row, *[""] * (columns - len(row))]
        lefts = range(0, width + GUTTER, pane_width + GUTTER)
        boxes.append(
            [Box(name, x, y, pane_width, row_height) for name, x in zip(names, lefts, strict=False)]
        )
        y += row_height
    return boxes


def _even_columns(count: int, max_columns: int) -> int:
    """Return the fewest columns in which `count` panes need no further row."""
    return ceil(count / ceil(count / max_columns)) if count else 1


def _rows_of(names: Sequence[str], columns: int) -> list[Sequence[str]]:
    return [names[start : start + columns] for start in range(0, len(names), columns)]


def _heights(rows: Sequence[Sequence[str]], leaders: Sequence[str], height: int) -> list[int]:
    """Give all acceptors one height, and the leaders the rest."""
    leader_rows = sum(row[0] in leaders for row in rows)
    if not leader_rows:
        return [height // len(rows) for _ in rows]
    usual = (height - LEADER_EXTRA_LINES * leader_rows) // len(rows)
    usual = max(usual, min(height // len(rows), 3))
    of_leaders = (height - usual * (len(rows) - leader_rows)) // leader_rows
    return [of_leaders if row[0] in leaders else usual for row in rows]
