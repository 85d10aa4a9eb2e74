"""Trouble that outlasts one timeout must not keep the cluster in a bad state.

Each situation also runs under revision 6, to show that it is a hard one.
"""

import random

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Prepared, Yielded
from paxos_engine.roles.revisions.selection import CURRENT_REVISION
from paxos_engine.simulation.plan import LATENCY, PlannedFault, SimulationPlan
from paxos_engine.simulation.world import World
from tests.simulation.situations import ACCEPTORS, DISTANT, Trial

both_revisions = pytest.mark.parametrize("revision", [CURRENT_REVISION, 6])


def lasting_retries(config, round_trip, interval, value="incr n", sync=0):
    """Return the retries for five commands, well after the client's links have slowed down."""
    trial = Trial(config, LATENCY, is_loaded=False)
    trial.slow_disks(sync)
    trial.slow_links("C1", round_trip / 2)
    for commands in (10 + round(4 / interval), 5):
        trial.reset_cost()
        for _ in range(commands):
            trial.world.submit("C1", value)
            trial.wait(interval)
    return trial.retries


@pytest.mark.quick_one_in(6)
@both_revisions
@pytest.mark.parametrize(
    ("interval", "value"),
    [(0.1, "incr n"), (1, "incr n"), (1, "set k " + "x" * 3_000)],
    ids=["often", "seldom", "large values"],
)
def test_a_client_learns_that_its_round_trip_has_risen(interval, value, revision):
    retries = lasting_retries(ProtocolConfig(2, 3, revision=revision), 0.8, interval, value)
    assert (retries > 0) is (revision == 6)


@pytest.mark.quick_one_in(20)
@pytest.mark.parametrize("seed", range(40))
def test_retries_end_on_any_steady_link_without_loss(seed):
    rng = random.Random(seed)
    config = ProtocolConfig(rng.randint(1, 3), 3, seed=seed)
    round_trip = rng.uniform(0.05, 1.2)
    interval = rng.choice((0.05, 0.2, 0.5, 1.5))
    value = "set k " + "x" * rng.choice((1, 1, 500, 3_000))
    assert lasting_retries(config, round_trip, interval, value, rng.choice((0, 0.1))) == 0


@both_revisions
def test_a_candidate_whose_prepares_have_left_does_not_give_way(revision):
    config = ProtocolConfig(2, 3, revision=revision)
    faults = (PlannedFault(4, "slow disks", (), 0.2), PlannedFault(6, "pause", ("L2",)))
    entries = []
    world = World(SimulationPlan(0, config, acts=faults, latency=DISTANT), [entries.append])
    world.run(6)
    entries.clear()
    assert world.run(10, lambda: any(type(entry.event) is Prepared for entry in entries))
    world.run(world.now + 0.37)
    world.inject(PlannedFault(world.now, "recover", ("L2",)))
    world.run(world.now + 0.8)
    yielded = {entry.node for entry in entries if type(entry.event) is Yielded}
    assert yielded == ({"L1", "L2"} if revision == 6 else {"L2"})


def stall_repeatedly(trial):
    for _ in range(8):
        trial.outage("pause", ACCEPTORS, 0.7)
        trial.wait(0.1)


@both_revisions
def test_repeated_stalls_do_not_protect_a_primary_that_cannot_receive(revision):
    trial = Trial(ProtocolConfig(2, 3, revision=revision), LATENCY, is_loaded=False)
    trial.do("deafen", trial.primary)
    stall_repeatedly(trial)
    assert trial.takeovers == (0 if revision == 6 else 1)


@pytest.mark.parametrize("seed", range(3))
def test_repeated_stalls_do_not_unseat_a_working_primary(seed):
    trial = Trial(ProtocolConfig(3, 3, seed=seed), LATENCY, is_loaded=False)
    stall_repeatedly(trial)
    assert trial.takeovers == 0
