"""The course in a browser, with keys and with taps."""

import json

import pytest

from benchmarks.browser.chromium import Page, chromium
from benchmarks.browser.site import KEEP_TERMINAL, see
from tests.layers import ROOT
from tests.site.browser.pages import IN_BROWSER, holds, opened, press, reload, see_hint, visit
from tests.tui.lessons import COURSE, SOLUTIONS
from tests.web.phone import LESSON_TEXT, SIDEWAYS, UPRIGHT, on_phone

pytestmark = IN_BROWSER


async def solve(page, name):
    await opened(page, f"#lesson={name}")
    while (found := await see(page, r"Task:|page (\d+) of"))[1]:
        await press(page, "1" if "Answer with" in await page.evaluate("screenText()") else "enter")
        await see(page, rf"Task:|page {int(found[1]) + 1} of")
    await press(page, SOLUTIONS[name][0])
    await see(page, "Solved!")
    await see_hint(page, "Solved!", "#reading")  # from now on, the page asks nothing


async def test_the_menu_asks_about_a_lessons_moves_only_until_it_is_solved(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#lesson=replace") as phone:
        await phone.read_introduction()
        await phone.tap_key("l")
        await see_hint(phone, "Move 1", "#announcer")
        await phone.tap("nav a[href='#lab']")
        await see_hint(phone, "Your attempt at lesson 5 has 1 unsaved move.", "dialog[open]")
        await phone.tap("dialog [value=stay]")
        for move in (2, 3, 4):
            await phone.tap_key(">")
            await see_hint(phone, f"Move {move}", "#announcer")
        await phone.tap("nav a[href='#lab']")
        await opened(phone, "#lab=")


async def test_a_task_is_restarted_by_a_tap_after_its_solution_has_played(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#lesson=replace") as phone:
        await phone.read_introduction()
        await phone.tap_key("V")
        await phone.until(f"{LESSON_TEXT}.includes('Solved!')")
        assert await phone.evaluate("!document.querySelector('.actions [value=home]').disabled")
        await phone.tap_key("home")
        await phone.see("what can happen first")
        await phone.tap_key("l")
        await phone.until(f"{LESSON_TEXT}.includes('Task:')")


async def test_a_lesson_is_solved(site, tmp_path):
    async with visit(tmp_path, f"{site}#course") as page:
        await solve(page, next(iter(SOLUTIONS)))


@pytest.mark.soak
async def test_every_lesson_is_solved_and_progress_survives_a_reload(site, tmp_path):
    async with visit(tmp_path, f"{site}#course") as page:
        for number, name in enumerate(SOLUTIONS):
            await solve(page, name)
            if number == 0:
                await reload(page, "#course")
            else:
                await press(page, "J")
            if number + 1 == len(COURSE.required):
                await see(page, "You have finished the course")
                await press(page, "down enter")
        statuses = await page.evaluate("localStorage['paxos-tui /a/paxos/ statuses']")
        assert json.loads(statuses) == dict.fromkeys(SOLUTIONS, "solved")


async def test_a_lesson_is_solved_by_taps(site, tmp_path):
    async with on_phone(tmp_path, f"{site}#lesson=log") as phone:
        await phone.see("page 1 of")
        await phone.double_tap(".actions [value=enter]")
        await phone.until("!document.querySelector('.actions').ariaBusy")
        await phone.see("page 2 of")
        assert "instance table" in await phone.evaluate(LESSON_TEXT)
        font = "getComputedStyle(document.querySelector('#lesson p')).fontSize"
        assert await phone.evaluate(font) == "16px"
        assert not await phone.has_soft_keyboard()
        await phone.solve(SOLUTIONS["log"][0])
        assert not await phone.has_soft_keyboard()
        assert await phone.small_controls() == []
        await phone.resize(*SIDEWAYS)
        assert await phone.small_controls() == []
        await phone.see(".{70}")
        await phone.see("Solved!")  # the console has its text back
        await phone.resize(*UPRIGHT)
        await phone.see("^(?![^]*.{70})")  # a screen reader gets nothing of the wider screen


@pytest.mark.soak
@pytest.mark.timeout(900)  # the buttons ignore taps for half a second on each new page
async def test_every_lesson_is_solved_by_taps(site, tmp_path):
    # The list fits only once the console has grown into the room of the lesson's text.
    whole_list = "(?:\\n.*)*?".join(rf"\n{lesson.label} .*" for lesson in COURSE.lessons)
    async with on_phone(tmp_path, f"{site}#course") as phone:
        for lesson in COURSE.lessons:
            if lesson.is_optional and lesson is COURSE.chapter(lesson.chapter)[0]:
                await phone.see(whole_list)
                await phone.tap_line(f"{lesson.label} {lesson.scenario.title}")
            await phone.see(f"^lesson {lesson.label} ")
            await phone.solve(SOLUTIONS[lesson.scenario.id][0])
            await phone.finish()
        await phone.see(f"the course: {len(COURSE.required)} of {len(COURSE.required)} done")
        assert (await phone.see(whole_list))[0].count(" solved") == len(COURSE.lessons)


@pytest.mark.soak
async def test_a_link_and_the_results_of_0_5_0_open_and_another_tab_adds_to_them(site, tmp_path):
    link = (ROOT / "tests/site/link-0.5.0.txt").read_text().strip()
    key = "paxos-tui /a/paxos/ statuses"
    stored = f"""localStorage[{key!r}] ??= '{{"two-phases":"solved"}}';"""
    async with chromium(tmp_path, Page) as browser:
        profile = await browser.new_profile(tmp_path)
        page = await browser.open(profile, site + link, script=KEEP_TERMINAL + stored)
        await see(page, "came with the link")
        await see(page, "move 8")
        await page.evaluate("location.hash = 'course'")
        await opened(page, "#lesson=majority")
        other = await browser.open(profile, f"{site}#grade")
        await opened(other, "#grade")
        await other.evaluate(f"""localStorage[{key!r}] = '{{"adopt":"solved"}}'""")
        await holds(other, f"localStorage[{key!r}].includes('two-phases')")
        await press(page, "U")
        await see(page, r"2 of \d+ done")
