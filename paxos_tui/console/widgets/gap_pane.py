"""The gap pane: gaps in the log, their causes and how they were filled."""

from collections.abc import Sequence

from paxos_engine import ClusterView
from paxos_engine.trace.view.gap_ranges import GapRange
from paxos_tui.console.widgets.instances import value_text
from paxos_tui.console.widgets.line_table import LineTable, column, remaining_width
from paxos_tui.picture.gaps import cause_words, instances_text, share_text
from paxos_tui.picture.parts import Part
from paxos_tui.text import Quoted, fit


def outcome_text(gap: GapRange) -> str:
    """Describe how a gap, or a range of them, was filled."""
    if gap.count > 1:
        how = "from another leader" if gap.outcome == "catch-up" else gap.outcome
        return f"{share_text(gap)} {how}"
    match gap.outcome:
        case "no-op":
            return "no-op chosen"
        case "found":
            return f"{value_text(gap.value, 24)}, found under {gap.found_number}"
        case "own":
            return f"{value_text(gap.value, 24)}, proposed again"
        case "catch-up":
            return f"{value_text(gap.value, 24)}, from another leader"
        case "learned":
            return f"{value_text(gap.value, 24)}, learned"
        case other:
            return other


class GapPane(LineTable):
    """A table of the most recent gaps, with one row for each catch-up."""

    CHRONOLOGICAL = True

    _gaps: Sequence[GapRange] = ()
    _instances_width = len("instance")

    def load(self, view: ClusterView) -> None:
        """Read the ranges once for all rows."""
        super().load(view)
        self._gaps = view.gap_ranges
        self._instances_width = max(map(len, ["instance", *map(instances_text, self._gaps)]))

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes when a gap is found or filled."""
        return view.gap_ranges

    def row_count(self) -> int:
        """Return how many gaps and ranges are known."""
        return len(self._gaps)

    @property
    def gap_at_cursor(self) -> GapRange | None:
        """The gap under the cursor; None while there is none."""
        return self._gaps[-1 - self.cursor] if self._gaps else None

    def heading(self, width: int) -> list[Part]:
        """Return the names of the columns."""
        return [
            column("time", 8),
            column("by", 3),
            column("instance", self._instances_width),
            column("why", 9),
            Part("outcome"),
        ]

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one gap."""
        assert self.view is not None
        gap = self.view.as_typed(self._gaps[-1 - number])
        paint = "gap" if gap.outcome == "open" else "dim" if gap.outcome == "no-op" else "chosen"
        cause = cause_words(gap)
        parts = [
            column(f"{gap.t:8.3f}", 8, "dim"),
            column(gap.node, 3, "strong"),
            column(instances_text(gap), self._instances_width, "strong"),
            column(cause.column if cause else gap.reason, 9),
        ]
        if gap.outcome == "open":
            parts.append(Part("◇ ", paint))
        parts.append(Part(fit(Quoted(outcome_text(gap)), remaining_width(parts, width)), paint))
        return parts
