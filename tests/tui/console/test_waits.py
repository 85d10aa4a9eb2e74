"""A command's wait does not include the console's painting, which pauses the nodes."""

import asyncio

import pytest

from tests.tui.driving import open_console
from tests.tui.textual_time import use_virtual_time

PAINT_SECONDS = 0.04


def slow_down_painting(app, virtual_time):
    """Let frames and keys take time, as in a large terminal. Nodes run until a paint begins."""
    on_paint_started = app._scheduler.on_paint_started
    app._scheduler.on_paint_started = lambda: (virtual_time.sleep(0.001), on_paint_started())
    call_later = asyncio.get_running_loop().call_later
    end_painting = app._end_painting
    on_key_painted = app._on_key_painted
    app._end_painting = lambda: call_later(PAINT_SECONDS, end_painting)
    app._on_key_painted = lambda number: call_later(PAINT_SECONDS, on_key_painted, number)


def pause_with_the_screen(virtual_time, cluster):
    """Let the workers stand still during a pause, as their threads do."""
    step = virtual_time._step
    virtual_time._step = lambda worker: 0.001 if cluster.ui_priority.remaining else step(worker)


@pytest.mark.slow
async def test_no_command_waits_for_a_paint(monkeypatch, virtual_time):
    virtual_time.turn_seconds = 0.004
    use_virtual_time(monkeypatch, virtual_time)
    async with open_console((80, 24)) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        slow_down_painting(console.app, virtual_time)
        pause_with_the_screen(virtual_time, console.cluster)
        await console.press("w")
        await asyncio.sleep(2)
        await console.press("w")
        for _ in range(3):
            for key in ("s", *"get", "space", "x", "enter"):
                console.app.acquire_ui_priority()  # as the terminal's driver does
                await console.press(key)
        await console.press("b")
        await console.type("20")
        await asyncio.sleep(1)
        waits = {"work": [], "get ": [], "burs": []}
        for answer in list(console.view.answers)[1:]:
            waits[answer.value[:4]].append(answer.seconds)
        assert [len(waits["get "]), len(waits["burs"])] == [3, 20]
        longest = {kind: max(seconds) for kind, seconds in waits.items()}
        assert longest == pytest.approx(dict.fromkeys(waits, 0.01), abs=0.01)


async def test_a_typed_command_is_submitted_before_the_next_key_acts():
    async with open_console() as console:
        submitted = []
        console.app.handlers.usual["network"]().isolate = lambda: submitted.append(
            console.cluster.unanswered
        )
        await console.send("sset x 1\rx")
        assert submitted == [1]
