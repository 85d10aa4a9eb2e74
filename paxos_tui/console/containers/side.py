"""The side panes and their tabs."""

from __future__ import annotations

from typing import Final

from textual.app import ComposeResult
from textual.containers import Vertical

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
from paxos_tui.console.widgets.pane_tabs import PaneTabs
from paxos_tui.console.widgets.single_messages import SingleMessagesPane
from paxos_tui.console.widgets.state_pane import StatePane
from paxos_tui.picture.parts import Glyphs
from paxos_tui.timeline.lab import LabTimeline

SHORT: Final = {"code": "code", "gaps": "gaps", "hearts": "beats", "log": "msgs"}
"""Short tab titles for narrow terminals, in the order in which they replace the long ones."""

PINNED: Final = ("hearts",)
"""The side panes that stay visible below the others in a large terminal."""


class SidePanes(Vertical):
    """Tables of which one is in front, below a line of tabs."""

    def __init__(self, glyphs: Glyphs) -> None:
        super().__init__(id="side")
        self.tabs = PaneTabs({name: TITLES[name] for name in SIDE}, SHORT, id="tabs")
        self.code = CodePane("code")
        self.branches = BranchPane("branches")
        self.messages = SingleMessagesPane("log")
        self.node_table = NodeTable("node").add_class("-front")
        self.node_table.glyphs = glyphs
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
        self._offered: tuple[str, ...] = SIDE

    def compose(self) -> ComposeResult:
        """Put the tabs first, and the pinned panes last."""
        yield self.tabs
        for name in sorted(self.tables, key=lambda name: name in PINNED):
            yield self.tables[name]

    def on_mount(self) -> None:
        """Give the pinned panes a title, since the marked tab may be that of another."""
        for name in PINNED:
            self.tables[name].add_class("-pinned").set_titles(TITLES[name], "")

    def is_set_up_for(self, spec: ViewSpec, lab: LabTimeline | None) -> bool:
        """Return whether the panes are those of `spec`, and belong to `lab`."""
        return lab is self.branches.timeline and spec.side == self._offered

    def set_up(self, spec: ViewSpec, lab: LabTimeline | None) -> None:
        """Offer the side panes of `spec`, with the first one in front."""
        self._offered = spec.side
        self.branches.timeline = lab
        self.code.timeline = lab
        taught = (name for name in spec.side if name not in spec.untaught_panes)
        self.tabs.set_names({name: TITLES[name] for name in taught})
        self.bring_to_front(spec.side[0])

    def bring_to_front(self, name: str) -> None:
        """Show the pane `name`, and mark its tab."""
        for other, table in self.tables.items():
            table.set_class(other == name, "-front")
        self.tabs.show(name)

    def show_titles(self, view: ClusterView, selected_node: str, active_pane: str) -> None:
        """Update the tabs, and the titles of the node pane."""
        node = view.nodes.get(selected_node)
        port = f"  port {node.port}" if node is not None and node.port else ""
        self.node_table.set_titles(f"{selected_node}{port}", self.node_table.counters())
        self.tabs.show(active_pane)
