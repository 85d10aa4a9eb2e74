"""The main screen: lays out the node headers, the instance table, the ladder and side panes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, ClassVar, Final

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, Vertical
from textual.screen import Screen
from textual.widgets import Input, Static

from paxos_engine import ClusterView, Explanation
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.console.screens.lists import TITLES
from paxos_tui.console.textual_private.resizing import UsesLatestSize
from paxos_tui.console.view_spec import CODE_SIDE, SIDE, Mode, ViewSpec, view_spec
from paxos_tui.console.widgets.activity_strip import ActivityStrip
from paxos_tui.console.widgets.choice_pane import ChoicePane
from paxos_tui.console.widgets.client_pane import ClientPane
from paxos_tui.console.widgets.code_panes import CodePane, CodeSummary
from paxos_tui.console.widgets.disk_pane import DiskPane
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.footer import KeyLine
from paxos_tui.console.widgets.gap_pane import GapPane
from paxos_tui.console.widgets.gap_summary import GapSummary
from paxos_tui.console.widgets.heads import Heads
from paxos_tui.console.widgets.heartbeat_pane import HeartbeatPane
from paxos_tui.console.widgets.instances import Instances, NodeTable
from paxos_tui.console.widgets.lab_panes import AcceptorPane, BranchPane, MovePane, RemarkPane
from paxos_tui.console.widgets.ladder import LadderPane
from paxos_tui.console.widgets.lesson_pane import CastPane, LessonPane
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.lines import StatusLine, TopLine
from paxos_tui.console.widgets.message_log import MessageLogPane
from paxos_tui.console.widgets.narration import FaultPane, NarrationPane
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.console.widgets.progress import Progress
from paxos_tui.console.widgets.quoting import Field
from paxos_tui.console.widgets.state_pane import StatePane
from paxos_tui.console.widgets.welcome import WelcomePane
from paxos_tui.console.widgets.why_pane import WhyPane
from paxos_tui.course.detect import as_lesson
from paxos_tui.picture.columns import (
    Columns,
    active_nodes,
    lay_out,
    lay_out_lab,
    lay_out_overview,
    ordered,
)
from paxos_tui.picture.legend import HEADINGS, glyphs_in
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part
from paxos_tui.timeline.lab import LabTimeline, as_lab
from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonSession, LessonTimeline

MIN_SIZE: Final = (60, 16)
"""Minimum usable terminal size, as (columns, rows)."""

WIDE: Final = 160
"""Minimum terminal width for showing a side pane next to the ladder."""

LOW: Final = 30
"""Below this terminal height, the panes give up rows to the ladder."""

LOWEST: Final = 20
"""Below this terminal height, they give up more, and a scenario has no rows of votes."""

SINGLE_FIRST_COLUMN: Final = 12
"""Without a column for clients, the titles of the nodes' state need room before L1."""

CONTEXT_ROWS: Final = 40
"""If not all nodes fit, those active within this many rows of the cursor get a column."""

MIN_STORY_ROWS: Final = 2
MAX_STORY_ROWS: Final = 5
"""The limits of a scenario's instance table in a low terminal."""

SHORT: Final = {"code": "code", "gaps": "gaps", "hearts": "beats", "log": "msgs"}
"""Short tab titles for narrow terminals, in the order in which they replace the long ones."""

PINNED: Final = ("hearts",)
"""The side panes that stay visible below the others in a large terminal."""


