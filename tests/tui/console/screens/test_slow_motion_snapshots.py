"""Snapshot tests of slow motion: an accept in flight, and a stop with a fault among the votes."""

import asyncio

import pytest

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster
from tests.tui.driving import ConsoleDriver, is_settled, new_console

MOMENTS = {"a flight": ("accept #2", ()), "a stop": ("accepted #2", ("space", "p"))}
"""The row in whose flight the picture is taken, and the keys that are pressed there."""


@pytest.mark.parametrize("moment", MOMENTS)
def test_slow_motion(snap_compare, moment):
    app = new_console(new_cluster(ClusterConfig(in_order=False, seed=1)))
    app.animation_level = "none"
    label, keys = MOMENTS[moment]

    async def show(pilot):
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and is_settled(console.view))
        await console.press("minus")
        await console.submit("set x 1")
        await console.wait_for_text(label)
        await asyncio.sleep(0.4)
        await console.press(*keys)
        app.dialogs.clear_status()
        await console.next_frame()

    assert snap_compare(app, terminal_size=(80, 24), run_before=show)
