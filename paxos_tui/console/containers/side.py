"""The side panes and their tabs."""

from typing import Final

from textual.app import ComposeResult

from paxos_engine import ClusterView
from paxos_tui.console.screens.lists import TITLES
from paxos_tui.console.view_spec import SIDE, ViewSpec
from paxos_tui.console.widgets.client_pane import ClientPane
from paxos_tui.console.widgets.code_panes import CodePane
from paxos_tui.console.widgets.disk_pane import DiskPane
from paxos_tui.console.widgets.gap_pane import GapPane
from paxos_tui.console.widgets.heartbeat_pane import HeartbeatPane
from paxos_tui.console.widgets.instances import NodeTable
from paxos_tui.console.widgets.lab_panes import BranchPane
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.node_panes import NodePanes
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.console.widgets.single_messages import SingleMessagesPane
from paxos_tui.console.widgets.sizing import Stack
from paxos_tui.console.widgets.state_pane import StatePane
from paxos_tui.picture.parts import Glyphs
from paxos_tui.timeline.lab import LabTimeline

SHORT: Final = {"code": "code", "gaps": "gaps", "hearts": "beats", "log": "msgs", "nodes": "nodes"}
"""Short tab titles for narrow terminals, in the order in which they replace the long ones."""


class SidePanes(Stack):
    """The panes of the nodes and some tables, of which one is in front, below a line of tabs."""

    def __init__(self, glyphs: Glyphs) -> None:
        super().__init__(id="side")
        self.tabs = PaneTabs({name: TITLES[name] for name in SIDE}, SHORT, id="tabs")
        self.code = CodePane("code")
        self.branches = BranchPane("branches")
        self.messages = SingleMessagesPane("log")
        self.node_table = NodeTable("node")
        self.node_table.glyphs = glyphs
        self.nodes = NodePanes(glyphs).add_class("-front")
        self.front = "nodes"
        self.is_wide = False  # whether it stands beside the ladder
        self.tables: dict[str, LineTable] = {
            "code": self.code,
            "branches": self.branches,
            "node": self.node_table,
            "log": self.messages,
            "gaps": GapPane("gaps"),
            "disks": DiskPane("disks"),
            "clients": ClientPane("clients"),
            "state": StatePane("state"),
            "hearts": HeartbeatPane("hearts"),
        }
        self._spec = ViewSpec()

    def compose(self) -> ComposeResult:
        """Put the tabs first. The nodes come last, because a lab shows them below its branches."""
        yield self.tabs
        yield from self.tables.values()
        yield self.nodes

    @property
    def tabless(self) -> str:
        """Which of the two panes that share a tab has none now."""
        return "node" if self.is_wide and self.front != "node" else "nodes"

    def is_set_up_for(self, spec: ViewSpec, lab: LabTimeline | None) -> bool:
        """Return whether the panes are those of `spec`, and belong to `lab`."""
        return lab is self.branches.timeline and spec.side == self._spec.side

    def set_up(self, spec: ViewSpec, lab: LabTimeline | None) -> None:
        """Offer the side panes of `spec`, with the first one in front."""
        self._spec = spec
        self.branches.timeline = lab
        self.code.timeline = lab
        self.bring_to_front(spec.side[0])

    def bring_to_front(self, name: str) -> None:
        """Show the pane `name`, and mark its tab."""
        self.front = name
        for pane in (*self.tables.values(), self.nodes):
            pane.set_class(pane.id == name, "-front")
        self.set_class(name == "branches", "-branches")
        hidden = {*self._spec.untaught_panes, self.tabless}
        self.tabs.set_names({it: TITLES[it] for it in self._spec.side if it not in hidden})
        self.tabs.show(name)

    def set_wide(self, *, is_wide: bool) -> None:
        """Note whether the terminal has room for the side, which decides on the tabs."""
        if is_wide != self.is_wide:
            self.is_wide = is_wide
            self.bring_to_front(self.front)

    def show_titles(self, view: ClusterView, selected_node: str, active_pane: str) -> None:
        """Update the tabs, and the titles of the node pane."""
        node = view.nodes.get(selected_node)
        port = f"  port {node.port}" if node is not None and node.port else ""
        self.node_table.set_titles(f"{selected_node}{port}", self.node_table.subtitle())
        self.tabs.show(active_pane)
