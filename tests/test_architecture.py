"""The file paths and the import table in `docs/architecture.md` match the code."""

from __future__ import annotations

import re

from tests.test_imports import ENGINE, MAY_IMPORT, ROOT

PAGE = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")


def test_its_table_of_imports_is_the_one_that_is_checked() -> None:
    section = PAGE.split("\n## Who may import whom\n")[1].split("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \|[^|]*\|([^|]*)\|$", section, re.MULTILINE)
    assert {part: set(re.findall(r"\w+", others)) for part, others in rows} == MAY_IMPORT


def test_every_file_that_it_names_is_there() -> None:
    named = set(re.findall(r"`([\w/*-]+(?:\.py|\.md|/))`", PAGE))
    assert len(named) > 50
    assert [path for path in named if not [*ROOT.glob(path), *ENGINE.glob(path)]] == []
