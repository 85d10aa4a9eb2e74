"""Wherever the user is, a change to the cluster is shown, and any other key leaves them there."""

import asyncio
from contextlib import asynccontextmanager

import pytest
from textual import events

from paxos_engine import ClusterConfig
from paxos_tui.console.handlers import seek
from paxos_tui.timeline import timeline
from tests.tui.driving import open_console, painted, warnings_of

PASTE = "\x1b[200~incr a\nincr b\x1b[201~"

PLACES = {
    "the past": ["up", "up"],
    "the present": [],
    "paused": ["space"],
    "scrolled": ["wheel"],
    "an explanation": ["up", "enter"],
    "the nodes' panes": ["up", "@"],
    "a list": ["up", "tab", "up"],
}

CHANGES = {
    "s": (["s", "type incr apples"], "incr apples"),
    "b": (["b", "type 1"], "burst-1"),
    "w": (["w"], "load 20/s"),
    "W": (["W", "type 3"], "load 3/s"),
    "paste": (["s", "paste", "enter", "enter"], "incr b"),
    "mouse": (["click w load"], "load 20/s"),
    "palette": (["palette steady load"], "load 20/s"),
    "1": (["1"], "A1 failed"),
    "a": (["a"], "ADVERSARY ON"),
    "X": (["X", "type A1"], "SPLIT"),
    "C": (["C", "enter"], "L1 crashed"),
}
"""The steps of each change, and a text that it brings to the screen."""

NO_CHANGES = [
    *([key, "escape"] for key in "sbWXCKD#"),
    ["s", "enter"],
    ["s", "paste", "enter", "escape"],
    ["D", "type no"],
    ["9"],
    ["h"],
]

in_every_place = pytest.mark.parametrize("place", PLACES)


async def do(console, steps):
    main = console.app.main
    for step in steps:
        verb, _, text = step.partition(" ")
        if verb == "type":
            await console.type(text)
        elif verb == "paste":
            await console.send(PASTE)
        elif verb == "click":
            await console.pilot.click(main.footer, offset=(main.footer.text.index(text), 0))
        elif verb == "wheel":
            await console.pilot._post_mouse_events([events.MouseScrollUp], main.ladder)
        elif verb == "palette":
            await console.press(":", *text)
            await asyncio.sleep(0.5)
            await console.press("enter")
        else:
            await console.press(step)
    await console.next_frame()


@asynccontextmanager
async def console_at(place, after=()):
    async with open_console((80, 24)) as console:
        console.cluster.submit("incr x")
        await console.wait_for_answers(1)
        await do(console, [*after, *PLACES[place]])
        assert console.app.timeline.is_now == (place == "the present")
        yield console


def whereabouts(console):
    app = console.app
    moment = "now" if app.timeline.is_now else app.timeline.seq
    return moment, app.screen, app.main.active, app.main.is_explaining


@pytest.mark.quick_one_in(51)
@pytest.mark.parametrize("change", CHANGES)
@in_every_place
async def test_a_change_is_shown_in_the_present_and_in_the_same_pane(place, change):
    steps, text = CHANGES[change]
    async with console_at(place) as console:
        pane = console.app.main.active
        await do(console, steps)
        assert console.app.timeline.is_now
        assert console.app.main.active == pane
        await console.until(lambda: text in painted(console))


@pytest.mark.quick_one_in(7)
@in_every_place
async def test_what_is_cancelled_or_refused_leaves_the_user_there(place):
    async with console_at(place) as console:
        before = whereabouts(console)
        for steps in NO_CHANGES:
            await do(console, steps)
            assert whereabouts(console) == before, steps


@pytest.mark.quick_one_in(7)
@in_every_place
async def test_stopping_a_load_leaves_the_user_there(place):
    async with console_at(place, after="w") as console:
        before = whereabouts(console)
        await console.press("w")
        assert not console.app.submit.has_workload
        assert whereabouts(console) == before


@pytest.mark.parametrize(
    "place",
    [
        pytest.param(place, marks=[] if place in ("the past", "the present") else pytest.mark.slow)
        for place in PLACES
    ],
)
async def test_escape_during_a_jump_returns_there(place, monkeypatch):
    async with console_at(place) as console:
        app = console.app
        before = whereabouts(console)
        selection = app.timeline.log.selection
        monkeypatch.setattr(timeline, "CHUNK", 1)
        for budget in ("MAX_WAIT_SECONDS", "WORK_SECONDS", "SLICE_SECONDS"):
            monkeypatch.setattr(seek, budget, 0)
        for _ in range(2):
            app.time.event(100)
            await console.until(lambda: app.timeline.seq < 100)
            await console.tap("escape")
            assert console.last_message() == "Cancelled."
            assert whereabouts(console) == before
            assert not selection or app.timeline.log.selection.seq == selection.seq


def lit_keys(console):
    return [entry.key[0] for entry in console.app.main.footer.entries if entry.is_on]


@pytest.mark.quick_one_in(35)
@pytest.mark.parametrize("key", "xwpa1")
@in_every_place
async def test_a_lit_key_switches_off(place, key):
    async with console_at(place, after=key) as console:
        assert lit_keys(console) == [key]
        await console.press(key)
        await console.until(lambda: not lit_keys(console))


@pytest.mark.slow
async def test_a_click_finds_a_lit_key_that_has_moved_for_h():
    async with console_at("the present", after="wa1x") as console:
        keys = " s submit  1-5 FAIL NODE  p primary  a ADVERSARY  w LOAD  h heal  ? help  q quit"
        assert console.app.main.footer.text == keys
        await do(console, ["click a ADVERSARY"])
        assert console.cluster.faults.profile == "calm"


def warnings(console):
    return " ".join(warnings_of(console.app.main._status))


@pytest.mark.quick_one_in(21)
@pytest.mark.parametrize(
    ("keys", "warning"), [("123", "No quorum"), ("5x", "No quorum"), ("[]", "No leader")]
)
@in_every_place
async def test_a_cluster_that_cannot_choose_says_so_until_it_can(place, keys, warning):
    async with console_at(place) as console:
        await do(console, keys)
        assert warning in warnings(console), "beside the message of the key"
        await console.wait_for_status("Press r to recover.")
        assert warning in warnings(console)
        await do(console, "a")
        assert warning in warnings(console), "beside a longer message"
        await do(console, "r")
        assert warning not in console.status() + warnings(console)


@pytest.mark.slow
async def test_a_folded_log_has_the_same_lines_after_a_visit_to_the_lab():
    async with console_at("the past", after="ww") as console:
        lines = console.ladder()
        await console.press("O")
        await console.until(lambda: console.app.timeline.takes_moves)
        await do(console, [".", "escape"])
        assert console.ladder() == lines


@pytest.mark.slow
async def test_a_fault_in_the_last_row_is_not_repeated_below_the_cursor():
    async with open_console((80, 24), ClusterConfig(seed=2)) as console:
        for key in (*"123aa", "up"):
            await console.press(key)
            await asyncio.sleep(3)
        lines = console.app.timeline.log.lines()
        assert "network is calm" in console.cursor_row()
        assert len({line.seq for line in lines}) == len(lines)


async def test_r_shows_the_present_only_if_it_has_recovered_a_node():
    async with console_at("the past", after="3") as console:
        console.cluster.crash("A2", "wipe")
        await asyncio.sleep(0.5)
        await console.press("r")
        assert not console.cluster.is_failed("A3")
        assert console.app.timeline.is_now
        assert "A2 is wiped" in console.last_message()
        await console.press("up", "up")
        before = whereabouts(console)
        await console.press("r")
        assert whereabouts(console) == before
