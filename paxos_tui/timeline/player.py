"""Timed playback of a trace at variable speed, with pauses for reading the narration.

The caller supplies the elapsed time through `advance`.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from typing import Final, NamedTuple

from paxos_engine.wire.pace import IDLE_RATE, Pace
from paxos_tui.timeline.cursor import Cursor
from paxos_tui.timeline.slow_playback import SlowPlayback

SPEEDS: Final = (IDLE_RATE, 0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 64.0, 256.0)
"""Playback speeds, in recorded seconds per real second. Slow motion has the lowest."""

FLIGHT_SECONDS: Final = (0.0, 1.0, 2.0, 4.0)
"""The real seconds for which a message travels: without slow motion, and at each step of it."""

MIN_PAUSE: Final = 1.5
PAUSE_PER_CHARACTER: Final = 0.04
"""Playback pauses at a narration line for `MIN_PAUSE` plus this many seconds per character."""


class NarrationLine(NamedTuple):
    """A line of narration, shown from entry `seq` on."""

    seq: int
    text: str


class Narration:
    """The commentary that accompanies a trace.

    Args:
        lines: (seq, text) pairs in order; texts with the same `seq` are joined.
    """

    def __init__(self, lines: Sequence[tuple[int, str]] = ()) -> None:
        joined: dict[int, str] = {}
        for seq, text in lines:
            joined[seq] = f"{joined[seq]} {text}" if seq in joined else text
        self.lines = [NarrationLine(seq, " ".join(text.split())) for seq, text in joined.items()]
        self._seqs = [line.seq for line in self.lines]

    def at(self, seq: int) -> int:
        """Return the number of lines up to and including entry `seq`."""
        return bisect_right(self._seqs, seq)

    def before(self, seq: int) -> NarrationLine | None:
        """Return the last line before entry `seq`, if any."""
        at = bisect_left(self._seqs, seq)
        return self.lines[at - 1] if at else None


class TimelinePlayer:
    """Advances a cursor as time passes.

    Args:
        cursor: the cursor to move.
        narration: the lines at which playback pauses briefly.
        speed: the initial speed, one of `SPEEDS`.

    Attributes:
        speed: the speed without slow motion.
        skips_quiet_time: whether slow motion hurries to the next arrival, until `toggle`.
    """

    def __init__(self, cursor: Cursor, narration: Narration, speed: float = 1.0) -> None:
        self.cursor = cursor
        self.narration = narration
        self.speed = speed
        self._flights_from: Pace | float = 0.0  # a live cluster's pace, or the user's choice
        self.skips_quiet_time = False
        self.playing = False
        self.stop_at: int | None = None  # the line of a violation, where playback stops
        self._clock = 0.0
        self._pause_left = 0.0  # seconds left of the current reading pause

    @property
    def flight_seconds(self) -> float:
        """The real seconds for which a message travels; 0 unless in slow motion."""
        source = self._flights_from
        return source.flight_seconds if isinstance(source, Pace) else source

    def follow(self, pace: Pace) -> None:
        """Play as fast as a live cluster runs, until another speed is chosen."""
        self._flights_from = pace
        self.speed = 1.0

    def toggle(self) -> None:
        """Play, or pause."""
        self.playing = not self.playing
        self.skips_quiet_time = False
        self._clock = self.cursor.view.now
        self._pause_left = 0.0

    def change_speed(self, steps: int, *, may_slow: bool = True) -> None:
        """Go to the next higher speed, or the next lower one. Below them all is slow motion."""
        at = SPEEDS.index(self.speed) + steps
        if self.flight_seconds or (at < 0 and may_slow):
            self.set_slow_motion(next_flight_seconds(self.flight_seconds, steps))
        else:
            self.speed = SPEEDS[max(0, min(len(SPEEDS) - 1, at))]

    def set_slow_motion(self, flight_seconds: float) -> None:
        """Let each message travel for so long; with 0, play at the lowest of `SPEEDS`."""
        self._flights_from = flight_seconds
        self.speed = IDLE_RATE
        if not flight_seconds:
            self.cursor.forget_played_rows()

    def advance(self, seconds: float, max_entries: int) -> bool:
        """Advance the playback clock and apply the entries that are due.

        Args:
            seconds: elapsed real time; pass 0 when calling again for the same frame.
            max_entries: the maximum number of entries to apply.

        Returns:
            Whether more entries may be due.
        """
        if self.flight_seconds and not self._move_arrows(seconds):
            return False
        slow_playback = self.cursor.slow_playback
        seconds = self._consume_pause(seconds)
        self._clock += seconds * (IDLE_RATE if slow_playback else self.speed)
        for _ in range(max_entries):
            following = self.cursor.peek()
            if following is None:
                self._wait_at_end()
                return False
            if not self.playing or self._pause_left > 0:
                return False
            is_mid_key = self.cursor.index.milestones.keys.is_midway(self.cursor.place.entry.seq)
            if is_mid_key:
                self._clock = max(self._clock, following.entry.t)
            elif slow_playback is not None:
                self._clock = self._slow_time(slow_playback, following.entry.t)
            if following.entry.t > self._clock:
                self.cursor.view.advance(self._clock)
                return False
            if slow_playback and slow_playback.holds_back(following.entry, is_mid_key=is_mid_key):
                self._clock = following.entry.t
                return False
            self.cursor.play_step()
            self._pause_if_needed(following.line, following.entry.seq)
        return True

    def drop_lag(self) -> None:
        """Set the playback clock back to the cursor's time when playback cannot keep up."""
        self._clock = min(self._clock, self.cursor.view.now)

    def _move_arrows(self, seconds: float) -> bool:
        """Let real time pass in slow motion; return False if a seek has to end first."""
        cursor = self.cursor
        if cursor.slow_playback is not None:
            cursor.slow_playback.move_on(seconds / self.flight_seconds)
        elif cursor.target is None:
            self._clock = cursor.view.now
            cursor.begin_slow_playback()
        return cursor.slow_playback is not None

    def _slow_time(self, slow_playback: SlowPlayback, next_time: float) -> float:
        """Return the time up to which slow motion goes on; the next entry is at `next_time`."""
        if (run_time := slow_playback.run_time) is not None:
            return run_time
        is_quiet = self.skips_quiet_time and not slow_playback.ladder.has_new_end
        return next_time if is_quiet else self._clock

    def _stop(self) -> None:
        """End the playback, and show the rows as they are at any other stop of the cursor."""
        self.playing = False
        self.cursor.forget_played_rows()

    def _consume_pause(self, seconds: float) -> float:
        """Deduct the reading pause from `seconds` and return the remainder."""
        spent = min(seconds, self._pause_left)
        self._pause_left -= spent
        return seconds - spent

    def _pause_if_needed(self, line: int, seq: int) -> None:
        if line == self.stop_at:
            self._stop()
        count = self.narration.at(seq)
        if count and self.narration.lines[count - 1].seq == seq:
            characters = len(self.narration.lines[count - 1].text)
            self._pause_left = MIN_PAUSE + characters * PAUSE_PER_CHARACTER
            self._clock = self.cursor.view.now

    def _wait_at_end(self) -> None:
        """Stop playing, unless the source grows or is being checked, or an arrow still moves."""
        cursor = self.cursor
        has_flights = cursor.slow_playback is not None and bool(cursor.slow_playback.flights)
        if not (cursor.source.is_growing or cursor.index.waits_for or has_flights):
            self._stop()
        self._clock = min(self._clock, cursor.view.now)


def next_flight_seconds(flight_seconds: float, steps: int) -> float:
    """Return the one of `FLIGHT_SECONDS` that is so many steps faster, or slower if negative."""
    at = FLIGHT_SECONDS.index(flight_seconds) - steps
    return FLIGHT_SECONDS[max(0, min(len(FLIGHT_SECONDS) - 1, at))]
