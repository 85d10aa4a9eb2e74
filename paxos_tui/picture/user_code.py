"""The lines of the user's code that have just run in the lab, and the attributes of its nodes."""

import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.grader.messages import method_name
from paxos_engine.grader.program import NodeText
from paxos_engine.grader.roles import Call, UserRole
from paxos_engine.grader.source import Sources
from paxos_engine.lab import Lab
from paxos_tui.picture.parts import Part
from paxos_tui.text import Quoted, visible

Line = list[Part]

INDENT: Final = 6

FILE_NAME: Final = -1
"""Stands for the number of a line in the row that names another file."""


class Summary(NamedTuple):
    """The rows of a low pane, and the number of lines of code that they leave out."""

    rows: list[Line]
    omitted: int


@dataclass(frozen=True, slots=True)
class CodeView:
    """One moment of a lab with the user's code.

    Args:
        path: the file.
        sources: its lines, and those of the files that it imports.
        nodes: the state of each node, or the reason why it is unknown.
        node: the node that ran last, or the first one.
        call: its call, if any node has run.
        before: its state before that call.
        blamed: the line that the grader blames in this move, or 0. It may have run earlier.
    """

    path: Path
    sources: Sources
    nodes: dict[str, NodeText | str]
    node: str
    call: Call | None
    before: NodeText | None
    blamed: int = 0

    @classmethod
    def of(cls, lab: Lab, blamed: int = 0) -> CodeView:
        """Read the lab's present."""
        names = (*lab.config.leader_names, *lab.config.acceptor_names)
        roles = {name: role for name in names if isinstance(role := lab.role(name), UserRole)}
        program = roles[names[0]].program
        nodes = {
            name: "has crashed, so it has no attributes"
            if lab.status(name) == "crashed"
            else program.describe(role.state_id) or "unknown, since your code has ended"
            for name, role in roles.items()
        }
        calls = {name: role.latest for name, role in roles.items() if role.latest}
        node = max(calls, key=calls.__getitem__, default=names[0])
        call = calls.get(node)
        before = program.describe(call.before) if call else None
        return cls(program.path, program.sources, nodes, node, call, before, blamed)

    @property
    def title(self) -> str:
        """Which node ran which lines."""
        if self.call is None:
            return "your code: no node has run yet"
        method = method_name(self.call.given)
        lines = self.call.step.lines
        ran = f"ran none of your lines in {method}"
        if lines:
            noun = "line" if len(lines) == 1 else "lines"
            ran = f"ran {method}, {noun} {self.sources.ranges(lines)}"
        advice = f"; look at {self.sources.label(self.blamed)}" if self.blamed else ""
        return f"{self.node} {ran}{advice}"

    def all_lines(self, width: int) -> list[Line]:
        """Return the lines that ran, then every node, beginning with the one that ran."""
        lines = [row for _, row in self._code_rows(width)]
        lines += self._result_lines(width)
        for name in sorted(self.nodes, key=lambda name: name != self.node):
            if lines:
                lines.append([])
            lines += self._node_lines(name, width)
        return lines

    def summary(self, width: int, height: int) -> Summary:
        """Return at most `height` rows: lines that ran, and the attributes of that node.

        If not all lines fit, they begin with the blamed or failing one, or else are the last.
        """
        code = list(self._code_rows(width))
        rest = [*islice(self._result_lines(width), 2), *self._node_lines(self.node, width)]
        room = max(1, height - len(rest))
        first = self.blamed or self._error_line
        numbers = [number for number, _ in code]
        if len(code) > room and first in numbers:
            start = numbers.index(first)
            shown = code[start : start + min(height, max(room, numbers.count(first)))]
        else:
            shown = code[-room:]
        omitted = set(numbers) - {number for number, _ in shown} - {FILE_NAME}
        return Summary([*(row for _, row in shown), *rest][:height], len(omitted))

    @property
    def _error_line(self) -> int:
        return self.call.step.error_line if self.call else 0

    def _code_rows(self, width: int) -> Iterator[tuple[int, Line]]:
        """Yield the rows of the code, each with the number of its line. Long lines have several."""
        if self.call is None:
            return
        step = self.call.step
        marked = {step.error_line, *(line for _, line in step.sent)} - {0}
        numbers = sorted({*step.lines, step.error_line, self.blamed})
        places = {number: place for number in numbers if (place := self.sources.place(number))}
        texts = textwrap.dedent("\n".join(place.code.expandtabs(4) for place in places.values()))
        path = self.path
        for (number, place), text in zip(places.items(), texts.split("\n"), strict=False):
            if place.path != path:
                path = place.path
                names = (Part(name, "dim") for name in _wrap(path.name, width)[:1])
                yield FILE_NAME, [Part(" " * INDENT), *names]
            paint = "plain" if number not in marked else "fault" if step.error else "strong"
            gutter = Part(f"{place.line:4}  ", "dim")
            if number == self.blamed:
                paint = "fault"
                gutter = Part(f"{place.line:4}> ", "fault")
            for piece in _wrap(text, width):
                yield number, [gutter, Part(piece, paint)]
                gutter = Part(" " * INDENT)

    def _result_lines(self, width: int) -> Iterator[Line]:
        if self.call is None:
            return
        for line in _wrap(self.call.step.error, width):
            yield [Part(" " * INDENT), Part(line, "fault")]
        for printed in self.call.step.printed.splitlines():
            for line in _wrap(printed.expandtabs(4), width):
                yield [Part("    | ", "dim"), Part(line)]

    def _node_lines(self, name: str, width: int) -> Iterator[Line]:
        """Yield a node's attributes and disk. Those that the latest call changed stand out."""
        node = self.nodes[name]
        line = [Part(f"{name:>4}  ", "primary")]
        if isinstance(node, str):
            yield [*line, Part(node, "dim")]
            return
        before = self.before if name == self.node and self.before else node
        items = [(f"{k}={v}", (k, v) not in before.attributes) for k, v in node.attributes]
        used = INDENT
        for text, has_changed in (*items, (f"(disk: {node.disk})", node.disk != before.disk)):
            for piece in _wrap(text, width):
                if used > INDENT and used + len(piece) > width:
                    yield line
                    line = [Part(" " * INDENT)]
                    used = INDENT
                gap = "  " if used > INDENT else ""
                line += [Part(gap), Part(piece, "accepted" if has_changed else "plain")]
                used += len(piece) + 2
        yield line


def _wrap(text: str, width: int) -> list[Quoted]:
    lines = textwrap.wrap(visible(text, full=True), max(10, width - INDENT)) if text.strip() else []
    return [Quoted(line) for line in lines]
