"""The intervals of an activity series, stored so that older ones take less memory."""

import math
from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from operator import attrgetter
from typing import Final, Literal, NamedTuple

INTERVALS_PER_AGE: Final = 64
"""An interval is at most this fraction of its age wide, once it is merged."""

MAX_NEW_WIDTH_MS: Final = 100
"""The width of new intervals. They are narrower at first, because a scenario may be very short."""

MERGE_EVERY: Final = 256
"""New intervals between two passes that merge the old ones."""

MAX_MARKS: Final = 8
"""Marks that an interval keeps. Further ones are only counted, unless their kind is new."""

_BUCKETS_PER_DOUBLING: Final = 8
_SHORTEST_SECONDS: Final = 1e-6

type MarkKind = Literal["failure", "recovery", "takeover", "partition", "network"]


class Mark(NamedTuple):
    """A fault or a takeover. `text` comes from the trace, and is not escaped."""

    t: float
    kind: MarkKind
    node: str
    text: str
    plural: str = ""  # the verb for several nodes, if their marks may share a phrase


class LatencyHistogram:
    """Counts waiting times in logarithmic buckets; percentiles are within 5 %."""

    __slots__ = ("_counts", "_longest")

    def __init__(self) -> None:
        self._counts: dict[int, int] = {}
        self._longest = 0.0

    def add(self, seconds: float) -> None:
        """Count one waiting time."""
        bucket = round(math.log2(max(seconds, _SHORTEST_SECONDS)) * _BUCKETS_PER_DOUBLING)
        self._counts[bucket] = self._counts.get(bucket, 0) + 1
        self._longest = max(self._longest, seconds)

    def merge(self, other: LatencyHistogram) -> None:
        """Add the counts of `other`."""
        for bucket, count in other._counts.items():
            self._counts[bucket] = self._counts.get(bucket, 0) + count
        self._longest = max(self._longest, other._longest)

    def percentile(self, percent: int) -> float | None:
        """Return the nearest-rank percentile, or None if nothing was counted."""
        total = sum(self._counts.values())
        rank = math.ceil(total * percent / 100)
        if rank == total > 0:
            return self._longest
        for bucket in sorted(self._counts):
            rank -= self._counts[bucket]
            if rank <= 0:
                return min(math.exp2(bucket / _BUCKETS_PER_DOUBLING), self._longest)
        return None


@dataclass(slots=True)
class Interval:
    """What happened from `start_ms` on, for `width_ms`.

    `waiting_since` and `ends_incomplete` hold until the next interval, which may be much later.
    """

    start_ms: int
    width_ms: int
    answers: dict[str, int] = field(default_factory=dict)  # by primary; "" if none is known
    given_up: int = 0  # commands that ended with an unknown outcome
    latencies: LatencyHistogram = field(default_factory=LatencyHistogram)  # of the answers
    longest: float | None = None  # the longest wait; None if no command waited
    marks: tuple[Mark, ...] = ()
    omitted_marks: int = 0
    is_incomplete: bool = False  # events are missing, so the counts are lower bounds
    waiting_since: float | None = None  # when the oldest unanswered command was submitted
    ends_incomplete: bool = False

    @property
    def start(self) -> float:
        """The start, in seconds."""
        return self.start_ms / 1000

    @property
    def end(self) -> float:
        """The end, in seconds."""
        return (self.start_ms + self.width_ms) / 1000

    @property
    def answer_count(self) -> int:
        """The answers of all primaries."""
        return sum(self.answers.values())

    @property
    def rate(self) -> float:
        """Answers per second."""
        return self.answer_count * 1000 / max(1, self.width_ms)

    @property
    def primary(self) -> str:
        """The primary with the most answers; empty if there is none."""
        return max(self.answers, key=self.answers.__getitem__, default="")

    def add_wait(self, seconds: float) -> None:
        """Record that a command has waited this long."""
        if self.longest is None or seconds > self.longest:
            self.longest = seconds

    def add_mark(self, mark: Mark) -> None:
        """Keep a mark, or only count it if there are many."""
        if len(self.marks) < MAX_MARKS or all(mark.kind != kept.kind for kept in self.marks):
            self.marks += (mark,)
        else:
            self.omitted_marks += 1

    def merge(self, later: Interval) -> None:
        """Add an interval that lies within this one, after all that were added before."""
        for primary, count in later.answers.items():
            self.answers[primary] = self.answers.get(primary, 0) + count
        self.given_up += later.given_up
        self.latencies.merge(later.latencies)
        if later.longest is not None:
            self.add_wait(later.longest)
        for mark in later.marks:
            self.add_mark(mark)
        self.omitted_marks += later.omitted_marks
        self.is_incomplete |= later.is_incomplete
        self.waiting_since = later.waiting_since
        self.ends_incomplete = later.ends_incomplete


