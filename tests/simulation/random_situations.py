"""Situations that are drawn at random, because a table holds only those that we thought of.

Each is played with the same seeds under the current revision and the two before. This prints those
of the situations 0 to 499 that are clearly worse now:

    python -m tests.simulation.random_situations 0 500
"""

import argparse
import math
import random
from functools import cache
from statistics import mean, stdev
from typing import NamedTuple

from paxos_engine.faults.profiles import PROFILES
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.revisions.selection import CURRENT_REVISION
from paxos_engine.simulation.plan import LATENCY
from tests.simulation.situations import Cost, Trial

EARLIER_REVISIONS = (CURRENT_REVISION - 1, CURRENT_REVISION - 2)

SCREENING_SEEDS = range(2)
CONFIRMING_SEEDS = range(2, 14)
"""Played only if the screening looks worse. They are fresh, or bad luck would count twice."""

WORSE_FACTOR = 1.25
WORSE_MARGIN = Cost(longest_wait=0.1, mean_wait=0.05, takeovers=0.25, retries=3)
MIN_STANDARD_ERRORS = 2.5
"""How far the mean of the paired differences must lie above zero."""


def _all_nodes(trial):
    config = trial.config
    return (*config.acceptor_names, *config.leader_names, *config.client_names)


OUTAGES = {
    "primary stalls": ("pause", lambda trial: [trial.primary]),
    "primary restarts": ("crash", lambda trial: [trial.primary]),
    "primary is cut off": ("partition", lambda trial: [trial.primary]),
    "client is cut off": ("partition", lambda trial: ["C1"]),
    "acceptors stall": ("pause", lambda trial: trial.config.acceptor_names),
    "quorum is lost": ("fail", lambda trial: trial.config.acceptor_names[:-1]),
    "everything freezes": ("pause", _all_nodes),
}
"""The faults that end after their seconds: what happens, and to which nodes."""

SLOWDOWNS = {
    "primary's links slow down": lambda trial, seconds: trial.slow_links(
        trial.primary, seconds / 6
    ),
    "client's links slow down": lambda trial, seconds: trial.slow_links("C1", seconds / 6),
    "disks slow down": lambda trial, seconds: trial.slow_disks(seconds / 2),
    "burst of commands": lambda trial, seconds: trial.submit(round(20 * seconds)),
}

LASTING_FAILURES = {"primary fails": "fail", "primary cannot receive": "deafen"}
"""A situation has at most one of these, so that a leader is left."""


class Fault(NamedTuple):
    """A fault, its duration or strength in seconds, and the time until the next one."""

    name: str
    seconds: float
    pause: float

    def inject(self, trial):
        if self.name in OUTAGES:
            kind, nodes = OUTAGES[self.name]
            trial.outage(kind, nodes(trial), self.seconds)
        elif self.name in SLOWDOWNS:
            SLOWDOWNS[self.name](trial, self.seconds)
        else:
            trial.do(LASTING_FAILURES[self.name], trial.primary)
        trial.wait(self.pause)


class RandomSituation(NamedTuple):
    """A cluster, its load and its faults. Times are in seconds, and 0 means none or no limit."""

    leaders: int
    acceptors: int
    clients: int
    round_trip: float
    command_interval: float
    network: str
    bytes_per_second: int
    sync: float
    faults: tuple[Fault, ...]


def draw(number):
    """Return the situation with this number."""
    rng = random.Random(f"situation {number}")
    names = [rng.choice([*OUTAGES, *SLOWDOWNS, *LASTING_FAILURES])]
    if rng.random() < 2 / 3:
        failures = () if names[0] in LASTING_FAILURES else LASTING_FAILURES
        names.append(rng.choice([*OUTAGES, *SLOWDOWNS, *failures]))
    faults = [Fault(name, rng.randint(3, 20) / 10, rng.randint(0, 6) / 10) for name in names]
    return RandomSituation(
        leaders=rng.choice((2, 2, 3)),
        acceptors=rng.choice((3, 3, 5)),
        clients=rng.choice((1, 1, 3)),
        round_trip=rng.choice((0, 0, 0.04, 0.15, 0.3)),
        command_interval=rng.choice((0, 0.05, 0.2, 0.5)),
        network=rng.choice(("calm", "calm", "jittery", "lossy", "hostile")),
        bytes_per_second=rng.choice((0, 0, 0, 16_000, 64_000)),
        sync=rng.choice((0, 0, 0.02, 0.2)),
        faults=tuple(faults),
    )


