"""A widget base class that repaints only the lines that have changed."""

from __future__ import annotations

from typing import Any, Final, NamedTuple

from rich.segment import Segment
from rich.style import Style
from textual.geometry import Region, Size
from textual.strip import Strip

from paxos_tui.console.widgets.paint import Painter
from paxos_tui.picture.parts import Part

MAX_CACHED_STRIPS: Final = 512
"""Size of the cache of rendered lines, which saves rendering a row again when it scrolls."""


class DrawnLine(NamedTuple):
    """The content of one line; the cache key for a given background and width."""

    parts: tuple[Part, ...] = ()
    under_cursor: bool = False


class Drawn(Painter):
    """The base of frequently updated widgets: comparing a line is cheaper than painting it."""

    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self._drawn: dict[int, DrawnLine] = {}
        self._strips: dict[DrawnLine, Strip] = {}
        self._strips_key: tuple[Style, int] | None = None
        self._base_style: Style | None = None

    def line(self, y: int, width: int) -> DrawnLine:
        """Return the content of line `y`, for a width of `width` cells."""
        raise NotImplementedError

    def drawable_size(self) -> Size:
        """Return the size of the drawable area."""
        return self.size

    def refresh_changed(self) -> None:
        """Refresh the lines whose content differs from the last paint."""
        width, height = self.drawable_size()
        lines = [
            Region(0, y, width, 1)
            for y in range(height)
            if self.line(y, width) != self._drawn.get(y)
        ]
        if lines:
            self.refresh(*lines)

    def render_lines(self, crop: Region) -> list[Strip]:
        """Render the region `crop`, looking up the background style only once."""
        self._base_style = None
        return super().render_lines(crop)

    def render_line(self, y: int) -> Strip:
        """Return line `y` from the top."""
        width = self.drawable_size().width
        line = self._drawn[y] = self.line(y, width)
        if self._base_style is None:
            self._base_style = self.rich_style
        if self._strips_key != (self._base_style, width) or len(self._strips) > MAX_CACHED_STRIPS:
            self._strips.clear()
            self._strips_key = (self._base_style, width)
        if line not in self._strips:
            self._strips[line] = self._strip(line, width, self._base_style)
        return self._strips[line]

    def notify_style_update(self) -> None:
        """Clear the cache of rendered lines, because the theme or the styles have changed."""
        self._strips.clear()
        super().notify_style_update()

    def _strip(self, line: DrawnLine, width: int, background: Style) -> Strip:
        base = background + self._cursor_style() if line.under_cursor else background
        segments = [Segment(part.text, base + self.paint(part.paint)) for part in line.parts]
        return Strip(segments).adjust_cell_length(width, base)

    def _cursor_style(self) -> Style:
        """Return the cursor style, with its tint blended over the widget's background."""
        tint = self.painting.style_of("cursor").background
        _, background = self.background_colors
        return self.paint("cursor") + Style(bgcolor=(background + tint).rich_color)
