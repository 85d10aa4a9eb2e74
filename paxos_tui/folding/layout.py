"""Lays out a run in a given number of lines: earlier incidents take one each, or share one."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import chain, islice, pairwise
from operator import attrgetter
from typing import Final

from paxos_engine.ladder.rows import Row
from paxos_tui.folding.detail import Detail, Rank
from paxos_tui.folding.fold import IncidentFold, RowOrFold
from paxos_tui.folding.headlines import Headlines
from paxos_tui.folding.importance import Importance
from paxos_tui.folding.lines import SEQ
from paxos_tui.folding.outline import Outline

MIN_DETAIL_LINES: Final = 4
"""Enough for a failure, the wait, the new primary and the time since."""

MIN_EARLIER_LINES: Final = 4
"""Three incidents before the newest, and one line for all older ones."""

EXCERPT_LINES: Final = 30
"""The `max_each` of `Outline.excerpt` for a page. It bounds the cost of a long incident."""

MAX_OPENED_LINES: Final = 100
"""The maximum number of lines that an opened `IncidentFold` shows."""


class Layout:
    """Divides an outline into sections, each from the start of one incident to that of the next."""

    def __init__(self, outline: Outline, headlines: Headlines) -> None:
        self._outline = outline
        self._incidents = headlines.incidents
        self._headlines = headlines

    def fit(self, first: Row, following: Row, room: int) -> list[RowOrFold]:
        """Return at most `room` lines for the rows from `first` up to `following`.

        The newest section is shown row by row, and earlier ones too if there is room. The others
        get one sentence each, or share one. Violations are included even beyond `room`.
        """
        starts = self._section_starts(first, following, room + 1)
        newest = self._detail(starts[-1], following)
        violations = self._key_rows(Importance.VIOLATION, first, starts[-1])
        room = max(2, room - len(violations))
        if len(starts) > 1 and newest.min_height() > room - _min_earlier_lines(starts, room):
            # Its sentence says more than some of its faults would.
            starts.append(self._row_after_faults(starts[-1], following))
            newest = self._detail(starts[-1], following)
        wanted = min(newest.height(Rank.STEP), max(newest.min_height(), room // 2))
        earlier_lines = max(_min_earlier_lines(starts, room), room - wanted)
        earlier_lines = max(1, min(earlier_lines, room - newest.command_height()))
        starts = _with_oldest_joined(starts, earlier_lines)

        spare = room - (len(starts) - 1) - newest.height(Rank.STEP)
        commands = self._key_rows(Importance.COMMAND, first, starts[-1], max(0, spare))
        spare -= len(commands)
        details: list[RowOrFold] = []  # of the sections before the newest that have room for them
        while spare > 0 and len(starts) > 1:
            detail = self._detail(starts[-2], starts[-1])
            if detail.min_height() > spare + 1:
                break
            lines = detail.fit(min(spare + 1, detail.height(Rank.STEP)))
            details[:0] = lines
            spare -= len(lines) - 1
            starts.pop()
        commands = [row for row in commands if row.seq < starts[-1].seq]
        earlier = [*self._sentences(starts, commands), *details]
        return [*earlier, *newest.fit(room + len(violations) - len(earlier))]

    def fit_after_cursor(self, first: Row, following: Row, room: int) -> list[RowOrFold]:
        """Return the lines for the rows after the cursor, from `first` up to `following`.

        The rest of the current section gets up to `room` lines, and all later ones share as many.
        """
        later = self._incidents_between(first, following)
        start = self._first_row_of(later[0], following) if later else following
        rest = self._detail(first, start).fit(room)
        return rest if start is following else [*rest, *self.fit(start, following, room)]

    def open(self, fold: IncidentFold) -> list[RowOrFold]:
        """Return the contents of a fold: a line for each incident, or the rows of its only one."""
        starts = self._section_starts(fold.first, fold.following, MAX_OPENED_LINES)
        rows: list[RowOrFold] = []
        if len(starts) == 1 or fold.after_calm:
            rows = self._detail(starts[-1], fold.following, MAX_OPENED_LINES).fit(MAX_OPENED_LINES)
        else:
            starts.append(fold.following)
        commands = self._key_rows(Importance.COMMAND, fold.first, starts[-1], MAX_OPENED_LINES)
        return [*self._sentences(starts, commands), *rows]

    def incident_lines(self, following: Row) -> list[IncidentFold]:
        """Return a line for each incident before a row, for the filter and the export."""
        if not self._outline.lines:
            return []
        starts = self._section_starts(self._outline.lines[0].row, following, len(self._incidents))
        lines = self._sentences([*starts, following], ())
        return [line for line in lines if isinstance(line, IncidentFold) and line.incident_count]

    def _detail(self, first: Row, following: Row, max_each: int = EXCERPT_LINES) -> Detail:
        lines = self._outline.excerpt(first, following, max_each)
        return Detail(lines, following, self._outline)

    def _sentences(self, starts: Sequence[Row], commands: Sequence[Row]) -> list[RowOrFold]:
        """Return an `IncidentFold` for each section, merged with `commands` and violations."""
        folds = [self._fold(*pair, shown=commands) for pair in pairwise(starts)]
        violations = self._key_rows(Importance.VIOLATION, starts[0], starts[-1])
        lines: list[RowOrFold] = [*commands, *violations, *folds]
        return sorted(lines, key=SEQ)

    def _fold(self, first: Row, following: Row, shown: Sequence[Row]) -> IncidentFold:
        numbers = self._incidents_between(first, following)
        count = len(numbers) if first.totals.rows else len(numbers) + self._headlines.dropped
        commands = self._outline.positions(Importance.COMMAND, self._outline.span(first, following))
        fold = IncidentFold(first, following, first, incident_count=count)
        # Those that have a row are the newest.
        fold.command_count = len(commands) - sum(fold.covers(row.seq) for row in shown)
        if fold.command_count:
            fold.command = self._outline.lines[commands[0]].shown_row.subject
        incidents = self._incidents[numbers.start : numbers.stop]
        effects = chain.from_iterable(map(attrgetter("effects"), incidents))
        fold.longest_wait = max(map(attrgetter("longest_wait"), effects), default=0.0)
        is_complete = count == len(numbers) and first.seq >= self._outline.faults_from
        later_start = next(self._starts_newest_first(first, following), None)
        if numbers and is_complete and (count == 1 or later_start is None):
            fold.incidents = incidents
            fold.overlaps = self._overlaps_previous(numbers.start)
            fold.after_calm = later_start
        return fold

    def _overlaps_previous(self, number: int) -> bool:
        if not number:
            return False
        end = self._incidents[number - 1].end
        return end is None or end > self._incidents[number].start

    def _section_starts(self, first: Row, following: Row, max_count: int) -> list[Row]:
        """Return `first`, and the first rows of up to `max_count` of the newest sections."""
        newest = list(islice(self._starts_newest_first(first, following), max_count))
        return [first, *reversed(newest)]

    def _starts_newest_first(self, first: Row, following: Row) -> Iterator[Row]:
        for number in reversed(self._incidents_between(first, following)):
            if self._incidents[number].seq < self._outline.faults_from:
                return
            row = self._first_row_of(number, following)
            if first.seq < row.seq < following.seq:
                yield row
                following = row

    def _first_row_of(self, number: int, default: Row) -> Row:
        at = self._outline.position_of(self._incidents[number].seq)
        return self._outline.lines[at].row if at < len(self._outline.lines) else default

    def _incidents_between(self, first: Row, following: Row) -> range:
        """Return the numbers of the incidents whose first line is between two rows."""
        span = self._outline.span(first, following)
        return range(self._incidents_before(span.start), self._incidents_before(span.stop))

    def _incidents_before(self, position: int) -> int:
        if not position:
            return 0
        return bisect_left(self._incidents, self._outline.lines[position - 1].seq + 1, key=SEQ)

    def _row_after_faults(self, first: Row, following: Row) -> Row:
        span = self._outline.span(first, following)
        at = max(self._outline.positions(Importance.FAULT, span), default=span.start) + 1
        return self._outline.lines[at].row if at in span else following

    def _key_rows(
        self, importance: Importance, first: Row, following: Row, max_count: int | None = None
    ) -> list[Row]:
        """Return the newest rows of an importance between two rows, newest first."""
        positions = self._outline.positions(importance, self._outline.span(first, following))
        return [self._outline.lines[at].shown_row for at in islice(reversed(positions), max_count)]


def _min_earlier_lines(starts: Sequence[Row], room: int) -> int:
    return min(len(starts) - 1, MIN_EARLIER_LINES, max(1, room - MIN_DETAIL_LINES))


def _with_oldest_joined(starts: list[Row], max_earlier: int) -> list[Row]:
    """Return `starts` with the oldest sections joined, so that `max_earlier` precede the newest."""
    return [starts[0], *starts[1:][-max_earlier:]]
