"""Feeds scripted events to a `ClusterView`."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.trace.view.cluster import ClusterView

N1 = ProposalNumber(1, 2)
N2 = ProposalNumber(2, 1)
X = Command("C1", 1, "x")


class ViewFeeder:
    """Feeds entries to a view, one at a time."""

    def __init__(self) -> None:
        self.view = ClusterView()
        self.seq = 0
        ports = {"A1": 1, "A2": 2, "A3": 3, "L1": 4, "L2": 5, "C1": 6}
        self.emit(
            "cluster",
            ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {}, ports=ports),
        )

    def emit(self, node: str, event: ev.Event, t: float | None = None) -> None:
        """Add an entry."""
        self.view.apply(ev.Entry(self.seq, self.seq / 10 if t is None else t, node, event))
        self.seq += 1

    def vote(self, node: str, instance: int, number: ProposalNumber, value: Command) -> None:
        """Let `node` accept, and sync."""
        self.emit(node, ev.AcceptedValue(instance, number, value, self.seq))
        self.emit(node, ev.Synced(self.seq, 1, 0))
