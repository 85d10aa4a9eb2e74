"""A widget base class that repaints only the lines that have changed."""

from collections.abc import Sequence
from enum import Enum, auto
from typing import Any, Final, NamedTuple

from rich.cells import cell_len
from rich.segment import Segment
from rich.style import Style
from textual.color import Color
from textual.filter import LineFilter
from textual.geometry import Offset, Region, Size
from textual.strip import Strip

from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.console.textual_private.compositor import repaint_soon
from paxos_tui.console.textual_private.widgets import CachingWidget
from paxos_tui.console.widgets.paint import Painter, PaintingApp
from paxos_tui.console.widgets.sizing import virtual_size_without_layout
from paxos_tui.picture.parts import Part, clipped, width_of

MAX_CACHED_STRIPS: Final = 512
"""Size of the cache of rendered lines, which saves rendering a row again when it scrolls."""


class DrawnLine(NamedTuple):
    """The content of one line; the cache key for a given background and width."""

    parts: tuple[Part, ...] = ()
    under_cursor: bool = False
    cursor_parts: range = range(0)  # the indexes of those under a cursor that is narrower


class InPreview(Enum):
    """What a line is worth if the view is a far jump's preview, which lacks the earlier events."""

    UNREAD = auto()  # it is left out, and the pane says so
    DOUBTFUL = auto()  # it gets a question mark
    RIGHT = auto()  # the exact view will show the same, except what the line marks itself


class _Look(NamedTuple):
    """What a widget's styles add to its lines.

    Args:
        base: the style of plain text.
        cursor: the style of plain text under the cursor.
        background: the colour behind the text.
        filters: the line filters, such as that for `NO_COLOR`. None if the widget has a border,
            padding or an effect: then Textual adds those to each line, and filters it.
    """

    base: Style
    cursor: Style
    background: Color
    filters: tuple[LineFilter, ...] | None


class _StripRenderer:
    """Renders lines for one look and size, and caches them.

    Args:
        look: the widget's styles.
        width: the cells that a line may fill.
        full_width: the same with the scroll bar.
        painting: resolves the names of styles.
    """

    def __init__(self, look: _Look, width: int, full_width: int, painting: PaintingApp) -> None:
        self.look = look
        self.width = width
        self.full_width = full_width
        self._painting = painting
        self._strips: dict[DrawnLine, Strip] = {}
        self._styles: dict[tuple[str, bool], Style] = {}

    def strip(self, line: DrawnLine) -> Strip:
        """Return `line` in `full_width` cells."""
        strip = self._strips.get(line)
        if strip is None:
            if len(self._strips) >= MAX_CACHED_STRIPS:
                self._strips.clear()
            strip = self._render(line)
            self._strips[line] = strip
        return strip

    def _render(self, line: DrawnLine) -> Strip:
        look = self.look
        (parts, under_cursor, cursor_parts) = line
        base = look.cursor if under_cursor else look.base
        segments = []
        for index, (text, name) in enumerate(parts):
            is_marked = under_cursor or index in cursor_parts
            style = self._styles.get((name, is_marked))
            if style is None:
                if is_marked:
                    style = look.cursor + self._painting.selected_paint(name)
                else:
                    style = look.base + self._painting.paint(name)
                self._styles[name, is_marked] = style
            segments.append(Segment(text, style))
        free = self.width - sum([cell_len(part.text) for part in parts])
        if free < 0:
            segments = Segment.adjust_line_length(segments, self.width, base)
        elif free:
            segments.append(Segment(" " * free, base))
        if behind_bar := self.full_width - self.width:
            segments.append(Segment(" " * behind_bar, look.base))
        for line_filter in look.filters or ():
            segments = line_filter.apply(segments, look.background)
        return Strip(segments, self.full_width)


