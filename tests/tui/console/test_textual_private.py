"""Textual's private parts are used in one package, and are still what that package expects."""

import ast
import hashlib
import importlib
import inspect
import pkgutil
import re
from collections import defaultdict
from functools import cache
from pathlib import Path

import pytest
import textual
from textual.screen import Screen
from textual.widget import Widget

import paxos_tui.console

TUI = Path(paxos_tui.__file__).parent
PACKAGE = TUI / "console" / "textual_private"

FINGERPRINTS = {
    ("textual._compositor", "Compositor"): "6fab6bb93d81",
    ("textual._compositor", "_render_chops"): "c4b543335d4e",
    ("textual._parser", "_timeout_time"): "28f293634e6b",
    ("textual._xterm_parser", "XTermParser"): "c5fab2a793ab",
    ("textual.app", "_batch_count"): "2154c95f5121",
    ("textual.app", "_handle_exception"): "8fc90e9b3e96",
    ("textual.app", "_registry"): "416bf4beab6d",
    ("textual.app", "_start_widget"): "79e09cf4c87c",
    ("textual.css.match", "_check_selectors"): "604568e31954",
    ("textual.css.stylesheet", "_process_component_classes"): "515d4fdfae64",
    ("textual.dom", "_selector_names"): "ff220c42ee0b",
    ("textual.driver", "_debug"): "12426308e9e0",
    ("textual.driver", "_loop"): "729b79cc9fb9",
    ("textual.driver", "_size"): "96cff5ad7e9d",
    ("textual.drivers.linux_driver", "_file"): "27ab012ce2dd",
    ("textual.drivers.linux_driver", "_get_terminal_size"): "d5b49b9f880b",
    ("textual.drivers.linux_driver", "_must_signal_resume"): "b420979919b5",
    ("textual.drivers.linux_driver", "_run_input_thread"): "01d495afb6d6",
    ("textual.drivers.linux_driver", "_sigcont_application"): "e5e28497ac10",
    ("textual.drivers.linux_driver", "_sigtstp_application"): "99c3cdaef4ac",
    ("textual.drivers.web_driver", "_key_thread"): "8b8e1955cccc",
    ("textual.drivers.web_driver", "_on_meta"): "255b9cfb534d",
    ("textual.message_pump", "_message_queue"): "54d81086f0cb",
    ("textual.message_pump", "_next_callbacks"): "606f5160b67f",
    ("textual.message_pump", "_pending_message"): "e3295aeb2b76",
    ("textual.screen", "UPDATE_PERIOD"): "dce1539e7505",
    ("textual.screen", "_callbacks"): "178359ce3e22",
    ("textual.screen", "_compositor"): "8148d8369d49",
    ("textual.screen", "_dirty_widgets"): "7b1717e1d2a2",
    ("textual.screen", "_layout_required"): "e6157266e327",
    ("textual.screen", "_on_timer_update"): "2482d734d146",
    ("textual.screen", "_screen_resized"): "bcb180132c79",
    ("textual.screen", "_scroll_required"): "61a7f2fd02a3",
    ("textual.strip", "divide"): "216d79cbb12b",
    ("textual.timer", "_skip"): "d6fb59e61f5d",
    ("textual.widget", "_scroll_update"): "d3ef861e191b",
    ("textual.widget", "_set_dirty"): "894875bbbbee",
    ("textual.widget", "_vertical_scrollbar"): "d73cb9077365",
    ("textual.widgets._input", "_position_to_cell"): "b6d0d949ccfc",
    ("textual.widgets._input", "_value"): "6892efb76e56",
}

NAMED_TUPLE_METHODS = {"_asdict", "_fields", "_make", "_replace"}


def fingerprint(source: str, name: str) -> str:
    """Hash the definition of `name` and the lines that mention it: text, so any Python agrees."""
    definition = rf"^( *)(?:async def|def|class) {name}\b.*\n(?:(?:\1[ )].*)?\n)*"
    found = [match[0] for match in re.finditer(definition, source, re.MULTILINE)]
    word = re.compile(rf"\b{name}\b")
    found += filter(word.search, source.splitlines())
    assert found, f"{name} is gone"
    return hashlib.sha256("\n".join(found).encode()).hexdigest()[:12]


def is_private(name: str) -> bool:
    return name.startswith("_") and not name.endswith("__")


def is_textual(module: str) -> bool:
    return module.partition(".")[0] == "textual"


@cache
def all_private_names() -> set[str]:
    """Return the private names that occur anywhere in Textual."""
    sources = (p.read_text(encoding="utf-8") for p in Path(textual.__file__).parent.rglob("*.py"))
    return {name for source in sources for name in re.findall(r"[. ](_\w+)", source)}


