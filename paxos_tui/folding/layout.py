"""Lays out a part of a run in a given number of lines."""

from collections.abc import Collection
from itertools import islice, pairwise
from typing import Final

from paxos_engine.ladder.rows import Row
from paxos_tui.folding.fold import IncidentFold, RowOrFold
from paxos_tui.folding.headlines import Headlines
from paxos_tui.folding.importance import Importance
from paxos_tui.folding.notable_commands import CommandKey
from paxos_tui.folding.outline import Outline
from paxos_tui.folding.page import Page, Price
from paxos_tui.folding.priorities import PageFiller
from paxos_tui.folding.sections import Sections

MIN_ROOM: Final = 2

MAX_OPENED_LINES: Final = 100
"""The maximum number of lines that an opened `IncidentFold` shows."""


class Layout:
    """Makes the pages of an outline."""

    def __init__(self, outline: Outline, headlines: Headlines) -> None:
        self._outline = outline
        self._sections = Sections(outline, headlines)

    def fit(
        self,
        first: Row,
        following: Row,
        room: int,
        continued: Collection[CommandKey] = (),
        *,
        keeps_last_row: bool = False,
    ) -> Page:
        """Return a page of at most `room` lines for the rows from `first` up to `following`.

        Violations are included even beyond `room`. So is the last row, with `keeps_last_row`. The
        `continued` commands are drawn above the page, so the rest of their steps comes first.
        """
        page = Page(self._outline, self._sections, first, following, max(MIN_ROOM, room))
        page.add_rows(self._outline.positions(Importance.VIOLATION, page.span), Price.NOTHING)
        filler = PageFiller(page, self._outline, self._starts(first, following, page.room))
        if keeps_last_row and page.span:
            filler.show_row(page.span[-1])
        filler.continue_commands(continued)
        filler.fill()
        return page

    def fit_after_cursor(
        self, first: Row, following: Row, room: int, continued: Collection[CommandKey]
    ) -> list[RowOrFold]:
        """Return the lines for the rows after the cursor, from `first` up to `following`.

        The rest of the current section gets up to `room` lines, and all later ones share as many.
        """
        start = self._sections.first_start(first, following)
        lines: list[RowOrFold] = []
        for above, below in pairwise([first, start, following]):
            if above.seq < below.seq:
                lines += self.fit(above, below, room, continued).lines()
        return lines

    def open(self, fold: IncidentFold) -> list[RowOrFold]:
        """Return the contents of a fold: a line for each incident, or the rows of its only one."""
        starts = self._starts(fold.first, fold.following, MAX_OPENED_LINES)
        if not starts:
            return self.fit(fold.first, fold.following, MAX_OPENED_LINES).lines()
        return list(self._sentences(fold.first, fold.following, starts))

    def incident_lines(self, following: Row) -> list[IncidentFold]:
        """Return a line for each incident before a row, for the filter and the export."""
        if not self._outline.lines:
            return []
        first = self._outline.lines[0].row
        lines = self._sentences(first, following, self._starts(first, following, None))
        return [line for line in lines if line.incident_count]

    def _starts(self, first: Row, following: Row, max_count: int | None) -> list[int]:
        return list(islice(self._sections.starts_newest_first(first, following), max_count))

    def _sentences(self, first: Row, following: Row, starts: list[int]) -> list[IncidentFold]:
        rows = [first, *(self._outline.lines[at].row for at in reversed(starts)), following]
        return [self._sections.sentence(*pair) for pair in pairwise(rows)]
