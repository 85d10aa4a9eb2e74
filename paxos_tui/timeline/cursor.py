"""A cursor that reconstructs the cluster's state at any event of a run.

The cursor depends on neither the UI nor a clock. It never moves past the index, so the safety
verdict is known for every position.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from operator import itemgetter
from typing import Final

from paxos_engine import ClusterView, Entry, Ladder, Place
from paxos_engine.journal.checkpoints import Checkpoints
from paxos_tui.timeline.index import ROWS_KEPT, TraceIndex, ViewCheckpoint
from paxos_tui.timeline.slow_playback import SlowPlayback
from paxos_tui.timeline.sources import Source, SourceReader

CACHED_ENTRIES: Final = 4_096
"""Number of entries cached around the cursor."""

NEAR_SPACING: Final = 512
"""Entries between checkpoints next to the cursor. The gaps double with the distance from it."""

MAX_NEAR_CHECKPOINTS: Final = 8

SEARCH_ENTRIES: Final = 512
"""Entries read at a time in search of an event or a time, so that the screen goes on."""

LOOKAHEAD_ENTRIES: Final = 1_000
"""Entries read after the cursor to build the upcoming ladder rows."""

MIN_ROWS_ABOVE: Final = 100
"""Ladder rows that must be available above the cursor, if the run has that many."""

MAX_STEP_ENTRIES: Final = 2_048
"""Entries that a step back applies at once. If it needs more, it goes on as a seek."""

MAX_PLAYED_ENTRIES: Final = 10_000
"""Entries after which a slow playback keeps its rows anew, so that few have to be read again."""

INDEXING_SHARE: Final = 0.95
"""The part of a seek's progress that stands for indexing, if it needs any."""

SEARCHING: Final = -1
"""In place of a line: the target is indexed, but its line is not found yet."""


class EntryCache:
    """Caches the entries around the cursor, so that stepping does not reread the source.

    Args:
        source: the run.
    """

    def __init__(self, source: Source) -> None:
        self._source = source
        self._reader: SourceReader | None = None
        self._begin = source.start  # the position before the first cached entry
        self._positions: list[Place] = []
        self._lines: list[int] = []

    def after(self, position: Place) -> Place | None:
        """Return the position after `position`, or None at the end of the source."""
        at = bisect_right(self._lines, position.line)
        if position.line != (self._lines[at - 1] if at else self._begin.line):
            self._begin = position
            at = 0
            self._positions = []
            self._lines = []
            self._reader = None
        if at < len(self._lines):
            return self._positions[at]
        return self._read(self._positions[-1] if self._positions else self._begin)

    def line_of(self, seq: int) -> int | None:
        """Return the line of the last entry numbered at most `seq`, or None if not cached."""
        at = bisect_right(self._positions, seq, key=lambda position: position.entry.seq)
        return self._lines[at - 1] if 0 < at < len(self._lines) else None

    def _read(self, last: Place) -> Place | None:
        if self._reader is None:
            self._reader = self._source.read(last)
        entry = next(self._reader, None)
        if entry is None:
            self._reader = None
            return None
        position = Place(self._reader.line, entry)
        self._positions.append(position)
        self._lines.append(position.line)
        if len(self._positions) > 2 * CACHED_ENTRIES:
            self._begin = self._positions[CACHED_ENTRIES - 1]
            del self._positions[:CACHED_ENTRIES], self._lines[:CACHED_ENTRIES]
        return position


@dataclass(frozen=True, slots=True)
class SeekTarget:
    """The destination of a seek.

    Args:
        label: a description for the user.
        find: returns the target line, `SEARCHING`, None if more indexing is needed, or 0 if there
            is none.
        noun: the description without an article, to say that there is none.
        share: returns how much of the way from the start is indexed, if that can be told.
    """

    label: str
    find: Callable[[], int | None]
    noun: str
    share: Callable[[], float] | None = None


