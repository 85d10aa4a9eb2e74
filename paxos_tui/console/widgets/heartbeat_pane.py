"""The heartbeat pane: the sender, age and recent history of each node's heartbeats."""

from paxos_engine import ClusterView, NodeView
from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.line_table import LineTable, column, remaining_width
from paxos_tui.picture.heads import STATUS_LABELS
from paxos_tui.picture.heartbeats import (
    heard_leaders,
    heartbeat_clock,
    heartbeat_step,
    heartbeat_strip,
)
from paxos_tui.picture.parts import GLYPHS, Part


class HeartbeatPane(LineTable):
    """A table with one row per leader and acceptor."""

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes with each heartbeat."""
        states = [(node.standing, node.leads, node.is_joining) for node in view.nodes.values()]
        return (heartbeat_step(view), states)

    def row_in_preview(self, view: ClusterView, number: int) -> InPreview:
        """Vouch for the rows, once there are enough heartbeats to measure their interval."""
        return InPreview.RIGHT if heartbeat_clock(view) else InPreview.UNREAD

    def row_count(self) -> int:
        """Return how many nodes there are."""
        return len(self.view.leaders) + len(self.view.acceptors) if self.view else 0

    def heading(self, width: int) -> list[Part]:
        """Return the names of the columns."""
        return [column("node", 5), column("hears", 9), column("since", 7), Part("beats")]

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one node."""
        assert self.view is not None
        node = [*self.view.leaders, *self.view.acceptors][number]
        failed = node.status != "up"
        name = f"{GLYPHS.leads if node.leads else ' '} {node.name}"
        since = "never" if node.heartbeat_at is None else f"{self._age(node):.1f} s"
        if self.view.skipped and (node.heartbeat_at is None or not node.status_seen):
            return [column(name, 5, "strong"), Part("not seen", "dim")]
        clock = heartbeat_clock(self.view)
        heard = heard_leaders(node, clock) if clock else []
        sender = " ".join(leader for leader in heard if leader != node.name)
        if not sender:
            sender = "(primary)" if node.leads else "nobody"
        if node.is_joining:
            sender = STATUS_LABELS["joining"][0]
        parts = [
            column(name, 5, "primary" if node.leads else "strong"),
            column(STATUS_LABELS[node.standing][0] if failed else sender, 9, "plain"),
            column(since, 7, "down" if self._age(node) > 1.0 else "plain"),
        ]
        free = remaining_width(parts, width)
        return [*parts, *heartbeat_strip(node, clock, free)]

    def _age(self, node: NodeView) -> float:
        assert self.view is not None
        return self.view.now - node.heartbeat_at if node.heartbeat_at is not None else 0.0
