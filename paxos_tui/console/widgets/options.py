"""An option list whose options may be replaced while the user clicks."""

from collections.abc import Iterable
from typing import Self

from textual import events
from textual.geometry import Offset
from textual.strip import Strip
from textual.widgets import OptionList
from textual.widgets.option_list import Option


class FilterableOptionList(OptionList):
    """Ignores a click on a row that was drawn for earlier options.

    A click carries the index of its row. After filtering, that is another option or none.
    """

    _generation = 0

    def clear_options(self) -> Self:
        """Remove all options."""
        self._generation += 1
        return super().clear_options()

    def replace_options(self, options: Iterable[Option]) -> None:
        """Show `options` instead of the current ones."""
        self.clear_options().add_options(options)

    def render_line(self, y: int) -> Strip:
        """Return a line, marked with the generation of its options."""
        return super().render_line(y).apply_meta({"generation": self._generation})

    def selected_cell(self) -> Offset | None:
        """Return where the highlighted option begins in the content, if it is in sight."""
        for y in range(self.size.height):
            options = {it.style.meta.get("option", -1) for it in self.render_line(y) if it.style}
            if self.highlighted in options:
                return Offset(0, y)
        return None

    def on_click(self, event: events.Click) -> None:
        """Keep a click on an outdated row from `OptionList`."""
        if event.style.meta.get("generation") != self._generation:
            event.stop()
            event.prevent_default()

    def action_page_up(self) -> None:
        """Move up by a page, if there is room for one."""
        if self.scrollable_content_region:
            super().action_page_up()  # type: ignore[no-untyped-call]

    def action_page_down(self) -> None:
        """Move down by a page, if there is room for one."""
        if self.scrollable_content_region:
            super().action_page_down()  # type: ignore[no-untyped-call]
