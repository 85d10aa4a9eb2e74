"""What each line of the user's code reads, writes and tests, going by names alone.

An attribute is named ".name", whatever object has it, and so is the key in `state["name"]`.
A function's `return` writes its name.
"""

import ast
import contextlib
import re
import warnings
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Final

from paxos_engine.grader.source import LINES_PER_FILE, Sources
from paxos_engine.grader.steps import is_field_name

_MUTATORS: Final = frozenset(
    {"add", "append", "appendleft", "extend", "insert", "setdefault", "update"}
    | {"clear", "difference_update", "discard", "pop", "remove", "sort"}
)
_PURE_CALLS: Final = frozenset(
    {"max", "min", "sorted", "replace", "_replace", "union", "difference"}
)
_NODE_METHODS: Final = frozenset(
    {"save", "prepare", "promise", "accept", "accepted", "nack", "learn"}
)
_OUTPUT_CALLS: Final = frozenset({"print", "pprint", "debug", "info", "warning"})
_ORDERINGS: Final = (ast.Lt, ast.LtE, ast.Gt, ast.GtE)

_MAX_SETTER_SIZE: Final = 3
"""The statements of a helper that only stores: a docstring, an assignment and a save."""


def is_attribute(name: str) -> bool:
    """Return whether a name is that of an attribute, as opposed to a variable."""
    return name.startswith(".")


class Idle(StrEnum):
    """Why a statement has no effect."""

    COMPARES = "it compares with == instead of assigning with ="
    NOT_CALLED = "a call needs parentheses"
    UNUSED = "its result is not stored"


@dataclass(slots=True)
class Statement:
    """The simple statements and the headers that begin on one line.

    Args:
        line: that line.
        code: their text.
        reads: the names that they read.
        uses: those of them that they do not just print, or pass to a function or a variable.
        writes: the names that they assign or change.
        guard: the line of the innermost `if`, `while` or `case` around them, or 0.
        is_condition: whether one of them is such a header.
        is_loop: whether one is the header of a `for`.
        is_case: whether one is a `case`, which binds the names that its guard reads.
        compares: whether they test for order or equality.
        orders: whether they test for order.
        calculates: whether a comparison contains arithmetic.
        dispatches: whether they only pass the call on: as all of a function, or through a table.
        only_stores: whether they store the arguments of a helper that several lines call.
        only_prints: whether they only print or log, or decide whether to.
        function_size: the number of statements in their function.
        idle: why one of them has no effect, if so.
        meant: the names that it was probably meant to change.
    """

    line: int
    code: str = ""
    reads: list[str] = field(default_factory=list)
    uses: list[str] = field(default_factory=list)
    writes: set[str] = field(default_factory=set)
    guard: int = 0
    is_condition: bool = False
    is_loop: bool = False
    is_case: bool = False
    compares: bool = False
    orders: bool = False
    calculates: bool = False
    dispatches: bool = False
    only_stores: bool = False
    only_prints: bool = False
    function_size: int = 0
    idle: Idle | None = None
    meant: set[str] = field(default_factory=set)


