"""The plan of a simulated run: configuration, workload and fault schedule.

A plan alone determines a run, byte for byte, so it can be stored, rerun in another process, and
shrunk.
"""

from dataclasses import dataclass
from typing import Final, NamedTuple

from paxos_engine.faults.bandwidth import Bandwidth
from paxos_engine.faults.profiles import PERFECT, LinkFaults
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.trace.wording import counted

LATENCY: Final = (0.0002, 0.001)
"""The range of one-way LAN latency in seconds; random latency reorders datagrams."""


class PlannedFault(NamedTuple):
    """A scheduled fault, or the repair of one.

    Args:
        t: the true time in seconds.
        kind: fail, crash, partition, slow disks, clock and so on; see `SimulatedNodes.inject`
            and `World`.
        nodes: one node, the two ends of a link, or one side of a partition.
        amount: by kind, the seconds of a delay or clock jump, a fraction of a log, or a
            clock rate.
        after: an event name. If set, the fault waits past `t` until the first node emits
            this event.
    """

    t: float
    kind: str
    nodes: tuple[str, ...] = ()
    amount: float = 0.0
    after: str = ""


class PlannedCommand(NamedTuple):
    """A value that `client` submits at the time `t`."""

    t: float
    client: str
    value: str


@dataclass(frozen=True, slots=True)
class SimulationPlan:
    """The complete input of one simulated run.

    Args:
        seed: seeds the network's random generators, one per concern.
        shape: the protocol configuration.
        faults: the faults of every link during the fault period.
        acts: the scheduled faults, sorted by time.
        asks: the client commands, sorted by time.
        storm: the length of the fault period in seconds; then all recoverable faults heal.
        calm: the seconds allowed after healing for all commands to be answered.
        latency: the minimum and maximum one-way latency in seconds; unaffected by healing.
        bandwidth: the limit that the fault plan begins with, if any; unaffected by healing.
        heals_only_core: whether the faults outside a core stay (`core.py`).
        judges_takeovers: whether a working primary must stay, and fails at the end
            (`takeovers.py`).
    """

    seed: int
    shape: ProtocolConfig
    faults: LinkFaults = PERFECT
    acts: tuple[PlannedFault, ...] = ()
    asks: tuple[PlannedCommand, ...] = ()
    storm: float = 4.0
    calm: float = 60.0
    latency: tuple[float, float] = LATENCY
    bandwidth: Bandwidth | None = None
    heals_only_core: bool = False
    judges_takeovers: bool = False

    @property
    def size(self) -> str:
        """A short description of the plan's size."""
        return self.describe_size("act")

    def describe_size(self, fault_noun: str) -> str:
        """Count the nodes, commands and faults, and name the network; a fault is a `fault_noun`."""
        config = self.shape
        parts = [counted(config.leaders, "leader"), counted(config.acceptors, "acceptor")]
        parts += [counted(len(self.asks), "command"), counted(len(self.acts), fault_noun)]
        network = "a perfect network" if self.faults == PERFECT else "a network with faults"
        if self.heals_only_core:
            network = "a network with lasting faults"
        if self.bandwidth is not None:
            network += f" at {self.bandwidth.describe()}"
        return ", ".join([*parts, network])
