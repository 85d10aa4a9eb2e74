"""Shows a far moment of a recording at once, from the few thousand events before it.

Such a *preview* is a cursor in a recording that began late. Whatever the screen draws from it is
either what the exact cursor will show, or is marked as not read (`ClusterView.is_preview`). The
exact cursor follows in the background, and takes over when it has reached the same event.
"""

import math
from collections.abc import Callable
from operator import methodcaller
from typing import Final, NamedTuple

from paxos_engine import Entry, TraceFile, Violation
from paxos_engine.progress import unfinished_percent
from paxos_engine.trace.recording.excerpt import by_instance, by_seq, by_time, excerpt_from
from paxos_tui.timeline.cause_search import CauseSearch
from paxos_tui.timeline.cursor import LOOKAHEAD_ENTRIES, Cursor
from paxos_tui.timeline.index import RecordedIndex
from paxos_tui.timeline.rereading import Steps
from paxos_tui.timeline.timeline import RecordedTimeline
from paxos_tui.timeline.verdict import SafetyVerdict

CHUNK: Final = 50
"""Events that are read and checked between two checks for a key."""

LEAD_IN: Final = 6_000
"""Events that a preview reads before its target."""

WARM_UP: Final = 1_500
"""The first of them, which are never shown: their rounds of messages have begun earlier."""

MIN_SKIPPED: Final = 4_000
"""A preview that would leave out fewer events is not worth it."""

MAX_COUNTED_CHUNKS: Final = 512
"""Chunks of the file that a jump waits to be counted, because that finds the fault plan."""


class _Jump(NamedTuple):
    """A move that may go far.

    Args:
        label: its goal, for the user.
        move: sends a cursor there.
        find: returns an entry near the goal, if a preview can be made.
    """

    label: str
    move: Callable[[Cursor], None]
    find: Callable[[], Entry | None] = lambda: None


