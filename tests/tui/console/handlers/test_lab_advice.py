"""A question about unsaved moves names the keys that lead back to them and save them."""

import random
import re

import pytest

from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import timeline_of
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import at_task

STEPS = ("I", "O", "escape", "backspace", "o enter", "U enter")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def first_timeline(start):
    if start == "scenario":
        return timeline_of(NarratedScenario(played("S04")))
    return at_task("majority").timeline if start == "lesson" else None


async def follow_advice(console, lab):
    """Press q and then the keys that its question names; check the result, and return them."""
    await console.keys("q")
    question = console.question_text()
    advice = re.search(r"2 unsaved moves\. To save it, press (.*), then S\.", question)[1]
    for step in advice.split(", "):
        await console.keys(step.split()[0].lower() if len(step) > 1 else step)
        if step == "Escape until that lab is shown":
            for _ in range(20):
                if console.app.timeline is not lab:
                    await console.keys("escape")
        elif step == "Tab to choose branch A":
            await console.keys("home enter")
    await console.keys("S enter")
    await console.until(lambda: "2 unsaved moves" not in console.app.viewer.loss_warning())
    return advice


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("start", "to_lab", "away", "advice"),
    [
        ("scenario", "end O", "escape", "Escape, Backspace"),
        ("scenario", "end O", "escape U enter", "Escape, o, Enter, Backspace"),
        ("lab", "", "", "Escape"),
        ("lab", "", "I", "Escape until that lab is shown"),
        ("lab", "", "o enter", "Escape until that lab is shown"),
        ("lab", "", "backspace backspace 2", "Escape, Tab to choose branch A"),
        ("lab", "o enter end O", "escape escape", "Escape, o, Enter, Backspace"),
        ("scenario", "end O T", "I o enter", "Escape, Backspace, Escape until that lab is shown"),
        ("lesson", "", "o enter", "Escape, U, Enter"),
    ],
)
async def test_the_advice_of_q_saves_the_moves(start, to_lab, away, advice):
    async with open_lab(first_timeline(start)) as console:
        await console.keys(to_lab)
        lab = console.timeline
        await console.moves("1 1")
        await console.keys(away)
        assert await follow_advice(console, lab) == advice


@pytest.mark.slow
@pytest.mark.parametrize("start", ["lab", "scenario", "lesson"])
@pytest.mark.parametrize("seed", range(6))
async def test_the_advice_holds_after_random_keys(start, seed):
    async with open_lab(first_timeline(start)) as console:
        await console.keys("end O" if start == "scenario" else "")
        lab = console.timeline
        await console.moves("1 1")
        for keys in random.Random(seed).choices(STEPS, k=6):
            if keys == "backspace" and console.app.timeline.takes_moves:
                continue  # it would undo a move
            await console.keys(keys)
            while console.app.screen is not console.app.main:
                await console.close()
        await follow_advice(console, lab)
