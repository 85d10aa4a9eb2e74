"""The state of the message log: its selection, filter, folds and height. A pane only paints it."""

from bisect import bisect_left, insort_left, insort_right
from collections.abc import Sequence
from itertools import islice
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.roles.events import BecamePrimary
from paxos_engine.wire.pace import Pace
from paxos_tui.folding.fold import Fold, IncidentFold, RowOrFold
from paxos_tui.folding.lines import SEQ, row_at
from paxos_tui.folding.log import FoldedLog
from paxos_tui.folding.notices import NOTICE
from paxos_tui.picture.row_search import RowSearch, fold_matches
from paxos_tui.timeline.cursor import LOOKAHEAD_ENTRIES, Cursor
from paxos_tui.timeline.event_rows import find_event_row
from paxos_tui.timeline.selection import Selection, first_moment, moment_of, stops

MAX_SCROLLED_LINES: Final = 3
"""A selection further below the page than this begins a new page."""


class TimelineLog:
    """The lines of a timeline's message log. Selecting one of them moves the timeline's cursor."""

    def __init__(self, cursor: Cursor, *, is_live: bool) -> None:
        self.filter_text = ""
        self.cleared_seq = 0  # rows up to this event are hidden
        self.startup_seq = 0  # a lesson or a preview leaves out the rows up to this event
        self.shows_elections = True
        self.pace: Pace | None = None  # of a live cluster
        self.expanded_rows: set[int] = set()  # the `seq` of each row that lists its messages
        self._cursor = cursor
        self._is_live = is_live
        self._move_ends: Sequence[int] = ()  # only a lab has moves
        index = cursor.index
        self._folded = FoldedLog(index.outline, index.ladder)
        self._height = self._folded.height
        self._search = RowSearch(len(cursor.source.header.acceptors))
        self._found_sentences: tuple[str, object, list[IncidentFold]] = ("", None, [])
        self._found_folds: dict[int, Fold] = {}  # by `id`: those among the lines of a filter
        self._selection: Selection | None = None
        self._followed_before_seek = False
        self._selection_before_seek: Selection | None = None
        self._top_seq = 0  # of the first line on the page
        self._top_layout: object = None  # the layout that `_top_seq` is for

    # --- the selection -------------------------------------------------------------------

    @property
    def selection(self) -> Selection | None:
        """The line that has sent the cursor where it is, if any."""
        selection = self._selection
        is_current = selection and selection.cursor_moves == self._cursor.moves
        return selection if is_current else None

    @property
    def selected_seq(self) -> int:
        """A `seq` that identifies the selected line; two rows may share a cursor position."""
        return self.selection.seq if self.selection else self._cursor_seq

    @property
    def seq(self) -> int:
        """The event that the log shows. The cursor may still be on its way there."""
        return self.selection.moment if self.selection else self._cursor_seq

    def selected_row(self, lines: Sequence[RowOrFold]) -> int:
        """Return the index of the selected line, or -1 before the first."""
        return row_at(lines, self.selected_seq)

    def selected_line(self) -> RowOrFold | None:
        """Return the line at the cursor, if there is one."""
        lines = self.lines()
        earlier = reversed(lines[: self.selected_row(lines) + 1])
        return next(filter(self.shows, earlier), None)

    def selected_fold(self) -> Fold | None:
        """Return the line at the cursor, if it is a fold. A filter opens none."""
        is_settled = self.selection or (self.is_folded and not self._is_seeking)
        line = self.selected_line() if is_settled and not self.filter_text else None
        return line if isinstance(line, Fold) else None

    def replace_cursor(self, cursor: Cursor, move_ends: Sequence[int]) -> None:
        """Follow a lab that has changed. `move_ends` has the last event of each of its moves."""
        self._cursor = cursor
        self._move_ends = move_ends
        self._selection = None
        self._selection_before_seek = None
        self._search = RowSearch(len(cursor.source.header.acceptors))  # a `seq` may be reused

    def switch_cursor(self, cursor: Cursor, startup_seq: int, *, keeps_selection: bool) -> None:
        """Change between a recording's exact cursor and a preview, which has a `startup_seq`."""
        selection = self.selection if keeps_selection else None
        is_cleared_in_preview = self.cleared_seq > self.startup_seq > 0
        self.replace_cursor(cursor, ())
        self.startup_seq = startup_seq
        if selection:
            self._selection = selection._replace(ladder=cursor.rows(), cursor_moves=cursor.moves)
        if not self._is_preview:
            self._move_anchor(self.seq)
            if is_cleared_in_preview:  # the folds must count from an exact row
                self._folded.clear(self.cleared_seq, self.ladder())

    @property
    def _cursor_seq(self) -> int:
        return self._cursor.place.entry.seq

    @property
    def _is_preview(self) -> bool:
        return self._cursor.view.is_preview

    @property
    def _is_scripted(self) -> bool:
        return bool(self._move_ends) or self._cursor.source.header.is_scripted

    @property
    def _is_simulated(self) -> bool:
        """Whether the run had no sockets, like a counterexample, in which every message counts."""
        return not any((self._cursor.source.header.ports or {}).values())

    @property
    def _is_seeking(self) -> bool:
        return self._cursor.target is not None

    # --- the lines -----------------------------------------------------------------------

    @property
    def is_folded(self) -> bool:
        """Whether the run has had a load, an adversary or a staged gap, and is not scripted."""
        if self._slow_ladder() or (self.pace is not None and self.pace.flight_seconds):
            return False  # in slow motion, every row can be read
        index = self._cursor.index
        has_adversary = index.outline.has_adversary and not self._is_simulated
        commands = index.milestones.commands
        is_busy = commands.has_load or has_adversary or bool(commands.staged)
        # A fold sums up the past, which a preview has not read.
        return is_busy and not (self._is_scripted or self._is_preview)

    @property
    def is_under_load(self) -> bool:
        """Whether the newest commands of a folded log are those of a load."""
        return self.is_folded and self._folded.anchor.outline.unloaded_from == NOW

    @property
    def opened(self) -> Sequence[Fold]:
        """The folds that the user has opened."""
        return self._folded.opened

    @property
    def has_all_rows(self) -> bool:
        """Whether `ladder` returns the rows of the whole run."""
        ladder = self.ladder()
        is_whole = ladder is self._cursor.index.ladder and not (ladder.dropped or self._is_preview)
        return is_whole and (self._is_live or self._cursor.is_indexed)

    def ladder(self) -> Ladder:
        """Return a ladder with the rows around the cursor. Those of a slow playback end there."""
        return self._slow_ladder() or self._usual_ladder()

    def _slow_ladder(self) -> Ladder | None:
        slow_playback = self._cursor.slow_playback
        return slow_playback.ladder if slow_playback else self._cursor.played_rows()

    def _rows_after_played(self) -> list[Row] | None:
        """Return the usual rows that continue the played ones; None if they have left memory."""
        played = None if self._cursor.slow_playback else self._cursor.played_rows()
        if played is None:
            return []
        end = played.end_marker().seq
        latest = self._cursor.index.ladder
        if latest.dropped and latest.rows[0].seq > end:
            return None
        return [row for row in latest.rows if row.seq >= end]

    def _usual_ladder(self) -> Ladder:
        """Return a ladder with the rows that the folds count."""
        if self.selection and self._is_seeking:
            return self.selection.ladder
        return self._cursor.rows()

    def shows(self, line: RowOrFold) -> bool:
        """Return whether a line matches the filter and has not been cleared."""
        if line.seq <= self.cleared_seq or line.seq <= self.startup_seq:
            return False
        if isinstance(line, Fold):
            return not self.filter_text or id(line) in self._found_folds
        if line.event is BecamePrimary and not self.shows_elections:
            return False
        return not self.filter_text or self._search.matches(line, self.filter_text)

    def lines(self) -> Sequence[RowOrFold]:
        """Return the lines from which `shows` chooses. A filter also looks into the folds."""
        if not self.is_folded:
            return self.unfolded()
        self._update_layout()
        if self.filter_text:
            return self._searched_lines()
        selection = self.selection
        near = self.ladder()
        if selection and selection.folded_row:
            return _including(self._folded.lines(near), selection.folded_row)
        is_now = self._cursor.follows or self._cursor.is_at_end
        is_at_row = not selection.is_fold if selection else not is_now
        if is_at_row and not self._is_seeking and self._folded.hides(self.selected_seq, near):
            self._move_anchor(self.selected_seq)
            self._folded.reveal_last_row()
        return self._folded.lines(near)

    def is_load(self, row: Row) -> bool:
        """Return whether a row has only commands of a load that is folded."""
        return self.is_folded and self._folded.is_load(row)

    def shown_lines(self) -> list[RowOrFold]:
        """Return the lines that are shown, before and after the cursor."""
        return list(filter(self.shows, self.lines()))

    def unfolded(self) -> Sequence[RowOrFold]:
        """Return the rows that are in memory, and under load folds for all others."""
        if not self.is_folded:
            return [*self.ladder().rows, *(self._rows_after_played() or ())]
        if self.filter_text:
            return self._folded.unfolded(self.ladder(), self.shows)
        return self._folded.unfolded(self.ladder())

    def incident_lines(self) -> list[IncidentFold]:
        """Return a line for each incident up to the cursor that is not filtered out or cleared."""
        cursor = self._cursor
        if self._is_scripted:
            return []
        ladder = self._usual_ladder()
        lines = self._folded.sentences_until(self._cursor_seq, ladder, cursor.view.incidents)
        return [
            line
            for line in lines
            if line.seq > self.cleared_seq and fold_matches(line, self.filter_text)
        ]

    def last_page(self) -> list[RowOrFold]:
        """Return the lines of a folded log that fill the pane while the cursor moves by itself."""
        self._update_layout()
        return self._folded.last_page()[-self._height :]

    def page(self) -> Sequence[RowOrFold]:
        """Return the page of a paused, folded log, scrolled only as far as the selection needs."""
        lines = self.lines()
        height = self._height
        at = self.selected_row(lines)
        layout = (self._folded.anchor, self._folded.height)
        if layout == self._top_layout and self.selection:
            top = min(row_at(lines, self._top_seq), row_at(lines, self._top_seq - 1) + 1)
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
        self.cleared_seq = self._cursor_seq
        self._folded.clear(self.cleared_seq, self._usual_ladder())

    def show_all(self) -> None:
        """Undo the filter and `clear`."""
        self.filter_text = ""
        self.cleared_seq = 0
        self._folded.clear(0, self._usual_ladder())

    def toggle_messages(self, seq: int) -> None:
        """Expand the row `seq` into its messages, or collapse it."""
        self.expanded_rows ^= {seq}

    def _searched_lines(self) -> list[RowOrFold]:
        """Return all rows, and among them the folds whose words match the filter."""
        lines = list(self.unfolded())
        self._found_folds = {id(fold): fold for fold in self._matching_folds()}
        for fold in self._found_folds.values():
            row = lines[max(0, row_at(lines, fold.seq))]
            if row.seq != fold.seq or not self.shows(row):
                # Of two lines that begin with the same entry, only the later can be selected.
                insort_right(lines, fold, key=SEQ)
            elif not (isinstance(row, Row) and row.kind == NOTICE):  # which has the same words
                insort_left(lines, fold, key=SEQ)
        return lines

    def _matching_folds(self) -> list[Fold]:
        """Return the folds that match: those of the unfiltered log, and of all other incidents."""
        query = self.filter_text
        sentences = self._folded.sentences()
        if self._found_sentences[0] != query or self._found_sentences[1] is not sentences:
            found = [fold for fold in sentences if fold_matches(fold, query)]
            self._found_sentences = query, sentences, found
        folds = [line for line in self._folded.lines(self.ladder()) if isinstance(line, Fold)]
        shown = [fold for fold in folds if fold_matches(fold, query)]
        named = {fold.seq for fold in shown if isinstance(fold, IncidentFold) and fold.incidents}
        return [*shown, *(fold for fold in self._found_sentences[2] if fold.seq not in named)]

    def _update_layout(self) -> None:
        """Let the folds follow the cursor and the pane's height, unless a line is selected."""
        if not self.selection:
            self._folded.height = self._height
        if self._folded.anchor.seq < 0 or not (self.selection or self._is_seeking):
            self._move_anchor(self.seq)

    def _move_anchor(self, seq: int) -> None:
        self._folded.move_anchor(seq, self.ladder(), self._cursor.view.incidents)

    # --- moving --------------------------------------------------------------------------

    def remember_place(self) -> None:
        """Note where the user is before a move, unless the cursor is still on its way there."""
        if not self._is_seeking:
            self._followed_before_seek = self._cursor.follows
            self._selection_before_seek = self.selection

    def restore_place(self) -> None:
        """Follow the present again after a cancelled seek, or select the same line as before it."""
        if self._followed_before_seek:
            self._cursor.follow()
        elif selection := self._selection_before_seek:
            self._selection = selection._replace(cursor_moves=self._cursor.moves)

    def step(self, step: int) -> bool:
        """Go one event forward, or back if `step` is negative; return whether there was one."""
        cursor = self._cursor
        if self.is_folded:
            self._update_layout()
        before = self._cursor_seq
        ladder = self.ladder()
        moved = cursor.step() if step > 0 else cursor.back()
        if self._is_seeking:
            self._selection = Selection(before - 1, before - 1, ladder, cursor.moves)
        elif self.is_folded and not cursor.follows:  # the lines stay where they are
            after = self._cursor_seq
            self._selection = Selection(after, after, self.ladder(), cursor.moves)
        return moved

    def reach(self, rows: int) -> int:
        """Return how much of `move(rows)` is possible without leaving a preview."""
        if not self._is_preview or (rows > 0 and self._cursor.is_indexed):
            return rows
        lines = self.lines()
        count = len(list(stops(lines, self.selected_row(lines), rows, self.shows)))
        return max(-count, min(rows, count))

    def move(self, rows: int) -> bool:
        """Move the selection down by `rows` lines, or up if negative; False at either end."""
        lines = self.lines()
        here = self.selected_row(lines)
        if leaves_present := self._cursor.follows and rows < 0:
            self._cursor.stop_following()
            here += 1  # the first step is onto the last row
        passed = list(islice(stops(lines, here, rows, self.shows), abs(rows)))
        for count, at in enumerate(passed):
            if self._folded.is_unread(lines[at]) and (count or self._is_seeking):
                if count:  # the cursor reads on from here
                    self._select(lines, passed[count - 1])
                return True
        if len(passed) < rows and self._rows_after_played() is None:
            self._cursor.forget_played_rows()  # the folds lead on
            return self.move(rows)
        if len(passed) < rows:  # past the last row
            self.go_to_now()
            return bool(passed) or not self._cursor.is_at_end
        if passed:
            self._select(lines, passed[-1])
        return bool(passed) or leaves_present

    def go_to_notable(self, step: int) -> bool:
        """Select the next or previous notable line, or match of the filter; False if none is."""
        lines = self.lines()
        key_row = None
        keys = self._cursor.index.milestones.keys
        if not self.filter_text:
            fold = self.selected_fold() if step > 0 else None
            seq = fold.seq if fold else self.selected_seq
            key_row = self._folded.next_key_row(NOW if self._cursor.follows else seq, step)
            while key_row and keys.is_midway(first_moment(key_row)):
                key_row = self._folded.next_key_row(key_row.seq, step)
        if key_row and self.shows(key_row):
            lines = _including(lines, key_row)
        here = len(lines) if self._cursor.follows else self.selected_row(lines)
        if self.filter_text and step < 0 and not self._cursor.follows:
            here = next(stops(lines, here + 1, -1, self.shows), -1)  # the line with the marker

        def is_stop(line: RowOrFold) -> bool:
            if self.filter_text:
                return self.shows(line)
            if keys.is_midway(first_moment(line)):
                return False
            return self._folded.is_notable(line) or (
                key_row is not None and line.seq == key_row.seq
            )

        at = next(stops(lines, here, step, is_stop), None)
        if at is not None:
            self._select(lines, at, folded_row=key_row if lines[at] is key_row else None)
        return at is not None

    def go_to_now(self) -> None:
        """Go to the present, or to the end of what is recorded, and close all folds."""
        self.close_folds()
        if self._cursor.source.is_growing:
            self._cursor.follow()
        else:
            self._cursor.go_to_end()

    def go_to_row(self, seq: int) -> None:
        """Select the line that begins with event `seq`."""
        for lines in (self.lines(), self.ladder().rows):  # it may be folded since it was painted
            at = row_at(lines, seq)
            if at >= 0 and lines[at].seq == seq:
                self._select(lines, at)
                return
        self._cursor.go_to_event(seq)

    def go_to_row_of_instance(self, instance: int) -> None:
        """Move from the first event of an instance to the row that proposes it, or names it."""
        cursor = self._cursor
        seq = self._cursor_seq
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
                self._move_anchor(rows[at].seq)

    def go_to_row_of_event(self) -> None:
        """Select the row of a folded log that shows the event at the cursor, if there is one."""
        cursor = self._cursor
        ladder = self.ladder()
        if self.is_folded and (found := find_event_row(ladder.rows, cursor.place.entry)):
            cursor.go_to_event(found.moment)
            self._selection = Selection(found.row.seq, found.moment, ladder, cursor.moves)

    def open_fold(self, fold: Fold) -> None:
        """Open a fold by one level. Rows that have left the memory come with the cursor."""
        if not self._folded.is_unread(fold):
            self._folded.opened.append(fold)
        self.go_to_row(fold.seq)

    def show_usual_rows(self) -> None:
        """Give up the rows of a slow playback."""
        self._cursor.forget_played_rows()

    def close_folds(self) -> None:
        """Close all folds."""
        self._folded.opened.clear()

    def close_fold(self) -> None:
        """Close the fold with the selected row, or else the last one opened."""
        folded = self._folded
        if not folded.opened:
            return
        fold = folded.open_fold_at(self.selected_seq)
        folded.opened.remove(fold or folded.opened[-1])
        if fold and self.selection:
            self._select([fold], 0)

    def _select(
        self, lines: Sequence[RowOrFold], at: int, earliest: int = 0, folded_row: Row | None = None
    ) -> None:
        line = lines[at]
        moment = moment_of(lines, at)
        if ends := self._move_ends:  # stay within the row's first move, while its messages are held
            moment = min(moment, ends[min(bisect_left(ends, line.seq), len(ends) - 1)])
        moment = max(moment, earliest)
        ladder = self.ladder()
        self._cursor.stop_following()
        self._cursor.go_to_event(moment, f"{line.t:.3f} s")
        is_fold = isinstance(line, Fold)
        self._selection = Selection(
            line.seq, moment, ladder, self._cursor.moves, is_fold, folded_row
        )


def _including(lines: Sequence[RowOrFold], row: Row) -> Sequence[RowOrFold]:
    """Return the lines with `row` in its place, unless one of them begins with it."""
    at = row_at(lines, row.seq)
    if at >= 0 and lines[at].seq == row.seq:
        return lines
    return [*lines[: at + 1], row, *lines[at + 1 :]]
