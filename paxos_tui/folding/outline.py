"""The outline of a run: all its rows but those of the load, in bounded memory."""

from __future__ import annotations

from itertools import islice
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.order import MAX_OPEN_ROWS
from paxos_engine.ladder.rows import NOW, Row
from paxos_tui.folding.importance import Importance, importance_of, importance_of_notable
from paxos_tui.folding.layout import thin
from paxos_tui.folding.lines import Line, extend, row_at
from paxos_tui.folding.narrowing import narrow
from paxos_tui.timeline.notable_commands import NotableCommands

MAX_LINES: Final = 2_000
"""The lines that an outline keeps. With more, it folds the least important quarter for good."""


class RunOutline:
    """Takes each row from a ladder when it can no longer change, and so outlives the ladder's rows.

    Args:
        ladder: the rows of the run, which has not begun yet.
        commands: tells the load from other commands.
    """

    def __init__(self, ladder: Ladder, commands: NotableCommands) -> None:
        self._ladder = ladder
        self._commands = commands
        self._settled: list[Line] = []
        self._settled_rows = 0

    def update(self) -> None:
        """Take in the rows that have closed. Call this after every entry."""
        while (open_rows := self._open_rows()) > MAX_OPEN_ROWS:
            extend(self._settled, [self.line_of(self._ladder.rows[-open_rows])])
            self._settled_rows += 1
            if len(self._settled) > MAX_LINES:
                self._settled = thin(self._settled, 3 * MAX_LINES // 4)

    def lines(self) -> list[Line]:
        """Return the whole outline, oldest line first."""
        newest = list(islice(reversed(self._ladder.rows), self._open_rows()))
        return extend(self._settled.copy(), map(self.line_of, reversed(newest)))

    def lines_until(self, seq: int) -> list[Line]:
        """Return the outline as it was at entry `seq`. A typed command may join a row later."""
        lines = self.lines()
        del lines[row_at(lines, seq) + 1 :]
        open_then = [
            line if line.is_folded or line.row.told <= seq else self.line_of(line.row, seq)
            for line in lines[-MAX_OPEN_ROWS:]
        ]
        return extend(lines[:-MAX_OPEN_ROWS], open_then)

    def line_of(self, row: Row, at: int = NOW) -> Line:
        """Return the line that any row of the run has in the outline, as of entry `at`."""
        importance = importance_of(row)
        if row.seq < self._commands.load_seq:
            importance = max(importance, Importance.REPEAT)
        narrowed = narrow(row, self._commands)
        if narrowed is None or not _has_begun(narrowed, at):
            return Line(row, importance)
        importance = max(importance, importance_of_notable(narrowed))
        return Line(row, importance, None if narrowed is row else narrowed)

    def _open_rows(self) -> int:
        return self._ladder.dropped + len(self._ladder.rows) - self._settled_rows


def _has_begun(narrowed: Row, at: int) -> bool:
    """Return whether a row has told of its notable command by entry `at`."""
    if narrowed.told <= at:
        return True
    return any(message.seq > narrowed.chosen for message in narrowed.until(at))
