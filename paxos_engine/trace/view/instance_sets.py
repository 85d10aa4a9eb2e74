"""Compact collections of instances, which answer questions about a range without visiting it."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from operator import attrgetter
from typing import Final, NamedTuple

PAGE_SIZE: Final = 4_096
"""Instances in one page of a bitmap."""

_FIRST: Final = attrgetter("first")
_LAST: Final = attrgetter("last")


class InstanceBitmap:
    """A set with a bit for each instance. Empty pages take no room, and copies share the others."""

    def __init__(self) -> None:
        self._starts: list[int] = []  # the first instance of each page, ascending
        self._bits: list[int] = []
        self._counts: list[int] = []

    def copy(self) -> InstanceBitmap:
        """Return an independent copy."""
        clone = InstanceBitmap()
        clone._starts = self._starts.copy()
        clone._bits = self._bits.copy()
        clone._counts = self._counts.copy()
        return clone

    def __contains__(self, instance: int) -> bool:
        at = bisect_right(self._starts, instance) - 1
        return at >= 0 and bool(self._bits[at] >> (instance - self._starts[at]) & 1)

    def add(self, instance: int) -> None:
        """Add an instance."""
        offset = instance % PAGE_SIZE
        at = self._page(instance - offset)
        bit = 1 << offset
        if not self._bits[at] & bit:
            self._bits[at] |= bit
            self._counts[at] += 1

    def add_range(self, first: int, last: int) -> None:
        """Add the instances from `first` to `last`."""
        for start in range(first - first % PAGE_SIZE, last + 1, PAGE_SIZE):
            at = self._page(start)
            self._bits[at] |= _mask(start, first, last)
            self._counts[at] = self._bits[at].bit_count()

    def discard(self, instance: int) -> None:
        """Remove an instance, if present."""
        if not self._starts:
            return
        offset = instance % PAGE_SIZE
        at = bisect_right(self._starts, instance) - 1
        bit = 1 << offset
        if at < 0 or self._starts[at] != instance - offset or not self._bits[at] & bit:
            return
        self._bits[at] ^= bit
        self._counts[at] -= 1
        if not self._counts[at]:
            del self._starts[at], self._bits[at], self._counts[at]

    def count(self, first: int, last: int) -> int:
        """Return how many of the instances from `first` to `last` are in the set."""
        pages = self._pages_between(first, last)
        if not pages:
            return 0
        inner = sum(self._counts[pages[0] + 1 : pages[-1]])
        ends = {pages[0], pages[-1]}
        return inner + sum(self._masked(at, first, last).bit_count() for at in ends)

    def count_in(self, ranges: Iterable[range]) -> int:
        """Return how many members lie in `ranges`, which must not overlap."""
        return sum(self.count(it.start, it.stop - 1) for it in ranges) if self._starts else 0

    def bounds(self, first: int, last: int) -> tuple[int, int] | None:
        """Return the lowest and the highest member from `first` to `last`; None without any."""
        pages = self._pages_between(first, last)
        # No page is empty, so only the outermost can lack a member of the range.
        filled = [at for at in (*pages[:2], *pages[-2:]) if self._masked(at, first, last)]
        if not filled:
            return None
        low_bits = self._masked(filled[0], first, last)
        high_bits = self._masked(filled[-1], first, last)
        lowest = self._starts[filled[0]] + (low_bits & -low_bits).bit_length() - 1
        highest = self._starts[filled[-1]] + high_bits.bit_length() - 1
        return lowest, highest

    def run_start(self, last: int) -> int:
        """Return where the consecutive members that end at `last` begin; `last + 1` without any."""
        while last in self:
            at = bisect_right(self._starts, last) - 1
            start = self._starts[at]
            holes = ~self._bits[at] & _mask(start, start, last)
            last = start + holes.bit_length() - 1
        return last + 1

    def _page(self, start: int) -> int:
        """Return the index of the page that begins at `start`, adding it if necessary."""
        at = bisect_left(self._starts, start)
        if at == len(self._starts) or self._starts[at] != start:
            self._starts.insert(at, start)
            self._bits.insert(at, 0)
            self._counts.insert(at, 0)
        return at

    def _pages_between(self, first: int, last: int) -> range:
        if first > last:
            return range(0)
        begin = bisect_right(self._starts, first - PAGE_SIZE)
        return range(begin, bisect_right(self._starts, last))

    def _masked(self, at: int, first: int, last: int) -> int:
        return self._bits[at] & _mask(self._starts[at], first, last)


def _mask(start: int, first: int, last: int) -> int:
    """Return the bits for `first` to `last` in the page that begins at `start`."""
    low = max(first - start, 0)
    high = min(last - start + 1, PAGE_SIZE)
    return (1 << high) - (1 << low)


class Span[T](NamedTuple):
    """Consecutive instances with the same label."""

    first: int
    last: int
    label: T

    @property
    def size(self) -> int:
        """The number of instances."""
        return self.last - self.first + 1


class SpanMap[T]:
    """A map from instance to label, which joins neighbours with equal labels."""

    def __init__(self) -> None:
        self.spans: list[Span[T]] = []  # ascending

    def copy(self) -> SpanMap[T]:
        """Return an independent copy."""
        clone: SpanMap[T] = SpanMap()
        clone.spans = self.spans.copy()
        return clone

    def span_of(self, instance: int) -> Span[T] | None:
        """Return the span that has `instance`, or None."""
        at = bisect_left(self.spans, instance, key=_LAST)
        is_inside = at < len(self.spans) and self.spans[at].first <= instance
        return self.spans[at] if is_inside else None

    def add(self, instance: int, label: T) -> None:
        """Give `instance` a label, unless it has one."""
        spans = self.spans
        at = bisect_left(spans, instance, key=_LAST)
        first = instance
        last = instance
        if at < len(spans):
            if spans[at].first <= instance:
                return
            if spans[at].first == instance + 1 and spans[at].label == label:
                last = spans.pop(at).last
        if at and spans[at - 1].last == instance - 1 and spans[at - 1].label == label:
            at -= 1
            first = spans.pop(at).first
        spans.insert(at, Span(first, last, label))

    def between(self, first: int, last: int) -> list[Span[T]]:
        """Return the parts of the spans that lie between `first` and `last`."""
        if first > last:
            return []
        begin = bisect_left(self.spans, first, key=_LAST)
        found = self.spans[begin : bisect_right(self.spans, last, key=_FIRST)]
        if found:
            found[0] = found[0]._replace(first=max(first, found[0].first))
            found[-1] = found[-1]._replace(last=min(last, found[-1].last))
        return found

    def count(self, first: int, last: int) -> int:
        """Return how many of the instances from `first` to `last` have a label."""
        return sum(span.size for span in self.between(first, last))
