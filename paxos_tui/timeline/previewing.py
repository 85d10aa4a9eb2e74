"""Shows a far moment of a recording at once, from the few thousand events before it.

Such a *preview* is a cursor in a recording that began late. Whatever the screen draws from it is
either what the exact cursor will show, or is marked as not read. The exact cursor follows in the
background, and takes over when it has reached the same event.
"""

import math
from collections.abc import Callable
from operator import methodcaller
from typing import Final, NamedTuple

from paxos_engine import Entry, TraceFile, Violation
from paxos_engine.progress import unfinished_percent
from paxos_engine.trace.recording.excerpt import (
    Bisector,
    Entrance,
    Excerpt,
    by_instance,
    by_seq,
    by_time,
    search_instance,
)
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.tracefile import readable_entries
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

LEAD_IN_BYTES: Final = 32 << 20
"""If their lines are longer than this, it reads fewer."""

WARM_UP: Final = 1 / 4
"""The first part of them, which is never shown: its rounds of messages have begun earlier."""

MIN_SKIPPED: Final = 2 / 3
"""A preview that would leave out less than this part of what it reads is not worth it."""

MAX_COUNTED_CHUNKS: Final = 512
"""Chunks of the file that a jump waits to be counted, because that finds the fault plan."""


class _Jump(NamedTuple):
    """A move that may go far.

    Args:
        label: its goal, for the user.
        move: sends a cursor there.
        bisector: makes what finds the goal in the file, if a preview can be made.
        key: what that has to find.
    """

    label: str
    move: Callable[[Cursor], None]
    bisector: Callable[[TraceFile], Bisector] | None = None
    key: float = math.inf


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
    def is_jumping(self) -> bool:
        """Whether a jump is on its way, which may end in a preview."""
        return self._steps is not None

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
        self._begin(_Jump("the end", move, by_seq))

    def go_to_event(self, seq: int) -> None:
        """Go to event `seq`."""
        move = methodcaller("go_to_event", seq)
        self._begin(_Jump(f"event {seq:,}", move, by_seq, seq))

    def go_to_time(self, seconds: float) -> None:
        """Go to the last event at or before `seconds`."""
        move = methodcaller("go_to_time", seconds)
        self._begin(_Jump(f"{seconds:g} s", move, by_time, seconds))

    def go_to_instance(self, instance: int) -> None:
        """Go to the first event that names `instance`."""
        move = methodcaller("go_to_instance", instance)
        self._begin(_Jump(f"instance {instance:,}", move, by_instance, instance))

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
        if not (self._is_preview or self.is_seeking):
            self._file.content.kept_blocks.clear()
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
        elif _played_seq(exact) != (played_seq := _played_seq(self.cursor)):
            exact.forget_played_rows()  # its rows must have each try from the same event on
            if played_seq == exact.place.entry.seq:
                exact.begin_slow_playback()
            elif played_seq is not None:
                exact.go_to_event(played_seq)
        elif exact.place.entry.seq != self.seq:
            exact.go_to_event(self.seq)
        else:
            has_stayed = self.cursor.moves == self._moves_at_arrival
            exact.view.advance(self.view.now)  # playback may be between two events
            exact.slow_playback = None
            if self.cursor.slow_playback:
                exact.begin_slow_playback(self.cursor.slow_playback)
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
        is_plain_seek = self.header.is_foreign or self._exact.is_indexed
        bisector = jump.bisector(self._file) if jump.bisector and not is_plain_seek else None
        if bisector or self._is_preview:
            if self.cursor.target is not None:
                self.cursor.cancel_seek()
            self._steps = self._approach(jump, bisector)
            self._share = 0.0
        else:
            jump.move(self._exact)

    def _approach(self, jump: _Jump, bisector: Bisector | None) -> Steps[None]:
        """Show a preview of the goal, or else the exact cursor. The old place stays until then."""
        goal = bisector.find(jump.key) if bisector else None
        if bisector and (yield from self._is_absent(jump, bisector, goal)):
            self.cursor.missed = jump.label
            return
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

    def _is_absent(self, jump: _Jump, bisector: Bisector, goal: Entry | None) -> Steps[bool]:
        """Return whether the file surely lacks a jump's target. `goal` is the nearest entry."""
        if jump.key == math.inf or (goal and bisector.key(goal) >= jump.key):
            return False
        if jump.bisector is by_time:  # a time after the last event leads to that event
            return False
        if jump.bisector is by_instance:  # instances are not named in order
            return not (yield from search_instance(self._file, int(jump.key)))
        while goal and self._count_lines():
            yield self._file.counted_share
        last = bisector.find(jump.key)  # the file may have grown
        if last is None or self._file.lines > last.seq + 1:  # as if two runs were joined
            return False
        return bisector.key(last) < jump.key

    def _find_lead_in(self, goal: Entry) -> tuple[Entrance, Entry] | None:
        """Return where a preview of `goal` begins, and its first entry; None if it has none."""
        count = min(LEAD_IN, goal.seq)
        try:
            entrance = Entrance(self._file, goal.seq - count)
            while (fitting := entrance.count_fitting(count, LEAD_IN_BYTES)) < count:
                count = min(fitting, count // 2)
                entrance = Entrance(self._file, goal.seq - count)
            first = next(readable_entries(entrance.lines()), None)
        except DamagedFile, OSError:  # the exact cursor will report it
            return None
        if first is None or first.seq <= self._exact.index.place.entry.seq + MIN_SKIPPED * count:
            return None
        return entrance, first

    def _preview(self, jump: _Jump, goal: Entry) -> Steps[bool]:
        """Make and show a preview; return False if there is none that has the jump's target."""
        if (lead_in := self._find_lead_in(goal)) is None:
            return False
        entrance, first = lead_in
        for _ in range(MAX_COUNTED_CHUNKS):
            if self._count_lines():
                yield 0.0
        last = goal if jump.key == math.inf else by_seq(self._file).find(math.inf) or goal
        excerpt = Excerpt(self._file, entrance, first, last)
        cursor = Cursor(excerpt, RecordedIndex(excerpt, is_preview=True))
        index = cursor.index
        count = max(1, goal.seq - first.seq)
        while index.place.entry.seq < first.seq + WARM_UP * count and not index.at_end:
            index.advance(CHUNK)
            yield 0.0
        start = index.place.entry.seq
        if jump.move is Cursor.follow:
            cursor.go_to_event(goal.seq)
        else:
            jump.move(cursor)
        while cursor.target is not None:
            cursor.work(CHUNK)
            yield (index.place.entry.seq - start) / count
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
            cursor.forget_played_rows()
        self.cursor = cursor
        self.player.cursor = cursor
        self.log.switch_cursor(cursor, start, keeps_selection=keeps_place)

    def _drop_jump(self) -> None:
        if self._steps:
            self._steps = None
            self._exact.cancel_seek()


def _played_seq(cursor: Cursor) -> int | None:
    """Return the event from which a cursor's rows are those of a slow playback, if any."""
    return cursor.played_from[0].entry.seq if cursor.played_from else None
