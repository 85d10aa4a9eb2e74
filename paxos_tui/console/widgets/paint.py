"""Named styles ("paints"), which widgets use and the theme defines.

Colour never carries a meaning alone: there is always a glyph or a word as well.
"""

from typing import ClassVar, Final

from rich.style import Style
from textual.app import App
from textual.css.styles import RenderStyles
from textual.driver import Driver
from textual.widget import Widget

COLOURS: Final = {
    "chosen": "chosen",
    "accepted": "accepted, not chosen yet",
    "promised": "asks for promises, or gives one",
    "gap": "an instance that is open",
    "up": "as it should be",
    "down": "down",
    "primary": "the primary, clients, what is selected",
    "other-primary": "in the activity chart: the answers of another primary",
    "this-primary": "in a node's pane, each leader's numbers and heartbeats have one colour",
    "delayed": "a message that was delayed or duplicated",
    "lost": "a message that was lost or refused",
    "fault": "look here: a fault is on, a command waits, or something is wrong",
    "dim": "in the background, or later than the moment you look at",
    "plain": "text",
}
"""Every colour, and what it means."""

PAINTS: Final = (
    *COLOURS,
    "strong", "result", "head", "key", "on", "changed",
    "cursor", "title", "badge", "doubt", "alarm",
)  # fmt: skip

_DIM_PAINTS: Final = ("dim", "head")

_SELECTED_DIM_BLEND: Final = 2 / 3
"""How far selected dim text moves towards plain text, for a contrast of 4.5:1 with the tint."""


class PaintingApp(App[None]):
    """An application base class that resolves the style names in `PAINTS` from the theme.

    Styles are resolved once for all widgets. Resolving every name per widget, on each mount and
    state change, would dominate the startup time.
    """

    COMPONENT_CLASSES: ClassVar[set[str]] = {f"paint--{name}" for name in PAINTS}

    def __init__(self, driver_class: type[Driver] | None = None) -> None:
        super().__init__(driver_class=driver_class)
        self._paints: dict[str, Style] = {}

    def style_of(self, name: str) -> RenderStyles:
        """Return the theme's full component styles for `name`."""
        return self.get_component_styles(f"paint--{name}")

    def paint(self, name: str) -> Style:
        """Return the style for a name; only what the theme sets, so that it can be layered."""
        if name not in self._paints:
            self._paints[name] = self.style_of(name).partial_rich_style
        return self._paints[name]

    def selected_paint(self, name: str) -> Style:
        """Return the style for a name in a selected row, whose background is tinted."""
        if name not in _DIM_PAINTS:
            return self.paint(name)
        colour = self.style_of(name).color.blend(self.style_of("plain").color, _SELECTED_DIM_BLEND)
        return self.paint(name) + Style(color=colour.rich_color)

    def refresh_css(self, animate: bool = True) -> None:
        """Clear the style cache and repaint all `Painter` widgets after a theme change."""
        super().refresh_css(animate)
        self._paints.clear()
        for screen in self.screen_stack:
            # `query` goes by CSS names, which lists inherit from another base.
            for painter in screen.walk_children(Painter):
                painter.notify_style_update()
                painter.refresh()


class Painter(Widget):
    """Mixin of a widget that paints by the names of `PAINTS`."""

    def paint(self, name: str) -> Style:
        """Return the style for a name."""
        return self.painting.paint(name)

    @property
    def painting(self) -> PaintingApp:
        """The application, which resolves style names."""
        assert isinstance(self.app, PaintingApp)
        return self.app


def bars(values: list[float], width: int, full: float) -> str:
    """Return the last `width` values as bars; `full` is the value of a full one."""
    steps = "▁▂▃▄▅▆▇█"
    last = values[-width:]
    return "".join(steps[min(7, max(0, int(value / full * 8)))] for value in last)
