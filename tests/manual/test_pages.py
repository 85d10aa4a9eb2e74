"""The manual's links lead somewhere, and its generated parts are current."""

import re
from pathlib import Path

import pytest

from docs.tools.reference import BLOCK, DOCS, pages, regenerate

ROOT = DOCS.parent


def name_of(page: Path) -> str:
    return str(page.relative_to(ROOT))


def prose_of(page: Path) -> str:
    return re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)


@pytest.mark.parametrize("page", [*sorted(ROOT.glob("*.md")), *pages()], ids=name_of)
def test_every_link_leads_to_a_file_and_a_heading(page: Path) -> None:
    for name, heading in re.findall(r"\]\((?!https?:)([^)#]*)#?([^)]*)\)", prose_of(page)):
        target = page.parent / name if name else page
        assert target.is_file(), name
        if heading:
            titles = re.findall(r"^#+ (.*)$", prose_of(target), re.MULTILINE)
            anchors = {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}
            assert heading in anchors, f"{name}#{heading}"


@pytest.mark.parametrize("page", pages(), ids=name_of)
def test_generated_text_is_current(page: Path) -> None:
    text = page.read_text(encoding="utf-8")
    assert len(BLOCK.findall(text)) == text.count("<!-- generated") == text.count("<!-- end of")
    assert text == regenerate(text), "run make reference"


@pytest.mark.parametrize("page", pages(), ids=name_of)
def test_a_file_that_the_wheel_lacks_is_said_to_be_in_the_repository(page: Path) -> None:
    for paragraph in prose_of(page).split("\n\n"):
        if re.search(r"examples/|CHANGELOG\.md|CONTRIBUTING\.md", paragraph):
            assert "repository" in paragraph
