"""The terminal's cursor, which screen readers and magnifiers follow, stands on the selection."""

from textual.widgets import OptionList

from tests.tui.driving import open_console, open_run
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import lesson


def text_from_cursor(console) -> str:
    """Return the painted line from the terminal's cursor on."""
    x, y = console.app.cursor_position
    return console.app.screen._compositor.render_strips()[y].crop(x).text


async def test_it_follows_the_selected_row_of_the_message_log():
    async with open_run("load", (80, 24)) as console:
        rows = set()
        for key in ("end", "up", "up"):
            await console.press(key)
            assert text_from_cursor(console).rstrip() == console.cursor_row().rstrip()
            rows.add(text_from_cursor(console))
        assert len(rows) == 3


async def test_it_goes_with_the_focus_into_a_table_and_scrolls_with_it():
    async with open_run("load") as console:
        await console.press("end", "up", "l", "n")
        table = console.pane("node")
        assert table.has_focus
        for key in ("up", "pageup", "down"):
            await console.press(key)
            assert text_from_cursor(console).startswith(f"#{table.instance_at_cursor} ")


async def test_it_is_on_the_selected_line_of_the_panes_of_the_nodes():
    async with open_run("load") as console:
        await console.press("end", "l", "a", "pagedown")
        assert "L2" in text_from_cursor(console)[:8]
        await console.press("down")
        assert text_from_cursor(console).startswith(">")


async def test_it_follows_the_selected_sentence_of_an_explanation_while_that_is_in_sight():
    async with open_console(size=(60, 24)) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await console.press("up", "enter")
        pane = console.app.focused
        selected = set()
        for _ in range(6):
            await console.press("down")
            await console.settle()
            sentence = pane.sentences[pane.body.selected]
            assert text_from_cursor(console).strip().startswith(sentence[:30])
            selected.add(sentence)
        assert len(selected) > 2
        assert pane.scroll_y
        await console.press(*["up"] * 6, "pagedown")
        assert pane.body.regions()[pane.body.selected].y < pane.scroll_y
        assert console.app.cursor_position == pane.content_region.offset


async def test_it_is_on_the_selected_move_of_the_lab():
    async with open_lab() as console:
        await console.press("T")
        await console.submit("x")
        first = console.app.cursor_position
        assert text_from_cursor(console).startswith(">")
        await console.press("down")
        assert text_from_cursor(console).startswith(">")
        assert console.app.cursor_position == (first.x, first.y + 1)


async def test_it_is_on_the_marked_answer_of_a_lesson():
    async with open_lab(lesson("adopt")) as console:
        while "Answer with" not in console.screen():
            await console.press("enter")
        await console.press("down", "down")
        assert text_from_cursor(console).lstrip().startswith("> 2 ")


async def test_it_is_on_the_highlighted_option_of_a_dialog():
    async with open_console() as console:
        await console.press("U", "down")
        options = console.app.focused
        assert str(options.highlighted_option.prompt).strip()[:20] in text_from_cursor(console)


async def test_it_is_on_the_highlighted_option_of_a_menu_without_the_focus():
    async with open_console() as console:
        await console.press("l", "down")
        options = console.app.screen.query_one(OptionList)
        assert str(options.highlighted_option.prompt).strip()[:20] in text_from_cursor(console)


async def test_a_prompt_keeps_its_own_and_gives_it_back():
    async with open_console() as console:
        await console.submit("set a 0")
        await console.wait_for_answers(1)
        await console.press("up", "/", *"acc", "left", "left")
        assert text_from_cursor(console).startswith("cc")
        await console.press("escape", "up")
        assert text_from_cursor(console).startswith(">")