class MainScreen(UsesLatestSize, Screen[None]):
    """The console's main screen, which follows a `ViewSpec`. It sets CSS classes, but reads none.

    Args:
        status_message: returns the current transient message for the status line.
        glyphs: the glyph set to draw with.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("tab", "pane(1)", "Next list", show=False),
        Binding("shift+tab", "pane(-1)", "Previous list", show=False),
        Binding("escape", "back", "Back", show=False),
    ]
    AUTO_FOCUS = "#ladder"  # otherwise the first table would briefly get the focus

    def __init__(self, status_message: Callable[[], Part], glyphs: Glyphs = GLYPHS) -> None:
        super().__init__()
        self.status_message = status_message
        self.selected_node = "L1"
        self.ready = False
        self.glyphs = glyphs
        self.spec = ViewSpec()
        self.is_too_small = False  # the terminal is smaller than `MIN_SIZE`
        self.is_explaining = False  # the explanation pane is open
        self.zoomed = False  # the user has maximised the active pane
        self.active = "ladder"  # the name of the active pane
        self._timeline: Timeline | None = None
        self._notes: list[str] = []
        self._seen: object = None
        self._session: LessonSession | None = None  # the lesson that was shown last
        self._has_log = True  # a page of a lesson may leave it no room
        self._columns: Columns | None = None
        self._table_height: int | None = None  # the limit for a scenario's instance table
        # Keep references: querying for a widget every frame costs more than painting it.
        self._top = TopLine()
        self._heads = Heads(id="heads")
        self._instances = Instances("instances")
        self.ladder = LadderPane(id="ladder")
        self._node = NodeTable("node").add_class("-front")
        self._log = MessageLogPane("log")
        self.acceptors = AcceptorPane()
        self.choices = ChoicePane()
        self.remark = RemarkPane()
        self.last_move = MovePane()
        self.lesson = LessonPane()
        self._cast = CastPane()
        self.branches = BranchPane("branches")
        self._code = CodePane("code")
        self._code_summary = CodeSummary()
        self._lists: dict[str, LineTable] = {
            "code": self._code,
            "branches": self.branches,
            "instances": self._instances,
            "node": self._node,
            "log": self._log,
            "gaps": GapPane("gaps"),
            "disks": DiskPane("disks"),
            "clients": ClientPane("clients"),
            "state": StatePane("state"),
            "hearts": HeartbeatPane("hearts"),
        }
        self._gap_summary = GapSummary()
        self._activity = ActivityStrip(glyphs)
        self.why = WhyPane(id="why")
        self._tabs = PaneTabs({name: TITLES[name] for name in SIDE}, SHORT, id="tabs")
        self._progress = Progress()
        self._narration = NarrationPane()
        self._faults = FaultPane()
        self._status = StatusLine()
        self.footer = KeyLine()

    def compose(self) -> ComposeResult:
        """Build the widget tree; the stylesheet sets the sizes."""
        yield Static(id="too-small", markup=False)
        yield self._top
        with Vertical(id="body"):
            with Vertical(id="picture"):
                yield self._cast
                with Horizontal(id="overview"):
                    yield self._heads
                    yield self._activity
                yield self.acceptors
                yield self._faults
                yield self._instances
                yield WelcomePane()
                yield self._gap_summary
                yield self.ladder
                yield self.last_move
                yield self._code_summary
                yield self.choices
            with Vertical(id="side"):
                yield self._tabs
                for name in sorted(CODE_SIDE, key=lambda name: name in PINNED):
                    yield self._lists[name]
            yield self.why
        yield Field(placeholder="words that a row must have: A1 accept, #4, pay Ann", id="filter")
        yield self.remark
        yield self.lesson
        yield self._narration
        yield self._progress
        yield self._status
        yield self.footer

    def on_mount(self) -> None:
        """Hide the filter and focus the ladder."""
        self.query_one("#filter").display = False
        self._instances.glyphs = self.glyphs
        self._node.glyphs = self._instances.glyphs
        self.ladder.glyphs = self._instances.glyphs
        for name in PINNED:
            self._lists[name].add_class("-pinned").set_titles(TITLES[name], "")
        self._mark_active("ladder")
        self.ladder.focus()
        self.ready = True

    # --- queries -------------------------------------------------------------------------

    @property
    def is_fully_mounted(self) -> bool:
        """Whether all widgets are mounted; False before composing and after unmounting."""
        return self.ready and self._status.is_attached

    @property
    def is_ladder_active(self) -> bool:
        """Whether the arrow keys belong to the ladder, and in the lab to the choices below it."""
        return self.active == "ladder" and not self.why.has_focus

    def table(self) -> LineTable | None:
        """Return the active table, or None if the ladder is active."""
        table = self._lists.get(self.active)
        if table is not None and table.view is None and self._timeline is not None:
            table.load(self._timeline.view)  # a key may reach it before its first paint
        return table

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Disable pane navigation while the terminal is too small."""
        return not (self.is_too_small and action in ("pane", "back"))

    # --- painting ------------------------------------------------------------------------

    def show(self, timeline: Timeline, notes: list[str]) -> None:
        """Update all visible widgets.

        Args:
            timeline: the run to display.
            notes: status line notes on background activity.
        """
        self._timeline = timeline
        self._notes = notes
        view = timeline.view
        lesson = as_lesson(timeline)
        spec = view_spec(timeline)
        self._follow_spec(spec, as_lab(timeline))
        self._update_selection(view, lesson)
        columns = self._lay_out_columns(timeline)
        columns = columns if spec.has_times else replace(columns, has_times=False)
        self._columns = columns
        view_changed = (timeline.follows, view) != self._seen
        self._seen = (timeline.follows, view)
        if (lab := as_lab(timeline)) is not None:
            self._show_lab(lab, columns)
        elif spec.has_votes and timeline.story is not None:
            self.acceptors.show_story(timeline.story, spec, view, timeline.seq, columns)
        if lesson is None:
            self._top.show(timeline, columns.hidden)
        self._show_lesson(lesson, columns)
        is_selecting = spec.marks_selection or self.selected_node != "L1"
        self._heads.show(
            view, columns, self.selected_node if is_selecting else "", self.glyphs, spec
        )
        self._activity.show(timeline)
        self._gap_summary.show(timeline)
        self._instances.columns = columns
        self._instances.set_run(timeline)
        self._fit_instance_table(timeline)
        for table in self._lists.values():
            if view_changed or not timeline.follows:
                table.invalidate()  # time may have gone backwards
            if table.is_on_screen and table.size:
                table.show(view)
        if self.ladder.is_on_screen and self.ladder.size:
            self.ladder.show(timeline, columns)
        self._update_titles(view)
        if spec.has_progress:
            self._progress.show(timeline)
            self._narration.show(timeline)
            self._faults.show(timeline)
        message = self.status_message()
        self._status.show(timeline, spec, notes, message)
        self.set_class(spec.has_narration and bool(message.text or notes), "-message")
        self.footer.show(footer_actions(timeline, self.selected_node))

    def _update_selection(self, view: ClusterView, lesson: LessonTimeline | None) -> None:
        """Select the node that a new lesson names, or the first leader if the node is gone."""
        node = self.selected_node
        if lesson is not None and lesson.session is not self._session:
            self._session = lesson.session
            node = lesson.session.lesson.puzzle.select
        if node not in view.nodes:
            node = view.leaders[0].name if view.leaders else self.selected_node
        if node != self.selected_node:
            self.selected_node = node
            self._node.focus_on(node)

    def show_heartbeats(self, view: ClusterView) -> None:
        """Update only the heartbeat strips, because nothing else has changed."""
        self._heads.show_heartbeats(view, self.glyphs)

    def start_with(self, timeline: Timeline) -> None:
        """Prepare for `timeline` before mounting, which saves restyling and an empty frame."""
        self.spec = view_spec(timeline)
        self.ladder.spec = self.spec
        self.update_classes(self.spec.css_classes, update=False)
        if timeline.is_live:  # a recording has to find its first position in a frame
            self._timeline = timeline

    def _follow_spec(self, spec: ViewSpec, lab: LabTimeline | None) -> None:
        """Lay the screen out for `spec`. Another lab begins with its first side pane in front."""
        before = self.spec
        self.spec = spec
        self.ladder.spec = spec
        if spec.css_classes != before.css_classes:
            self.update_classes(spec.css_classes)
            self.call_after_refresh(self.redraw)
        if lab is not self.branches.timeline or spec.side != before.side:
            self.branches.timeline = lab
            self._code.timeline = lab
            tabs = (name for name in spec.side if name not in spec.untaught_panes)
            self._tabs.set_names({name: TITLES[name] for name in tabs})
            self._bring_to_front(spec.side[0])
            if self.active not in spec.panes:
                self.activate("ladder")
            self.call_after_refresh(self.redraw)

    def _show_lab(self, lab: LabTimeline, columns: Columns) -> None:
        picked = self._instances.instance_at_cursor if self.active == "instances" else None
        self.acceptors.show(lab, self.spec, columns, picked)
        self.last_move.show(lab, columns)
        self.choices.show(lab, self.spec, columns)
        self.remark.show(lab.remark)
        self._code_summary.show(lab)

    def _fit_instance_table(self, timeline: Timeline) -> None:
        """Give a scenario's table the rows of its story's instances, and the log all others."""
        height = None
        if timeline.story is not None and self.ladder.is_low and self.active != "instances":
            lowest = timeline.story.instances_at(timeline.seq).lowest
            rows = self._instances.rows_since(timeline.view, lowest)
            height = 1 + max(MIN_STORY_ROWS, min(rows, MAX_STORY_ROWS))  # with its heading
        if height != self._table_height:  # setting a style lays the screen out again
            self._table_height = height
            self._instances.styles.max_height = height

    def _show_lesson(self, lesson: LessonTimeline | None, columns: Columns) -> None:
        """Show the text of a lesson, and give a page the room that it needs."""
        self.ladder.legend = lesson.log_legend if lesson is not None else None
        startup = lesson.startup if lesson is not None else (0, 0)
        self.ladder.startup_seq, self._instances.startup_instance = startup
        has_log = self.spec.has_log
        if lesson is not None:
            self._top.show_lesson(lesson, self.spec)
            self._cast.show(lesson.header, self.spec, columns)
            if self.spec.has_page and self.is_ladder_active:
                rows = len(self.ladder.rows(lesson)) if has_log else 0
                has_log = self.lesson.show_page(lesson.session, self._page_room(), rows)
            else:
                self.lesson.show_task(lesson.session)
        if has_log != self._has_log:
            self._has_log = has_log
            self.set_class(not has_log, "-no-log")
            self.call_after_refresh(self.redraw)

    def _page_room(self) -> int:
        """Return the lines that a lesson's page shares with the message log."""
        panes = (*self.query_one("#picture").children, *self.children)
        shared = (self.ladder, self.lesson, self.query_one("#body"))
        fixed = (pane for pane in panes if pane.display and pane not in shared)
        return self.size.height - sum(pane.outer_size.height for pane in fixed)

    def _lay_out_columns(self, timeline: Timeline) -> Columns:
        nodes = ordered(timeline.header, timeline.senders)
        if not self.spec.has_clients:
            nodes = [*timeline.header.leaders, *timeline.header.acceptors]
        width = self.query_one("#picture").size.width or self.size.width
        first = 0 if self.spec.has_clients else SINGLE_FIRST_COLUMN
        columns = lay_out_lab(nodes, width, min_first=first)
        shows_votes = self.spec.has_votes and self.size.height >= LOWEST
        is_like_lab = self.spec.mode is Mode.LAB or (shows_votes and not columns.hidden)
        if not is_like_lab:
            columns = lay_out_overview(nodes, width)
        if not columns.hidden:
            return columns
        rows = list(timeline.ladder().rows)
        here = timeline.selected_row(rows)
        leading = [node.name for node in timeline.view.leaders if node.leads]
        around = rows[max(0, here - CONTEXT_ROWS) : here + CONTEXT_ROWS]
        busy = [self.selected_node, *leading, *active_nodes(around, nodes)]
        shown = set(self._columns.positions) if self._columns is not None else set()
        kept = shown if shown.issuperset(busy) else busy
        if self.spec.mode is Mode.LAB:
            return lay_out_lab(nodes, width, kept, min_first=first)
        return lay_out(nodes, width, kept)

    def _update_titles(self, view: ClusterView) -> None:
        node = self._node
        found = view.nodes.get(self.selected_node)
        port = f"  port {found.port}" if found is not None and found.port else ""
        node.set_titles(f"{self.selected_node}{port}", node.counters())
        self._tabs.show(self.active)

    def redraw(self) -> None:
        """Repaint at the same cursor position, after a display setting has changed."""
        if self._timeline is not None and self.is_fully_mounted:
            self.show(self._timeline, self._notes)

    def select_node(self, node: str) -> None:
        """Select `node` and show it in the node pane."""
        self.selected_node = node
        self._node.focus_on(node)
        self.redraw()

    def follow(self) -> None:
        """Have every list follow its newest row again."""
        for table in self._lists.values():
            table.go_to_newest()

    # --- the layout ----------------------------------------------------------------------

    def on_resize(self, event: events.Resize) -> None:
        """Choose the layout for the new size, or show that the terminal is too small."""
        width, height = event.size
        self.is_too_small = width < MIN_SIZE[0] or height < MIN_SIZE[1]
        self.ladder.is_low = height < LOW
        self.choices.is_low = self.ladder.is_low
        self.update_classes(
            {
                "-too-small": self.is_too_small,
                "-wide": width >= WIDE,
                "-lowest": height < LOWEST,
                "-low": height < LOW,
                "-high": height >= 45,
            }
        )
        text = f"The terminal is {width}x{height}.\npaxos-tui needs {MIN_SIZE[0]}x{MIN_SIZE[1]}."
        self.query_one("#too-small", Static).update(text)
        if self._columns is None:  # nothing is drawn yet
            self.call_next(self.redraw)
        self.call_after_refresh(self._restore_focus)

    def _restore_focus(self) -> None:
        """Refocus the active pane, which loses the focus while hidden, and repaint."""
        if self.focused is None and not self.is_too_small and self.is_fully_mounted:
            self._focus_active()
        self.redraw()

    def zoom(self) -> None:
        """Maximise the active pane, or restore the layout."""
        self.zoomed = not self.zoomed
        self.ladder.is_zoomed = self.zoomed
        self.set_class(self.zoomed, "-zoomed")
        self.call_after_refresh(self.redraw)

    # --- moving between lists --------------------------------------------------------------

    def action_pane(self, step: int) -> None:
        """Activate the next or previous pane."""
        panes = self.spec.panes
        untaught = self.spec.untaught_panes
        if self.active not in untaught:
            panes = tuple(name for name in panes if name not in untaught)
        self.activate(panes[(panes.index(self.active) + step) % len(panes)])

    def activate(self, name: str) -> None:
        """Show and focus the pane `name`."""
        self._mark_active(name)
        self._focus_active()
        self.call_after_refresh(self.redraw)

    def _focus_active(self) -> None:
        (self.table() or self.ladder).focus()

    def _bring_to_front(self, name: str) -> None:
        for other in CODE_SIDE:
            self._lists[other].set_class(other == name, "-front")
        self._tabs.show(name)

    def _mark_active(self, name: str) -> None:
        self.active = name
        for other, table in self._lists.items():
            table.set_active(other == name)
        if name in CODE_SIDE:
            self._bring_to_front(name)
        self.set_class(name in CODE_SIDE, "-aside")
        self.set_class(name == "instances", "-instances")

    def on_descendant_focus(self, event: events.DescendantFocus) -> None:
        """Track the active pane, however it got the focus."""
        name = event.widget.id
        if name is not None and name in ("ladder", *self._lists) and name != self.active:
            self._mark_active(name)
            self.call_after_refresh(self.redraw)

    @on(PaneTabs.Picked)
    def _pick(self, event: PaneTabs.Picked) -> None:
        self.activate(event.name)

    @on(Heads.Chosen)
    def _choose(self, event: Heads.Chosen) -> None:
        self.select_node(event.node)

    # --- the explanation -----------------------------------------------------------------

    def explain(
        self,
        explanation: Explanation | None,
        more: Sequence[Static] = (),
        remedy: str = "",
        headings: str = "",
    ) -> None:
        """Open the explanation pane next to the ladder.

        Args:
            explanation: the sentences, or None to show only the legend.
            more: extra widgets to show below the sentences.
            remedy: advice to the user, or "".
            headings: the key in `HEADINGS` of the pane whose columns to explain.
        """
        drawn = self._heads.text if headings == "heads" else self._drawn_at_cursor()
        area = "heads" if headings == "heads" else "ladder" if self.table() is None else "instances"
        glyphs = [*glyphs_in(drawn, self.glyphs, area), *HEADINGS.get(headings, {}).items()]
        self._set_explaining(is_open=True)
        self.call_later(self.why.show_explanation, explanation, more, glyphs, remedy)
        self.why.focus()
        self.call_after_refresh(self.redraw)

    def close_explanation(self) -> None:
        """Close the explanation pane if it is open."""
        if self.is_explaining:
            self._set_explaining(is_open=False)
            self._focus_active()
            self.call_after_refresh(self.redraw)

    def _set_explaining(self, *, is_open: bool) -> None:
        self.is_explaining = is_open
        self.set_class(is_open, "-why")

    def _drawn_at_cursor(self) -> str:
        """Return the text of the node columns in the line under the cursor."""
        drawn: Sequence[Part] = ()
        if self.table() is None:
            drawn = self.ladder.line_at_cursor().parts
        elif self.table() is self._instances and self._instances.row_count():
            return self._instances.glyphs_at_cursor
        if self._columns is None:
            return ""
        first, last = self._columns.ends
        return "".join(part.text for part in drawn)[first - 1 : last + 2]

    # --- the filter ----------------------------------------------------------------------

    def open_filter(self) -> None:
        """Open the filter field; the rows are filtered as the user types."""
        field = self.query_one("#filter", Input)
        self._set_explaining(is_open=False)  # or escape would close it, and leave the field open
        field.display = True
        self.set_focus(field)

    @on(Input.Changed, "#filter")
    def _filter_changed(self, event: Input.Changed) -> None:
        self.ladder.filter_text = event.value
        self._log.filter = self.ladder.filter_text
        self.redraw()

    @on(Input.Submitted, "#filter")
    def _filter_done(self) -> None:
        self._close_filter()

    def action_back(self) -> None:
        """Leave the first that applies: explanation, filter, fold, zoom, other pane, scenario."""
        field = self.query_one("#filter", Input)
        if self.is_explaining:
            self.close_explanation()
        elif self._instances.has_focus and self._instances.has_open_stretch:
            self._instances.close_stretch()
        elif field.display or self.ladder.filter_text or self.ladder.cleared_seq:
            field.value = ""
            self.ladder.cleared_seq = 0
            self._close_filter()
        elif self.active == "ladder" and self._timeline and self._timeline.open_folds:
            self.post_message(Do("time.close_fold"))
        elif self.zoomed:
            self.zoom()
        elif self.active != "ladder":
            self.activate("ladder")
        else:
            self.post_message(Do("enter.leave" if self.spec.mode is Mode.LAB else "look.back"))
        self.redraw()

    def _close_filter(self) -> None:
        field = self.query_one("#filter", Input)
        if field.display:
            field.display = False
            self._focus_active()
