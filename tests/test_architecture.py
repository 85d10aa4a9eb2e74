"""The file paths and import tables in the pages for contributors match the code."""

from __future__ import annotations

import re

import pytest

from tests.layers import ENGINE, FOLDER_ORDER, MAY_IMPORT, ROOT

PAGE = (ROOT / "docs" / "architecture.md").read_text(encoding="utf-8")


def test_the_documented_import_table_is_the_enforced_one() -> None:
    section = PAGE.split("\n## Who may import whom\n")[1].split("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \|[^|]*\|([^|]*)\|$", section, re.MULTILINE)
    assert {part: set(re.findall(r"\w+", others)) for part, others in rows} == MAY_IMPORT


@pytest.mark.parametrize("package", FOLDER_ORDER)
def test_the_documented_order_of_folders_is_the_enforced_one(package: str) -> None:
    folders = re.findall(rf"^\| `{package}/(\w*)/?` \|", PAGE, re.MULTILINE)
    assert tuple(folders) == FOLDER_ORDER[package]


@pytest.mark.parametrize("page", ["docs/architecture.md", "CONTRIBUTING.md"])
def test_every_documented_file_exists(page: str) -> None:
    text = (ROOT / page).read_text(encoding="utf-8")
    named = set(re.findall(r"`([\w/*-]+(?:\.py|\.md|/))`", text))
    assert len(named) > 50
    assert [path for path in named if not [*ROOT.glob(path), *ENGINE.glob(path)]] == []
