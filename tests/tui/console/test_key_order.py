"""Any sequence of keys has the same result in one burst as one by one."""

import asyncio
import random

import pytest
from textual import events
from textual.widgets import Input

from paxos_tui.console import keyboard
from paxos_tui.console.screens.prompt import QuitScreen
from paxos_tui.console.screens.work import Job, WorkScreen
from paxos_tui.console.textual_private.key_parser import KeyParser
from paxos_tui.timeline.lab import as_lab
from tests.tui.driving import key_event, open_console, open_trace, painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import lesson
from tests.work_budget import seeds

EDITING = "backspace backspace left right home end delete ctrl+u ctrl+w shift+left"
MOVING = "up down up down pageup pagedown tab shift+tab enter escape"

# The console, the keys that begin each burst, and those that may follow; a comma joins a few.
# Keys that start playback are left out, since its result depends on the time.
PLACES = {
    "prompt": (open_lab, "s", f"a k 1 . {EDITING} up down enter,s escape,s"),
    "filter": (open_trace, "/", f"A 1 c {EDITING} enter,up,enter,/ escape,/ enter,tab,down,/"),
    "palette": (
        open_trace,
        "escape :",
        "z,o,o s,h,o,w s,h,o,w,x,x,backspace,backspace h,e,l,p,home,delete,h"
        " down,up pagedown,pageup ctrl+u enter,escape,: escape,:",
    ),
    "panes": (open_trace, "", f"{MOVING} home end z n m e l,g l,down,enter ? i #,2,enter"),
    "lab": (open_lab, "", f"{MOVING} . . > l * T left right backspace Z m 1 R,o,w,down,enter"),
    "lesson": (
        lambda: open_lab(lesson("majority")),
        "enter",
        "enter enter enter 1 2 up down backspace . > l H tab ?,escape U,down,enter",
    ),
}


def random_bursts(place, seed):
    """Return bursts of keys. The first seed is the quick test, and the palette is slow."""
    count, length = (4, 8) if seed else (1, 2) if place == "palette" else (2, 6)
    _, first, others = PLACES[place]
    rng = random.Random(f"{place} {seed}")
    groups = (rng.choices(others.split(), k=length) for _ in range(count))
    return [first.split() + ",".join(group).split(",") for group in groups]


async def results(place, bursts, pause):
    """Return what the console shows and holds after each burst."""
    found = []
    async with PLACES[place][0]() as console:
        app = console.app
        for burst in bursts:
            for key in burst:
                app.post_message(key_event(key))
                if pause:
                    await asyncio.sleep(pause)
            await asyncio.sleep(0.01)
            await console.until(lambda: not app.keyboard.is_delivering)
            await asyncio.sleep(0.7)  # the palette says after half a second that nothing matches
            message = console.last_message()
            app.dialogs.clear_status()  # or its age would count
            app.frame()
            await console.pilot.pause()
            fields = [(field.value, field.selection) for field in app.screen.query(Input)]
            lab = as_lab(app.timeline)
            state = (message, fields, type(app.focused), console.position, lab and lab.moves)
            found.append((burst, state, painted(console).splitlines()))
    return found


@pytest.mark.slow
@seeds(1, 6)
@pytest.mark.parametrize("place", PLACES)
async def test_a_burst_has_the_result_of_slow_typing(place, seeds, monkeypatch):
    if place != "palette":  # its search waits for a timer
        # Any delay on the virtual clock would by itself let all widgets finish.
        monkeypatch.setattr(keyboard, "POLL_SECONDS", 0)
    for seed in seeds:
        bursts = random_bursts(place, seed)
        assert await results(place, bursts, 0) == await results(place, bursts, 0.15), seed


async def test_a_prompt_is_edited_in_order():
    async with open_lab() as console:
        console.press_at_once("sqzax")
        for key in ("backspace", "b", "home", "c"):
            console.app.post_message(key_event(key))
        console.press_at_once("\r")
        await console.until(lambda: console.timeline.moves)
        assert "cqzab" in console.timeline.moves[0]


@pytest.mark.slow
async def test_enter_does_not_pick_from_an_outdated_search():
    async with open_lab() as console:
        console.press_at_once(":###\r")
        await asyncio.sleep(1)
        assert console.app.screen.query_one(Input).value == "###"


