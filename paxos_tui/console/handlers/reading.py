"""The reading of old events that the console does between keys and frames."""

from collections.abc import Iterator

from paxos_engine.progress import unfinished_percent
from paxos_tui.console.handlers.base import Handler, Ui
from paxos_tui.console.widgets.instances import Instances, InstanceTable


class Reading(Handler):
    """One task at a time: that of a key, or else the instance that is selected in a table."""

    def __init__(self, ui: Ui) -> None:
        super().__init__(ui)
        self._steps: Iterator[float] | None = None
        self._share = 0.0
        self._is_for_key = False

    @property
    def is_busy(self) -> bool:
        """Whether a task is unfinished."""
        return self._steps is not None

    @property
    def notes(self) -> list[str]:
        """The status note on the task, if there is one."""
        if not self.is_busy:
            return []
        note = f"reading old events ({unfinished_percent(self._share)} %)"
        return [note + (": any key cancels" if self._is_for_key else "")]

    def start_for_key(self, steps: Iterator[float]) -> None:
        """Replace the task with that of a key."""
        self._steps = steps
        self._share = 0.0
        self._is_for_key = True

    def cancel_key(self) -> None:
        """Drop the task of a key."""
        if self._is_for_key:
            self._steps = None

    def start_for_selection(self) -> None:
        """Begin to read the selected instance, if the view has evicted it."""
        table = self.main.table()
        if self.is_busy or self.timeline.is_seeking or not isinstance(table, InstanceTable):
            return
        if isinstance(table, Instances) and table.stretch_at_cursor and not table.has_open_stretch:
            return
        self._steps = self.timeline.read_evicted(table.instance_at_cursor)
        self._share = 0.0
        self._is_for_key = False

    def step(self) -> None:
        """Do a bit of the task."""
        if self._steps is None:
            return
        try:
            self._share = next(self._steps)
        except StopIteration:
            self._steps = None
            if isinstance(table := self.main.table(), InstanceTable):
                table.invalidate()
