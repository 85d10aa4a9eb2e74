"""`ClusterState`: what the parts of a view may read of the whole."""

from __future__ import annotations

from typing import Protocol

from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles.events import Header
from paxos_engine.trace.pending import PendingCommands
from paxos_engine.trace.view.matrix import Matrix
from paxos_engine.trace.view.nodeview import NodeView


class ClusterState(Protocol):
    """The nodes, faults, instances and commands of a `ClusterView`."""

    header: Header | None
    nodes: dict[str, NodeView]
    fault_rules: FaultRules
    matrix: Matrix
    pending: PendingCommands
    before_trace: int

    @property
    def leaders(self) -> list[NodeView]:
        """The leaders, in ascending rank."""

    @property
    def acceptors(self) -> list[NodeView]:
        """The acceptors."""
