"""What the page shows while it loads, and when it cannot."""

import threading

import pytest

from benchmarks.browser.chromium import Page, chromium
from benchmarks.browser.site import KEEP_TERMINAL, see
from tests.site.browser.pages import (
    IN_BROWSER,
    SCRIPT,
    holds,
    open_page,
    opened,
    press,
    reload,
    see_hint,
    visit,
)
from tests.site.hosts import Answer, faulty_host
from tests.web.client import until

pytestmark = IN_BROWSER

HTML = {"Content-Type": "text/html"}

ELSEWHERE = {"Location": "http://127.0.0.1:1/file"}  # the page's policy stops the browser before


@pytest.mark.soak
async def test_a_browser_without_webassembly_gets_a_sentence(site, tmp_path):
    async with open_page(tmp_path, site, "delete window.WebAssembly;") as page:
        await until(lambda: page.errors)
        await see(page, "WebAssembly is missing or switched off")


async def test_the_page_is_worth_reading_before_its_scripts_arrive(root, tmp_path):
    released = threading.Event()

    def hold_back(path):
        if path.endswith(".js"):
            released.wait()

    with faulty_host(root, hold_back) as link:
        try:
            async with visit(tmp_path, f"{link}a/paxos/#lesson=02") as page:
                await see(page, "(?s)Paxos lets them agree.*Lesson 2: A majority.*Loading the page")
                await holds(page, "document.querySelector('img').naturalWidth")
                await page.evaluate("location.hash = 'wrong=s04'")
                await see(page, "Scenario S04, with a wrong rule: ")
        finally:
            released.set()


async def test_the_introduction_waits_for_its_reader_only_at_the_first_visit(site, tmp_path):
    picture = "document.querySelector('img').src"
    async with visit(tmp_path, site) as page:
        await see(page, "Starting Python")
        assert (await page.evaluate(picture)).endswith("/failover-still.svg")
        await see(page, "(?s)Paxos lets them agree.*Take the course.*Everything has loaded")
        assert (await page.evaluate(picture)).endswith("/failover.svg")
        assert await page.evaluate("location.hash") == ""
        await press(page, "enter")
        await opened(page, "#live")
        await see_hint(page, "is CHOSEN", "#guide")
        await reload(page, site)
        await opened(page, "#live")


async def test_the_progress_bar_counts_megabytes(root, tmp_path):
    released = threading.Event()

    def hold_back(path):
        if path.endswith("code.zip"):
            released.wait()

    with faulty_host(root, hold_back) as link:
        try:
            async with visit(tmp_path, f"{link}a/paxos/") as page:
                await see(page, r"Loading Python: [1-9]\d*\.\d of \d+\.\d MB")
        finally:
            released.set()


@pytest.mark.parametrize(
    ("ending", "answer", "cause"),
    [
        (".js", Answer(302, ELSEWHERE), "this host redirects its files"),
        (".wasm", Answer(302, ELSEWHERE), "this host redirects its files"),
        ("/draft.js", Answer(404, HTML), r"could not deliver draft.js \(error 404\)"),
        ("/xterm.js", Answer(503, HTML), r"could not deliver xterm.js \(error 503\)"),
        ("/pyodide.js", Answer(200, HTML), "sends pyodide.js as text/html"),
        ("/guide.js", Answer(200, SCRIPT, b"a ?? ?? b"), "too old for its scripts"),
        (".wasm", Answer(200, HTML, b"Log in"), "a damaged pyodide.asm.wasm: 6 bytes"),
    ],
)
async def test_a_host_that_keeps_the_site_from_starting_is_named(
    root, tmp_path, ending, answer, cause
):
    with faulty_host(root, lambda path: answer if path.endswith(ending) else None) as link:
        async with open_page(tmp_path, f"{link}a/paxos/") as page:
            await see(page, cause)


async def test_an_error_that_follows_from_a_missing_script_does_not_replace_the_cause(
    root, tmp_path
):
    cause = r"could not deliver xterm.js \(error 503\)"
    missing = Answer(503, HTML)
    with faulty_host(root, lambda path: missing if path.endswith("/xterm.js") else None) as link:
        async with open_page(tmp_path, f"{link}a/paxos/") as page:
            await until(lambda: page.errors)
            await see(page, cause)


async def test_a_browser_that_cannot_compile_python_is_told(root, tmp_path):
    size = next(root.glob("a/paxos/*/*.wasm")).stat().st_size
    unknown_section = Answer(200, {}, b"\0asm\1\0\0\0\x7e".ljust(size, b"\0"))
    with faulty_host(
        root, lambda path: unknown_section if path.endswith(".wasm") else None
    ) as link:
        async with visit(tmp_path, f"{link}a/paxos/") as page:
            await see(page, "this browser cannot compile it")


async def test_a_site_that_is_opened_as_a_file_says_so(root, tmp_path):
    async with chromium(tmp_path, Page) as browser:
        address = (root / "a/paxos/index.html").as_uri()
        page = await browser.open(
            await browser.new_profile(tmp_path), address, script=KEEP_TERMINAL
        )
        await see(page, "cannot run from a file")
