"""The keys `a` and `A` say what each profile does, and so does the reason for a wait."""

import asyncio
import re

import pytest

from paxos_engine import PROFILES, ClusterConfig
from paxos_engine.faults.profiles import LinkFaults
from tests.tui.driving import lines_of, open_console, painted


async def test_the_keys_give_the_figures_of_each_profile_on_a_small_screen():
    answers = [
        "10-380 ms, reorders 15%, duplicates 10% and loses 18%. Press A twice for delays without",
        "off: the network is calm.",
        "jittery network delays messages by 0-70 ms, reorders 10% and loses none.",
        "lossy network delays messages by 0-10 ms, duplicates 5% and loses 15%.",
    ]
    async with open_console((80, 24)) as console:
        for key, answer in zip("aAAA", answers, strict=True):
            await console.press(key)
            assert answer in " ".join(painted(console).split())


@pytest.mark.slow
async def test_the_hint_leads_to_delays_without_loss_after_a_profile_is_added(monkeypatch):
    monkeypatch.setitem(PROFILES, "dead", LinkFaults(delay=0.1, loss=1))
    async with open_console((80, 24)) as console:
        await console.press("a")
        assert "Press A 3 times" in " ".join(painted(console).split())
        await console.press("A", "A", "A")
        assert console.cluster.faults.profile == "jittery"


@pytest.mark.slow
async def test_the_legend_names_the_signs_of_a_command_and_enter_opens_the_last_fold():
    signs = ["● sends", "▶ receives", "○ late", "✗ lost", "≈ folded", "╎ down"]
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        await console.press("1", "a")
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await asyncio.sleep(2)
        await console.until(lambda: "≈" in console.ladder()[-1])
        heading, *rows = lines_of(console.app.main.ladder)
        drawn = [sign for sign in signs if sign[0] in "".join(rows)]
        assert len(drawn) >= 5
        assert [sign for sign in signs if sign in heading] == drawn
        await console.press("enter")
        assert console.cursor_row()[1:7] == rows[-1][1:7], "the same time"
        assert "≈" not in console.cursor_row()


@pytest.mark.slow
async def test_a_wait_is_explained_by_delays_and_duplicates_as_well_as_losses():
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        console.cluster.faults.set_profile("hostile")
        for number in range(5):
            console.cluster.submit(f"set x {number}")
        await console.wait_for_status("network delays, 18% loss, 10% duplicates.")
        explanation = await console.why("E")
        assert "delays messages by 10-380 ms, duplicates 10% and loses 18%" in explanation
        assert re.search(r"\d+ delays, \d+ duplicates? and \d+ lost", explanation), explanation


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
async def test_the_sentence_about_an_answer_leads_to_the_reply(seed):
    async with open_console((80, 24), ClusterConfig(seed=seed)) as console:
        await console.press("a")
        await console.submit("set a 1")
        await console.wait_for_answers(1)
        await asyncio.sleep(1)
        await console.press("less_than_sign")
        assert "has its answer" in await console.why("enter"), console.cursor_row()
        sentences = console.app.main.why.sentences
        answer = next(at for at, text in enumerate(sentences) if "has its answer" in text)
        await console.press(*["down"] * answer, "enter")
        assert "reply" in console.cursor_row(), painted(console)
        await console.press("down", "enter")
        assert "request" in console.cursor_row(), painted(console)


@pytest.mark.slow
async def test_the_losses_of_a_wait_leave_out_the_messages_to_a_node_that_is_down():
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        await console.press("1")
        await asyncio.sleep(10)  # A1 misses about 100 heartbeats
        console.cluster.faults.set_profile("hostile")
        for number in range(5):
            console.cluster.submit(f"set x {number}")
        await console.wait_for_status("network delays")
        delays, lost = re.search(r"(\d+) delays, .* (\d+) lost", await console.why("E")).groups()
        assert 0 < int(lost) < int(delays) / 2
