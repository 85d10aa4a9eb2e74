"""The line below the column headers in slow motion."""

from paxos_engine import ClusterView
from paxos_tui.console.widgets.drawn import DrawnLines, InPreview
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import Glyphs
from paxos_tui.picture.timers import timer_line


class TimerLine(DrawnLines):
    """Shows the election timers, and each heartbeat, in the nodes' columns."""

    IN_PREVIEW = InPreview.RIGHT

    def show(self, view: ClusterView, columns: Columns, glyphs: Glyphs) -> None:
        """Update the line from `view`."""
        self._lines = [timer_line(view, columns, glyphs)]
        self.refresh_changed()
