"""A checkpoint index that is dense near the present and sparser further back.

Most seeks go to the recent past. A position d events back has a checkpoint at most d /
`THINNING_RATIO` events before it, so the number of checkpoints grows logarithmically with the run.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from typing import Final, Generic, TypeVar

T = TypeVar("T")

THINNING_RATIO: Final = 5
"""The ratio of a checkpoint's age to the largest gap that thinning may leave around it."""


class Checkpoints(Generic[T]):
    """Checkpoints, sorted by their position in the run.

    Args:
        spacing: the gap that thinning may always leave, even between recent checkpoints. With
            None, only `thin_to` drops any.
    """

    def __init__(self, spacing: int | None) -> None:
        self._spacing = spacing
        self._positions: list[int] = []
        self._checkpoints: list[T] = []

    def __len__(self) -> int:
        return len(self._positions)

    def __iter__(self) -> Iterator[tuple[int, T]]:
        return iter([*zip(self._positions, self._checkpoints, strict=True)])

    @property
    def last(self) -> int | None:
        """The position of the newest checkpoint, or None."""
        return self._positions[-1] if self._positions else None

    def add(self, place: int, moment: T) -> None:
        """Add or replace the checkpoint at position `place`; older ones may be thinned out."""
        index = bisect_right(self._positions, place)
        if index and self._positions[index - 1] == place:
            self._checkpoints[index - 1] = moment
            return
        self._positions.insert(index, place)
        self._checkpoints.insert(index, moment)
        if self._spacing is not None:
            self._thin_out(self._spacing)

    def before(self, place: int) -> tuple[int, T] | None:
        """Return the last (position, checkpoint) at or before position `place`, or None."""
        index = bisect_right(self._positions, place) - 1
        return (self._positions[index], self._checkpoints[index]) if index >= 0 else None

    def drop_before(self, place: int) -> None:
        """Drop the checkpoints before position `place`."""
        count = bisect_right(self._positions, place - 1)
        del self._positions[:count], self._checkpoints[:count]

    def keep_nearest(self, place: int, most: int) -> None:
        """Keep only the `most` checkpoints nearest to position `place`."""
        while len(self._positions) > most:
            last = place - self._positions[0] < self._positions[-1] - place
            index = -1 if last else 0
            del self._positions[index], self._checkpoints[index]

    def thin_to(self, count: int, keep: int) -> None:
        """Drop the checkpoints that leave the smallest gaps for their age, until `count` are left.

        The newest stays, and so does the last one before position `keep`.
        """
        while len(self._positions) > max(count, 2):
            at = [0, *self._positions]
            _, index = min(
                ((at[i + 1] - at[i - 1]) / (at[-1] - at[i]) ** 0.5, i - 1)
                for i in range(1, len(at) - 1)
                if not at[i] <= keep < at[i + 1]
            )
            del self._positions[index], self._checkpoints[index]

    def _thin_out(self, spacing: int) -> None:
        """Drop each checkpoint whose neighbours are close enough together for its age."""
        positions, now = self._positions, self._positions[-1]
        for index in range(len(positions) - 2, 0, -1):
            max_gap = max(spacing, (now - positions[index]) // THINNING_RATIO)
            if positions[index + 1] - positions[index - 1] <= max_gap:
                del positions[index], self._checkpoints[index]
