"""Random moves from random moments are safe, can be undone, and leave the original alone."""

import contextlib
import random

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.lab import Lab, LabError
from paxos_engine.roles.events import Crashed
from paxos_engine.scenarios import WRONG_RULES, perform, shipped_scenarios
from tests.journal.journaled_runs import JOURNAL_BYTES, run
from tests.lab.playing import assert_saves_and_repeats, random_move

SCENARIOS = shipped_scenarios()


def seeds(quick, soak):
    return [pytest.param(n, marks=[pytest.mark.soak] * (n >= quick)) for n in range(soak)]


def play_at_random(lab, rng, path):
    for _ in range(30):
        random_move(lab, rng)
    for node in (*lab.config.acceptor_names, *lab.config.leader_names):
        for verb in ("power-cut", "restart"):  # shows whether the disks were cut correctly
            with contextlib.suppress(LabError):
                lab.do(f"{verb} {node}")
    lab.do("heal", "network calm", "run-on 1 s")
    lab.choices()
    moves = lab.moves
    entries = lab.entries.copy()
    count = rng.randrange(len(moves))
    expected = entries[: lab.offsets[count]]
    lab.rewind(count)
    assert lab.entries == expected
    fork = lab.fork()
    fork.go_to(moves)
    while lab.redo():
        pass
    assert fork.entries == lab.entries == entries
    assert fork.violations == lab.violations
    assert_saves_and_repeats(lab, path)


def assert_safe(lab):
    whole = SafetyChecker.of(lab.header.event)
    for entry in (*lab.history(), *lab.entries):
        whole.observe(entry)
    assert lab.violations == whole.violations == []
    assert lab.checker.checked
    assert lab.linearizability() is None
    assert not [e for e in lab.entries if isinstance(e.event, Crashed) and "Error" in e.event.kind]


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("seed", seeds(3, 105))
def test_from_a_scenario(seed, tmp_path):
    rng = random.Random(seed)
    scenario = SCENARIOS[seed * 11 % len(SCENARIOS)]
    original = perform(scenario).entries
    at = rng.randrange(min(len(original), 1500))
    lab = Lab.from_scenario(scenario, at)
    assert lab.begins >= at
    play_at_random(lab, rng, tmp_path / "branch")
    assert_safe(lab)
    assert tuple(lab.history(1)) == original[1 : lab.begins + 1]


@pytest.mark.parametrize("seed", seeds(2, 60))
def test_from_the_built_in_starts(seed, tmp_path):
    lab = (Lab, Lab.single)[seed % 2](acceptors=3 + seed % 3)
    play_at_random(lab, random.Random(seed), tmp_path / "branch")
    assert_safe(lab)


@pytest.mark.parametrize("seed", seeds(2, 2 * len(WRONG_RULES)))
def test_under_a_wrong_rule(seed, tmp_path):
    lab = (Lab, Lab.single)[seed % 2]([*WRONG_RULES][seed // 2])
    play_at_random(lab, random.Random(seed), tmp_path / "branch")


@pytest.mark.slow
@pytest.mark.usefixtures("many_checkpoints")
@pytest.mark.parametrize("seed", seeds(1, 12))
def test_from_a_live_run(seed, tmp_path):
    rng = random.Random(seed)
    config = ClusterConfig(
        acceptors=3,
        seed=seed,
        past_bytes=JOURNAL_BYTES,
        snapshot_every=25,
        data_dir=tmp_path / "data" if seed % 2 else None,
        record=tmp_path / "run.jsonl" if seed % 4 == 2 else None,
        profile="hostile" if seed % 3 == 1 else "calm",
    )
    _, past = run(config, 70)
    original = [*past.replay_from(0)]
    for number in range(3):
        at = rng.randrange(past.newest)
        lab = (
            Lab.from_recording(config.record, at)
            if config.record and number
            else Lab.from_past(past, at)
        )
        play_at_random(lab, rng, tmp_path / f"branch{number}")
        assert_safe(lab)
        again = Lab.from_past(past, at)  # from the same checkpoints
        assert not again.violations
        assert again.checker.events == again.begins + 1
        tail = [*past.replay_from(at)]
        assert tail == original[-len(tail) :]
