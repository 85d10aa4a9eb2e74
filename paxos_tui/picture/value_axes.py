"""The vertical axes of the large activity chart.

Heights count rows from the bottom of a plot. A tick is drawn in the middle of its row, so each
label names the value at the height `row + TICK`, and equal steps take a whole number of rows.
"""

import math
from collections.abc import Iterator
from itertools import count
from typing import Final

from paxos_tui.picture.activity_parts import format_duration, format_rate

TICK: Final = 0.5
"""The height of a tick within its row."""

MAX_LABELS: Final = 5

MIN_WAIT: Final = 1e-9


class RateAxis:
    """A linear axis from 0, which stands in the lowest row, to at least `highest`."""

    def __init__(self, rows: int, highest: float) -> None:
        room = rows - TICK
        highest = max(1.0, highest)
        min_rows = min(rows - 1, max(2, rows // MAX_LABELS))
        # Multiples of these steps are never rounded by `format_rate`.
        steps = (digit * 10.0**power for power in count(-1) for digit in (1, 2, 3, 4, 5))
        step = next(step for step in steps if int(step * room / highest) >= min_rows)
        step_rows = min(rows - 1, int(step * room / highest))
        self._rows_per_unit = step_rows / step
        self.labels = {
            row: f"{format_rate(n * step)}/s" if n else "0"
            for n, row in enumerate(range(0, rows, step_rows))
        }

    def height(self, rate: float) -> float:
        """Return the height of a rate."""
        return TICK + rate * self._rows_per_unit


class WaitAxis:
    """A logarithmic axis, from a little below the usual wait to at least the longest."""

    def __init__(self, rows: int, usual: float, longest: float) -> None:
        low = math.log10(min(max(usual, 0.0002), 0.02)) - 0.2
        high = math.log10(max(longest, 0.1))
        for step_rows, decades in _log_steps(rows):
            self._rows_per_decade = step_rows / decades
            second_row = math.ceil(-low * self._rows_per_decade - TICK)  # the row of 1 s
            self._second_height = second_row + TICK
            if self._second_height + high * self._rows_per_decade <= rows:
                break
        self.labels = {
            row: format_duration(seconds)
            for row in range(second_row % step_rows, rows, step_rows)
            if (seconds := 10.0 ** ((row - second_row) // step_rows * decades)) >= 0.0001
        }

    def height(self, seconds: float) -> float:
        """Return the height of a waiting time; 0 if it lies below the axis."""
        decades = math.log10(max(seconds, MIN_WAIT))
        return max(0.0, self._second_height + decades * self._rows_per_decade)


def _log_steps(rows: int) -> Iterator[tuple[int, int]]:
    """Yield the rows and the powers of ten between two labels, from the tallest scale down."""
    yield from ((step_rows, 1) for step_rows in range(rows, 1, -1))
    yield 3, 2
    yield from ((1, decades) for decades in count(1))
