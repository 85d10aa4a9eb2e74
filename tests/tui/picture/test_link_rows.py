"""The link changes that a scenario narrates have rows in its ladder."""

import re

import pytest

from tests.tui.command import call


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("scenario", "changes"),
    [
        ("S16", ["3 links are cut", "3 links are repaired"]),
        ("S16b", ["3 links are cut"]),
        ("S16c", ["network splits", "7 links are cut", "7 links are repaired"]),
    ],
)
def test_each_link_change_has_a_row(scenario: str, changes: list[str], monkeypatch) -> None:
    monkeypatch.setenv("COLUMNS", "120")
    ladder = call("play", scenario, "--ladder").stdout
    assert re.findall(r"network splits|\d+ links are \w+", ladder) == changes
