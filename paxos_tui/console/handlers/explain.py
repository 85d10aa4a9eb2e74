"""Actions that explain the item at the cursor, the selected node or a pending command."""

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING, Final

from paxos_engine import (
    Entry,
    Evidence,
    Explanation,
    Reason,
    explain_cell,
    explain_command,
    explain_event,
    explain_instance,
    explain_node,
)
from paxos_engine.ladder.rows import Row
from paxos_engine.trace.view.gap_ranges import GapRange
from paxos_engine.trace.view.holdings import Run
from paxos_engine.trace.wording import listed
from paxos_engine.why.event import (
    explain_event_row,
    explain_held,
    explain_messages,
    explain_move,
    opened,
    opening_of,
    without_opening,
)
from paxos_engine.why.followed_wait import follow_wait
from paxos_engine.why.opening.gaps import open_with_gap
from paxos_engine.why.outdated import WAITING
from paxos_engine.why.stretch import explain_stretch
from paxos_tui.console.actions import ACTIONS, ON_SELECTED_NODE
from paxos_tui.console.handlers.base import Handler, Ui
from paxos_tui.console.handlers.seek import SeekHandler
from paxos_tui.console.restrictions import refusal
from paxos_tui.console.widgets.client_pane import ClientPane
from paxos_tui.console.widgets.disk_pane import DiskPane
from paxos_tui.console.widgets.gap_pane import GapPane
from paxos_tui.console.widgets.heartbeat_pane import HeartbeatPane
from paxos_tui.console.widgets.instance_text import facts_of, instance_details
from paxos_tui.console.widgets.instances import Instances, InstanceTable, NodeTable
from paxos_tui.console.widgets.line_table import LineTable
from paxos_tui.console.widgets.paragraphs import Paragraph
from paxos_tui.console.widgets.single_messages import SingleMessagesPane
from paxos_tui.console.widgets.state_pane import StatePane
from paxos_tui.folding.fold import IncidentFold, RowOrFold
from paxos_tui.folding.notices import NOTICE
from paxos_tui.picture.legend import HEADINGS
from paxos_tui.picture.nodes.instances import describe_run
from paxos_tui.picture.parts import Part
from paxos_tui.picture.status import NO_COMMAND_WAITING, has_late_command
from paxos_tui.picture.wipe_warnings import why_no_new_disk
from paxos_tui.text import visible
from paxos_tui.timeline.lab import as_lab
from paxos_tui.timeline.rereading import Steps
from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_engine.lab import Choice, Pending

MAX_LINES: Final = 12
"""Maximum number of sentences in the explanation of a violation."""

TOO_OLD: Final = "This happened too long ago to be explained."


