"""Finds code in a variant's file that never runs, and about which a verdict would say nothing."""

import ast
from collections.abc import Iterator
from dataclasses import fields
from difflib import get_close_matches
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.scenarios.variant_file import module_of, overridden, own_classes, source_files

MIN_SIMILARITY: Final = 0.85
"""How close a name must be to that of a built-in method to count as its misspelling."""


class Mistake(NamedTuple):
    """A message with its place in the file. Unless `is_certain`, the user may have meant it."""

    text: str
    is_certain: bool


def find_mistakes(variant: Variant) -> list[Mistake]:
    """Return the unused classes and methods of a loaded variant, or that it changes nothing."""
    trees = {file: ast.parse(Path(file).read_bytes()) for file in source_files(variant)}
    used_names = {name for tree in trees.values() for name in _names_read(tree)}
    mistakes = [
        *_unused_classes(variant, trees[variant.path]),
        *_unused_methods(variant, used_names),
    ]
    if not (mistakes or own_classes(variant)):
        text = f"{variant.name} overrides nothing, so the built-in rules are searched"
        return [Mistake(text, is_certain=False)]
    return mistakes


def _names_read(tree: ast.AST) -> Iterator[str]:
    """Yield the variables and attributes that code refers to, and its strings, for `getattr`."""
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(value=ast.Call(func=ast.Name(id="super"))):
                pass  # a misspelt method may repeat its name there
            case (
                ast.Name(id=name, ctx=ast.Load())
                | ast.Attribute(attr=name)
                | ast.Constant(value=str(name))
            ):
                yield name


def _unused_classes(variant: Variant, tree: ast.Module) -> Iterator[Mistake]:
    """Yield a mistake for each subclass of a role that neither `RULES` nor a function uses."""
    used = own_classes(variant)
    functions = [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)]
    used_by_functions = {name for function in functions for name in _names_read(function)}
    module = module_of(variant)
    for node in tree.body:
        if not isinstance(node, ast.ClassDef) or node.name in used_by_functions:
            continue
        defined = getattr(module, node.name, None)
        if not isinstance(defined, type) or defined in used:
            continue
        for field in fields(Rules):
            if issubclass(defined, getattr(RIGHT, field.name)):
                text = (
                    f"{variant.name}:{node.lineno}: RULES does not use {node.name}."
                    f" To search it, put {field.name}={node.name} into replace(RIGHT, ...)"
                )
                yield Mistake(text, is_certain=not used)


def _unused_methods(variant: Variant, used_names: set[str]) -> Iterator[Mistake]:
    """Yield a mistake for each method that overrides nothing, and is not in `used_names`."""
    for field in fields(Rules):
        given = getattr(variant, field.name)
        base = getattr(RIGHT, field.name)
        inherited = sorted(set(dir(base)) - set(overridden(given, base)))
        for name in sorted(set(dir(given)) - set(dir(base)) - used_names):
            place = _place_of(getattr(given, name, None))
            if not place or name.startswith("__"):
                continue
            text = f"{place}: {name} overrides nothing of RIGHT.{field.name}, and nothing calls it"
            meant = get_close_matches(name.lower(), inherited, n=1, cutoff=MIN_SIMILARITY)
            if meant:
                text += f". Did you mean {meant[0]}?"
            yield Mistake(text, is_certain=bool(meant))


def _place_of(member: object) -> str:
    """Return the file and line of a method or property, or "" for any other attribute."""
    function = member.fget if isinstance(member, property) else member
    code = getattr(function, "__code__", None)
    return f"{Path(code.co_filename).name}:{code.co_firstlineno}" if code else ""
