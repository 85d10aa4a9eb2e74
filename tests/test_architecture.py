"""The file paths and the import table in `docs/architecture.md` match the code."""

from __future__ import annotations

import re

from tests.test_imports import ENGINE, MAY_IMPORT, ROOT

PAGE = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")


def test_the_documented_import_table_is_the_enforced_one() -> None:
    section = PAGE.split("\n## Who may import whom\n")[1].split("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \|[^|]*\|([^|]*)\|$", section, re.MULTILINE)
    assert {part: set(re.findall(r"\w+", others)) for part, others in rows} == MAY_IMPORT


def test_every_documented_file_exists() -> None:
    named = set(re.findall(r"`([\w/*-]+(?:\.py|\.md|/))`", PAGE))
    assert len(named) > 50
    assert [path for path in named if not [*ROOT.glob(path), *ENGINE.glob(path)]] == []
