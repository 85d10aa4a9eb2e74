"""The state of the message log: its selection, filter, folds and height. A pane only paints it."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice
from typing import TYPE_CHECKING, Final

from paxos_engine import Ladder
from paxos_engine.roles.events import BecamePrimary
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.folding.lines import row_at
from paxos_tui.folding.log import FoldedLog
from paxos_tui.picture.row_search import RowSearch
from paxos_tui.timeline.cursor import LOOKAHEAD_ENTRIES
from paxos_tui.timeline.selection import Selection, moment_of, stops

if TYPE_CHECKING:
    from paxos_tui.timeline.timeline import Timeline

MAX_SCROLLED_LINES: Final = 3
"""A selection further below the page than this begins a new page."""


class TimelineLog:
    """The lines of a timeline's message log. Selecting one of them moves the timeline's cursor."""

    def __init__(self, timeline: Timeline) -> None:
        self.filter_text = ""
        self.cleared_seq = 0  # rows up to this event are hidden
        self.startup_seq = 0  # a lesson leaves out the rows up to this event
        self.shows_elections = True
        self.expanded_rows: set[int] = set()  # the `seq` of each row that lists its messages
        self._timeline = timeline
        index = timeline.cursor.index
        self._folded = FoldedLog(index.outline, index.ladder)
        self._height = self._folded.height
        self._search = RowSearch()
        self._selection: Selection | None = None
        self._top_seq = 0  # of the first line on the page
        self._top_layout: object = None  # the layout that `_top_seq` is for

    # --- the selection -------------------------------------------------------------------

    @property
    def selection(self) -> Selection | None:
        """The line that has sent the cursor where it is, if any."""
        selection = self._selection
        is_current = selection and selection.cursor_moves == self._timeline.cursor.moves
        return selection if is_current else None

    @property
    def selected_seq(self) -> int:
        """A `seq` that identifies the selected line; two rows may share a cursor position."""
        return self.selection.seq if self.selection else self._timeline.seq

    @property
    def seq(self) -> int:
        """The event that the log shows. The cursor may still be on its way there."""
        return self.selection.moment if self.selection else self._timeline.seq

    def selected_row(self, lines: Sequence[RowOrFold]) -> int:
        """Return the index of the selected line, or -1 before the first."""
        return row_at(lines, self.selected_seq)

    def selected_line(self) -> RowOrFold | None:
        """Return the line at the cursor, if there is one."""
        lines = self.lines()
        earlier = reversed(lines[: self.selected_row(lines) + 1])
        return next(filter(self.shows, earlier), None)

    def selected_fold(self) -> Fold | None:
        """Return the line that the user has selected, if it is a fold."""
        line = self.selected_line() if self.selection else None
        return line if isinstance(line, Fold) else None

    def deselect(self) -> None:
        """Forget the selection, because the timeline has a new cursor."""
        self._selection = None

    # --- the lines -----------------------------------------------------------------------

    @property
    def is_folded(self) -> bool:
        """Whether a load is folded. In a lab and a scenario, it never is."""
        timeline = self._timeline
        is_scripted = timeline.takes_moves or timeline.header.is_scripted
        return timeline.notable_commands.has_load and not is_scripted

    @property
    def opened(self) -> Sequence[Fold]:
        """The folds that the user has opened."""
        return self._folded.opened

    @property
    def has_all_rows(self) -> bool:
        """Whether `ladder` returns the rows of the whole run."""
        timeline = self._timeline
        ladder = self.ladder()
        is_whole = ladder is timeline.latest_ladder and not ladder.dropped
        return is_whole and (timeline.is_live or timeline.is_indexed)

    def ladder(self) -> Ladder:
        """Return a ladder with the rows before and after the cursor."""
        if self.selection and self._timeline.is_seeking:
            return self.selection.ladder
        return self._timeline.cursor.rows()

    def shows(self, line: RowOrFold) -> bool:
        """Return whether a line matches the filter and has not been cleared."""
        if line.seq <= self.cleared_seq or line.seq <= self.startup_seq:
            return False
        if isinstance(line, Fold):
            return not self.filter_text
        if line.event is BecamePrimary and not self.shows_elections:
            return False
        return not self.filter_text or self._search.matches(line, self.filter_text)

    def lines(self) -> Sequence[RowOrFold]:
        """Return the lines from which `shows` chooses. A filter also looks into the folds."""
        if self.filter_text or not self.is_folded:
            return self.unfolded()
        self._update_layout()
        if self.selection and not (self.selection.is_fold or self._timeline.is_seeking):
            self._folded.reveal(self.selection.seq, self.ladder())
        return self._folded.lines(self.ladder())

    def shown_lines(self) -> list[RowOrFold]:
        """Return the lines that are shown, before and after the cursor."""
        return list(filter(self.shows, self.lines()))

    def unfolded(self) -> Sequence[RowOrFold]:
        """Return the rows that are in memory, and under load folds for all others."""
        if not self.is_folded:
            return list(self.ladder().rows)
        if self.filter_text:
            return self._folded.unfolded(self.ladder(), self.shows)
        return self._folded.unfolded(self.ladder())

    def last_page(self) -> list[RowOrFold]:
        """Return the lines of a folded log that fill the pane while the cursor moves by itself."""
        self._update_layout()
        return self._folded.last_page(self.ladder())[-self._height :]

    def page(self) -> Sequence[RowOrFold]:
        """Return the page of a paused, folded log, scrolled only as far as the selection needs."""
        lines = self.lines()
        height = self._height
        at = self.selected_row(lines)
        layout = (self._folded.anchor, self._folded.height)
        if layout == self._top_layout and self.selection:
            top = row_at(lines, self._top_seq)
        else:
            top = self._folded.page_top(lines)
        if at >= top + height + MAX_SCROLLED_LINES:
            top = at  # what follows from a line matters more than what is above it
        top = max(0, at - height + 1, min(top, at, len(lines) - height))
        self._top_layout = layout
        self._top_seq = lines[top].seq if lines else 0
        return lines[top : top + height]

    def resize(self, height: int, *, keeps_lines: bool = False) -> None:
        """Set the pane's height. With `keeps_lines`, nothing is folded anew under a selection."""
        self._height = height
        if not keeps_lines:
            self._folded.height = height

    def clear(self) -> None:
        """Hide all rows up to the cursor."""
        self.cleared_seq = self._timeline.seq
        self._folded.clear(self.cleared_seq, self.ladder())

    def show_all(self) -> None:
        """Undo the filter and `clear`."""
        self.filter_text = ""
        self.cleared_seq = 0
        self._folded.clear(0, self.ladder())

    def toggle_messages(self, seq: int) -> None:
        """Expand the row `seq` into its messages, or collapse it."""
        self.expanded_rows ^= {seq}

    def _update_layout(self) -> None:
        """Let the folds follow the cursor and the pane's height, unless a line is selected."""
        if not self.selection:
            self._folded.height = self._height
        if self._folded.anchor.seq < 0 or not (self.selection or self._timeline.is_seeking):
            self._folded.move_anchor(self.seq, self.ladder())

    # --- moving --------------------------------------------------------------------------

    def step(self, step: int) -> bool:
        """Go one event forward, or back if `step` is negative; return whether there was one."""
        timeline = self._timeline
        cursor = timeline.cursor
        if self.is_folded:
            self._update_layout()
        before = timeline.seq
        ladder = self.ladder()
        moved = cursor.step() if step > 0 else cursor.back()
        if timeline.is_seeking:
            self._selection = Selection(before - 1, before - 1, ladder, cursor.moves)
        elif self.is_folded and not cursor.follows:  # the lines stay where they are
            self._selection = Selection(timeline.seq, timeline.seq, self.ladder(), cursor.moves)
        return moved

    def move(self, rows: int) -> bool:
        """Move the selection down by `rows` lines, or up if negative; False at either end."""
        timeline = self._timeline
        lines = self.lines()
        here = self.selected_row(lines)
        if leaves_present := timeline.follows and rows < 0:
            timeline.stop_following()
            here += 1  # the first step is onto the last row
        passed = list(islice(stops(lines, here, rows, self.shows), abs(rows)))
        for count, at in enumerate(passed):
            if self._folded.is_unread(lines[at]) and (count or timeline.is_seeking):
                if count:  # the cursor reads on from here
                    self._select(lines, passed[count - 1])
                return True
        if len(passed) < rows:  # past the last row
            timeline.go_to_now()
            return bool(passed) or not timeline.is_at_end
        if passed:
            self._select(lines, passed[-1])
        return bool(passed) or leaves_present

    def go_to_notable(self, step: int) -> None:
        """Select the next notable line, or the previous one. Under a filter, each match is one."""
        timeline = self._timeline
        lines = self.lines()
        here = len(lines) if timeline.follows else self.selected_row(lines)
        if self.filter_text and step < 0 and not timeline.follows:
            here = next(stops(lines, here + 1, -1, self.shows), -1)  # the line with the marker
        is_stop = self.shows if self.filter_text else self._folded.is_notable
        at = next(stops(lines, here, step, is_stop), None)
        if at is not None:
            self._select(lines, at)
        elif step < 0:
            timeline.go_to_start()
        elif timeline.is_live or timeline.is_indexed:
            timeline.go_to_now()
        else:  # the run has not been read that far
            timeline.cursor.go_to_milestone(step)

    def go_to_row(self, seq: int) -> None:
        """Select the line that begins with event `seq`."""
        for lines in (self.lines(), self.ladder().rows):  # it may be folded since it was painted
            at = row_at(lines, seq)
            if at >= 0 and lines[at].seq == seq:
                self._select(lines, at)
                return
        self._timeline.go_to_event(seq)

    def go_to_row_of_instance(self, instance: int) -> None:
        """Move from the first event of an instance to the row that proposes it, or names it."""
        cursor = self._timeline.cursor
        seq = self._timeline.seq
        cursor.index.advance(LOOKAHEAD_ENTRIES)
        rows = list(cursor.rows().rows)
        found = [
            at
            for at, row in enumerate(rows)
            if any(low <= instance <= high for low, high in row.instances) and row.end >= seq
        ]
        if found:
            at = next((at for at in found if rows[at].what == "accept"), found[0])
            self._select(rows, at, earliest=seq)
            if self.is_folded:  # this is a jump, although it selects a row
                self._folded.move_anchor(rows[at].seq, self.ladder())

    def open_fold(self, fold: Fold) -> None:
        """Show the rows of a fold. Those that have left the memory come with the cursor."""
        if not self._folded.is_unread(fold):
            self._folded.opened.append(fold)
        self.go_to_row(fold.seq)

    def close_fold(self) -> None:
        """Close the fold with the selected row, or else the last one opened."""
        folded = self._folded
        if not folded.opened:
            return
        fold = folded.open_fold_at(self.selected_seq)
        folded.opened.remove(fold or folded.opened[-1])
        if fold and self.selection:
            self._select([fold], 0)

    def close_all_folds(self) -> None:
        """Close every fold that the user has opened."""
        self._folded.opened.clear()

    def _select(self, lines: Sequence[RowOrFold], at: int, earliest: int = 0) -> None:
        timeline = self._timeline
        line = lines[at]
        moment = min(moment_of(lines, at), timeline.end_of_move(line.seq))
        moment = max(moment, earliest)
        ladder = self.ladder()
        timeline.stop_following()
        timeline.cursor.go_to_event(moment, f"{line.t:.3f} s")
        is_fold = isinstance(line, Fold)
        self._selection = Selection(line.seq, moment, ladder, timeline.cursor.moves, is_fold)
