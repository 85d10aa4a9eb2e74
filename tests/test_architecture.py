"""The files, names and `make` targets in the pages for contributors exist."""

import re
from pathlib import Path

import pytest

from docs.tools.generators.parts import CORE, PARTS
from tests.layers import ENGINE, MAY_IMPORT, ROOT, TUI

PAGES = ["docs/architecture.md", "docs/bench.md", "CONTRIBUTING.md"]


def read(name: str | Path) -> str:
    return (ROOT / name).read_text(encoding="utf-8")


def files(path: str) -> list[Path]:
    return [*ROOT.glob(path), *ENGINE.glob(path)]


@pytest.mark.parametrize("page", PAGES)
def test_every_documented_file_exists(page: str) -> None:
    named = set(re.findall(r"`([\w/*-]+(?:\.py|\.md|/))`", read(page)))
    assert named
    assert [path for path in named if not files(path)] == []


def test_a_name_is_defined_in_the_file_that_follows_it_in_brackets() -> None:
    pairs = re.findall(r"`(\w+)`\s+\(`([\w/]+\.py)`\)", "".join(map(read, PAGES)))
    assert len(pairs) > 20
    for name, path in pairs:
        definition = rf"^ *((class|def) {name}\b|(self\.)?{name} ?[:=])"
        assert any(re.search(definition, read(file), re.MULTILINE) for file in files(path)), name


def test_contributors_are_told_of_existing_make_targets() -> None:
    named = set(re.findall(r"(?:^|`)make (\w+)", "".join(map(read, PAGES)), re.MULTILINE))
    targets = set(re.findall(r"^(\w+):", read("Makefile"), re.MULTILINE))
    assert {"test", "reference", "picture"} <= named <= targets


def test_the_overview_has_each_package_in_one_part() -> None:
    packages = [file.parent for root in (ENGINE, TUI) for file in root.glob("*/__init__.py")]
    assert sorted(folder for part in PARTS for folder in part.folders) == sorted(packages)


def test_the_core_imports_no_other_part_than_the_trace() -> None:
    allowed = {name for part in CORE for folder in part.folders for name in MAY_IMPORT[folder.name]}
    parts = {part.name for part in PARTS for folder in part.folders if folder.name in allowed}
    assert parts == {"protocol", "cluster", "trace"}


def test_the_picture_of_the_layers_has_each_package_above_those_that_it_imports() -> None:
    [picture] = re.findall(r"\n-{10,}\n(.*?)```", read("docs/architecture.md"), re.DOTALL)
    packages = {file.parent.name for file in ENGINE.glob("*/__init__.py")}
    below: set[str] = set()
    for row in reversed(picture.splitlines()):
        for package in row.split():
            assert MAY_IMPORT[package] & packages <= below, package
        below.update(row.split())
    assert below == packages
