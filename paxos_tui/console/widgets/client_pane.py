"""The client pane: command counts by outcome, and latencies."""

from paxos_engine import ClusterView
from paxos_tui.console.widgets.line_table import LineTable, column, remaining_width
from paxos_tui.console.widgets.paint import bars
from paxos_tui.picture.parts import Part

SLOWEST = 0.5
"""The latency, in seconds, that a full bar represents."""


class ClientPane(LineTable):
    """A table with one row per client statistic."""

    def fingerprint(self, view: ClusterView) -> object:
        """Return the command counters, for change detection."""
        counts = (view.answered, view.unknown, view.retried, view.duplicates_suppressed)
        return (len(view.pending), *counts)

    def row_count(self) -> int:
        """Return the number of statistics."""
        return len(self._figures())

    def heading(self, width: int) -> list[Part]:
        """Return the names of the columns."""
        return [column("commands", 24), Part("count")]

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one statistic."""
        name, figure, paint = self._figures()[number]
        parts = [column(name, 24)]
        if figure is None:
            assert self.view is not None
            latencies = list(self.view.latencies)
            parts.append(Part(bars(latencies, remaining_width(parts, width), SLOWEST), paint))
        else:
            parts.append(Part(f"{figure:,}", paint))
        return parts

    def _figures(self) -> list[tuple[str, int | None, str]]:
        view = self.view
        if view is None:
            return []
        return [
            ("pending", len(view.pending), "fault" if view.pending else "plain"),
            ("answered", view.answered, "chosen"),
            ("outcome unknown", view.unknown, "fault" if view.unknown else "plain"),
            ("retried", view.retried, "plain"),
            ("duplicates suppressed", view.duplicates_suppressed, "plain"),
            (f"latency, 0 to {SLOWEST:g} s", None, "chosen"),
        ]
