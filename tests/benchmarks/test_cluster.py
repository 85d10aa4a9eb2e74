"""The benchmark of nodes as processes."""

import pytest

from benchmarks import aims
from benchmarks.deployment import cluster
from benchmarks.measuring.harness import Table, make_rows
from benchmarks.measuring.scale import QUICK


@pytest.mark.parametrize(("intervals", "verdict"), [(2.9, "met"), (3.1, "missed")])
def test_an_aim_without_a_reference_limits_the_figure(intervals: float, verdict: str) -> None:
    aim = aims.Aim(aims.PROCESS_TAKEOVER, "at most", 3)
    rows = make_rows({cluster.OURS: [{"heartbeat intervals": intervals}]})
    assert aim.evaluate({"cluster": [Table(cluster.TAKEOVER, rows)]})["verdict"] == verdict
    assert aim.evaluate({}) is None


@pytest.mark.soak
def test_a_quick_run_measures_all_three_aims() -> None:
    results = {"cluster": list(cluster.measure(QUICK, lambda step: None))}
    assert len(aims.as_data(results)) == 3
