"""Input that arrives after the screen has changed, or that is too long, does no harm."""

import pytest
from textual import events

from paxos_tui.console.handlers.submit import validate_count
from paxos_tui.console.view_spec import LAB_SIDE, ViewSpec
from paxos_tui.console.widgets.do import Do
from tests.tui.driving import open_trace
from tests.tui.lab_driving import open_lab


@pytest.mark.slow
async def test_a_click_on_a_sentence_that_was_just_removed_is_ignored() -> None:
    async with open_trace("gap") as console:
        app = console.app
        await console.why("enter")
        place = app.main.why.children[0].content_region.offset
        with app.batch_update():  # the layout is not renewed yet
            await app.main.why.remove_children()
            await app.on_event(events.MouseDown(None, *place, 0, 0, 1, False, False, False))
        await console.pilot.pause()
        assert app.return_code is None


@pytest.mark.slow
async def test_a_late_click_does_not_leave_the_lab_under_its_prompt() -> None:
    async with open_lab() as console:
        await console.keys("I")
        lab = console.timeline
        assert lab.parent is not None
        await console.press("M")
        console.app.main.post_message(Do("enter.leave"))
        await console.pilot.pause()
        await console.type("fail A1")
        assert console.timeline is lab
        assert lab.moves[-1] == "fail A1"


def test_a_count_of_thousands_of_digits_is_refused() -> None:
    assert "is not a number from 1 to" in validate_count("9" * 5000)


@pytest.mark.slow
async def test_paging_in_a_list_without_room_does_nothing() -> None:
    async with open_lab() as console:
        await console.press("R")
        dialog = console.app.screen
        await console.pilot.resize_terminal(1, 1)
        await console.press("e", "pagedown", "pageup")
        assert console.app.screen is dialog
        assert console.app.return_code is None


async def test_a_key_that_arrives_after_the_last_screen_has_closed_is_dropped() -> None:
    async with open_lab() as console:
        pass
    key = events.Key("full_stop", ".")
    await console.app.on_event(key)
    assert not console.timeline.moves


@pytest.mark.slow
async def test_keys_work_in_a_pane_that_is_not_painted_yet() -> None:
    async with open_lab() as console:
        for pane in ViewSpec(side=LAB_SIDE).panes:
            console.app.main.activate(pane)
            console.app.action_do("look.copy")
            console.app.action_do("why.here")
        await console.pilot.pause()
        assert console.app.return_code is None