class Statements:
    """The statements of all the user's files."""

    def __init__(self, sources: Sources) -> None:
        self._by_line: dict[int, Statement] = {}
        self._text = "\n".join("\n".join(lines) for _, lines in sources.files)
        for index, (_, lines) in enumerate(sources.files):
            self._offset = index * LINES_PER_FILE
            with (
                contextlib.suppress(SyntaxError, RecursionError),  # an import that was caught
                warnings.catch_warnings(action="ignore"),
            ):
                self._add_children(ast.parse("\n".join(lines)), "", 0)

    def at(self, line: int) -> Statement:
        """Return the statement to which a line belongs."""
        return self._by_line.get(line) or Statement(line)

    @property
    def has_idle(self) -> bool:
        """Whether any statement has no effect."""
        return any(statement.idle for statement in self._by_line.values())

    def only_writer(self, name: str) -> Statement | None:
        """Return the statement that sets a name, such as a constant, if there is just one."""
        names = {name, name.lstrip(".")}
        found = {
            statement.line: statement
            for statement in self._by_line.values()
            if names & statement.writes
        }
        return next(iter(found.values())) if len(found) == 1 else None

    def decided_by(self, test: Statement) -> set[str]:
        """Return the names that a statement sets, and that those do which it guards."""
        guarded = [other for other in self._by_line.values() if other.guard == test.line]
        return test.writes.union(*(other.writes for other in guarded))

    def _add_children(self, parent: ast.AST, function: str, guard: int) -> None:
        for node in ast.iter_child_nodes(parent):
            if isinstance(node, ast.FunctionDef):
                self._add_function(node)
            elif isinstance(node, ast.stmt | ast.match_case):
                statement = self._add(node, function, guard)
                is_branch = isinstance(node, ast.If | ast.While | ast.match_case)
                statement.is_condition |= is_branch
                # Alone in a `try`, an expression tests whether something exists.
                is_probe = isinstance(parent, ast.Try) and parent.body == [node]
                if isinstance(node, ast.Expr) and function and not is_probe:
                    self._note_idle(statement, node.value)
                self._add_children(node, function, statement.line if is_branch else guard)
            elif isinstance(node, ast.ExceptHandler):
                self._add_children(node, function, guard)

    def _add_function(self, function: ast.FunctionDef) -> None:
        """Add the statements of a function, and note what kind of helper it is."""
        self._add_children(function, function.name, 0)
        has_docstring = ast.get_docstring(function) is not None
        body = function.body[1:] if has_docstring and len(function.body) > 1 else function.body
        nested: list[ast.stmt] = []
        for statement in body:
            nested += [node for node in ast.walk(statement) if isinstance(node, ast.stmt)]
        for statement in nested:
            self.at(self._offset + statement.lineno).function_size = len(nested)
        calls = re.findall(rf"(?<!def )\b{function.name}\(", self._text)
        if len(calls) > 1:
            for statement in body:
                self.at(self._offset + statement.lineno).only_stores = _stores(statement, function)
        first, *rest = body
        if not rest and isinstance(first, ast.Expr | ast.Return) and not _computes(first):
            self.at(self._offset + first.lineno).dispatches = True

    def _note_idle(self, statement: Statement, value: ast.expr) -> None:
        parts = value.elts if isinstance(value, ast.Tuple) else [value]  # as in `a, b == c, d`
        for index, part in enumerate(map(_first_operand, parts)):
            if isinstance(part, ast.Compare) and isinstance(part.ops[0], ast.Eq):
                statement.idle = Idle.COMPARES
                statement.meant = set(map(_target, (*parts[:index], part.left))) - {""}
                return
        match value:
            case ast.Attribute(owner, name) if name in _MUTATORS:
                statement.idle = Idle.NOT_CALLED
                statement.meant = {_target(owner)} - {""}
            case ast.Attribute(_, name) | ast.Name(name) if (
                name in _NODE_METHODS or f"def {name}(" in self._text
            ):
                statement.idle = Idle.NOT_CALLED
            case ast.Call(ast.Attribute(_, name) | ast.Name(name)) if name in _PURE_CALLS:
                statement.idle = Idle.UNUSED
                statement.meant = set(_reads(value))
            case ast.Attribute() | ast.Subscript() | ast.BinOp() | ast.Compare():
                statement.idle = Idle.UNUSED
                statement.meant = set(_reads(value))

    def _add(self, node: ast.stmt | ast.match_case, function: str, guard: int) -> Statement:
        parts = [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr)]
        first = (node.pattern if isinstance(node, ast.match_case) else node).lineno
        last = max((part.end_lineno or first for part in parts), default=first)
        line = self._offset + first
        statement = self._by_line.setdefault(line, Statement(line, guard=guard, only_prints=True))
        self._by_line.update(dict.fromkeys(range(line, self._offset + last + 1), statement))
        statement.only_prints &= _only_prints(node)
        statement.is_loop |= isinstance(node, ast.For)
        statement.is_case |= isinstance(node, ast.match_case)
        if isinstance(node, ast.Return):
            statement.writes |= {function, f".{function}"}
        if isinstance(node, ast.AugAssign):
            statement.reads.append(_target(node.target))
        for part in parts:
            statement.code += f" {ast.unparse(part)}"
            statement.reads += _reads(part)
            statement.uses += () if _only_passes_on(node) else _reads(part)
            statement.writes.update(_writes(part))
            for inner in ast.walk(part):
                if isinstance(inner, ast.Compare):
                    _note_comparison(statement, inner)
                elif isinstance(inner, ast.Call):
                    statement.dispatches |= isinstance(inner.func, ast.Subscript | ast.Call)
        return statement


