"""The part of the main screen in which each node has a column."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from textual.app import ComposeResult
from textual.containers import Horizontal

from paxos_tui.console.containers.lab import LabPanes
from paxos_tui.console.containers.lesson import LessonPanes
from paxos_tui.console.containers.playback import PlaybackPanes
from paxos_tui.console.heights import USUAL_TABLE_ROWS, Heights, max_heights
from paxos_tui.console.view_spec import Mode, ViewSpec
from paxos_tui.console.widgets.activity_strip import ActivityStrip
from paxos_tui.console.widgets.gap_summary import GapSummary, gap_rows
from paxos_tui.console.widgets.heads import Heads
from paxos_tui.console.widgets.instances import Instances
from paxos_tui.console.widgets.ladder import LadderPane
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.sizing import Stack
from paxos_tui.console.widgets.timer_line import TimerLine
from paxos_tui.console.widgets.welcome import WelcomePane
from paxos_tui.picture.columns import (
    Columns,
    active_nodes,
    for_slow_motion,
    lay_out_lab,
    lay_out_overview,
    ordered,
)
from paxos_tui.picture.parts import Glyphs, Part
from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonTimeline

LOWEST: Final = 20
"""Below this terminal height, the panes are smallest, and a scenario has no rows of votes."""

SINGLE_FIRST_COLUMN: Final = 12
"""Without a column for clients, the titles of the nodes' state need room before L1."""

CONTEXT_ROWS: Final = 40
"""If not all nodes fit, those active within this many rows of the cursor get a column."""

MIN_SCENARIO_ROWS: Final = 2
MAX_SCENARIO_ROWS: Final = 5
"""The limits of a scenario's instance table in a low terminal."""


