"""Gives a random plan ordered clients, and bursts of commands that may be chosen too early."""

import random
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.simulation.plan import LATENCY, PlannedCommand, PlannedFault, SimulationPlan

BURST_SIZES: Final = (3, 8, 20)

PAUSES: Final = (0.0, 0.001, 0.01)
"""The seconds between two commands of a burst. Without a pause, they share their datagrams."""

TAKEOVER_PROBABILITY: Final = 0.8
"""Fraction of bursts whose first command is left behind by a takeover."""

LEAD_SECONDS: Final = 0.6
"""How long before a burst its leader takes over. Its client finds that one half-way."""

CALM_START_PROBABILITY: Final = 0.6
"""Fraction of runs that begin with a burst. Other faults and delays often spoil its takeover."""

CALM_SECONDS: Final = LEAD_SECONDS + 0.1
"""The time of that burst, by which all else is postponed."""

HEAD_START: Final = 0.005
"""The seconds by which the first command of a burst precedes the others."""


def with_ordered_bursts(plan: SimulationPlan, values: Sequence[str]) -> SimulationPlan:
    """Return `plan` with ordered clients and up to three bursts, of the templates in `values`."""
    rng = random.Random(f"{plan.seed}/order")
    # With one instance in flight, or one leader, no command overtakes another in the log.
    pipeline = max(plan.shape.pipeline, 4)
    config = replace(
        plan.shape, in_order=True, pipeline=pipeline, leaders=max(plan.shape.leaders, 2)
    )
    is_calm = rng.random() < CALM_START_PROBABILITY
    if is_calm:
        plan = _with_calm_start(plan)
    times = [rng.uniform(CALM_SECONDS, plan.storm - 0.3) for _ in range(rng.randint(1, 3))]
    if is_calm:
        times[0] = CALM_SECONDS
    commands = list(plan.asks)
    faults = list(plan.acts)
    for t in times:
        commands += _burst(rng, rng.choice(config.client_names), t, values)
        if rng.random() < TAKEOVER_PROBABILITY:
            faults += _takeover_after_late_accepts(rng, config, t)
    commands.sort(key=lambda command: command.t)
    return replace(plan, shape=config, asks=tuple(commands), acts=tuple(sorted(faults)))


def _with_calm_start(plan: SimulationPlan) -> SimulationPlan:
    """Postpone all of `plan` by `CALM_SECONDS`, and drop its random delays."""
    return replace(
        plan,
        faults=replace(plan.faults, delay=0.0),
        latency=LATENCY,
        acts=tuple(fault._replace(t=fault.t + CALM_SECONDS) for fault in plan.acts),
        asks=tuple(command._replace(t=command.t + CALM_SECONDS) for command in plan.asks),
        storm=plan.storm + CALM_SECONDS,
    )


def _burst(
    rng: random.Random, client: str, t: float, values: Sequence[str]
) -> list[PlannedCommand]:
    pause = rng.choice(PAUSES)
    later = [t + HEAD_START + index * pause for index in range(rng.choice(BURST_SIZES))]
    return [
        PlannedCommand(at, client, rng.choice(values).format(k=rng.choice("ab"), n=n, m=n + 1))
        for n, at in enumerate([t - LEAD_SECONDS / 2, t, *later])
    ]


def _takeover_after_late_accepts(
    rng: random.Random, config: ProtocolConfig, t: float
) -> list[PlannedFault]:
    """Delay what a primary sends at `t`, and replace it once the later commands are accepted."""
    old, new = rng.sample(config.leader_names, 2)
    return [
        PlannedFault(t - LEAD_SECONDS, "suspect", (old,)),
        PlannedFault(t - 0.001, "slow link", (old,), rng.uniform(0.5, 2.0)),
        PlannedFault(t + HEAD_START, "links as before"),
        PlannedFault(t + rng.uniform(0.01, 0.05), "suspect", (new,)),
    ]