class Cursor:
    """A position in a run, either fixed or following the newest event.

    Args:
        source: the run's entries.
        index: the index of `source`.
        follows: whether to start at the newest event instead of the header.
    """

    def __init__(self, source: Source, index: TraceIndex, *, follows: bool = False) -> None:
        self.source = source
        self.index = index
        self.follows = follows
        self.target: SeekTarget | None = None
        self.moves = 0  # how often it was told to move
        self.missed = ""  # the label of a seek target that was not found
        self.slow_playback: SlowPlayback | None = None  # any other move ends it
        self.played_from: tuple[Place, Ladder] | None = None  # see `played_rows`
        self._played: tuple[Place, Ladder] | None = None  # those rows, and their end
        self._place: Place
        self._view: ClusterView
        self._ladder: Ladder
        self._ladder_place: Place  # at or after `_place`
        self._shares_ladder: bool  # with a checkpoint, so it is copied before it changes
        self._near_line: int  # of the last checkpoint that was restored or saved
        self._restore(next(iter(index.checkpoints))[1])
        assert self._place.line == source.start.line, "the first checkpoint is at the header"
        self._cache = EntryCache(source)
        self._near: Checkpoints[ViewCheckpoint] = Checkpoints()
        self._recent: Checkpoints[ViewCheckpoint] = Checkpoints()  # see `stop_following`
        self._ahead: tuple[Place, Ladder] | None = None  # the lookahead's end and its rows
        self._target_line: int | None = None  # None until the target is resolved
        self._origin: ViewCheckpoint | None = None  # what an unfinished seek has left behind
        self.seek_share = 0.0  # how much of the pending seek is done

    # --- queries -------------------------------------------------------------------------

    @property
    def place(self) -> Place:
        """The last entry applied at the cursor, with its line number."""
        return self.index.place if self.follows else self._place

    @property
    def view(self) -> ClusterView:
        """The cluster at the cursor."""
        return self.index.view if self.follows else self._view

    @property
    def position(self) -> int:
        """The number of events up to the cursor, excluding the header."""
        return self.place.line - 1

    @property
    def count(self) -> int:
        """The number of events known so far; in a damaged trace, those before the damage."""
        indexed = self.index.place.line
        return (indexed if self.damage else max(indexed, self.source.lines)) - 1

    @property
    def damage(self) -> str:
        """The error that stopped reading; empty if none, or if the trace is still growing."""
        found = self.index.damage
        return str(found) if found and self.index.at_end and not self.source.is_growing else ""

    @property
    def is_indexed(self) -> bool:
        """Whether the index has reached the end of the source."""
        return self.index.at_end

    @property
    def is_at_end(self) -> bool:
        """Whether the cursor is at the last known entry."""
        return self.index.at_end and self.place.line >= self.index.place.line

    def peek(self) -> Place | None:
        """Return the position after the cursor; None at the end, or if the index waits there."""
        while self.index.place.line <= self.place.line and not self.index.at_end:
            if self.index.waits_for:
                return None
            self.index.advance(1)
        return self._cache.after(self.place) if self.index.place.line > self.place.line else None

    def rows(self) -> Ladder:
        """Return a ladder with the rows before and after the cursor."""
        newest = self.index.ladder
        seq = self.place.entry.seq
        if self.follows or _covers(newest, seq):
            self._ahead = None
            return newest
        if self._ahead is None or not (
            _covers(self._ahead[1], seq) and self.place.line <= self._ahead[0].line
        ):
            self._ahead = self._ladder_place, self._ladder.copy()
        self._ahead = self._read_rows(*self._ahead, self.place.line + LOOKAHEAD_ENTRIES)
        return self._ahead[1]

    def played_rows(self) -> Ladder | None:
        """Return the rows as the last slow playback has shown them, and would go on to.

        They have each try, so they differ from `rows`. None once the cursor is far from them.
        """
        if self.played_from is None:
            return None
        start, first_rows = self.played_from
        self._played = self._played or (start, first_rows.copy())
        end, ladder = self._played
        if self.target is not None:  # the cursor is anywhere on its way
            return ladder
        line, entry = self.place
        if line > end.line + 2 * MAX_PLAYED_ENTRIES or not _covers(ladder, entry.seq):
            self.forget_played_rows()
            return None
        self._played = self._read_rows(end, ladder, line + LOOKAHEAD_ENTRIES)
        return ladder

    # --- immediate moves -----------------------------------------------------------------

    def follow(self) -> None:
        """Move to the newest event and keep following new ones."""
        self._clear_target()
        self.forget_played_rows()
        self.follows = True
        self._near = Checkpoints()
        self._recent = Checkpoints()

    def stop_following(self) -> None:
        """Fix the cursor at the current event while the run continues.

        The cursor takes the index's state, and keeps what makes the next steps back quick: the
        recent views, which all share the present ladder.
        """
        if not self.follows:
            return
        index = self.index
        ladder = self.index.ladder.copy()
        for place, view in index.recent_views:
            if _covers(ladder, place.entry.seq):
                self._recent.add(place.line, ViewCheckpoint(place, view, ladder, index.place))
        self._place = index.place
        self._ladder_place = self._place
        self._view = index.copy_view()
        self._ladder = ladder
        self._shares_ladder = True
        self._near_line = index.place.line
        self.follows = False

    def step(self) -> bool:
        """Go one event forward; return whether there was one."""
        self._clear_target()
        if self.follows:
            return False
        following = self.peek()
        if following is not None:
            self._advance(following.line)
        return following is not None

    def play_step(self) -> None:
        """Go one event forward as a part of the playback."""
        slow_playback = self.slow_playback
        if self.step() and slow_playback is not None:
            for entry in self.index.entries_at(self._place):
                slow_playback.apply(entry)
            assert self.played_from is not None, "every slow playback has one"
            is_far = self._place.line > self.played_from[0].line + MAX_PLAYED_ENTRIES
            if is_far and not slow_playback.flights:  # which may have losses yet to show
                self._keep_played_rows(slow_playback.ladder)
        self.slow_playback = slow_playback

    def begin_slow_playback(self, shown: SlowPlayback | None = None) -> None:
        """Set `slow_playback`. If the rows are ahead of the cursor, seek here anew instead.

        `shown` is that of another cursor with the same played rows, whose arrows go on.
        """
        line = self._place.line
        if self.played_from and self.played_from[0].line <= line:
            start, first_rows = self.played_from
            _, ladder = self._read_rows(start, first_rows.copy(), line)
            self.slow_playback = SlowPlayback(ladder, self._view.now)
            if shown is not None:
                self.slow_playback.take_over(shown)
            return
        if self._ladder_place.line == line:
            self.slow_playback = SlowPlayback(self._ladder.copy(), self._view.now)
            self._keep_played_rows(self.slow_playback.ladder)
            return
        self._near = Checkpoints()
        self._recent = Checkpoints()
        found = self.index.checkpoints.before(line)
        assert found is not None, "the first checkpoint is at the header"
        _, checkpoint = found
        self._set_target("the start of the playback", lambda: line)
        self._origin = ViewCheckpoint(self._place, self._view, self._ladder, self._ladder_place)
        self._restore(checkpoint)

    def forget_played_rows(self) -> None:
        """End the slow playback, and return to the usual rows."""
        self.slow_playback = None
        self.played_from = None
        self._played = None

    def back(self) -> bool:
        """Go one event back, or begin a seek there; return whether there was one."""
        self._clear_target()
        line = self.place.line - 1
        if line < self.source.start.line:
            return False
        self.target = SeekTarget("the previous event", lambda: line, "previous event")
        self._seek_step(self.target, MAX_STEP_ENTRIES)
        return True

    # --- incremental seeks ---------------------------------------------------------------

    def work(self, max_entries: int) -> bool:
        """Process up to `max_entries` entries; return whether there was any work.

        A pending seek has priority over counting the lines of the source, and that over indexing.
        """
        if self._needs_count(max_entries) and self.source.look():
            self.index.resume()
            return True
        if self.target is not None:
            self._seek_step(self.target, max_entries)
            return True
        if not self.index.at_end:
            self.index.advance(max_entries)
            return True
        return False

    def finish_seek(self) -> bool:
        """Complete the pending seek synchronously; return whether the target exists."""
        while self.target is not None:
            self.work(NEAR_SPACING)
        return not self.missed

    def cancel_seek(self) -> None:
        """Give up the pending seek, and return to where the cursor last stood still."""
        if self._origin is not None:
            self._restore(self._origin)
        self._clear_target()

    def go_home(self) -> None:
        """Go to the header."""
        self._set_target("the start", lambda: self.source.start.line)

    def go_to_end(self) -> None:
        """Go to the last event that is written."""
        self._set_target("the end", self._end)

    def go_to_event(self, seq: int, label: str = "") -> None:
        """Go to event `seq`, or to the preceding event if that one is missing."""
        search = self._search(lambda entry: entry.seq, seq, 0)

        def find() -> int | None:
            return self._cache.line_of(seq) or self.index.line_of(seq) or next(search)

        name = label or f"event {seq:,}"
        self._set_target(name, find, share=lambda: self.index.place.entry.seq / (seq or 1))

    def go_to_time(self, seconds: float) -> None:
        """Go to the last event at or before `seconds` since the start of the run."""
        search = self._search(lambda entry: entry.t, seconds, None)
        self._set_target(
            f"{seconds:g} s",
            lambda: next(search),
            share=lambda: self.index.place.entry.t / (seconds or 1),
        )

    def go_to_instance(self, instance: int) -> None:
        """Go to the first event that names an instance."""
        name = f"instance {instance:,}"
        self._set_target(
            name,
            lambda: self.index.first_line_of.get(instance) or self._end(0),
            share=lambda: self.index.view.chosen_count / (instance or 1),
        )

    def go_to_violation(self, rule: str = "") -> None:
        """Go to the first violation of `rule`, or of any invariant if `rule` is empty."""
        self._set_target(
            "a violation", lambda: self._violation_line(rule) or self._end(0), "violation"
        )

    def go_to_milestone(self, step: int) -> None:
        """Go to the next or previous milestone: a notable event, not one of the load."""
        start = self.source.start.line
        end = self._end
        milestones = self.index.milestones.lines
        if step < 0:
            at = bisect_left(milestones, self.place.line)
            line = milestones[at - 1] if at else start
            self._set_target("the previous notable event", lambda: line)
            return
        here = self.place.line

        def following() -> int | None:
            at = bisect_right(milestones, here)
            return milestones[at] if at < len(milestones) else end()

        self._set_target("the next notable event", following)

    # --- internals -----------------------------------------------------------------------

    def _keep_played_rows(self, ladder: Ladder) -> None:
        self.played_from = self._place, ladder.copy()
        self._played = None

    def _read_rows(self, position: Place, ladder: Ladder, line: int) -> tuple[Place, Ladder]:
        """Apply the entries after `position` to `ladder`, up to `line`; return how far it got."""
        while position.line < min(line, self.index.place.line):
            following = self._cache.after(position)
            if following is None or following.line > self.index.place.line:
                break
            position = following
            ladder.apply_all(self.index.entries_at(position))
        return position, ladder

    def _set_target(
        self,
        label: str,
        find: Callable[[], int | None],
        noun: str = "",
        share: Callable[[], float] | None = None,
    ) -> None:
        origin = self._origin  # one seek may replace another
        self._clear_target()
        self._origin = origin
        self.target = SeekTarget(label, find, noun or label, share)

    def _clear_target(self) -> None:
        self.moves += 1
        self.slow_playback = None
        self.target = None
        self._target_line = None
        self._origin = None
        self.seek_share = 0.0
        self.missed = ""

    def _needs_count(self, max_entries: int) -> bool:
        """Return whether to count more lines before the next `max_entries` are processed."""
        line = self.index.place.line
        if self.target is None or self.source.lines <= line + max_entries:
            return True  # counting also finds the places from which the source can be read
        if self.index.waits_for:
            return True  # for the share of that work
        return self.index.at_end

    def _seek_step(self, target: SeekTarget, max_entries: int) -> None:
        if self._target_line is None:
            line = target.find()
            if line == SEARCHING:
                return
            if line is None:
                self._index_towards(target, max_entries)
                return
            if line == 0:
                self.cancel_seek()
                self.missed = target.noun
                return
            self._target_line = line
            self._set_out(line, max_entries)
        remaining = self._target_line - self._place.line
        for _ in range(max_entries):
            if not self._advance(self._target_line):
                self.target = None
                self._target_line = None
                self._origin = None
                return
        self.seek_share += (1 - self.seek_share) * max_entries / max(1, remaining)

    def _set_out(self, line: int, max_entries: int) -> None:
        """Rewind for a seek to `line`. Keep the present state, unless one slice gets there."""
        self.stop_following()
        here = ViewCheckpoint(self._place, self._view, self._ladder, self._ladder_place)
        self._rewind(line)
        if self._origin is None and line - self._place.line >= max_entries:
            self._origin = here
            if self._place is here.place:
                self._restore(here)  # to go on with a copy

    def _index_towards(self, target: SeekTarget, max_entries: int) -> None:
        """Index more entries. The seek is over at its target, or else at the source's end."""
        self.index.advance(max_entries)
        of_target = target.share() if target.share else 0
        of_source = self.source.counted_share * self.index.place.line / self.source.lines
        estimate = INDEXING_SHARE * min(1, max(of_target, of_source))
        self.seek_share = max(self.seek_share, estimate)

    def _advance(self, line: int) -> bool:
        """Apply the next entry unless it comes after `line`; return whether it was applied."""
        following = self._cache.after(self._place)
        if following is None or following.line > line:
            return False
        assert following.line <= self.index.place.line, "the cursor never passes the index"
        entries = self.index.entries_at(following)
        for entry in entries:
            self._view.apply(entry)
        self._place = following
        if following.line > self._ladder_place.line:
            if self._shares_ladder:
                self._ladder = self._ladder.copy()
                self._shares_ladder = False
            for entry in entries:
                self._ladder.apply(entry)
            self._ladder_place = following
        remaining = line - self._place.line
        gap = self._place.line - self._near_line
        if remaining < CACHED_ENTRIES and gap >= max(NEAR_SPACING, remaining):
            self._near_line = self._place.line
            ladder = self._ladder if self._shares_ladder else self._ladder.copy(ROWS_KEPT)
            here = ViewCheckpoint(self._place, self._view.copy(), ladder, self._ladder_place)
            self._near.add(self._place.line, here)
            self._near.keep_nearest(self._place.line, MAX_NEAR_CHECKPOINTS)
        return True

    def _rewind(self, line: int) -> None:
        """Restore the last checkpoint up to `line`, unless the cursor is a closer start."""
        recent = self._recent.before(line)
        found = [recent, self._near.before(line)]
        if recent is None or line > recent[1].ladder_place.line:  # else no rows need to be built
            found.append(self.index.checkpoints.before(line))
        _, best = max(filter(None, found), key=itemgetter(0))
        if self._place.line <= line and self._place.line >= best.place.line:
            return
        if best.is_packed:
            # What is unpacked shares nothing with the present state, so each copy of that state
            # that stays would keep a whole view and ladder alive.
            self._near = Checkpoints()
            self._ahead = None
        self._restore(best)

    def _restore(self, checkpoint: ViewCheckpoint) -> None:
        is_shared = not checkpoint.is_packed  # unpacking makes new objects
        view, self._ladder = checkpoint.load()
        self._place = checkpoint.place
        self._view = view.copy() if is_shared else view
        self._ladder_place = checkpoint.ladder_place
        assert self._ladder_place.line >= self._place.line, "the ladder is never behind the view"
        self._shares_ladder = is_shared
        self._near_line = self._place.line

    def _violation_line(self, rule: str) -> int | None:
        broken = self.index.violation_lines
        return broken.get(rule) if rule else min(broken.values(), default=None)

    def _end(self, fallback: int | None = None) -> int | None:
        """Return None while indexing; afterwards `fallback` if given, else the last line."""
        if not self.index.at_end:
            return None
        return self.index.place.line if fallback is None else fallback

    def _search(
        self, key: Callable[[Entry], float], limit: float, fallback: int | None
    ) -> Iterator[int | None]:
        """Yield the results of `SeekTarget.find` for the last line whose key is at most `limit`.

        If every key is below `limit`, the result is `fallback` if given, else the last line.
        """
        while (last := key(self.index.place.entry)) <= limit:
            yield self._end(fallback if last < limit else None)
        start = self.source.start
        for _, checkpoint in (*self.index.checkpoints, *self._recent):
            if key(checkpoint.place.entry) <= limit and checkpoint.place.line > start.line:
                start = checkpoint.place
        line = start.line
        reader = self.source.read(start)
        while (entry := next(reader, None)) and key(entry) <= limit:
            line = reader.line
            if line % SEARCH_ENTRIES == 0:
                yield SEARCHING
        yield line


def _covers(ladder: Ladder, seq: int) -> bool:
    """Return whether `ladder` still holds the row of event `seq` and enough earlier rows."""
    rows = ladder.rows
    if not ladder.dropped:
        return True
    return len(rows) > MIN_ROWS_ABOVE and rows[MIN_ROWS_ABOVE].seq <= seq
