"""Simulator speed in deliveries and timers per second, compared with a bare event loop.

The bare loop does the minimum for a discrete-event simulation: it pops tuples from a heap in time
order, with the same message pattern as ours.
"""

import heapq
import random
import time
from collections.abc import Iterator
from functools import partial
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from paxos_engine import relax_collector
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.simulation.plan import LATENCY, PlannedCommand, SimulationPlan
from paxos_engine.simulation.trial import RunChecker
from paxos_engine.simulation.world import World

COMMANDS: Final = 2_000
EXPLORE_RUNS: Final = 200
ACCEPTORS: Final = 5
LEADERS: Final = 2
INTERVAL: Final = 0.002
"""Seconds between commands, short enough that several are in flight."""

ELECTION_SECONDS: Final = 3.0
"""Seconds within which a leader is elected."""

HEAP: Final = "bare heap loop"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the simulator's speed and, if there is a baseline, the time of `explore`."""
    commands = COMMANDS // 10 if scale.is_quick else COMMANDS
    samplers: dict[str, Sampler] = {
        HEAP: partial(run_isolated, bare, 10 * commands),
        "checks off": partial(run_isolated, simulated, commands, checks=False),
        "checks on": partial(run_isolated, simulated, commands, checks=True),
    }
    table = Table(f"{commands:,} commands, one core")
    table.rows = make_rows(interleave(samplers, scale.rounds, progress), [HEAP])
    yield table
    if scale.baseline:
        # The simulator's classes are private, so versions are compared through the command.
        runs = 10 if scale.is_quick else EXPLORE_RUNS
        samplers = versions.command_samplers(
            scale, "explore", "--runs", str(runs), "--seed", "0", "--jobs", "1"
        )
        results = interleave(samplers, scale.rounds, progress)
        yield Table(f"explore, {runs} runs", make_rows(results, [versions.BASELINE]))


def simulated(commands: int, *, checks: bool) -> dict[str, float]:
    """Time a fault-free simulation, with the garbage collector tuned as in `explore`."""
    relax_collector()
    checker = RunChecker()
    asks = tuple(
        PlannedCommand(ELECTION_SECONDS + n * INTERVAL, "C1", f"set k{n % 9} {n}")
        for n in range(commands)
    )
    plan = SimulationPlan(1, ProtocolConfig(leaders=LEADERS, acceptors=ACCEPTORS), asks=asks)
    world = World(plan, (checker.observe,) if checks else ())
    world.run(ELECTION_SECONDS - INTERVAL)
    first = len(world.steps)
    entries = world.count
    start = time.process_time()
    world.run(ELECTION_SECONDS + commands * INTERVAL + 1)
    seconds = time.process_time() - start
    if checker.violation is not None:
        raise RuntimeError(f"an invariant was violated: {checker.violation.text}")
    turns = [step for step in world.steps[first:] if step.kind == "turn"]
    count = sum(max(1, len(step.what)) for step in turns)
    return {
        "deliveries and timers/s": count / seconds,
        "trace entries/s": (world.count - entries) / seconds,
        "us a command": seconds / commands * 1e6,
    }


def bare(commands: int) -> dict[str, float]:
    """Time the bare event loop."""
    rng = random.Random(1)
    heap: list[tuple[float, int, str, str, str, int]] = []
    sequence = 0
    votes: dict[int, int] = {}
    acceptors = [f"A{n}" for n in range(1, ACCEPTORS + 1)]
    leaders = [f"L{n}" for n in range(1, LEADERS + 1)]

    def send(now: float, sender: str, to: str, kind: str, instance: int) -> None:
        nonlocal sequence
        sequence += 1
        at = now + rng.uniform(*LATENCY)
        heapq.heappush(heap, (at, sequence, sender, to, kind, instance))

    start = time.process_time()
    for instance in range(commands):
        send(instance * INTERVAL, "C1", "L2", "request", instance)
    count = 0
    while heap:
        now, _, _, to, kind, instance = heapq.heappop(heap)
        count += 1
        match kind:
            case "request":
                for acceptor in acceptors:
                    send(now, to, acceptor, "accept", instance)
            case "accept":
                for leader in leaders:
                    send(now, to, leader, "accepted", instance)
            case "accepted" if to == "L2":
                votes[instance] = votes.get(instance, 0) + 1
                if votes[instance] == ACCEPTORS // 2 + 1:
                    send(now, to, "C1", "reply", instance)
    seconds = time.process_time() - start
    return {"deliveries and timers/s": count / seconds, "us a command": seconds / commands * 1e6}
