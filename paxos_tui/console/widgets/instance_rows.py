"""Says which instances each row of the instance table shows, without listing the rows."""

from bisect import bisect_right
from collections.abc import Mapping, Sized
from typing import NamedTuple


class InstanceRow(NamedTuple):
    """A stretch, or a single instance and the index of the chosen value to show."""

    instances: range
    which: int = 0
    depth: int = 0  # the number of open stretches around a stretch

    @property
    def is_stretch(self) -> bool:
        """Whether the row sums up several instances."""
        return len(self.instances) > 1


class InstanceRows:
    """The rows of a table, which are added from the top. Row 0 is the last one.

    Args:
        conflicts: the further chosen values of instances, each of which gets a row.
    """

    def __init__(self, conflicts: Mapping[int, Sized]) -> None:
        self.count = 0
        self._conflicts = conflicts
        # A block is a row, followed by one for each next instance until the next block begins.
        self._blocks: list[InstanceRow] = []
        self._positions: list[int] = []

    def add_stretch(self, instances: range, depth: int = 0) -> None:
        """Add one row for all of `instances`."""
        self._add(InstanceRow(instances, depth=depth), 1)

    def add_each(self, instances: range) -> None:
        """Add a row for each of `instances`."""
        start = instances.start
        for disputed in sorted(filter(instances.__contains__, self._conflicts)):
            self._add(_single(start), disputed - start + 1)
            for which in range(len(self._conflicts[disputed])):
                self._add(_single(disputed, which + 1), 1)
            start = disputed + 1
        self._add(_single(start), instances.stop - start)

    def row(self, number: int) -> InstanceRow:
        """Return row `number`, or the nearest that there is."""
        position = max(0, self.count - 1 - number)
        at = bisect_right(self._positions, position) - 1
        offset = position - self._positions[at]
        return _single(self._blocks[at].instances.start + offset) if offset else self._blocks[at]

    def number_of(self, instance: int) -> int:
        """Return the number of the last row that shows `instance`."""
        at = bisect_right(self._blocks, instance, key=lambda row: row.instances.start) - 1
        block = self._blocks[at]
        offset = 0 if block.is_stretch else instance - block.instances.start
        return self.count - 1 - self._positions[at] - offset

    def _add(self, first: InstanceRow, count: int) -> None:
        if count:
            self._blocks.append(first)
            self._positions.append(self.count)
            self.count += count


def _single(instance: int, which: int = 0) -> InstanceRow:
    return InstanceRow(range(instance, instance + 1), which)
