"""The rules that keep the console's modules apart."""

import ast
import re
from collections.abc import Iterator

import pytest

from tests.layers import TUI


def test_the_console_reaches_neither_into_a_timeline_nor_into_the_app_by_name() -> None:
    forbidden = re.compile(r"(?:timeline|home)\.(?:cursor|index)\b|getattr\([\w.]*app\b")
    for path in (TUI / "console").rglob("*.py"):
        assert forbidden.findall(path.read_text(encoding="utf-8")) == [], path.name


CSS_READERS = {"has_class", "classes", "toggle_class"}
CUTTING = {"startswith", "endswith", "partition", "rpartition", "split", "rsplit", "removeprefix"}
ACTION_NAMES = re.compile(r"name|.*\b(action|each|event)\.name")


def decisions_by_looks(source: str, *, handles_actions: bool = True) -> Iterator[str]:
    """Yield the code that reads a CSS class, looks into an action's name, or tests a timeline."""
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Attribute(attr=attr) if attr in CSS_READERS:
                yield ast.unparse(node)
            case (
                ast.Call(func=ast.Name(id="isinstance"), args=[_, kind]) | ast.MatchClass(cls=kind)
            ):
                if "Timeline" in ast.unparse(kind):
                    yield ast.unparse(node)
            case ast.Attribute(value=text, attr=attr) if attr in CUTTING and handles_actions:
                if ACTION_NAMES.fullmatch(ast.unparse(text)):
                    yield ast.unparse(node)
            case (
                ast.Subscript(value=text)
                | ast.Compare(left=ast.Constant(), ops=[ast.In() | ast.NotIn()], comparators=[text])
            ) if handles_actions and ACTION_NAMES.fullmatch(ast.unparse(text)):
                yield ast.unparse(node)


@pytest.mark.slow
def test_nothing_is_decided_from_a_css_class_an_action_s_spelling_or_a_timeline_s_class() -> None:
    found = []
    for path in [*(TUI / "console").rglob("*.py"), *(TUI / "web").rglob("*.py")]:
        source = path.read_text(encoding="utf-8")
        handles_actions = bool(re.search(r"\b(Action|ACTIONS|Do|action_do|Handler)\b", source))
        found += [
            (path.name, code)
            for code in decisions_by_looks(source, handles_actions=handles_actions)
        ]
    assert sorted(found) == [
        ("actions.py", "name.split"),  # `resolve`, which finds the handler
        ("stylesheet.py", "node.classes"),  # it applies the styles
    ]


@pytest.mark.parametrize(
    "code",
    [
        "screen.has_class('-low')",
        "'-low' in screen.classes",
        "name.startswith('lab.')",
        "entry.action.name.partition('.')",
        "'gaps' not in name",
        "action.name[:4]",
        "isinstance(home, LiveTimeline | None)",
        "match home:\n case LiveTimeline(): pass",
    ],
)
def test_each_kind_of_such_a_decision_is_found(code: str) -> None:
    assert list(decisions_by_looks(code))


def test_only_the_view_spec_asks_for_the_textbook_case() -> None:
    paths = (TUI / "console").rglob("*.py")
    asking = [path.name for path in paths if "is_single" in path.read_text(encoding="utf-8")]
    assert asking == ["view_spec.py"]
