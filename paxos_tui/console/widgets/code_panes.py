"""The panes for the user's own Paxos in the lab: a summary below the ladder, and a list."""

from collections.abc import Sequence

from rich.cells import cell_len

from paxos_engine import ClusterView
from paxos_engine.trace.wording import counted
from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.picture.headings import heading_room, pane_heading
from paxos_tui.picture.parts import Part
from paxos_tui.text import fit
from paxos_tui.timeline.lab import LabTimeline


class CodeSummary(DrawnLines):
    """Shows some of the lines that ran, and the attributes of the node that ran them."""

    def show(self, timeline: LabTimeline) -> None:
        """Show the move at the cursor."""
        if (code := timeline.code) is None:
            return
        width, height = self.size
        rows, omitted = code.summary(width, max(1, height - 1))
        hint = f"tab: {counted(omitted, 'more line')}" if omitted else "tab: all nodes"
        room = max(1, heading_room("", width, hint))
        title = fit(code.title, min(room, cell_len(code.title)))
        self._lines = [pane_heading(title, width, hint), *rows]
        self.refresh_changed()


class CodePane(LineTable):
    """Lists all lines that ran, and the attributes of every node."""

    timeline: LabTimeline | None = None
    _title = ""
    _rows: Sequence[list[Part]] = ()

    def load(self, view: ClusterView) -> None:
        """Read the lines from the lab."""
        super().load(view)
        if code := self.timeline and self.timeline.code:
            width = self.size.width - 1  # the same with and without a scroll bar
            self._title = code.title
            self._rows = code.all_lines(width)

    def fingerprint(self, view: ClusterView) -> object:
        """Return the rows, which are few."""
        return self._title, self._rows

    def row_count(self) -> int:
        """Return the number of lines."""
        return len(self._rows)

    def heading(self, width: int) -> list[Part]:
        """Return the heading."""
        return [Part(self._title)]

    def row(self, number: int, width: int) -> list[Part]:
        """Return one line."""
        return self._rows[number]
