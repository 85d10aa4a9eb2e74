"""The base class of the handlers that change the live cluster."""

from paxos_engine import Cluster, ClusterView
from paxos_tui.console.dialogs import MESSAGE_SECONDS, changes
from paxos_tui.console.handlers.base import Handler, Ui
from paxos_tui.console.handlers.seek import SeekHandler
from paxos_tui.live_cluster import LiveCluster


class ClusterHandler(Handler):
    """A handler that acts on the live cluster, never on a recording or scenario."""

    def __init__(self, ui: Ui, cluster: LiveCluster, seek: SeekHandler) -> None:
        super().__init__(ui)
        self.cluster = cluster
        self.seek = seek

    def show_present(self) -> None:
        """Go to where a change is visible. A prompt that may yet be cancelled must not do so."""
        self.viewer.has_changed_cluster = True
        if self.timeline.is_seeking or not self.timeline.is_now:
            self.seek.now(keep_explanation=self.main.explains_blocked_command)

    def show_change(self, text: str, *, seconds: float = MESSAGE_SECONDS) -> None:
        """Go to the present, and say which fault the user has changed, until the next change."""
        self.main.has_changed_fault = True
        self.show_present()
        self.dialogs.show_status(text, seconds=seconds, until=changes(self.faults))

    def faults(self) -> object:
        """Return the faults as they were ordered. The view shows them a little later."""
        cluster = self.cluster
        return [cluster.is_failed(node) for node in cluster.nodes], cluster.faults.rules

    @property
    def local_cluster(self) -> Cluster:
        """The cluster in this process, for the actions that an attached console does not have."""
        assert isinstance(self.cluster, Cluster)
        return self.cluster

    @property
    def view(self) -> ClusterView:
        """The latest view of the cluster, regardless of the cursor."""
        return self.viewer.home.latest
