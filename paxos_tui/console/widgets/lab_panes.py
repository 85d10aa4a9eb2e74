"""The lab's small panes: the nodes' state, the last move, the list of branches, and remarks."""

import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from textual import events

from paxos_engine import ClusterView
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.trace.wording import counted
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import DrawnLines
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.parts import Part
from paxos_tui.picture.rows import move_line
from paxos_tui.text import Quoted, visible
from paxos_tui.timeline.lab import LabTimeline

if TYPE_CHECKING:
    from paxos_engine.lab import Branch
    from paxos_tui.timeline.narrated_scenario import NarratedScenario

MAX_REMARK_LINES: Final = 4


class AcceptorPane(DrawnLines):
    """Shows what each acceptor has promised and accepted, and what each leader has heard of it."""

    def show(
        self, timeline: LabTimeline, spec: ViewSpec, columns: Columns, instance: int | None
    ) -> None:
        """Show `instance`, or else the one that the task or the last move is about."""
        from paxos_tui.picture.node_state import state_lines  # noqa: PLC0415 - slow to import

        instance = instance or timeline.shown_instance
        tracker = timeline.tracker(instance)
        states = timeline.acceptors(instance)
        since = timeline.changed_after
        single = spec.has_one_instance
        self._lines = state_lines(
            timeline.view, tracker, states, columns, since, single=single, rules=timeline.rules
        )
        self.refresh_changed()

    def show_scenario(
        self,
        narrated: NarratedScenario,
        spec: ViewSpec,
        view: ClusterView,
        seq: int,
        columns: Columns,
    ) -> None:
        """Show the instance that a scenario's line is about, and mark what is new in that line."""
        from paxos_tui.picture.node_state import state_lines  # noqa: PLC0415 - slow to import

        self._lines = state_lines(
            view,
            narrated.tracker_at(seq),
            narrated.acceptors_at(seq),
            columns,
            narrated.previous_line_seq(seq),
            single=spec.has_one_instance,
            rules=narrated.performance.rules,
        )
        self.refresh_changed()


class MovePane(DrawnLines):
    """Says in one line what the last move was, and what came of it."""

    def show(self, timeline: LabTimeline, columns: Columns) -> None:
        """Show the move at the cursor; take no space before the first."""
        move, brief, effects = timeline.last_move()
        self._lines = [move_line(move, brief, effects, columns.width)] if move else []
        self.styles.height = len(self._lines)
        self.refresh_changed()


class RemarkPane(DrawnLines):
    """Shows a few sentences about the last move; takes no space while there are none."""

    def show(self, remark: str) -> None:
        """Wrap and show `remark`."""
        width = max(20, self.screen.size.width - 4)
        text = visible(remark, full=True) if remark else ""
        lines = textwrap.wrap(text, width, max_lines=MAX_REMARK_LINES, placeholder=" …")
        self._lines = [(Part(" ┃ ", "primary"), Part(Quoted(line), "strong")) for line in lines]
        self.styles.height = len(lines)
        self.refresh_changed()


class BranchPane(LineTable):
    """Lists the branches, each with the instances in which it differs from the others."""

    timeline: LabTimeline | None = None
    _rows: Sequence[tuple[str, list[Part]]] = ()

    @property
    def branch_at_cursor(self) -> str:
        """The name of the branch under the cursor."""
        return self._rows[self.cursor][0] if self._rows else ""

    def load(self, view: ClusterView) -> None:
        """Read the branches from the lab."""
        super().load(view)
        branches = self.timeline.branches if self.timeline else ()
        if self.timeline and self.timeline.has_fixed_rules and self.timeline.rules.name:
            branches = [replace(branch, wrong_rule=self.timeline.rule_name) for branch in branches]
        self._rows = [(branch.name, line) for branch in branches for line in _describe(branch)]
        if len(branches) == 1:
            hint = Part("  Undo a move and make another to start a second branch.", "dim")
            self._rows.append((branches[0].name, [hint]))
        elif branches and not branches[0].differences:
            hint = Part("  The branches do not differ in what is chosen.", "dim")
            self._rows.append((branches[-1].name, [hint]))

    def fingerprint(self, view: ClusterView) -> object:
        """Return the rows, which are few."""
        return self._rows

    def row_count(self) -> int:
        """Return the number of lines."""
        return len(self._rows)

    def heading(self, width: int) -> list[Part]:
        """Return the heading."""
        return [Part("branches and where they differ"), Part("  enter switches", "dim")]

    def row(self, number: int, width: int) -> list[Part]:
        """Return one line."""
        mark = ">" if number == self.cursor and self.has_focus else " "
        return [Part(mark, "primary"), *self._rows[number][1]]

    def on_click(self, event: events.Click) -> None:
        """Switch to a branch on a double click."""
        if event.chain == 2:
            self.post_message(Do("lab.enter"))


def _describe(branch: Branch) -> Iterator[list[Part]]:
    yield [
        Part(f" {branch.name}", "primary" if branch.is_current else "strong"),
        Part(f"  {counted(len(branch.moves), 'move')}"),
        Part("  (current)" if branch.is_current else "", "primary"),
        Part(f"  {RuleSet(branch.wrong_rule).label}" if branch.wrong_rule else "", "accepted"),
        Part("  NOT SAFE" if branch.violation else "", "fault"),
    ]
    for difference in branch.differences:
        yield [
            Part(f"    #{difference.instance}  "),
            Part(visible(difference.shown, 24) if difference.value else "-", "chosen"),
            Part(f"  {difference.how}", "dim"),
        ]
