"""Draws the tinted main screen behind a dialog."""

from functools import lru_cache
from typing import Final

from rich.segment import Segment
from rich.style import Style
from textual.color import Color
from textual.geometry import Region
from textual.renderables.background_screen import BackgroundScreen
from textual.screen import Screen
from textual.strip import Strip

MAX_CACHED_STYLES: Final = 1_024


class TintsLines:
    """Mixin for a translucent screen, which tints only the lines asked for. List it first.

    At any change, Textual renders the whole screen below through Rich, and blends every segment.
    """

    def render_lines(self, crop: Region) -> list[Strip]:
        """Render the region `crop`; leave stacked dialogs and a pending resize to Textual."""
        assert isinstance(self, Screen)
        tint = self.styles.background
        screens = self.app.screen_stack
        if tint.a == 1 or screens[1:] != [self]:
            return Screen.render_lines(self, crop)
        below = screens[0]._compositor  # no public method renders a part of a screen
        if below.size != self.size:
            return Screen.render_lines(self, crop)
        rows = Region(0, crop.y, self.size.width, crop.height)
        pieces = below._render_chops(rows, lambda y: True)
        _, background = self.background_colors
        filters = self.get_line_filters()
        base = self.visual_style.rich_style
        strips = []
        for y in crop.line_range:
            line = Strip.join(pieces[y].values())
            segments = [Segment(text, _tinted(style, tint, base)) for text, style, _ in line]
            for line_filter in filters:
                segments = line_filter.apply(segments, background)
            strips.append(Strip(segments, line.cell_length).crop(*crop.column_span))
        return strips


@lru_cache(MAX_CACHED_STYLES)
def _tinted(style: Style | None, tint: Color, base: Style) -> Style:
    (segment,) = BackgroundScreen.process_segments([Segment("", style)], tint)
    return base + segment.style
