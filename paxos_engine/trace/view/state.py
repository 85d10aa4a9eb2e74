"""Protocols for what the parts of a view may read of the whole."""

from typing import Protocol

from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles.events import Header
from paxos_engine.trace.pending import PendingCommands
from paxos_engine.trace.view.matrix import Matrix
from paxos_engine.trace.view.messagelog import MessageLog
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.takeovers import Takeovers


class Topology(Protocol):
    """The nodes of a cluster, and the network between them."""

    header: Header | None
    nodes: dict[str, NodeView]
    fault_rules: FaultRules

    @property
    def leaders(self) -> list[NodeView]:
        """The leaders, in ascending rank."""

    @property
    def acceptors(self) -> list[NodeView]:
        """The acceptors."""


class ClusterState(Topology, Protocol):
    """The topology, instances and commands of a `ClusterView`."""

    matrix: Matrix
    messages: MessageLog
    pending: PendingCommands
    takeovers: Takeovers
    before_trace: int
    written_off: tuple[str, ...]

    @property
    def tells_messages(self) -> bool:
        """Whether the trace has messages."""
