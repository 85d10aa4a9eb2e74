"""Runs with new disks are safe, reach rule 5, and can be replayed and checked."""

from pathlib import Path

import pytest

from paxos_engine.journal import past
from paxos_engine.simulation import play_seeds, record_run
from paxos_engine.simulation.swarm import generate_plan
from tests.simulation.replaying import first_difference
from tests.trace.verdicts import agreed_verdict

AIMED_SEED = 11
"""A run in which a leader drops the promise of a replaced disk."""


def test_only_plans_that_ask_for_them_have_new_disks_and_some_have_flexible_quorums() -> None:
    assert not any(act.kind == "new disk" for seed in range(30) for act in generate_plan(seed).acts)
    plans = [generate_plan(seed, new_disks=True) for seed in range(30)]
    assert all(any(act.kind == "new disk" for act in plan.acts) for plan in plans)
    quorums = [plan.shape.quorums for plan in plans]
    assert any(quorum.phase1 < quorum.phase2 for quorum in quorums)
    assert any(quorum.phase1 > quorum.phase2 for quorum in quorums)


@pytest.mark.slow
def test_an_aimed_run_drops_a_promise_and_its_recording_replays_and_checks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(past, "CACHED_ENTRIES", 0)
    path = tmp_path / "run.jsonl"
    tally = record_run(AIMED_SEED, path, new_disks=True)
    assert not tally.failures
    assert tally.coverage.patterns["the promise of a replaced disk is dropped"]
    assert first_difference(path) == ""
    assert agreed_verdict(path.read_bytes().splitlines(keepends=True))[0] == "safe"


@pytest.mark.slow
@pytest.mark.parametrize("runs", [8, pytest.param(500, marks=pytest.mark.soak)])
def test_runs_with_new_disks_are_safe_and_admit_them(runs: int) -> None:
    tally = play_seeds(range(runs), new_disks=True)
    assert tally.failures == {}
    assert tally.coverage.events["admitted"] >= runs // 2
    assert tally.coverage.events["promise_dropped"] >= runs // 8
