"""The panes that the lab adds to the main screen."""

from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.choice_pane import ChoicePane
from paxos_tui.console.widgets.code_panes import CodeSummary
from paxos_tui.console.widgets.lab_panes import AcceptorPane, MovePane, RemarkPane
from paxos_tui.picture.columns import Columns
from paxos_tui.timeline.lab import LabTimeline


class LabPanes:
    """The state of the nodes, the last move and its remark, and what can happen next."""

    def __init__(self) -> None:
        self.acceptors = AcceptorPane()
        self.last_move = MovePane()
        self.code_summary = CodeSummary()
        self.choices = ChoicePane()
        self.remark = RemarkPane()

    def show(self, lab: LabTimeline, spec: ViewSpec, columns: Columns, picked: int | None) -> None:
        """Update the panes. `picked` is the instance that the user has selected in the table."""
        self.acceptors.show(lab, spec, columns, picked)
        self.last_move.show(lab, columns)
        self.choices.show(lab, spec, columns)
        self.remark.show(lab.remark)
        self.code_summary.show(lab)