class ExplainHandler(Handler):
    """Handles the actions that open an explanation ("why.*")."""

    def __init__(self, ui: Ui, seek: SeekHandler) -> None:
        super().__init__(ui)
        self._seek = seek

    def here(self) -> None:
        """Explain what is under the cursor, or go to the event of a sentence."""
        main = self.main
        if main.why.has_focus:
            if main.why.event:
                self._seek.event(main.why.event)
        elif main.active == "nodes":
            self._pane_line(main.selected_node)
        elif (table := main.table()) is not None:
            self._table_row(table)
        else:
            self._row()

    def _table_row(self, table: LineTable) -> None:
        """Explain the row at the cursor of a list."""
        main = self.main
        in_focus = main.selected_node
        if isinstance(table, Instances) and (stretch := table.stretch_at_cursor):
            if not table.open_stretch():
                self._stretch(stretch)
        elif isinstance(table, InstanceTable) and table.instance_at_cursor:
            of_node = isinstance(table, NodeTable)
            self._seek.read(self._instance(table.instance_at_cursor, in_focus if of_node else ""))
        elif isinstance(table, GapPane) and table.gap_at_cursor is not None:
            self._seek.read(self._gap(table.gap_at_cursor))
        elif isinstance(table, SingleMessagesPane) and table.message_at_cursor is not None:
            line = table.message_at_cursor
            self._seek.read(self._event(line.seq, {line.message}))
        elif isinstance(table, ClientPane) and self.timeline.view.pending:
            self.wait()
        elif isinstance(table, DiskPane | HeartbeatPane | StatePane):
            view = self.timeline.view
            rows = (
                view.leaders if isinstance(table, StatePane) else [*view.leaders, *view.acceptors]
            )
            name = rows[table.cursor].name if table.cursor < len(rows) else in_focus
            self._seek.read(self._node(name))
        elif main.active in HEADINGS:
            main.explain(None, headings=main.active)
        else:
            self.dialogs.refuse("There is nothing to explain here.")

    def node(self) -> None:
        """Explain the selected node's status and its column header."""
        self._seek.read(self._node(self.main.selected_node, headings="heads"))

    def wait(self) -> None:
        """Explain why the oldest pending command is waiting."""
        view = self.timeline.view
        if not view.pending:
            self.dialogs.show_status(
                NO_COMMAND_WAITING,
                until=lambda: has_late_command(self.timeline.view),
            )
            return
        oldest = next(iter(view.pending.values()))
        self._seek.read(self._command(oldest.client, oldest.sequence))

    def choice(self, choice: Choice, message: Pending | None) -> None:
        """Explain the selected message of the lab's list, or its row if that has none."""
        self._seek.read(self._choice(choice, message))

    # --- internals -----------------------------------------------------------------------

    def _row(self) -> None:
        """Explain the row at the cursor."""
        timeline = self.timeline
        row = timeline.log.selected_line()
        if instance := self._seek.sought_instance:  # a row may cover many instances
            self._seek.read(self._sought_instance(instance, row))
        elif row is None and (lab := as_lab(timeline)) and not lab.moves:
            self.dialogs.show_status("Press the . key to make the first move.")
        elif isinstance(row, IncidentFold) and row.incidents:  # one that a filter has found
            self._seek.read(self._event(row.seq))
        elif not isinstance(row, Row):
            self.dialogs.refuse("There is no row to explain.")
        elif row.kind == NOTICE:
            self.dialogs.remark("No event says why. The trace only shows that nothing came.")
        elif row.violation is not None:
            self._seek.read(
                self._violation(
                    Entry(row.seq, row.t, row.node, row.violation), row.violation.evidence
                )
            )
        else:
            self._seek.read(self._log_row(row))

    def _pane_line(self, node: str) -> None:
        """Explain the line at the cursor in the pane of `node`."""
        line = self.main.side.nodes.line_at_cursor
        if line.sent_seq:
            self._seek.read(self._event(line.sent_seq))
        elif line.run is not None and line.run.size > 1:
            self._run(node, line.run)
        elif line.run is not None and line.run.first >= 1:  # another program may count from 0
            self._seek.read(self._instance(line.run.first, node))
        elif line.gap:
            self._seek.read(self._instance(line.gap))
        else:
            self._seek.read(self._node(node))

    def _run(self, node: str, run: Run) -> None:
        """Say what a node has of several instances, and then what it cannot see of them."""
        own = describe_run(self.timeline.view.nodes[node], run)
        whole = self._explain_stretch(run.first, run.last)
        facts = " ".join(visible(reason.text, full=True) for reason in whole.lines)
        texts = [Paragraph([Part(own)]), Paragraph([Part(f"In the whole cluster: {facts}")])]
        self.main.explain(None, texts, headings="nodes")

    def _node(self, name: str, headings: str = "") -> Steps[None]:
        evidence, _ = yield from self.timeline.evidence()
        is_selected = name == self.main.selected_node
        self._show(explain_node(evidence, name), headings=headings, follows_node=is_selected)

    def _command(self, client: str, sequence: int) -> Steps[None]:
        evidence, _ = yield from self.timeline.evidence()
        self._show(explain_command(evidence, client, sequence))

    def _choice(self, choice: Choice, message: Pending | None) -> Steps[None]:
        self._show((yield from explain_choice(self.timeline, choice, message)))

    def _log_row(self, row: Row) -> Steps[None]:
        explanation = yield from explain_row(self.timeline, row)
        if explanation is None:
            self.dialogs.refuse(TOO_OLD)
        else:
            self._show(explanation)

    def _sought_instance(self, instance: int, row: RowOrFold | None) -> Steps[None]:
        """Explain the row to which a jump has led, with the instance that the user asked for."""
        of_row = (yield from explain_row(self.timeline, row)) if isinstance(row, Row) else None
        evidence, _ = yield from self.timeline.evidence(instance)
        self._show_instance(evidence, instance, opening_of(of_row) if of_row else ())

    def _gap(self, gap: GapRange) -> Steps[None]:
        evidence, _ = yield from self.timeline.evidence(gap.first)
        self._show_instance(evidence, gap.first, list(open_with_gap(evidence, gap)))

    def _violation(self, found: Entry, proof: Sequence[int]) -> Steps[None]:
        """Name the invariant, and explain the step that broke it."""
        evidence, entries = yield from self.timeline.evidence()
        title, *reasons = explain_event(evidence, found).lines
        if steps := [entry for entry in entries if entry.seq in proof]:
            reasons += without_opening(explain_event(evidence, steps[-1])).lines
        self._show(Explanation(title, tuple(reasons[: MAX_LINES - 1])))

    def _event(self, seq: int, messages: Collection[str] = ()) -> Steps[None]:
        evidence, entries = yield from self.timeline.evidence(messages=messages)
        entry = next((entry for entry in entries if entry.seq == seq), None)
        if entry is None:
            self.dialogs.refuse(TOO_OLD)
        else:
            self._show(explain_event(evidence, entry))

    def _instance(self, instance: int, node: str = "") -> Steps[None]:
        """Explain an instance, or its state on `node` if one is given."""
        evidence, _ = yield from self.timeline.evidence(instance)
        if node:
            self._show(explain_cell(evidence, node, instance))
        else:
            self._show_instance(evidence, instance, ())

    def _show_instance(self, evidence: Evidence, instance: int, opening: Sequence[Reason]) -> None:
        facts = facts_of(evidence.view, instance, self.main.glyphs)
        # The details name commands and clients, which the textbook case does not have.
        details = [] if evidence.wording.is_textbook else [Paragraph(instance_details(facts))]
        explanation = explain_instance(evidence, instance)
        self._show(opened(opening, explanation) if opening else explanation, *details)

    def _stretch(self, instances: range) -> None:
        self._show(self._explain_stretch(instances[0], instances[-1]))

    def _explain_stretch(self, first: int, last: int) -> Explanation:
        is_wrong = bool(self.timeline.rules_played.name)
        return explain_stretch(self.timeline.view, first, last, has_wrong_rule=is_wrong)

    def _show(
        self,
        explanation: Explanation,
        *more: Paragraph,
        headings: str = "",
        follows_node: bool = False,
    ) -> None:
        """Show an explanation with the legend of pane `headings` (default: the active pane)."""
        wait = follow_wait(explanation, self.timeline.view) if self.timeline.is_live else None

        def advice() -> str:
            keys = self._advice((wait.explanation if wait else explanation).remedy)
            if wait and not wait.is_over and self.timeline.is_stopped and self.timeline.follows:
                return f"{keys} The cluster is stopped: space lets it go on.".lstrip()
            if explanation.title.kind in WAITING and self.timeline.takes_moves:
                return f"{keys} Here nothing happens until you make a move.".lstrip()
            return keys

        pane = headings or self.main.active
        self.main.explain(explanation, more, advice, pane, wait, follows_node=follows_node)

    def _advice(self, remedy: Sequence[str]) -> str:
        """Return the sentence with the keys that `remedy` still needs; empty if there are none."""
        remedy = self._outstanding(remedy)
        keys = keys_for(remedy)
        if not keys or self.timeline.is_recorded or not self.main.spec.suggests_moves:
            return ""
        verb, *nodes = remedy
        action = REMEDIES.get(verb, "nodes.toggle")
        if refusal(self.timeline, action):
            return ""
        if action in ON_SELECTED_NODE and nodes and self.main.selected_node not in nodes:
            return f"Select {nodes[0]} with n, and press {keys}."
        return f"Press {keys}."

    def _outstanding(self, remedy: Sequence[str]) -> Sequence[str]:
        """Return what is left to do of `remedy` at present, where the keys of a live run act."""
        if not (remedy and self.timeline.is_live):
            return remedy
        verb, *names = remedy
        view = self.timeline.latest
        nodes = [view.nodes[name] for name in names if name in view.nodes]
        if verb in ("recover", "resume"):
            down = [node.name for node in nodes if node.status != "up" and not node.needs_disk]
            return (verb, *down) if down else ()
        is_needed = {
            "fail": all(it.status == "up" for it in nodes) and not self.timeline.reaches_no_quorum,
            "write off": not any(it.takes_part or it.name in view.written_off for it in nodes),
            "new disk": all(it.needs_disk and not why_no_new_disk(view, it.name) for it in nodes),
            "heal": view.fault_rules.is_partitioned,
            "calm": view.fault_rules.has_adversary,
            "fast disks": view.fault_rules.disk_delay > 0,
        }
        return remedy if is_needed.get(verb, True) else ()


