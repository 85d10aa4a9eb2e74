"""The footer: clickable hints for the most important keys."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from textual import events

from paxos_tui.console.actions import Action
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.lines import Line
from paxos_tui.picture.parts import Part

MARGIN: Final = " "
SEPARATOR: Final = "  "

MIN_WIDTH_FOR_FULL_LABELS: Final = 100


class FooterEntry(NamedTuple):
    """A key and its label.

    Args:
        action: what a click does.
        key: the key as displayed.
        label: a word or two.
        is_on: the effect of the key lasts, as with a load or a failed node.
        is_refused: the key does not work at the moment.
        is_pinned: the entry is shown however narrow the footer is.
        is_remedy: the key ends a present fault, so it may displace keys that are not on.
        short_label: stands for the label in a narrow footer, unless it is empty.
    """

    action: Action
    key: str
    label: str
    is_on: bool = False
    is_refused: bool = False
    is_pinned: bool = False
    is_remedy: bool = False
    short_label: str = ""

    @property
    def width(self) -> int:
        """The number of cells, which is the same in every state."""
        return len(self.key) + 1 + len(self.label)

    @property
    def parts(self) -> list[Part]:
        """The text. Capitals show that a key is on, even on a terminal without styles."""
        if self.is_on:
            return [Part(f"{self.key} {self.label.upper()}", "on")]
        if self.is_refused:
            return [Part(f"{self.key} {self.label}", "dim")]
        return [Part(self.key, "key"), Part(f" {self.label}")]


def fit_entries(entries: Sequence[FooterEntry], width: int) -> list[FooterEntry]:
    """Return the first entries that fit in `width`, with remedies in place of unlit ones."""
    if width < MIN_WIDTH_FOR_FULL_LABELS:
        entries = [entry._replace(label=entry.short_label or entry.label) for entry in entries]
    remedies = [entry for entry in entries if entry.is_remedy]
    usual = [entry for entry in entries if not entry.is_remedy]
    usual = _drop_to_fit(usual, usual, width)
    unlit = [entry for entry in usual[1:] if not entry.is_on]  # the main key stays
    wanted = [entry for entry in entries if entry.is_remedy or entry in usual]
    return _drop_to_fit(wanted, [*remedies, *unlit], width)


def _drop_to_fit(
    entries: Sequence[FooterEntry], optional: Sequence[FooterEntry], width: int
) -> list[FooterEntry]:
    """Return `entries` without the last `optional` ones that do not fit. Pinned ones stay."""
    kept = list(entries)
    needed = len(MARGIN) + sum(entry.width + len(SEPARATOR) for entry in entries) - len(SEPARATOR)
    for entry in reversed(optional):
        if needed > width and not entry.is_pinned:
            kept.remove(entry)
            needed -= entry.width + len(SEPARATOR)
    return kept


def footer_parts(entries: Sequence[FooterEntry]) -> list[Part]:
    """Return the line that shows `entries`."""
    parts = [part for entry in entries for part in (Part(SEPARATOR), *entry.parts)]
    return [Part(MARGIN), *parts[1:]]


class KeyLine(Line):
    """Shows as many complete entries as fit; help and the palette list all keys."""

    IN_PREVIEW = InPreview.RIGHT

    def __init__(self) -> None:
        super().__init__(id="footer")
        self._entries: Sequence[FooterEntry] = ()
        self._has_load = False

    @property
    def entries(self) -> list[FooterEntry]:
        """All entries, including those that do not fit."""
        return [
            entry._replace(is_on=self._has_load)
            if entry.action.name == "submit.workload"
            else entry
            for entry in self._entries
        ]

    def show(self, entries: Sequence[FooterEntry]) -> None:
        """Show `entries`."""
        if entries != self._entries:
            self._entries = entries
            self._update_parts()

    def set_load(self, *, is_on: bool) -> None:
        """Show whether the steady load runs, which no event tells."""
        self._has_load = is_on
        self._update_parts()

    def on_resize(self) -> None:
        """Recompute which entries fit."""
        self._update_parts()

    def on_click(self, event: events.Click) -> None:
        """Run the action that was clicked."""
        start = len(MARGIN)
        for entry in fit_entries(self.entries, self.size.width):
            if start <= event.x < start + entry.width:
                self.post_message(Do(entry.action.name, *entry.action.args))
            start += entry.width + len(SEPARATOR)

    def _update_parts(self) -> None:
        self.set_parts(footer_parts(fit_entries(self.entries, self.size.width)))
