"""The panes that a recording or a scenario adds to the main screen."""

from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.lab_panes import AcceptorPane
from paxos_tui.console.widgets.narration import FaultPane, NarrationPane
from paxos_tui.console.widgets.progress import Progress
from paxos_tui.picture.columns import Columns
from paxos_tui.timeline.timeline import Timeline


class PlaybackPanes:
    """The progress line, and a scenario's narration, faults and votes.

    Args:
        acceptors: the lab's pane, in which a scenario shows its votes.
    """

    def __init__(self, acceptors: AcceptorPane) -> None:
        self.progress = Progress()
        self.narration = NarrationPane()
        self.faults = FaultPane()
        self._acceptors = acceptors

    def show(self, timeline: Timeline, spec: ViewSpec, columns: Columns) -> None:
        """Update those of the panes that `spec` has."""
        if spec.has_votes and timeline.narrated is not None:
            self._acceptors.show_scenario(
                timeline.narrated, spec, timeline.view, timeline.seq, columns
            )
        if spec.has_progress:
            self.progress.show(timeline)
            self.narration.show(timeline)
            self.faults.show(timeline)
