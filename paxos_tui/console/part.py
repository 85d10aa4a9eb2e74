"""What the parts of the console have in common that act on a running cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING

from paxos_engine import Cluster, ClusterView

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp


class OnCluster:
    """A part of the console that acts on its cluster, and never on what is only looked at.

    Args:
        app: the console.
        cluster: what is acted on.
    """

    def __init__(self, app: PaxosApp, cluster: Cluster) -> None:
        self.talk = app.talk
        self.cluster = cluster
        self._app = app

    @property
    def view(self) -> ClusterView:
        """The cluster as it is now, whatever moment is looked at."""
        return self._app.present.latest

    @property
    def focus(self) -> str:
        """The node that keys act on."""
        return self._app.main.node_in_focus
