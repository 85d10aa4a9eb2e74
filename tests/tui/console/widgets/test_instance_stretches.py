"""The instance table under a load, and lists that stop following, as a user meets them."""

import asyncio
from operator import methodcaller

import pytest
from textual import events

from paxos_engine import ClusterConfig
from paxos_tui.console.widgets.line_table import STOPPED
from paxos_tui.console.widgets.why_pane import WhyPane
from paxos_tui.timeline import index
from tests.tui.driving import ConsoleDriver, lines_of, open_console, open_trace, painted
from tests.tui.folding.runs import loaded_run
from tests.tui.folding.stretches import outage_run

ROW_NAMES = ["#1…", "#12…", "#22…", "#32", "#33…", "#42"]


def names(console: ConsoleDriver) -> list[str]:
    return [line.split()[0] for line in lines_of(console.pane("instances"))[1:] if line]


def heading(console: ConsoleDriver) -> str:
    return lines_of(console.pane("instances"))[0]


async def turn_wheel(console: ConsoleDriver, pane: str, turn: type[events.MouseEvent]) -> None:
    table = console.pane(pane)
    x, y = map(int, table.region.center)
    console.app.post_message(turn(table, x, y, 0, 1, 0, False, False, False, x, y))
    await asyncio.sleep(0.3)


@pytest.mark.slow
async def test_a_stretch_opens_is_explained_and_closes(monkeypatch) -> None:
    monkeypatch.setattr(index, "INSTANCES_KEPT", 3)
    async with open_trace(outage_run()) as console:
        assert names(console) == ROW_NAMES
        assert lines_of(console.pane("instances"))[4].endswith("set x 1")
        assert "of the values" in heading(console)
        await console.press("tab", "up", "up", "up", "up")
        assert "enter opens" in heading(console)
        await console.press("enter")
        assert names(console)[:4] == ["#1…", "#12…", "#12", "#13"]
        assert "enter explains  escape closes" in heading(console)
        assert "A1 missed 10 votes" in await console.why("enter")
        await console.press("escape", "pagedown", "escape")
        assert names(console) == ROW_NAMES
        assert console.pane("instances").stretch_at_cursor == range(12, 22)


@pytest.mark.slow
async def test_a_merged_stretch_opens_and_closes_one_level_at_a_time() -> None:
    async with open_trace(outage_run(), (80, 24)) as console:
        table = console.pane("instances")
        closed = names(console)
        await console.press("tab", "up", "up", "up", "enter")
        assert table.stretch_at_cursor == range(1, 32)
        assert names(console) == ["#1…", "#1…", "#12…", "#22…"]
        await console.press("down", "down", "enter", "down")
        assert (table.stretch_at_cursor, table.instance_at_cursor) == (None, 12)
        await console.press("escape")
        assert table.stretch_at_cursor == range(12, 22)
        await console.press("escape")
        assert names(console) == closed
        table.select(17)
        assert (table.stretch_at_cursor, table.instance_at_cursor) == (None, 17)


@pytest.mark.slow
async def test_an_explanation_that_cites_no_event_opens_at_its_title() -> None:
    async with open_trace(loaded_run(2, 10, thrifty=True), (80, 24)) as console:
        await console.press("tab", "up", "up", "up", "enter")
        assert "Never asked for" in await console.why("enter")
        await asyncio.sleep(0.1)
        pane = console.app.main.query_one(WhyPane)
        assert pane.max_scroll_y > 0
        assert pane.scroll_y == 0


@pytest.mark.slow
async def test_the_legend_stands_still_while_values_are_under_way() -> None:
    async with open_console((120, 24), ClusterConfig(seed=3, profile="jittery")) as console:
        await console.press("w")
        await console.wait_for_text("of the values")
        headings = set()
        for _ in range(15):
            await asyncio.sleep(0.07)
            headings.add(heading(console))
        assert len(headings) == 1


@pytest.mark.slow
async def test_the_mouse_opens_a_stretch_and_any_instance_can_be_reached() -> None:
    async with open_trace(outage_run()) as console:
        table = console.pane("instances")
        await turn_wheel(console, "instances", events.MouseScrollUp)
        assert table.stretch_at_cursor == range(33, 42)
        await turn_wheel(console, "instances", events.MouseScrollDown)
        assert STOPPED not in heading(console)
        await console.pilot.click("#instances", offset=(20, 1))
        assert names(console)[:3] == ["#1…", "#1", "#2"]
        await console.press("#")
        await console.type("17")
        assert table.instance_at_cursor == 17
        assert names(console)[0] == "#1…"
        await console.press("escape", "end")
        table.select(5)
        assert table.instance_at_cursor == 5
        assert "#5" in names(console)
        await console.press("up", "up")
        assert table.follow, "a selection ends when time moves"


@pytest.mark.slow
@pytest.mark.parametrize("pane", ["instances", "node", "log"])
async def test_a_list_that_has_stopped_says_so_and_follows_once_it_is_left(
    pane: str, monkeypatch
) -> None:
    monkeypatch.setattr(index, "MESSAGES_KEPT", 50)
    async with open_console((80, 24)) as console:
        table = console.pane(pane)
        await console.press("w")
        await console.until(lambda: console.view.answered > 12)
        for key in ("end", "escape"):
            console.app.main.activate(pane)
            await console.next_frame()
            await console.press("pageup")
            before = [line[:30] for line in lines_of(table)[1:]]
            await asyncio.sleep(0.3)
            assert [line[:30] for line in lines_of(table)[1:]] == before
            assert STOPPED in painted(console)
            await console.press(key)
            assert table.follow
            assert STOPPED not in painted(console)


@pytest.mark.slow
async def test_before_a_load_each_instance_has_a_row_and_the_wheel_holds_them() -> None:
    actions = {9: methodcaller("submit", "work-1")}
    async with open_trace(loaded_run(10, 1, actions, "set x {}".format), (80, 24)) as console:
        assert names(console)[0] == "#1…"
        await console.press("#")
        await console.type("9")
        assert names(console) == ["#6", "#7", "#8", "#9"]
        await console.pilot.hover("#instances", offset=(20, 2))
        await turn_wheel(console, "instances", events.MouseScrollUp)
        assert STOPPED in painted(console)
        await console.pilot.hover("#ladder", offset=(20, 2))
        await console.next_frame()
        assert names(console)[-1] == "#9"
        assert STOPPED not in painted(console)


@pytest.mark.slow
async def test_the_table_reaches_from_first_to_newest_at_any_size() -> None:
    async with open_trace(outage_run()) as console:
        await console.press("tab", "up")
        for size in ((60, 16), (200, 50), (80, 24)):
            await console.resize(*size)
            assert names(console)[0] == "#1…"
            assert names(console)[-1] == "#42"


@pytest.mark.slow
async def test_a_gap_and_its_no_op_get_a_row_before_typed_values_do() -> None:
    async with open_console((80, 24), ClusterConfig(seed=3, past_bytes=1 << 24)) as console:
        await console.press("w")
        await asyncio.sleep(0.5)
        await console.submit("set x 1")
        await asyncio.sleep(0.5)
        await console.press("G")
        await console.wait_for_text(" is open: ")
        (gap,) = console.view.open_gaps
        assert f"#{gap.instance}" in names(console)
        await console.press("end")
        await asyncio.sleep(1)
        assert f"#{gap.instance}" in names(console)
