"""The widget for the column headers; a click selects a node."""

from textual import events
from textual.message import Message

from paxos_engine import ClusterView
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.drawn import DrawnLines, InPreview
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.heads import HEARTBEAT_LINE, heads, heartbeat_line
from paxos_tui.picture.parts import Glyphs


class NodeChosen(Message):
    """The user has selected a node."""

    def __init__(self, node: str) -> None:
        super().__init__()
        self.node = node


class Heads(DrawnLines):
    """Shows each node's name, status and heartbeats above its column."""

    IN_PREVIEW = InPreview.RIGHT

    _columns: Columns | None = None

    def show(
        self, view: ClusterView, columns: Columns, focus: str, glyphs: Glyphs, spec: ViewSpec
    ) -> None:
        """Update the headers from `view`."""
        if columns != self._columns:
            self.styles.width = columns.label_x
        self._columns = columns
        self._lines = heads(
            view,
            columns,
            focus,
            self.size.height,
            glyphs,
            elections=spec.has_elections,
            phases=spec.has_phases,
        )
        self.refresh_changed()

    def show_heartbeats(self, view: ClusterView, glyphs: Glyphs) -> None:
        """Update only the line of heartbeats."""
        if self._columns is not None and len(self._lines) > HEARTBEAT_LINE:
            lines = list(self._lines)
            self._lines = lines
            lines[HEARTBEAT_LINE] = heartbeat_line(view, self._columns, glyphs).parts()
            self.refresh_changed()

    @property
    def text(self) -> str:
        """The headers as plain text."""
        return "".join(part.text for line in self._lines for part in line)

    def on_click(self, event: events.Click) -> None:
        """Select the node that was clicked."""
        if self._columns is not None:
            for node, x in self._columns.positions.items():
                if abs(event.x - x) <= self._columns.step // 2:
                    self.post_message(NodeChosen(node))
                    return
