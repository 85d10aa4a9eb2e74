"""The activity strip beside the column heads; a click moves the cursor."""

from textual import events

from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.activity.intervals import Interval
from paxos_tui.activity.series import MAX_SECONDS
from paxos_tui.activity.window import ActivityWindow
from paxos_tui.console.actions import CHART
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.activity_strip import TITLE, ActivityStripPicture, strip_cells
from paxos_tui.picture.parts import Glyphs, Part
from paxos_tui.timeline.timeline import Timeline


class ActivityStrip(DrawnLines):
    """Shows the last seconds of a live cluster, or else the whole run.

    While the cursor follows a live cluster, the strip changes once a second. In slow motion its
    numbers follow the clock.
    """

    def __init__(self, glyphs: Glyphs) -> None:
        super().__init__(id="activity")
        self._glyphs = glyphs
        self._timeline: Timeline | None = None
        self._window: ActivityWindow | None = None
        self._picture: ActivityStripPicture | None = None
        self._window_key: object = None
        self._picture_key: object = None

    def show(self, timeline: Timeline) -> None:
        """Update the strip, if an interval has ended or the cursor has moved to another."""
        self._timeline = timeline
        width, height = self.size
        if not (cells := strip_cells(width)) or not height:
            self._picture = None
            self._picture_key = None
            self._lines = []
            return
        window = self._window_for(timeline, cells)
        is_present = timeline.follows or not window.intervals
        cursor = None if is_present else window.index_at(timeline.view.now)
        # A live strip zooms out as the cursor falls behind, which must not change the numbers.
        is_zoomed_out = timeline.is_live and not window.is_recent
        second = int(timeline.view.now) if is_zoomed_out else None
        moment = (timeline.view.now, timeline.seq) if timeline.has_slow_motion else None
        if (key := (window, cursor, second, moment, width, height)) != self._picture_key:
            self._picture_key = key
            reading = None if second is None else window.second_at(timeline.activity, second)
            if moment is not None:
                reading = _reading_in_slow_motion(timeline)
            self._picture = ActivityStripPicture(window, width, cursor, self._glyphs, reading)
            self._lines = self._picture.lines(height, CHART.key_label)
            self.refresh_changed()

    def unread_line(self, y: int, width: int) -> list[Part]:
        """Return the title and a note."""
        lines = {0: [Part(TITLE, "strong")], 1: [Part(NOT_READ, "dim")]}
        return lines.get(y, []) if self._lines else []

    def on_resize(self) -> None:
        """Draw for the new size, which depends on the width of the heads."""
        if self._timeline is not None:
            self.show(self._timeline)

    def _window_for(self, timeline: Timeline, cells: int) -> ActivityWindow:
        series = timeline.activity
        end = min(timeline.latest.now, MAX_SECONDS)
        is_recent = timeline.is_live and timeline.view.now >= int(end) - cells
        is_final = not (timeline.is_live or timeline.is_growing) and timeline.is_indexed
        revealed = timeline.revealed_seconds
        key = (series, int(end), is_final, cells, is_recent, revealed)
        if self._window is None or key != self._window_key:
            choose = ActivityWindow.recent if is_recent else ActivityWindow.whole_run
            self._window = choose(series, end, cells)
            if revealed is not None:
                self._window.hide_after(revealed)
            self._window_key = key
        return self._window

    def on_click(self, event: events.Click) -> None:
        """Move the cursor to the time that was clicked; a click on the labels enlarges."""
        if self._picture is None or self.shows_preview:
            return
        axis = self._picture.axis
        marked = (mark.interval for mark in axis.placed_marks if mark.x == event.x)
        if (interval := next(marked, axis.interval_at(event.x))) is not None:
            self.post_message(Do("time.moment", ActivityWindow.moment_of(interval)))
        elif event.x >= strip_cells(self.size.width):
            self.post_message(Do(CHART.name))


def _reading_in_slow_motion(timeline: Timeline) -> Interval:
    """Return the answers of the last second, and the wait that the status line tells."""
    view = timeline.view
    reading = ActivityWindow.second_before(timeline.activity, view.now)
    oldest = next(iter(view.pending.values()), None)
    reading.longest = None if oldest is None else view.now - oldest.since
    return reading
