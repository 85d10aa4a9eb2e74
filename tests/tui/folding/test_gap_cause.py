"""A folded log draws the lost accept that has caused a gap."""

from __future__ import annotations

import asyncio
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
        filled, opened_seq = await make_gap(cluster, found=found)
        await asyncio.sleep(2)
        cluster.submit("set later 1")
        await asyncio.sleep(0.5)
        entries = list(reader.drain(1_000_000))
    at_gap = small_page(entries[: opened_seq + 1])
    assert re.search(rf"✗.* accept #{filled.instance} X", at_gap), at_gap
    assert "request set later 1" in small_page(entries)


@pytest.mark.slow
@pytest.mark.parametrize("keys", ["w", "a", "wa", "1aar"])
async def test_g_shows_the_lost_accept_on_a_small_screen(keys):
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        for key in f"{keys}G":
            await console.press(key)
            await asyncio.sleep(1)
        await console.wait_for_status("is open: the primary")
        assert re.search(r"✗.* accept #\d+ X", "\n".join(console.ladder())), console.screen()
