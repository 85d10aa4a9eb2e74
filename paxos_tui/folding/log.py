"""The message log of a run with a load: its outline as of one moment, with some folds opened."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.rows import Row
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.folding.importance import Importance
from paxos_tui.folding.layout import fit
from paxos_tui.folding.lines import Line, extend, merge, row_at, shown
from paxos_tui.folding.outline import RunOutline

MAX_MOVING_ROWS: Final = 8
"""The newest rows are never folded. They get about a quarter of the pane, up to this many."""


@dataclass(frozen=True, eq=False)
class Anchor:
    """The moment for which the log is laid out. It stays while the user selects lines.

    Args:
        seq: its entry.
        outline: the lines that have begun by then.
        newest: the last rows that have begun by then.
        following: the row after those, or an end marker.
    """

    seq: int
    outline: list[Line]
    newest: list[Row]
    following: Row


class FoldedLog:
    """Lays out an outline as somebody saw it at the anchor, followed by the rest of it.

    Args:
        outline: the outline of the run.
        latest: the ladder with the run's newest rows.
    """

    def __init__(self, outline: RunOutline, latest: Ladder) -> None:
        self._outline = outline
        self._latest = latest
        self.anchor = Anchor(-1, [], [], latest.end_marker())
        self.height = 20  # of the pane
        self.opened: list[Fold] = []
        self._cleared_seq = 0
        self._first: Row | None = None  # all rows before this one are cleared
        self._fitted: tuple[object, list[Line]] = (None, [])
        self._lines: tuple[object, list[RowOrFold]] = (None, [])
        self._older: tuple[object, list[RowOrFold]] = (None, [])

    def move_anchor(self, seq: int, near: Ladder) -> None:
        """Lay the log out for entry `seq`; `near` has the rows around it."""
        if seq == self.anchor.seq:
            return
        outline = self._outline.lines_until(seq)
        end = row_at(near.rows, seq) + 1
        newest = [near.rows[at] for at in range(max(0, end - MAX_MOVING_ROWS), end)]
        self.anchor = Anchor(seq, outline, newest, _row_after(near, seq))

    def reveal(self, seq: int, near: Ladder) -> None:
        """Move the anchor to the row at entry `seq`, if a fold hides that row."""
        lines = self.lines(near)
        at = row_at(lines, seq)
        if at >= 0 and isinstance(lines[at], Fold):
            self.move_anchor(seq, near)

    def clear(self, seq: int, near: Ladder) -> None:
        """Begin the log after entry `seq`, or with 0 at the start again."""
        if seq != self._cleared_seq:
            self._cleared_seq = seq
            self._first = _row_after(near, seq) if seq else None

    def open_fold_at(self, seq: int) -> Fold | None:
        """Return the opened fold that a line belongs to, if there is one."""
        return next((fold for fold in self.opened if fold.covers(seq)), None)

    def is_unread(self, line: RowOrFold) -> bool:
        """Return whether a line stands for rows of an opened fold that are not in memory."""
        return isinstance(line, Fold) and self.open_fold_at(line.seq) is not None

    def is_notable(self, line: RowOrFold) -> bool:
        """Return whether `<` and `>` stop at a line."""
        return isinstance(line, Row) and self._outline.line_of(line).importance >= Importance.EVENT

    def last_page(self, near: Ladder) -> list[RowOrFold]:
        """Return enough of the lines up to the anchor to fill the pane."""
        lines = self._with_opened(self._up_to_anchor(last_page_only=True), near)
        return shown(lines[: row_at(lines, self.anchor.seq) + 1], self.anchor.following)

    def lines(self, near: Ladder) -> list[RowOrFold]:
        """Return all lines, before and after the anchor."""
        layout = (self.anchor, self.height, self._first)
        if layout != self._fitted[0]:
            self._fitted = layout, self._up_to_anchor()
        key = (layout, self._latest.version, near, near.version, self.opened.copy())
        if key != self._lines[0]:
            later = _starting_at(self.anchor.following, self._outline.lines())
            fitted = fit(self._uncleared(later), self._room)
            lines = self._with_opened([*self._fitted[1], *fitted], near)
            self._lines = key, shown(lines, self._latest.end_marker())
        return self._lines[1]

    def page_top(self, lines: Sequence[RowOrFold]) -> int:
        """Return where in `lines` the page begins that ends at the anchor when no fold is open."""
        page = shown(self._fitted[1], self.anchor.following)[-self.height :]
        return row_at(lines, page[0].seq) if page else 0

    def unfolded(
        self, near: Ladder, narrows: Callable[[Row], bool] = lambda row: False
    ) -> list[RowOrFold]:
        """Return every row that is in memory, and folds for the others.

        A row that a typed command shares with the load is whole, unless `narrows` wants that part.
        """
        outline = self._outline.lines()
        lines = [*self._evicted(outline, near), *self._latest.rows]
        for line in outline:
            if line.narrowed and narrows(line.narrowed):
                lines[row_at(lines, line.seq)] = line.narrowed
        return lines

    def _evicted(self, outline: list[Line], near: Ladder) -> list[RowOrFold]:
        """Return what the outline and `near` have of the time before the latest ladder's rows."""
        if not self._latest.dropped:
            return []
        end = self._latest.rows[0]
        key = (end.seq, near, near.version)
        if key != self._older[0]:
            older = outline[: row_at(outline, end.seq - 1) + 1]
            lines = [line._replace(narrowed=None) if line.narrowed else line for line in older]
            if near is not self._latest:
                lines = merge([*lines, *_lines_between(near, 0, end.seq)])
            self._older = key, shown(lines, end)
        return self._older[1]

    @property
    def _moving_rows(self) -> int:
        return max(1, min((self.height + 1) // 4, MAX_MOVING_ROWS))

    @property
    def _room(self) -> int:
        return max(1, self.height - self._moving_rows)

    def _up_to_anchor(self, *, last_page_only: bool = False) -> list[Line]:
        anchor = self.anchor
        moving = anchor.newest[-self._moving_rows :]
        if self._first is not None:
            moving = [row for row in moving if row.seq >= self._first.seq]
        if not moving:
            return []
        outline = self._uncleared(anchor.outline[: row_at(anchor.outline, moving[0].seq - 1) + 1])
        fitted = fit(outline, self._room, last_page_only=last_page_only)
        return [*fitted, *map(Line.unfolded, moving)]

    def _uncleared(self, lines: list[Line]) -> list[Line]:
        if self._first is None or not lines or lines[0].seq >= self._first.seq:
            return lines
        return _starting_at(self._first, lines)

    def _with_opened(self, lines: list[Line], near: Ladder) -> list[Line]:
        """Add the rows of the opened folds. Those that are not in memory stay folded."""
        if not (self.opened and lines):
            return lines
        added = [Line.folded(fold.following) for fold in self.opened]
        for fold in self.opened:
            for ladder in dict.fromkeys((self._latest, near)):
                added += _lines_between(ladder, fold.seq, fold.following.seq)
        return merge([*lines, *(line for line in added if line.seq >= lines[0].seq)])


def _lines_between(ladder: Ladder, start: int, stop: int) -> Iterator[Line]:
    """Yield the rows that begin in a range of entries, and a fold if the ladder ends in it."""
    rows = ladder.rows
    first = row_at(rows, start - 1) + 1
    last = row_at(rows, stop - 1)
    yield from map(Line.unfolded, islice(rows, first, last + 1))
    end = ladder.end_marker()
    if start <= end.seq < stop:
        yield Line.folded(end)


def _row_after(ladder: Ladder, seq: int) -> Row:
    """Return the first row that begins after entry `seq`, or else the ladder's end marker."""
    at = row_at(ladder.rows, seq) + 1
    return ladder.rows[at] if at < len(ladder.rows) else ladder.end_marker()


def _starting_at(row: Row, lines: list[Line]) -> list[Line]:
    """Return the lines from `row` on, which may lie within a fold."""
    later = lines[row_at(lines, row.seq - 1) + 1 :]
    if later and later[0].row.totals.rows == row.totals.rows:
        return later
    return extend([Line.folded(row)], later)
