"""The reply of `E` and `u` that no command is waiting lasts until one is late."""

import asyncio

import pytest

from paxos_engine import LinkFaults
from paxos_tui.picture.parts import Part
from paxos_tui.picture.status import NO_COMMAND_WAITING, has_late_command
from tests.tui.driving import open_console, open_trace, painted


def shows_reply(console):
    return console.status().strip().startswith(NO_COMMAND_WAITING)


@pytest.mark.parametrize("key", "Eu")
async def test_the_reply_ends_for_good_once_a_command_is_late(key):
    async with open_console((80, 24)) as console:
        await console.press("1", "2", "3", key)
        assert shows_reply(console)
        console.cluster.submit("x")
        await asyncio.sleep(0.8)
        assert NO_COMMAND_WAITING not in painted(console)
        console.cluster.give_up()
        await console.wait_for_status("is unknown")
        assert not shows_reply(console)


@pytest.mark.parametrize("key", "Eu")
async def test_the_reply_outlasts_a_command_that_is_not_late(key):
    async with open_console((80, 24)) as console:
        console.cluster.faults.set_everywhere(LinkFaults(delay=0.02))
        await console.press(key, "w")
        await console.until(lambda: console.view.pending)
        await asyncio.sleep(1)
        assert shows_reply(console)


@pytest.mark.parametrize(("key", "paint"), [("u", "fault"), ("E", "strong")])
async def test_only_the_reply_of_u_is_a_warning(key, paint):
    async with open_console((80, 24)) as console:
        await console.press(key)
        assert console.app.dialogs.status_message == Part(NO_COMMAND_WAITING, paint)


async def test_the_next_message_does_not_end_once_a_command_is_late():
    async with open_console((80, 24)) as console:
        await console.press("1", "2", "3", "E", "h")
        console.cluster.submit("x")
        await console.until(lambda: has_late_command(console.view))
        assert console.app.dialogs.status_message.text == "There is no partition."


async def test_u_answers_for_the_present_while_the_past_has_a_late_command():
    async with open_console((80, 24)) as console:
        await console.press("1", "2", "3")
        console.cluster.submit("x")
        await console.wait_for_status("has waited")
        await console.press("space")
        console.cluster.give_up()
        await console.until(lambda: not console.app.timeline.latest.pending)
        await console.press("u")
        assert has_late_command(console.app.timeline.view)
        assert shows_reply(console)


async def test_in_a_replay_the_reply_ends_with_its_moment():
    async with open_trace("no_quorum") as console:
        await console.press("home", "E")
        assert shows_reply(console)
        await console.press("end")
        assert has_late_command(console.app.timeline.view)
        assert not shows_reply(console)
