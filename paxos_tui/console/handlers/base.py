"""The base class of handlers."""

from typing import NamedTuple

from paxos_tui.console.dialogs import Dialogs
from paxos_tui.console.screens.main import MainScreen
from paxos_tui.console.viewer import Viewer
from paxos_tui.timeline.timeline import Timeline


class Ui(NamedTuple):
    """The parts of the console that every handler works with."""

    viewer: Viewer
    main: MainScreen
    dialogs: Dialogs


class Handler:
    """Carries out one group of the actions in `actions.py`."""

    def __init__(self, ui: Ui) -> None:
        self.ui = ui
        self.viewer = ui.viewer
        self.main = ui.main
        self.dialogs = ui.dialogs
        self.clock = ui.viewer.runner.clock

    @property
    def timeline(self) -> Timeline:
        """The displayed timeline."""
        return self.viewer.timeline

    @property
    def selected_node(self) -> str:
        """The name of the selected node."""
        return self.main.selected_node
