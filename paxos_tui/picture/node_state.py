"""Renders the state of leaders and acceptors in one instance, under their names."""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, get_args

from rich.cells import cell_len

from paxos_engine import CellState, ClusterView, NodeView, Value, words
from paxos_engine.lab import AcceptorState
from paxos_engine.lab.instance_tracker import Field, InstanceTracker
from paxos_engine.ladder.label_parts import LabelPart, format_nodes
from paxos_engine.roles.assembly.rule_set import RIGHT_RULES, RuleSet
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_engine.scenarios.single import VALUES
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.instances import HOLDS
from paxos_tui.picture.parts import CHANGED, Part, width_of
from paxos_tui.picture.rows import MARGIN, fit_label
from paxos_tui.picture.value_names import owner_label, rival_values, value_label
from paxos_tui.text import Quoted, fit, visible

NOTHING: Final = Part("-", "dim")
UNKNOWN: Final = Part("?", "dim")
MAX_VALUE_WIDTH: Final = 200


@dataclass(slots=True)
class _Line:
    """One line: a cell for each node, the nodes whose cell has changed, and notes on the right."""

    cells: dict[str, Part] = field(default_factory=dict)
    changed: set[str] = field(default_factory=set)
    notes: list[LabelPart] = field(default_factory=list)


def state_lines(
    view: ClusterView,
    tracker: InstanceTracker,
    states: Sequence[AcceptorState] | None,
    columns: Columns,
    since: int,
    *,
    single: bool,
    rules: RuleSet = RIGHT_RULES,
) -> list[list[Part]]:
    """Return four lines: number, promised, accepted and value.

    Under a leader, "promised" and "accepted" count the acceptors that it has heard.

    Args:
        view: the cluster at the cursor.
        tracker: the instance, followed up to the cursor.
        states: the acceptors' real state. Without it, `view` knows only the highest promise.
        columns: the column layout.
        since: what has changed after this `seq` is marked.
        single: whether this is the textbook case, in which each leader wants a value.
        rules: what the nodes follow. The state of the user's own nodes is unknown here, so they
            have only three lines, with what the acceptors have sent.
    """
    instance = tracker.instance
    user_code = rules.is_user_code
    counts_repeats = rules.name in WRONG_RULES and WRONG_RULES[rules.name].counts_repeated_votes
    lines: dict[Field, _Line] = {name: _Line() for name in get_args(Field)}
    # The newest attempt comes first, because a narrow line drops its last notes.
    for node in sorted(
        () if user_code else view.leaders, key=lambda node: node.number or ZERO, reverse=True
    ):
        if node.status == "crashed":  # its attempt was in its memory
            for name in ("number", "promised", "accepted"):
                lines[name].cells[node.name] = NOTHING
        else:
            lines["number"].cells[node.name] = _number(node.number, "plain")
            _add_promises(lines["promised"], node, tracker, len(view.acceptors), since)
            _add_votes(lines["accepted"], node, view, tracker, since, counts_repeats=counts_repeats)
        _add_value(lines["value"], node, view, tracker, single=single)
    for state in states or _observed(view, instance):
        _add_acceptor(lines, state, view, is_exact=bool(states))
        if tracker.restarted_at.get(state.name, 0) > since:  # it may forget without an event
            _mark_forgotten(lines, state, tracker)
    for (name, changed), seq in tracker.changed_at.items():
        if seq > since:
            lines[changed].changed.add(name)
    if user_code:
        del lines["number"]
        lines["promised"].notes.append(LabelPart("what the acceptors have sent", "why"))
    return _with_titles(lines, columns, "" if single else f" #{instance}", is_exact=bool(states))


def _add_promises(
    line: _Line, node: NodeView, tracker: InstanceTracker, acceptors: int, since: int
) -> None:
    if node.number is None or node.number == ZERO:
        line.cells[node.name] = NOTHING
    elif node.number not in tracker.prepared:
        line.cells[node.name] = UNKNOWN
    else:
        heard = tracker.promises.get((node.name, node.number), {})
        _add_count(line, node.name, heard.values(), acceptors, "promised", since)
        acted_at = tracker.acted_at.get((node.name, node.number))
        late = [name for name, seq in heard.items() if acted_at is not None and seq > acted_at]
        if in_time := heard.keys() - late:
            names = format_nodes(in_time) + (f", later {format_nodes(late)}" if late else "")
            line.notes.append(_heard_note(node.name, names, len(in_time) == acceptors))


