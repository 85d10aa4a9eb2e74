"""The enlarged activity chart: the whole run, with a cursor and explanations of outages."""

from typing import ClassVar, Final

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType

from paxos_tui.activity.window import ActivityWindow
from paxos_tui.console.actions import CHART
from paxos_tui.console.screens.prompt import DialogScreen
from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.picture.activity_chart import LEFT, ActivityChartPicture, plot_cells
from paxos_tui.picture.activity_text import (
    describe_marks,
    explain_interval,
    interval_summary,
    painted_phrases,
    run_summary,
)
from paxos_tui.picture.parts import ASCII, Glyphs, Part, width_of
from paxos_tui.prose import readable, wrap_prose
from paxos_tui.timeline.timeline import Timeline

REFRESH_SECONDS: Final = 0.5
PAGE: Final = 10
"""Intervals by which the page keys move."""

PRESENT: Final = -1
"""The result of the screen if the cursor should follow the run again."""


class ActivityChart(DrawnLines):
    """Fills the screen with the chart, the values under its cursor, and its keys."""

    def __init__(self, timeline: Timeline, glyphs: Glyphs) -> None:
        super().__init__()
        self._timeline = timeline
        self._glyphs = glyphs
        self.seconds = None if timeline.follows else timeline.view.now  # None: the present
        self.moment: int | None = None  # where the user has moved the cursor, in microseconds
        self.explains = False
        self.window = ActivityWindow.whole_run(timeline.activity, timeline.latest.now, 1)
        self._picture: ActivityChartPicture | None = None
        self._window_key: object = None

    @property
    def cursor(self) -> int:
        """The index of the interval under the cursor."""
        last = len(self.window.intervals) - 1
        return last if self.seconds is None else self.window.index_at(self.seconds)

    def on_mount(self) -> None:
        """Keep up with a run that grows."""
        self.set_interval(REFRESH_SECONDS, self.update_window)

    def on_resize(self) -> None:
        """Draw for the new size."""
        self.update_window()

    def update_window(self) -> None:
        """Take the values from the series again, if it has grown or the size has changed."""
        timeline = self._timeline
        if (key := (timeline.latest.now, timeline.is_indexed, self.size)) != self._window_key:
            cells = plot_cells(self.size.width)
            self._window_key = key
            self.window = ActivityWindow.whole_run(timeline.activity, timeline.latest.now, cells)
            self.redraw()

    def move_to(self, index: int) -> None:
        """Move the cursor to an interval; beyond the last, to the present."""
        if index >= len(self.window.intervals):
            self.seconds = None
            self.moment = PRESENT
        else:
            self.moment = self.window.moment_of(self.window.intervals[max(0, index)])
            self.seconds = self.moment / 1e6
        self.redraw()

    def on_click(self, event: events.Click) -> None:
        """Move the cursor to the time that was clicked."""
        axis = self._picture.axis if self._picture is not None else None
        if axis is not None and (interval := axis.interval_at(event.x - LEFT)) is not None:
            self.move_to(self.window.index_at(interval.start + 0.0005))

    def redraw(self) -> None:
        """Compute all lines, and repaint those that have changed."""
        width, height = self.size
        picture = ActivityChartPicture(self.window, width, self._glyphs, self.cursor)
        self._picture = picture
        below = [*self._details(width, max_lines=max(2, height // 4)), self._keys(width)]
        if not self.explains:
            below[:0] = picture.legend()
        chart = picture.lines(height - 1 - len(below))
        self._lines = [self._title(width), *chart][: max(0, height - len(below))] + below
        self.refresh_changed()

    def _title(self, width: int) -> list[Part]:
        phrases = run_summary(self.window)
        if not (self._timeline.is_live or self._timeline.is_indexed):
            phrases.insert(0, "still reading")
        elif self._timeline.is_damaged:
            phrases.insert(0, "the rest is damaged")
        return _fitting([Part(" activity chart ", "title")], [[Part(it)] for it in phrases], width)

    def _details(self, width: int, max_lines: int) -> list[list[Part]]:
        window = self.window
        cursor = self.cursor
        interval = window.intervals[cursor]
        when, *values = interval_summary(window, cursor)
        summary = _fitting([Part(f" {when}", "key")], painted_phrases(values, interval), width)
        marks = describe_marks(interval.marks, interval.omitted_marks)
        if self.explains:
            headline, details = explain_interval(window, cursor)
            lines = [Part(readable(marks, width - 2))] if marks else []
            lines += [Part(line, "strong") for line in wrap_prose(headline, width - 2)]
            if details:
                lines += map(Part, wrap_prose(details, width - 2, max(1, max_lines - len(lines))))
            return [summary, *([Part(" "), line] for line in lines)]
        hint = "Outage: enter says why.  " if window.outages_in(interval) else ""
        hint = hint if len(hint) + len(marks) <= width - 2 else ""  # the names matter more
        return [summary, [Part(f" {hint}", "fault"), Part(readable(marks, width - 2 - len(hint)))]]

    def _keys(self, width: int) -> list[Part]:
        sideways, upright = (
            ("<left/right>", "<up/down>") if self._glyphs is ASCII else ("← →", "↑ ↓")
        )
        keys = {
            sideways: "move",
            "enter": "explain",
            "esc": "back" if self.moment in (None, PRESENT) else "go there",
            upright: "faults",
            **({"l": "longest outage"} if self.window.outages else {}),
            "end": "now" if self._timeline.is_growing else "last",
        }
        first, *rest = ([Part(key, "key"), Part(f" {label}")] for key, label in keys.items())
        return _fitting([Part(" "), *first], rest, width)


def _fitting(line: list[Part], entries: list[list[Part]], width: int) -> list[Part]:
    """Return `line` with as many of the first entries as fit."""
    for entry in entries:
        if width_of(line) + 2 + width_of(entry) >= width:
            break
        line = [*line, Part("  "), *entry]
    return line


class ChartScreen(DialogScreen[int]):
    """The chart. Its result is the new time of the cursor in microseconds, or `PRESENT`.

    Args:
        timeline: the run.
        glyphs: the glyph set to draw with.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left,comma", "move(-1)", "Earlier"),
        Binding("right,full_stop", "move(1)", "Later"),
        Binding("pageup", f"move(-{PAGE})", "Much earlier"),
        Binding("pagedown", f"move({PAGE})", "Much later"),
        Binding("up,k,less_than_sign,shift+tab", "jump(-1)", "Previous fault or long outage"),
        Binding("down,j,greater_than_sign,tab", "jump(1)", "Next fault or long outage"),
        Binding("l", "longest", "Longest outage"),
        Binding("home", "start", "Start"),
        Binding("end", "present", "Now"),
        Binding("enter", "explain", "Explain"),
        Binding(f"escape,q,{CHART.keys}", "close", "Close"),
    ]

    def __init__(self, timeline: Timeline, glyphs: Glyphs) -> None:
        super().__init__()
        self.chart = ActivityChart(timeline, glyphs)

    def compose(self) -> ComposeResult:
        """Show the chart."""
        yield self.chart

    def action_move(self, step: int) -> None:
        """Move the cursor by `step` intervals."""
        self.chart.move_to(self.chart.cursor + step)

    def action_jump(self, step: int) -> None:
        """Move to the next or previous fault, takeover or long outage."""
        window = self.chart.window
        cursor = self.chart.cursor
        ahead = [at for at in window.stops() if (at - cursor) * step > 0]
        end = len(window.intervals) if step > 0 else 0
        self.chart.move_to(min(ahead, key=lambda at: at * step, default=end))

    def action_longest(self) -> None:
        """Move to the longest outage, and explain it."""
        if (outage := self.chart.window.longest_outage) is not None:
            self.chart.explains = True
            self.chart.move_to(self.chart.window.index_at(outage.start))

    def action_start(self) -> None:
        """Move to the start."""
        self.chart.move_to(0)

    def action_present(self) -> None:
        """Move to the present, or to the end."""
        self.chart.move_to(len(self.chart.window.intervals))

    def action_explain(self) -> None:
        """Show or hide the explanation of the interval under the cursor."""
        self.chart.explains = not self.chart.explains
        self.chart.redraw()

    def action_close(self) -> None:
        """Return to the main screen, at the time under the cursor."""
        self.dismiss(self.chart.moment)
