"""The selected line of the message log, which moves at once while the cursor follows it."""

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from paxos_engine import Ladder
from paxos_engine.ladder.rows import Row
from paxos_tui.folding.fold import Fold, RowOrFold


class Selection(NamedTuple):
    """A line that the user has selected.

    Args:
        seq: the line's first entry.
        moment: the entry to which it sends the cursor.
        ladder: the rows to show until the cursor has arrived.
        cursor_moves: the cursor's count of moves. Any further move ends the selection.
        is_fold: whether the line is a fold.
        folded_row: its row, if that has a line only while it is selected.
    """

    seq: int
    moment: int
    ladder: Ladder
    cursor_moves: int
    is_fold: bool = False
    folded_row: Row | None = None


def stops(
    lines: Sequence[RowOrFold], at: int, step: int, is_stop: Callable[[RowOrFold], bool]
) -> Iterator[int]:
    """Yield the positions that can be selected below `at`, or above it if `step` is negative."""
    for position in range(at + 1, len(lines)) if step > 0 else range(at - 1, -1, -1):
        line = lines[position]
        shares_entry = position + 1 < len(lines) and lines[position + 1].seq == line.seq
        if is_stop(line) and not shares_entry:  # such rows are selected together
            yield position


def first_moment(line: RowOrFold) -> int:
    """Return the entry by which a line has begun. A row without messages happens all at once."""
    row = line.first if isinstance(line, Fold) else line
    return row.seq if row.is_round else row.end


def moment_of(lines: Sequence[RowOrFold], at: int) -> int:
    """Return the entry that the cursor moves to when `lines[at]` is selected.

    That is the row's last message, or just before the next row begins, so a promise row shows all
    promises received by then. It is no earlier than a decision or a reply that the row reports.
    """
    row = lines[at]
    if isinstance(row, Fold):
        return first_moment(row)
    moment = row.end
    if at + 1 < len(lines):
        moment = max(row.settled, min(moment, lines[at + 1].seq - 1))
    above = lines[max(0, at - 1)]
    if row.violation is not None and not isinstance(above, Fold):
        moment = max(moment, above.chosen)  # it may fall between the votes of that row
    return moment