class Drawn(Painter, CachingWidget):
    """The base of frequently updated widgets: comparing a line is cheaper than painting it.

    A line is rendered once, and reused when it scrolls. That saves most in a widget without
    border and padding, whose lines go to the compositor as they are.
    """

    IN_PREVIEW = InPreview.UNREAD

    virtual_size = virtual_size_without_layout()
    shows_preview = False

    def __init__(self, *args: Any, **options: Any) -> None:
        self._drawn: dict[int, DrawnLine] = {}  # on the screen, or there after the next paint
        self._drawn_width = 0
        self._strip_renderer: _StripRenderer | None = None
        self._is_look_stale = True
        super().__init__(*args, **options)

    def line(self, y: int, width: int) -> DrawnLine:
        """Return the content of line `y`, for a width of `width` cells."""
        raise NotImplementedError

    def in_preview(self, y: int) -> InPreview:
        """Return what line `y` is worth in a preview."""
        return self.IN_PREVIEW

    def unread_line(self, y: int, width: int) -> list[Part]:
        """Return what stands in place of line `y`, if a preview leaves that out."""
        is_first = y == 0 or self.in_preview(y - 1) is not InPreview.UNREAD
        return [Part(NOT_READ, "dim")] if is_first else []

    def shown_line(self, y: int, width: int) -> DrawnLine:
        """Return line `y` as it is painted. In a preview, that depends on what it is worth."""
        worth = self.in_preview(y) if self.shows_preview else InPreview.RIGHT
        if worth is InPreview.UNREAD:
            return DrawnLine(tuple(self.unread_line(y, width)))
        line = self.line(y, width)
        if worth is InPreview.RIGHT or not line.parts:
            return line
        parts = clipped(line.parts, width - 1)
        mark = Part(" ?" if width_of(parts) < width - 1 else "?", "dim")
        return line._replace(parts=(*parts, mark))

    def switch_preview(self) -> None:
        """Change from an exact view to a preview, or back."""
        self.shows_preview = not self.shows_preview
        self.refresh()

    def drawable_size(self) -> Size:
        """Return the size of the drawable area."""
        return self.size

    def selected_cell(self) -> Offset | None:
        """Return where the painted selection begins in the content, if there is one."""
        marked = [y for y, line in self._drawn.items() if line.under_cursor]
        return Offset(0, min(marked)) if marked else None

    def refresh_changed(self) -> None:
        """Refresh the lines whose content differs from the last paint."""
        width, height = self.drawable_size()
        self._set_drawn_width(width)
        lines = ((y, self.shown_line(y, width)) for y in range(height))
        if changed := {y: line for y, line in lines if line != self._drawn.get(y)}:
            repaint_soon(self, *(Region(0, y, width, 1) for y in changed))
            self._drawn.update(changed)

    def render_lines(self, crop: Region) -> list[Strip]:
        """Render the region `crop`."""
        renderer = self._update_renderer()
        if renderer.look.filters is None:
            return super().render_lines(crop)
        strips = [self.render_line(y) for y in crop.line_range]
        if crop.column_span == (0, renderer.full_width):
            return strips
        return [strip.crop(*crop.column_span) for strip in strips]

    def render_line(self, y: int) -> Strip:
        """Return line `y` from the top."""
        renderer = self._strip_renderer
        if renderer is None or self._is_look_stale:
            renderer = self._update_renderer()
        if y not in self._drawn:
            self._drawn[y] = self.shown_line(y, self._drawn_width)
        return renderer.strip(self._drawn[y])

    def notify_style_update(self) -> None:
        """Clear the cache of rendered lines, because the theme or the styles have changed."""
        self._strip_renderer = None
        super().notify_style_update()

    def forget_regions(self, regions: Sequence[Region]) -> None:
        """Forget the content of `regions`, or without any, all content and the styles."""
        for region in regions:
            for y in region.line_range:
                self._drawn.pop(y, None)
        if not regions:
            self._drawn.clear()
            self._is_look_stale = True

    def _set_drawn_width(self, width: int) -> None:
        if width != self._drawn_width:
            self._drawn.clear()
            self._drawn_width = width

    def _update_renderer(self) -> _StripRenderer:
        """Return the renderer; it is a new one if the styles or the width have changed."""
        self._set_drawn_width(self.drawable_size().width)
        renderer = self._strip_renderer
        look = self._read_look() if renderer is None or self._is_look_stale else renderer.look
        key = (look, self._drawn_width, self.size.width)
        if renderer is None or key != (renderer.look, renderer.width, renderer.full_width):
            renderer = _StripRenderer(*key, self.painting)
            self._strip_renderer = renderer
        self._is_look_stale = False
        return renderer

    def _read_look(self) -> _Look:
        styles = self.styles
        base = self.rich_style
        _, background = self.background_colors
        tinted = background + self.painting.style_of("cursor").background
        cursor = base + self.paint("cursor") + Style(bgcolor=tinted.rich_color)
        has_frame = any(styles.gutter) or bool(styles.outline)
        is_translucent = min(self.opacity, styles.text_opacity) < 1
        if has_frame or is_translucent or styles.tint.a or styles.has_rule("hatch"):
            return _Look(base, cursor, background, None)
        return _Look(base, cursor, background, tuple(self.get_line_filters()))


class DrawnLines(Drawn):
    """A widget that computes all its lines in advance, and keeps them in `_lines`."""

    _lines: Sequence[Sequence[Part]] = ()

    def line(self, y: int, width: int) -> DrawnLine:
        """Return one line."""
        return DrawnLine(tuple(self._lines[y])) if y < len(self._lines) else DrawnLine()
