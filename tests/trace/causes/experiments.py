"""Runs of a simulated cluster under a load, with any selection of a seed's faults."""

import random
from functools import cache
from typing import NamedTuple

from paxos_engine import Entry
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.simulation.plan import PlannedFault, SimulationPlan
from paxos_engine.simulation.world import World

TICK = 0.1
"""A command is submitted at each tick."""

ZERO = 1.0
"""The time of the first tick, by which a leader has taken over."""

BARRIERS = ("split", "cut")
LAST_START = 50
DRAIN_TICKS = 10
SYNC_SECONDS = 0.6

BYTES_PER_SECOND = (4_000, 1_000_000)
"""One is too little for the load, and the other is harmless."""


class Fault(NamedTuple):
    """A fault, with the ticks at which it is injected and repaired."""

    start: int
    end: int
    kind: str
    nodes: tuple[str, ...] = ()


class Outcome(NamedTuple):
    """What happened in a run."""

    waits: dict[int, float]  # by the tick of the command
    takeovers: list[float]  # in ticks
    entries: list[Entry]


def draw(seed: int) -> tuple[ProtocolConfig, tuple[Fault, ...]]:
    """Return a cluster and four faults, most of which overlap."""
    rng = random.Random(seed)
    count = rng.choice([3, 5, 5])
    phase2 = rng.choice([0, 0, 0, 2, count - 1])
    config = ProtocolConfig(
        acceptors=count,
        leaders=rng.choice([2, 2, 3]),
        phase1=count + 1 - phase2 if phase2 else 0,
        phase2=phase2,
        mode=rng.choice(["multi", "multi", "multi", "classic"]),
    )
    acceptors = [f"A{n + 1}" for n in range(count)]
    leaders = [f"L{n + 1}" for n in range(config.leaders)]

    def some_acceptors(fewest: int, most: int) -> list[str]:
        return sorted(rng.sample(acceptors, rng.randint(fewest, most)))

    targets = [(rng.choice(["down", "paused"]), (name,)) for name in [*acceptors, *leaders]]
    targets += [("split", (rng.choice(leaders), *some_acceptors(0, count // 2)))] * 2
    targets += [("cut", (rng.choice(leaders), *some_acceptors(1, count - 1)))] * 2
    targets += [("slow disk", rng.choice([(), tuple(some_acceptors(1, 2)), (leaders[-2],)]))] * 2
    targets += [(rng.choice(["jittery", "lossy", "hostile"]), ())] * 2
    targets += [("narrow", ())]
    chosen = dict.fromkeys(rng.sample(targets, 4))
    starts = rng.sample(range(10, LAST_START + 1, 10), len(chosen))
    faults = [
        Fault(start, start + rng.choice([15, 25, 35]), *target)
        for target, start in zip(chosen, starts, strict=True)
    ]
    healed = max((it.end for it in faults if it.kind in BARRIERS), default=0)
    faults = [it._replace(end=healed) if it.kind in BARRIERS else it for it in faults]
    return config, tuple(sorted(faults))


@cache
def run(seed: int, faults: tuple[Fault, ...]) -> Outcome:
    """Run a seed's cluster with `faults`, and give it time to answer every command."""
    entries = []
    world = World(SimulationPlan(seed, draw(seed)[0]), (entries.append,))
    ticks = max((fault.end for fault in faults), default=0) + DRAIN_TICKS
    for tick in range(ticks):
        world.run(ZERO + tick * TICK)
        _change_faults(world, faults, tick)
        world.submit("C1", f"work-{tick}")
    while len(answers := _events(entries, ev.Answered)) < ticks:
        assert world.now < 60, (seed, faults)
        world.run(world.now + 1)
    waits = {answer.event.sequence - 1: answer.event.seconds for answer in answers}
    takeovers = [(entry.t - ZERO) / TICK for entry in _events(entries, ev.BecamePrimary)]
    return Outcome(waits, takeovers, entries)


def _events(entries: list[Entry], kind: type[ev.Event]) -> list[Entry]:
    return [entry for entry in entries if type(entry.event) is kind]


def _change_faults(world: World, faults: tuple[Fault, ...], tick: int) -> None:
    ending = [fault for fault in faults if fault.end == tick]
    for fault in ending:
        _repair(world, fault)
    is_healed = any(fault.kind in BARRIERS for fault in ending)
    for fault in faults:
        is_lasting_barrier = fault.kind in BARRIERS and fault.start < tick < fault.end
        if fault.start == tick or (is_healed and is_lasting_barrier):
            _inject(world, fault)


def _inject(world: World, fault: Fault) -> None:
    match fault.kind:
        case "down" | "paused":
            kind = "fail" if fault.kind == "down" else "pause"
            world.inject(PlannedFault(world.now, kind, fault.nodes))
        case "split":
            world.faults.partition([fault.nodes])
        case "cut":
            leader, *acceptors = fault.nodes
            for acceptor in acceptors:
                world.faults.cut(leader, acceptor)
        case "slow disk":
            _slow_disks(world, SYNC_SECONDS, fault.nodes)
        case "narrow":
            world.faults.set_bandwidth(BYTES_PER_SECOND[fault.start // 10 % 2])
        case profile:
            world.faults.set_profile(profile)


def _repair(world: World, fault: Fault) -> None:
    match fault.kind:
        case "down" | "paused":
            world.inject(PlannedFault(world.now, "recover", fault.nodes))
        case "split" | "cut":
            world.faults.heal()
        case "slow disk":
            _slow_disks(world, 0.0, fault.nodes)
        case "narrow":
            world.faults.set_bandwidth(None)
        case _:
            world.faults.set_profile("calm")


def _slow_disks(world: World, seconds: float, nodes: tuple[str, ...]) -> None:
    if nodes:
        world.cluster.slow_disks.update(dict.fromkeys(nodes, seconds))
        world.faults.set_disk_delay(seconds, nodes)
    else:
        world.inject(PlannedFault(world.now, "slow disks", (), seconds))
