"""Draws the large activity chart, for the console and for `replay --chart`."""

import math
from collections.abc import Callable, Iterator, Sequence
from typing import Final

from paxos_tui.activity.intervals import Interval
from paxos_tui.activity.window import ActivityWindow, round_widths
from paxos_tui.picture.activity_parts import (
    TimeAxis,
    baseline_sign,
    is_long,
    lasting_waits,
    mark_signs,
    primary_paint,
    signs_for,
)
from paxos_tui.picture.parts import ASCII, Canvas, Glyphs, Part, width_of
from paxos_tui.picture.value_axes import TICK, RateAxis, WaitAxis
from paxos_tui.text import visible

LEFT: Final = 9
"""Cells left of the plots: the labels of the values, and their axis."""

FIXED_LINES: Final = 5
"""Lines besides the plots: two headings, the marks, the time axis and its labels."""

MIN_TICK_DISTANCE: Final = 9
SPACIOUS_FROM: Final = 16
"""Rows of plots from which on a blank line stands above each heading."""


def plot_cells(width: int) -> int:
    """Return the cells of the time axis in a chart of `width`."""
    return max(1, width - LEFT - 2)


class ActivityChartPicture:
    """The lines of the chart.

    Args:
        window: a whole run, in at most `plot_cells(width)` intervals.
        width: the line width, in cells.
        glyphs: the glyph set to draw with.
        cursor: the index of the interval under the cursor, if there is one.
    """

    def __init__(
        self, window: ActivityWindow, width: int, glyphs: Glyphs, cursor: int | None = None
    ) -> None:
        self._window = window
        self._width = width
        self._glyphs = glyphs
        self._cursor = cursor
        self._lasting = lasting_waits(window.intervals, cursor)
        self._signs = signs_for(glyphs)
        self._cells = plot_cells(width)
        self.axis = TimeAxis(window, self._cells)
        self._columns = [(x, at) for x, at in enumerate(self.axis.indexes, LEFT) if at is not None]
        self._tick, self._corner, self._foot = "+++" if glyphs is ASCII else "┤└┬"

    def lines(self, height: int) -> list[list[Part]]:
        """Return `height` lines, or as many as the smallest chart needs."""
        rows = max(4, height - FIXED_LINES)
        gap: list[list[Part]] = [[]] if rows >= SPACIOUS_FROM else []
        rows -= 2 * len(gap)
        signs = self._signs
        leaders = self._window.leaders
        primaries = [
            (Part(signs.bars[-1], primary_paint(name, leaders)), visible(name, 8))
            for name in leaders
            if name in self._window.total.answers
        ]
        waits = [
            (Part(signs.bars[-1], "accepted"), "p50"),
            (Part(signs.p99, "accepted"), "p99"),
            (Part(signs.longest, "accepted"), "longest"),
        ]
        return [
            *gap,
            self._heading("answers per second", " by primary", primaries),
            *self._answer_rows(rows // 2),
            *gap,
            self._heading("waiting time", " (log scale)", waits),
            *self._wait_rows(rows - rows // 2),
            self._mark_row(),
            *self._time_rows(),
        ]

    def legend(self) -> list[list[Part]]:
        """Return the meanings of the signs that occur, in as many lines as they need."""
        signs = self._signs
        intervals = self._window.intervals
        kinds = {mark.kind for mark in self._window.total.marks}
        entries: list[tuple[Part, str]] = [
            (sign, kind) for kind, sign in mark_signs(self._glyphs).items() if kind in kinds
        ]
        drawn = {part.text for interval in intervals if (part := baseline_sign(interval, signs))}
        meanings = (
            (Part(signs.stalled, "dim"), "no answers"),
            (Part(signs.idle, "dim"), "no commands"),
            (Part(signs.missing, "dim"), "events missing"),
        )
        lines: list[list[Part]] = [[]]
        for entry in (*entries, *(meaning for meaning in meanings if meaning[0].text in drawn)):
            parts = _legend_parts([entry])
            if width_of(lines[-1]) + width_of(parts) > self._width:
                lines.append([])
            lines[-1] += parts if lines[-1] else [Part(" "), *parts[1:]]
        return lines

    def _heading(self, title: str, note: str, entries: Sequence[tuple[Part, str]]) -> list[Part]:
        left = [Part(f" {title}", "strong"), Part(note, "dim")]
        right = _legend_parts(entries)
        end = LEFT + self._cells
        if width_of(left) + width_of(right) > end:
            left.pop()
        gap = end - width_of(left) - width_of(right)
        return [*left, Part(" " * gap), *right] if gap >= 0 else left

    def _plot(self, rows: int, labels: dict[int, str]) -> list[Canvas]:
        """Return empty rows from the bottom up, with the axis, its labels and the cursor."""
        plot = [Canvas(self._width) for _ in range(rows)]
        cursor = next((x for x, at in self._columns if at == self._cursor), None)
        for row, canvas in enumerate(plot):
            label = labels.get(row, "")
            canvas.write(LEFT - 2 - len(label), label, "dim")
            canvas.put(LEFT - 1, self._tick if label else self._glyphs.alive, "dim")
            if cursor is not None:
                canvas.put(cursor, self._glyphs.alive, "key")
        return plot

    def _draw_bar(self, plot: list[Canvas], x: int, height: float, paint: str) -> None:
        bars = self._signs.bars
        steps = max(1, round(height * len(bars)))
        for row, canvas in enumerate(plot[: math.ceil(steps / len(bars))]):
            canvas.put(x, bars[min(len(bars), steps - row * len(bars)) - 1], paint)

    def _answer_rows(self, rows: int) -> Iterator[list[Part]]:
        window = self._window
        axis = RateAxis(rows, max(interval.rate for interval in window.intervals))
        plot = self._plot(rows, axis.labels)
        for x, at in self._columns:
            interval = window.intervals[at]
            if interval.answers:
                paint = self._paint(at, interval, primary_paint(interval.primary, window.leaders))
                height = axis.height(interval.rate)
                self._draw_bar(plot, x, height, paint)
                # The bar starts at the tick of 0, in the middle of the lowest row.
                is_flat = height < (TICK + 1) / 2
                plot[0].put(x, self._signs.flat_bar if is_flat else self._signs.bar_base, paint)
            if sign := baseline_sign(interval, self._signs, is_loud=at in self._lasting):
                plot[0].put(x, *sign)
        return (canvas.parts() for canvas in reversed(plot))

    def _wait_rows(self, rows: int) -> Iterator[list[Part]]:
        medians = (interval.latencies.percentile(50) for interval in self._window.intervals)
        usual = min((median for median in medians if median is not None), default=0.01)
        axis = WaitAxis(rows, usual, self._window.total.longest or 0.0)
        plot = self._plot(rows, axis.labels)
        for x, at in self._columns:
            self._draw_waits(plot, x, at, axis.height)
        return (canvas.parts() for canvas in reversed(plot))

    def _draw_waits(
        self, plot: list[Canvas], x: int, index: int, height: Callable[[float], float]
    ) -> None:
        interval = self._window.intervals[index]
        signs = self._signs

        def paint(seconds: float) -> str:
            is_loud = index in self._lasting and is_long(seconds)
            return self._paint(index, interval, "fault" if is_loud else "accepted")

        p50, p99 = (interval.latencies.percentile(percent) for percent in (50, 99))
        for seconds, sign in ((interval.longest, signs.longest), (p99, signs.p99)):
            if seconds is not None:
                for canvas in plot[: max(1, round(height(seconds)))]:
                    canvas.put(x, sign, paint(seconds))
        if p50 is not None:
            # A cell holds one sign, so a bar with something on top ends at a whole cell.
            is_covered = round(height(interval.longest or p50)) > math.ceil(height(p50))
            top = max(1, round(height(p50))) if is_covered else height(p50)
            self._draw_bar(plot, x, top, paint(p50))
        if interval.is_incomplete or interval.longest is None:
            plot[0].put(x, signs.missing if interval.is_incomplete else signs.idle, "dim")

    def _paint(self, index: int, interval: Interval, paint: str) -> str:
        return "strong" if index == self._cursor else "dim" if interval.is_incomplete else paint

    def _mark_row(self) -> list[Part]:
        canvas = Canvas(self._width)
        canvas.write(1, "faults", "strong")
        canvas.put(LEFT - 1, self._glyphs.alive, "dim")
        marks = self.axis.marks(self._glyphs, self._cursor)
        for x, part in marks.items():
            canvas.put(LEFT + x, *part)
        for x, name in self._node_names(marks):
            canvas.write(LEFT + x, name, marks[x - 1].paint)
        return canvas.parts()

    def _node_names(self, placed: dict[int, Part]) -> Iterator[tuple[int, str]]:
        """Yield the nodes of each mark, if there is room behind it."""
        for x, kind, interval in self.axis.placed_marks:
            name = ",".join(sorted({mark.node for mark in interval.marks if mark.kind == kind}))
            is_free = not any(cell in placed for cell in range(x + 1, x + len(name) + 2))
            is_plain = name.isascii() and name.replace(",", "").isalnum()
            if is_plain and is_free and x + len(name) < self._cells:
                yield x + 1, name

    def _time_rows(self) -> list[list[Part]]:
        window = self._window
        axis = Canvas(self._width)
        labels = Canvas(self._width)
        axis.write(LEFT - 1, self._corner + self._glyphs.line * self._cells, "dim")
        span_ms = len(window.intervals) * window.width_ms
        steps = (width_ms for width_ms in round_widths() if width_ms % window.width_ms == 0)
        distance = max(MIN_TICK_DISTANCE, len(f"{window.end_ms // 1000:,} s") + 2)
        step = next(ms for ms in steps if ms * self._cells >= distance * span_ms)
        for ms in range(0, span_ms, step):
            x = LEFT + self.axis.indexes.index(ms // window.width_ms)
            text = f"{ms} ms" if window.end_ms < 1000 else f"{ms / 1000:,.10g} s"
            axis.put(x, self._foot, "dim")
            if x + len(text) // 2 < self._width - 1:
                labels.centre(x, text, "dim")
        return [axis.parts(), labels.parts()]


def _legend_parts(entries: Sequence[tuple[Part, str]]) -> list[Part]:
    return [part for sign, name in entries for part in (Part("  "), sign, Part(f" {name}", "dim"))]