def _only_passes_on(node: ast.AST) -> bool:
    """Return whether a statement is a call that stores nothing, or only sets variables."""
    match node:
        case ast.Expr(ast.Call()):
            return not any(_writes(node))
        case ast.Assign() | ast.AnnAssign():
            return not any(map(is_attribute, _writes(node)))
    return _only_prints(node)


def _only_prints(node: ast.AST) -> bool:
    match node:
        case ast.Call(ast.Name(name) | ast.Attribute(_, name)):
            return name in _OUTPUT_CALLS
        case ast.Expr(inner) | ast.BoolOp(values=[*_, inner]):
            return _only_prints(inner)
        case ast.If(_, body, orelse):
            return all(map(_only_prints, (*body, *orelse)))
    return False


def _note_comparison(statement: Statement, comparison: ast.Compare) -> None:
    statement.orders |= any(isinstance(op, _ORDERINGS) for op in comparison.ops)
    is_equality = any(isinstance(op, ast.Eq | ast.NotEq) for op in comparison.ops)
    statement.compares |= statement.orders or is_equality
    statement.calculates |= any(isinstance(node, ast.BinOp) for node in ast.walk(comparison))


def _first_operand(node: ast.expr) -> ast.expr:
    """Return `a == b` for `a == b or c` and `a == b if c else d`, since `==` binds tighter."""
    match node:
        case ast.IfExp(body=first):
            return _first_operand(first)
        case ast.BoolOp(values=[first, *_, last]) if not isinstance(last, ast.Call):
            return _first_operand(first)  # with a call at its end, it serves as an `if`
    return node


def _target(node: ast.AST) -> str:
    """Return the name of the variable that changes if `node` does."""
    match node:
        case ast.Name(name):
            return name
        case ast.Attribute(_, name):
            return f".{name}"
        case ast.Subscript(_, ast.Constant(str(key))) if is_field_name(key):
            return f".{key}"
        case ast.Subscript(container) | ast.Call(ast.Attribute(container)):
            return _target(container)
    return ""


def _reads(node: ast.AST) -> Iterator[str]:
    if isinstance(node, ast.Attribute) and _target(node.value).strip("._") == "node":
        return  # `node.value` is not the user's own attribute `value`
    if isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Load):
        yield from {_target(node)} - {"self"}
    elif isinstance(node, ast.Constant) and is_field_name(node.value):
        yield f".{node.value!s}"  # a key, which may be passed to `get` or to a helper
    elif isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store):
        yield from _reads(node.value)
        yield from () if isinstance(node.slice, ast.Constant) else _reads(node.slice)
        return
    for child in ast.iter_child_nodes(node):
        yield from _reads(child)


def _writes(node: ast.AST) -> Iterator[str]:
    is_mutation = isinstance(node, ast.Call) and getattr(node.func, "attr", "") in _MUTATORS
    if is_mutation or isinstance(getattr(node, "ctx", None), ast.Store | ast.Del):
        yield _target(node)
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.comprehension):
            yield from _writes(child)


def _stores(statement: ast.stmt, function: ast.FunctionDef) -> bool:
    """Return whether a statement stores an argument that says all about the change."""
    parameters = {node.arg for node in ast.walk(function.args) if isinstance(node, ast.arg)}
    match statement:
        case ast.Assign(value=ast.Name(name)):
            return name in parameters and len(function.body) <= _MAX_SETTER_SIZE
        case ast.Expr(ast.Call(ast.Attribute(_, "update"))):
            return not parameters.isdisjoint(_reads(statement))
    return False


def _computes(statement: ast.stmt) -> bool:
    """Return whether a statement is a call with an argument that it works out itself."""
    if not (isinstance(statement, ast.Expr) and isinstance(call := statement.value, ast.Call)):
        return False
    arguments = (*call.args, *(keyword.value for keyword in call.keywords))
    return any(isinstance(argument, ast.BinOp | ast.Call) for argument in arguments)
