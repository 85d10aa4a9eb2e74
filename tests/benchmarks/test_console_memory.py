"""The figures of a console that is left running."""

import pytest

from benchmarks.measuring.scale import QUICK
from benchmarks.ui import console_memory, keys, old_moments
from benchmarks.ui.pauses import CALLBACK, COLLECTION, Pause


def test_growth_ignores_the_first_half_and_single_peaks() -> None:
    readings = [*range(50), *[100.0] * 50, *[107.0] * 99, 150.0]
    pauses = [Pause(COLLECTION, 0, 0.5, 0.01), Pause(CALLBACK, 1, 0.04, 0.03)]
    assert [*console_memory.summarize(readings, pauses).values()] == [150, 7, 30, 10, 500]


def test_the_oldest_half_is_compared_with_the_newest_fifth() -> None:
    newest_first = [1, 3, 50, 50, 50, 4, 5, 6, 7, 8]
    assert old_moments.by_age(newest_first) == {old_moments.AGE_RATIO: 3}


@pytest.mark.soak
def test_every_case_samples_a_real_console() -> None:
    measures = (console_memory.measure, console_memory.measure_heavy)
    usual, looking_back, heavy = (table for measure in measures for table in measure(QUICK, print))
    rows = usual.rows + heavy.rows
    assert len(rows) == 7
    assert all(row.figures[console_memory.PEAK].spread.median > 10 for row in rows)
    assert [row.figures[keys.SLOWEST].spread.median > 0 for row in looking_back.rows] == [True] * 4
