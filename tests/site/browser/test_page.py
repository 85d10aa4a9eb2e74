"""What all views share: zoom, links, and what the browser has stored."""

import json
from itertools import pairwise

import pytest

from benchmarks.browser.site import see
from tests.released.stored import each_release_with
from tests.released.write_site import LAST_LESSON, LINK_KEYS, SITE_FOLDER, earlier_versions
from tests.site.browser.pages import (
    IN_BROWSER,
    SCRIPT,
    click,
    holds,
    opened,
    press,
    resize,
    see_hint,
    visit,
)
from tests.site.hosts import Answer, faulty_host
from tests.web.phone import UPRIGHT, on_phone

pytestmark = IN_BROWSER


@pytest.mark.soak
@each_release_with("site.json")
async def test_what_a_release_left_in_a_browser_opens(site, tmp_path, release):
    known = json.loads((release / "site.json").read_text(encoding="utf-8"))
    storage = json.dumps(known["storage"])
    restore = f"if (!localStorage.length) Object.assign(localStorage, {storage});"
    assert site.endswith(SITE_FOLDER)
    async with visit(tmp_path, f"{site}#course", restore) as page:
        await opened(page, f"#lesson={LAST_LESSON}")
        await press(page, "U")
        await see(page, r"the course: 1 of \d+ done")
        await page.evaluate(f"location.hash = {known['link']!r}")
        await see(page, f"move {len(LINK_KEYS)}")
        for address, code in known["code"].items():
            await page.evaluate(f"location.hash = {address!r}")
            await see(page, code.splitlines()[1])
            assert await page.evaluate("ace.edit('editor').getValue()") == code
            if "earlier" in known:
                assert await earlier_versions(page) == known["earlier"][address]


async def test_zooming_in_never_makes_letters_smaller_or_cuts_off_the_console(root, tmp_path):
    measure = """[
      terminal.options.fontSize,
      ...[...document.querySelectorAll("h1, p, nav")].map((e) => getComputedStyle(e).fontSize),
    ].map((size) => parseFloat(size) * devicePixelRatio)"""
    is_whole = """terminal.cols >= 60 && terminal.rows >= 16
      && ["offsetWidth", "offsetHeight"].every((side) =>
        document.querySelector(".xterm-screen")[side]
          <= document.querySelector("#terminal")[side] + 1)"""
    idle = Answer(200, SCRIPT)
    with faulty_host(root, lambda path: idle if path.endswith("/worker.js") else None) as link:
        async with visit(tmp_path, f"{link}a/paxos/#live") as page:
            await see(page, "Loading Python")
            for size in ((1366, 657), (1920, 950), (700, 900)):
                steps = []
                for zoom in (1, 1.1, 1.25, 1.5, 1.75, 2, 2.5, 3, 4):
                    await resize(page, size, zoom)
                    steps.append(await page.evaluate(measure))
                    assert await page.evaluate(is_whole), (size, zoom)
                for sizes in zip(*steps, strict=True):
                    # The emulated window is rounded to whole pixels.
                    assert all(after > 0.995 * before for before, after in pairwise(sizes)), sizes


async def test_a_link_that_cannot_be_copied_is_shown(site, tmp_path):
    refuse = "navigator.clipboard.writeText = Promise.reject; document.execCommand = () => false;"
    async with visit(tmp_path, f"{site}#grade", refuse) as page:
        await opened(page, "#grade")
        await click(page, "#copy")
        await see_hint(page, "refused to copy", "#message")
        assert await page.evaluate("document.activeElement.value") == f"{site}#grade=value"
        assert await page.evaluate("document.querySelector('#copy').textContent") == "Copy link"


async def test_a_phone_shows_the_table_of_verdicts_whole(site, tmp_path):
    measure = """(({ x, right }) => [x, right])(
      [...document.querySelectorAll("td")]
        .find((cell) => cell.textContent === "No fault was found.").getBoundingClientRect())"""
    async with on_phone(tmp_path, f"{site}paxos-manual/grade.html") as phone:
        await holds(phone, "document.readyState === 'complete' && document.links.length")
        left, right = await phone.evaluate(measure)
        assert right <= UPRIGHT[0]
        assert right - left > 0.75 * UPRIGHT[0]
        label = (
            "getComputedStyle(document.querySelector('[data-heading^=exit]'), '::before').content"
        )
        assert "exit code" in await phone.evaluate(label)
