"""The folded message log: a run's outline as of one moment, with some folds opened."""

from bisect import insort_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice, pairwise
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.rows import Row
from paxos_engine.trace.view.incidents.record import IncidentRecord
from paxos_tui.folding.command_rows import CommandFinder
from paxos_tui.folding.fold import Fold, IncidentFold, RowOrFold
from paxos_tui.folding.headlines import HeadlineCache, Headlines
from paxos_tui.folding.importance import KEY_IMPORTANCES, Importance
from paxos_tui.folding.layout import Layout
from paxos_tui.folding.lines import SEQ, Line, merge, row_at, shown
from paxos_tui.folding.notable_commands import CommandKey
from paxos_tui.folding.notices import NOTICE
from paxos_tui.folding.outline import Outline
from paxos_tui.folding.priorities import MAX_MOVING_ROWS, MIN_EARLIER_LINES
from paxos_tui.folding.run_outline import RunOutline

GAP_LINES: Final = 30
"""Enough lines below the cursor to step from the lost accept of a staged gap to its no-op."""

MAX_SLOW_ROWS: Final = 64
SLOW_RATE: Final = 1.0
"""A load of up to so many instances a second can be read, so its rows also get the spare lines."""


@dataclass(frozen=True, eq=False)
class Anchor:
    """The moment for which the log is laid out. It stays while the user selects lines.

    Args:
        seq: its entry.
        outline: the lines that have begun by then.
        headlines: the incidents as they were then.
        newest: the last rows that have begun by then.
        following: the row after those, or an end marker.
        keeps_last_row: whether the user has gone to the last of them, so that it must be shown.
    """

    seq: int
    outline: Outline
    headlines: Headlines
    newest: list[Row]
    following: Row
    keeps_last_row: bool = False


