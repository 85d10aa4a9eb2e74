"""A paged copy-on-write map keyed by instance, which is cheap to copy at any size.

A view holds tens of thousands of instances per node, and is copied several times a second as a
checkpoint for seeking. Few instances change between copies.
"""

from collections.abc import Callable, Iterator, Mapping
from itertools import chain, count, groupby
from operator import add
from typing import Any, Final

from paxos_engine.trace.view.instance_sets import Span

PAGE_BITS: Final = 9
"""Base 2 logarithm of the number of instances per page."""


class PagedMap[T](Mapping[int, T]):
    """A map from instance to value, whose copies share all unmodified pages."""

    __slots__ = ("_pages", "_spans", "_unshared")

    def __init__(self) -> None:
        self._pages: dict[int, dict[int, T]] = {}
        self._unshared: set[int] = set()  # pages that may be modified in place
        self._spans: dict[int, list[Span[Any]]] = {}  # of pages that have not changed since

    def copy(self) -> PagedMap[T]:
        """Return an independent copy."""
        clone: PagedMap[T] = PagedMap()
        clone._pages = self._pages.copy()
        clone._spans = self._spans.copy()
        self._unshared.clear()
        return clone

    def __getitem__(self, instance: int) -> T:
        return self._pages[instance >> PAGE_BITS][instance]

    def __iter__(self) -> Iterator[int]:
        return chain.from_iterable(self._pages.values())

    def __len__(self) -> int:
        return sum(map(len, self._pages.values()))

    # These override the `Mapping` defaults for speed: they run on every event.

    def __contains__(self, instance: object) -> bool:
        return isinstance(instance, int) and instance in self._pages.get(instance >> PAGE_BITS, ())

    def get(self, instance: int, default: T | None = None) -> T | None:  # type: ignore[override]
        """Return the value for `instance`, or `default`."""
        page = self._pages.get(instance >> PAGE_BITS)
        return default if page is None else page.get(instance, default)

    def spans(self, first: int, label: Callable[[T], Any]) -> Iterator[Span[Any]]:
        """Yield the spans of equal labels from `first` on, the highest first.

        Each page is read only once after a change, so `label` must always be the same function.
        """
        pending = None
        for index in sorted(self._pages, reverse=True):
            if index < first >> PAGE_BITS:
                break
            for span in self._spans_of(index, label):
                if span.last < first:
                    break
                if pending and (pending.first, pending.label) == (span.last + 1, span.label):
                    pending = pending._replace(first=span.first)
                    continue
                if pending:
                    yield pending
                pending = span
        if pending:
            yield pending._replace(first=max(first, pending.first))

    def _spans_of(self, index: int, label: Callable[[T], Any]) -> list[Span[Any]]:
        if index not in self._spans:
            self._unshared.discard(index)  # so the next change passes `_writable`
            page = self._pages[index]
            instances = sorted(page, reverse=True)
            labels = map(label, map(page.__getitem__, instances))
            # Consecutive instances have the same sum with their position.
            keys = zip(map(add, instances, count()), labels, strict=True)
            spans = []
            position = 0
            for (_, common), group in groupby(keys):
                size = len(list(group))
                spans.append(Span(instances[position + size - 1], instances[position], common))
                position += size
            self._spans[index] = spans
        return self._spans[index]

    def put(self, instance: int, value: T) -> None:
        """Set the value for `instance`."""
        index = instance >> PAGE_BITS
        page = self._pages[index] if index in self._unshared else self._writable(index)
        page[instance] = value

    def drop(self, instance: int) -> None:
        """Remove `instance`, if present."""
        if instance in self:
            del self._writable(instance >> PAGE_BITS)[instance]

    def drop_before(self, instance: int) -> None:
        """Remove all instances below `instance`."""
        first_page = instance >> PAGE_BITS
        self._pages = {index: page for index, page in self._pages.items() if index >= first_page}
        self._unshared = {index for index in self._unshared if index >= first_page}
        self._spans = {index: spans for index, spans in self._spans.items() if index >= first_page}
        for old in [index for index in self._pages.get(first_page, ()) if index < instance]:
            self.drop(old)

    def _writable(self, index: int) -> dict[int, T]:
        if index not in self._unshared:
            self._unshared.add(index)
            self._spans.pop(index, None)
            self._pages[index] = dict(self._pages.get(index, {}))
        return self._pages[index]
