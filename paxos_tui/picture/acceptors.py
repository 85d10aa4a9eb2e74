"""Renders each acceptor's promised number, and its accepted number and value in one instance."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from rich.cells import cell_len

from paxos_engine import CellState, ClusterView, words
from paxos_engine.lab import AcceptorState
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.instances import HOLDS
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.text import Quoted, fit, visible


def acceptor_lines(
    view: ClusterView, instance: int, states: Sequence[AcceptorState] | None, columns: Columns
) -> list[list[Part]]:
    """Return the three lines: promised number, accepted number, accepted value.

    Without `states` they come from `view`, which knows only each acceptor's highest promise.
    """
    promised, accepted, values = {}, {}, {}
    chosen = [value for _, value in view.chosen_values(instance)]
    for state in states or _observed(view, instance):
        name = state.name
        promised[name] = _number(state.promised, "promised")
        if state.value is not None:
            paint = "chosen" if state.value in chosen else "accepted"
            accepted[name] = _number(state.accepted, paint)
            values[name] = Part(visible(words(state.value), columns.width), paint)
        else:
            missing = "compacted" if states else "?"
            accepted[name] = values[name] = Part(missing if state.compacted else "-", "dim")
    return [
        _line(f"promised #{instance}" if states else "promised", promised, columns),
        _line(f"accepted #{instance}", accepted, columns),
        _line("value", values, columns),
    ]


def _observed(view: ClusterView, instance: int) -> Iterator[AcceptorState]:
    for node in view.acceptors:
        cell = view.cell(node.name, instance)
        vote = (cell.number, cell.value) if cell.state in HOLDS else (None, None)
        is_gone = cell.state is CellState.UNSEEN or not view.is_kept(instance)
        yield AcceptorState(node.name, node.status, instance, node.number, *vote, is_gone)


def _number(number: ProposalNumber | None, paint: str) -> Part:
    return Part("-", "dim") if number in (None, ZERO) else Part(str(number), paint)


def _line(label: str, cells: Mapping[str, Part], columns: Columns) -> list[Part]:
    """Centre each cell in its column. What does not fit there is written out on the right."""
    parts, overflow = [Part(f" {label}", "dim")], dict[str, list[str]]()
    for name, (text, paint) in cells.items():
        x = columns.positions.get(name)
        if x is None or cell_len(text) >= columns.step:
            overflow.setdefault(text, []).append(name)
        if x is not None:
            shown = fit(text, min(cell_len(text), columns.step - 1))
            gap = x - (cell_len(shown) - 1) // 2 - width_of(parts)
            parts += [Part(" " * max(1, gap)), Part(shown, paint)]
    parts.append(Part(" " * max(1, columns.label_x - width_of(parts))))
    free = columns.width - width_of(parts)
    for text, names in overflow.items():
        is_ambiguous = len(overflow) > 1 or columns.hidden
        full = f"{' '.join(names)}: {text}" if is_ambiguous else text
        width = min(cell_len(full), max(1, free // len(overflow) - 1))
        parts += [Part(fit(Quoted(full), width), "dim"), Part(" ")]
    return parts
