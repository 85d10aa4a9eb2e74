"""The gap-filling pane between the instance table and the message log."""

from paxos_engine import ClusterView
from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.restrictions import refusal
from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.picture.gaps import TITLE, gap_lines
from paxos_tui.picture.headings import pane_heading
from paxos_tui.picture.parts import Part
from paxos_tui.timeline.timeline import Timeline

MAKE_GAP = "network.make_gap"


def make_gap_key(timeline: Timeline) -> str:
    """Return the label of the key that makes a gap, or "" if `timeline` cannot make one."""
    if not timeline.is_live or refusal(timeline, MAKE_GAP):
        return ""
    return next((action.key_label for action in ACTIONS if action.name == MAKE_GAP), "")


def gap_rows(view: ClusterView) -> int:
    """Return the rows that the pane needs. Gaps that may yet join a range get none of their own."""
    gaps = view.gap_ranges
    lasting = sum(not (gap.is_missed and gap.outcome == "open") for gap in gaps)
    return max(lasting, 1) if gaps else 0


class GapSummary(DrawnLines):
    """Shows the gaps that matter most; a click opens the list of all."""

    def __init__(self) -> None:
        super().__init__()
        self._source: tuple[ClusterView, str] | None = None  # and the key that makes a gap

    def show(self, timeline: Timeline) -> None:
        """Update the pane for the cursor position."""
        self._source = timeline.view, make_gap_key(timeline)
        self._update_lines()

    def unread_line(self, y: int, width: int) -> list[Part]:
        """Return only the heading, with a note."""
        return [] if y else pane_heading(TITLE, width, inline=[Part(f"  {NOT_READ}", "dim")])

    def on_resize(self) -> None:
        """Fill the new height at once."""
        self._update_lines()

    def _update_lines(self) -> None:
        if self._source is None:
            return
        (view, key) = self._source
        (width, height) = self.size
        lines = gap_lines(view, width, height, key) if height else []
        if lines != self._lines:
            self._lines = lines
            self.refresh_changed()

    def on_click(self) -> None:
        """Open the list of gaps."""
        self.post_message(PaneTabs.Picked("gaps"))
