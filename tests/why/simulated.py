"""A simulated cluster for injecting faults and applying the remedies that explanations offer."""

from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.node.inputs import Call
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Entry, WrittenOff
from paxos_engine.simulation.plan import PlannedFault, SimulationPlan
from paxos_engine.simulation.world import World
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.reason import Explanation
from paxos_engine.why.waits import explain_wait
from tests.why.oracle import unconfirmed
from tests.why.trace_prefix import TracePrefix

GROUP_FAULTS = ("partition", "cut", "heal")
"""Fault kinds that apply to a group of nodes, not to each node separately."""


class SimulatedCluster:
    """A cluster on a virtual clock, with its view."""

    def __init__(self, shape: ProtocolConfig, seed: int = 1) -> None:
        self.view = ClusterView()
        self.entries: list[Entry] = []
        self.world = World(SimulationPlan(seed, shape), (self.view.apply, self.entries.append))

    def explain_wait(self) -> Explanation:
        """Explain why the oldest command waits, and check the explanation against the events."""
        explained = explain_wait(self.view)
        assert explained is not None
        assert unconfirmed(TracePrefix(self.entries, now=self.view.now), explained) == []
        return explained

    def submit(self, value: str) -> None:
        """Submit a command."""
        self.world.submit("C1", value)

    def run(self, seconds: float) -> None:
        """Let time pass."""
        self.world.run(self.world.now + seconds)
        self.view.advance(self.world.now)

    def is_answered(self, seconds: float) -> bool:
        """Run for up to `seconds`; return whether all commands were answered."""
        self.world.run(self.world.now + seconds, lambda: not self.view.pending)
        self.view.advance(self.world.now)
        return not self.view.pending

    def inject(self, kind: str, *nodes: str) -> None:
        """Inject a fault; `kind` is as in `PlannedFault`."""
        for those in [nodes] if kind in GROUP_FAULTS else [(node,) for node in nodes]:
            self.world.inject(PlannedFault(self.world.now, kind, those))

    def slow_disks(self, seconds: float, *nodes: str) -> None:
        """Set the sync delay of the given nodes, or of all."""
        if nodes:
            self.world.cluster.slow_disks.update(dict.fromkeys(nodes, seconds))
            self.world.faults.set_disk_delay(seconds, nodes)
        else:
            self.world.cluster.slow_disks.clear()
            self.world.inject(PlannedFault(self.world.now, "slow disks", (), seconds))

    def network(self, **faults: float) -> None:
        """Give every link these faults, or none."""
        self.world.faults.clear_links()
        self.world.faults.set_everywhere(LinkFaults(**faults))

    def apply_remedy(self, remedy: tuple[str, ...]) -> None:
        """Apply the remedy that an explanation suggests."""
        match remedy:
            case ("recover" | "resume", *nodes):
                self.inject("recover", *nodes)
            case ("fail", *nodes):
                self.inject("fail", *nodes)
            case ("write off", *leaders):
                self._write_off(*leaders)
            case ("heal",):
                self.inject("heal")
            case ("calm",):
                self.network()
            case ("widen",):
                self.world.faults.set_bandwidth(None)
            case ("fast disks", *nodes):
                self.slow_disks(0.0, *nodes)
            case ("fill gaps",):
                self.inject("fill gaps", *self.world.plan.shape.leader_names)
            case _:
                assert not remedy, f"nobody can {remedy}"

    def _write_off(self, *leaders: str) -> None:
        for name in self.world.plan.shape.leader_names:
            self.world.cluster.call(name, Call("write off", leaders), self.world.now)
        entry = Entry(self.world.count, self.world.now, "cluster", WrittenOff(leaders, ""))
        self.view.apply(entry)
        self.entries.append(entry)
