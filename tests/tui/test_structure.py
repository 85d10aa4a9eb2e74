"""The rules that keep the console's modules apart."""

from __future__ import annotations

import ast
import re
from graphlib import TopologicalSorter

from tests.layers import ROOT, TUI, tree


def test_no_modules_import_each_other_in_a_circle_even_for_types() -> None:
    graph: dict[str, set[str]] = {}
    for path in TUI.rglob("*.py"):
        used = graph[".".join(path.relative_to(ROOT).with_suffix("").parts)] = set()
        for node in ast.walk(tree(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import):
                used |= {alias.name for alias in node.names}
            elif isinstance(node, ast.ImportFrom):
                used |= {f"{node.module}", *(f"{node.module}.{a.name}" for a in node.names)}
    assert "paxos_tui.console.viewer" in graph["paxos_tui.console.app"]
    TopologicalSorter(graph).prepare()  # raises CycleError, which names the modules


def test_the_console_reaches_neither_into_a_timeline_nor_into_the_app_by_name() -> None:
    forbidden = re.compile(r"(?:timeline|home)\.(?:cursor|index)\b|getattr\([\w.]*app\b")
    for path in (TUI / "console").rglob("*.py"):
        assert forbidden.findall(path.read_text(encoding="utf-8")) == [], path.name
