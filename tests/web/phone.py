"""A page on a phone in headless Chromium, used with fingers only."""

import asyncio
import json
from contextlib import asynccontextmanager

from benchmarks.browser.chromium import TIMEOUT, Page, chromium

UPRIGHT = (390, 844)
SIDEWAYS = (844, 390)
PIXEL_RATIO = 2.625

CENTRE = """((selector) => {
  const element = document.querySelector(selector);
  if (element?.closest(":disabled, .actions[aria-busy]")) return false;
  element?.scrollIntoView({ block: "nearest", inline: "nearest" });
  const { x, y, width, height } = element?.getBoundingClientRect() ?? {};
  const centre = { x: x + width / 2, y: y + height / 2 };
  return width && element.contains(document.elementFromPoint(centre.x, centre.y)) && centre;
})"""

LINE_CENTRE = """((text) => {
  const lines = [...document.querySelector("#mirror").children];
  const row = lines.findIndex((line) => line.textContent.includes(text));
  const { x, y, width, height } = document.querySelector(".xterm-screen").getBoundingClientRect();
  return row >= 0 && { x: x + width / 2, y: y + ((row + 0.5) * height) / lines.length };
})"""

LESSON_TEXT = "document.querySelector('#lesson').innerText"

SMALL_CONTROLS = """[...document.querySelectorAll("header a, summary, button, #buttons input")]
  .filter((control) => control.checkVisibility())
  .filter((control) => Math.min(control.offsetWidth, control.offsetHeight) < 44)
  .map((control) => control.outerHTML)"""


class Phone(Page):
    """A tab with a touch screen. It reads the console from the copy for screen readers."""

    async def resize(self, width, height, zoom=1):
        metrics = {"width": width, "height": height, "mobile": True}
        ratio = PIXEL_RATIO * zoom
        await self.call("Emulation.setDeviceMetricsOverride", deviceScaleFactor=ratio, **metrics)
        await self.call("Emulation.setTouchEmulationEnabled", enabled=True)

    async def press(self, key, *, ctrl=False):
        raise AssertionError("a phone has no keys")

    async def until(self, expression):
        """Wait until a JavaScript expression is true, and return its value."""
        try:
            async with asyncio.timeout(2 * TIMEOUT):
                while not (found := await self.poll(expression)):
                    await asyncio.sleep(0.05)
        except TimeoutError:
            page = await self.evaluate("[location.href, document.body.innerText]")
            raise AssertionError((expression, page, self.errors)) from None
        return found

    async def see(self, pattern):
        """Wait until the console shows `pattern`, and return the match and its groups."""
        text = "document.querySelector('#mirror')?.innerText"
        return await self.until(f"{text}?.match(new RegExp({json.dumps(pattern)}))")

    async def _touch(self, kind, *points):
        await self.call("Input.dispatchTouchEvent", type=kind, touchPoints=points)

    async def tap(self, selector):
        """Tap an element as soon as it takes taps, and nothing covers it."""
        await self._touch("touchStart", await self.until(f"{CENTRE}({json.dumps(selector)})"))
        await self._touch("touchEnd")

    async def double_tap(self, selector):
        """Tap twice with no time in between, however busy the machine is."""
        await self.until(f"{CENTRE}({json.dumps(selector)})")
        await self.evaluate(f"document.querySelector({json.dumps(selector)}).click();" * 2)

    async def tap_key(self, key):
        """Tap the button of a key, by way of "more" if the bar has no room for it."""
        button = f'button[value="{key}"]'
        await self.until(f"Boolean(document.querySelector('#buttons {button}'))")
        if await self.evaluate(f"Boolean(document.querySelector('.sheet {button}'))"):
            await self.tap("#buttons .more")
        await self.tap(f"#buttons {button}")

    async def tap_line(self, text):
        """Tap the middle of the console's line that has `text`."""
        await self._touch("touchStart", await self.until(f"{LINE_CENTRE}({json.dumps(text)})"))
        await self._touch("touchEnd")

    async def swipe(self, x, from_y, to_y):
        await self._touch("touchStart", {"x": x, "y": from_y})
        for step in range(1, 11):
            await self._touch("touchMove", {"x": x, "y": from_y + (to_y - from_y) * step / 10})
        await asyncio.sleep(0.3)  # after a fling, Chromium takes the next tap for stopping it
        await self._touch("touchEnd")

    async def has_soft_keyboard(self):
        """Return whether the focus is in a field for which a phone shows its keyboard."""
        return await self.evaluate(
            "document.activeElement.matches('input, textarea:not([inputmode=none])')"
        )

    async def type(self, text):
        """Enter text as a soft keyboard does, once one is open."""
        await self.until("document.activeElement.matches('#buttons input')")
        await self.call("Input.insertText", text=text)

    async def small_controls(self):
        """Return the controls that are too small for a finger."""
        return await self.evaluate(SMALL_CONTROLS)

    async def read_introduction(self):
        """Tap through the pages of a lesson, up to its task."""
        # Only the bar is asked, since the text for screen readers may be a page behind.
        button = ".actions:not([aria-busy]) :is([value=H], .turns-page:enabled)"
        while (key := await self.until(f"document.querySelector('{button}')?.value")) != "H":
            await self.tap(f'#buttons .actions [value="{key}"]')

    async def solve(self, keys):
        """Read a lesson's introduction, and tap the keys of its solution."""
        await self.read_introduction()
        before = ""
        for key in keys.split():
            if before == "s":
                await self.type(key)
            else:
                await self.tap_key(key)
            if key == "enter":
                await self.until("document.querySelector('#buttons input').hidden")
            before = key
        await self.until(f"{LESSON_TEXT}.includes('Solved!')")

    async def finish(self):
        """Tap through the rest of a solved lesson, until another or the list of all is shown."""
        button = ".actions:not([aria-busy]) .turns-page[value=enter]:enabled"
        step = ""
        while step not in ("next lesson", "finish"):
            step = await self.until(f"document.querySelector('{button} span')?.textContent")
            await self.tap(button)


@asynccontextmanager
async def on_phone(folder, url, script=""):
    """Yield an upright phone that has opened `url`."""
    async with chromium(folder / "chromium", Phone) as browser:
        phone = await browser.open(await browser.new_profile(folder), url, UPRIGHT, script)
        yield phone
        assert phone.errors == []
