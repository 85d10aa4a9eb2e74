"""Keeps a screen from switching between two sizes for ever."""

from textual.geometry import Size
from textual.screen import Screen


class UsesLatestSize:
    """Mixin for a screen: lay it out for the terminal's current size, not for that of an event.

    Textual sends a screen another Resize whenever a layout changes its size. So two waiting events
    with different sizes would cause each other without end.
    """

    def _screen_resized(self, size: Size) -> None:
        """Ignore the event's size. A public handler could only run beside Textual's own."""
        assert isinstance(self, Screen)
        # A new dialog passes its first Resize on to the screens behind it.
        if self.is_active or self.outer_size != self.app.size:
            Screen._screen_resized(self, self.app.size)
