"""The time axis, signs and number formats that the activity strip and the large chart share."""

from collections.abc import Sequence
from functools import cached_property
from itertools import accumulate
from typing import Final, NamedTuple

from paxos_tui.activity.intervals import Interval, MarkKind
from paxos_tui.activity.series import MIN_OUTAGE_SECONDS
from paxos_tui.activity.window import ActivityWindow
from paxos_tui.picture.parts import ASCII, Glyphs, Part

PRIMARY_PAINTS: Final = ("other-primary", "primary", "chosen", "plain")
"""The colours of the leaders' answers, in the order of the leaders."""

MAX_MARK_SHIFT: Final = 2
"""Cells by which a mark may move, if another has taken its place."""

_BY_IMPORTANCE: Final = ("failure", "takeover", "partition", "network", "recovery")


class ChartSigns(NamedTuple):
    """The signs that only charts have. No meaning depends on colour alone."""

    bars: str = "▁▂▃▄▅▆▇█"
    idle: str = "·"  # no command was waiting
    stalled: str = "_"  # commands were waiting, and none was answered
    missing: str = "?"
    p99: str = "▒"
    longest: str = "░"
    cursor: str = "↑"
    partition: str = "‖"
    bar_base: str = "▀"  # of a bar that starts in the middle of a row
    flat_bar: str = "━"  # the same, if the bar is too low to draw


_UNICODE_SIGNS: Final = ChartSigns()
_ASCII_SIGNS: Final = ChartSigns("---===##", ".", "_", "?", "%", ":", "^", "/", "#", "-")


def signs_for(glyphs: Glyphs) -> ChartSigns:
    """Return the chart signs that go with a glyph set."""
    return _ASCII_SIGNS if glyphs is ASCII else _UNICODE_SIGNS


def mark_signs(glyphs: Glyphs) -> dict[MarkKind, Part]:
    """Return the sign of each kind of mark."""
    return {
        "failure": Part(glyphs.fails, "down"),
        "recovery": Part("+", "up"),
        "takeover": Part(glyphs.leads, "primary"),
        "partition": Part(signs_for(glyphs).partition),
        "network": Part("~"),
    }


class PlacedMark(NamedTuple):
    """The marks of one kind in one interval, and the cell of their sign."""

    x: int
    kind: MarkKind
    interval: Interval


class TimeAxis:
    """Assigns the intervals of a window to cells.

    A whole run is stretched to fill the cells. The recent past has a cell for each interval, and
    ends at the right edge. Marks stand at least `mark_pitch` cells apart.
    """

    def __init__(self, window: ActivityWindow, cells: int, mark_pitch: int = 1) -> None:
        self._mark_pitch = mark_pitch
        self._intervals = window.intervals
        count = len(window.intervals)
        self.indexes: list[int | None] = (
            [*[None] * (cells - count), *range(count)]
            if window.is_recent
            else [x * count // cells for x in range(cells)]
        )

    def interval_at(self, x: int) -> Interval | None:
        """Return the interval that is drawn at `x`, if any."""
        index = self.indexes[x] if 0 <= x < len(self.indexes) else None
        return None if index is None else self._intervals[index]

    @cached_property
    def placed_marks(self) -> list[PlacedMark]:
        """The marks in time order. Where they crowd, the newest and the most important stay."""
        wanted = [
            PlacedMark(self.indexes.index(at), kind, interval)
            for at, interval in enumerate(self._intervals)
            for kind in dict.fromkeys(mark.kind for mark in interval.marks)
        ]
        older = sorted(
            range(len(wanted) - 1), key=lambda n: (_BY_IMPORTANCE.index(wanted[n].kind), -n)
        )
        kept: list[int] = []
        cells: list[int] = []
        for n in [len(wanted) - 1, *older] if wanted else ():
            tried = sorted([*kept, n])
            if spread := self._spread([wanted[index].x for index in tried]):
                kept = tried
                cells = spread
        return [wanted[n]._replace(x=x) for n, x in zip(kept, cells, strict=True)]

    def _spread(self, wanted: Sequence[int]) -> list[int]:
        """Move ascending cells apart; return nothing if one would move too far."""
        pitch = self._mark_pitch
        end = len(self.indexes) - 1
        cells = accumulate(wanted, lambda before, x: max(x, before + pitch))
        moved = [min(x, end - pitch * (len(wanted) - n)) for n, x in enumerate(cells, 1)]
        limit = MAX_MARK_SHIFT + self.indexes.count(0) - 1  # an interval may have several cells
        fits = all(x >= 0 and abs(x - home) <= limit for x, home in zip(moved, wanted, strict=True))
        return moved if fits else []

    def marks(self, glyphs: Glyphs, cursor: int | None) -> dict[int, Part]:
        """Return the signs of the marks by cell, and that of the cursor at interval `cursor`."""
        signs = mark_signs(glyphs)
        placed = {mark.x: signs[mark.kind] for mark in self.placed_marks}
        if cursor is not None and cursor in self.indexes:
            x = self.indexes.index(cursor)
            pointer = Part(signs_for(glyphs).cursor, "key")
            placed[x] = Part(placed[x].text, "on") if x in placed else pointer
        return placed


def baseline_sign(interval: Interval, signs: ChartSigns, *, is_loud: bool = False) -> Part | None:
    """Return what stands in place of the bar of answers, or None if there is a bar."""
    if interval.is_incomplete:
        return Part(signs.missing, "dim")
    if interval.answers:
        return None
    if interval.longest is None:
        return Part(signs.idle, "dim")
    return Part(signs.stalled, "down" if is_loud else "dim")


def is_long(seconds: float) -> bool:
    """Return whether a wait is long enough to stand out."""
    return seconds >= MIN_OUTAGE_SECONDS


def lasting_waits(intervals: Sequence[Interval], cursor: int | None) -> range:
    """Return the indexes of the long waits that reach up to `cursor`, or to the end for None."""
    stop = len(intervals) if cursor is None else min(len(intervals), cursor + 1)
    start = stop
    while start and is_long(intervals[start - 1].longest or 0.0):
        start -= 1
    return range(start, stop)


def primary_paint(primary: str, leaders: Sequence[str]) -> str:
    """Return the colour of a primary's answers."""
    if primary not in leaders:
        return "dim"
    return PRIMARY_PAINTS[leaders.index(primary) % len(PRIMARY_PAINTS)]


def format_duration(seconds: float, minutes: str = " min") -> str:
    """Format a duration in at most seven cells, to about two digits: "2 ms", "0.5 s", "3 min"."""
    if seconds < 0.00995:
        return f"{round(seconds * 1000, 1):g} ms"
    if seconds < 0.9995:
        return f"{seconds * 1000:.0f} ms"
    if seconds < 99.95:
        return f"{round(seconds, 1):g} s"
    for limit, unit, name in ((999.5, 1, " s"), (59_000, 60, minutes), (3e6, 3600, " h")):
        if seconds < limit:
            return f"{seconds / unit:.0f}{name}"
    return f"{seconds / 86_400:.0f} d"


def answers_unit(rate: str) -> str:
    """Return the unit for a formatted rate of answers."""
    return "answer/s" if rate == "1" else "answers/s"


def format_rate(rate: float) -> str:
    """Format a rate in at most four cells: "0.5", "20", "1200", "15k"."""
    if rate < 9.95:
        return f"{round(rate, 2 if rate < 0.1 else 1):g}"
    return f"{rate:.0f}" if rate < 9_999.5 else f"{rate / 1000:.0f}k"
