"""Our cluster under the workload."""

from pathlib import Path

import pytest

from benchmarks.systems import ours


@pytest.mark.parametrize("durable", [False, True])
def test_a_cluster_has_latencies_in_a_closed_loop_and_for_a_caller_that_waits(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, durable: bool
) -> None:
    monkeypatch.chdir(tmp_path)
    setup = ours.Setup(acceptors=3, durable=durable)
    for figures in (ours.load(4, 0.0, 0.0, setup), ours.wait_for_each(0.0, 0.0, setup)):
        assert 0 < figures["p50 us"] <= figures["p99 us"]
        assert figures["commands/s"] > 0
    assert list(tmp_path.iterdir()) == []
