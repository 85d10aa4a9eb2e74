"""A checkpoint index that is dense near the present and sparser further back.

Most seeks go to the recent past. A position d events back has a checkpoint at most d /
`THINNING_RATIO` events before it, so the number of checkpoints grows logarithmically with the run.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator
from typing import Final, Generic, TypeVar

T = TypeVar("T")

DETAIL: Final = 5
"""The ratio of a checkpoint's age to the largest gap that thinning may leave around it."""


class Waypoints(Generic[T]):
    """Checkpoints, sorted by their position in the run.

    Args:
        spacing: the gap that thinning may always leave, even between recent checkpoints.
    """

    def __init__(self, spacing: int) -> None:
        self._spacing = spacing
        self._places: list[int] = []
        self._kept: list[T] = []

    def __len__(self) -> int:
        return len(self._places)

    def __iter__(self) -> Iterator[tuple[int, T]]:
        return iter([*zip(self._places, self._kept, strict=True)])

    @property
    def last(self) -> int | None:
        """The position of the newest checkpoint, or None."""
        return self._places[-1] if self._places else None

    def add(self, place: int, moment: T) -> None:
        """Add or replace the checkpoint at position `place`; older ones may be thinned out."""
        at = bisect_right(self._places, place)
        if at and self._places[at - 1] == place:
            self._kept[at - 1] = moment
            return
        self._places.insert(at, place)
        self._kept.insert(at, moment)
        self._thin_out()

    def before(self, place: int) -> tuple[int, T] | None:
        """Return the last (position, checkpoint) at or before position `place`, or None."""
        at = bisect_right(self._places, place) - 1
        return (self._places[at], self._kept[at]) if at >= 0 else None

    def drop_before(self, place: int) -> None:
        """Drop the checkpoints before position `place`."""
        gone = bisect_right(self._places, place - 1)
        del self._places[:gone], self._kept[:gone]

    def keep_nearest(self, place: int, most: int) -> None:
        """Keep only the `most` checkpoints nearest to position `place`."""
        while len(self._places) > most:
            last = place - self._places[0] < self._places[-1] - place
            at = -1 if last else 0
            del self._places[at], self._kept[at]

    def _thin_out(self) -> None:
        """Drop each checkpoint whose neighbours are close enough together for its age."""
        places, now = self._places, self._places[-1]
        for at in range(len(places) - 2, 0, -1):
            wide = max(self._spacing, (now - places[at]) // DETAIL)
            if places[at + 1] - places[at - 1] <= wide:
                del places[at], self._kept[at]
