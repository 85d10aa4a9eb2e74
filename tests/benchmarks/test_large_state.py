"""The benchmark of large states."""

import pytest

from benchmarks.deployment import backup, fetch, large_state
from benchmarks.measuring.scale import QUICK


@pytest.mark.soak
def test_a_quick_run_measures_the_pause_and_the_peak() -> None:
    (table,) = large_state.measure(QUICK, lambda step: None)
    figures = table.rows[0].figures
    assert figures[large_state.PAUSE].spread.median > 0
    assert figures[large_state.PEAK].spread.median > 1


@pytest.mark.soak
def test_a_quick_run_measures_how_long_a_new_disk_fetches() -> None:
    (table,) = fetch.measure(QUICK, lambda step: None)
    figures = table.rows[0].figures
    assert figures[fetch.UNTIL_UP].spread.median > 0
    assert figures["rate"].spread.median > 0


@pytest.mark.soak
def test_a_quick_run_measures_a_backup() -> None:
    (table,) = backup.measure(QUICK, lambda step: None)
    figures = table.rows[0].figures
    assert figures["file MB"].spread.median > 1
    assert figures[backup.MEMORY].spread.median > 0
