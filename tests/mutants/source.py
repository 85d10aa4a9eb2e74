"""Finds the mutants of a file, and puts one into the running program."""

import difflib
import gc
import importlib
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any

import libcst as cst
from libcst.metadata import MetadataWrapper, PositionProvider

from tests.mutants.operators import replacements


@dataclass(frozen=True)
class Function:
    """A function or method as it is written."""

    path: Path
    name: str  # with its class
    lines: range  # with its decorators
    tree: Any
    file: list[str]  # all lines of the file, which may be edited during a run

    @cached_property
    def source(self) -> str:
        """The text of the function, without the indentation of its class."""
        return _code_of(self.tree)

    def place(self, line: int | None = None) -> str:
        """Name the function, or one of its lines, in a way that outlasts edits elsewhere."""
        text = "" if line is None else self.file[line - 1].strip()
        return f"{self.path} {self.name} {text}"


@dataclass(frozen=True)
class Mutant:
    """A function in which one node of the syntax tree is replaced."""

    function: Function
    line: int
    original: Any
    replacement: Any

    @cached_property
    def source(self) -> str:
        """The text of the changed function."""
        return _code_of(self.function.tree.deep_replace(self.original, self.replacement))

    @cached_property
    def diff(self) -> str:
        """The changed lines, before and after."""
        before = self.function.source.splitlines()
        after = self.source.splitlines()
        changed = list(difflib.unified_diff(before, after, n=0))[2:]
        return "\n".join(f"  {line[0]} {line[1:].strip()}" for line in changed if line[0] != "@")

    @property
    def key(self) -> str:
        """Name the mutant in a way that outlasts edits of other functions."""
        return f"{self.function.place()}{self.line - self.function.lines.start}\n{self.diff}"

    def install(self, live: FunctionType) -> None:
        """Give `live` the code of this mutant, which reaches all who have imported it."""
        # The class supplies the cell for `super()`, which the new code must have if the old has.
        source = f"class _:\n{textwrap.indent(self.source, ' ')}"
        module = compile(source, live.__code__.co_filename, "exec")
        code = _inner_code(_inner_code(module, "_"), live.__code__.co_name)
        live.__code__ = code.replace(co_freevars=live.__code__.co_freevars)


@cache
def parse(path: Path) -> tuple[list[Function], Any]:
    """Return the functions and methods of a file, and the positions of its nodes."""
    text = path.read_text(encoding="utf-8")
    file = text.split("\n")
    wrapper = MetadataWrapper(cst.parse_module(text), unsafe_skip_copy=True)
    positions = wrapper.resolve(PositionProvider)

    def functions(body: Any, prefix: str) -> Iterator[Function]:
        for node in body:
            if isinstance(node, cst.ClassDef):
                yield from functions(node.body.body, f"{prefix}{node.name.value}.")
            elif isinstance(node, cst.FunctionDef):
                first = positions[(*node.decorators, node)[0]].start.line
                lines = range(first, positions[node].end.line + 1)
                yield Function(path, prefix + node.name.value, lines, node, file)

    return list(functions(wrapper.module.body, "")), positions


def mutants_of(path: Path) -> Iterator[Mutant]:
    """Yield the mutants of all function bodies in a file, from top to bottom."""
    functions, positions = parse(path)
    for function in functions:
        for node in _nodes(function.tree.body):
            for replacement in replacements(node):
                yield Mutant(function, positions[node].start.line, node, replacement)


def live_functions(paths: list[Path]) -> dict[tuple[Path, int], FunctionType]:
    """Import the files, and return their functions by first line, whatever has wrapped them."""
    files = {
        importlib.import_module(".".join(path.with_suffix("").parts)).__file__: path
        for path in paths
    }
    gc.unfreeze()
    functions = [candidate for candidate in gc.get_objects() if type(candidate) is FunctionType]
    gc.freeze()
    return {
        (files[function.__code__.co_filename], function.__code__.co_firstlineno): function
        for function in functions
        if function.__code__.co_filename in files and "<" not in function.__code__.co_qualname
    }


def _nodes(node: Any) -> Iterator[Any]:
    # A weaker assertion changes no result, and f-strings are wording.
    if not isinstance(node, cst.Annotation | cst.Assert | cst.FormattedString):
        yield node
        for child in node.children:
            yield from _nodes(child)


def _code_of(tree: Any) -> str:
    return str(cst.Module([]).code_for_node(tree))


def _inner_code(outer: CodeType, name: str) -> CodeType:
    return next(c for c in outer.co_consts if isinstance(c, CodeType) and c.co_name == name)
