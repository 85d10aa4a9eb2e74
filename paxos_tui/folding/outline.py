"""The outline of a run: all its rows but those of the load, in bounded memory."""

from __future__ import annotations

from bisect import bisect_left, insort_left
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import islice, takewhile
from operator import attrgetter
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.order import MAX_OPEN_ROWS
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.trace.view.incidents.record import IncidentRecord
from paxos_tui.folding.importance import (
    INDEXED_IMPORTANCES,
    Importance,
    importance_of,
    importance_of_notable,
)
from paxos_tui.folding.lines import SEQ, Line, row_at
from paxos_tui.folding.narrowing import commands_in, narrow
from paxos_tui.folding.notable_commands import NotableCommands
from paxos_tui.folding.notices import KINDS_WITHOUT_ROWS, notice_row
from paxos_tui.folding.thinning import thin

MAX_LINES: Final = 2_000
"""The lines that an outline keeps. With more, it folds the least important quarter for good."""


@dataclass
class Outline:
    """Lines in order, with an index of the important ones, so that no query reads them all.

    Args:
        lines: the lines.
        key_positions: where in `lines` those of each of the `INDEXED_IMPORTANCES` are.
        faults_from: the entry before which faults were folded for good.
        unloaded_from: the entry since which no load has run; `NOW` while one is running.
    """

    lines: list[Line] = field(default_factory=list)
    key_positions: dict[Importance, list[int]] = field(
        default_factory=lambda: {importance: [] for importance in INDEXED_IMPORTANCES}
    )
    faults_from: int = 0
    unloaded_from: int = NOW

    def shows_network(self, row: Row) -> bool:
        """Return whether the log is about the adversary at this row: it is on, and no load runs."""
        return row.has_adversary and row.seq >= self.unloaded_from

    def extend(self, later: Iterable[Line]) -> None:
        """Append lines. A fold becomes part of a fold before it, except after a silence."""
        lines = self.lines
        for line in later:
            if line.is_folded and lines and lines[-1].is_folded and not line.ends_silence:
                continue
            if line.importance in self.key_positions:
                self.key_positions[line.importance].append(len(lines))
            lines.append(line)

    def prefix(self, count: int) -> Outline:
        """Return a copy with the first `count` lines."""
        positions = {key: self.positions(key, range(count)) for key in INDEXED_IMPORTANCES}
        return Outline(self.lines[:count], positions, self.faults_from)

    def position_of(self, seq: int) -> int:
        """Return the position of the first line that begins at or after entry `seq`."""
        return row_at(self.lines, seq - 1) + 1

    def span(self, first: Row, following: Row) -> range:
        """Return the positions of the lines from `first` up to, but not including, `following`."""
        return range(self.position_of(first.seq), self.position_of(following.seq))

    def positions(self, importance: Importance, span: range) -> list[int]:
        """Return the positions within `span` of the lines with one of the `INDEXED_IMPORTANCES`."""
        positions = self.key_positions[importance]
        return positions[bisect_left(positions, span.start) : bisect_left(positions, span.stop)]

    def excerpt(self, first: Row, following: Row, max_each: int) -> list[Line]:
        """Return a bounded selection of the lines between two rows, with the others folded.

        It has `max_each` lines from each end and of each indexed importance, and all violations.
        Under an adversary, it also has the lines around the newest typed command.
        """
        span = self.span(first, following)
        wanted = {*span[:max_each], *span[-max_each:]}
        for importance in INDEXED_IMPORTANCES:
            positions = self.positions(importance, span)
            wanted.update(
                positions if importance is Importance.VIOLATION else positions[-max_each:]
            )
        for importance in (Importance.COMMAND, Importance.CHOICE):
            for at in self.positions(importance, span)[-1:]:
                if self.shows_network(self.lines[at].row):
                    wanted.update(range(max(span.start, at - max_each), span.stop)[: 3 * max_each])
        begins_in_fold = not span or self.lines[span.start].row.totals.rows > first.totals.rows
        lines = [Line.folded(first)] if begins_in_fold else []
        for at in sorted(wanted):
            lines.append(self.lines[at])
            if at + 1 not in wanted and at + 1 in span:
                lines.append(Line.folded(self.lines[at + 1].row))
        return lines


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
        self._settled = Outline()
        self._settled_rows = 0
        self._routine_lines: dict[int, Line] = {}  # of open rows, by the row's `id`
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
        narrowed = narrow(row, self._commands) if self._commands.has_notable else None
        if narrowed is None or not _has_begun(narrowed, at):
            return Line(row, importance)
        importance = max(importance, importance_of_notable(narrowed))
        is_whole = narrowed is row or importance is Importance.VIOLATION
        commands = commands_in(narrowed, self._commands)
        return Line(row, importance, None if is_whole else narrowed, commands)

    def _open_lines(self) -> list[Line]:
        """Return the lines of the rows that may still change, oldest first."""
        rows = list(islice(reversed(self._ladder.rows), self._open_rows()))[::-1]
        # A routine row stays routine, unless a notable command or a second value joins it.
        if self._commands.has_notable or any(map(attrgetter("second"), rows)):
            return list(map(self.line_of, rows))
        lines = [self._routine_lines.get(id(row)) or self.line_of(row) for row in rows]
        routine = Importance.ROUTINE
        self._routine_lines = {id(line.row): line for line in lines if line.importance is routine}
        return lines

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
        before = self._settled
        after = Outline(faults_from=before.faults_from)
        after.extend(thin(before.lines, 3 * MAX_LINES // 4))
        faults = before.key_positions[Importance.FAULT]
        if folded_faults := len(faults) - len(after.key_positions[Importance.FAULT]):
            after.faults_from = before.lines[faults[folded_faults - 1]].seq + 1
        self._settled = after
        self._max_lines = max(MAX_LINES, 4 * len(after.lines) // 3)  # violations may not fit


def _has_begun(narrowed: Row, at: int) -> bool:
    """Return whether a narrowed row has a message about its notable command by entry `at`."""
    if narrowed.last_seq <= at:
        return True
    return any(message.seq > narrowed.chosen for message in narrowed.until(at))
