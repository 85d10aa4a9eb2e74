"""A split without a quorum stays readable, in the status line and in the message log."""

from __future__ import annotations

import asyncio

import pytest

from paxos_engine import ClusterConfig, Ladder
from tests.tui.driving import open_console, painted


async def split(console):
    """Cut the primary, A1 and A2 off, and wait for a second primary."""
    await console.submit("set x 1")
    await console.wait_for_answers(1)
    await console.press("x")
    await console.until(lambda: len(console.view.primaries) == 2)


@pytest.mark.parametrize(("mode", "kind"), [("multi", "accept"), ("classic", "prepare")])
async def test_each_of_two_primaries_keeps_its_retries_in_one_row(mode, kind):
    async with open_console((80, 24), ClusterConfig(seed=1, mode=mode)) as console:
        reader = console.cluster.trace.reader(limit=1_000_000)
        await split(console)
        await console.press("3")
        await console.submit("set y 2")
        await asyncio.sleep(6)
        ladder = Ladder()
        ladder.apply_all(reader.drain(1_000_000))
        retries = [row.node for row in ladder.rows if row.again and row.what == kind]
        assert sorted(retries) == ["L1", "L2"]
        assert not [row for row in ladder.rows if row.what == "arrival"]
        assert painted(console).count(f"{kind} again") == 2
