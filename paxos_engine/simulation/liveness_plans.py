"""Turns a random plan into a hard test of progress: lasting faults, or a burst on narrow links."""

from __future__ import annotations

import random
from dataclasses import replace
from typing import Final

from paxos_engine.faults.bandwidth import BYTES_PER_MBIT, Bandwidth
from paxos_engine.roles.leading.election import Timing
from paxos_engine.simulation.plan import LATENCY, PlannedCommand, SimulationPlan

BURST_PROBABILITY: Final = 0.25
THRIFTY_PROBABILITY: Final = 0.4
DEFAULT_TIMING_PROBABILITY: Final = 0.6

LATE_COMMANDS: Final = (0.5, 4.0)
"""The seconds after the core has healed at which each client submits another command."""

BURST_SLACK: Final = 3.0
"""A run gets this many times the seconds that its burst needs on the primary's link."""

RECOVERY_SECONDS: Final = 20.0
"""What it gets besides, for elections and catching up."""


def for_liveness(plan: SimulationPlan) -> SimulationPlan:
    """Return the variant of `plan` that `explore --liveness` runs."""
    rng = random.Random(f"{plan.seed}/liveness")
    config = replace(plan.shape, thrifty=rng.random() < THRIFTY_PROBABILITY)
    if rng.random() < DEFAULT_TIMING_PROBABILITY:
        config = replace(config, timing=Timing())
    # Elections can only stop if a round trip is well below the election timeout.
    plan = replace(plan, shape=config, latency=LATENCY)
    return _with_burst(plan, rng) if rng.random() < BURST_PROBABILITY else _with_core(plan, rng)


def _with_core(plan: SimulationPlan, rng: random.Random) -> SimulationPlan:
    leaders = max(plan.shape.leaders, rng.choice((2, 3)))  # so that one can be outside the core
    config = replace(plan.shape, leaders=leaders, distinguished=rng.choice((False, True)))
    commands = list(plan.asks)
    for delay in LATE_COMMANDS:
        for client in plan.shape.client_names:
            commands.append(PlannedCommand(plan.storm + delay, client, "incr a"))
    faults = tuple(fault for fault in plan.acts if fault.t <= plan.storm)  # no later repairs
    return replace(
        plan, shape=config, asks=tuple(sorted(commands)), acts=faults, heals_only_core=True
    )


def _with_burst(plan: SimulationPlan, rng: random.Random) -> SimulationPlan:
    config = replace(plan.shape, pipeline=rng.choice((plan.shape.pipeline, 256)))
    bandwidth = Bandwidth(rng.choice((2, 10, 100)) * BYTES_PER_MBIT, rng.choice((32, 512)))
    size = rng.choice((1_000, 10_000, 40_000))
    count = rng.choice((10, 40))
    t = rng.uniform(0.0, plan.storm)
    client = rng.choice(config.client_names)
    write = PlannedCommand(t, client, f"set large {'x' * size}")
    read = PlannedCommand(t, client, "get large")
    burst = [write] + [rng.choice((write, write, read))] * (count - 1)
    needed_bytes = count * size * (config.leaders + config.acceptors)
    return replace(
        plan,
        shape=config,
        asks=tuple(sorted([*plan.asks, *burst], key=lambda command: command.t)),
        calm=RECOVERY_SECONDS + BURST_SLACK * needed_bytes / bandwidth.bytes_per_second,
        bandwidth=bandwidth,
    )
