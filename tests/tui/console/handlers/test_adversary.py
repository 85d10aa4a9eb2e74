"""The keys `a` and `A` say what each profile does, and so does the reason for a wait."""

from __future__ import annotations

import re

from paxos_engine import ClusterConfig
from tests.tui.driving import open_console, painted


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


async def test_a_wait_is_explained_by_delays_and_duplicates_as_well_as_losses():
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        console.cluster.faults.set_profile("hostile")
        for number in range(5):
            console.cluster.submit(f"set x {number}")
        await console.wait_for_status("network delays, 18% loss, 10% duplicates.")
        explanation = await console.why("E")
        assert "delays messages by 10-380 ms, duplicates 10% and loses 18%" in explanation
        assert re.search(r"\d+ delays, \d+ duplicates? and \d+ lost", explanation), explanation
