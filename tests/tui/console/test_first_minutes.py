"""What a newcomer meets with the first keys."""

import asyncio
import re

import pytest

from paxos_engine import ClusterConfig
from tests.tui.driving import lines_of, open_console, painted

SMALL = (80, 24)


def names(console):
    return lines_of(console.app.main.picture.heads)[0]


async def test_the_empty_prompt_shows_an_example_which_is_not_submitted():
    async with open_console(SMALL) as console:
        await console.press("s")
        assert "for example: set x 1" in painted(console)
        await console.press("enter")
        assert not console.cluster.unanswered
        assert not console.view.answered


@pytest.mark.slow
@pytest.mark.parametrize(("key", "marked"), [("f", "▸L1"), ("e", "▸L1"), ("n", "▸L2")])
async def test_the_selected_node_is_marked_once_a_key_uses_it(key, marked):
    async with open_console(SMALL) as console:
        await console.press("1", "a")
        assert "▸" not in names(console)
        await console.press(key, "escape")
        assert marked in names(console)


@pytest.mark.slow
async def test_the_selected_node_is_marked_beside_the_panes_of_the_nodes():
    async with open_console((200, 50)) as console:
        await console.until(lambda: "▸L1" in names(console))


async def test_only_an_unbound_capital_of_a_bound_letter_gets_a_hint():
    async with open_console(SMALL) as console:
        await console.press("A")
        assert "Caps Lock" not in console.last_message()
        for capital in "SQ":
            await console.press(capital)
            hint = f"Ignored {capital}. Is Caps Lock on? The key is {capital.lower()}."
            assert console.last_message() == hint
        await console.press("s", "S")
        assert console.app.focused.value == "S"


async def test_acceptors_say_when_they_last_heard_the_primary_lead():
    async with open_console(SMALL) as console:
        await console.wait_for_text("L2★")
        await console.press("1", "2", "3")
        await asyncio.sleep(12)  # without a quorum, L2's heartbeats no longer say that it leads
        await console.press("p")
        await asyncio.sleep(1.5)
        assert re.search(r"last heard L2 lead  1\d\.\d s ago", painted(console))


@pytest.mark.slow
async def test_their_row_keeps_its_time_beside_nine_acceptors():
    async with open_console(SMALL, ClusterConfig(acceptors=9, seed=1)) as console:
        await console.wait_for_text("L2 leads")
        await console.press("p")
        await console.wait_for_text("L1 leads")
        assert re.search(r"heard L2 lead  0\.\d s ago", painted(console))
