"""The lines of an outline: single rows, and the first row of each fold between them."""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from itertools import zip_longest
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.ladder.rows import Row
from paxos_engine.ladder.totals import SILENCE_SECONDS
from paxos_engine.roles.values import Command
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.folding.importance import Importance
from paxos_tui.folding.notable_commands import CommandKey

SEQ: Final = attrgetter("seq")


class Line(NamedTuple):
    """A row of the outline. A routine one also stands for all rows up to the next line.

    Args:
        row: the row, or for a routine line perhaps only a ladder's `end_marker`.
        importance: how much the row matters.
        narrowed: the row with only its notable commands, if it also has others.
        commands: the notable commands that the row is about.
        requests: in a row of requests, those of them that it has sent so far, oldest first.
    """

    row: Row
    importance: Importance
    narrowed: Row | None = None
    commands: frozenset[CommandKey] = frozenset()
    requests: tuple[Command, ...] = ()

    @classmethod
    def folded(cls, row: Row) -> Line:
        """Return the line of a fold that begins with `row`."""
        return cls(row, Importance.ROUTINE)

    @classmethod
    def unfolded(cls, row: Row) -> Line:
        """Return the line of a row that is shown although it may be routine."""
        return cls(row, Importance.REPEAT)

    @property
    def seq(self) -> int:
        """Its first entry."""
        return self.row.seq

    @property
    def shown_row(self) -> Row:
        """The row as the outline shows it."""
        return self.narrowed or self.row

    @property
    def ends_silence(self) -> bool:
        """Whether no row has begun for a long time before this one."""
        return self.row.t - self.row.totals.last_row_at >= SILENCE_SECONDS

    @property
    def is_folded(self) -> bool:
        """Whether a fold begins with it."""
        return self.importance is Importance.ROUTINE


def row_at(rows: Sequence[RowOrFold | Line], seq: int) -> int:
    """Return the index of the last row that begins at or before `seq`, or -1."""
    return bisect_right(rows, seq, key=SEQ) - 1


def join_folds(lines: Iterable[Line]) -> list[Line]:
    """Return the lines with each run of adjacent folds reduced to its first."""
    joined: list[Line] = []
    for line in lines:
        if not (line.is_folded and joined and joined[-1].is_folded):
            joined.append(line)
    return joined


def merge(lines: Iterable[Line]) -> list[Line]:
    """Return the lines sorted and without duplicates. An unfolded line wins over a folded one."""
    by_row: dict[tuple[int, str], Line] = {}
    for line in lines:
        key = (line.row.seq, line.row.what)  # a replay makes the same rows as other objects
        if key not in by_row or by_row[key].is_folded:
            by_row[key] = line
    return join_folds(sorted(by_row.values(), key=_position))


def _position(line: Line) -> tuple[int, bool, int]:
    """Return a sort key. An entry may begin two rows, and an end marker comes before them."""
    return line.row.seq, bool(line.row.what), line.row.totals.rows


def shown(lines: Sequence[Line], end: Row) -> list[RowOrFold]:
    """Convert lines to rows and folds, up to the row `end`. A fold of one row becomes that row."""
    result: list[RowOrFold] = []
    for line, next_line in zip_longest(lines, lines[1:]):
        row = line.row
        following = next_line.row if next_line else end
        count = following.totals.rows - row.totals.rows
        if not line.is_folded or (count == 1 and row.what):
            result.append(row)
        elif count and row.seq < following.seq:
            result.append(Fold(row, following, counted_from=row))
    return result
