"""Helpers that journal a run and compare it with its replay."""

from __future__ import annotations

import random
from functools import partial

import msgspec

from paxos_engine import Cluster, ClusterConfig, Entry
from paxos_engine.inputs import Input
from paxos_engine.journal.past import Past
from paxos_engine.journal.rerun import Placed, Rerun
from paxos_engine.journal.setting import Setting
from paxos_engine.simulation.plan import Plan
from paxos_engine.simulation.world import World
from paxos_engine.trace.jsonform import to_line

ROOM = 1 << 28
"""A journal size that is large enough for any test run."""


def simulate(plan: Plan) -> tuple[list[Entry], Past]:
    """Run a plan through its fault and recovery phases; return the trace and the journal."""
    entries: list[Entry] = []
    given: list[tuple[str, Input]] = []
    world = World(plan, (entries.append,), write=lambda node, what: given.append((node, what)))
    world.run(plan.storm)
    world.heal()
    world.run(plan.storm + 10.0)
    return entries, written_down(world, entries, given)


def written_down(world: World, entries: list[Entry], given: list[tuple[str, Input]]) -> Past:
    """Journal a run in random chunks that separate events from their inputs, as threads do."""
    plan = world.plan
    nodes = [*world.cast.nodes]
    past = Past(Setting(plan.shape, "simulated", None), ROOM)
    numbered = [(nodes.index(node), what) for node, what in given]
    rng = random.Random(plan.seed)
    said = went_in = 0
    while said < len(entries) or went_in < len(given):
        more_said, more_in = said + rng.randrange(900), went_in + rng.randrange(900)
        past.take(numbered[went_in:more_in], entries[said:more_said])
        said, went_in = more_said, more_in
    return past


def run(config: ClusterConfig, commands: int) -> tuple[list[Entry], Past]:
    """Inject node faults into a real cluster under load; return the trace and the journal."""
    rng = random.Random(config.seed)
    cluster = Cluster(config)
    reader = cluster.trace.reader()
    with cluster:
        asked = []
        for number in range(commands):
            asked.append(cluster.submit(f"set k{number % 50} {number}"))
            if number % 40 == 20:
                node = rng.choice(cluster.nodes)
                power_cut = partial(cluster.crash, kind="power cut")
                rng.choice([cluster.fail, cluster.pause, cluster.crash, power_cut])(node)
                asked[-20].result(120)
                cluster.recover(node)
        for future in asked:
            future.result(120)
    assert cluster.past is not None
    return reader.drain(), cluster.past


def starts(past: Past) -> list[tuple[int, tuple[Placed, ...]]]:
    """Return the checkpoints from which the run can be replayed."""
    return [*past._starts]


def differs(entries: list[Entry], past: Past, start: tuple[int, tuple[Placed, ...]]) -> str:
    """Replay from `start`; describe the first mismatch with `entries`, or return "" if none."""
    first, nodes = start
    expected = [entry for entry in entries if entry.seq >= first]
    played = [*Rerun(past, nodes)]
    for was, now in zip(expected, played, strict=False):
        if _bytes_of(was) != _bytes_of(now):
            return f"{to_line(was)!r}\n{to_line(now)!r}"
    return "" if len(played) == len(expected) else f"{len(played)} of {len(expected)}"


def _bytes_of(entry: Entry) -> tuple[type, bytes]:
    return type(entry.event), msgspec.msgpack.encode(entry)
