"""Fast or pasted input reaches the intended widget and acts once."""

import pytest
from textual import events
from textual.command import CommandList
from textual.widgets import Input

from paxos_engine import Store
from paxos_tui.console.screens.help import HelpScreen
from paxos_tui.console.screens.prompt import PromptScreen
from tests.tui.driving import open_console, open_run
from tests.tui.lab_driving import open_lab


@pytest.mark.slow
async def test_what_is_typed_in_a_row_acts_in_that_order_however_slowly_screens_open() -> None:
    async with open_console() as console:
        opened: list[str] = []  # by the enter behind the one that answered
        console.app.handlers.explain.here = lambda: opened.append("the row under the cursor")
        console.press_at_once("b57\r")  # the numbers are for the prompt, and fail no acceptor
        await console.wait_for_answers(57)
        console.press_at_once("s1 quick pad\rsone\rstwo\rs")
        console.app.post_message(events.Paste("12 of it"))
        console.press_at_once("\r")
        typed = ["1 quick pad", "one", "two", "12 of it"]
        await console.until(lambda: console.values()[57:] == typed)
        console.press_at_once("?15w")  # keys behind help do nothing
        await console.until(lambda: isinstance(console.app.screen, HelpScreen))
        await console.close()
        console.press_at_once("b2x\r1\r")  # what comes behind a wrong answer is put to it
        await console.wait_for_question("'2x1' is not a number")
        await console.close()
        assert not any(console.cluster.is_failed(node) for node in console.cluster.nodes)
        console.press_at_once("sunsaid\x1b1sC\x1bC\r\r")
        await console.until(lambda: console.cluster.is_failed("A1"))
        await console.until(lambda: console.cluster.status("L1") == "crashed")
        assert "unsaid" not in console.values("L2")
        await console.until(lambda: len(opened) == 1)
        console.press_at_once("nnnnDyes\r\r")
        await console.until(lambda: console.cluster.status("A3") == "crashed")
        await console.until(lambda: len(opened) == 2)

        await console.press("colon")
        await console.until(lambda: console.app.screen.query(CommandList))
        await console.press(*"recover A4")
        commands = console.app.screen.query_one(CommandList)
        await console.until(lambda: commands.option_count and commands.highlighted is not None)
        console.press_at_once("\r\r\r")
        await console.until(lambda: console.cluster.is_failed("A4"))
        await console.until(lambda: not console.app.keyboard.is_delivering)
        await console.pilot.pause()
        assert console.cluster.is_failed("A4"), "the second would have let it recover"


async def test_nodes_rest_until_what_a_key_did_is_painted_and_while_anything_is() -> None:
    async with open_console() as console:
        app = console.app
        priority = console.cluster.ui_priority
        painted: list[float] = []
        app.main.show = lambda *_: painted.append(priority.remaining)  # type: ignore[method-assign]
        app._frame_rate.is_due = lambda *_, **__: False  # type: ignore[method-assign]
        await console.until(lambda: priority.remaining == 0)
        priority._clock = lambda: 1e9  # no rest ends by itself any more
        priority.take()  # as the terminal does once it has read a key
        await console.pilot.press("enter")
        await console.until(lambda: priority.remaining == 0)

        painted.clear()
        priority._clock = lambda: 2e9
        app._frame_rate.is_due = lambda *_, **__: not painted  # type: ignore[method-assign]
        await console.until(lambda: painted)
        assert painted[0] > 0
        await console.until(lambda: priority.remaining == 0)


async def test_a_frame_waits_for_a_key_but_only_until_the_next_frame() -> None:
    async with open_console() as console:
        app = console.app
        frames = []
        scheduler = app._scheduler
        scheduler._run_frame = lambda: frames.append("frame")
        for then in (
            lambda: scheduler.on_key_painted(scheduler.keys_read),
            scheduler.on_frame_timer,
        ):
            frames.clear()
            app.acquire_ui_priority()  # as the terminal does once it has read a key
            scheduler.on_frame_timer()
            assert not frames
            then()
            assert len(frames) == 1


@pytest.mark.slow
async def test_a_prompt_keeps_a_wrong_entry_takes_one_enter_and_recalls_what_was_said() -> None:
    async with open_console() as console:
        for key, wrong, reason in (
            ("b", "12x", "'12x' is not a number from 1 to 1,000,000."),
            ("W", "fast", "'fast' is not a rate from 0.1 to 5000 per second."),
            ("W", "nan", "'nan' is not a rate from 0.1 to 5000 per second."),
            ("s", "x" * 70_000, "the value has 70,000 bytes, but the limit is 60,000"),
            ("s", r'SET k "a \"q\" b"', "a backslash escapes no quote"),
        ):
            await console.press(key)
            await console.type(wrong)
            await console.wait_for_question(reason)
            assert console.app.screen.query_one(Input).value == wrong
            await console.close()
        console.app.handlers.explain.here = lambda: None  # what every second enter asks for
        console.press_at_once("s\r\rsfirst\r\rssecond\r\rb\r\r")
        await console.wait_for_answers(
            2 + 100
        )  # nothing for the empty one, and no other came twice
        await console.until(lambda: console.values()[:2] == ["first", "second"])
        assert console.app.screen is console.app.main
        await console.press("s", "up", "up")
        assert console.app.screen.query_one(Input).value == "first"
        await console.press("down")
        assert console.app.screen.query_one(Input).value == "second"