@cache
def private_members(base: type) -> set[str]:
    """Return the private methods and attributes that a class of Textual defines."""
    codes = [member.__code__ for member in vars(base).values() if inspect.isfunction(member)]
    return {*filter(is_private, [*vars(base), *(name for code in codes for name in code.co_names)])}


@cache
def inherited_private_members() -> dict[tuple[Path, str], set[str]]:
    """Return what each class of the console shares with Textual's; a mixin does by its users."""
    inherited = defaultdict(set)
    for found in pkgutil.walk_packages(paxos_tui.console.__path__, "paxos_tui.console."):
        for _, user in inspect.getmembers(importlib.import_module(found.name), inspect.isclass):
            bases = [base for base in user.__mro__ if is_textual(base.__module__)]
            for own in user.__mro__:
                if own.__module__.startswith("paxos_tui."):
                    key = Path(inspect.getfile(own)), own.__name__
                    inherited[key].update(*map(private_members, bases))
    return inherited


def patched_names(source: str) -> set[str]:
    """Return the attributes of Textual's modules and classes that `source` replaces."""
    nodes = list(ast.walk(ast.parse(source)))
    imported = {"textual"}
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and is_textual(node.module or ""):
            imported |= {alias.asname or alias.name for alias in node.names}
    return {
        node.attr
        for node in nodes
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
        if ast.unparse(node).split(".")[0] in imported
    }


def private_uses(source: str, inherited) -> set[str]:
    """Return the private names that `source` uses; `inherited(name)` are those of a class."""
    used = patched_names(source)
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Import(names=names):
                used |= {a.name for a in names if is_textual(a.name) and "._" in a.name}
            case ast.ImportFrom(module=str(module), names=names) if is_textual(module):
                used |= {a.name for a in names if "._" in f"{module}.{a.name}"}
            case ast.Attribute(value=ast.Name(id="self" | "cls" | "os")):
                pass  # not Textual's, or found with its class below
            case (
                ast.Attribute(attr=name)
                | ast.Call(
                    func=ast.Name(id="getattr" | "setattr" | "hasattr"),
                    args=[_, ast.Constant(value=name), *_],
                )
            ) if is_private(name):
                used |= ({name} & all_private_names()) - NAMED_TUPLE_METHODS
            case ast.ClassDef(name=name) if members := inherited(name):
                parts = [*ast.walk(node)]
                fields = ("attr", "name", "id")
                used |= members & {getattr(part, f, None) for part in parts for f in fields}
    return used


def private_uses_in(path: Path) -> set[str]:
    inherited = inherited_private_members()
    return private_uses(path.read_text(encoding="utf-8"), lambda name: inherited.get((path, name)))


def test_no_private_part_of_textual_has_changed():
    changed = {}
    for (module, name), expected in FINGERPRINTS.items():
        source = Path(importlib.import_module(module).__file__).read_text(encoding="utf-8")
        if (found := fingerprint(source, name)) != expected:
            changed[module, name] = found
    assert changed == {}, f"compare these with their uses in {PACKAGE}"


def test_every_private_part_in_use_has_a_fingerprint():
    used = set().union(*map(private_uses_in, PACKAGE.glob("*.py")))
    assert used == {name for _, name in FINGERPRINTS}


@pytest.mark.slow
def test_no_other_module_uses_a_private_part_of_textual():
    uses = {path: private_uses_in(path) for path in TUI.rglob("*.py") if path.parent != PACKAGE}
    assert {path: names for path, names in uses.items() if names} == {}


@pytest.mark.parametrize(
    ("source", "name"),
    [
        ("from textual._compositor import Compositor", "Compositor"),
        ("from textual import _wait", "_wait"),
        ("import textual._wait", "textual._wait"),
        ("from textual.strip import Strip\nStrip.divide = mine", "divide"),
        ("screen._dirty_widgets.clear()", "_dirty_widgets"),
        ("getattr(screen, '_compositor')", "_compositor"),
        ("class Mine(Screen):\n def _screen_resized(self): self._own = 1", "_screen_resized"),
        ("class Mine(Screen):\n def __init__(self): self._size = 1", "_size"),
    ],
)
def test_each_kind_of_use_is_found(source, name):
    members = private_members(Screen) | private_members(Widget)
    assert private_uses(source, lambda _: members) == {name}


def test_a_fingerprint_covers_the_definition_and_its_uses_and_nothing_else():
    source = "class A:\n  def _f(\n    x\n  ):\n\n    one\n  def g():\n    two\n    _f(three)\n"
    before = fingerprint(source, "_f")
    changes = {w: fingerprint(source.replace(w, "new"), "_f") for w in ("one", "two", "three")}
    assert [word for word, after in changes.items() if after != before] == ["one", "three"]
