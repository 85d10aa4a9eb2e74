"""What a newcomer meets on a small phone: the guide, the log and the buttons behind "more"."""

import pytest

from benchmarks.browser.site import KEEP_TERMINAL
from tests.site.browser.pages import IN_BROWSER, click_singly, opened, resize, see_hint, visit
from tests.web.drawing import NO_WEBGL
from tests.web.phone import on_phone

pytestmark = IN_BROWSER

GUIDE = "document.querySelector('#guide').innerText"

MORE = """Object.fromEntries([...document.querySelectorAll(".sheet button")]
  .map((button) => [button.value, button.lastChild.textContent]))"""


async def test_the_guide_tells_of_a_partition_and_then_fails_the_leader_it_names(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#live") as phone:
        await see_hint(phone, "is CHOSEN", "#guide")
        await phone.tap("#proceed")
        old = (await phone.until(rf"{GUIDE}.match(/(L\d)★ is the primary/)"))[1]
        await phone.tap_key("x")
        new = (await phone.see(rf"(?!{old})(L\d)★"))[1]
        assert (await phone.evaluate(GUIDE)).startswith("The network is cut")
        assert await phone.evaluate("document.querySelector('#proceed').hidden")
        await phone.tap_key("h")
        await see_hint(phone, f"{new}★ is the primary", "#guide")
        await click_singly(phone, "#proceed")
        await phone.until(f"document.querySelector('[value=p]').innerText.endsWith('over {new}')")
        await see_hint(phone, f"{old} took over, and", "#guide")


async def test_the_log_keeps_the_words_of_lost_votes_with_two_digits(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#live", NO_WEBGL) as phone:  # it has the fewest columns
        await phone.resize(375, 667)
        await phone.see(r"reply #1\d")
        await phone.tap_key("-")
        await phone.see(r"SLOW MOTION[^]*accepted #1\d .?CHOSEN")
        for key in ("w", "-", "-", "s"):
            await phone.tap_key(key)
        await phone.type("x")
        await phone.tap_key("enter")
        instance = (await phone.see(r"◁.*accepted (#\d\d)"))[1]
        for key in ("space", "L", "p", "space", "+", "+"):
            await phone.tap_key(key)
        await phone.see(f"✗.*accepted {instance} .?CHOSEN")
        await phone.see(f"reports {instance}")


async def test_closing_the_guide_gives_the_console_more_room(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#live", KEEP_TERMINAL) as phone:
        await see_hint(phone, "is CHOSEN", "#guide")
        await resize(phone, (320, 568))
        rows = await phone.evaluate("terminal.rows")
        await phone.tap("#dismiss")
        await phone.until("document.querySelector('#guide').hidden")
        await resize(phone, (320, 568))
        assert await phone.evaluate("terminal.rows") > rows + 4
        assert await phone.evaluate("document.querySelector('#hint').textContent") == ""


@pytest.mark.parametrize("width", [500, 1024, 1366])
async def test_closing_the_guide_gives_more_room_in_a_window_too(site, tmp_path, width):
    room = "document.querySelector('#terminal').clientHeight"
    async with visit(tmp_path, f"{site}#live") as page:
        await opened(page, "#live")
        await resize(page, (width, 768))
        before = await page.evaluate(room)
        await click_singly(page, "#dismiss")
        assert await page.evaluate(room) > before


async def test_more_says_what_a_tap_does_to_a_node_and_has_no_keys_of_other_views(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#live") as phone:
        await phone.see("is primary")
        await phone.tap_key("2")
        await phone.until(f"{MORE}[2] === 'recover A2'")
        more = await phone.evaluate(MORE)
        assert (more["3"], more["["], more["D"]) == ("fail A3", "fail L1", "wipe L1")
        assert {"H", "V", "R", "J", "!", "backspace"}.isdisjoint(more)
