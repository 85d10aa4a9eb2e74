"""A folded log draws the lost accept that has caused a gap."""

import asyncio
import itertools
import random
import re

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.runtime.gap_maker import make_gap
from tests.runtime.driving import new_cluster
from tests.tui.driving import open_console
from tests.tui.folding.runs import growing, page
from tests.tui.folding.typed_runs import SMALL_HEIGHT, drawn


def small_page(entries):
    *_, timeline = growing(entries)
    return "\n".join(drawn(page(timeline, SMALL_HEIGHT - 1), timeline.seq))


@pytest.mark.quick_one_in(7)
@pytest.mark.parametrize("found", [False, True])
@pytest.mark.parametrize(
    "shape",
    [{}, {"mode": "classic"}, {"batch": 4}, {"leaders": 1}, {"phase1": 4, "phase2": 2}],
    ids=str,
)
async def test_the_lost_accept_comes_first_until_another_command_is_typed(shape, found):
    cluster = new_cluster(ClusterConfig(seed=1, **shape))
    reader = cluster.trace.reader(limit=1_000_000)
    with cluster:
        cluster.submit("work-1")
        await asyncio.sleep(1)
        filled, _, opened_seq = await make_gap(cluster, found=found)
        await asyncio.sleep(2)
        cluster.submit("set later 1")
        await asyncio.sleep(0.5)
        entries = list(reader.drain(1_000_000))
    at_gap = small_page(entries[: opened_seq + 1])
    assert re.search(rf"✗.* accept #{filled.instance} X", at_gap), at_gap
    assert "request set later 1" in small_page(entries)


STORY = r"(?s)✗[^\n]* accept #(\d+) X.*L\d fails.*promise[^\n]*#\d+ ([^\n]*).*L\d leads"


async def step_down_to_no_op(console):
    rows = []
    while "no-op" not in console.cursor_row():
        await console.press("down")
        rows.append(console.cursor_row())
        assert not console.app.timeline.is_now, "\n".join(rows)


@pytest.mark.quick_one_in(28)
@pytest.mark.parametrize("keys", ["", "G", "pp", "w", "a", "wa", "1aar"])
@pytest.mark.parametrize("batch", [8, 1])
@pytest.mark.parametrize("size", [(80, 24), (120, 36)], ids=str)
async def test_g_shows_how_the_gap_came_about_and_down_reaches_the_no_op(size, batch, keys):
    async with open_console(size, ClusterConfig(seed=1, batch=batch)) as console:
        for key in f"{keys}G":
            await console.press(key)
            await asyncio.sleep(1)
        await console.wait_for_status("is open: the primary")
        story = re.search(STORY, "\n".join(console.ladder()))
        assert story, console.screen()
        gap, first_report = story.groups()
        assert "Y" in first_report or keys == "wa", "only there may earlier instances be missing"
        await step_down_to_no_op(console)
        await console.press("#")
        await console.type(gap)
        await step_down_to_no_op(console)


def lose_later_values(monkeypatch, faults, count):
    """Skip the first heals, as if a retransmission had come due whenever Y was proposed."""
    calls = itertools.count(1)
    heal = faults.heal
    monkeypatch.setattr(faults, "heal", lambda: next(calls) > count and heal())


@pytest.mark.quick_one_in(6)
@pytest.mark.parametrize("stalls", [1, 2])
@pytest.mark.parametrize("batch", [4, 1, 8])
async def test_g_draws_the_lost_accept_of_x_although_y_was_lost_too(monkeypatch, batch, stalls):
    async with open_console((80, 24), ClusterConfig(seed=2, batch=batch)) as console:
        await console.submit("set x 1")
        lose_later_values(monkeypatch, console.cluster.faults, stalls)
        await console.press("G")
        await console.wait_for_status("is open: the primary")
        story = re.search(STORY, "\n".join(console.ladder()))
        assert story, console.screen()
        assert f"Gap #{story[1]} is open" in console.status()


async def assert_g_draws_the_gap_that_it_names(console):
    await console.press("G")
    named = re.compile(r"Gap (#\d+) is open")
    await console.until(lambda: named.search(console.status()))
    gap = named.search(console.status())[1]
    assert re.search(rf"✗.* accept {gap} X", "\n".join(console.ladder())), console.screen()
    await console.press("end")


async def test_an_accept_that_repeats_a_choice_is_not_drawn_as_the_cause_of_a_gap():
    async with open_console((80, 24), ClusterConfig(seed=2)) as console:
        await console.press("p")
        for _ in range(2):
            await asyncio.sleep(2)
            await assert_g_draws_the_gap_that_it_names(console)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
async def test_g_draws_the_gap_that_it_names_after_random_keys(seed):
    rng = random.Random(seed)
    async with open_console((80, 24), ClusterConfig(seed=seed)) as console:
        cluster = console.cluster
        for _ in range(4):
            for key in rng.choices("ppp12rawxs", k=rng.randrange(4)):
                await (console.submit("set x 1") if key == "s" else console.press(key))
                await asyncio.sleep(rng.uniform(0.2, 2))
            if all(map(cluster.is_failed, cluster.leaders)):
                await console.press("r")
            await assert_g_draws_the_gap_that_it_names(console)
