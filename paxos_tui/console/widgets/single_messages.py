"""The pane of single messages: the sender, receiver and fate of each message."""

from paxos_engine import ClusterView, LogLine
from paxos_tui.console.widgets.drawn import DrawnLine, InPreview
from paxos_tui.console.widgets.line_table import LineTable, column, remaining_width
from paxos_tui.picture.parts import Part
from paxos_tui.text import counted, fit, visible

LOST = "✗"
DELAYED = "»"
DELIVERED = "→"
IN_FLIGHT = "~"
"""The glyph for each fate of a message."""


def fate_glyph(line: LogLine) -> tuple[str, str]:
    """Return the glyph and style name for a message's fate."""
    if line.outcome in ("lost", "refused"):
        return LOST, "lost"
    if line.delays:
        return DELAYED, "delayed"
    return (DELIVERED, "plain") if line.outcome == "delivered" else (IN_FLIGHT, "dim")


class SingleMessagesPane(LineTable):
    """The last messages; `filter` keeps those that contain all its words."""

    CHRONOLOGICAL = True
    IN_PREVIEW = InPreview.RIGHT
    filter = ""
    _rows: list[LogLine]
    _rows_filter = ""  # the filter that `_rows` have passed
    _is_holding = False  # the user reads rows, some of which the log has dropped

    def load(self, view: ClusterView) -> None:
        """Filter the rows again, if the log or the filter has changed."""
        is_reading = not self.follow and view is self.view and self.filter == self._rows_filter
        oldest = view.log[0].seq if view.log else 0
        self._is_holding = is_reading and bool(self._rows) and self._rows[-1].seq < oldest
        super().load(view)
        if self.fingerprint(view) != self._painted and not self._is_holding:
            self._rows_filter = self.filter
            words = self.filter.lower().split()
            self._rows = list(reversed(view.log))
            if words:
                self._rows = [row for row in self._rows if all(word in row.text for word in words)]

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes with the log and the filter."""
        return view.messages.version, self.filter, self._is_holding

    @property
    def is_stopped(self) -> bool:
        """Whether there are newer messages than those on the screen."""
        return (self._is_holding and not self.follow) or super().is_stopped

    def row_count(self) -> int:
        """Return how many messages are shown."""
        return len(self._rows)

    @property
    def message_at_cursor(self) -> LogLine | None:
        """The message under the cursor; None while there is none."""
        return self._rows[self.cursor] if self.cursor < len(self._rows) else None

    def line(self, y: int, width: int) -> DrawnLine:
        """Return line `y`, or a notice below the heading if the filter hides every row."""
        if y == 1 and self.filter and self.view is not None and self.view.log and not self._rows:
            hidden = counted(len(self.view.log), "message")
            return DrawnLine((Part(fit(f"nothing matches: {hidden} hidden", width), "dim"),))
        return super().line(y, width)

    def heading(self, width: int) -> list[Part]:
        """Return the names of the columns."""
        parts = [
            column("time", 7),
            column("from  to", 8),
            column("kind", 9),
            column("instance", _slot_width(width)),
            column("number", 6),
            column("value", _value_width(width)),
        ]
        return [*_shown_columns(parts, width), Part("fate")]

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one message."""
        line = self._rows[number]
        glyph, paint = fate_glyph(line)
        size = _value_width(width)
        parts = [
            column(f"{line.t:7.2f}", 7, "dim"),
            column(f"{line.from_:<3}→ {line.to}", 8, "strong"),
            column(SHORT_KINDS.get(line.kind, line.kind), 9),
            column(line.instance, _slot_width(width)),
            column(line.number, 6),
            column(visible(line.shown_value, size), size, "chosen"),
        ]
        parts = _shown_columns(parts, width)
        free = remaining_width(parts, width)
        fate = fate_text(line, free - 2)
        parts.append(Part(fit(f"{glyph} {fate}", free), paint))
        return parts


SHORT_KINDS = {
    "catch-up-request": "asks log",
    "catch-up-reply": "catch-up",
    "snapshot-request": "asks snap",
    "snapshot-chunk": "snapshot",
    "take-snapshot": "take snap",
}
"""Abbreviations for message kinds that are wider than their column."""

NARROW = 72

FATE_CELLS = 17
"""Minimum width of the fate column."""


def _shown_columns(columns: list[Part], width: int) -> list[Part]:
    """Return the columns before the fate; a narrow list omits the time and the number."""
    _, nodes, kind, instance, _, value = columns
    return columns if width >= NARROW else [nodes, kind, instance, value]


def _slot_width(width: int) -> int:
    """Return the width of the instance column; wide panes fit a range of large numbers."""
    return 12 if width >= 90 else 8


def _value_width(width: int) -> int:
    """Return the width of the value column: half the free cells, leaving `FATE_CELLS`."""
    free = width - (43 if width >= NARROW else 26) - _slot_width(width)
    return max(4, min(free // 2, free - FATE_CELLS))


def fate_text(line: LogLine, width: int) -> str:
    """Return the fate of a message, abbreviated if it exceeds `width`."""
    if len(line.fate) <= width:
        return line.fate
    if line.outcome == "delivered":
        short = f"delivered{line.short_delays}"
        return short if len(short) <= width else f"arrived{line.short_delays}"
    return (
        line.short_delays.lstrip(", ") if line.outcome == "delayed" else line.failure or line.fate
    )
