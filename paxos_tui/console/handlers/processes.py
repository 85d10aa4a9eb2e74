"""The node actions of an attached console, where a crash is a real SIGKILL."""

from typing import TYPE_CHECKING

from paxos_engine.trace.wording import listed
from paxos_tui.console.handlers.nodes import NodeHandler

if TYPE_CHECKING:  # only `attach` may import ZeroMQ
    from paxos_engine.distributed.attach.attached import AttachedCluster


class ProcessHandler(NodeHandler):
    """Handles the "nodes" actions for a cluster of processes."""

    cluster: AttachedCluster

    def crash(self, kind: str) -> None:
        """Kill the selected node after a confirmation. Every `kind` loses what is not synced."""
        node = self.selected_node
        if not self._check_reachable(node):
            return
        if self.cluster.status(node) in ("crashed", "broken"):
            self.dialogs.warn(f"{node} is already down. Press f to start it.")
            return
        question = (
            f"Kill the process of {node} at {self.cluster.spec.nodes[node]} with SIGKILL? As in a"
            " power cut, it loses its memory and what is not yet on disk. It stays down until you"
            " press f."
        )
        self.dialogs.confirm(lambda: question, lambda: self._kill(node))

    def pause(self) -> None:
        """Pause or resume the selected node, if its supervisor answers."""
        if self._check_reachable(self.selected_node):
            super().pause()

    def _kill(self, node: str) -> None:
        if self._check_reachable(node):
            self.cluster.crash(node)
            self.show_change(f"{node} was killed. Press f to restart it. {self.availability(node)}")

    def _check_reachable(self, node: str) -> bool:
        if not (is_reachable := self.cluster.is_reachable(node)):
            self.dialogs.warn(f"{node} is unreachable, so it cannot be controlled.")
        return is_reachable

    def _why_down(self, node: str) -> str:
        return self.cluster.status(node)


def left_down_text(cluster: AttachedCluster) -> str:
    """Return a reminder of the nodes that stay down after the console has quit, or ""."""
    down = [n for n in cluster.nodes if cluster.status(n) in ("failed", "paused", "crashed")]
    if not down or cluster.readonly:
        return ""
    return f"{listed(down)} {'is' if len(down) == 1 else 'are'} still down: attach and press r"
