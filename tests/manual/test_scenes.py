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

VARIATION = re.compile(r"Do the same, but before (`.`), (.+?)\. (.+)")
STEP = re.compile(r"(type |go up to |it shows )?`([^`]+)`( four times| travels)?")
NAMED_KEYS = ("Enter", "Space", "Up", "Down", "Home", "End")


def spelled_out(name):
    """Return a recipe in one line. "Do the same" stands for the keys of the one before it."""
    text = " ".join(RECIPES[name].split())
    if not (variation := VARIATION.fullmatch(text)):
        return text
    key, further_keys, outcome = variation.groups()
    before = spelled_out([*RECIPES][[*RECIPES].index(name) - 1])
    keys, _its_outcome = before.rsplit(". ", 1)
    assert keys.count(key) == 1
    return f"{keys.replace(key, f'{further_keys} {key}')}. {outcome}"


def test_the_page_has_the_textbook_scenes():
    assert RECIPES.keys() >= {
        "An election",
        "One vote binds the next primary",
        "A vote that is never heard binds nobody",
        "Lost votes",
        "A duel",
        "A replay",
    }


@pytest.mark.slow
@pytest.mark.parametrize("name", RECIPES)
async def test_a_recipe_leads_to_what_it_promises(name, monkeypatch, virtual_time):
    """What is quoted is text to type, a row to go to, keys, a sign, or words of the log."""
    use_virtual_time(monkeypatch, virtual_time)
    async with open_console((80, 24), ClusterConfig(past_bytes=1 << 24)) as console:
        for before, quoted, after in STEP.findall(spelled_out(name)):
            if before == "type " or quoted.isdecimal():
                await console.press(*quoted)
            elif before == "it shows ":
                await console.wait_for_node("A1", "up")
                _instance, _l1, _l2, a1, *_ = console.rows("instances")[0].split()  # the newest
                assert a1 == quoted
            elif before:
                await console.go_up_to(quoted)
            elif after == " travels":
                await console.until(lambda words=quoted: is_flying(console, words))
            elif quoted in NAMED_KEYS:
                await console.press(quoted.lower())
            elif quoted == ".":
                await console.press(".")
                await console.until(lambda: console.app.timeline.is_still)
            elif len(quoted) == 1:
                await console.press(*quoted * (4 if after else 1))
            else:
                await console.until(lambda words=quoted: words in "\n".join(console.ladder()))
        assert console.top().endswith("  SAFE ")
