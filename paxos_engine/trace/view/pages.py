"""A paged copy-on-write map keyed by instance, which is cheap to copy at any size.

A view holds tens of thousands of instances per node, and is copied several times a second as a
checkpoint for seeking. Few instances change between copies.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import chain, repeat
from typing import Final, TypeVar

T = TypeVar("T")

PAGE_BITS: Final = 9
"""Base 2 logarithm of the number of instances per page."""


class PagedMap(Mapping[int, T]):
    """A map from instance to value, whose copies share all unmodified pages."""

    __slots__ = ("_pages", "_unshared")

    def __init__(self) -> None:
        self._pages: dict[int, dict[int, T]] = {}
        self._unshared: set[int] = set()  # pages that may be modified in place

    def copy(self) -> PagedMap[T]:
        """Return an independent copy."""
        clone: PagedMap[T] = PagedMap()
        clone._pages = self._pages.copy()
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

    def descending(self, first: int, last: int, default: T) -> Iterator[T]:
        """Return the value of each instance from `last` down to `first`, much faster than `get`."""
        indexes = range(last >> PAGE_BITS, (first >> PAGE_BITS) - 1, -1)
        return chain.from_iterable(self._on_page(index, first, last, default) for index in indexes)

    def _on_page(self, index: int, first: int, last: int, default: T) -> Iterator[T]:
        start = index << PAGE_BITS
        instances = range(min(last, start + (1 << PAGE_BITS) - 1), max(first, start) - 1, -1)
        return map(self._pages.get(index, {}).get, instances, repeat(default))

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
        for old in [index for index in self._pages.get(first_page, ()) if index < instance]:
            self.drop(old)

    def _writable(self, index: int) -> dict[int, T]:
        if index not in self._unshared:
            self._unshared.add(index)
            self._pages[index] = dict(self._pages.get(index, {}))
        return self._pages[index]
