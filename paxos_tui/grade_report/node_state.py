"""The attributes of a user's node around the step to blame, as text."""

import ast
import re
from collections.abc import Iterator, Sequence
from typing import Final

from paxos_engine.grader.narration import Focus
from paxos_engine.grader.program import NodeText
from paxos_tui.grade_report.layout import fits, labelled
from paxos_tui.text import visible

_ENUM: Final = re.compile(r"<\w+\.\w+: [^<>]*>")
"""The `repr` of an enum's member, which is no Python expression."""


def node_lines(focus: Focus) -> Iterator[str]:
    """Yield the state of the blamed node, what the step changes, and its crashes."""
    before = focus.before
    after = focus.after
    if before is not None:
        yield from _state_lines(focus.node, "before", before)
        if focus.method == "__init__":
            yield from labelled("  saved       ", before.durable)
            if after and focus.kind != "error":
                yield from _state_lines(focus.node, "after", after)
        elif after and (changed := list(_changes(dict(before.attributes), dict(after.attributes)))):
            yield from _attribute_lines("  changed     ", changed)
    for step, node in focus.crashes:
        text = f"{focus.node} crashes in step {step}"
        if node is not None:
            text += f", and restarts with saved={node.durable}"
            if node.disk != node.durable:
                text += ". Its last save came after a send, and is lost"
        yield from labelled("  crash       ", f"{text}.")


def _state_lines(node: str, when: str, state: NodeText) -> Iterator[str]:
    if state.attributes:
        return _attribute_lines(f"  {node} {when:9}", state.attributes)
    return labelled("  ", f"{node} has no state {when} this step.")


def _changes(before: dict[str, str], after: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the attributes that have changed; of an object, only the fields that have."""
    for name, text in after.items():
        old = _fields(before.get(name, ""))
        new = _fields(text)
        fields = list(_changes(old, new)) if old.keys() == new.keys() else []
        if 0 < len(fields) < len(new) or any("." in field for field, _ in fields):
            yield from ((f"{name}.{field}", value) for field, value in fields)
        elif text != before.get(name):
            yield name, text


def _fields(text: str) -> dict[str, str]:
    """Return the fields in a `repr` such as `Vote(number=1, value='X')`, or none for another."""
    if not text.isprintable() or "\\" in text:  # the parser may warn about escapes
        return {}
    source = _ENUM.sub(lambda found: "x" * len(found[0].encode()), text)
    try:
        call = ast.parse(source, mode="eval").body
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return {}
    if not isinstance(call, ast.Call) or call.args:
        return {}
    return {
        keyword.arg or "": ast.get_source_segment(text, keyword.value) or ""
        for keyword in call.keywords
    }


def _attribute_lines(label: str, attributes: Sequence[tuple[str, str]]) -> Iterator[str]:
    """Yield attributes in rows that break between them, unless one is longer than a row."""
    rows: list[str] = []
    for name, value in attributes:
        text = visible(f"{name}={value}", full=True)
        if rows and fits(f"{label}{rows[-1]}, {text},"):
            rows[-1] += f", {text}"
        else:
            rows.append(text)
    for index, row in enumerate(rows, 1):
        yield from labelled(label, f"{row}," if index < len(rows) else row)
        label = " " * len(label)
