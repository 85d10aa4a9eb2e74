"""Hooks that Textual's widgets lack."""

from collections.abc import Sequence

from rich.cells import cell_len
from rich.text import Text
from textual.geometry import Region, Size
from textual.scrollbar import ScrollBar
from textual.widget import Widget
from textual.widgets import Input

from paxos_tui.text import displayed


class CachingWidget(Widget):
    """A widget with a cache of its own, which has to be cleared together with Textual's."""

    def forget_regions(self, regions: Sequence[Region]) -> None:
        """Forget what is cached for `regions`, or without any, everything."""
        raise NotImplementedError

    def _set_dirty(self, *regions: Region) -> None:
        """Clear the cache. Overriding `refresh` is not enough: Textual also calls this directly."""
        self.forget_regions(regions)
        super()._set_dirty(*regions)


class EscapesControlCharacters:
    """Mixin for an `Input`, which would otherwise send them to the terminal. List it first."""

    @property
    def _value(self) -> Text:
        """The text to draw. The public `highlighter` may style it, but must keep its length."""
        assert isinstance(self, Input)
        return Text(displayed(self.value), no_wrap=True, overflow="ignore", end="")

    def _position_to_cell(self, position: int) -> int:
        """Return the column of a character. Textual measures the value, not what is drawn."""
        assert isinstance(self, Input)
        return cell_len(displayed(self.value[:position]))


def set_virtual_size(widget: Widget, size: Size) -> None:
    """Update the virtual size and the scroll bar. Assigning it would lay out the whole screen."""
    if size != widget.virtual_size:
        widget.set_reactive(Widget.virtual_size, size)
        widget._scroll_update(size)


def install_vertical_scrollbar(widget: Widget, scrollbar: ScrollBar) -> None:
    """Give a widget `scrollbar` instead of the one that Textual would make. Call it on mount."""
    scrollbar.display = True  # Textual would set this during a layout, and then do another
    widget._vertical_scrollbar = scrollbar
    widget.app._start_widget(widget, scrollbar)
