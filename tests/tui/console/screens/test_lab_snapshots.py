"""Snapshots of the lab at three terminal sizes."""

from typing import Any

import pytest
from textual.pilot import Pilot

from paxos_engine.lab import Lab
from paxos_tui.timeline.lab import LabTimeline
from tests.tui.driving import ConsoleDriver, new_console
from tests.work_budget import one_in


@pytest.mark.parametrize("size", one_in(3, ["80x24", "120x36", "200x50"]))
def test_a_takeover_in_the_lab(snap_compare: Any, size: str) -> None:
    lab = Lab()
    lab.do("run-on")
    lab.undo()
    for move in ("deliver accept L1->A1", "lose accept L1->*", "fail L1", "claim L2"):
        lab.do(move)
    lab.do("deliver prepare L2->A1,A2")
    app = new_console(timeline=LabTimeline(lab))

    async def settle(pilot: Pilot[None]) -> None:
        while not app.main.lab.choices.size:
            await pilot.pause()
        await ConsoleDriver(app, pilot).next_frame()

    assert snap_compare(app, terminal_size=tuple(map(int, size.split("x"))), run_before=settle)
