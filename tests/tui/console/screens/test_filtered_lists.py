"""A click on a row that filtering has replaced is ignored."""

import pytest
from textual import events
from textual.widgets import OptionList

from tests.tui.lab_driving import open_lab


def click_on_option(options: OptionList, index: int) -> events.Click:
    """Return a click as the screen makes it, with the style of what is drawn there."""
    x = options.content_region.x + 2
    screen = options.screen
    styles = {y: screen.get_style_at(x, y) for y in options.content_region.line_range}
    y = next(y for y, style in styles.items() if style.meta.get("option") == index)
    click = events.Click(options, x, y, 0, 0, 1, False, False, False, style=styles[y])
    click._set_forwarded()
    return click


@pytest.mark.slow
@pytest.mark.parametrize(
    ("key", "words"),
    [("o", "disk"), ("R", "own"), ("colon", "theme")],
    ids=["scenarios", "rules", "palette"],
)
async def test_only_a_click_on_a_current_row_picks_it(key: str, words: str) -> None:
    async with open_lab(size=(100, 40)) as console:
        app = console.app
        await console.press(key)
        await console.until(lambda: app.screen.query(OptionList))
        dialog = app.screen
        options = app.screen.query_one(OptionList)

        async def type_and_wait(text: str) -> None:
            before = options.options[0]
            console.press_at_once(text)
            await console.until(lambda: options.options[:1] != [before])
            await app.workers.wait_for_complete()
            await console.pilot.pause()

        await console.until(lambda: options.option_count > 2 and options.size)
        await console.pilot.pause()
        outdated = [click_on_option(options, 1), click_on_option(options, 2)]
        for text in (words, "#"):  # other rows in the same place, and then none
            await type_and_wait(text)
            options.post_message(outdated.pop(0))
            await console.pilot.pause()
            assert app.screen is dialog
        await console.press("backspace")
        await console.until(lambda: any(not option.disabled for option in options.options))
        await app.workers.wait_for_complete()
        await console.pilot.pause()
        options.post_message(click_on_option(options, options.highlighted))
        await console.until(lambda: app.screen is not dialog)
