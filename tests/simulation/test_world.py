"""One plan, one history: the simulated world is deterministic, safe and live."""

import os
import subprocess
import sys
from collections import Counter

import pytest

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Entry
from paxos_engine.simulation.nodes import SkewedClock
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.simulation.world import World
from tests.simulation.digest import trace_of
from tests.work_budget import seeds


def faults_of(seed: int, kind: str) -> list[PlannedFault]:
    """Return the planned faults of `kind` in the run of `seed`."""
    return [act for act in generate_plan(seed).acts if act.kind == kind]


def test_a_cluster_stays_safe_under_any_faults_and_answers_once_they_end() -> None:
    for seed in range(30):  # `make soak` plays ten thousand
        outcome = run_plan(generate_plan(seed))
        assert outcome.good, f"seed {seed}: {outcome.verdict}"


def test_a_clock_that_jumps_shows_more_or_less_from_then_on_and_keeps_its_rate() -> None:
    clock = SkewedClock()
    clock.set_rate(2.0, 10.0)
    clock.jump(-3.0)
    assert (clock.local(10.0), clock.local(11.0)) == (7.0, 9.0)
    assert clock.true_time(9.0) == 11.0


@pytest.mark.slow
def test_clocks_that_jump_in_either_direction_cost_neither_safety_nor_answers() -> None:
    jumpy = [seed for seed in range(120) if faults_of(seed, "clock jump")]
    assert {act.amount > 0 for seed in jumpy for act in faults_of(seed, "clock jump")} == {
        True,
        False,
    }
    for seed in jumpy:
        assert run_plan(generate_plan(seed)).good, f"seed {seed}"


@pytest.mark.slow
def test_a_leader_that_stays_deaf_keeps_nobody_from_being_answered() -> None:
    deaf = [seed for seed in range(250) if faults_of(seed, "deafen")]
    assert len(deaf) > 5
    for seed in deaf:
        assert run_plan(generate_plan(seed)).good, f"seed {seed}"


def test_a_deaf_leader_hears_nothing_though_everything_is_healed_and_others_are_left_to_lead() -> (
    None
):
    config = ProtocolConfig(leaders=2, acceptors=3, clients=1)
    acts = (
        PlannedFault(1.0, "deafen", ("L2",)),
        PlannedFault(2.0, "heal"),
        PlannedFault(3.0, "deafen", ("L1",)),
    )
    heard: Counter[tuple[str, bool]] = Counter()

    def listen(entry: Entry) -> None:
        if entry.event.name == "delivered":
            heard[entry.node, entry.t > 1.1] += 1

    outcome = run_plan(
        SimulationPlan(0, config, acts=acts, asks=(PlannedCommand(2.5, "C1", "x"),)), (listen,)
    )
    assert outcome.good
    assert heard["L2", False]
    assert not heard["L2", True]
    assert heard["L1", True]
    assert outcome.coverage.events["answered"] == 1


@pytest.mark.slow
@seeds(3, many=50)
def test_a_seed_gives_the_same_trace_to_the_byte_in_another_process_under_another_hash_seed(
    seeds: range,
) -> None:
    program = f"from tests.simulation.digest import *\nfor s in {seeds}: print(trace_of(s))"
    hash_seed = "1" if os.environ.get("PYTHONHASHSEED") != "1" else "2"
    done = subprocess.run(
        [sys.executable, "-c", program],
        env={**os.environ, "PYTHONHASHSEED": hash_seed, "PYTHONPATH": os.pathsep.join(sys.path)},
        capture_output=True, text=True, check=True,
    )  # fmt: skip
    assert done.stdout.split() == [trace_of(seed) for seed in seeds]


def test_a_leader_whose_clock_is_set_back_twice_may_wait_so_much_longer_to_suspect() -> None:
    """L2 is deaf for good, and L1, a minute behind, is the only one that can take over."""
    assert run_plan(generate_plan(7102)).good


def test_a_repair_after_the_final_heal_brings_no_other_fault_back() -> None:
    acts = (PlannedFault(1.0, "slow link", ("A1",), 0.1), PlannedFault(3.0, "links as before"))
    world = World(SimulationPlan(1, ProtocolConfig(), LinkFaults(loss=0.25), acts), ())
    world.run(2.0)
    world.heal()
    world.run(4.0)
    assert world.faults.to_dict() == FaultPlan(1).to_dict()
