"""The console after a pause, a full temporary directory, or output from another program."""

import errno
import os
from unittest.mock import Mock

import pytest
from textual._compositor import LayoutUpdate
from textual.widgets import Input

from paxos_engine import ClusterView
from paxos_engine.trace.store import archive
from paxos_engine.trace.store.block_store import BlockStore
from paxos_tui.console.handlers.base import Ui
from paxos_tui.console.handlers.submit import BURST_CHUNK, SubmitHandler
from paxos_tui.timeline import sources
from tests.tui.driving import open_console, open_run

DISK_FULL = OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def submitted_per_frame(rate: float, times: list[float]) -> list[int]:
    cluster = Mock(unanswered=0)
    viewer = Mock(is_making_gap=False)
    viewer.runner.clock.return_value = 0.0
    viewer.runner.process_cpu_clock.return_value = 0.0
    viewer.home = Mock(lag=0.0, latest=ClusterView(), pace=None, is_slow=False)
    viewer.home.is_seeking = False
    handler = SubmitHandler(Ui(viewer, Mock(), Mock()), cluster, Mock())
    handler._set_rate(str(rate))
    counts = []
    for viewer.runner.clock.return_value in times:
        submitted: list[str] = []
        cluster.submit = submitted.append
        handler.submit_due()
        counts.append(len(submitted))
    return counts


def test_the_steady_load_makes_up_for_a_slow_frame_but_not_for_a_pause() -> None:
    assert submitted_per_frame(20, [0.25, 1, 11, 11.25]) == [5, 15, 0, 5]
    assert submitted_per_frame(0.5, [1, 2, 3, 60, 61]) == [0, 1, 0, 0, 1]


def test_a_load_that_slow_frames_hold_back_does_not_pile_up() -> None:
    slow = [*range(1, 11)]
    quick = [10 + step / 1024 for step in range(1, 30)]
    assert sum(submitted_per_frame(2 * BURST_CHUNK, slow + quick)[10:]) < 2 * BURST_CHUNK


@pytest.mark.slow
async def test_a_jump_to_events_that_were_not_stored_names_the_cause(monkeypatch) -> None:
    monkeypatch.setattr(BlockStore, "_write", Mock(side_effect=DISK_FULL))
    monkeypatch.setattr(archive, "BLOCK_ENTRIES", 50)
    monkeypatch.setattr(sources, "RECENT", 50)
    async with open_console((80, 24)) as console:
        await console.wait_for_status("The past reaches back to")
        await console.submit("x")
        await console.until(lambda: console.position > 300)
        for target in ("event 100", "0.05s", "1"):
            console.app.dialogs.clear_status()
            await console.press("end", "number_sign")
            await console.type(target)
            await console.wait_for_status("The past reaches back to")
            assert DISK_FULL.strerror in console.last_message()


async def test_redraw_sends_every_line_again_even_under_a_dialog(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with open_run("fresh", (80, 24)) as console:
        assert "redraw" in console.palette()
        monkeypatch.setattr(console.app, "_display", display := Mock())

        async def redraws(key: str) -> bool:
            await console.next_frame()
            display.reset_mock()
            await console.press(key)
            return any(isinstance(call.args[1], LayoutUpdate) for call in display.call_args_list)

        assert not await redraws("f9")
        assert await redraws("backslash")
        await console.press("number_sign", "backslash")
        assert await redraws("ctrl+l")
        assert console.app.screen.query_one(Input).value == "\\"


@pytest.mark.slow
async def test_a_paused_console_has_the_budget_for_repaints_but_playback_does_not(monkeypatch):
    async with open_console((80, 24)) as console:
        is_due = Mock(wraps=console.app._frame_rate.is_due)
        monkeypatch.setattr(console.app._frame_rate, "is_due", is_due)
        await console.until(lambda: console.view.now > 1)
        await console.press("home")
        assert is_due.call_args.kwargs["live"]
        assert is_due.call_args.kwargs["paused"]
        await console.press("space")
        assert not is_due.call_args.kwargs["live"]
