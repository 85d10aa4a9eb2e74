"""The gap-filling pane between the instance table and the message log."""

from __future__ import annotations

from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.restrictions import refusal
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.picture.gaps import gap_lines
from paxos_tui.picture.parts import Part
from paxos_tui.timeline.timeline import Timeline

MAKE_GAP = "network.make_gap"


def make_gap_key(timeline: Timeline) -> str:
    """Return the label of the key that makes a gap, or "" if `timeline` cannot make one."""
    if not timeline.is_live or refusal(timeline, MAKE_GAP):
        return ""
    return next((action.key_label for action in ACTIONS if action.name == MAKE_GAP), "")


class GapSummary(Drawn):
    """Shows the latest gaps; a click opens the list of all."""

    def __init__(self) -> None:
        super().__init__()
        self._lines: list[list[Part]] = []

    def show(self, timeline: Timeline) -> None:
        """Update the pane for the cursor position."""
        width, height = self.size
        lines = gap_lines(timeline.view, width, height, make_gap_key(timeline)) if height else []
        if lines != self._lines:
            self._lines = lines
            self.refresh_changed()

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        return DrawnLine(tuple(self._lines[y])) if y < len(self._lines) else DrawnLine()

    def on_click(self) -> None:
        """Open the list of gaps."""
        self.post_message(PaneTabs.Picked("gaps"))
