"""Escape and Backspace lead back to a lab with unsaved moves, and escape leads home."""

import random
from contextlib import asynccontextmanager

import pytest

from paxos_tui.console.screens.prompt import ConfirmScreen
from tests.tui.driving import open_console
from tests.tui.lab_driving import LabDriver, open_lab
from tests.tui.lessons import at_task

STEPS = ("I", "O", "escape", "backspace", "o enter", "U enter")
WEIGHTS = (3, 1, 2, 4, 3, 1)
STEP_COUNT = 12


@asynccontextmanager
async def lab_with_unsaved_moves():
    async with open_console((80, 24)) as live:
        console = LabDriver(live.app, live.pilot)
        await console.keys("O s x enter")
        await console.moves("1 " * 10)
        yield console


async def escape_home(console):
    """Press escape until the first run is shown, and return the timelines on the way."""
    visited = [console.app.timeline]
    while not console.app.viewer.is_home:
        assert len(visited) < 2 * STEP_COUNT, "escape goes round in a circle"
        await console.keys("escape")
        visited.append(console.app.timeline)
    return visited


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("keys", ["I I o enter", "I escape o enter escape", "I U enter escape"])
async def test_returning_to_what_if_keeps_the_lab_around_it(keys):
    async with lab_with_unsaved_moves() as console:
        lab = console.timeline
        await console.keys(keys)
        left = console.app.timeline
        await console.keys("backspace")
        assert console.timeline.title == "what if"
        visited = await escape_home(console)
        assert visited[visited.index(lab) + 1] is left


@pytest.mark.slow
@pytest.mark.parametrize("outer", ["first lab", "lesson"])
async def test_escape_returns_to_the_scenario_if_other_keys_reach_the_outer_lab(outer):
    async with open_lab() as console:
        if outer == "lesson":
            console.app.viewer.switch(at_task("adopt").timeline)
        await console.keys("I o enter")
        scenario = console.app.timeline
        await console.keys("backspace")
        assert console.timeline.title == "what if"
        await console.keys("escape")
        assert console.app.timeline is scenario


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(16))
async def test_random_keys_never_put_unsaved_moves_out_of_reach_without_a_question(seed):
    async with lab_with_unsaved_moves() as console:
        lab = console.timeline
        for keys in random.Random(seed).choices(STEPS, WEIGHTS, k=STEP_COUNT):
            if keys == "backspace" and console.app.timeline.takes_moves:
                continue  # it would undo a move
            await console.keys(keys)
            if isinstance(console.app.screen, ConfirmScreen):
                await console.close()
        await escape_home(console)
        await console.keys("backspace")
        assert lab in await escape_home(console)
