"""Turns a random plan into a hard test of progress: lasting faults, takeovers, or a burst."""

import random
from dataclasses import replace
from typing import Final

from paxos_engine.faults.bandwidth import BYTES_PER_MBIT, Bandwidth
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.leading.election import Timing
from paxos_engine.simulation.plan import LATENCY, PlannedCommand, SimulationPlan
from paxos_engine.simulation.takeover_plans import with_takeovers

KINDS: Final = ("core", "core", "takeovers", "burst")
FLEXIBLE_PROBABILITY: Final = 0.4
THRIFTY_PROBABILITY: Final = 0.4
DEFAULT_TIMING_PROBABILITY: Final = 0.6

LONG_HOPS: Final = (0.1, 0.2, 0.4)
"""The longest way of a message, in election timeouts. A round trip must take less than one."""

LONG_HOP_PROBABILITY: Final = 0.5

VALUE_SIZES: Final = (0, 0, 3_000, 40_000)
"""The bytes of the values outside a burst; 0 for short commands."""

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
    if rng.random() < FLEXIBLE_PROBABILITY and not config.phase1:  # unless the user chose them
        config = _with_flexible_quorums(config, rng)
    kind = rng.choice(KINDS)
    if kind == "burst":
        return _with_burst(replace(plan, shape=config, latency=LATENCY), rng)
    leaders = max(config.leaders, rng.choice((2, 3)))  # so that one can fail, or stay out
    config = replace(config, leaders=leaders, distinguished=rng.choice((False, True)))
    plan = replace(plan, shape=config, latency=_latency(config.timing, rng))
    size = rng.choice(VALUE_SIZES)
    value = _large_write(size) if size else "incr a"
    return _with_core(plan, value) if kind == "core" else with_takeovers(plan, value, rng)


def _with_flexible_quorums(config: ProtocolConfig, rng: random.Random) -> ProtocolConfig:
    """Draw quorums that just meet."""
    phase1 = rng.randint(1, config.acceptors)
    return replace(config, phase1=phase1, phase2=config.acceptors + 1 - phase1)


def _latency(timing: Timing, rng: random.Random) -> tuple[float, float]:
    if rng.random() >= LONG_HOP_PROBABILITY:
        return LATENCY
    longest = rng.choice(LONG_HOPS) * timing.election_timeout
    return (longest * rng.choice((0.5, 0.9)), longest)


def _large_write(size: int) -> str:
    return f"set large {'x' * size}"


def _with_core(plan: SimulationPlan, value: str) -> SimulationPlan:
    commands = list(plan.asks)
    for delay in LATE_COMMANDS:
        for client in plan.shape.client_names:
            commands.append(PlannedCommand(plan.storm + delay, client, value))
    faults = tuple(fault for fault in plan.acts if fault.t <= plan.storm)  # no later repairs
    return replace(plan, asks=tuple(sorted(commands)), acts=faults, heals_only_core=True)


def _with_burst(plan: SimulationPlan, rng: random.Random) -> SimulationPlan:
    config = replace(plan.shape, pipeline=rng.choice((plan.shape.pipeline, 256)))
    bandwidth = Bandwidth(rng.choice((2, 10, 100)) * BYTES_PER_MBIT, rng.choice((32, 512)))
    size = rng.choice((1_000, 10_000, 40_000))
    count = rng.choice((10, 40))
    t = rng.uniform(0.0, plan.storm)
    client = rng.choice(config.client_names)
    write = PlannedCommand(t, client, _large_write(size))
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
