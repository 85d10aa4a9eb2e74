"""Replaying the node inputs of a run reproduces its trace byte for byte."""

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.simulation.swarm import generate_plan
from tests.journal.journaled_runs import JOURNAL_BYTES, first_difference, run, simulate, starts

REAL = [
    pytest.param("one", "hostile", False, id="one thread, hostile"),
    pytest.param("each", "lossy", True, id="a thread each, real disks"),
]


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(6)])
def test_a_simulated_run_with_every_fault_comes_out_the_same(seeds: range) -> None:
    for seed in seeds:
        entries, past = simulate(generate_plan(seed))
        assert not first_difference(entries, past, starts(past)[0]), seed


@pytest.mark.soak
@pytest.mark.parametrize("part", range(8))
def test_thousands_of_simulated_runs_come_out_the_same(part: int) -> None:
    for seed in range(part * 250, part * 250 + 250):
        entries, past = simulate(generate_plan(seed))
        assert not first_difference(entries, past, starts(past)[0]), seed


@pytest.mark.slow
@pytest.mark.parametrize(("threads", "profile", "durable"), REAL)
@pytest.mark.real_time
def test_a_real_run_comes_out_the_same_from_its_start_and_from_later(
    tmp_path, threads: str, profile: str, durable: bool
) -> None:
    data = tmp_path / "data" if durable else None
    config = ClusterConfig(
        threads=threads, profile=profile, data_dir=data, past_bytes=JOURNAL_BYTES
    )
    entries, past = run(config, 70)
    assert not past.error
    for start in [starts(past)[0], starts(past)[-1]]:
        assert not first_difference(entries, past, start)


@pytest.mark.soak
@pytest.mark.parametrize("threads", ["one", "each"])
@pytest.mark.parametrize("profile", ["calm", "jittery", "lossy", "hostile"])
@pytest.mark.parametrize("durable", [False, True])
@pytest.mark.real_time
def test_dozens_of_real_runs_come_out_the_same(
    tmp_path, threads: str, profile: str, durable: bool
) -> None:
    for seed in range(2):
        data = tmp_path / f"data{seed}" if durable else None
        config = ClusterConfig(
            seed=seed, threads=threads, profile=profile, data_dir=data, past_bytes=JOURNAL_BYTES
        )
        entries, past = run(config, 1_000)
        for start in [starts(past)[0], starts(past)[-1]]:
            assert not first_difference(entries, past, start), seed
