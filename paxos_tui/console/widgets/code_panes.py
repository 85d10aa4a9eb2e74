"""The panes for the user's own Paxos in the lab: a summary below the ladder, and a list."""

from __future__ import annotations

from collections.abc import Sequence

from paxos_engine import ClusterView
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.picture.parts import Part
from paxos_tui.timeline.lab import LabTimeline


class CodeSummary(Drawn):
    """Shows the last lines that ran, and the attributes of the node that ran them."""

    _lines: Sequence[Sequence[Part]] = ()

    def show(self, timeline: LabTimeline) -> None:
        """Show the move at the cursor."""
        if (code := timeline.code) is None:
            return
        width, height = self.size
        title, hint = f"── {code.title} ", " tab: all nodes "
        rule = "─" * max(0, width - len(title) - len(hint) - 1)
        heading = (Part(title + rule, "dim"), Part(hint * bool(rule), "dim"))
        self._lines = [heading, *code.summary(width, max(1, height - 1))]
        self.refresh_changed()

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        return DrawnLine(tuple(self._lines[y])) if y < len(self._lines) else DrawnLine()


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
            self._title, self._rows = code.title, code.all_lines(width)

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
