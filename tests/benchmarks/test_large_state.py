"""The benchmark of large states."""

from __future__ import annotations

import pytest

from benchmarks import large_state
from benchmarks.scale import QUICK


@pytest.mark.soak
def test_a_quick_run_measures_the_pause_and_the_peak() -> None:
    (table,) = large_state.measure(QUICK, lambda step: None)
    figures = table.rows[0].figures
    assert figures[large_state.PAUSE].spread.median > 0
    assert figures[large_state.PEAK].spread.median > 1
