"""The source says things in the usual way, where a shorter trick would make a stranger stumble."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

import pytest

from tests.layers import ROOT

CONDITION_NAME = re.compile(r"_?(is|has|was|are|can|needs|shows)_\w+|bool|any|all|isinstance")
FOLDERS = ["paxos_engine", "paxos_tui", "benchmarks", "docs", "examples", "scripts", "tests"]
SEQUENCES = (ast.JoinedStr, ast.List, ast.Tuple, ast.ListComp)
IRRELEVANT = {ast.Load, ast.Store, ast.Name, ast.Attribute, ast.Constant, ast.Call, ast.alias}


def name_of(node: ast.AST | None) -> str:
    """Return the last name in `a`, `a.b` or `a.b()`; empty for any other expression."""
    match node:
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name
        case ast.Call(func=function):
            return name_of(function)
    return ""


def annotations(nodes: list[ast.AST]) -> set[tuple[str, bool]]:
    """Return each annotated name, with whether it is a `bool` or returns one."""
    found = set()
    for node in nodes:
        match node:
            case ast.AnnAssign(target=target, annotation=hint):
                found.add((name_of(target), name_of(hint) == "bool"))
            case ast.arg(arg=name, annotation=hint) | ast.FunctionDef(name=name, returns=hint):
                found.add((name, name_of(hint) == "bool"))
    return found


def only_booleans(annotated: set[tuple[str, bool]]) -> set[str]:
    return {name for name, is_bool in annotated if is_bool and (name, False) not in annotated}


def is_condition(node: ast.expr, booleans: set[str]) -> bool:
    match node:
        case ast.Compare() | ast.UnaryOp(op=ast.Not()):
            return True
        case ast.BoolOp(values=values):
            return is_condition(values[-1], booleans)
    return name_of(node) in booleans or bool(CONDITION_NAME.fullmatch(name_of(node)))


def is_sequence(node: ast.expr) -> bool:
    is_text = isinstance(node, ast.Constant) and isinstance(node.value, str | bytes)
    return is_text or isinstance(node, SEQUENCES)


def is_idle_builtin(value: ast.expr | None, hint: ast.expr | None = None) -> bool:
    """Return whether `value` is a builtin that stands in for a callback that does nothing."""
    if isinstance(value, ast.BoolOp):
        value = value.values[-1]
    if not isinstance(value, ast.Name):
        return False
    takes_nothing = hint is not None and ast.unparse(hint).startswith("Callable[[],")
    is_type = value.id in ("str", "int", "float", "tuple")  # ruff itself asks for list and dict
    return value.id in ("bool", "len", "id") or (takes_nothing and is_type)


def idle_callbacks(node: ast.AST) -> Iterator[ast.expr | None]:
    match node:
        case ast.Assign(value=value) if is_idle_builtin(value):
            yield value
        case ast.AnnAssign(value=value, annotation=hint) if is_idle_builtin(value, hint):
            yield value
        case ast.keyword(arg=name, value=value) if is_idle_builtin(value):
            if name not in ("key", "type", "default_factory", name_of(value)):
                yield value
        case ast.arguments():
            positional = reversed(node.posonlyargs + node.args)
            pairs = list(zip(positional, reversed(node.defaults), strict=False))
            pairs += zip(node.kwonlyargs, node.kw_defaults, strict=True)
            yield from (value for arg, value in pairs if is_idle_builtin(value, arg.annotation))


def splat_advice(node: ast.AST) -> str:
    """Return advice if `node` has a needless splat, or else an empty string."""
    match node:
        case ast.List(elts=[ast.Starred()], ctx=ast.Load()):
            return "write list(x) for [*x]"
        case ast.Tuple(elts=[ast.Starred()], ctx=ast.Load()):
            return "write tuple(x) for (*x,)"
        case ast.Set(elts=[ast.Starred()]):
            return "write set(x) for {*x}"
        case ast.Dict(keys=[None]):
            return "write dict(x) for {**x}"
        case ast.Starred(value=ast.Tuple() | ast.List(), ctx=ast.Load()):
            return "write the items without a splat"
        case ast.keyword(arg=None, value=ast.Dict(keys=keys)):
            if all(isinstance(key, ast.Constant) for key in keys):
                return "write the keywords without a splat"
        case ast.Dict(keys=keys, values=values):
            splats = (value for key, value in zip(keys, values, strict=True) if key is None)
            if any(isinstance(value, ast.Dict) for value in splats):
                return "write the items without a splat"
    return ""


def tricks(sources: dict[str, str]) -> list[str]:
    """Return one line for each trick in `sources`, which are texts by file name."""
    found = []
    products = []
    everywhere = set()
    for name, text in sources.items():  # one tree at a time, or the garbage collector takes long
        nodes = [node for node in ast.walk(ast.parse(text)) if type(node) not in IRRELEVANT]
        everywhere |= (own := annotations(nodes))
        for node in nodes:
            if isinstance(node, ast.BinOp):
                products.append((name, node, own))  # it may use a name from a later file
            elif advice := splat_advice(node):
                found.append(f"{name}:{node.lineno}: {advice}")
            for value in idle_callbacks(node):
                found.append(f"{name}:{value.lineno}: write a lambda or a function for a builtin")
    booleans = only_booleans(everywhere)
    for name, node, own in products:
        for one, other in ((node.left, node.right), (node.right, node.left)):
            is_repeated = isinstance(node.op, ast.Mult) and is_sequence(one)
            if is_repeated and is_condition(other, booleans | only_booleans(own)):
                found.append(f"{name}:{node.lineno}: write `x if condition else y` for a product")
    return found


def is_swap(assignment: ast.Assign) -> bool:
    (targets,) = assignment.targets
    return sorted(map(ast.unparse, targets.elts)) == sorted(map(ast.unparse, assignment.value.elts))


def squeezed_advice(node: ast.AST) -> str:
    """Return advice if `node` assigns several things at once, or leaves an item without a name."""
    match node:
        case ast.Assign(targets=[_, _, *_]):
            return "write one assignment in a statement"
        case ast.Assign(targets=[ast.Tuple() | ast.List()], value=ast.Tuple() | ast.List()):
            return "" if is_swap(node) else "write one assignment in a statement"
        case ast.Name(id="each", ctx=ast.Store()) | ast.arg(arg="each"):
            return "name the item, in place of `each`"
    return ""


def squeezed(name: str, text: str) -> list[str]:
    """Return one line for each squeezed statement in the file `name`."""
    found = []
    for node in ast.walk(ast.parse(text)):
        if advice := squeezed_advice(node):
            found.append(f"{name}:{node.lineno}: {advice}")
    return found


@pytest.mark.slow
@pytest.mark.parametrize("folder", FOLDERS)
def test_a_statement_assigns_one_thing_and_every_item_has_a_name(folder: str) -> None:
    paths = sorted((ROOT / folder).rglob("*.py"))
    assert paths
    found = []
    for path in paths:
        found += squeezed(str(path.relative_to(ROOT)), path.read_text("utf-8"))
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("code", "is_squeezed"),
    [
        ("a, b = x, y", True),
        ("a, self.b = self.b, 0", True),
        ("[a, b] = [x, y]", True),
        ("a = b = 0", True),
        ("for each in x: pass", True),
        ("y = [each.a for _, each in x]", True),
        ("y = lambda each: each.a", True),
        ("a, b = b, a", False),
        ("x[i], x[j] = x[j], x[i]", False),
        ("a, b = divmod(x, y)", False),
        ("pair = x, y", False),
    ],
)
def test_a_squeezed_statement_is_found(code: str, is_squeezed: bool) -> None:
    assert bool(squeezed("file", code)) is is_squeezed


@pytest.mark.slow
def test_the_source_has_none_of_the_tricks() -> None:
    paths = sorted(ROOT.glob("paxos_engine/**/*.py")) + sorted(ROOT.glob("paxos_tui/**/*.py"))
    assert len(paths) > 500
    found = tricks({str(path.relative_to(ROOT)): path.read_text("utf-8") for path in paths})
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    "code",
    [
        "x = [*y]",
        "x = {*y}",
        "x = (*y,)",
        "x = {**y}",
        "x = [*('a', 'b'), *y]",
        "x = {**{'a': 1}, **y}",
        "f(**{'a': 1})",
        "x = 's' * (n > 1)",
        "x = [y] * self.is_up",
        "def f(wide: bool): return wide * f'{y}'",
        "self.on_change = len",
        "f(on_change=bool)",
        "def f(a, is_active=bool): pass",
        "guide: Callable[[], str] = str",
    ],
)
def test_a_trick_is_found(code: str) -> None:
    assert len(tricks({"file": code})) == 1


@pytest.mark.parametrize(
    "code",
    [
        "x = [*y, z]",
        "[*x] = y",
        "x = ' ' * width",
        "x = max(y, key=len)",
        "f(id=id)",
        "f(**{name: 1})",
        "show: Callable[[int], str] = str",
    ],
)
def test_the_usual_way_is_left_alone(code: str) -> None:
    assert tricks({"file": code}) == []
