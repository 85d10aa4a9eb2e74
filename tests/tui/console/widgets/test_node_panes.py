"""The panes of the nodes in the console: where they are, and what keys and clicks do there."""

import asyncio
import re

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import FAST_FAILOVER, open_console, open_run, open_trace, painted

NODES = ["L1", "L2", "A1", "A2", "A3", "A4", "A5"]


def pane(console, name):
    """Return the text of a node's pane."""
    panes = console.app.main.side.nodes._panes
    (lines,) = (lines for box, lines in panes.items() if box.name == name)
    return "\n".join("".join(part.text for part in line.parts) for line in lines)


def titles(console):
    return re.findall(r"(?:── |─ ▸)([LA]\d+)", painted(console))


async def click(console, name, line=0):
    widget = console.app.main.side.nodes
    (box,) = (box for box in widget._panes if box.name == name)
    await console.pilot.click(widget, (box.x + 5, box.y + len(widget._heading) + line))
    await console.next_frame()


@pytest.mark.slow
async def test_the_first_screen_names_the_key_and_a_split_shows_why_only_one_side_chooses():
    async with open_console((80, 24)) as console:
        assert "@ for what each node knows" in painted(console)
        assert "w for a steady load" in painted(console)
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await console.press("x")
        await console.submit("set y 2")
        await console.press("at")
        await console.wait_for_text("hears A3 A4 A5: a quorum")
        await console.wait_for_text("no quorum")
        await console.wait_for_answers(2)
        await asyncio.sleep(1)
        assert titles(console) == NODES
        assert re.search(r"#3 +■ set y 2", pane(console, "L1"))
        assert re.search(r"#3 +◌ set y 2  2 of 5 votes", pane(console, "L2"))
        assert "hears A1 A2, but needs 3" in pane(console, "L2")
        assert "→ accept #3 again to L1 A3 A4 A5" in pane(console, "L2")
        assert re.search("promised 1.L2 .* hears L2", pane(console, "A1"))
        assert re.search("promised 2.L1 .* hears L1", pane(console, "A3"))
        assert "chosen" not in pane(console, "A3")

        await console.press("home")
        assert "no promise" in pane(console, "A3"), "the panes follow the cursor"
        await console.press("escape")
        assert titles(console) == []
        assert "message log" in painted(console)


@pytest.mark.slow
async def test_a_click_selects_a_node_for_the_keys_and_a_node_that_is_down_is_dimmed():
    async with open_console((160, 45)) as console:
        assert titles(console) == NODES
        assert "since" not in painted(console), "the heartbeats are not listed a second time"
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await click(console, "A2")
        await console.press("f")
        await console.wait_for_text("A2 DOWN promised 1.L2")
        assert re.search(r"#2 +□ 1.L2  set x 1", pane(console, "A2"))
        panes = console.app.main.side.nodes._panes
        (lines,) = (lines for box, lines in panes.items() if box.name == "A2")
        assert {part.paint for line in lines[1:] for part in line.parts} == {"dim"}


@pytest.mark.slow
async def test_a_power_cut_takes_from_a_pane_what_was_marked():
    async with open_console((160, 45)) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        console.cluster.faults.set_disk_delay(30, ["A1"])
        await console.submit("set y 2")
        await console.wait_for_text("▫ 1.L2  set y 2  not synced")
        await click(console, "A1")
        await console.press("K", "enter")
        await console.wait_for_text("A1 NO POWER")
        assert "set x 1" in pane(console, "A1")
        assert "set y 2" not in pane(console, "A1")


