"""The state pane: each leader's applied index and state hash, and the key-value store."""

from typing import Final

from rich.cells import cell_len

from paxos_engine import ClusterView, NodeView
from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.line_table import LineTable, column, remaining_width
from paxos_tui.picture.parts import Part
from paxos_tui.text import fit, fit_middle, visible

MISSING_KEYS_NOTE: Final = "older keys are not listed: submit get KEY to read one"


class StatePane(LineTable):
    """One row for each leader, then one for each key that has changed since the trace began."""

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes with each applied instance."""
        return [(n.applied_up_to, n.state_hash, n.fetched, view.behind(n)) for n in view.leaders]

    def row_count(self) -> int:
        """Return how many leaders and keys there are; one more where keys are missing."""
        ahead = self._ahead()
        if self.view is None or ahead is None:
            return 0
        return len(self.view.leaders) + len(ahead.items) + ahead.lacks_keys

    def heading(self, width: int) -> list[Part]:
        """Return the names of the columns."""
        return [column("leader or key", self._key_width(width)), Part("progress or value")]

    def row_in_preview(self, view: ClusterView, number: int) -> InPreview:
        """Vouch for the rows, unless a leader that was not seen to apply anything may be ahead."""
        return InPreview.RIGHT if all(it.applied for it in view.leaders) else InPreview.DOUBTFUL

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one leader or one key."""
        assert self.view is not None
        leaders = self.view.leaders
        if number < len(leaders):
            node = leaders[number]
            target = self.view.behind(node)
            activity = f", {progress(node, target)}" if target or node.fetched is not None else ""
            text = f"{node.applied_up_to:,} applied{activity}  {node.state_hash or '-'}"
            if self.view.is_preview and node.applied is None:
                text = NOT_READ
            return [column(node.name, self._key_width(width), "strong"), Part(text, "chosen")]
        ahead = self._ahead()
        assert ahead is not None
        if number == len(leaders) + len(ahead.items):
            note = f"older keys are {NOT_READ}" if self.view.is_preview else MISSING_KEYS_NOTE
            return [Part(fit(note, width), "dim")]
        key = sorted(ahead.items)[number - len(leaders)]
        value = ahead.items[key]
        # A key that is too long for its column takes half the row, or all that its value leaves.
        room = max(width // 2, width - cell_len(f"  {visible(value)}"))
        name = fit_middle(visible(key or '""'), room)
        parts = [column(name, max(cell_len(name), self._key_width(width)))]
        return [*parts, Part(visible(value, remaining_width(parts, width)), "plain")]

    def _key_width(self, width: int) -> int:
        """Return the width of the first column, which grows with the keys to a third of a row."""
        keys = ahead.items if (ahead := self._ahead()) else ()
        return max(14, min(max(map(len, keys), default=0), width // 3))

    def _ahead(self) -> NodeView | None:
        """Return the leader that has applied most."""
        leaders = self.view.leaders if self.view else []
        return max(leaders, key=lambda node: node.applied_up_to, default=None)


def progress(node: NodeView, ahead: int) -> str:
    """Format a leader's progress in fetching a snapshot or catching up to instance `ahead`."""
    if node.fetched is not None:
        return f"snapshot {node.fetched * 100:.0f} %"
    return f"log {100 * node.chosen_up_to // ahead} % of {_short(ahead)}"


def _short(count: int) -> str:
    """Return a count in few characters: 950, 12k, 1.3M."""
    if count < 10_000:
        return str(count)
    return f"{count // 1000}k" if count < 1_000_000 else f"{count / 1_000_000:.1f}M"
