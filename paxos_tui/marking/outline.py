"""What a Python file defines and imports, found without running it."""

import ast
import os
import re
import sys
import warnings
from collections.abc import Iterator
from typing import Final, NamedTuple

CLASSES: Final = frozenset({"Acceptor", "Proposer", "Leader"})

_FILE_SUFFIX: Final = re.compile(r"\.\w{1,8}\Z")
_ASSIGNS_METHOD: Final = re.compile(r"\.on_\w+ *=|\bsetattr\(")
_IMPORT_LINE: Final = re.compile(r"(?m)^[ \t]*(?:lazy[ \t]+)?(?:from|import)[ \t]+\.*(\w+)")


def are_both(classes: frozenset[str]) -> bool:
    """Return whether some of `CLASSES` make a solution: an Acceptor, and a Proposer or Leader."""
    return "Acceptor" in classes and len(classes) > 1


class Outline(NamedTuple):
    """The facts about a file that tell a solution from a helper.

    Args:
        defines: those of `CLASSES` that it defines.
        borrows: those of `CLASSES` that it imports.
        imports: every name in its imports, except in those of the standard library.
        file_names: its strings that look like the name of a file.
    """

    defines: frozenset[str] = frozenset()
    borrows: frozenset[str] = frozenset()
    imports: frozenset[str] = frozenset()
    file_names: frozenset[str] = frozenset()

    @property
    def has_both(self) -> bool:
        """Whether it defines or imports both classes."""
        return are_both(self.defines | self.borrows)

    @property
    def is_solution(self) -> bool:
        """Whether it has both classes, and does not merely import them."""
        return bool(self.defines) and self.has_both

    @property
    def imports_both(self) -> bool:
        """Whether it imports both classes, and defines neither."""
        return self.has_both and not self.defines

    @property
    def is_half(self) -> bool:
        """Whether it defines one class, and lacks the other."""
        return bool(self.defines) and not self.has_both


def parse(source: str) -> ast.Module | None:
    """Return the syntax tree of some code, or None if it is not Python."""
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(source)
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return None


def outline_of(source: str) -> Outline:
    """Return the outline of some code. For code with a syntax error, it is a guess."""
    tree = parse(source)
    if tree is None:
        return _guess_outline(source)
    defined: set[str] = set()
    imported_as: set[str] = set()
    imports: set[str] = set()
    file_names: set[str] = set()
    for node in ast.walk(tree):
        match node:
            case (
                ast.ClassDef(name=name)
                | ast.FunctionDef(name="on_request" as name)
                | ast.Name(id=name, ctx=ast.Store())
            ):
                defined.add(name)
            case ast.Import() | ast.ImportFrom():
                for name, path in _imported(node):
                    imported_as.add(name)
                    imports.update(path)
            case ast.Constant(value=str(text)) if _FILE_SUFFIX.search(text):
                file_names.add(os.path.basename(text))
    if "on_request" not in defined:  # a helper of the first exercise may be called Leader too
        defined.discard("Leader")
    return Outline(
        defines=CLASSES & defined,
        borrows=CLASSES if "*" in imported_as else CLASSES & imported_as,
        imports=frozenset(imports),
        file_names=frozenset(file_names),
    )


def is_skeleton(source: str) -> bool:
    """Return whether both classes are still empty, as in our skeleton or in a teacher's own."""
    tree = parse(source)
    statements = tree.body if tree else []
    classes = {node.name: node for node in statements if isinstance(node, ast.ClassDef)}
    names = CLASSES.intersection(classes)
    if _ASSIGNS_METHOD.search(source):  # as a notebook may, in a later cell
        return False
    return are_both(names) and all(_is_placeholder(classes[name]) for name in names)


def _is_placeholder(statement: ast.stmt) -> bool:
    match statement:
        case ast.ClassDef(bases=[], decorator_list=[]) | ast.FunctionDef(decorator_list=[]):
            return all(map(_is_placeholder, statement.body))
        case ast.Pass() | ast.Raise() | ast.Expr(value=ast.Constant()):
            return True
        case ast.Assign(value=ast.Name(id="node")):
            return True
    return False


def _guess_outline(source: str) -> Outline:
    classes = set(re.findall(r"class\s+(\w+)", source))
    modules = frozenset(_IMPORT_LINE.findall(source))
    return Outline(defines=CLASSES & classes, imports=modules - sys.stdlib_module_names)


def _imported(node: ast.Import | ast.ImportFrom) -> Iterator[tuple[str, list[str]]]:
    """Yield each name that an import binds, with its path, unless that is a standard module."""
    module = ""
    is_relative = False
    if isinstance(node, ast.ImportFrom):
        module = node.module or ""
        is_relative = node.level > 0
    for alias in node.names:
        path = [part for part in f"{module}.{alias.name}".split(".") if part]
        if is_relative or path[0] not in sys.stdlib_module_names:
            yield alias.asname or alias.name, path
