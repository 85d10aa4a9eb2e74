"""The benchmark of far jumps in a recording."""

import pytest

from benchmarks.measuring.scale import QUICK
from benchmarks.traces.far_jumps import SLOWEST, SUFFIXES, WITHOUT, measure


@pytest.mark.slow
def test_both_kinds_of_file_have_a_slowest_jump(monkeypatch, tmp_path) -> None:
    monkeypatch.chdir(tmp_path)
    jumps, whole = measure(QUICK, lambda step: None)
    assert [row.name for row in jumps.rows] == list(SUFFIXES)
    assert all(row.figures[SLOWEST].values[0] > 0 for row in jumps.rows)
    assert list(whole.rows[1].figures["CPU s"].ratios) == [WITHOUT]
