"""The list of scenarios on a touch screen, also in an iframe."""

import pytest

from tests.site.browser.pages import IN_BROWSER
from tests.web.phone import on_phone

pytestmark = IN_BROWSER


@pytest.mark.soak
async def test_fingers_scroll_search_correct_a_prompt_and_close_the_help(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#scenarios") as phone:
        await phone.see("S02 ")
        await phone.until("!document.querySelector('#buttons input').hidden")
        assert not await phone.has_soft_keyboard()
        await phone.swipe(195, 600, 100)
        await phone.see("^(?![^]*S02 )")
        await phone.tap("#buttons input")
        await phone.type("S04")
        await phone.see("^(?![^]*S20 )[^]*S04 A leader")
        await phone.tap_key("enter")
        await phone.tap_key("?")
        await phone.see("escape: close")
        await phone.tap_key("escape")
        await phone.see("^(?![^]*escape: close)")
        await phone.tap("nav a[href='#lab']")
        await phone.tap_key("s")
        await phone.type("pay Anm")
        await phone.evaluate("document.execCommand('delete')")
        await phone.type("n")
        await phone.see("\npay Ann$")


@pytest.mark.soak
async def test_an_iframe_takes_the_wheel_and_swipes_only_after_a_tap(site, tmp_path):
    frame = f'<iframe src="{site}#scenarios" width="100%" height="700"></iframe>'
    notes = f'<meta name="viewport" content="width=device-width">{frame}<p style="height: 9999px">'
    listed = "frames[0].document.querySelector('#mirror')?.innerText.includes('S02 ')"
    wheel = {"type": "mouseWheel", "x": 195, "y": 300, "deltaX": 0, "deltaY": 50}
    async with on_phone(tmp_path, f"{site}../") as phone:
        await phone.until("document.querySelector('a')?.href")
        await phone.evaluate(f"document.write({notes!r}); document.close()")
        await phone.until(listed)
        await phone.call("Input.dispatchMouseEvent", **wheel)
        await phone.until("scrollY === 50")
        await phone.swipe(195, 300, 250)
        await phone.until("scrollY > 60")
        assert await phone.evaluate(listed)
        await phone.tap("iframe")
        await phone.until("document.activeElement.matches('iframe')")
        await phone.until("frames[0].document.querySelector('[style*=pinch-zoom]') !== null")
