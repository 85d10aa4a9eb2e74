"""Line filters that convert the console's glyphs to ASCII but preserve user-supplied text."""

from collections.abc import Sequence
from typing import Final

from rich.segment import Segment
from textual.color import Color
from textual.filter import LineFilter
from textual.widget import Widget
from textual.widgets import Input, Static

from paxos_tui.picture.ascii import to_ascii
from paxos_tui.text import Quoted


class AsciiFilter(LineFilter):
    """Converts output to ASCII glyphs, for terminals that cannot draw the others."""

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        """Return the segments with the console's own glyphs replaced."""
        return [Segment(to_ascii(text), style, control) for text, style, control in segments]


class _QuotedAsciiFilter(LineFilter):
    """An ASCII filter that treats the entire line as user-supplied text."""

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        return [
            Segment(to_ascii(Quoted(text)), style, control) for text, style, control in segments
        ]


_QUOTED_ASCII_FILTER: Final = _QuotedAsciiFilter()


def quoting_filters(widget: Widget) -> Sequence[LineFilter]:
    """Return the line filters for user-supplied text in `widget`."""
    return [
        _QUOTED_ASCII_FILTER if isinstance(line_filter, AsciiFilter) else line_filter
        for line_filter in widget.app.get_line_filters()
    ]


class Quoting:
    """A mixin for widgets that show user-supplied text and draw no glyphs. List it first."""

    def get_line_filters(self) -> Sequence[LineFilter]:
        """Replace the ASCII filter by one that preserves user-supplied text."""
        assert isinstance(self, Widget)
        return quoting_filters(self)


class QuotedText(Quoting, Static):
    """A label that may contain user-supplied text; never parsed as markup."""

    def __init__(self, text: str) -> None:
        super().__init__(text, markup=False)


class Field(Quoting, Input):
    """An input whose content is exempt from ASCII conversion."""
