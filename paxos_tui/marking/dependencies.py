"""Which top-level names the classes of a solution depend on, found without running the code."""

import ast
import symtable
import warnings
from collections.abc import Sequence
from typing import Final

from paxos_tui.marking.outline import CLASSES, are_both

_DEFERRED: Final = (
    symtable.SymbolTableType.ANNOTATION,
    symtable.SymbolTableType.TYPE_ALIAS,
    symtable.SymbolTableType.TYPE_VARIABLE,
)
"""The scopes of types, which Python evaluates only if it is asked for them."""


def definitions_in(statements: Sequence[ast.stmt]) -> dict[str, ast.stmt]:
    """Return the last statement that defines each name."""
    definitions: dict[str, ast.stmt] = {}
    for statement in statements:
        definitions |= dict.fromkeys(_defined_names(statement), statement)
    return definitions


def missing_names(statements: Sequence[ast.stmt]) -> set[str]:
    """Return the names that the solution needs, and that none of these statements defines."""
    definitions = definitions_in(statements)
    is_whole = are_both(CLASSES.intersection(definitions))
    needed = sorted(CLASSES.intersection(definitions) if is_whole else CLASSES)
    attributes: set[str] = set()
    for name in needed:
        if statement := definitions.get(name):
            attributes |= {node.attr for node in ast.walk(statement) if type(node) is ast.Attribute}
            needed += sorted(_used_names(_scope_of(statement), attributes).difference(needed))
    return set(needed).difference(definitions)


def _scope_of(statement: ast.stmt) -> symtable.SymbolTable:
    try:
        with warnings.catch_warnings(action="ignore"):
            return symtable.symtable(ast.unparse(statement), "cell", "exec")
    except SyntaxError, ValueError, RecursionError:  # such as `await` outside a function
        return symtable.symtable("", "cell", "exec")


def _defined_names(statement: ast.stmt) -> list[str]:
    if isinstance(statement, ast.ClassDef | ast.FunctionDef):
        return [statement.name]
    symbols = _scope_of(statement).get_symbols()
    return [symbol.get_name() for symbol in symbols if symbol.is_assigned() or symbol.is_imported()]


def _used_names(scope: symtable.SymbolTable, attributes: set[str]) -> set[str]:
    """Return the globals that a scope reads. Methods count if we or the solution call them."""
    symbols = scope.get_symbols()
    names = {
        symbol.get_name() for symbol in symbols if symbol.is_global() and symbol.is_referenced()
    }
    for inner in scope.get_children():
        if inner.get_type() in _DEFERRED:
            continue
        is_called = inner.get_name().startswith(("on_", "__")) or inner.get_name() in attributes
        if is_called or not isinstance(scope, symtable.Class):
            names |= _used_names(inner, attributes)
    return names
