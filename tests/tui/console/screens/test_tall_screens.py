"""On a tall screen the panes share the height, and nothing moves while the user reads."""

import asyncio

import pytest

from tests.tui.driving import lines_of, open_console


@pytest.mark.slow
async def test_the_table_and_the_chart_grow_but_not_while_the_user_reads():
    async with open_console((80, 100)) as console:
        main = console.app.main
        table = console.pane("instances")
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        assert table.size.height == 9, "the log keeps the rows that the table cannot fill"
        assert main.picture._activity.size == (79, 10)

        await console.press("space")
        top = main.ladder.region.y
        for number in range(60):
            console.cluster.submit(f"set y {number}")
        await console.until(lambda: console.app.timeline.latest.answered == 61)
        await asyncio.sleep(1.5)
        assert main.ladder.region.y == top

        await console.press("end")
        await console.until(lambda: table.size.height == 39)
        await console.next_frame()
        assert all(lines_of(table))
        await console.why("enter")
        assert main.ladder.size.height >= 10
        assert main.ladder.region.bottom <= main.why.region.y


@pytest.mark.slow
async def test_a_resize_keeps_an_opened_incident_open():
    async with open_console((80, 24)) as console:
        await console.press("w")
        for key in "112233w":
            await asyncio.sleep(2)
            await console.press(key)
        await console.wait_for_text("A1 was down for")
        await console.press("up")
        await console.go_up_to("A1 was down")
        await console.press("enter")
        log = console.app.timeline.log
        opened = list(log.opened)
        assert opened
        for size in ((120, 36), (200, 70), (80, 24)):
            await console.resize(*size)
            assert log.opened == opened
            assert "A1 fails" in console.cursor_row()
        await console.press("escape")
        assert "A1 was down" in console.cursor_row()