@pytest.mark.slow
async def test_what_is_pasted_acts_as_no_key_and_a_prompt_keeps_every_character_of_it() -> None:
    async with open_run("fresh") as console:
        console.app.post_message(events.Paste("?q"))
        await console.wait_for_status("Pasted text does nothing")
        assert console.app.screen is console.app.main
        await console.press("number_sign")
        await console.until(lambda: console.app.focused is not None)
        console.app.post_message(events.Paste("two\nlines \x1b[31m"))
        field = console.app.screen.query_one(Input)
        await console.until(lambda: field.value == "two\nlines \x1b[31m")
        assert "two␊lines ␛[31m" in field.render_line(0).text
        await console.press("enter")
        await console.wait_for_question("'two␊lines ␛[31m' is not an instance")
        await console.close()

        console.press_at_once("#event 10\r\r")  # the second enter is for the row there
        await console.until(lambda: console.position == 10)
        await console.until(lambda: console.app.main.why.text)


@pytest.mark.slow
async def test_a_line_end_is_no_part_of_a_value_and_pasted_lines_are_commands_each() -> None:
    async with open_console() as console:
        console.press_at_once("s")
        console.app.post_message(events.Paste("SET n 1 \r"))
        console.press_at_once("\r")
        await console.wait_for_status("set n 1 -> ok")
        console.press_at_once("s")
        console.app.post_message(events.Paste("set a 1\n\n Set 'b' 2 \nset c 3\n"))
        console.press_at_once("\r")
        await console.wait_for_question(
            "Submit 3 commands, one for each line?\n  set a 1\n  set b 2\n  set c 3"
        )
        await console.press("enter")
        await console.until(lambda: len(console.values()) == 4)
        assert {*console.values()} == {"set n 1", "set a 1", "set b 2", "set c 3"}
        console.press_at_once("sput n 2\r")
        await console.wait_for_status("As plain text, it changes no key.")
        console.press_at_once("s")
        console.app.post_message(events.Paste("get a\r\n\r\nget\r\n"))
        console.press_at_once("\r")
        await console.wait_for_question("line 3: KEY is missing: write get KEY")
        await console.close()
        console.press_at_once("sset n 3 # three\r")
        await console.wait_for_question("a comment would be stored too: remove it, or put")
        await console.close()
        console.press_at_once('sset "my key" ""\r')
        await console.wait_for_status('set "my key" "" -> ok')
        console.press_at_once("s")
        console.app.post_message(events.Paste("get a\nset a 1 # one\nset b 2 # two"))
        console.press_at_once("\r")
        await console.wait_for_question("line 2: a comment would be stored too")


@pytest.mark.slow
async def test_the_lab_refuses_a_comment_and_takes_spaces_in_quotes() -> None:
    async with open_lab() as console:
        console.press_at_once("sset n 3 # three\r")
        await console.wait_for_question("a comment would be stored too")
        await console.close()
        console.press_at_once('sset "a b" ""\r')
        await console.wait_for_text('set "a b" ""')


@pytest.mark.slow
async def test_an_answer_that_comes_late_takes_away_no_screen_that_covers_its_prompt() -> None:
    async with open_run("fresh") as console:
        await console.press("number_sign")
        await console.until(lambda: isinstance(console.app.screen, PromptScreen))
        prompt = console.app.screen
        console.app.handlers.display.help()
        await console.until(lambda: isinstance(console.app.screen, HelpScreen))
        assert isinstance(prompt, PromptScreen)
        prompt.dismiss("event 10")
        await console.pilot.pause()
        assert isinstance(console.app.screen, HelpScreen)
        assert console.position == 0


async def test_a_prompt_keeps_what_was_typed_and_recalls_what_was_submitted():
    async with open_console() as console:
        await console.submit("old")
        await console.press("s", *"new")
        for keys, value in [("down", "new"), ("up x", "oldx"), ("down", "new"), ("up", "old")]:
            await console.press(*keys.split())
            assert console.app.screen.query_one(Input).value == value


async def test_commands_in_the_exact_form_are_shown_unescaped_and_their_keys_are_listed() -> None:
    async with open_console((80, 24)) as console:
        await console.submit("set n (none)")
        await console.wait_for_status("set n (none) -> ok")
        store = Store(console.cluster)
        store.set("", "no key")
        store.set("my key", ' "é"\n')
        await console.wait_for_text('set "my key" \' "é"\u240a\'')
        await console.press("l", "s")
        await console.wait_for_text("leader or key")
        assert [row.split(None, 1) for row in console.rows("state")[-3:]] == [
            ['""', "no key"],
            ["my", 'key           "é"\u240a'],
            ["n", "(none)"],
        ]
