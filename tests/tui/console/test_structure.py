"""The rules that keep the console's modules apart."""

from __future__ import annotations

import re

from tests.layers import TUI


def test_the_console_reaches_neither_into_a_timeline_nor_into_the_app_by_name() -> None:
    forbidden = re.compile(r"(?:timeline|home)\.(?:cursor|index)\b|getattr\([\w.]*app\b")
    for path in (TUI / "console").rglob("*.py"):
        assert forbidden.findall(path.read_text(encoding="utf-8")) == [], path.name
