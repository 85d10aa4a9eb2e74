"""Keeps the terminal's hidden cursor on the selection: screen readers and magnifiers follow it."""

from collections.abc import Iterator

from textual.app import App
from textual.geometry import Offset
from textual.widgets import Input

from paxos_tui.console.screens.main import MainScreen
from paxos_tui.console.widgets.drawn import Drawn
from paxos_tui.console.widgets.options import FilterableOptionList
from paxos_tui.console.widgets.why_pane import WhyPane

_List = Drawn | FilterableOptionList | WhyPane


class CursorPlacingApp(App[None]):
    """Works out `cursor_position`, to which Textual moves the cursor after each paint."""

    @property
    def cursor_position(self) -> Offset:
        """A prompt's own cursor, the selected row, or else the corner of what has the focus."""
        focused = self.focused
        if isinstance(focused, Input):
            return focused.cursor_screen_offset
        for widget in self._lists_with_keys():
            cell = widget.selected_cell()
            if cell is not None and widget.is_on_screen:
                return widget.content_region.offset + cell
        return focused.content_region.offset if focused else Offset()

    @cursor_position.setter
    def cursor_position(self, position: Offset) -> None:
        """Ignore what a prompt sets, which is outdated once it has moved or closed."""

    def _lists_with_keys(self) -> Iterator[_List]:
        """Yield the focused list. A menu and the lab's moves get the keys without the focus."""
        if isinstance(self.focused, _List):
            yield self.focused
        elif self.focused is not None:
            return
        screen = self.screen
        if isinstance(screen, MainScreen):  # too large to search at each paint
            yield from (screen.lab.choices, screen.lesson.text)
        else:
            yield from (it for it in screen.query(FilterableOptionList) if not it.can_focus)
