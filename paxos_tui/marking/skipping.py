"""Removes the statements of a notebook that fail, unless its solution needs them.

Jupyter goes on after an error, and has names and libraries that the grader lacks. One statement
goes at a time, because a cell may hold both a class and an experiment with it.
"""

import ast
from collections.abc import Iterator, Sequence
from pathlib import Path

from paxos_engine.grader.program import Program
from paxos_engine.grader.source import read_source
from paxos_engine.grader.steps import CodeError
from paxos_tui.marking.dependencies import definitions_in, missing_names
from paxos_tui.marking.mark import Skipped
from paxos_tui.marking.outline import parse


def skip_failing_statements(copy: Path) -> Iterator[Skipped]:
    """Rewrite the copy of a notebook's code until it loads, or fails where it must not."""
    while (error := _load_error(copy)) and error.top_line:
        source = read_source(copy)
        tree = parse(source)
        if tree is None:
            return
        failing = _statements_at(tree, error.top_line)
        if not failing or _is_needed(failing, tree):
            return
        lines = source.split("\n")
        for statement in failing:
            for number in _lines_of(statement):
                lines[number - 1] = ""
        copy.write_text("\n".join(lines), encoding="utf-8-sig")
        yield Skipped(error.top_line, error.reason)


def _load_error(path: Path) -> CodeError | None:
    try:
        Program(path).close()
    except CodeError as error:
        return error
    return None


def _lines_of(statement: ast.stmt) -> range:
    first = min(node.lineno for node in [statement, *getattr(statement, "decorator_list", ())])
    return range(first, (statement.end_lineno or first) + 1)


def _statements_at(tree: ast.Module, line: int) -> list[ast.stmt]:
    """Return the top-level statement on a line, with those that semicolons join to it."""
    joined: list[ast.stmt] = []
    for statement in tree.body:
        first_line = _lines_of(statement).start
        if joined and joined[-1].end_lineno == first_line:
            joined.append(statement)
        elif first_line <= line:
            joined = [statement]
    return joined if any(line in _lines_of(statement) for statement in joined) else []


def _is_needed(failing: Sequence[ast.stmt], tree: ast.Module) -> bool:
    """Return whether only these statements define a name that the solution uses."""
    others = [statement for statement in tree.body if statement not in failing]
    return not missing_names(others).isdisjoint(definitions_in(failing))
