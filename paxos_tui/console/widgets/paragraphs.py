"""Wrapped paragraphs in one widget. A widget for each would be slow to mount and to lay out."""

from collections.abc import Sequence
from typing import ClassVar, NamedTuple

from rich.text import Text
from textual.content import Content
from textual.geometry import Region, Size
from textual.strip import Strip
from textual.style import Style
from textual.visual import Visual

from paxos_tui.console.widgets.paint import Painter
from paxos_tui.console.widgets.quoting import quoting_filters
from paxos_tui.console.widgets.sizing import virtual_size_without_layout
from paxos_tui.picture.parts import Part


class Paragraph(NamedTuple):
    """Styled text, which may contain line breaks.

    Args:
        parts: the text.
        indent: the empty cells before each line.
        is_quoted: whether it may contain user-supplied text, which is not converted to ASCII.
    """

    parts: list[Part]
    indent: int = 0
    is_quoted: bool = True


class Paragraphs(Painter):
    """Shows paragraphs, of which one may be selected. It is as high as they are."""

    COMPONENT_CLASSES: ClassVar[set[str]] = {"paragraphs--selected"}

    virtual_size = virtual_size_without_layout()

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self.auto_links = False
        self.paragraphs: Sequence[Paragraph] = ()
        self.selected = -1  # the index of the selected paragraph, or -1
        self._wrapped: dict[tuple[int, Style], list[Strip]] = {}  # by index and base style
        self._wrapped_width = 0

    def show(self, paragraphs: Sequence[Paragraph]) -> None:
        """Replace the text, and select nothing."""
        self.paragraphs = paragraphs
        self.selected = -1
        self._wrapped.clear()
        self.refresh(layout=True)

    def select(self, index: int) -> None:
        """Highlight a paragraph."""
        self.selected = index
        self.refresh()

    def regions(self) -> list[Region]:
        """Return where each paragraph is in the widget."""
        width = self.size.width
        regions = []
        top = 0
        for lines in self._lines_by_paragraph(width):
            regions.append(Region(0, top, width, len(lines)))
            top += len(lines)
        return regions

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        """Return the number of lines at `width`."""
        return sum(map(len, self._lines_by_paragraph(width)))

    def render_lines(self, crop: Region) -> list[Strip]:
        """Render the region `crop`."""
        width = self.size.width
        strips = [strip for lines in self._lines_by_paragraph(width) for strip in lines]
        missing = crop.bottom - len(strips)  # a shorter text is not laid out yet
        strips += [Strip.blank(width, self.rich_style)] * missing
        return [strips[y].crop(*crop.column_span) for y in crop.line_range]

    def notify_style_update(self) -> None:
        """Clear the cache of lines, because the theme or the styles have changed."""
        self._wrapped.clear()
        super().notify_style_update()

    def _lines_by_paragraph(self, width: int) -> list[list[Strip]]:
        if not self.is_attached:
            return []  # it has no styles, but a late click can still ask for a line
        if width != self._wrapped_width:
            self._wrapped.clear()
            self._wrapped_width = width
        plain = self.visual_style
        _, background = self.background_colors
        tint = self.get_component_styles("paragraphs--selected").background
        highlighted = plain + Style(background + tint)
        found = []
        for index, paragraph in enumerate(self.paragraphs):
            style = highlighted if index == self.selected else plain
            if (index, style) not in self._wrapped:
                self._wrapped[index, style] = self._wrap(paragraph, width, style)
            found.append(self._wrapped[index, style])
        return found

    def _wrap(self, paragraph: Paragraph, width: int, style: Style) -> list[Strip]:
        """Return the lines of a paragraph, each of `width` cells."""
        text = Text.assemble(*[(part.text, self.paint(part.paint)) for part in paragraph.parts])
        content = Content.from_rich_text(text, self.app.console)
        text_width = max(1, width - paragraph.indent)
        indent = Strip.blank(paragraph.indent, style.rich_style)
        wrapped = Visual.to_strips(self, content, text_width, None, style, pad=True)
        lines = [indent + line for line in wrapped]
        _, background = self.background_colors
        filters = quoting_filters(self) if paragraph.is_quoted else self.get_line_filters()
        for line_filter in filters:
            lines = [line.apply_filter(line_filter, background) for line in lines]
        return lines
