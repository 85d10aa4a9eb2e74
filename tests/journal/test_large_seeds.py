"""A recording and the journal hold a seed of any size."""

import pytest

from paxos_engine import ClusterConfig, judge_trace, read_trace
from paxos_engine.lab import Lab
from tests.runtime.driving import new_cluster


@pytest.mark.parametrize("seed", [2**63, 2**64, -(2**63) - 1, 10**40])
def test_a_run_with_a_large_seed_is_read_back_and_continued(seed, tmp_path):
    path = tmp_path / "run.jsonl"
    with new_cluster(ClusterConfig(seed=seed, record=path, past_bytes=1 << 20)) as cluster:
        cluster.faults.set_profile("jittery")  # this event has the seed too
        cluster.submit("set x 1").result()
    header, *entries = read_trace(path)
    assert header.event.seed == seed
    assert cluster.past.newest == entries[-1].seq
    assert judge_trace(path).verdict == "safe"
    Lab.from_recording(path).save(tmp_path / "branch.toml")
    Lab.from_scenario(tmp_path / "branch.toml")
