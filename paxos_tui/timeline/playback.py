"""A cursor that reconstructs the cluster's state at any event of a run.

The cursor depends on neither the UI nor a clock. It never moves past the index, so the safety
verdict is known for every position.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable
from dataclasses import dataclass
from operator import itemgetter
from typing import Final

from paxos_engine import ClusterView, Entry, Ladder, Place, Waypoints
from paxos_tui.timeline.sources import Reading, Source
from paxos_tui.timeline.survey import ROWS_KEPT, Checkpoint, Survey

NEARBY: Final = 4_096
"""Number of entries cached around the cursor."""

STEP: Final = 512
"""Entries between checkpoints near the cursor; a step back replays at most this many."""

MOST_NEAR: Final = 8

AHEAD: Final = 1_000
"""Entries read after the cursor to build the upcoming ladder rows."""

ABOVE: Final = 100
"""Ladder rows that must be available above the cursor, if the run has that many."""


class Reel:
    """Caches the entries around the cursor, so that stepping does not reread the source.

    Args:
        source: the run.
    """

    def __init__(self, source: Source) -> None:
        self._source = source
        self._reading: Reading | None = None
        self._begin = source.start  # the position before the first cached entry
        self._places: list[Place] = []
        self._lines: list[int] = []

    def after(self, place: Place) -> Place | None:
        """Return the position after `position`, or None at the end of the source."""
        at = bisect_right(self._lines, place.line)
        if place.line != (self._lines[at - 1] if at else self._begin.line):
            self._begin, at = place, 0
            self._places, self._lines, self._reading = [], [], None
        if at < len(self._lines):
            return self._places[at]
        return self._read(self._places[-1] if self._places else self._begin)

    def line_of(self, seq: int) -> int | None:
        """Return the line of the last entry numbered at most `seq`, or None if not cached."""
        at = bisect_right(self._places, seq, key=lambda place: place.entry.seq)
        return self._lines[at - 1] if 0 < at < len(self._lines) else None

    def _read(self, last: Place) -> Place | None:
        if self._reading is None:
            self._reading = self._source.read(last)
        entry = next(self._reading, None)
        if entry is None:
            self._reading = None
            return None
        place = Place(self._reading.line, entry)
        self._places.append(place)
        self._lines.append(place.line)
        if len(self._places) > 2 * NEARBY:
            self._begin = self._places[NEARBY - 1]
            del self._places[:NEARBY], self._lines[:NEARBY]
        return place


@dataclass(frozen=True, slots=True)
class Goal:
    """The destination of a seek.

    Args:
        label: a description for the user.
        find: returns the target line, None if more indexing is needed, or 0 if there is none.
    """

    words: str
    find: Callable[[], int | None]


class Playback:
    """A position in a run, either fixed or following the newest event.

    Args:
        source: the run's entries.
        index: the index of `source`.
        follows: whether to start at the newest event instead of the header.
    """

    def __init__(self, source: Source, survey: Survey, *, follows: bool = False) -> None:
        self.source = source
        self.survey = survey
        self.follows = follows
        self.goal: Goal | None = None
        self.missed = ""  # the label of a seek target that was not found
        first = next(iter(survey.checkpoints))[1]
        self._place, self._view, self._ladder = first.place, first.view.copy(), first.ladder.copy()
        self._reel = Reel(source)
        self._near: Waypoints[Checkpoint] = Waypoints(STEP)
        self._near_due = STEP
        self._ahead: tuple[Place, Ladder] | None = None  # the lookahead's end and its rows
        self._line: int | None = None  # None until the target is resolved

    # --- queries -------------------------------------------------------------------------

    @property
    def place(self) -> Place:
        """The last entry applied at the cursor, with its line number."""
        return self.survey.place if self.follows else self._place

    @property
    def view(self) -> ClusterView:
        """The cluster at the cursor."""
        return self.survey.view if self.follows else self._view

    @property
    def position(self) -> int:
        """The number of events up to the cursor, excluding the header."""
        return self.place.line - 1

    @property
    def count(self) -> int:
        """The number of events known so far; in a damaged trace, those before the damage."""
        passed = self.survey.place.line
        return (passed if self.damage else max(passed, self.source.lines)) - 1

    @property
    def damage(self) -> str:
        """The error that stopped reading; empty if none, or if the trace is still growing."""
        found = self.survey.damage
        return str(found) if found and self.survey.at_end and not self.source.is_growing else ""

    @property
    def is_surveyed(self) -> bool:
        """Whether the index has reached the end of the source."""
        return self.survey.at_end

    @property
    def is_at_end(self) -> bool:
        """Whether the cursor is at the last known entry."""
        return self.survey.at_end and self.place.line >= self.survey.place.line

    def peek(self) -> Place | None:
        """Return the position after the cursor, or None at the end of the source."""
        while self.survey.place.line <= self.place.line and not self.survey.at_end:
            self.survey.go(1)
        return self._reel.after(self.place) if self.survey.place.line > self.place.line else None

    def rows(self) -> Ladder:
        """Return a ladder with the rows before and after the cursor."""
        newest, seq = self.survey.ladder, self.place.entry.seq
        if self.follows or _has(newest, seq):
            return newest
        if self._ahead is None or not (
            _has(self._ahead[1], seq) and self.place.line <= self._ahead[0].line
        ):
            place, ladder = self._place, self._ladder.copy()
            for _ in range(AHEAD):
                following = self._reel.after(place)
                if following is None or following.line > self.survey.place.line:
                    break
                place = following
                ladder.apply_all(self.survey.entries_at(place))
            self._ahead = place, ladder
        return self._ahead[1]

    # --- immediate moves -----------------------------------------------------------------

    def follow(self) -> None:
        """Move to the newest event and keep following new ones."""
        self._forget_goal()
        self.follows = True

    def stand_still(self) -> None:
        """Fix the cursor at the current event while the run continues."""
        if self.follows:
            line = self.survey.place.line
            self._rewind(line)
            self.follows = False
            while self._advance(line):
                pass

    def step(self) -> bool:
        """Go one event forward; return whether there was one."""
        self._forget_goal()
        if self.follows:
            return False
        following = self.peek()
        if following is not None:
            self._advance(following.line)
        return following is not None

    def back(self) -> bool:
        """Go one event back; return whether there was one."""
        self._forget_goal()
        line = self.place.line - 1
        if line < self.source.start.line:
            return False
        self._rewind(line)
        self.follows = False
        while self._advance(line):
            pass
        return True

    # --- incremental seeks ---------------------------------------------------------------

    def work(self, most: int) -> bool:
        """Process up to `max_entries` entries; return whether there was any work.

        The source is polled for growth first. A pending seek has priority over indexing.
        """
        if self.source.look():
            self.survey.resume()
            return True
        if self.goal is not None:
            self._pursue(self.goal, most)
            return True
        if not self.survey.at_end:
            self.survey.go(most)
            return True
        return False

    def settle(self) -> bool:
        """Complete the pending seek synchronously; return whether the target exists."""
        while self.goal is not None:
            self.work(STEP)
        return not self.missed

    def go_home(self) -> None:
        """Go to the header."""
        self._set_goal("the start", lambda: self.source.start.line)

    def go_to_end(self) -> None:
        """Go to the last event that is written."""
        self._set_goal("the end", self._end)

    def go_to_event(self, seq: int) -> None:
        """Go to event `seq`, or to the preceding event if that one is missing."""
        self._set_goal(f"event {seq:,}", lambda: self._event(seq))

    def go_to_time(self, seconds: float) -> None:
        """Go to the last event at or before `seconds` since the start of the run."""
        self._set_goal(f"{seconds:g} s", lambda: self._last(lambda entry: entry.t, seconds, None))

    def go_to_instance(self, instance: int) -> None:
        """Go to the first event that names an instance."""
        name = f"instance {instance:,}"
        self._set_goal(name, lambda: self.survey.first_about.get(instance) or self._end(0))

    def go_to_violation(self, rule: str = "") -> None:
        """Go to the first violation of `rule`, or of any invariant if `rule` is empty."""
        self._set_goal("a violation", lambda: self._broken(rule) or self._end(0))

    def go_to_milestone(self, step: int) -> None:
        """Go to the next or previous milestone: a notable event or a deciding vote."""
        start, end = self.source.start.line, self._end
        milestones = self.survey.milestones
        if step < 0:
            at = bisect_left(milestones, self.place.line)
            line = milestones[at - 1] if at else start
            self._set_goal("the milestone before", lambda: line)
            return
        here = self.place.line

        def following() -> int | None:
            at = bisect_right(milestones, here)
            return milestones[at] if at < len(milestones) else end()

        self._set_goal("the next milestone", following)

    # --- internals -----------------------------------------------------------------------

    def _set_goal(self, words: str, find: Callable[[], int | None]) -> None:
        self._forget_goal()
        self.goal = Goal(words, find)

    def _forget_goal(self) -> None:
        self.goal, self._line, self.missed = None, None, ""

    def _pursue(self, goal: Goal, most: int) -> None:
        if self._line is None:
            self._line = goal.find()
            if self._line is None:
                self.survey.go(most)
                return
            if self._line == 0:
                self.goal, self._line, self.missed = None, None, goal.words
                return
            self._rewind(self._line)
            self.follows = False
        for _ in range(most):
            if not self._advance(self._line):
                self.goal, self._line = None, None
                return

    def _advance(self, line: int) -> bool:
        """Apply the next entry unless it comes after `line`; return whether it was applied."""
        following = self._reel.after(self._place)
        if following is None or following.line > line:
            return False
        for entry in self.survey.entries_at(following):
            self._view.apply(entry)
            self._ladder.apply(entry)
        self._place = following
        if self._place.line >= self._near_due and line - self._place.line < NEARBY:
            self._near_due = self._place.line + STEP
            here = Checkpoint(self._place, self._view.copy(), self._ladder.copy(ROWS_KEPT))
            self._near.add(self._place.line, here)
            self._near.keep_nearest(self._place.line, MOST_NEAR)
        return True

    def _rewind(self, line: int) -> None:
        """Restore the last checkpoint up to `line`, unless the cursor is a closer start."""
        found = [self.survey.checkpoints.before(line), self._near.before(line)]
        _, best = max([c for c in found if c is not None], key=itemgetter(0))
        if self._place.line <= line and self._place.line >= best.place.line:
            return
        self._place, self._view, self._ladder = best.place, best.view.copy(), best.ladder.copy()
        self._near_due = self._place.line + STEP

    def _broken(self, rule: str) -> int | None:
        broken = self.survey.broken
        return broken.get(rule) if rule else min(broken.values(), default=None)

    def _end(self, none: int | None = None) -> int | None:
        """Return None while indexing; afterwards `fallback` if given, else the last line."""
        if not self.survey.at_end:
            return None
        return self.survey.place.line if none is None else none

    def _event(self, seq: int) -> int | None:
        return self._reel.line_of(seq) or self._last(lambda entry: entry.seq, seq, 0)

    def _last(self, key: Callable[[Entry], float], most: float, none: int | None) -> int | None:
        """Return the last line whose key is at most `limit`, or None until it is indexed.

        If every key is below `limit`, return `fallback` if given, else the last line.
        """
        last = key(self.survey.place.entry)
        if last <= most:
            return self._end(none if last < most else None)
        start = self.source.start
        for _, checkpoint in self.survey.checkpoints:
            if key(checkpoint.place.entry) <= most:
                start = checkpoint.place
        line, reading = start.line, self.source.read(start)
        while (entry := next(reading, None)) and key(entry) <= most:
            line = reading.line
        return line


def _has(ladder: Ladder, seq: int) -> bool:
    """Return whether `ladder` still holds the row of event `seq` and enough earlier rows."""
    rungs = ladder.rungs
    if not ladder.dropped:
        return True
    return len(rungs) > ABOVE and rungs[ABOVE].seq <= seq