async def test_nodes_and_background_work_make_way_for_every_key_of_a_burst():
    async with open_console() as console:
        app = console.app
        seen = []

        def zoom():
            seen.append((app.viewer.key_waits(), console.cluster.ui_priority.is_user_active()))

        app.handlers.display.zoom = zoom
        console.press_at_once("zzz")
        await console.until(lambda: len(seen) == 3 and not app.viewer.key_waits())
        assert seen[:2] == [(True, True)] * 2


async def test_a_long_seek_rests_while_a_key_waits():
    async with open_lab() as console:
        app = console.app
        slices = []
        released = asyncio.Event()
        app.time._run_slice = lambda: slices.append(len(console.timeline.moves))
        app.main.footer.call_later(released.wait)
        console.press_at_once(".")
        app.time._schedule_slice(True)
        await asyncio.sleep(0.1)
        released.set()
        await console.until(lambda: slices)
        assert slices == [1]


@pytest.mark.slow
async def test_keys_wait_for_a_job_but_quitting_does_not():
    async with open_lab() as console:
        app = console.app
        job = Job("Working.", lambda _: None, can_cancel=False)
        app.dialogs.open(WorkScreen(job))
        console.press_at_once("..")
        await asyncio.sleep(1)
        assert not console.timeline.moves
        job.future.set_result(None)
        await console.until(lambda: len(console.timeline.moves) == 2)

        app.dialogs.open(WorkScreen(Job("Working.", lambda _: None, can_cancel=False)))
        for key in (".", "ctrl+q"):
            app.post_message(key_event(key))
        await console.until(lambda: app.return_code == 0)
        assert len(console.timeline.moves) == 2


@pytest.mark.slow
@pytest.mark.parametrize(("ignores_keys", "moves"), [(False, 1), (True, 0)])
async def test_a_job_that_can_be_cancelled_keeps_other_keys_but_takes_q(ignores_keys, moves):
    async with open_lab() as console:
        app = console.app
        job = Job("Working.", lambda _: None, ignores_keys=ignores_keys)
        app.dialogs.open(WorkScreen(job))
        console.press_at_once(".")
        await asyncio.sleep(0.3)
        job.future.set_result(None)
        await asyncio.sleep(0.3)
        assert len(console.timeline.moves) == moves

        app.dialogs.open(WorkScreen(Job("Working.", lambda _: None)))
        console.press_at_once("q")
        if moves:
            await console.until(lambda: isinstance(app.screen, QuitScreen))
            console.press_at_once("q")
        await console.until(lambda: app.return_code == 0)


async def test_a_stuck_widget_does_not_block_the_keys(monkeypatch):
    monkeypatch.setattr(keyboard, "MAX_POLLS", 20)
    async with open_lab() as console:
        released = asyncio.Event()
        console.app.main.footer.call_later(released.wait)
        console.press_at_once(".")
        await asyncio.sleep(0.01)
        assert not console.timeline.moves
        await console.until(lambda: console.timeline.moves)
        released.set()


def parse(chunks):
    parser = KeyParser()
    found = [event for chunk in chunks for event in parser.feed(chunk)]
    return [event.text if isinstance(event, events.Paste) else event.key for event in found]


@pytest.mark.parametrize("line_end", ["\r", "\n", "\r\n"])
def test_every_line_end_is_one_enter(line_end):
    assert parse(f"a{line_end}{line_end}b") == ["a", "enter", "enter", "b"]


def test_bytes_give_the_same_keys_however_they_are_split():
    keys = {
        "s": ["s"],
        "\x1b[A": ["up"],
        "\x1bOP": ["f1"],
        "\x1bb": ["ctrl+left"],
        "\x1b\x7f": ["ctrl+w"],
        "\x1bs": ["escape", "s"],
        "\x1b1": ["escape", "1"],
        "\x1b\r": ["escape", "enter"],
        "\x1b\x1b.": ["escape", "escape", "full_stop"],
        "\x1b\x1b[B": ["escape", "down"],
        "\x1b[200~a\x1bz\x1b[201~": ["a\x1bz"],
    }
    for seed in range(100):
        rng = random.Random(seed)
        typed = rng.choices(list(keys), k=8)
        text = "".join(typed)
        at = rng.randrange(1, len(text))
        assert parse([text[:at], text[at:]]) == [
            key for character in typed for key in keys[character]
        ], seed
