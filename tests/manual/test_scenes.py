"""Each recipe under "Stage a scene" is played as it is written, in a new console at 80x24."""

import re

import pytest

from docs.tools.reference import DOCS
from paxos_engine import ClusterConfig
from tests.tui.driving import open_console
from tests.tui.slow_driving import is_flying
from tests.tui.textual_time import use_virtual_time

PAGE = (DOCS / "guide/teach.md").read_text(encoding="utf-8")
SECTION = PAGE.split("\n## Stage a scene\n")[1].split("\n## ")[0]
RECIPES = dict(re.findall(r"^- \*\*(.+?)\.\*\* (.+?)(?=^- |\Z)", SECTION, re.MULTILINE | re.DOTALL))

STEP = re.compile(r"(type |go up to )?`([^`]+)`( four times| travels)?")
NAMED_KEYS = ("Enter", "Space", "Up", "Down", "Home", "End")


def test_the_page_has_the_textbook_scenes():
    assert RECIPES.keys() >= {"Lost votes", "A duel", "A replay"}


@pytest.mark.slow
@pytest.mark.parametrize("name", RECIPES)
async def test_a_recipe_leads_to_what_it_promises(name, monkeypatch, virtual_time):
    """What is quoted is text to type, a row to go to, a key, or words to wait for in the log."""
    use_virtual_time(monkeypatch, virtual_time)
    async with open_console((80, 24), ClusterConfig(past_bytes=1 << 24)) as console:
        for before, quoted, after in STEP.findall(" ".join(RECIPES[name].split())):
            if before == "type ":
                await console.press(*quoted)
            elif before:
                await console.go_up_to(quoted)
            elif after == " travels":
                await console.until(lambda words=quoted: is_flying(console, words))
            elif quoted in NAMED_KEYS:
                await console.press(quoted.lower())
            elif len(quoted) == 1:
                await console.press(*quoted * (4 if after else 1))
            else:
                await console.until(lambda words=quoted: words in "\n".join(console.ladder()))
        assert console.top().endswith("  SAFE ")