def explain_row(timeline: Timeline, row: Row) -> Steps[Explanation | None]:
    """Explain a row of the log as of the cursor; None if its event is no longer available."""
    idents = {message.ident for message in row.messages}
    evidence, entries = yield from timeline.evidence(messages=idents)
    if row.messages:
        return explain_messages(evidence, row, timeline.revealed_seq)
    entry = next((entry for entry in entries if entry.seq == row.seq), None)
    return explain_event_row(evidence, row, entry) if entry is not None else None


def explain_choice(
    timeline: Timeline, choice: Choice, message: Pending | None
) -> Steps[Explanation]:
    """Explain a message of the lab's list, or a row that has none."""
    evidence, _ = yield from timeline.evidence()
    if message is not None:
        return explain_held(evidence, message.envelope)
    leader = choice.move().removeprefix("claim ") if choice.kind == "claim" else ""
    return explain_move(evidence, choice.text, leader)


def keys_for(remedy: Sequence[str]) -> str:
    """Return the keys that apply `remedy`, such as "1 and 2"; empty if there are none."""
    if not remedy:
        return ""
    verb, *nodes = remedy
    if verb == "new disk":  # the key that wipes a disk also replaces it
        return next(action.key_label for action in ACTIONS if "wipe" in action.args)
    node_keys = [a.key_label for a in ACTIONS if a.name == "nodes.toggle" and a.args[0] in nodes]
    if verb in ("recover", "fail") and len(node_keys) == len(nodes):
        return listed(node_keys)
    return next((action.key_label for action in ACTIONS if action.name == REMEDIES.get(verb)), "")


REMEDIES: Final = {
    "recover": "nodes.recover_all",
    "resume": "nodes.recover_all",
    "heal": "network.heal",
    "calm": "network.adversary",
    "write off": "nodes.write_off",
    "new disk": "nodes.new_disk",
    "fast disks": "nodes.slow_disks",
    "fill gaps": "network.fill_gaps",
}
"""The action that applies each remedy."""
