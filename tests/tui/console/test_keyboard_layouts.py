"""A letter of another script says why it does nothing, unless it is text or an added key."""

import pytest
from textual.widgets import Input

from paxos_tui.console.keymap import Keymap
from tests.tui.driving import open_console, open_trace


@pytest.mark.slow
async def test_only_an_unbound_letter_of_another_script_is_reported():
    async with open_trace() as console:
        for character in "éßµạ€№":
            await console.send(character)
            assert "Ignored" not in console.last_message(), character
        for letter in "зЖπחजせㅔ\N{THAI CHARACTER SARA I}":
            await console.send(letter)
            assert console.last_message() == f"Ignored {letter}: switch to a Latin keyboard layout."


@pytest.mark.slow
async def test_such_a_letter_works_as_an_added_key_and_as_text():
    keymap = Keymap()
    keymap.add("fail or recover A1", "з")
    async with open_console() as console:
        console.app._added_keys = keymap
        await console.send("з")
        await console.wait_for_node("A1", "failed")
        await console.send("s")
        await console.send("жизнь")
        assert console.app.screen.query_one(Input).value == "жизнь"
        assert "Ignored" not in console.last_message()


async def test_the_report_is_visible_under_a_question():
    async with open_console() as console:
        await console.send("C")
        await console.send("н")
        assert console.app.screen is not console.app.main
        await console.wait_for_text("Ignored н")
