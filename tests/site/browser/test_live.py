"""The live cluster in a browser, and its guide."""

import asyncio

import pytest

from benchmarks.browser.site import see
from tests.site.browser.pages import (
    IN_BROWSER,
    click,
    click_singly,
    double_click,
    double_tap,
    opened,
    press,
    reload,
    see_hint,
    visit,
)
from tests.web.client import until
from tests.web.phone import on_phone

pytestmark = IN_BROWSER


@pytest.mark.parametrize("copy", ["paxos", "old"])
@pytest.mark.soak
async def test_a_failover_its_lab_and_a_search_that_is_cancelled(site, tmp_path, copy):
    async with visit(tmp_path, site.replace("paxos", copy) + "#live") as page:
        await opened(page, "#live")
        first = (await see(page, r"(L\d) is primary"))[1]
        await see(page, "load 0.5/s")
        await press(page, "p")
        await see(page, rf"(?!{first})L\d is primary")
        await see(page, r"[1-9]\d* answers?/s")
        await press(page, "r w O")
        await see(page, "time stands still")
        await press(page, "S")
        await until(lambda: len(list(tmp_path.glob("lab-A-*[lt]"))) == 2)
        await press(page, "B r i g h t enter")
        await see(page, "escape: cancel")
        await press(page, "escape")
        await see(page, r"Nothing found in \d+ random")


@pytest.mark.parametrize("press_twice", [double_click, double_tap])
async def test_a_double_click_on_next_fails_no_primary(site, tmp_path, press_twice):
    async with visit(tmp_path, f"{site}#live") as page:
        await see_hint(page, "is CHOSEN", "#guide")
        await press_twice(page, "#proceed")
        await see(page, "work-3")
        assert "is the primary" in await page.evaluate("document.querySelector('#guide').innerText")


@pytest.mark.soak
async def test_the_guide_leads_to_the_course_and_then_stays_away(site, tmp_path):
    async with visit(tmp_path, f"{site}#live") as page:
        for text in ("is CHOSEN", "is the primary", "took over, and"):
            await see_hint(page, text, "#guide")
            await click_singly(page, "#proceed")
        await opened(page, "#lesson=")
        await reload(page, "#live")
        await opened(page, "#live")
        await see_hint(page, "Press p")
        assert await page.evaluate("document.querySelector('#guide').hidden")


async def test_a_phone_slows_the_cluster_and_stops_it(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#live") as phone:
        await phone.see("reply #2")
        await phone.tap('#buttons .actions [value="-"]')
        await phone.see("SLOW MOTION")
        await phone.tap('#buttons .actions [value="p"]')
        await phone.see("▷")
        await phone.tap('#buttons .actions [value="space"]')
        await phone.see("STOPPED")
        await see_hint(phone, "You have stopped the cluster", "#guide")
        await phone.tap('#buttons .actions [value="+"]')
        await phone.see(r"(?=[^]*L\d is primary)^(?![^]*STOPPED)")


async def test_a_laptop_shows_the_panes_of_the_nodes(site, tmp_path):
    async with visit(tmp_path, f"{site}#live") as page:
        await page.resize(1440, 800)
        await see(page, r"A1 promised")


@pytest.mark.soak
async def test_a_hidden_tab_paints_nothing_and_keeps_its_primary(site, tmp_path):
    async def set_hidden(value):
        await page.evaluate(f"""
            Object.defineProperty(document, "hidden", {{ value: {value}, configurable: true }});
            document.dispatchEvent(new Event("visibilitychange"));""")

    async with visit(tmp_path, f"{site}#live") as page:
        await see(page, "work-1")
        await click(page, "#dismiss")
        await see_hint(page, "Press p")
        await set_hidden("true")
        await asyncio.sleep(5)
        resting = await page.evaluate("screenText()")
        await asyncio.sleep(5)
        assert await page.evaluate("screenText()") == resting
        await set_hidden("false")
        await see(page, "work-8")
        numbers = (await see(page, r"number +(.*)"))[1]
        assert numbers.split()[:2] == resting.partition("number")[2].split()[:2]
