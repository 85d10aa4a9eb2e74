"""The lines of the user's code that have just run in the lab, and the attributes of its nodes."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from paxos_engine.grader.program import NodeText
from paxos_engine.grader.roles import Call, UserRole
from paxos_engine.grader.source import Sources
from paxos_engine.grader.steps import method_name
from paxos_engine.lab import Lab
from paxos_tui.picture.parts import Part
from paxos_tui.text import Quoted, visible

Line = list[Part]

INDENT: Final = 6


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
    """

    path: Path
    sources: Sources
    nodes: dict[str, NodeText | str]
    node: str
    call: Call | None
    before: NodeText | None

    @classmethod
    def of(cls, lab: Lab) -> CodeView:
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
        return cls(program.path, program.sources, nodes, node, call, before)

    @property
    def title(self) -> str:
        """Which node ran which lines."""
        if self.call is None:
            return "your code: no node has run yet"
        method, lines = method_name(self.call.given), self.call.step.lines
        if not lines:
            return f"{self.node} ran none of your lines in {method}"
        return (
            f"{self.node} ran {method}, line{'s' * (len(lines) > 1)} {self.sources.ranges(lines)}"
        )

    def all_lines(self, width: int) -> list[Line]:
        """Return the lines that ran, then every node, beginning with the one that ran."""
        lines = [*self._code_lines(width), *self._result_lines(width)]
        for name in sorted(self.nodes, key=lambda name: name != self.node):
            lines += [[]] * bool(lines) + [*self._node_lines(name, width)]
        return lines

    def summary(self, width: int, height: int) -> list[Line]:
        """Return at most `height` lines: the last that ran, and the attributes of that node."""
        code = [*self._code_lines(width)]
        rest = [*[*self._result_lines(width)][:2], *self._node_lines(self.node, width)]
        code = code[-max(1, height - len(rest)) :]
        return [*code, *rest][:height]

    def _code_lines(self, width: int) -> Iterator[Line]:
        if self.call is None:
            return
        step = self.call.step
        marked = {step.error_line, *(line for _, line in step.sent)} - {0}
        found = ((n, self.sources.place(n)) for n in sorted({*step.lines, step.error_line}))
        places = {number: place for number, place in found if place}
        texts = textwrap.dedent("\n".join(place.code.expandtabs(4) for place in places.values()))
        path = self.path
        for (number, place), text in zip(places.items(), texts.split("\n"), strict=False):
            if place.path != path:
                path = place.path
                yield [
                    Part(" " * INDENT),
                    *(Part(name, "dim") for name in _wrap(path.name, width)[:1]),
                ]
            paint = "plain" if number not in marked else "fault" if step.error else "strong"
            for index, piece in enumerate(_wrap(text, width)):
                yield [Part(f"{'' if index else place.line:4}  ", "dim"), Part(piece, paint)]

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
        node, line = self.nodes[name], [Part(f"{name:>4}  ", "primary")]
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
                    line, used = [Part(" " * INDENT)], INDENT
                gap = "  " * (used > INDENT)
                line += [Part(gap), Part(piece, "accepted" if has_changed else "plain")]
                used += len(piece) + 2
        yield line


def _wrap(text: str, width: int) -> list[Quoted]:
    lines = textwrap.wrap(visible(text, full=True), max(10, width - INDENT)) if text.strip() else []
    return [Quoted(line) for line in lines]
