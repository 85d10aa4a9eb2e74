"""The live cluster on small phones: its columns, its buttons and its guide. The tests share one."""

import re

import pytest
import pytest_asyncio

from benchmarks.browser.site import KEEP_TERMINAL
from paxos_engine import Lab
from tests.site.browser.pages import IN_BROWSER, choose, click, resize, see_hint
from tests.web.phone import UPRIGHT, on_phone

pytestmark = [*IN_BROWSER, pytest.mark.asyncio(loop_scope="module")]

SIZES = ((320, 568), (360, 640), (375, 667), (667, 375))

LINES = r"screenText().split('\n').map((line) => line.slice(0, terminal.cols))"

IS_PAINTED = f"""((lines) => lines[0].trimEnd().endsWith("SAFE")
  && lines[0].trimEnd().length >= terminal.cols - 1)({LINES})"""
"""Whether the console has followed the terminal's size."""

PLACES = """[...document.querySelectorAll(".actions button")]
  .map((button) => [button.value, button.getBoundingClientRect().toJSON()])"""

MISFITS = """[...document.querySelectorAll(".actions button")].filter((button) => {
  const box = button.getBoundingClientRect();
  const isOutside = (inner, outer) =>
    inner.left < outer.left - 0.5 || inner.right > outer.right + 0.5
    || inner.top < outer.top - 0.5 || inner.bottom > outer.bottom + 0.5;
  return isOutside(box, button.parentElement.getBoundingClientRect())
    || [...button.children].some((text) => isOutside(text.getBoundingClientRect(), box));
}).map((button) => button.textContent)"""
"""The buttons that are scrolled out of the bar, or whose text spills over."""


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def phone(site, tmp_path_factory):
    async with on_phone(tmp_path_factory.mktemp("phone"), f"{site}#lab", KEEP_TERMINAL) as phone:
        await phone.see("move 0")
        yield phone


async def open_view(phone, name):
    """Open a view on an upright phone, and wait until it takes taps."""
    await resize(phone, UPRIGHT)
    await click(phone, f"nav a[href='#{name}']")
    await phone.evaluate("document.querySelector('dialog[open] [value=leave]')?.click()")
    await phone.see("move 0" if name == "lab" else r"load 0.5/s\. L\d is primary")
    await phone.until("document.querySelector('#notice').hidden")


async def open_cluster(phone):
    await phone.evaluate("localStorage.clear()")  # a guide that was finished stays away
    await open_view(phone, "lab")  # or the cluster of the test before could be taken for it
    await open_view(phone, "live")


def button(key):
    return f"document.querySelector('#buttons [value=\"{key}\"]')"


async def says(phone, key, label):
    await phone.until(f"{button(key)}?.lastChild.textContent.startsWith({label!r})")


async def test_the_guide_follows_a_takeover_in_slow_motion_and_a_look_back(phone):
    await open_cluster(phone)
    await phone.tap_key("-")
    await phone.see(r"timers .*[◀▶].*L\d:? pre-vote")
    await phone.see(r"▷.*accept #")
    await phone.tap_key("space")
    screen = (await phone.see("STOPPED[^]*"))[0]
    proposed = max(map(int, re.findall(r"accept #(\d+)", screen)))
    await phone.tap_key("p")
    await phone.tap_key("space")
    await see_hint(phone, "Another takes over", "#guide")
    await phone.tap_key("up")
    await see_hint(phone, "You are looking at the past", "#guide")
    await phone.tap_key("end")
    await see_hint(phone, "★ took over.", "#guide")
    await phone.tap_key("+")
    await see_hint(phone, f"went on with #{proposed + 1}.", "#guide")


async def test_a_phone_steps_loses_messages_starts_phase_1_and_replays_a_round(phone):
    await open_cluster(phone)
    await phone.see(r"reply #\d")
    for key in ("w", "-", "-", "-"):
        await phone.tap_key(key)
    await phone.see("travels for 4 s")
    await phone.tap_key("space")
    await phone.see("STOPPED")
    await phone.tap('.actions [value="%"]')
    await phone.see(r"L\d was told to start phase 1")
    await phone.tap_key("space")
    await phone.see("▷.*prepare")
    await phone.tap_key("space")
    await phone.tap('.actions [value="."]')
    await phone.see("STOPPED[^]*◁.*promise")
    await phone.tap('.actions [value="L"]')
    await phone.see("The messages in flight were lost")
    for _ in range(3):  # to the prepare
        await phone.tap_key("up")
    await says(phone, "space", "play")
    await phone.tap_key("space")
    await says(phone, "space", "pause")
    await phone.see("SLOW MOTION[^]*[▷◁]")


async def test_all_nodes_and_all_buttons_fit(phone):
    await open_cluster(phone)
    await phone.tap_key("p")
    await phone.see(r"number .*2\.L")
    await phone.tap_key("-")
    await phone.see("SLOW MOTION")
    for size in (*SIZES, UPRIGHT):
        await resize(phone, size)
        await phone.until(f"{IS_PAINTED} && /A3 +A4 +A5/.test({LINES}[1])")
        assert await phone.evaluate(MISFITS) == [], size
    await phone.see(r"A5[^]*number .*2\.L")
    lines = await phone.evaluate(LINES)
    columns = [name.start() for name in re.finditer(r"[LA]\d", lines[1])]
    numbers = next(line for line in lines if "number" in line)[: columns[-1] + 3]
    spans = [word.span() for word in re.finditer(r"\S+", numbers)][1:]
    assert len(columns) == 7
    for x, (start, end) in zip(columns, spans, strict=True):
        assert start - 1 <= x < end, lines[:5]


async def test_no_label_spills_over_in_the_lab_or_in_a_scenario_which_can_be_slowed(phone):
    await open_view(phone, "lab")
    for address, key in (("lab", "backspace"), ("scenario=S04", ">")):
        await phone.evaluate(f"location.hash = {address!r}")
        await phone.until(f"document.querySelector('#notice').hidden && Boolean({button(key)})")
        await says(phone, key, "undo" if address == "lab" else "next")
        for size in SIZES:
            await resize(phone, size)
            assert await phone.evaluate(MISFITS) == [], size
    for _ in range(4):
        await phone.tap('.actions [value="-"]')
    await phone.see("in slow motion|SLOW MOTION")


async def test_a_node_that_is_left_out_is_mentioned_beside_any_title(phone, tmp_path):
    (file,) = Lab(acceptors=9).save(tmp_path / ("long" * 12))
    await open_view(phone, "lab")
    await resize(phone, (375, 667))
    await choose(phone, file)
    await phone.see(r"long.*\d+ nodes hidden")


async def test_a_button_keeps_its_place_and_says_what_the_next_tap_does(phone):
    await open_cluster(phone)
    primary = (await phone.see(r"(L\d) is primary"))[1]
    await says(phone, "-", "slow motion")
    places = await phone.evaluate(PLACES)
    steps = [
        ("-", "space", "stop"),
        ("space", "space", "go on"),
        ("up", "space", "play"),
        ("end", "space", "go on"),
        ("p", "p", f"recover {primary}"),
        ("+", "-", "slow motion"),
        ("p", "p", "fail primary"),
        ("1", "1", "recover A1"),
        ("x", "x", "heal"),
        ("w", "w", "start load"),
    ]
    for tapped, key, label in steps:
        await phone.tap_key(tapped)
        await says(phone, key, label)
        assert await phone.evaluate(PLACES) == places, tapped
    assert await phone.evaluate(f"{button('+')}.disabled && {button('end')}.disabled")
    await phone.tap_key("s")
    await says(phone, "enter", "submit")