@pytest.mark.slow
async def test_enter_explains_each_kind_of_line_and_z_opens_the_full_list():
    async with open_trace("two_primaries", (100, 30)) as console:
        await console.press("at", "n", "n")
        assert "A1" in await console.why("enter")
        await console.press("escape")
        lines = pane(console, "A1").split("\n")
        vote = max(at for at, line in enumerate(lines) if line.startswith(" #"))
        await click(console, "A1", vote)
        assert "A1 has accepted" in await console.why("enter")
        await console.press("escape", "down")
        assert re.search("^> ?[→←]", painted(console), re.MULTILINE)
        assert "sen" in await console.why("enter")
        await console.press("escape", "z")
        assert titles(console) in ([], ["A1"])
        assert "□ accepted" in painted(console)
        last_vote = re.findall(r"\d+", lines[vote])[0]
        assert console.rows("node")[0].startswith(f"#{last_vote} "), "it knows of no later one"
        assert "chosen  " not in "".join(console.rows("node"))
        await console.press("z")
        assert titles(console) == NODES
        await console.press("at", "l", "n")
        assert "□ accepted" in painted(console)


@pytest.mark.slow
async def test_the_explanation_of_several_instances_begins_with_what_the_node_has():
    async with open_trace("load", (80, 24)) as console:
        await console.press("at", "N", "down")
        text = await console.why("enter")
        assert re.match(r"A5 has \d+ votes in #1 to #\d+, under 1.L2. A vote does not tell", text)
        assert "In the whole cluster: #1 to" in text


@pytest.mark.slow
async def test_a_load_does_not_push_out_the_instances_in_which_the_nodes_differ():
    async with open_console((80, 24)) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await console.press("x")
        await console.submit("set y 2")
        await console.wait_for_answers(2)
        await console.press("b")
        await console.type("100")
        await console.wait_for_answers(102)
        await console.press("at")
        await asyncio.sleep(1)
        assert re.search(r"#3 +■ set y 2\n #4…\d+ +■ \d+ chosen", pane(console, "L1"))
        assert re.search(r"#3 +□ 1.L2  set y 2", pane(console, "A1"))


@pytest.mark.slow
async def test_a_leader_says_what_it_has_done_about_its_gaps():
    async with open_console((160, 45)) as console:
        assert "no gaps" in pane(console, "L1")
        await console.press("left_square_bracket")
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await console.press("r")
        await console.submit("set y 2")
        await console.until(lambda: "gap #1…2: fetched from L2" in pane(console, "L1"))


@pytest.mark.slow
@pytest.mark.parametrize("size", [(60, 16), (80, 24)])
async def test_with_more_nodes_the_panes_lose_lines_before_any_is_left_out(size):
    config = ClusterConfig(leaders=5, acceptors=15, **FAST_FAILOVER)
    async with open_console(size, config) as console:
        await console.press("at")
        assert len(titles(console)) == 20


@pytest.mark.slow
async def test_the_panes_work_in_a_scenario_and_in_its_lab():
    async with open_run(NarratedScenario(played("S04", False)), (160, 45)) as console:
        before = pane(console, "A1")
        await console.press("end")
        assert "□" in pane(console, "A1") != before
        shown = titles(console)
        await console.press("O")
        await console.wait_for_text("time stands still")
        await console.settle()
        assert titles(console) == shown
        assert "[branches]" in painted(console)


@pytest.mark.slow
async def test_an_acceptor_that_forgets_its_votes_by_a_wrong_rule_shows_none():
    narrated = NarratedScenario(played("S10a", True))
    async with open_run(narrated, (160, 45)) as console:
        entries = narrated.performance.entries
        restart = next(it for it in entries if it.event.name == "restarted" and it.node[0] == "A")
        await console.press("number_sign")
        await console.type(f"event {restart.seq}")
        await console.settle()
        assert "no votes" in pane(console, restart.node)


@pytest.mark.slow
@pytest.mark.parametrize("key", ["at", "z"])
async def test_a_gap_is_shown_with_its_panes_whatever_filled_the_screen(key):
    async with open_console((80, 24)) as console:
        await console.press(key, "G")
        await console.wait_for_status("is open")
        assert "gap filling" in painted(console)
        assert "instance table" in painted(console)


@pytest.mark.slow
@pytest.mark.parametrize("keys", ["@", "@z", "\tz"])
async def test_the_filter_brings_back_the_log_that_it_applies_to(keys):
    async with open_trace("two_primaries", (80, 24)) as console:
        await console.send(f"{keys}/prepare\r")
        assert "only rows with: prepare" in painted(console)
