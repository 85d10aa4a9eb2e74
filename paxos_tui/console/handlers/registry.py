"""The console's handlers. Most are imported on first use, so that the console starts sooner."""

# ruff: noqa: PLC0415

from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TYPE_CHECKING

from paxos_tui.console.actions import CHANGING_GROUPS, Group
from paxos_tui.console.handlers.base import Ui
from paxos_tui.console.handlers.seek import SeekHandler
from paxos_tui.console.handlers.submit import SubmitHandler
from paxos_tui.console.settings import Settings
from paxos_tui.course.detect import as_lesson
from paxos_tui.live_cluster import LiveCluster

if TYPE_CHECKING:
    from paxos_tui.console.handlers.course import CourseHandler
    from paxos_tui.console.handlers.display import DisplayHandler
    from paxos_tui.console.handlers.explain import ExplainHandler
    from paxos_tui.console.handlers.lab.moves import MoveHandler


class Handlers:
    """Finds the handler for each group of actions.

    Attributes:
        usual: by group, a function that returns the handler.
        in_lab: the same for the handlers that take precedence in the lab.
    """

    def __init__(
        self,
        ui: Ui,
        cluster: LiveCluster | None,
        theme_names: Sequence[str],
        settings: Settings | None,
    ) -> None:
        self._ui = ui
        self._cluster = cluster
        self._theme_names = theme_names
        self._settings = settings
        self._is_attached = ui.viewer.home.is_attached
        self.time = SeekHandler(self._ui)
        self.submit = None if cluster is None else SubmitHandler(self._ui, cluster, self.time)
        self.usual: dict[Group, Callable[[], object]] = {
            **dict.fromkeys((Group.COURSE, Group.LESSON), lambda: self.course),
            Group.TIME: lambda: self.time,
            Group.LOOK: lambda: self.display,
            Group.WHY: lambda: self.explain,
            Group.ENTER: lambda: self._lab_entry,
        }
        if cluster is not None:
            self.usual[Group.SUBMIT] = lambda: self.submit
            self.usual[Group.NODES] = lambda: self._nodes
            self.usual[Group.NETWORK] = lambda: self._network
        self.in_lab: dict[Group, Callable[[], object]] = {
            Group.LAB: lambda: self.lab_moves,
            Group.BRANCH: lambda: self._lab_branches,
            **dict.fromkeys(CHANGING_GROUPS, lambda: self._lab_faults),
        }
        if as_lesson(ui.viewer.home):
            _ = self.course  # it has to see the lesson with which the console starts

    @cached_property
    def display(self) -> DisplayHandler:
        """The handler of the "look" actions."""
        from paxos_tui.console.handlers.display import DisplayHandler

        return DisplayHandler(self._ui, self._theme_names, self._settings, self.submit)

    @cached_property
    def explain(self) -> ExplainHandler:
        """The handler of the "why" actions."""
        from paxos_tui.console.handlers.explain import ExplainHandler

        return ExplainHandler(self._ui, self.time)

    @cached_property
    def course(self) -> CourseHandler:
        """The handler of the "course" and "lesson" actions."""
        from paxos_tui.console.handlers.course import CourseHandler

        return CourseHandler(self._ui)

    @cached_property
    def lab_moves(self) -> MoveHandler:
        """The handler of the "lab" actions."""
        from paxos_tui.console.handlers.lab.moves import MoveHandler

        return MoveHandler(self._ui, self.time, self.display, self.explain)

    @cached_property
    def _lab_entry(self) -> object:
        from paxos_tui.console.handlers.lab.entry import EntryHandler

        return EntryHandler(self._ui)

    @cached_property
    def _lab_branches(self) -> object:
        from paxos_tui.console.handlers.lab.branch import BranchHandler

        return BranchHandler(self._ui)

    @cached_property
    def _lab_faults(self) -> object:
        from paxos_tui.console.handlers.lab.faults import FaultHandler

        return FaultHandler(self._ui)

    @cached_property
    def _nodes(self) -> object:
        from paxos_tui.console.handlers.nodes import NodeHandler
        from paxos_tui.console.handlers.processes import ProcessHandler

        assert self.submit is not None
        return (ProcessHandler if self._is_attached else NodeHandler)(self.submit)

    @cached_property
    def _network(self) -> object:
        from paxos_tui.console.handlers.network import NetworkHandler

        submit = self.submit
        assert submit is not None
        return NetworkHandler(submit.ui, submit.cluster, submit.seek)
