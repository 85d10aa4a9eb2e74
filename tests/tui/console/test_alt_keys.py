"""Alt edits text, and a key that may have come with Alt never changes the cluster or quits."""

import asyncio

import pytest
from textual.widgets import Input

from paxos_tui.console.actions import ACTIONS, CHANGING_GROUPS
from paxos_tui.console.alt_keys import PROMPT_ACTIONS
from paxos_tui.console.keymap import Keymap
from paxos_tui.console.widgets.do import Do
from tests.tui.driving import open_console, open_trace
from tests.tui.lab_driving import open_lab


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("opens", ["s", "/", ":"])
async def test_alt_moves_by_words_and_deletes_them_in_every_field(opens):
    async with open_console() as console:
        await console.send(f"{opens}one two three four five")
        await console.send("\x1bb\x1b[1;3D\x1b\x1b[D\x1bd")
        assert console.app.screen.query_one(Input).value == "one two four five"
        await console.send("\x1b\x7f\x1bf\x1b[3;3~")
        assert console.app.screen.query_one(Input).value == "one four "
        assert not console.cluster.faults.disk_delay


@pytest.mark.slow
async def test_no_key_after_escape_changes_the_cluster_or_quits():
    changes = [action for action in ACTIONS if action.group in CHANGING_GROUPS]
    keys = [action.key_label for action in changes if action.name not in PROMPT_ACTIONS]
    keys.remove("f")  # Alt-f is a key of its own
    async with open_console() as console:
        for key in [*keys, "q", "\x11", "\x03"]:
            console.app.dialogs.show_status("")
            await console.send(f"\x1b{key}")
            assert console.last_message().endswith("came with Alt or Escape. Press it alone."), key
        await console.send("\x1bf")
        assert console.app.screen is console.app.main
        assert console.app.return_code is None
        assert {node.status for node in console.view.nodes.values()} == {"up"}
        assert (console.view.fault_text, console.view.answered) == ("calm", 0)
        await console.send("2")
        await console.wait_for_node("A2", "failed")


@pytest.mark.slow
async def test_escape_and_a_key_still_move_about_and_open_a_prompt():
    async with open_console() as console:
        await console.send("sunsaid\x1bsdropped\r")
        await console.wait_for_answers(1)
        assert console.values("L2") == ["dropped"]
        await console.send("?\x1bn")
        assert console.app.screen is console.app.main
        assert console.app.main.selected_node == "L2"


async def test_a_click_after_an_ignored_key_works():
    async with open_console() as console:
        await console.send("\x1b2")
        await console.pilot.click(console.app.main._top)
        console.app.main.post_message(Do("nodes.toggle", "A1"))
        await console.wait_for_node("A1", "failed")
        assert console.view.nodes["A2"].status == "up"


async def test_a_key_from_the_settings_is_ignored_with_alt_too():
    keymap = Keymap()
    keymap.add("fail or recover A1", "f5")
    keymap.add("fail or recover A2", "ctrl+left")
    async with open_console() as console:
        console.app._added_keys = keymap
        await console.send("\x1b\x1b[15~\x1bb")
        await asyncio.sleep(0.5)
        assert {node.status for node in console.view.nodes.values()} == {"up"}
        await console.send("\x1b[15~")
        await console.wait_for_node("A1", "failed")


async def test_alt_makes_no_fault_in_the_lab():
    async with open_lab() as console:
        await console.send("s\x1b2")
        assert not console.timeline.moves


@pytest.mark.slow
async def test_alt_q_closes_the_help_but_not_the_console():
    async with open_trace() as console:
        await console.send("?\x1bq")
        assert (console.app.screen, console.app.return_code) == (console.app.main, None)
