"""Helpers that journal a run and compare it with its replay."""

import random
from collections.abc import Iterable
from functools import partial

import msgspec

from paxos_engine import (
    ClusterConfig,
    Entry,
)
from paxos_engine.journal.past import Past
from paxos_engine.journal.replay import JournalReplay, NodeStart
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Input
from paxos_engine.roles.events import TurnsTaken
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.world import World
from paxos_engine.trace.recording.json_codec import to_line
from tests.runtime.driving import new_cluster

JOURNAL_BYTES = 1 << 28
"""A journal size that is large enough for any test run."""


def simulate(plan: SimulationPlan) -> tuple[list[Entry], Past]:
    """Run a plan through its fault and recovery phases; return the trace and the journal."""
    entries: list[Entry] = []
    inputs: list[tuple[str, Input]] = []
    world = World(plan, (entries.append,), write=lambda node, item: inputs.append((node, item)))
    world.run(plan.storm)
    world.heal()
    world.run(plan.storm + 10.0)
    return entries, write_journal(world, entries, inputs)


def write_journal(world: World, entries: list[Entry], inputs: list[tuple[str, Input]]) -> Past:
    """Journal a run in random chunks that separate events from their inputs, as threads do."""
    plan = world.plan
    nodes = list(world.cluster.nodes)
    past = Past(RunConfig(plan.shape, "simulated", None), JOURNAL_BYTES)
    numbered = [(nodes.index(node), item) for node, item in inputs]
    rng = random.Random(plan.seed)
    entry_start = 0
    input_start = 0
    while entry_start < len(entries) or input_start < len(inputs):
        entry_end = entry_start + rng.randrange(900)
        input_end = input_start + rng.randrange(900)
        past.take(numbered[input_start:input_end], entries[entry_start:entry_end])
        entry_start = entry_end
        input_start = input_end
    return past


def run(config: ClusterConfig, commands: int) -> tuple[list[Entry], Past]:
    """Inject node faults into a real cluster under load; return the trace and the journal."""
    rng = random.Random(config.seed)
    cluster = new_cluster(config)
    reader = cluster.trace.reader()
    with cluster:
        futures = []
        for number in range(commands):
            futures.append(cluster.submit(f"set k{number % 50} {number}"))
            if number % 40 == 20:
                node = rng.choice(cluster.nodes)
                power_cut = partial(cluster.crash, kind="power cut")
                rng.choice([cluster.fail, cluster.pause, cluster.crash, power_cut])(node)
                futures[-20].result(120)
                cluster.recover(node)
        for future in futures:
            future.result(120)
    assert cluster.past is not None
    return reader.drain(), cluster.past


def starts(past: Past) -> list[tuple[int, tuple[NodeStart, ...]]]:
    """Return the checkpoints from which the run can be replayed."""
    return [(seq, tuple(start.load())) for seq, start in past._starts]


def first_difference(
    entries: list[Entry], past: Past, start: tuple[int, tuple[NodeStart, ...]]
) -> str:
    """Replay from `start`; describe the first mismatch with `entries`, or return "" if none."""
    first, nodes = start
    expected = [entry for entry in entries if entry.seq >= first]
    replayed = list(JournalReplay(past, nodes))
    for was, now in zip(expected, replayed, strict=False):
        if _bytes_of(was) != _bytes_of(now):
            return f"{to_line(was)!r}\n{to_line(now)!r}"
    return "" if len(replayed) == len(expected) else f"{len(replayed)} of {len(expected)}"


def _bytes_of(entry: Entry) -> tuple[type, bytes]:
    return type(entry.event), msgspec.msgpack.encode(entry)


def without_turns(entries: Iterable[Entry]) -> list[Entry]:
    """Filter out `TurnsTaken` entries, which the journal stores in another form."""
    return [entry for entry in entries if not isinstance(entry.event, TurnsTaken)]
