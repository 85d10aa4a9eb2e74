"""Chooses the time axis of a chart, and takes the values for it from a series."""

from collections.abc import Iterator
from functools import cached_property
from itertools import count
from typing import Final

from paxos_tui.activity.intervals import MAX_NEW_WIDTH_MS, Interval
from paxos_tui.activity.series import MAX_SECONDS, ActivitySeries, Outage

RECENT_WIDTH_MS: Final = 1_000
"""The width of an interval when only the recent past is shown."""

SMOOTH_WIDTH_MS = 500
SMOOTH_FROM_MS = 5_000
"""The narrowest interval of a longer run. In narrower ones, a steady load looks like noise."""

SPARSE_SECONDS: Final = 10
"""The time over which a load of less than one command a second is averaged."""

LONG_OUTAGE_SECONDS: Final = 1.0
"""Shorter outages are no stops: a busy machine or a lossy network causes dozens of them."""


def round_widths() -> Iterator[int]:
    """Yield 1, 2, 5, 10, 20, 50 and so on."""
    return (digit * 10**power for power in count() for digit in (1, 2, 5))


class ActivityWindow:
    """A part of a series, in intervals of one width. It does not change as the series grows."""

    is_recent = False  # it moves with the present

    def __init__(self, series: ActivitySeries, start_ms: int, end_ms: int, width_ms: int) -> None:
        self.leaders = series.header.leaders
        self.start_ms = start_ms
        self.end_ms = end_ms
        self.width_ms = width_ms
        self.intervals = series.resample(start_ms, end_ms, width_ms)
        self.outages = series.outages(end_ms / 1000)
        self.dropped_outages = series.dropped_outages

    @classmethod
    def whole_run(cls, series: ActivitySeries, end: float, max_count: int) -> ActivityWindow:
        """Return the run up to `end`, in at most `max_count` intervals of a round width."""
        end_ms = int(min(max(end, series.end), MAX_SECONDS) * 1000) + 1
        unit = series.store.resolution_ms(0)
        widths = (unit * factor for factor in round_widths())
        min_width = max(end_ms / max_count, SMOOTH_WIDTH_MS if end_ms > SMOOTH_FROM_MS else 0)
        return cls(series, 0, end_ms, next(width for width in widths if width >= min_width))

    @classmethod
    def recent(cls, series: ActivitySeries, end: float, max_count: int) -> ActivityWindow:
        """Return the last complete seconds before `end`; `max_count` is at most 600."""
        end_ms = int(end * 1000) // RECENT_WIDTH_MS * RECENT_WIDTH_MS
        window = cls(series, max(0, end_ms - max_count * RECENT_WIDTH_MS), end_ms, RECENT_WIDTH_MS)
        window.is_recent = True
        return window

    @staticmethod
    def second_at(series: ActivitySeries, seconds: float) -> Interval:
        """Return the second that contains a time, or the wider interval that it was merged into."""
        ms = int(min(seconds, MAX_SECONDS) * 1000)
        width = max(RECENT_WIDTH_MS, series.store.resolution_ms(ms))
        start = ms - ms % width
        return series.resample(start, start + width, width)[0]

    @staticmethod
    def second_before(series: ActivitySeries, seconds: float) -> Interval:
        """Return the second that ends at a time, or as shortly before it as the series can tell."""
        ms = int(min(seconds, MAX_SECONDS) * 1000)
        unit = max(MAX_NEW_WIDTH_MS, series.store.resolution_ms(max(0, ms - RECENT_WIDTH_MS)))
        end = ms - ms % unit
        if seconds >= series.end or not end:  # nothing later is in the interval that has begun
            end += unit
        width = max(RECENT_WIDTH_MS, unit)
        return series.resample(max(0, end - width), end, width)[0]

    def reading_at(self, index: int) -> Interval:
        """Return the values to print for an interval: its own, or the average of a slow load.

        Single seconds of such a load would alternate between 0 and 1 answers.
        """
        own = self.intervals[index]
        recent = self.intervals[max(0, index - SPARSE_SECONDS) : index + 1]
        answered = [it for it in recent if it.answers]
        is_stalled = not own.answers and own.longest is not None
        is_sparse = all(it.answer_count <= 2 and not it.is_incomplete for it in recent)
        if not self.is_recent or is_stalled or not is_sparse or len(answered) < 2:
            return own
        first, *later = answered
        last = later[-1]
        average = Interval(first.start_ms + first.width_ms, last.start_ms - first.start_ms)
        for interval in later:
            average.merge(interval)
        average.longest = last.longest
        has_stopped = (own.start - last.start) * average.rate >= 2
        return own if has_stopped or average.rate >= 1 else average

    def hide_after(self, seconds: float) -> None:
        """Empty the later intervals and drop the later marks. The time axis stays."""
        for index, interval in enumerate(self.intervals):
            if interval.start > seconds:
                self.intervals[index] = Interval(interval.start_ms, interval.width_ms)
            else:
                interval.marks = tuple(mark for mark in interval.marks if mark.t <= seconds)

    @cached_property
    def total(self) -> Interval:
        """All intervals as one."""
        total = Interval(self.start_ms, self.end_ms - self.start_ms)
        for interval in self.intervals:
            total.merge(interval)
        return total

    @property
    def longest_outage(self) -> Outage | None:
        """The longest outage, if there is one."""
        return max(self.outages, key=lambda outage: outage.seconds, default=None)

    def stops(self) -> set[int]:
        """Return the indexes of the intervals where a mark is, or a long or the longest outage."""
        longest = self.longest_outage
        found = {at for at, interval in enumerate(self.intervals) if interval.marks}
        return found | {
            self.index_at(outage.start)
            for outage in self.outages
            if outage is longest or outage.seconds >= LONG_OUTAGE_SECONDS
        }

    def index_at(self, seconds: float) -> int:
        """Return the index of the interval that contains a time, or of the nearest."""
        index = (int(min(seconds, MAX_SECONDS) * 1000) - self.start_ms) // self.width_ms
        return max(0, min(index, len(self.intervals) - 1))

    @staticmethod
    def moment_of(interval: Interval) -> int:
        """Return where the cursor goes for an interval, in microseconds: its first mark or end."""
        if interval.marks:
            return int(interval.marks[0].t * 1e6) + 1
        return (interval.start_ms + interval.width_ms) * 1000 - 1

    def outages_in(self, interval: Interval) -> list[Outage]:
        """Return the outages that overlap an interval."""
        return [
            outage
            for outage in self.outages
            if outage.start < interval.end and outage.end >= interval.start
        ]
