"""The first line about each instance of a run, at about ten bytes an instance."""

from array import array
from typing import Final

PAGE_SIZE: Final = 128


class FirstLines:
    """A map from instance to line, in pages of consecutive instances."""

    def __init__(self) -> None:
        self._pages: dict[int, array[int]] = {}  # line 0 stands for none

    def add(self, instance: int, line: int) -> None:
        """Record that `line` is about `instance`, unless an earlier line is."""
        number, at = divmod(instance, PAGE_SIZE)
        page = self._pages.get(number)
        if page is None:
            page = array("Q", [0]) * PAGE_SIZE
            self._pages[number] = page
        if not page[at]:
            page[at] = line

    def get(self, instance: int) -> int | None:
        """Return the first line about `instance`, or None."""
        number, at = divmod(instance, PAGE_SIZE)
        page = self._pages.get(number)
        return (page[at] or None) if page else None

    def copy(self, last_line: int | None = None) -> FirstLines:
        """Return an independent copy, without the lines after `last_line`."""
        other = FirstLines()
        for number, page in self._pages.items():
            if last_line is None or max(page) <= last_line:
                other._pages[number] = page[:]
            else:
                other._pages[number] = array("Q", (n if n <= last_line else 0 for n in page))
        return other
