"""A paged copy-on-write map keyed by instance, which is cheap to copy at any size.

A view holds tens of thousands of instances per node, and is copied several times a second as a
checkpoint for seeking. Few instances change between copies.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import chain
from typing import Final, TypeVar

T = TypeVar("T")

BITS: Final = 9
"""Base 2 logarithm of the number of instances per page."""


class Pages(Mapping[int, T]):
    """A map from instance to value, whose copies share all unmodified pages."""

    __slots__ = ("_own", "_pages")

    def __init__(self) -> None:
        self._pages: dict[int, dict[int, T]] = {}
        self._own: set[int] = set()  # pages that may be modified in place

    def copy(self) -> Pages[T]:
        """Return an independent copy."""
        twin: Pages[T] = Pages()
        twin._pages = self._pages.copy()
        self._own.clear()
        return twin

    def __getitem__(self, instance: int) -> T:
        return self._pages[instance >> BITS][instance]

    def __iter__(self) -> Iterator[int]:
        return chain.from_iterable(self._pages.values())

    def __len__(self) -> int:
        return sum(map(len, self._pages.values()))

    # These override the `Mapping` defaults for speed: they run on every event.

    def __contains__(self, instance: object) -> bool:
        return isinstance(instance, int) and instance in self._pages.get(instance >> BITS, ())

    def get(self, instance: int, default: T | None = None) -> T | None:  # type: ignore[override]
        """Return the value for `instance`, or `default`."""
        page = self._pages.get(instance >> BITS)
        return default if page is None else page.get(instance, default)

    def put(self, instance: int, what: T) -> None:
        """Set the value for `instance`."""
        self._writable(instance >> BITS)[instance] = what

    def drop(self, instance: int) -> None:
        """Remove `instance`, if present."""
        if instance in self:
            del self._writable(instance >> BITS)[instance]

    def drop_before(self, instance: int) -> None:
        """Remove all instances below `instance`."""
        border = instance >> BITS
        self._pages = {at: page for at, page in self._pages.items() if at >= border}
        self._own = {at for at in self._own if at >= border}
        for old in [at for at in self._pages.get(border, ()) if at < instance]:
            self.drop(old)

    def _writable(self, at: int) -> dict[int, T]:
        if at not in self._own:
            self._own.add(at)
            self._pages[at] = {**self._pages.get(at, {})}
        return self._pages[at]
