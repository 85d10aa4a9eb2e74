"""Latency and throughput over a faulty network, compared with a calm one.

Time is simulated, so a seed gives the same figures on every machine.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Final

from benchmarks.measuring.harness import Progress, Table, make_rows
from benchmarks.measuring.scale import Scale
from benchmarks.protocol import wide_links
from paxos_engine.faults.profiles import PROFILES
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, Entry
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.world import World

SEEDS: Final = range(1, 6)
DEMO_SEEDS: Final = range(1, 31)
"""The time of `demo` depends on a few unlucky losses, so five seeds give no steady median."""

DEMO: Final = 1_000
FAILED: Final = ("A1", "A2")
TIMEOUT: Final = 300.0
"""The time limit, in simulated seconds."""

SERIAL_SECONDS: Final = 30.0
"""The duration of the serial workload, in simulated seconds."""

SETTLE: Final = 3.0

type Measure = Callable[[str, int], float]


class LossyWorld(World):
    """A simulated cluster with one ordered client on a faulty network.

    Args:
        network: the name of a fault profile.
        seed: the random seed.
        commands: the number of commands submitted at the start.
        failed: nodes that are down from the start.
    """

    def __init__(
        self, network: str, seed: int, commands: int = 1, failed: Sequence[str] = ()
    ) -> None:
        self.answered = 0
        plan = SimulationPlan(
            seed,
            ProtocolConfig(seed=seed, in_order=True),
            faults=PROFILES[network],
            acts=tuple(PlannedFault(0.0, "fail", (name,)) for name in failed),
            asks=(PlannedCommand(0.0, "C1", "incr n"),) * commands,
        )
        super().__init__(plan, (self._count,))

    def _count(self, entry: Entry) -> None:
        self.answered += isinstance(entry.event, Answered)

    def until_answered(self, count: int, timeout: float = TIMEOUT) -> None:
        """Run until `count` commands have been answered in total, or for `timeout` seconds."""
        self.run(self.now + timeout, lambda: self.answered >= count)


def demo(network: str, seed: int) -> float:
    """Return the seconds that 1,000 commands take with two acceptors down."""
    run = LossyWorld(network, seed, DEMO, FAILED)
    run.until_answered(DEMO)
    return run.now


def serial_rate(network: str, seed: int) -> float:
    """Return the replies per second with one command outstanding."""
    run = LossyWorld(network, seed)
    run.until_answered(1)
    end = run.now + SERIAL_SECONDS
    while run.now < end:
        run.submit("C1", "incr n")
        run.until_answered(run.answered + 1, end - run.now)
    return (run.answered - 1) / SERIAL_SECONDS


def takeover(network: str, seed: int) -> float:
    """Return the seconds from the failure of the primary to the next answer, as a mean of 20."""
    return sum(_takeover(network, 100 * seed + which) for which in range(20)) / 20


def _takeover(network: str, seed: int) -> float:
    run = LossyWorld(network, seed)
    run.until_answered(1)
    run.run(run.now + SETTLE + 0.03 * (seed % 7))  # at any moment between two heartbeats
    roles = {name: run.node(name).role for name in run.plan.shape.leader_names}
    [primary, *_] = [
        name
        for name, role in roles.items()
        if isinstance(role, PaxosLeader) and role.state is LeaderState.PRIMARY
    ]
    start = run.now
    run.inject(PlannedFault(start, "fail", (primary,)))
    run.submit("C1", "incr n")
    run.until_answered(run.answered + 1)
    return run.now - start


FIGURES: Final[dict[str, Measure]] = {
    "s for 1,000 commands, A1 and A2 failed": demo,
    "answers/s, one after the other": serial_rate,
    "s from a failed primary to the next answer": takeover,
}


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Return a table for each figure, and one for large values."""
    for figure, simulate in FIGURES.items():
        seeds = DEMO_SEEDS if simulate is demo else SEEDS
        if scale.is_quick:
            seeds = seeds[:1]
        results = {}
        for network in ("calm", "lossy", "hostile"):
            progress(f"{figure}, {network}")
            results[network] = [{figure: simulate(network, seed)} for seed in seeds]
        yield Table(f"{figure}, in simulated time", make_rows(results, ["calm"]))
    yield from wide_links.measure(scale, progress)
