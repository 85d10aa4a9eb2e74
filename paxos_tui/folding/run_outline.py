"""Builds the outline of a run as it grows, in bounded memory."""

from bisect import insort_left
from collections import deque
from itertools import islice, takewhile
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.order import MAX_OPEN_ROWS
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.trace.view.incidents.record import IncidentRecord
from paxos_tui.folding.importance import (
    Importance,
    importance_of,
    importance_of_notable,
)
from paxos_tui.folding.lines import SEQ, Line
from paxos_tui.folding.narrowing import commands_in, narrow, requests_in
from paxos_tui.folding.notable_commands import NotableCommands
from paxos_tui.folding.notices import KINDS_WITHOUT_ROWS, notice_row
from paxos_tui.folding.outline import Outline
from paxos_tui.folding.thinning import thin

MAX_LINES: Final = 2_000
"""The lines that an outline keeps. With more, it folds the least important quarter for good."""


class RunOutline:
    """Builds the outline of a run from its ladder.

    A row is added once it can no longer change, and stays after the ladder has evicted it.

    Args:
        ladder: the run's ladder, which must have no rows yet.
        commands: says which commands belong to a load.
        incidents: the record that follows the same entries as the ladder.
    """

    def __init__(
        self, ladder: Ladder, commands: NotableCommands, incidents: IncidentRecord
    ) -> None:
        self.incidents = incidents
        self.has_adversary = False  # whether one was on at any time
        self._ladder = ladder
        self._commands = commands
        self._settled = Outline(commands)
        self._settled_rows = 0
        self._cached_lines: dict[tuple[object, ...], Line] = {}  # of open rows
        self._max_lines = MAX_LINES
        self._notices: deque[Line] = deque()  # those among the rows that are still open
        self._incidents_version = incidents.version
        self._newest_incident_id = -1

    def update(self) -> None:
        """Add the rows that can no longer change. Call this after every entry."""
        if self.incidents.version != self._incidents_version:
            self._add_notices()
        if not self.has_adversary and self._ladder.rows:
            self.has_adversary = self._ladder.rows[-1].has_adversary
        while (open_rows := self._open_rows()) > MAX_OPEN_ROWS:
            row = self._ladder.rows[-open_rows]
            while self._notices and self._notices[0].seq <= row.seq:
                self._settled.extend([self._notices.popleft()])
            self._settled.extend([self.line_of(row)])
            self._settled_rows += 1
            if len(self._settled.lines) > self._max_lines:
                self._thin()

    def whole(self) -> Outline:
        """Return the outline of the run so far."""
        open_lines = self._open_lines()
        for notice in self._notices:
            insort_left(open_lines, notice, key=SEQ)
        outline = self._settled.prefix(len(self._settled.lines))
        outline.extend(open_lines)
        outline.unloaded_from = self._commands.unloaded_from(NOW)
        return outline

    def until(self, seq: int) -> Outline:
        """Return the outline as it was at entry `seq`. A typed command may join a row later."""
        whole = self.whole()
        whole.seq = seq
        if seq + 1 >= self._ladder.end_marker().seq:
            return whole
        end = whole.position_of(seq + 1)
        start = max(0, end - MAX_OPEN_ROWS)
        outline = whole.prefix(start)
        outline.unloaded_from = self._commands.unloaded_from(seq)
        outline.extend(
            line if line.is_folded or line.row.last_seq <= seq else self.line_of(line.row, seq)
            for line in whole.lines[start:end]
        )
        return outline

    def line_of(self, row: Row, at: int = NOW) -> Line:
        """Return the line that any row of the run has in the outline, as of entry `at`."""
        importance = importance_of(row)
        is_after_load = row.has_adversary and self._commands.unloaded_from(row.seq) != NOW
        if row.seq < self._commands.load_seq or is_after_load:
            importance = max(importance, Importance.REPEAT)
        commands = self._commands
        narrowed = narrow(row, commands, commands) if commands.has_notable else None
        if narrowed is None or not _has_begun(narrowed, at):
            return Line(row, importance)
        importance = max(importance, importance_of_notable(narrowed, at))
        is_whole = narrowed is row or importance is Importance.VIOLATION
        return Line(
            row,
            importance,
            narrowed=None if is_whole else narrowed,
            commands=commands_in(narrowed, commands),
            requests=requests_in(narrowed, commands, at),
        )

    def _open_lines(self) -> list[Line]:
        """Return the lines of the rows that may still change, oldest first."""
        rows = list(islice(reversed(self._ladder.rows), self._open_rows()))[::-1]
        version = self._commands.version
        keys = [(id(row), row.last_seq, row.second, row.wrong, row.why, version) for row in rows]
        cached = self._cached_lines  # a line keeps its row alive, so no `id` is used again
        self._cached_lines = {
            key: cached.get(key) or self.line_of(row) for key, row in zip(keys, rows, strict=True)
        }
        return list(self._cached_lines.values())

    def _open_rows(self) -> int:
        return self._ladder.dropped + len(self._ladder.rows) - self._settled_rows

    def _add_notices(self) -> None:
        self._incidents_version = self.incidents.version
        new = list(takewhile(lambda it: it.id > self._newest_incident_id, reversed(self.incidents)))
        if new:
            self._newest_incident_id = new[0].id
        if without_rows := [it for it in reversed(new) if it.kind in KINDS_WITHOUT_ROWS]:
            self._notices.append(Line(notice_row(without_rows, self._ladder), Importance.FAULT))

    def _thin(self) -> None:
        self._settled = thin(self._settled, 3 * MAX_LINES // 4)
        self._max_lines = max(
            MAX_LINES, 4 * len(self._settled.lines) // 3
        )  # violations may not fit


def _has_begun(narrowed: Row, at: int) -> bool:
    """Return whether a narrowed row has a message about its notable command by entry `at`."""
    return narrowed.last_seq <= at or any(narrowed.until(at))