def _add_votes(
    line: _Line,
    node: NodeView,
    view: ClusterView,
    tracker: InstanceTracker,
    since: int,
    *,
    counts_repeats: bool,
) -> None:
    """Count the votes for the leader's own proposal, or else for the newest it has heard of."""
    numbers = [number for leader, number in tracker.votes if leader == node.name]
    cell = view.cell(node.name, tracker.instance)
    if cell.number is not None and cell.state is CellState.PROPOSED and cell.number == node.number:
        numbers = numbers if _has_forgotten_proposal(node, tracker) else [cell.number]
    elif cell.number in numbers and cell.state is not CellState.PROPOSED:
        numbers = [cell.number]  # the votes from which it has learned the value
    if not numbers or not tracker.has_all_votes:
        is_known = tracker.has_all_votes or tracker.instance > view.highest_instance
        line.cells[node.name] = NOTHING if is_known else UNKNOWN
        return
    number = max(numbers)
    acceptors = len(view.acceptors)
    heard = tracker.votes.get((node.name, number), {})
    repeats = tracker.repeated_votes.get((node.name, number), [])
    counted_at = [*heard.values(), *(seq for _, seq in repeats if counts_repeats)]
    _add_count(line, node.name, counted_at, acceptors, "accepted", since)
    if heard:
        names = _with_repeats(heard, Counter(name for name, _ in repeats))
        suffix = "" if number == node.number else f" for {number}"
        line.notes.append(_heard_note(node.name, names, len(heard) == acceptors, suffix))


def _with_repeats(heard: Collection[str], repeats: Counter[str]) -> str:
    """Name the acceptors, and how often those were heard that came again: "A2, A1 twice"."""
    once = format_nodes(name for name in heard if name not in repeats)
    again = (f"{name} {'twice' if n == 1 else f'{n + 1} times'}" for name, n in repeats.items())
    return ", ".join(filter(None, (once, *again)))


def _add_count(
    line: _Line, leader: str, heard_at: Collection[int], acceptors: int, paint: str, since: int
) -> None:
    line.cells[leader] = Part(f"{len(heard_at)}/{acceptors}", paint if heard_at else "dim")
    if any(seq > since for seq in heard_at):
        line.changed.add(leader)


def _heard_note(leader: str, names: str, is_everyone: bool, suffix: str = "") -> LabelPart:
    return LabelPart(f"{leader} heard {'all' if is_everyone else names}{suffix}", "why")


def _has_forgotten_proposal(node: NodeView, tracker: InstanceTracker) -> bool:
    """Return whether a leader has not proposed since its restart, even if it reuses a number."""
    return node.name in tracker.restarted_at and (node.name, node.number) not in tracker.acted_at


def _add_value(
    line: _Line, node: NodeView, view: ClusterView, tracker: InstanceTracker, *, single: bool
) -> None:
    cell = view.cell(node.name, tracker.instance)
    is_forgotten = _has_forgotten_proposal(node, tracker)
    has_learned = cell.state in (CellState.CHOSEN, CellState.NOOP)
    if cell.value is not None and (
        has_learned or (cell.number == node.number and not is_forgotten)
    ):
        rivals = rival_values(view, tracker.instance)
        paint = "chosen" if has_learned else "accepted"
        line.cells[node.name] = _value_cell(view.as_typed(cell.value), rivals, paint)
        text = value_label(view.as_typed(cell.value), rivals, MAX_VALUE_WIDTH)
        note = f"{'learned' if has_learned else 'proposes'} {text}"
    elif single:
        wanted = VALUES[view.leaders.index(node)]
        line.cells[node.name] = Part(f"({wanted})", "dim")
        note = f"wants {wanted}"
    else:
        line.cells[node.name] = UNKNOWN if cell.state is CellState.UNSEEN else NOTHING
        return
    line.notes.append(LabelPart(f"{node.name} {note}", "why"))


def _value_cell(value: Value, rivals: Sequence[Value], paint: str) -> Part:
    """Show only the owner of a value that reads like a rival, since a column is narrow."""
    return Part(owner_label(value, rivals) or visible(words(value), MAX_VALUE_WIDTH), paint)


