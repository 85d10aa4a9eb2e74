"""Visits the site in Chromium, and writes down what the browser keeps and a link to a branch."""

import asyncio
import json
import subprocess
from pathlib import Path

from benchmarks.browser.chromium import Page, chromium
from benchmarks.browser.site import KEEP_TERMINAL, hosted, see
from tests.tui.command import PROGRAM
from tests.tui.lessons import SOLUTIONS

SITE_FOLDER = "a/paxos/"
"""The keys in the browser's storage name it."""

SOLVED_LESSON = "two-phases"
LAST_LESSON = "adopt"
LINK_KEYS = ".>>"
COMMENT = "# Zoë 李 was here\n"


def write_site(folder: Path, host: Path) -> None:
    """Build the site below `host`, use it as a student does, and write `site.json`."""
    subprocess.run([*PROGRAM, "site", host / SITE_FOLDER], check=True)
    with hosted(host) as link:
        known = asyncio.run(_visit(link + SITE_FOLDER, host))
    text = json.dumps(known, indent=1, sort_keys=True)
    (folder / "site.json").write_text(text + "\n", encoding="utf-8")


async def _visit(site: str, scratch: Path) -> dict[str, object]:
    async with chromium(scratch / "chromium", Page) as browser:
        profile = await browser.new_profile(scratch)
        page = await browser.open(profile, f"{site}#course", (1366, 768), KEEP_TERMINAL)
        await _solve_first_lesson(page)
        await _go_to(page, f"lesson={LAST_LESSON}", "lesson 4 ")
        link = await _link_to_branch(page)
        code = {}
        earlier = {}
        for address, title in (("grade", "My Paxos"), ("grade=log", "My Paxos, for a .*log")):
            await _go_to(page, address, title)
            for attempt in ("first", "second"):
                await _edit(page, f"# My {attempt} attempt\n")
                await page.evaluate("document.querySelector('#reset').click()")
            code[address] = await _edit(page, COMMENT)
            earlier[address] = await earlier_versions(page)
        storage = await page.evaluate("JSON.stringify(localStorage)")
    return {"link": link, "code": code, "earlier": earlier, "storage": json.loads(storage)}


async def _go_to(page: Page, address: str, pattern: str) -> None:
    await page.evaluate(f"location.hash = {address!r}")
    await see(page, pattern)
    await asyncio.sleep(2)  # until it takes keys


async def _solve_first_lesson(page: Page) -> None:
    await see(page, "page 1 of")
    while "Task:" not in (screen := await page.evaluate("screenText()")):
        await page.press("1" if "Answer with" in screen else "Enter")
        await asyncio.sleep(1)
    for key in SOLUTIONS[SOLVED_LESSON][0].split():
        await page.press(key if len(key) == 1 else f"Arrow{key.title()}")
    await see(page, "Solved!")
    await asyncio.sleep(2)  # until the page knows that leaving loses nothing


async def _link_to_branch(page: Page) -> str:
    await _go_to(page, "single", "time stands still")
    for key in LINK_KEYS:
        await page.press(key)
    await see(page, f"move {len(LINK_KEYS)}")
    await asyncio.sleep(2)  # the address follows the screen
    link = await page.evaluate("location.hash")
    for _ in LINK_KEYS:
        await page.press("Backspace")  # or the page would ask about the moves
    await see(page, "move 0")
    await asyncio.sleep(2)
    return link


async def earlier_versions(page: Page) -> list[str]:
    """Return the texts that the menu offers for the open exercise, newest first."""
    options = "[...document.querySelectorAll('#versions option:enabled')]"
    return json.loads(await page.evaluate(f"JSON.stringify({options}.map(({{value}}) => value))"))


async def _edit(page: Page, comment: str) -> str:
    """Add a comment to the code of the open exercise, and return that code."""
    editor = "ace.edit('editor')"
    await page.evaluate(f"{editor}.session.insert({{row: 0, column: 0}}, {json.dumps(comment)})")
    return await page.evaluate(f"{editor}.getValue()")
