"""Outages and losses where no link is full, so that holding values back gains nothing.

The reference is protocol revision 3, as in version 0.7.0, where every timeout repeats everything.
The cluster has seen only short commands before, so it has not measured its links.
"""

import random
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import product
from statistics import mean
from typing import Final

from benchmarks.measuring.harness import Progress, Table
from benchmarks.measuring.scale import Scale
from benchmarks.protocol.congestion import THREE_HOSTS, NarrowWorld, table_with_worst, write_of
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.simulation.plan import PlannedFault

REPEATS_EVERYTHING: Final = replace(THREE_HOSTS, revision=3)
ORDERED: Final = replace(THREE_HOSTS, in_order=True)
MBIT: Final = 10_000
"""With any bandwidth, the simulator loses single datagrams, as a real network does."""

BURSTS: Final = {20: 200, 1_000: 10, 3_000: 10, 40_000: 10}
"""The number of commands, by the bytes of a value."""

ROUND_TRIPS: Final = (0.002, 0.1)
SEEDS: Final = range(20)
OUTAGE_SECONDS: Final = (0.5, 4.0)
LOSS: Final = 0.3

TITLE: Final = "large values on wide links, as a mean in simulated time"
RATIO: Final = "s/s of 0.7.0"


class WideWorld(NarrowWorld):
    """Three hosts that are `round_trip` seconds apart."""

    def __init__(self, round_trip: float, config: ProtocolConfig = THREE_HOSTS) -> None:
        super().__init__(MBIT, config, latency=(0.45 * round_trip, 0.5 * round_trip))
        self.rng = random.Random(config.seed)
        self.run(self.now + self.rng.uniform(0, config.timing.heartbeat_every))

    def apply(self, fault: str, *nodes: str) -> None:
        """Inject `fault` into each of `nodes` now."""
        for node in nodes:
            self.inject(PlannedFault(self.now, fault, (node,)))

    def seconds_until_answered(self, count: int) -> float:
        """Run until `count` commands are answered in total; return how long that took."""
        start = self.now
        self.until_answered(count)
        return self.now - start


type Situation = Callable[[WideWorld, str, int], float]


def lost_quorum(world: WideWorld, value: str, count: int) -> float:
    """Return the seconds from the return of a quorum until the waiting commands are answered."""
    world.apply("fail", "A1", "A2")
    world.submit_burst(value, count)
    world.run(world.now + world.rng.uniform(*OUTAGE_SECONDS))
    world.apply("recover", "A1", "A2")
    return world.seconds_until_answered(count)


def cut_off_client(world: WideWorld, value: str, count: int) -> float:
    """Return the seconds from the return of the client until its commands are answered."""
    world.faults.partition([("C1",)])
    world.submit_burst(value, count)
    world.run(world.now + world.rng.uniform(*OUTAGE_SECONDS))
    world.faults.heal()
    return world.seconds_until_answered(count)


def lossy_burst(world: WideWorld, value: str, count: int) -> float:
    """Return the seconds that a burst takes under `LOSS`."""
    world.faults.set_everywhere(LinkFaults(loss=LOSS))
    world.submit_burst(value, count)
    return world.seconds_until_answered(count)


def failover(world: WideWorld, value: str, count: int) -> float:
    """Return the seconds that a burst takes if the primary and another leader have just failed."""
    world.apply("fail", "L1", "L3")
    world.submit_burst(value, count)
    return world.seconds_until_answered(count)


SITUATIONS: Final[dict[str, Situation]] = {
    "a quorum returns": lost_quorum,
    "the client returns": cut_off_client,
    f"{LOSS * 100:.0f} % loss": lossy_burst,
    "a failover": failover,
}


def compare(
    situation: Situation, size: int, round_trip: float, seeds: range = SEEDS
) -> dict[str, float]:
    """Return the mean seconds of `situation`, and their ratio to those of version 0.7.0."""

    def mean_seconds(config: ProtocolConfig) -> float:
        worlds = (WideWorld(round_trip, replace(config, seed=seed)) for seed in seeds)
        return mean(situation(world, write_of(size), BURSTS[size]) for world in worlds)

    seconds = mean_seconds(ORDERED)
    return {RATIO: seconds / mean_seconds(REPEATS_EVERYTHING), "s": seconds}


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Return a table with a row for each situation, size and round trip."""
    seeds = SEEDS[:1] if scale.is_quick else SEEDS
    cases = {}
    for name, size, round_trip in product(SITUATIONS, BURSTS, ROUND_TRIPS):
        case = f"{name}, {BURSTS[size]} x {size:,} B, {round_trip * 1000:.0f} ms"
        progress(case)
        cases[case] = compare(SITUATIONS[name], size, round_trip, seeds)
    yield table_with_worst(TITLE, cases, RATIO)