class Picture(Stack):
    """The node headers, the instance table and the ladder, and the columns that they share.

    It also places some panes of `lab`, `lesson` and `playback`, which their owners update.
    """

    def __init__(
        self,
        ladder: LadderPane,
        lab: LabPanes,
        lesson: LessonPanes,
        playback: PlaybackPanes,
        glyphs: Glyphs,
    ) -> None:
        super().__init__(id="picture")
        self.columns: Columns | None = None  # None until the first frame
        self.heads = Heads(id="heads")
        self.instances = Instances("instances")
        self.instances.glyphs = glyphs
        self._activity = ActivityStrip(glyphs)
        self._timer_line = TimerLine()
        self._gap_summary = GapSummary()
        self._ladder = ladder
        self._lab = lab
        self._lesson = lesson
        self._playback = playback
        self._glyphs = glyphs
        self._table_height: int | None = None  # the limit for a scenario's instance table
        self._heights: Heights | None = None
        self._wanted_rows = (0, 0)  # by the instance table and the gaps

    def compose(self) -> ComposeResult:
        """Stack the panes; the stylesheet hides those that a view does not have."""
        yield self._lesson.cast
        with Horizontal(id="overview"):
            yield self.heads
            yield self._activity
        yield self._timer_line
        yield self._lab.acceptors
        yield self._playback.faults
        yield self.instances
        yield WelcomePane()
        yield self._gap_summary
        yield self._ladder
        yield self._lab.last_move
        yield self._lab.code_summary
        yield self._lab.choices

    def lay_out_columns(self, timeline: Timeline, spec: ViewSpec, selected_node: str) -> Columns:
        """Choose the columns for this frame, and return them."""
        columns = self._fit_columns(timeline, spec, selected_node)
        self.columns = columns if spec.has_times else replace(columns, has_times=False)
        if timeline.has_slow_motion:
            self.columns = for_slow_motion(self.columns, timeline.view.now)
        return self.columns

    def _fit_columns(self, timeline: Timeline, spec: ViewSpec, selected_node: str) -> Columns:
        nodes = ordered(timeline.header, timeline.senders)
        if not spec.has_clients:
            nodes = [*timeline.header.leaders, *timeline.header.acceptors]
        width = self.size.width or self.screen.size.width
        first = 0 if spec.has_clients else SINGLE_FIRST_COLUMN
        columns = lay_out_lab(nodes, width, min_first=first)
        shows_votes = spec.has_votes and self.screen.size.height >= LOWEST
        is_like_lab = spec.mode is Mode.LAB or (shows_votes and not columns.hidden)
        if not is_like_lab:
            columns = lay_out_overview(nodes, width)
        if not columns.hidden:
            return columns
        rows = list(timeline.log.ladder().rows)
        here = timeline.log.selected_row(rows)
        leading = [node.name for node in timeline.view.leaders if node.leads]
        around = rows[max(0, here - CONTEXT_ROWS) : here + CONTEXT_ROWS]
        busy = [selected_node, *leading, *active_nodes(around, nodes)]
        shown = set(self.columns.positions) if self.columns is not None else set()
        kept = shown if shown.issuperset(busy) else busy
        if spec.mode is Mode.LAB:
            return lay_out_lab(nodes, width, kept, min_first=first)
        return lay_out_overview(nodes, width, kept)

    def set_lesson(self, lesson: LessonTimeline | None) -> None:
        """Take the legend of `lesson`, and the end of its cluster's startup."""
        self._ladder.legend = lesson.log_legend if lesson is not None else None
        if lesson is None:
            self.instances.startup_instance = 0
        else:
            lesson.log.startup_seq, self.instances.startup_instance = lesson.startup

    def show(self, timeline: Timeline, spec: ViewSpec, columns: Columns, marked_node: str) -> None:
        """Update the headers, the chart and the gaps, and give the instance table its run."""
        self.heads.show(timeline.view, columns, marked_node, self._glyphs, spec)
        if spec.has_timers:
            self._timer_line.show(timeline.view, columns, self._glyphs)
        self._share_height(timeline, spec)
        self._activity.show(timeline)
        self._gap_summary.show(timeline)
        self.instances.columns = columns
        self.instances.set_run(timeline)

    def _share_height(self, timeline: Timeline, spec: ViewSpec) -> None:
        """Give each pane the rows that it can fill. Nothing grows while the user reads."""
        is_reading = (timeline.is_live and not timeline.follows) or not self.instances.follow
        if not is_reading or self._heights is None:
            # The whole run counts, so that the log does not move while the cursor does.
            self._wanted_rows = timeline.latest.highest_instance, gap_rows(timeline.latest)
        instances, gaps = self._wanted_rows
        limits = max_heights(self.screen.size.height)
        table = 0 if spec.mode is Mode.LAB else min(instances, limits.table)
        heights = Heights(max(table, USUAL_TABLE_ROWS), min(gaps, limits.gaps), limits.bars)
        if heights == self._heights:  # setting a style lays the screen out again
            return
        self._heights = heights
        is_taller = heights.table > USUAL_TABLE_ROWS
        self.instances.styles.min_height = 1 + heights.table if is_taller else None
        self._gap_summary.styles.max_height = 1 + heights.gaps
        self._activity.styles.height = 2 + 2 * heights.bars if heights.bars > 1 else None

    def fit_instance_table(self, timeline: Timeline, *, is_active: bool) -> None:
        """Give a scenario's table the rows of its narration's instances, and the log all others."""
        height = None
        if timeline.narrated is not None and self._ladder.is_low and not is_active:
            lowest = timeline.narrated.instances_at(timeline.seq).lowest
            rows = self.instances.rows_since(timeline.view, lowest)
            height = 1 + max(MIN_SCENARIO_ROWS, min(rows, MAX_SCENARIO_ROWS))  # with its heading
        if height != self._table_height:  # setting a style lays the screen out again
            self._table_height = height
            self.instances.styles.max_height = height

    def drawn_at_cursor(self, table: LineTable | None) -> str:
        """Return the text of the node columns at the cursor of `table`, or else of the ladder."""
        drawn: Sequence[Part] = ()
        if table is None:
            drawn = self._ladder.line_at_cursor().parts
        elif table is self.instances and self.instances.row_count():
            return self.instances.glyphs_at_cursor
        if self.columns is None:
            return ""
        first, last = self.columns.ends
        return "".join(part.text for part in drawn)[first - 1 : last + 2]
