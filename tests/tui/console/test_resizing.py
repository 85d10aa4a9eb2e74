"""A terminal may change its size faster than the screen follows."""

import asyncio

import pytest
import textual._time
from textual.events import Resize
from textual.geometry import Size

from paxos_tui.console.widgets.gap_summary import GapSummary
from tests.tui.driving import open_run, open_trace
from tests.tui.lab_driving import open_lab


async def test_two_waiting_sizes_end_in_the_latest(monkeypatch) -> None:
    async with open_trace("fresh") as console:
        screen = console.app.main
        layouts = []
        lay_out = screen._refresh_layout

        def counted(size=None, scroll=False):
            layouts.append(size)
            if len(layouts) < 20:  # so that an endless loop fails instead of hanging
                lay_out(size, scroll)

        monkeypatch.setattr(screen, "_refresh_layout", counted)
        for size in (Size(70, 20), console.app.size):
            screen.post_message(Resize(size, size))
        await console.settle()
        assert {*layouts} - {None} == {console.app.size}


@pytest.mark.slow
async def test_a_stall_while_a_resize_starts_its_timer_loses_no_size(monkeypatch) -> None:
    async with open_trace("fresh") as console:
        clock = textual._time.get_time
        stalls = []

        def stalling_clock():
            if asyncio.current_task().get_name().startswith("set_timer") and len(stalls) < 2:
                stalls.append(0.02)
            return clock() + sum(stalls)

        monkeypatch.setattr(textual._time, "get_time", stalling_clock)
        for size in (Size(64, 46), Size(64, 25)):
            console.app.post_message(Resize(size, size))
            await asyncio.sleep(1)
            assert console.app.main.outer_size == size  # as it was laid out
        assert stalls


@pytest.mark.slow
async def test_the_message_log_gets_the_rows_that_other_panes_do_not_use() -> None:
    async with open_run("fresh", (120, 36)) as console:
        assert console.app.main.query_one(GapSummary).size.height == 1
    async with open_lab(size=(80, 24)) as lab:
        await lab.keys("full_stop")
        assert lab.app.main.lab.choices.size.height == 1 + len(lab.choices())
        assert len(lab.ladder()) >= 6
