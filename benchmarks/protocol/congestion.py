"""A burst on narrow links: the bytes that it takes, and the waits after it.

Three hosts each run a leader and an acceptor, and the client is not on the primary's host. Time is
simulated, so the figures are the same on every machine. The reference sends the same commands over
the same links, with timeouts so long that nothing is repeated.
"""

from collections.abc import Iterator
from dataclasses import replace
from statistics import median
from typing import Final

from benchmarks.measuring.harness import Progress, Table, make_rows
from benchmarks.measuring.scale import Scale
from paxos_engine.node.inputs import Call
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, Entry
from paxos_engine.roles.leading.election import Timing
from paxos_engine.simulation.plan import LATENCY, PlannedCommand, SimulationPlan
from paxos_engine.simulation.uplinks import BYTES_PER_MBIT, Bandwidth
from paxos_engine.simulation.world import World

THREE_HOSTS: Final = ProtocolConfig(leaders=3, acceptors=3)
MBITS: Final = (2, 10, 100)
BURSTS: Final = {20: 1_000, 1_000: 400, 10_000: 100, 40_000: 80}
"""The number of commands, by the bytes of a value."""

REMOTE_COPIES: Final = 4
"""How often a value leaves the primary's host."""

STEADY_SHARE: Final = 0.6
TIMEOUT: Final = 300.0

BYTES_TITLE: Final = "a burst on narrow links, in simulated time"
WAITS_TITLE: Final = "a burst of 40 during a load of 60 % of a link, in simulated time"
BYTES: Final = "bytes/needed"
WAITS: Final = "wait after/before"
WORST: Final = "the worst"


class _PatientTiming(Timing):
    @property
    def retry_after(self) -> float:
        return self.retransmit_after


NO_REPEATS: Final = _PatientTiming(retransmit_after=10 * TIMEOUT, catch_up_after=TIMEOUT)


class NarrowWorld(World):
    """A cluster that has answered a few short commands, and whose hosts send `mbit` Mbit/s."""

    def __init__(
        self,
        mbit: float,
        config: ProtocolConfig = THREE_HOSTS,
        latency: tuple[float, float] = LATENCY,
    ) -> None:
        self.waits: list[float] = []
        warm_up = tuple(PlannedCommand(1 + n / 20, "C1", "incr n") for n in range(10))
        bandwidth = Bandwidth(mbit * BYTES_PER_MBIT)
        plan = SimulationPlan(
            config.seed, config, asks=warm_up, latency=latency, bandwidth=bandwidth
        )
        super().__init__(plan, (self.observe,))
        self.run(2.0)
        self.waits.clear()

    def observe(self, entry: Entry) -> None:
        """Record the wait of each answered command."""
        if isinstance(entry.event, Answered):
            self.waits.append(entry.event.seconds)

    @property
    def sent_bytes(self) -> int:
        """What all hosts have sent so far."""
        return sum(uplink.offered_bytes for uplink in self.uplinks.values())

    def submit_burst(self, value: str, count: int) -> None:
        """Submit `value` through C1, `count` times at once."""
        self.cluster.call("C1", Call("submit", (value,) * count), self.now)
        self._schedule_wakeup("C1")

    def bytes_for(self, value: str, count: int) -> int:
        """Submit a burst; return the bytes that the hosts send until it is answered."""
        before = self.sent_bytes
        self.submit_burst(value, count)
        self.until_answered(len(self.waits) + count)
        return self.sent_bytes - before

    def until_answered(self, count: int) -> None:
        """Run until `count` commands are answered in total; raise RuntimeError if they are not."""
        if not self.run(self.now + TIMEOUT, lambda: len(self.waits) >= count):
            raise RuntimeError(f"{len(self.waits)} of {count} commands were answered")


def write_of(size: int) -> str:
    """Return a command of `size` bytes."""
    return "set k ".ljust(size, "x")


def burst(
    mbit: float, size: int, count: int, config: ProtocolConfig = THREE_HOSTS
) -> dict[str, float]:
    """Return the seconds of a burst, and its bytes as a multiple of those without repeats."""
    world = NarrowWorld(mbit, config)
    reference = NarrowWorld(mbit, replace(config, timing=NO_REPEATS))
    value = write_of(size)
    ratio = world.bytes_for(value, count) / reference.bytes_for(value, count)
    return {BYTES: ratio, "s": max(world.waits)}


def recovery(mbit: float, size: int, config: ProtocolConfig = THREE_HOSTS) -> dict[str, float]:
    """Compare the median waits of the first and last 20 commands of a load with a burst in it."""
    world = NarrowWorld(mbit, config)
    interval = REMOTE_COPIES * size / (STEADY_SHARE * mbit * BYTES_PER_MBIT)
    counts = [1] * 20 + [40] + [1] * 140  # without repeats, the queue is gone after 60
    for count in counts:
        world.submit_burst(write_of(size), count)
        world.run(world.now + interval)
    world.until_answered(sum(counts))
    return {WAITS: median(world.waits[-20:]) / median(world.waits[:20]), "s": max(world.waits)}


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Return a table of the bytes, and one of the waits."""
    bursts = {}
    recoveries = {}
    for mbit in (10,) if scale.is_quick else MBITS:
        progress(f"{mbit} Mbit/s")
        for size, count in BURSTS.items():
            bursts[f"{mbit} Mbit/s, {count:,} x {size:,} B"] = burst(mbit, size, count)
        for size in (10_000, 40_000):
            recoveries[f"{mbit} Mbit/s, {size:,} B"] = recovery(mbit, size)
    yield table_with_worst(BYTES_TITLE, bursts, BYTES)
    yield table_with_worst(WAITS_TITLE, recoveries, WAITS)


def table_with_worst(title: str, cases: dict[str, dict[str, float]], unit: str) -> Table:
    """Return a row for each case, and again the one with the highest figure in `unit`."""
    results = {name: [figures] for name, figures in cases.items()}
    results[WORST] = [max(cases.values(), key=lambda figures: figures[unit])]
    return Table(title, make_rows(results, []))
