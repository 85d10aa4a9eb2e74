"""The base class of handlers that act on a running cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING

from paxos_engine import Cluster, ClusterView

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp


class ClusterHandler:
    """A handler that acts on the live cluster, never on a recording or scenario.

    Args:
        app: the console.
        cluster: the live cluster.
    """

    def __init__(self, app: PaxosApp, cluster: Cluster) -> None:
        self.dialogs = app.dialogs
        self.cluster = cluster
        self._app = app

    @property
    def view(self) -> ClusterView:
        """The latest view of the cluster, regardless of the cursor."""
        return self._app.home_timeline.latest

    @property
    def selected_node(self) -> str:
        """The name of the selected node."""
        return self._app.main.selected_node
