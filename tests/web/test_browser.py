"""The page in real Chromium. Its screenshots stay in the test's folder: see `--basetemp`."""

from __future__ import annotations

import asyncio

import pytest

from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import read_scenario
from tests.tui.command import call
from tests.tui.lessons import SOLUTIONS
from tests.web.browser import CHROMIUM, chromium, until
from tests.web.client import server

pytestmark = [
    pytest.mark.real_time,
    pytest.mark.soak,
    pytest.mark.skipif(CHROMIUM is None, reason="there is no chromium on the PATH"),
]

NAME = "Ann <img src=x> =1+1"
SMALL = (700, 480)

KEYS = {"Tab": "\t", "Escape": "\x1b", "Backspace": "\x7f", " ": " ", "ArrowUp": "\x1b[A"}
KEYS |= {"ArrowDown": "\x1b[B", "ArrowRight": "\x1b[C", "ArrowLeft": "\x1b[D"}


async def read_the_introduction(tab):
    while await tab.expect("Task:", "page ") != "Task:":
        await asyncio.sleep(0.3)  # for the rest of the page
        if "Task:" not in tab.output:
            await tab.press("1" if "Answer with" in tab.output else "Enter")


async def test_two_visitors_solve_reload_and_download(tmp_path):
    downloads = tmp_path / "downloads"
    with server(tmp_path / "class", "--max-visitors", "2") as process:
        async with chromium(tmp_path / "chromium") as browser:
            profiles = [await browser.new_profile(downloads) for _ in range(3)]
            ann = await browser.open(profiles[0], process.link)
            await ann.expect_page("What is recorded")
            await ann.screenshot(tmp_path / "first.png")
            await ann.give_name(NAME)
            await ann.expect("lesson 1 of")
            await ann.expect_page(NAME)
            await read_the_introduction(ann)
            for move, key in enumerate(SOLUTIONS["two-phases"][0].split(), 1):
                await ann.press(key)
                await ann.expect(f"move {move}")
            await ann.expect("Solved!")
            await ann.screenshot(tmp_path / "solved.png")

            await ann.press("S")
            await until((downloads / "lab-A.toml").exists)
            await until((downloads / "lab-A.toml").read_text)
            assert perform(read_scenario(downloads / "lab-A.toml")).good
            await ann.reload()
            await ann.expect("lesson 2 of")

            namesake = await browser.open(profiles[1], process.link, SMALL)
            await namesake.expect_page("What is recorded")
            await namesake.screenshot(tmp_path / "first-small.png")
            await namesake.give_name(NAME)
            await namesake.expect("lesson 1 of")
            await read_the_introduction(namesake)
            await namesake.screenshot(tmp_path / "lesson-small.png")
            overflow = "(e => [e.scrollWidth - innerWidth, e.scrollHeight - innerHeight])"
            assert await namesake.evaluate(f"{overflow}(document.documentElement)") == [0, 0]
            for key, sequence in KEYS.items():
                await namesake.press(key)
                await until(lambda sent=["stdin", sequence]: namesake.sent[-1] == sent)
            await namesake.press("?")
            await namesake.expect("escape: close")

            late = await browser.open(profiles[2], process.link)
            await late.give_name("Late")
            await late.expect_page("The class is full")
            await late.screenshot(tmp_path / "full.png")

            lab = await browser.open(profiles[0], f"{process.link}lab")
            await lab.expect("what can happen next")
            await lab.evaluate("document.querySelector('summary').click()")
            await lab.screenshot(tmp_path / "lab.png")
            await ann.expect_page("another tab")
            await ann.screenshot(tmp_path / "replaced.png")

    for tab in (ann, namesake, late, lab):
        assert tab.errors == []
        assert [url for url in tab.requests if not url.startswith((process.link, "data:"))] == []
    report = call("serve", "--report", "--data-dir", str(tmp_path / "class")).stdout
    assert f"{NAME} (visitor 1): 1 solved" in report
    assert f"{NAME} (visitor 2): 0 solved" in report
