"""The main screen: a column for each node through heads, instances and messages. It lays out."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar, Final

from textual import events, on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.screen import Screen
from textual.widgets import Input, Static

from paxos_engine import ClusterView, Explanation
from paxos_tui.console.screens.offers import offered
from paxos_tui.console.screens.resizing import UsesLatestSize
from paxos_tui.console.widgets.client_pane import ClientPane
from paxos_tui.console.widgets.disk_pane import DiskPane
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.footer import KeyLine
from paxos_tui.console.widgets.gap_pane import GapPane
from paxos_tui.console.widgets.heads import Heads
from paxos_tui.console.widgets.heartbeat_pane import HeartbeatPane
from paxos_tui.console.widgets.instances import Instances, NodeTable
from paxos_tui.console.widgets.ladder import LadderPane
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.lines import StatusLine, TopLine
from paxos_tui.console.widgets.message_log import MessageLog
from paxos_tui.console.widgets.narration import NarrationPane
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.console.widgets.progress import Progress
from paxos_tui.console.widgets.quoting import Field
from paxos_tui.console.widgets.state_pane import StatePane
from paxos_tui.console.widgets.why_pane import WhyPane
from paxos_tui.picture.columns import Columns, busy_in, lay_out, ordered
from paxos_tui.picture.heads import cut_off
from paxos_tui.picture.legend import HEADINGS, signs_in
from paxos_tui.picture.parts import SIGNS, Part, Signs
from paxos_tui.timeline.timeline import Timeline

LEAST: Final = (60, 16)
"""Columns and rows below which nothing sensible can be shown."""

WIDE: Final = 160
"""Columns from which on there is room for a list at the side."""

ROWS: Final = 40
"""Rows before and behind the present one whose nodes have columns where not all have room."""

SIDE: Final = {
    "node": "node",
    "log": "single messages",
    "gaps": "gaps",
    "disks": "disks",
    "clients": "clients",
    "state": "state",
    "hearts": "heartbeats",
}
"""Lists at the side; where there is no room, one of them takes the place of the messages."""

SHORT: Final = {"log": "log", "hearts": "beats"}
"""Names of tabs where there is little room."""

PANES: Final = ("ladder", "instances", *SIDE)
"""In the order in which tab goes through them."""


class MainScreen(UsesLatestSize, Screen[None]):
    """The console's one big screen.

    Args:
        saying: returns what has just been said to the person.
        signs: how things are drawn.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("tab", "pane(1)", "Next list", show=False, priority=True),
        Binding("shift+tab", "pane(-1)", "Previous list", show=False, priority=True),
        Binding("escape", "back", "Back", show=False),
    ]
    AUTO_FOCUS = "#ladder"  # not the first list, which would have it for a moment

    def __init__(self, saying: Callable[[], Part], signs: Signs = SIGNS) -> None:
        super().__init__()
        self.saying = saying
        self.node_in_focus = "L1"
        self.ready = False
        self.signs = signs
        self._active = "ladder"
        self._timeline: Timeline | None = None
        self._notes: list[str] = []
        self._seen: object = None
        self._columns: Columns | None = None
        # Made once: to look a widget up at each frame costs more than to paint it.
        self._top, self._heads, self._instances = (
            TopLine(),
            Heads(id="heads"),
            Instances("instances"),
        )
        self.ladder, self._node, self._log = (
            LadderPane(id="ladder"),
            NodeTable("node"),
            MessageLog("log"),
        )
        self._lists: dict[str, LineTable] = {
            "instances": self._instances,
            "node": self._node,
            "log": self._log,
            "gaps": GapPane("gaps"),
            "disks": DiskPane("disks"),
            "clients": ClientPane("clients"),
            "state": StatePane("state"),
            "hearts": HeartbeatPane("hearts"),
        }
        self.why = WhyPane(id="why")
        self._tabs = PaneTabs(SIDE, SHORT, id="tabs")
        self._progress, self._narration, self._status = Progress(), NarrationPane(), StatusLine()
        self.footer = KeyLine()

    def compose(self) -> ComposeResult:
        """Put the widgets in their places; the stylesheet says how large each is."""
        yield Static(id="too-small", markup=False)
        yield self._top
        with Vertical(id="body"):
            with Vertical(id="picture"):
                yield self._heads
                yield self._instances
                yield self.ladder
            with Vertical(id="side"):
                yield self._tabs
                for name in SIDE:
                    yield self._lists[name]
            yield self.why
        yield Field(placeholder="words that a row must have: A1 accept, #4, pay Ann", id="filter")
        yield self._narration
        yield self._progress
        yield self._status
        yield self.footer

    def on_mount(self) -> None:
        """Begin in the messages."""
        self.query_one("#filter").display = False
        self._instances.signs = self._node.signs = self.ladder.signs = self.signs
        self._mark_active("ladder")
        self.ladder.focus()
        self.ready = True

    # --- asking it -----------------------------------------------------------------------

    @property
    def is_whole(self) -> bool:
        """Whether every widget is there: not before composing, not after taking down."""
        return self.ready and self._status.is_attached

    @property
    def is_too_small(self) -> bool:
        """Whether the terminal is too small to show what a key would do."""
        return self.has_class("-too-small")

    @property
    def active(self) -> str:
        """The name of the list in use."""
        return self._active

    def table(self) -> LineTable | None:
        """Return the list in use; None where that is the ladder."""
        return self._lists.get(self._active)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Let no key act on panes that cannot be seen."""
        return not (self.is_too_small and action in ("pane", "back"))

    # --- painting ------------------------------------------------------------------------

    def show(self, timeline: Timeline, notes: list[str]) -> None:
        """Paint everything that can be seen.

        Args:
            timeline: what is looked at.
            notes: what is going on by itself.
        """
        self._timeline, self._notes = timeline, notes
        view = timeline.view
        columns = self._columns = self._lay_out_columns(timeline)
        is_other = (timeline.playback.follows, view) != self._seen
        self._seen = (timeline.playback.follows, view)
        self._top.show(timeline)
        self._heads.show(view, columns, self.node_in_focus, self.signs)
        self._instances.columns = columns
        for table in self._lists.values():
            if is_other or not timeline.playback.follows:
                table.forget_painted()  # time may have gone backwards
            if table.is_on_screen and table.size:
                table.show(view)
        if self.ladder.is_on_screen and self.ladder.size:
            self.ladder.show(timeline, columns)
        self._entitle(view)
        self.set_class(not timeline.is_live, "-recorded")
        self.set_class(timeline.story is not None, "-told")
        self.set_class(bool(cut_off(view)), "-split")
        if not timeline.is_live:
            self._progress.show(timeline)
            self._narration.show(timeline)
        self._status.show(timeline, notes, self.saying())
        self.footer.show(offered(timeline))

    def _lay_out_columns(self, timeline: Timeline) -> Columns:
        ladder = timeline.playback.survey.ladder
        nodes = ordered(timeline.playback.source.header, ladder.senders)
        width = self.query_one("#picture").size.width or self.size.width
        columns = lay_out(nodes, width)
        if not columns.folded:
            return columns
        rungs = [*timeline.playback.rows().rungs]
        here = timeline.row_here(rungs)
        leading = [node.name for node in timeline.view.leaders if node.leads]
        around = rungs[max(0, here - ROWS) : here + ROWS]
        busy = [self.node_in_focus, *leading, *busy_in(around, nodes)]
        shown = {*self._columns.places} if self._columns is not None else set()
        return lay_out(nodes, width, shown if shown.issuperset(busy) else busy)

    def _entitle(self, view: ClusterView) -> None:
        node = self._node
        found = view.nodes.get(self.node_in_focus)
        port = f"  port {found.port}" if found is not None and found.port else ""
        node.entitle(f"{self.node_in_focus}{port}", node.counters())
        self._tabs.show(self._active)

    def show_again(self) -> None:
        """Paint the same moment: something else of it is to be seen."""
        if self._timeline is not None and self.is_whole:
            self.show(self._timeline, self._notes)

    def look_at(self, node: str) -> None:
        """Put a node into focus."""
        self.node_in_focus = node
        self._node.focus_on(node)
        self.show_again()

    def follow(self) -> None:
        """Have every list follow its newest row again."""
        for table in self._lists.values():
            table.go_to_newest()

    # --- the layout ----------------------------------------------------------------------

    def on_resize(self, event: events.Resize) -> None:
        """Choose the layout, or a word of regret."""
        width, height = event.size
        too_small = width < LEAST[0] or height < LEAST[1]
        self.set_class(too_small, "-too-small")
        self.set_class(width >= WIDE, "-wide")
        self.set_class(height < 20, "-lowest")
        self.set_class(height < 30, "-low")
        self.set_class(height >= 45, "-high")
        text = f"The terminal is {width}x{height}.\npaxos-tui needs {LEAST[0]}x{LEAST[1]}."
        self.query_one("#too-small", Static).update(text)
        self.call_after_refresh(self._take_up)

    def _take_up(self) -> None:
        """Go on where one was: what cannot be seen for a while loses the focus."""
        if self.focused is None and not self.is_too_small and self.is_whole:
            self._focus_active()
        self.show_again()

    @property
    def zoomed(self) -> bool:
        """Whether the list in use has all the room because the person wants it."""
        return self.has_class("-zoomed")

    def zoom(self) -> None:
        """Give the list in use all the room, or end that."""
        self.toggle_class("-zoomed")
        self.call_after_refresh(self.show_again)

    # --- moving between lists --------------------------------------------------------------

    def action_pane(self, step: int) -> None:
        """Go to the next or previous list."""
        self.activate(PANES[(PANES.index(self._active) + step) % len(PANES)])

    def activate(self, name: str) -> None:
        """Use a list."""
        self._mark_active(name)
        self._focus_active()
        self.call_after_refresh(self.show_again)

    def _focus_active(self) -> None:
        (self.table() or self.ladder).focus()

    def _mark_active(self, name: str) -> None:
        self._active = name
        if name in SIDE:
            for other in SIDE:
                self._lists[other].set_class(other == name, "-front")
        elif not any(pane.has_class("-front") for pane in self._lists.values()):
            self._node.add_class("-front")
        self.set_class(name in SIDE, "-aside")
        self.set_class(name == "instances", "-instances")

    def on_descendant_focus(self, event: events.DescendantFocus) -> None:
        """Remember which list is in use, however it was chosen."""
        name = event.widget.id
        if name in PANES and name != self._active:
            self._mark_active(name)
            self.call_after_refresh(self.show_again)

    @on(PaneTabs.Picked)
    def _pick(self, event: PaneTabs.Picked) -> None:
        self.activate(event.name)

    @on(Heads.Chosen)
    def _choose(self, event: Heads.Chosen) -> None:
        self.look_at(event.node)

    # --- the explanation -----------------------------------------------------------------

    def explain(
        self,
        explanation: Explanation | None,
        more: Sequence[Static] = (),
        remedy: str = "",
        headings: str = "",
    ) -> None:
        """Show why something is so; the picture stays beside it.

        Args:
            explanation: the sentences; None for what needs none.
            more: what else there is to read, below them.
            remedy: what to do; empty for nothing.
            headings: the list whose headings are explained, as `HEADINGS` has it.
        """
        drawn = self._heads.text if headings == "heads" else self._drawn_at_cursor()
        signs = [*signs_in(drawn, self.signs), *HEADINGS.get(headings, {}).items()]
        self.set_class(True, "-why")
        self.call_later(self.why.tell, explanation, more, signs, remedy)
        self.why.focus()
        self.call_after_refresh(self.show_again)

    def _drawn_at_cursor(self) -> str:
        """Return the columns of the line under the cursor, as they are drawn."""
        drawn: Sequence[Part] = ()
        if self.table() is None:
            drawn = self.ladder.line_at_cursor().parts
        elif self.table() is self._instances and self._instances.row_count():
            drawn = self._instances.row(self._instances.cursor, self.size.width)
        words = self._columns.words if self._columns is not None else 0
        return "".join(part.text for part in drawn)[:words]

    # --- the filter ----------------------------------------------------------------------

    def open_filter(self) -> None:
        """Let the person type a filter; the rows follow each letter."""
        field = self.query_one("#filter", Input)
        # Shown and focused at once: a letter typed right after the key must not act as a command.
        field.display = True
        self.set_focus(field)

    @on(Input.Changed, "#filter")
    def _filter_changed(self, event: Input.Changed) -> None:
        self.ladder.words = self._log.filter = event.value
        self.show_again()

    @on(Input.Submitted, "#filter")
    def _filter_done(self) -> None:
        self._close_filter()

    def action_back(self) -> None:
        """Close what is open, one thing after the other."""
        field = self.query_one("#filter", Input)
        if self.has_class("-why"):
            self.remove_class("-why")
            self._focus_active()
            self.call_after_refresh(self.show_again)
        elif field.display or self.ladder.words or self.ladder.since:
            field.value = ""
            self.ladder.since = 0
            self._close_filter()
        elif self.zoomed:
            self.zoom()
        elif self._active != "ladder":
            self.activate("ladder")
        else:
            self.post_message(Do("look.back"))
        self.show_again()

    def _close_filter(self) -> None:
        field = self.query_one("#filter", Input)
        if field.display:
            field.display = False
            self._focus_active()