@cache
def cost_of(situation, revision, seed):
    """Play a situation once."""
    shape = (situation.leaders, situation.acceptors, situation.clients)
    config = ProtocolConfig(*shape, seed=seed, revision=revision)
    one_way = situation.round_trip / 2
    latency = (0.92 * one_way, one_way) if one_way else LATENCY
    trial = Trial(config, latency, is_loaded=situation.command_interval > 0)
    trial.interval = situation.command_interval * situation.clients
    trial.world.faults.set_everywhere(PROFILES[situation.network])
    if situation.bytes_per_second:
        trial.world.faults.set_bandwidth(situation.bytes_per_second)
    if situation.sync:
        trial.slow_disks(situation.sync)
    trial.wait(1)
    trial.reset_cost()
    for fault in situation.faults:
        fault.inject(trial)
    trial.recovery(2)
    return trial.final_cost()


class Comparison(NamedTuple):
    """One figure of `Cost` for each seed, under the current revision and an earlier one."""

    revision: int
    figure: str
    today: list[float]
    earlier: list[float]

    @property
    def is_worse(self):
        margin = getattr(WORSE_MARGIN, self.figure)
        return mean(self.today) > WORSE_FACTOR * mean(self.earlier) + margin

    @property
    def is_significant(self):
        differences = [new - old for new, old in zip(self.today, self.earlier, strict=True)]
        standard_error = stdev(differences) / math.sqrt(len(differences))
        return mean(differences) > MIN_STANDARD_ERRORS * standard_error

    def __str__(self):
        before = f"{mean(self.earlier):.2f} under revision {self.revision}"
        return f"{self.figure} {mean(self.today):.2f}, was {before}"


def compare(situation, revision, seeds):
    """Return a comparison for each figure."""
    today = [cost_of(situation, CURRENT_REVISION, seed)._asdict() for seed in seeds]
    earlier = [cost_of(situation, revision, seed)._asdict() for seed in seeds]
    return [
        Comparison(revision, name, [cost[name] for cost in today], [cost[name] for cost in earlier])
        for name in Cost._fields
    ]


def clearly_worse(situation, revisions=EARLIER_REVISIONS):
    """Return the comparisons in which the current revision is worse, and not by chance."""
    found = []
    for revision in revisions:
        if any(figure.is_worse for figure in compare(situation, revision, SCREENING_SEEDS)):
            figures = compare(situation, revision, CONFIRMING_SEEDS)
            found += [figure for figure in figures if figure.is_worse and figure.is_significant]
    return found


def main():
    parser = argparse.ArgumentParser(description="Print the situations that are clearly worse now.")
    parser.add_argument("first", type=int, help="the number of the first situation")
    parser.add_argument("count", type=int, help="how many situations to play")
    arguments = parser.parse_args()
    numbers = range(arguments.first, arguments.first + arguments.count)
    for number in numbers:
        if worse := clearly_worse(draw(number)):
            print(f"{number}: {draw(number)}", *worse, sep="\n    ", flush=True)
    for revision in (CURRENT_REVISION, *EARLIER_REVISIONS):
        costs = [cost_of(draw(n), revision, seed) for n in numbers for seed in SCREENING_SEEDS]
        means = (f"{name} {mean(getattr(c, name) for c in costs):.3f}" for name in Cost._fields)
        print(f"the means under revision {revision}:", ", ".join(means))


if __name__ == "__main__":
    main()
