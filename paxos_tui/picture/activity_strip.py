"""Draws the activity strip: answers, the longest wait and marks over one time axis."""

import math
from bisect import bisect_right
from typing import Final

from paxos_tui.activity.intervals import Interval
from paxos_tui.activity.window import ActivityWindow
from paxos_tui.picture.activity_parts import (
    ChartSigns,
    TimeAxis,
    answers_unit,
    baseline_sign,
    format_duration,
    format_rate,
    is_long,
    lasting_waits,
    primary_paint,
    signs_for,
)
from paxos_tui.picture.parts import Canvas, Glyphs, Part

WAIT_STEPS: Final = (0.01, 0.03, 0.1, 0.25, 0.5, 1.0, 2.0)
"""The waits at which the bar grows. The scale is fixed, so a height always means the same."""

RATE_HEADROOM: Final = 0.85
"""The height of the highest bar of answers, which then does not touch the line above."""

TITLE: Final = "activity chart"
MIN_CELLS = 6
MAX_CELLS = 120
SHORT_LABEL = 13
LONG_LABEL = 16
LONG_LABELS_FROM: Final = 42


def strip_cells(width: int) -> int:
    """Return the cells that the time axis gets in a strip of `width`; 0 if it does not fit."""
    cells = width - 1 - (LONG_LABEL if width >= LONG_LABELS_FROM else SHORT_LABEL)
    return min(cells, MAX_CELLS) if cells >= MIN_CELLS else 0


class ActivityStripPicture:
    """The lines of the strip.

    Args:
        window: the values.
        width: the cells for the axis and the labels.
        cursor: the index of the interval under the cursor; None at the present.
        glyphs: the glyph set to draw with.
        reading: the interval whose values are printed, if not the one under the cursor.
    """

    def __init__(
        self,
        window: ActivityWindow,
        width: int,
        cursor: int | None,
        glyphs: Glyphs,
        reading: Interval | None = None,
    ) -> None:
        self._reading = reading
        self._window = window
        self._width = width
        self._cursor = cursor
        self._glyphs = glyphs
        self._cells = strip_cells(width)
        self.axis = TimeAxis(window, self._cells, mark_pitch=2)

    def lines(self, height: int, key: str) -> list[list[Part]]:
        """Return three lines, or from four on a title and ever higher bars; `key` enlarges."""
        window = self._window
        signs = signs_for(self._glyphs)
        bar_rows = max(1, (height - 2) // 2)
        title = Canvas(self._width)
        marks = Canvas(self._width)
        answers = [Canvas(self._width) for _ in range(bar_rows)]  # from the bottom up
        waits = [Canvas(self._width) for _ in range(bar_rows)]
        steps = bar_rows * len(signs.bars)
        rates = [interval.rate for interval in window.intervals]
        full = max(rates, default=0.0) / RATE_HEADROOM
        lasting = lasting_waits(window.intervals, self._cursor)
        for x, at in enumerate(self.axis.indexes):
            if at is None:
                answers[0].put(x, signs.idle, "dim")
                waits[0].put(x, signs.idle, "dim")
                continue
            interval = window.intervals[at]
            if baseline := baseline_sign(interval, signs, is_loud=at in lasting):
                answer = [baseline]
            else:
                paint = primary_paint(interval.primary, window.leaders)
                answer = _bar(math.ceil(rates[at] / full * steps), signs, paint)
            is_later = self._cursor is not None and at > self._cursor
            wait = _wait_bar(interval, signs, bar_rows, "fault" if at in lasting else "plain")
            for rows, bar in ((answers, answer), (waits, wait)):
                for canvas, part in zip(rows, bar, strict=False):
                    canvas.put(x, part.text, "dim" if is_later else part.paint)
        for x, part in self.axis.marks(self._glyphs, self._cursor).items():
            marks.put(x, *part)
        self._write_values(answers[0], waits[0])
        span = self._cells if window.is_recent else window.end_ms / 1000
        extent = "last" if window.is_recent else "all"
        scope = f"{extent} {format_duration(span)}"
        title.write(0, TITLE, "strong")
        label = "chart"
        if height > 3 and len(TITLE) + 2 + len(scope) <= self._width:
            title.write(max(len(TITLE) + 2, self._cells - len(scope)), scope, "dim")
        elif self._width >= LONG_LABELS_FROM:
            label = f"chart of {_short_span(span)}"
        else:
            label = f"{extent} {_short_span(span)}"
        marks.write(self._cells + 1, key, "key")
        marks.write(self._cells + 2 + len(key), label, "dim")
        lines = [*([title] if height > 3 else []), *reversed(answers), *reversed(waits), marks]
        return [line.parts() for line in lines]

    def _write_values(self, answers: Canvas, waits: Canvas) -> None:
        window = self._window
        is_wide = self._width >= LONG_LABELS_FROM
        at = len(window.intervals) - 1 if self._cursor is None else self._cursor
        interval = self._reading or (window.reading_at(at) if window.intervals else Interval(0, 0))
        rate = Part(format_rate(interval.rate), "strong")
        wait = Part("no", "dim")
        if interval.longest is not None:
            wait = Part(format_duration(interval.longest), "strong")
            if is_long(interval.longest):
                wait = wait._replace(paint="fault")
                rate = rate if interval.answers else rate._replace(paint="down")
        if interval.is_incomplete:
            rate = Part("?", "strong")
            wait = rate
        rate_unit = f" {answers_unit(rate.text)}" if is_wide or len(rate.text) < 3 else "/s"
        for canvas, value, unit in ((answers, rate, rate_unit), (waits, wait, " wait")):
            canvas.write(self._cells + 1, *value)
            canvas.write(self._cells + 1 + len(value.text), unit, "dim")


def _short_span(seconds: float) -> str:
    """Format the length of the time axis in about five cells."""
    if seconds < 9.95:
        return f"{max(0.1, round(seconds, 1)):g} s"
    return f"{seconds:.0f} s" if seconds < 999.5 else format_duration(seconds, minutes="m")


def _wait_bar(interval: Interval, signs: ChartSigns, rows: int, paint: str) -> list[Part]:
    if interval.is_incomplete:
        return [Part(signs.missing, "dim")]
    if interval.longest is None:
        return [Part(signs.idle, "dim")]
    level = 1 + bisect_right(WAIT_STEPS, interval.longest)
    return _bar(level * rows, signs, paint)


def _bar(steps: int, signs: ChartSigns, paint: str) -> list[Part]:
    """Return the cells of a bar from the bottom up. A cell has a step for each of `signs.bars`."""
    full_cells, rest = divmod(steps - 1, len(signs.bars))
    return [*[Part(signs.bars[-1], paint)] * full_cells, Part(signs.bars[rest], paint)]
