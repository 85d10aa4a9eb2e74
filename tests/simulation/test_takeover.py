"""Takeovers on the virtual clock: soon after a failure, and seldom without one.

The measure is the interval of heartbeats. Each run lets the primary fail at another moment between
two of them.
"""

import random
from collections.abc import Iterable
from itertools import product
from statistics import median

import pytest

from paxos_engine.faults.profiles import PROFILES
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, BecamePrimary, Entry, Suspected
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.world import World
from tests.work_budget import one_in, seeds

CONFIG = ProtocolConfig()
HEARTBEAT_INTERVAL = CONFIG.timing.heartbeat_every
WARM_UP_SECONDS = 3.0
"""Seconds until there is a primary and its heartbeats have arrived."""


def played(plan: SimulationPlan, until: float) -> list[Entry]:
    """Play a plan and return its trace."""
    entries: list[Entry] = []
    World(plan, (entries.append,)).run(until)
    return entries


def takeover(seed: int, config: ProtocolConfig, asks_before: int = 0) -> float:
    """Let the primary fail; return how many heartbeats later the next command is answered."""
    fails_at = WARM_UP_SECONDS + random.Random(seed).random() * HEARTBEAT_INTERVAL
    primary = f"L{config.leaders}"
    early = [PlannedCommand(fails_at - 0.0005, "C1", f"early {n}") for n in range(asks_before)]
    asks = (PlannedCommand(0.5, "C1", "first"), *early, PlannedCommand(fails_at, "C1", "after"))
    plan = SimulationPlan(
        seed, config, asks=asks, acts=(PlannedFault(fails_at, "fail", (primary,)),)
    )
    for entry in played(plan, fails_at + 20.0):
        event = entry.event
        if isinstance(event, Answered) and event.sequence == len(asks):
            return (entry.t - fails_at) / HEARTBEAT_INTERVAL
    raise AssertionError("the command is never answered")


def suspicions(entries: Iterable[Entry]) -> int:
    """Count the suspicions raised after there is a primary."""
    return sum(isinstance(e.event, Suspected) and e.t > WARM_UP_SECONDS for e in entries)


@pytest.mark.slow
@pytest.mark.parametrize(("leaders", "under_way"), one_in(3, product((2, 3, 5), (0, 16))))
@seeds(3, many=50)
def test_the_next_command_after_a_failure_is_answered_within_three_heartbeats(
    leaders: int, under_way: int, seeds: range
) -> None:
    took = [takeover(seed, ProtocolConfig(leaders=leaders), under_way) for seed in seeds]
    assert median(took) <= 2.7
    assert max(took) <= 3.0


@pytest.mark.slow
@pytest.mark.parametrize(("profile", "at_most"), [("calm", 0), ("jittery", 0), ("lossy", 6)])
@seeds(1, many=3)
def test_a_primary_that_leads_is_seldom_suspected_whatever_the_network_does(
    profile: str, at_most: int, seeds: range
) -> None:
    for seed in seeds:
        plan = SimulationPlan(seed, CONFIG, faults=PROFILES[profile])
        assert suspicions(played(plan, WARM_UP_SECONDS + 60.0)) <= at_most


@pytest.mark.parametrize("seconds", [-30.0, 3.0, 30.0])
def test_a_clock_that_jumps_makes_nobody_suspect_a_primary_that_leads(seconds: float) -> None:
    jumps = tuple(
        PlannedFault(WARM_UP_SECONDS + 5.0 * number, "clock jump", (name,), seconds)
        for number, name in enumerate(("L1", "A1", "A2"), start=1)
    )
    assert suspicions(played(SimulationPlan(1, CONFIG, acts=jumps), WARM_UP_SECONDS + 30.0)) == 0


@pytest.mark.slow
@pytest.mark.parametrize("rate", [0.3, 0.7, 1.5, 2.0])
def test_a_clock_that_runs_slow_or_fast_makes_nobody_suspect_one(rate: float) -> None:
    turned = (PlannedFault(WARM_UP_SECONDS, "clock", ("L1",), rate),)
    assert suspicions(played(SimulationPlan(1, CONFIG, acts=turned), WARM_UP_SECONDS + 30.0)) == 0


def test_a_leader_that_stood_still_suspects_nobody_when_it_goes_on() -> None:
    stood_still = (
        PlannedFault(WARM_UP_SECONDS, "pause", ("L1",)),
        PlannedFault(WARM_UP_SECONDS + 10.0, "recover", ("L1",)),
    )
    assert (
        suspicions(played(SimulationPlan(1, CONFIG, acts=stood_still), WARM_UP_SECONDS + 20.0)) == 0
    )


def test_a_claim_that_no_acceptor_hears_gives_way_to_whoever_leads() -> None:
    config = ProtocolConfig(leaders=2, acceptors=3)
    deaf = [("L2", acceptor) for acceptor in config.acceptor_names]
    links = [*deaf, *((to, sender) for sender, to in deaf), ("C1", "L1"), ("L1", "C1")]
    entries: list[Entry] = []
    world = World(
        SimulationPlan(1, config, asks=(PlannedCommand(2.0, "C1", "x"),)), (entries.append,)
    )
    for link in links:
        world.faults.cut(*link)
    world.run(10.0)
    answered = [entry for entry in entries if isinstance(entry.event, Answered)]
    assert answered, "L2, which the client reaches, hands on what it is asked"
    assert [e.node for e in entries if isinstance(e.event, BecamePrimary)] == ["L1"]
