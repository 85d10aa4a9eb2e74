"""Whoever evaluates our annotations finds each name, although some are imported only for mypy."""

import ast
import importlib
import inspect
import re
from unittest import mock

import pytest

from tests.layers import PUBLIC_PACKAGES, TUI, tree

CALLED_BY_TEXTUAL = re.compile(r"_?(on|action|watch|validate|compute|key)_")
TAKES_A_CALLBACK = re.compile(
    r"call_(later|next|after_refresh|from_thread)|set_(timer|interval)|push_screen|watch"
)


def own_functions(kind):
    """Yield the public functions of a class, also inherited ones and those of properties."""
    for name, member in inspect.getmembers_static(kind):
        function = getattr(member, "fget", None) or getattr(member, "__func__", member)
        if inspect.isfunction(function) and (name[0] != "_" or name.endswith("__")):
            yield function


@pytest.mark.parametrize("package", sorted(PUBLIC_PACKAGES))
def test_signature_and_autospec_work_on_every_public_name(package):
    module = importlib.import_module(package)
    for export in (getattr(module, name) for name in module.__all__):
        if inspect.isclass(export):
            inspect.get_annotations(export)
            for function in own_functions(export):
                inspect.signature(function)
        elif inspect.isfunction(export):
            inspect.signature(export)
        else:
            continue
        mock.create_autospec(export)


def with_type_only_annotations(module):
    """Yield the functions of a module whose annotations raise NameError when they are evaluated."""
    guarded = (it for it in module.body if isinstance(it, ast.If))
    blocks = [it for it in guarded if ast.unparse(it.test) == "TYPE_CHECKING"]
    aliases = (it for block in blocks for it in ast.walk(block) if isinstance(it, ast.alias))
    type_only = {alias.asname or alias.name for alias in aliases}
    for function in ast.walk(module) if type_only else ():
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
            parts = [function.args, function.returns or ast.Pass()]
            names = (it for part in parts for it in ast.walk(part) if isinstance(it, ast.Name))
            if type_only & {name.id for name in names}:
                yield function.name


def unsafe_callbacks(source):
    module = tree(source)
    fragile = set(with_type_only_annotations(module))
    unsafe = {name for name in fragile if CALLED_BY_TEXTUAL.match(name)}
    for call in ast.walk(module) if fragile else ():
        method = getattr(call.func, "attr", "") if isinstance(call, ast.Call) else ""
        if TAKES_A_CALLBACK.fullmatch(method):
            unsafe |= fragile & set(re.findall(r"\w+", ast.unparse(call)))
    return unsafe


def test_textual_can_read_the_signature_of_each_callback():
    for file in TUI.rglob("*.py"):
        source = file.read_text(encoding="utf-8")
        assert "TYPE_CHECKING" not in source or not unsafe_callbacks(source), file


@pytest.mark.parametrize(
    "use", ["def on_key(self, key: Key): ...", "def f(key: Key): ...\napp.call_later(f, 1)"]
)
def test_an_unsafe_callback_is_found(use):
    assert unsafe_callbacks(f"if TYPE_CHECKING:\n    from keys import Key\n{use}")
