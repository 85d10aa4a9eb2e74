"""The explanation of a blocked command follows the run, as it is painted at 80x24."""

from __future__ import annotations

import asyncio
import random
import re
from contextlib import asynccontextmanager

import pytest

from tests.tui.driving import open_console, painted, play
from tests.work_budget import seeds

MIXED_FAULTS = "a 1 2 n n n n C enter n K enter n v"
"""The adversary, two failed acceptors, a crashed one, one without power, and a paused one."""


@asynccontextmanager
async def waiting(faults, keys="E"):
    async with open_console((80, 24)) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await play(console, faults)
        await console.submit("incr x")
        await asyncio.sleep(1)
        await play(console, keys)
        yield console


def pane(console):
    region = console.app.main.why.region
    return "\n".join(painted(console).splitlines()[region.y : region.bottom])


def first_key(console):
    advice = re.search(r"Press (\S)", pane(console))
    return advice and advice[1]


async def test_the_next_cause_follows_and_the_answer_closes_the_pane():
    async with waiting("x 3 4 5") as console:
        assert first_key(console) == "h"
        await play(console, "h")
        assert "A3, A4 and A5 cannot answer" in pane(console)
        assert "Press 3." in pane(console)
        await play(console, "5")
        await console.until(lambda: not console.app.main.is_explaining)
        assert console.view.answered == 2


async def test_without_a_changed_fault_the_pane_says_that_the_wait_is_over():
    async with waiting("1 2 3", "E h g pagedown") as console:
        console.cluster.recover("A2")
        await console.wait_for_answers(2)
        await asyncio.sleep(0.3)
        assert "C1 no longer waits for its answer to 'incr x'." in pane(console)
        assert not first_key(console)


async def test_the_keys_stay_in_view_below_a_long_explanation():
    async with waiting(MIXED_FAULTS) as console:
        assert "(paused)" in console.app.main.why.text
        assert "Bring" not in pane(console)
        for key in ["down", "pagedown", "pagedown"]:
            await play(console, key)
            assert "Press 1, 2 and 3." in pane(console)


async def test_the_keys_cover_no_selected_sentence_and_a_click_on_them_goes_nowhere():
    async with waiting(MIXED_FAULTS) as console:
        why = console.app.main.why
        await console.pilot.click("#advice")
        await console.next_frame()
        assert console.app.timeline.follows
        while "(paused)" not in why.sentences[why.body.selected]:
            await console.press("down")
        assert "(paused)" in pane(console)


async def test_the_explanation_of_a_request_follows_too():
    async with waiting("1 2 3 4", "up") as console:
        await console.go_up_to("request")
        await play(console, "enter")
        assert "Press 1 and 2." in pane(console)
        await play(console, "1")
        assert "C1 sends" in pane(console)
        assert "Press 2." in pane(console)


async def test_the_selection_the_scroll_position_and_a_visited_text_stay():
    async with waiting("1 2 3") as console:
        why = console.app.main.why
        while "cannot answer" not in why.sentences[why.body.selected]:
            await console.press("down")
        await play(console, "pagedown")
        scrolled = why.scroll_y
        await play(console, "4")
        assert why.sentences[why.body.selected] == "A1, A2, A3 and A4 cannot answer (failed)."
        assert why.scroll_y == scrolled > 0
        await play(console, "enter")
        visited = why.sentences
        console.cluster.recover("A3")
        console.cluster.recover("A4")
        await console.until(lambda: not console.app.timeline.latest.pending)
        await play(console, "down")
        assert why.sentences == visited


@pytest.mark.slow
@seeds(6, 60)
async def test_after_random_faults_the_pane_is_true_and_its_keys_end_the_wait(seeds):
    faults = [*"1234512345[]xhadn", "n v", "n C enter"]
    for seed in seeds:
        rng = random.Random(seed)
        async with waiting(" ".join(rng.sample("12345", rng.randint(3, 5)))) as console:
            walk = rng.choices(faults, k=6)
            for _ in range(100):
                if not console.app.main.is_explaining:
                    break
                blamed = re.findall(
                    r"(?:[AL]\d(?:,| and)? )+(?:cannot answer|back|(?:is|are) (?:down|paused))",
                    pane(console),
                )
                for node in re.findall(r"[AL]\d", " ".join(blamed)):
                    assert console.cluster.is_failed(node), (seed, pane(console))
                for key in (walk.pop() if walk else first_key(console) or "").split():
                    if key != "enter" or console.app.screen is not console.app.main:
                        await play(console, key)
                await asyncio.sleep(0.5)
            assert console.view.answered == 2, (seed, painted(console))
            assert not console.app.main.is_explaining, seed
