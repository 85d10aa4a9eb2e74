"""Snapshot tests of the nodes' panes, during a split."""

import pytest

from paxos_tui.picture.parts import ASCII, GLYPHS
from tests.tui.driving import ConsoleDriver, new_console, timeline_of

VIEWS = {"80x24": ("at",), "160x45": (), "200x50": (), "200x50 whole": ("at", "down", "down")}
"""The keys to press at each size. From 160 columns on, the panes need none."""


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("glyphs", [GLYPHS, ASCII], ids=["unicode", "ascii"])
@pytest.mark.parametrize("view", VIEWS)
def test_the_panes_of_the_nodes(snap_compare, view, glyphs):
    app = new_console(timeline=timeline_of("two_primaries"), glyphs=glyphs)
    app.animation_level = "none"

    async def show(pilot):
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and not app.timeline.is_opening)
        await console.settle()
        await console.press("end", *VIEWS[view])
        app.dialogs.clear_status()
        await console.settle()

    size = tuple(map(int, view.split()[0].split("x")))
    assert snap_compare(app, terminal_size=size, run_before=show)
