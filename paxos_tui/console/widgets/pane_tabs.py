"""The clickable tab bar of the side panes."""

from collections.abc import Mapping

from textual import events
from textual.message import Message

from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.lines import Line
from paxos_tui.picture.parts import Part


class PaneTabs(Line):
    """Tabs in one line, the active one in brackets.

    Args:
        names: the title of each pane.
        short: shorter titles for some of them, for narrow terminals.
    """

    IN_PREVIEW = InPreview.RIGHT

    class Picked(Message):
        """A tab was clicked."""

        def __init__(self, name: str) -> None:
            super().__init__()
            self.name = name

    def __init__(
        self, names: Mapping[str, str], short: Mapping[str, str], *, id: str | None = None  # noqa: A002
    ) -> None:  # fmt: skip
        super().__init__(id=id)
        self._names = dict(names)
        self._short = short
        self._active = ""

    def set_names(self, names: Mapping[str, str]) -> None:
        """Replace the tabs."""
        self._names = dict(names)

    def show(self, active: str) -> None:
        """Paint the tabs; if `active` is not a tab, the previous tab stays marked."""
        if active in self._names or self._active not in self._names:
            self._active = active if active in self._names else next(iter(self._names))
        parts = []
        for name, title in self._titles():
            here = name == self._active
            parts.append(Part(f"[{title}]" if here else f" {title} ", "primary" if here else "dim"))
        self.set_parts(parts)

    def on_resize(self) -> None:
        """Choose titles that fit."""
        self.show(self._active)

    def on_click(self, event: events.Click) -> None:
        """Choose the tab under the mouse."""
        left = self.styles.padding.left
        for name, title in self._titles():
            if left <= event.x < left + len(title) + 2:
                self.post_message(self.Picked(name))
            left += len(title) + 2

    def _titles(self) -> list[tuple[str, str]]:
        titles = dict(self._names)
        for name, short in self._short.items():
            if name in titles and 0 < self.size.width < sum(len(it) + 2 for it in titles.values()):
                titles[name] = short
        return list(titles.items())