class PreviewingTimeline(RecordedTimeline):
    """The timeline of a file, in which a jump takes the same time however far it goes."""

    def __init__(self, file: TraceFile, title: str, search: CauseSearch | None = None) -> None:
        super().__init__(file, title, search)
        self._file = file
        self._exact = self.cursor
        self._jump = _Jump("the start", Cursor.go_home)  # the latest
        self._steps: Steps[None] | None = None  # of that jump, until it is shown
        self._share = 0.0  # of those steps
        self._previewed = self._jump  # the one that has led to the preview
        self._moves_at_arrival = 0  # of the preview's cursor

    # --- queries -------------------------------------------------------------------------

    @property
    def _is_preview(self) -> bool:
        return self.cursor is not self._exact

    @property
    def is_seeking(self) -> bool:
        """Whether a jump or the cursor is on its way."""
        return self._steps is not None or super().is_seeking

    @property
    def seek_percent(self) -> int:
        """How much of the pending jump or seek is done."""
        return unfinished_percent(self._share) if self._steps else super().seek_percent

    @property
    def indexed_count(self) -> int:
        """The number of events that are read and checked from the start."""
        return self._exact.index.place.line - 1

    @property
    def is_indexed(self) -> bool:
        """Whether all known events are."""
        return self._exact.is_indexed

    @property
    def violation(self) -> Violation | None:
        """The first violation found so far, anywhere in the run."""
        return self._exact.index.violation

    @property
    def verdict(self) -> SafetyVerdict:
        """The safety verdict for the events up to the cursor. A preview's has the progress."""
        if not self._is_preview:
            return super().verdict
        percent = unfinished_percent(self._exact.index.place.entry.seq, self.seq)
        return SafetyVerdict(f"{percent} % read", self.violation or super().verdict.violation)

    @property
    def notes(self) -> list[str]:
        """Status notes. A violation takes the place of a preview's progress on the top line."""
        if self._steps:
            return [f"going to {self._jump.label} ({self.seek_percent} %): escape cancels"]
        if self._is_preview and not self.is_seeking:
            return [self.verdict.unchecked] if self.verdict.violation else []
        return super().notes

    # --- moving --------------------------------------------------------------------------

    def halt(self) -> None:
        """Also give up a jump, which the user's next move replaces."""
        super().halt()
        self._drop_jump()

    def go_to_start(self) -> None:
        """Go to the header."""
        self._begin(_Jump("the start", Cursor.go_home))

    def go_to_violation(self) -> None:
        """Go to the first violation."""
        self._begin(_Jump("a violation", Cursor.go_to_violation))

    def go_to_now(self) -> None:
        """Go to the end of what is recorded, and close all folds."""
        self.log.close_folds()
        move = Cursor.follow if self._file.is_growing else Cursor.go_to_end
        self._begin(_Jump("the end", move, lambda: by_seq(self._file).find(math.inf)))

    def go_to_event(self, seq: int) -> None:
        """Go to event `seq`."""
        move = methodcaller("go_to_event", seq)
        self._begin(_Jump(f"event {seq:,}", move, lambda: by_seq(self._file).find(seq)))

    def go_to_time(self, seconds: float) -> None:
        """Go to the last event at or before `seconds`."""
        move = methodcaller("go_to_time", seconds)
        self._begin(_Jump(f"{seconds:g} s", move, lambda: by_time(self._file).find(seconds)))

    def go_to_instance(self, instance: int) -> None:
        """Go to the first event that names `instance`."""
        move = methodcaller("go_to_instance", instance)
        label = f"instance {instance:,}"
        self._begin(_Jump(label, move, lambda: by_instance(self._file).find(instance)))

    def finish_seek(self) -> None:
        """Complete the pending jump or seek at once."""
        while self._steps:
            self.work_once()
        super().finish_seek()

    def cancel_seek(self) -> None:
        """Give up the pending jump or seek."""
        self._drop_jump()
        super().cancel_seek()

    # --- work ----------------------------------------------------------------------------

    def work_once(self) -> bool:
        """Do a bit of a jump, of a seek, or of the reading behind a preview."""
        index = self.cursor.index
        if self._steps:
            try:
                self._share = next(self._steps)
            except StopIteration:
                self._steps = None
        elif not self._is_preview or self.is_seeking:
            return super().work_once()
        elif index.place.line < self.place.line + LOOKAHEAD_ENTRIES and not index.at_end:
            index.advance(CHUNK)  # for the rows after the cursor
        elif not self._count_lines():
            self._catch_up()
        return True

    def _catch_up(self) -> None:
        """Bring the exact cursor nearer to the preview, or show it if it is there."""
        exact = self._exact
        if exact.target is not None:
            exact.work(CHUNK)
        elif exact.missed:  # damage has stopped it, so the jump ends as it would have without
            self._show(exact)
            self._previewed.move(exact)
        elif exact.place.entry.seq != self.seq:
            exact.go_to_event(self.seq)
        else:
            has_stayed = self.cursor.moves == self._moves_at_arrival
            exact.view.advance(self.view.now)  # playback may be between two events
            self._show(exact, keeps_place=True)
            if has_stayed and self._previewed.move is Cursor.follow:
                exact.follow()

    def _count_lines(self) -> bool:
        """Count a chunk of the file; return whether there was one."""
        has_more = self._file.look()
        if has_more:
            self._exact.index.resume()
        return has_more

    def _begin(self, jump: _Jump) -> None:
        """Begin a jump. Without a preview, it is an ordinary seek."""
        self._drop_jump()
        self._jump = jump
        goal = None
        if not (self.header.is_foreign or self._exact.is_indexed):
            goal = jump.find()
        if goal and goal.seq < self._exact.index.place.entry.seq + LEAD_IN + MIN_SKIPPED:
            goal = None
        if goal or self._is_preview:
            if self.cursor.target is not None:
                self.cursor.cancel_seek()
            self._steps = self._approach(jump, goal)
            self._share = 0.0
        else:
            jump.move(self._exact)

    def _approach(self, jump: _Jump, goal: Entry | None) -> Steps[None]:
        """Show a preview near `goal`, or else the exact cursor. The old place stays until then."""
        if goal and (yield from self._preview(jump, goal)):
            return
        exact = self._exact
        jump.move(exact)
        while self._is_preview and exact.target is not None:
            exact.work(CHUNK)
            yield exact.seek_share
        if self._is_preview and exact.missed:
            self.cursor.missed = exact.missed
            exact.cancel_seek()
        elif self._is_preview:
            self._show(exact)

    def _preview(self, jump: _Jump, goal: Entry) -> Steps[bool]:
        """Make and show a preview; return False if there is none that has the jump's target."""
        for _ in range(MAX_COUNTED_CHUNKS):
            if self._count_lines():
                yield 0.0
        excerpt = excerpt_from(self._file, goal.seq - LEAD_IN)
        if excerpt is None:
            return False
        cursor = Cursor(excerpt, RecordedIndex(excerpt))
        index = cursor.index
        while index.place.entry.seq < excerpt.first_seq + WARM_UP and not index.at_end:
            index.advance(CHUNK)
            yield 0.0
        start = index.place.entry.seq
        if jump.move is Cursor.follow:
            cursor.go_to_event(goal.seq)
        else:
            jump.move(cursor)
        while cursor.target is not None:
            cursor.work(CHUNK)
            yield (index.place.entry.seq - start) / LEAD_IN
        if cursor.missed or cursor.place.entry.seq <= start:
            return False
        self._exact.cancel_seek()
        self._exact.stop_following()
        self._previewed = jump
        self._moves_at_arrival = cursor.moves
        self._show(cursor, start)
        return True

    def _show(self, cursor: Cursor, start: int = 0, *, keeps_place: bool = False) -> None:
        if not keeps_place:
            super().halt()
        self.cursor = cursor
        self.player.cursor = cursor
        self.log.switch_cursor(cursor, start, keeps_selection=keeps_place)

    def _drop_jump(self) -> None:
        if self._steps:
            self._steps = None
            self._exact.cancel_seek()
