"""The main screen: composes the containers, and keeps the focus, the zoom and the filter."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, ClassVar, Final

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import Screen
from textual.widgets import Input, Static

from paxos_engine import ClusterView, Explanation
from paxos_tui.console.actions import ON_SELECTED_NODE
from paxos_tui.console.containers.lab import LabPanes
from paxos_tui.console.containers.lesson import LessonPanes
from paxos_tui.console.containers.picture import LOWEST, Picture
from paxos_tui.console.containers.playback import PlaybackPanes
from paxos_tui.console.containers.side import SidePanes
from paxos_tui.console.heights import HIGH, TALL
from paxos_tui.console.keymap import Keymap
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.console.textual_private.resizing import UsesLatestSize
from paxos_tui.console.view_spec import Mode, ViewSpec, view_spec
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import Drawn
from paxos_tui.console.widgets.footer import KeyLine
from paxos_tui.console.widgets.heads import NodeChosen
from paxos_tui.console.widgets.ladder import LadderPane
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.lines import TopLine
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.console.widgets.paragraphs import Paragraph
from paxos_tui.console.widgets.quoting import Field
from paxos_tui.console.widgets.sizing import Stack
from paxos_tui.console.widgets.status_line import StatusLine
from paxos_tui.console.widgets.why_pane import WhyPane
from paxos_tui.course.detect import as_lesson
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.legend import HEADINGS, glyphs_in
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part
from paxos_tui.timeline.lab import LabTimeline, as_lab
from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_engine.why.followed_wait import FollowedWait
    from paxos_tui.course.session import LessonTimeline

MIN_SIZE: Final = (60, 16)
"""Minimum usable terminal size, as (columns, rows)."""

WIDE: Final = 160
"""Minimum terminal width for showing a side pane next to the ladder."""

LOW: Final = 30
"""Below this terminal height, the panes give up rows to the ladder."""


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

    def __init__(
        self,
        status_message: Callable[[], Part],
        way_back: Callable[[], Timeline],
        added_keys: Keymap,
        glyphs: Glyphs = GLYPHS,
    ) -> None:
        super().__init__()
        self.status_message = status_message
        self._way_back = way_back
        self._added_keys = added_keys
        self.selected_node = "L1"
        self._has_used_selection = False  # until then, its mark would only distract from the star
        self.ready = False
        self.glyphs = glyphs
        self.spec = ViewSpec()
        self.is_too_small = False  # the terminal is smaller than `MIN_SIZE`
        self.is_explaining = False  # the explanation pane is open
        self.zoomed = False  # the user has maximised the active pane
        self.active = "ladder"  # the name of the active pane
        self._zoomed_from: bool | None = None  # `zoomed` before a node's pane was enlarged
        self._timeline: Timeline | None = None
        self._notes: list[str] = []
        self._seen: object = None
        self._advice: Callable[[], str] = str
        self._wait: FollowedWait | None = None
        self._follows_node = False
        self.has_changed_fault = False  # the user has, since the explanation was opened
        # Keep references: querying for a widget every frame costs more than painting it.
        self._top = TopLine()
        self.ladder = LadderPane(id="ladder")
        self.ladder.glyphs = glyphs
        self.lab = LabPanes()
        self.lesson = LessonPanes(self.ladder)
        self.playback = PlaybackPanes(self.lab.acceptors)
        self.picture = Picture(self.ladder, self.lab, self.lesson, self.playback, glyphs)
        self.side = SidePanes(glyphs)
        self._lists = {"instances": self.picture.instances, **self.side.tables}
        self.why = WhyPane(id="why")
        self._status = StatusLine()
        self.footer = KeyLine()

    def compose(self) -> ComposeResult:
        """Build the widget tree; the stylesheet sets the sizes."""
        yield Static(id="too-small", markup=False)
        yield self._top
        with Stack(id="body"):
            yield self.picture
            yield self.side
            yield self.why
        yield Field(placeholder="words that a row must have: A1 accept, #4, pay Ann", id="filter")
        yield self.lab.remark
        yield self.lesson.text
        yield self.playback.narration
        yield self.playback.progress
        yield self._status
        yield self.footer

    def on_mount(self) -> None:
        """Hide the filter and focus the ladder."""
        self.query_one("#filter").display = False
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

    @property
    def explains_blocked_command(self) -> bool:
        """Whether the open explanation has a command to follow in the present."""
        if not self.is_explaining or self._wait is None or self._timeline is None:
            return False
        return self._wait.goes_on(self._timeline.latest)

    def table(self) -> LineTable | None:
        """Return the active table, or None if the ladder or the nodes' panes are active."""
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
        if timeline is not self._timeline:  # the field of the filter keeps its text
            timeline.log.filter_text = self.side.messages.filter
        self._timeline = timeline
        self._notes = notes
        if timeline.view.is_preview != self._top.shows_preview:
            for pane in self.walk_children(Drawn):
                pane.switch_preview()
        lab = as_lab(timeline)
        lesson = as_lesson(timeline)
        spec = view_spec(timeline)
        timeline.log.shows_elections = spec.has_elections
        self._follow_spec(spec, lab)
        self._update_selection(timeline.view, lesson)
        columns = self.picture.lay_out_columns(timeline, spec, self.selected_node)
        if lesson is None:
            self._top.show(timeline, () if self._fills_screen_with_nodes else columns.hidden)
        else:
            self._top.show_lesson(lesson, spec, columns.hidden)
        if lab is not None:
            instances = self.picture.instances
            picked = instances.instance_at_cursor if self.active == "instances" else None
            self.lab.show(lab, spec, columns, picked)
        self._show_lesson(lesson, columns)
        self.picture.show(timeline, spec, columns, self._marked_node)
        self._show_lists(timeline, columns)
        self.playback.show(timeline, spec, columns)
        self._correct_explanation()
        message = self.status_message()
        is_wait_explained = self.is_explaining and bool(self._wait or (lab and self.why.advice))
        self._status.show(timeline, spec, notes, message, is_wait_explained=is_wait_explained)
        self.set_class(spec.has_narration and bool(message.text or notes), "-message")
        entries = footer_actions(timeline, self.selected_node, self._way_back())
        self.footer.show([it for it in entries if not self._added_keys.has_taken(it.key)])

    def _correct_explanation(self) -> None:
        """Keep the explanation true, and close it once the user's keys have done their work."""
        timeline = self._timeline
        wait = self._wait
        if not self.is_explaining or timeline is None:
            return
        if wait and timeline.follows and wait.update(timeline.latest):
            self.why.replace_reasons(wait.explanation.lines, keeps_place=not wait.was_blocked)
        if timeline.reaches_no_quorum or timeline.is_stopped or timeline.takes_moves:
            self.why.drop_reassurances()  # the trace shows none of these
        advice = self._advice()
        is_applied = bool(self.why.advice) and not advice
        self.why.replace_advice(advice)
        is_done = wait.is_over if wait and wait.was_blocked else is_applied
        if is_done and self.has_changed_fault:
            self.close_explanation()

    @property
    def _marked_node(self) -> str:
        """The selected node, if a key, a pane or a lesson uses it; otherwise empty."""
        has_pane = self.side.is_on_screen and self.side.front in ("nodes", "node")
        is_used = self._has_used_selection or has_pane or self.spec.marks_selection
        return self.selected_node if is_used or self.selected_node != "L1" else ""

    def _update_selection(self, view: ClusterView, lesson: LessonTimeline | None) -> None:
        """Select the node that a new lesson names, or the first leader if the node is gone."""
        node = self.selected_node
        if lesson is not None and self.lesson.enter(lesson):
            node = lesson.session.lesson.puzzle.select
        if node not in view.nodes:
            node = view.leaders[0].name if view.leaders else self.selected_node
        if node != self.selected_node:
            self.selected_node = node
            self.side.node_table.focus_on(node)

    def show_heartbeats(self, view: ClusterView) -> None:
        """Update only the heartbeat strips, because nothing else has changed."""
        if self._fills_screen_with_nodes:
            self.side.nodes.show(view, self.selected_node, self.spec, is_whole=True)
        else:
            self.picture.heads.show_heartbeats(view, self.glyphs)

    @property
    def _fills_screen_with_nodes(self) -> bool:
        return self.active == "nodes" and (self.zoomed or not self.side.is_wide)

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
        if not self.side.is_set_up_for(spec, lab):
            self.side.set_up(spec, lab)
            if self.active not in spec.panes:
                self.activate("ladder")
            self.call_after_refresh(self.redraw)

    def _show_lesson(self, lesson: LessonTimeline | None, columns: Columns) -> None:
        hid_log = self.lesson.hides_log
        self.picture.set_lesson(lesson)
        self.lesson.show(lesson, self.spec, columns, is_ladder_active=self.is_ladder_active)
        if self.lesson.hides_log != hid_log:
            self.set_class(self.lesson.hides_log, "-no-log")
            self.call_after_refresh(self.redraw)

    def _show_lists(self, timeline: Timeline, columns: Columns) -> None:
        """Update the tables and the ladder, as far as they are on the screen."""
        view = timeline.view
        moment = (view, self.active, None if timeline.follows else view.version)
        has_moved = moment != self._seen
        self._seen = moment
        self.picture.fit_instance_table(timeline, is_active=self.active == "instances")
        for table in self._lists.values():
            if has_moved:
                table.invalidate()  # time may have gone backwards
            if table.is_on_screen and table.size:
                table.show(view)
        if self.ladder.is_on_screen and self.ladder.size:
            self.ladder.show(timeline, columns)
        is_whole = self._fills_screen_with_nodes or not self.side.is_wide
        self.side.nodes.show(view, self.selected_node, self.spec, is_whole=is_whole)
        if self.side.is_on_screen and self.side.size:
            self.side.show_titles(view, self.selected_node, self.active)

    def redraw(self) -> None:
        """Repaint at the same cursor position, after a display setting has changed."""
        if self._timeline is not None and self.is_fully_mounted:
            self.show(self._timeline, self._notes)

    def note_action(self, name: str) -> None:
        """Mark the selected node from now on, if the action `name` concerns it."""
        if name in ON_SELECTED_NODE and not self._has_used_selection:
            self._has_used_selection = True
            self.redraw()

    def select_node(self, node: str) -> None:
        """Select `node`, for the node pane and for an open explanation of the selected node."""
        self.selected_node = node
        self._has_used_selection = True
        self.side.node_table.focus_on(node)
        self.redraw()
        if self.is_explaining and self._follows_node:
            self.post_message(Do("why.node"))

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
        self.side.set_wide(is_wide=width >= WIDE)
        self.lab.choices.is_low = self.ladder.is_low
        self.update_classes(
            {
                "-too-small": self.is_too_small,
                "-wide": width >= WIDE,
                "-narrow": width < WIDE,
                "-lowest": height < LOWEST,
                "-low": height < LOW,
                "-high": height >= HIGH,
                "-tall": height >= TALL,
            }
        )
        text = f"The terminal is {width}x{height}.\npaxos-tui needs {MIN_SIZE[0]}x{MIN_SIZE[1]}."
        self.query_one("#too-small", Static).update(text)
        if self.picture.columns is None:  # nothing is drawn yet
            self.call_next(self.redraw)
        self.call_after_refresh(self._restore_focus)

    def _restore_focus(self) -> None:
        """Refocus the active pane, which loses the focus while hidden, and repaint."""
        if self.focused is None and not self.is_too_small and self.is_fully_mounted:
            self._focus_active()
        self.redraw()

    def zoom(self) -> None:
        """Maximise the active pane, or restore the layout. A node's pane becomes its full list."""
        was_zoomed = self.zoomed
        if self.active == "nodes":
            self.activate("node")
            self._zoomed_from = was_zoomed
            self._set_zoomed(is_zoomed=True)
        elif self._zoomed_from is not None:
            self._set_zoomed(is_zoomed=self._zoomed_from)
            self.activate("nodes")
        else:
            self._set_zoomed(is_zoomed=not was_zoomed)

    def toggle_node_panes(self) -> None:
        """Give the whole screen to the panes of the nodes, or return from them to the ladder."""
        is_leaving = self._fills_screen_with_nodes
        self._set_zoomed(is_zoomed=not is_leaving)
        self.activate("ladder" if is_leaving else "nodes")

    def show_overview(self) -> None:
        """Return to the usual layout, in which no pane is maximised and the ladder is active."""
        self._set_zoomed(is_zoomed=False)
        self.activate("ladder")

    def reveal_ladder(self) -> None:
        """Return to the usual layout if another pane hides the ladder."""
        is_covered = self.active != "instances" and not self.side.is_wide
        if self.active != "ladder" and (self.zoomed or is_covered):
            self.show_overview()

    def _set_zoomed(self, *, is_zoomed: bool) -> None:
        self.zoomed = is_zoomed
        self.ladder.is_zoomed = is_zoomed
        self.set_class(is_zoomed, "-zoomed")
        self.call_after_refresh(self.redraw)

    # --- moving between lists --------------------------------------------------------------

    def action_pane(self, step: int) -> None:
        """Activate the next or previous pane."""
        tabless = {"nodes": "node", "node": "nodes"}.get(self.active, self.side.tabless)
        panes = tuple(name for name in self.spec.panes if name != tabless)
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
        (self.side.nodes if self.active == "nodes" else self.table() or self.ladder).focus()

    def _mark_active(self, name: str) -> None:
        self.active = name
        self._zoomed_from = None
        for other, table in self._lists.items():
            table.set_active(other == name)
        is_aside = name == "nodes" or name in self.side.tables
        if is_aside:
            self.side.bring_to_front(name)
        elif self.side.front == "node":
            self.side.bring_to_front("nodes")
        self.set_class(is_aside, "-aside")
        self.set_class(name == "nodes", "-nodes")
        self.set_class(name == "instances", "-instances")

    def on_descendant_focus(self, event: events.DescendantFocus) -> None:
        """Track the active pane, however it got the focus."""
        name = event.widget.id
        if name is not None and name in ("ladder", "nodes", *self._lists) and name != self.active:
            self._mark_active(name)
            self.call_after_refresh(self.redraw)

    @on(PaneTabs.Picked)
    def _pick(self, event: PaneTabs.Picked) -> None:
        self.activate(event.name)

    @on(NodeChosen)
    def _choose(self, event: NodeChosen) -> None:
        self.select_node(event.node)

    # --- the explanation -----------------------------------------------------------------

    def explain(
        self,
        explanation: Explanation | None,
        more: Sequence[Paragraph] = (),
        advice: Callable[[], str] = str,
        headings: str = "",
        wait: FollowedWait | None = None,
        *,
        follows_node: bool = False,
    ) -> None:
        """Open the explanation pane next to the ladder.

        Args:
            explanation: the sentences, or None to show only the legend.
            more: extra paragraphs to show below the sentences.
            advice: returns the keys to press, in a sentence.
            headings: the key in `HEADINGS` of the pane whose columns to explain.
            wait: renews the sentences, if they are about a waiting command.
            follows_node: whether to explain the next node that is selected instead.
        """
        picture = self.picture
        drawn = picture.heads.text if headings == "heads" else picture.drawn_at_cursor(self.table())
        area = "heads" if headings == "heads" else "ladder" if self.table() is None else "instances"
        if headings == "nodes":
            drawn = "".join(part.text for part in self.side.nodes.line_at_cursor.parts)
            area = "nodes"
        glyphs = [*glyphs_in(drawn, self.glyphs, area), *HEADINGS.get(headings, {}).items()]
        has_load = self._timeline is not None and self._timeline.log.is_folded
        self.set_class(has_load and self.active == "instances", "-why-table")
        self._set_explaining(is_open=True)
        self._advice = advice
        self._wait = wait
        self._follows_node = follows_node
        self.has_changed_fault = False
        self.why.show_explanation(explanation, more, glyphs, advice())
        self._correct_explanation()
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

    # --- the filter ----------------------------------------------------------------------

    def open_filter(self) -> None:
        """Open the filter field; the rows are filtered as the user types."""
        field = self.query_one("#filter", Input)
        self._set_explaining(is_open=False)  # or escape would close it, and leave the field open
        if self.table() is not self.side.messages:  # the only other pane that it filters
            self.reveal_ladder()
        field.display = True
        field.focus()  # like the ladder's focus, this is deferred, and so comes after it

    @on(Input.Changed, "#filter")
    def _filter_changed(self, event: Input.Changed) -> None:
        self.side.messages.filter = event.value
        if self._timeline is not None:
            self._timeline.log.filter_text = event.value
        self.redraw()

    @on(Input.Submitted, "#filter")
    def _filter_done(self) -> None:
        self._close_filter()

    def action_back(self) -> None:
        """Leave the first that applies: explanation, filter, fold, zoom, other pane, scenario."""
        field = self.query_one("#filter", Input)
        log = self._timeline.log if self._timeline else None
        if self.is_explaining:
            self.close_explanation()
        elif self.picture.instances.has_focus and self.picture.instances.has_open_stretch:
            self.picture.instances.close_stretch()
        elif log and (field.display or log.filter_text or log.cleared_seq):
            field.value = ""
            log.show_all()
            self._close_filter()
        elif self.active == "ladder" and log and log.opened:
            self.post_message(Do("time.close_fold"))
        elif self._fills_screen_with_nodes:
            self.toggle_node_panes()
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