class FoldedLog:
    """Computes the log's lines: the page as it looked at the anchor, and then the later rows.

    Args:
        outline: the outline of the run.
        latest: the ladder with the run's newest rows.
    """

    def __init__(self, outline: RunOutline, latest: Ladder) -> None:
        self._outline = outline
        self._latest = latest
        self.anchor = Anchor(-1, Outline(), Headlines([]), [], latest.end_marker())
        self.height = 20  # of the pane
        self.opened: list[Fold] = []  # each comes after those that it lies in
        self._first: Row | None = None  # all rows before this one are cleared
        self._headlines_at_anchor = HeadlineCache()
        self._latest_headlines = HeadlineCache()
        self._page: tuple[object, list[RowOrFold]] = (None, [])
        self._page_commands: set[CommandKey] = set()  # the typed commands that it draws
        self._lines: tuple[object, list[RowOrFold]] = (None, [])
        self._older: tuple[object, list[RowOrFold]] = (None, [])
        self._sentences: tuple[object, list[IncidentFold]] = (None, [])
        self._contents: dict[tuple[int, ...], list[RowOrFold]] = {}  # of opened incidents, by key

    def move_anchor(self, seq: int, near: Ladder, incidents: IncidentRecord) -> None:
        """Move the anchor to entry `seq`, and close all folds.

        Args:
            seq: the entry.
            near: a ladder that has the rows around it.
            incidents: the record as of that entry.
        """
        if seq == self.anchor.seq:
            return
        outline = self._outline.until(seq)
        end = row_at(near.rows, seq) + 1
        newest = [near.rows[at] for at in range(max(0, end - MAX_SLOW_ROWS), end)]
        for line in outline.lines[-MAX_MOVING_ROWS:]:
            if line.row.kind == NOTICE and newest and line.seq >= newest[0].seq:
                insort_left(newest, line.row, key=SEQ)
        headlines = self._headlines_at_anchor.read(incidents)
        self.anchor = Anchor(seq, outline, headlines, newest, _row_after(near, seq))
        self.opened.clear()
        self._contents.clear()

    def reveal_last_row(self) -> None:
        """Give the row at the anchor a line, even if it is one that would be folded."""
        if not self.anchor.keeps_last_row:
            self.anchor = replace(self.anchor, keeps_last_row=True)

    def hides(self, seq: int, near: Ladder) -> bool:
        """Return whether the row at entry `seq` has no line of its own."""
        # If the row is hidden, the anchor moves, and lines after the page were laid out in vain.
        is_on_page = seq < self.anchor.following.seq and not self.opened
        lines = self.last_page() if is_on_page else self.lines(near)
        at = row_at(lines, seq)
        if at < 0:
            return False
        return isinstance(lines[at], Fold) or _row_after(near, lines[at].seq).seq <= seq

    def clear(self, seq: int, near: Ladder) -> None:
        """Hide all rows up to entry `seq`. A `seq` of 0 shows them again."""
        self._first = _row_after(near, seq) if seq else None

    def open_fold_at(self, seq: int) -> Fold | None:
        """Return the innermost opened fold that a line belongs to, if there is one."""
        return next((fold for fold in reversed(self.opened) if fold.covers(seq)), None)

    def is_unread(self, line: RowOrFold) -> bool:
        """Return whether a line stands for rows of an opened fold that are not in memory."""
        opened = self.open_fold_at(line.seq) if isinstance(line, Fold) else None
        return opened is not None and not isinstance(opened, IncidentFold)

    def is_notable(self, line: RowOrFold) -> bool:
        """Return whether `<` and `>` stop at a line."""
        if isinstance(line, IncidentFold):
            return line.incident_count > 0
        if isinstance(line, Fold):
            return False
        return self._outline.line_of(line).importance >= Importance.EVENT

    def is_load(self, row: Row) -> bool:
        """Return whether a row has only commands of the load."""
        return self._outline.line_of(row).is_folded

    def next_key_row(self, seq: int, step: int) -> Row | None:
        """Return the nearest row with a key importance after entry `seq`, or before it."""
        outline = self._outline.whole()
        if step > 0:
            span = range(outline.position_of(seq + 1), len(outline.lines))
        else:
            span = range(outline.position_of(seq))
        found = [at for key in KEY_IMPORTANCES for at in outline.positions(key, span)]
        if not found:
            return None
        return outline.lines[min(found) if step > 0 else max(found)].shown_row

    def last_page(self) -> list[RowOrFold]:
        """Return the lines up to the anchor, with no fold opened."""
        key = (self.anchor, self.height, self._first)
        if key != self._page[0]:
            self._page = key, self._up_to_anchor()
        return self._page[1]

    def lines(self, near: Ladder) -> list[RowOrFold]:
        """Return all lines, before and after the anchor."""
        page = self.last_page()
        record = self._outline.incidents
        versions = (self._latest.version, near.version, record.version)
        key = (self._page[0], near, versions, [fold.key for fold in self.opened])
        if key != self._lines[0]:
            at_anchor = Layout(self.anchor.outline, self.anchor.headlines)
            latest = Layout(self._outline.whole(), self._latest_headlines.read(record))
            first = max(self.anchor.following, self._first or self.anchor.following, key=SEQ)
            end = self._latest.end_marker()
            has_gap = bool(self.anchor.outline.commands.staged)
            room = max(self._room, GAP_LINES) if has_gap else self._room
            later = latest.fit_after_cursor(first, end, room, self._page_commands)
            unused = {fold.key: fold for fold in self.opened}
            lines = [
                *self._with_opened(page, at_anchor, near, unused),
                *self._with_opened(later, latest, near, unused),
            ]
            self.opened[:] = [fold for fold in self.opened if fold.key not in unused]
            self._lines = key, sorted(lines, key=SEQ)
        return self._lines[1]

    def sentences(self) -> list[IncidentFold]:
        """Return a line for every incident of the run, also for those that have none on a page.

        The result is the same object for as long as the record does not change.
        """
        record = self._outline.incidents
        if record.version != self._sentences[0]:
            layout = Layout(self._outline.whole(), self._latest_headlines.read(record))
            self._sentences = record.version, layout.incident_lines(self._latest.end_marker())
        return self._sentences[1]

    def sentences_until(
        self, seq: int, near: Ladder, incidents: IncidentRecord
    ) -> list[IncidentFold]:
        """Return a line for each incident up to `seq`. The arguments are as in `move_anchor`."""
        layout = Layout(self._outline.until(seq), HeadlineCache().read(incidents))
        return layout.incident_lines(_row_after(near, seq))

    def page_top(self, lines: Sequence[RowOrFold]) -> int:
        """Return the index in `lines` of the top line of `last_page`."""
        page = self.last_page()[-self.height :]
        return row_at(lines, page[0].seq - 1) + 1 if page else 0

    def unfolded(
        self, near: Ladder, narrows: Callable[[Row], bool] = lambda row: False
    ) -> list[RowOrFold]:
        """Return every row that is in memory, and folds for the others.

        A row may hold both a typed command and the load. It is narrowed to the typed command if
        `narrows` returns True for that narrowed row.
        """
        outline = self._outline.whole().lines
        lines = [*self._evicted(outline, near), *self._latest.rows]
        evicted_until = self._latest.rows[0].seq if self._latest.dropped else 0
        for line in outline:
            if line.narrowed and narrows(line.narrowed):
                lines[row_at(lines, line.seq)] = line.narrowed
            elif line.row.kind == NOTICE and line.seq >= evicted_until:
                insort_left(lines, line.row, key=SEQ)
        return lines

    def _evicted(self, outline: list[Line], near: Ladder) -> list[RowOrFold]:
        """Return lines for the rows that the latest ladder evicted, from `outline` and `near`."""
        if not self._latest.dropped:
            return []
        end = self._latest.rows[0]
        key = (end.seq, near, near.version)
        if key != self._older[0]:
            lines = outline[: row_at(outline, end.seq - 1) + 1]
            if near is not self._latest:
                lines = merge([*lines, *_lines_between(near, 0, end.seq)])
            self._older = key, shown(lines, end)
        return self._older[1]

    @property
    def _moving_rows(self) -> int:
        anchor = self.anchor
        if anchor.newest and anchor.newest[-1].seq >= anchor.outline.unloaded_from:
            return int(anchor.keeps_last_row)  # late messages would push the command out
        is_crowded = len(anchor.headlines.incidents) >= MIN_EARLIER_LINES - 1
        rows = self.height // 4 if is_crowded else (self.height + 1) // 4
        return max(1, min(rows, MAX_MOVING_ROWS))

    @property
    def _room(self) -> int:
        return max(1, self.height - self._moving_rows)

    def _up_to_anchor(self) -> list[RowOrFold]:
        anchor = self.anchor
        if not anchor.outline.lines:
            return []
        first = self._first or anchor.outline.lines[0].row
        newest = [row for row in anchor.newest if row.seq >= first.seq]
        if not newest:
            return []
        moving = self._after_steps(newest[max(0, len(newest) - self._moving_rows) :])
        lines = self._page_before(moving, first)
        if not self._page_commands.issuperset(self._commands_in(moving)):
            while self._commands_in(moving):  # they must not be the only rows of a folded command
                moving = moving[1:]
            lines = self._page_before(moving, first)
        spare = self.height - len(lines) - len(moving)
        if moving and spare > 0 and len(slow := self._slow_load(newest)) > len(moving):
            moving = slow[-len(moving) - spare :]
            lines = self._page_before(moving, first)
        lines += moving
        assert all(a.seq <= b.seq for a, b in pairwise(lines)), "in the order of the run"
        return lines

    def _page_before(self, moving: list[Row], first: Row) -> list[RowOrFold]:
        """Return the lines from `first` up to the moving rows, and note the commands in them."""
        anchor = self.anchor
        following = moving[0] if moving else anchor.following
        keeps_last_row = anchor.keeps_last_row and not moving
        room = self._room + 1 if keeps_last_row else self._room
        layout = Layout(anchor.outline, anchor.headlines)
        page = layout.fit(first, following, room, keeps_last_row=keeps_last_row)
        self._page_commands = set(page.commands)
        return page.lines(moving)

    def _commands_in(self, moving: list[Row]) -> set[CommandKey]:
        """Return the typed commands that the newest rows are about."""
        if not moving:
            return set()
        outline = self.anchor.outline
        lines = outline.lines[outline.position_of(moving[0].seq) :]
        return {command for line in lines for command in line.commands}

    def _after_steps(self, moving: list[Row]) -> list[Row]:
        """Return the rows that follow the last step of a typed command. The page draws those."""
        outline = self.anchor.outline
        finder = CommandFinder(outline)
        commands = map(finder.find, outline.requests.keys() & self._commands_in(moving))
        last_step = max((command.last_dependent_row() for command in commands), default=None)
        return [
            row for row in moving if last_step is None or row.seq > outline.lines[last_step].seq
        ]

    def _slow_load(self, rows: list[Row]) -> list[Row]:
        """Return the rows of a load with which `rows` end, if it is slow; otherwise none."""
        last_line = self.anchor.outline.lines[-1]
        load = [row for row in rows if row.seq >= last_line.seq]
        if not (load and last_line.is_folded):
            return []
        chosen = load[-1].totals.chosen - load[0].totals.chosen
        seconds = load[-1].t - load[0].t
        # Two instances take no time: the first command, and the session that it opens.
        return load if seconds >= 1 and 0 < chosen <= SLOW_RATE * seconds + 2 else []

    def _with_opened(
        self,
        lines: Iterable[RowOrFold],
        layout: Layout,
        near: Ladder,
        unused: dict[tuple[int, ...], Fold],
    ) -> Iterator[RowOrFold]:
        """Yield the lines, with each opened fold replaced by its contents.

        `unused` has the opened folds by key. Each one that is found is removed from it.
        """
        for line in lines:
            opened = unused.pop(line.key, None) if isinstance(line, Fold) else None
            if opened is None or isinstance(line, Row):
                yield line
            elif isinstance(line, IncidentFold):
                if line.key not in self._contents:
                    self._contents[line.key] = layout.open(line)
                yield from self._with_opened(self._contents[line.key], layout, near, unused)
            else:
                end = min(opened.following, line.following, key=SEQ)  # it may have grown since
                yield from self._rows_between(line.first, end, near)
                rest = shown([Line.folded(end)], line.following)
                yield from self._with_opened([*rest, *line.omitted], layout, near, unused)

    def _rows_between(self, first: Row, following: Row, near: Ladder) -> list[RowOrFold]:
        """Return the rows of an opened fold. Those that are not in memory stay folded."""
        lines = [Line.folded(first)]
        for ladder in dict.fromkeys((self._latest, near)):
            lines += _lines_between(ladder, first.seq, following.seq)
        return shown(merge(lines), following)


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
