"""The explanation pane selects, scrolls to and follows sentences that wrap over several lines."""

import re

import pytest

from paxos_engine import Explanation
from paxos_engine.why.reason import because
from paxos_tui.picture.parts import ASCII
from tests.tui.driving import open_trace, painted


def explanation(count, words="word " * 20):
    """Return `count` sentences, of which number n cites event n."""
    title, *reasons = (
        because("what broke", text=f"{words}end{seq}")._replace(events=(seq,))
        for seq in range(1, count + 1)
    )
    return Explanation(title, tuple(reasons))


@pytest.mark.slow
async def test_the_selection_scrolls_into_view_and_a_click_finds_a_scrolled_sentence():
    async with open_trace("gap", (80, 24)) as console:
        main = console.app.main
        main.explain(explanation(9))
        await console.next_frame()
        assert "end7" not in painted(console)
        await console.press(*["down"] * 6)
        assert main.why.event == 7
        assert "end7" in painted(console)
        lines = painted(console).splitlines()
        y = next(y for y, line in enumerate(lines) if "end6" in line)
        await console.pilot.click(offset=(10, y))
        await console.settle()
        assert console.app.timeline.seq == 6

        main.explain(explanation(8))
        await console.next_frame()
        assert (main.why.scroll_y, main.why.event) == (0, 1)


async def test_a_sentence_keeps_the_markup_and_the_glyphs_of_a_user():
    async with open_trace("gap", (80, 24), glyphs=ASCII) as console:
        console.app.main.explain(explanation(1, "x [/] [b] $y ● "))
        await console.next_frame()
        assert "[/] [b] $y " in painted(console)
        assert f"$y {ASCII.sender} " not in painted(console)


async def test_the_text_in_view_stays_there_when_sentences_above_it_go():
    async with open_trace("gap", (80, 24)) as console:
        main = console.app.main
        main.explain(explanation(12))
        await console.next_frame()
        await console.press(*["down"] * 6)
        before = re.findall(r"end\d+", painted(console))
        main.why.replace_reasons(main.why.reasons[1:], keeps_place=True)
        await console.next_frame()
        assert re.findall(r"end\d+", painted(console)) == before
        assert main.why.event == 7