class IntervalStore:
    """Intervals in time order. Each width is a power of ten, and divides the interval's start.

    Memory grows with the logarithm of the run's length: by 576 intervals for each factor of ten.
    """

    def __init__(self) -> None:
        self.last = Interval(0, 1)
        self._intervals = [self.last]
        self._merge_due = MERGE_EVERY

    def __len__(self) -> int:
        return len(self._intervals)

    def __reversed__(self) -> Iterator[Interval]:
        return reversed(self._intervals)

    def open(self, now_ms: int) -> None:
        """Begin the interval that contains `now_ms`, which is after the last one."""
        if len(self._intervals) >= self._merge_due:
            self._merge_old(now_ms)
        width = min(MAX_NEW_WIDTH_MS, _width_for(now_ms - now_ms % MAX_NEW_WIDTH_MS))
        self.last = Interval(
            now_ms - now_ms % width, width, is_incomplete=self.last.ends_incomplete
        )
        self._intervals.append(self.last)

    def resolution_ms(self, start_ms: int) -> int:
        """Return the width of the widest interval from `start_ms` on."""
        first = max(0, self._index_of(start_ms + 1) - 1)
        return max(interval.width_ms for interval in self._intervals[first:])

    def resample(self, start_ms: int, end_ms: int, width_ms: int) -> list[Interval]:
        """Return new, adjacent intervals that cover a time.

        The last takes the remainder, so it has 0.5 to 1.5 times the width: a sliver would have a
        meaningless rate. `start_ms` and `width_ms` must be multiples of `resolution_ms(start_ms)`.
        """
        at = self._index_of(start_ms)
        before = self._intervals[at - 1] if at else Interval(0, 0)
        found = []
        starts = range(start_ms, min(end_ms, max(start_ms + 1, end_ms - width_ms // 2)), width_ms)
        for start, end in pairwise([*starts, end_ms]):
            merged = Interval(start, end - start)
            merged.waiting_since = before.waiting_since
            merged.is_incomplete = before.ends_incomplete
            merged.ends_incomplete = merged.is_incomplete
            following = self._index_of(end)
            for interval in self._intervals[at:following]:
                merged.merge(interval)
            if merged.waiting_since is not None:
                merged.add_wait(max(0.0, merged.end - merged.waiting_since))
            found.append(merged)
            at = following
            before = merged
        return found

    def _index_of(self, start_ms: int) -> int:
        return bisect_left(self._intervals, start_ms, key=attrgetter("start_ms"))

    def _merge_old(self, now_ms: int) -> None:
        kept: list[Interval] = []
        for interval in self._intervals:
            if kept and interval.start_ms < kept[-1].start_ms + kept[-1].width_ms:
                kept[-1].merge(interval)
                continue
            width = _width_for(now_ms - interval.start_ms)
            start = interval.start_ms - interval.start_ms % width
            # An interval that is already kept may lie in the wider one; the next pass takes both.
            if width > interval.width_ms and not (kept and kept[-1].start_ms >= start):
                interval.start_ms = start
                interval.width_ms = width
            kept.append(interval)
        self._intervals = kept
        self._merge_due = len(kept) + MERGE_EVERY


def _width_for(age_ms: int) -> int:
    """Return the largest power of ten that `INTERVALS_PER_AGE` allows."""
    width = 1
    while width * 10 * INTERVALS_PER_AGE <= age_ms:
        width *= 10
    return width
