"""Tracks which timeline is on the screen."""

from __future__ import annotations

from collections.abc import Callable

from paxos_tui.timeline.timeline import Timeline


class Viewer:
    """The displayed timeline, and the one that the console started with.

    Args:
        home: the initial timeline. A live cluster keeps running while another is displayed.
        repaint: paints the displayed timeline now.
        on_switch: resets the screen for another timeline.
    """

    def __init__(
        self, home: Timeline, repaint: Callable[[], None], on_switch: Callable[[], None]
    ) -> None:
        self.home = self.timeline = home
        self.repaint = repaint
        self._on_switch = on_switch

    @property
    def is_home(self) -> bool:
        """Whether the initial timeline is displayed."""
        return self.timeline is self.home

    def switch(self, timeline: Timeline) -> None:
        """Display `timeline`, unless it is displayed already."""
        if timeline is not self.timeline:
            self.timeline = timeline
            self._on_switch()
            self.repaint()
