"""The text of the message log tells the story up to the cursor."""

import asyncio
import re

import pytest

from paxos_tui.site.log_text import EARLIER_LINES, log_text
from tests.tui.driving import open_console, open_trace


@pytest.mark.slow
async def test_a_takeover_under_load_is_told_but_not_before_it_has_happened():
    async with open_console() as console:
        await console.press("w")
        await asyncio.sleep(2)
        await console.press("p")
        await asyncio.sleep(3)
        pattern = r"(?s)#\d+ chosen.* s: L2 fails.*prepare[^\n]*\(from L1\).*L1 leads.*chosen"
        assert re.search(pattern, "\n".join(log_text(console.app.timeline)))
        assert "L2 tries to lead, there was no primary" in log_text(console.app.timeline)[0]
        await console.go_up_to("L2 fails")
        assert "L2 fails" in log_text(console.app.timeline)[-1]


@pytest.mark.slow
async def test_a_long_log_says_that_it_is_cut(monkeypatch):
    async with open_trace() as console:
        await console.press("end")
        whole = log_text(console.app.timeline)
        assert EARLIER_LINES not in whole
        monkeypatch.setattr("paxos_tui.site.log_text.MAX_LINES", 3)
        assert log_text(console.app.timeline) == [EARLIER_LINES, *whole[-3:]]