def _add_acceptor(
    lines: Mapping[Field, _Line], state: AcceptorState, view: ClusterView, *, is_exact: bool
) -> None:
    name = state.name
    lines["promised"].cells[name] = _number(state.promised, "promised")
    if state.value is not None:
        is_chosen = any(value == state.value for _, value in view.chosen_values(state.instance))
        paint = "chosen" if is_chosen else "accepted"
        lines["accepted"].cells[name] = _number(state.accepted, paint)
        rivals = rival_values(view, state.instance)
        lines["value"].cells[name] = _value_cell(view.as_typed(state.value), rivals, paint)
    else:
        is_known = is_exact or state.instance <= view.nodes[name].floor
        missing = Part("compacted", "dim") if is_known else UNKNOWN
        for line in (lines["accepted"], lines["value"]):
            line.cells[name] = missing if state.compacted else NOTHING


def _mark_forgotten(
    lines: Mapping[Field, _Line], state: AcceptorState, tracker: InstanceTracker
) -> None:
    kept: dict[Field, object] = {
        "promised": state.promised,
        "accepted": state.accepted,
        "value": state.value,
    }
    for name, value in kept.items():
        if tracker.latest.get((state.name, name), value) != value:
            lines[name].changed.add(state.name)


def _observed(view: ClusterView, instance: int) -> Iterator[AcceptorState]:
    for node in view.acceptors:
        cell = view.cell(node.name, instance)
        vote = (cell.number, cell.value) if cell.state in HOLDS else (None, None)
        is_gone = cell.state in (CellState.UNSEEN, CellState.COMPACTED) or not view.is_kept(
            instance
        )
        yield AcceptorState(node.name, node.status, instance, node.number, *vote, is_gone)


def _number(number: ProposalNumber | None, paint: str) -> Part:
    return NOTHING if number in (None, ZERO) else Part(str(number), paint)


def _with_titles(
    lines: Mapping[Field, _Line], columns: Columns, instance: str, *, is_exact: bool
) -> list[list[Part]]:
    """Draw the lines, each with the longest title that fits. One of them names the instance."""
    titles = {
        "number": ("number", "no."),
        "promised": (f"promised{instance}" if is_exact else "promised", "promised", "prom."),
        "accepted": (f"accepted{instance}", "accepted", "acc."),
        "value": (f"value{instance}", instance.strip() or "value", "val."),
    }
    drawn = []
    for name, line in lines.items():
        start, parts = _cells(line, columns)
        title = next((title for title in titles[name] if len(title) + 1 < start), "")
        parts = [Part(f" {title}".ljust(start), "dim"), *parts]
        parts.append(Part(" " * max(1, columns.label_x - width_of(parts))))
        drawn.append([*parts, *_notes(line, columns, columns.width - width_of(parts) - MARGIN)])
    return drawn


def _cells(line: _Line, columns: Columns) -> tuple[int, list[Part]]:
    """Centre each cell in its column; return where the first one starts, and the parts."""
    parts: list[Part] = []
    first = 0
    end = 0
    for name, x in columns.positions.items():
        if name in line.cells:
            text, paint = line.cells[name]
            shown = fit(text, min(cell_len(text), columns.step - 1))
            start = max(end + 1, x - (cell_len(shown) - 1) // 2)
            if not parts:
                first = start
                end = start
            is_changed = name in line.changed
            parts += [Part(" " * (start - end)), Part(shown, "changed" if is_changed else paint)]
            end = start + cell_len(shown)
            if is_changed and cell_len(shown) < columns.step - 1:  # else the style has to do
                parts.append(Part(CHANGED, "primary"))
                end += 1
    return first, parts


def _notes(line: _Line, columns: Columns, width: int) -> list[Part]:
    """Write out what does not fit its column, or else explain the leaders' cells."""
    overflow: dict[str, list[str]] = {}
    for name, (text, _) in line.cells.items():
        is_hidden = name not in columns.positions and text != NOTHING.text
        if is_hidden or cell_len(text) >= columns.step:
            overflow.setdefault(text, []).append(name)
    if not overflow:
        return fit_label(line.notes, width, "dim")
    parts = []
    for text, names in overflow.items():
        is_ambiguous = len(overflow) > 1 or columns.hidden
        full = f"{' '.join(names)}: {text}" if is_ambiguous else text
        share = min(cell_len(full), max(1, (width + 1) // len(overflow) - 1))
        parts += [Part(fit(Quoted(full), share), "dim"), Part(" ")]
    return parts
