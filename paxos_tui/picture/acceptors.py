"""Renders each acceptor's promised number, and its accepted number and value in one instance."""

from __future__ import annotations

from collections.abc import Mapping

from rich.cells import cell_len

from paxos_engine import CellState, ClusterView, words
from paxos_engine.roles.values import ZERO, ProposalNumber
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.instances import HOLDS
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.text import Quoted, fit, visible


def acceptor_lines(view: ClusterView, instance: int, columns: Columns) -> list[list[Part]]:
    """Return the three lines: promised number, accepted number, accepted value."""
    promised, accepted, values = {}, {}, {}
    for node in view.acceptors:
        name, cell = node.name, view.cell(node.name, instance)
        promised[name] = _number(node.number, "promised")
        if cell.state in HOLDS and cell.value is not None:
            is_chosen = any(cell.value == value for _, value in view.chosen_values(instance))
            paint = "chosen" if is_chosen else "accepted"
            accepted[name] = _number(cell.number, paint)
            values[name] = Part(visible(words(cell.value), columns.width), paint)
        else:
            is_unknown = cell.state is CellState.UNSEEN or not view.is_kept(instance)
            accepted[name] = values[name] = Part("?" if is_unknown else "-", "dim")
    return [
        _line("promised", promised, columns),
        _line(f"accepted #{instance}", accepted, columns),
        _line("value", values, columns),
    ]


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
