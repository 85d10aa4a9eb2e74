"""An instance that several leaders lack is one open gap, wherever the console counts gaps."""

import asyncio

import pytest
from msgspec.structs import replace

from paxos_engine import ClusterConfig, Entry
from paxos_engine.roles import events as ev
from paxos_tui.picture.gaps import gap_lines
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.status import status_sentences
from tests.trace.gap_events import HEADER, asks_from, learned, view_of
from tests.tui.driving import open_console

MISSES = [*learned(1, 3), ev.GapFound(2, "missed")]
FETCHES = [*MISSES, *learned(2, source="catch-up")]


def view_with(**events):
    """Return the view of three leaders, some time after the events of each."""
    header = replace(HEADER, leaders=("L1", "L2", "L3"))
    pairs = [("L1", header), *((node, it) for node in events for it in events[node])]
    view = view_of([Entry(seq, seq / 10, *pair) for seq, pair in enumerate(pairs)])
    view.advance(100.0)
    return view


def pane(view, height=1):
    return [text_of(line) for line in gap_lines(view, 120, height)]


def status(view):
    return " ".join(part.text for part in status_sentences(view))


def test_a_gap_of_two_leaders_reads_like_that_of_one():
    view = view_with(L1=MISSES, L2=MISSES)
    assert pane(view) == pane(view_with(L1=MISSES))
    assert "#2 is open." in status(view)


def test_the_taller_pane_and_the_view_keep_the_gap_of_each_leader():
    view = view_with(L1=MISSES, L2=MISSES)
    heading, first, second = pane(view, height=3)
    assert " 1 open " in heading
    assert "L1 missed it" in first
    assert "L2 missed it" in second
    assert [gap.node for gap in view.open_gaps] == ["L1", "L2"]


def test_long_gaps_that_overlap_count_each_instance_once():
    view = view_with(
        L1=[*learned(201), *asks_from(1)],
        L2=[*learned(*range(1, 151), 301), *asks_from(151)],
    )
    (heading,) = pane(view)
    assert "#1 to #200 L1 lacks  #151 to #300 L2 lacks" in heading
    assert " 300 open " in heading
    assert "#1 and 299 more are open." in status(view)


def test_a_filled_gap_has_one_entry_and_counts_for_each_leader():
    (heading,) = pane(view_with(L1=FETCHES, L2=FETCHES))
    assert heading.count("#2 fetched") == 1
    assert " 2 filled in all " in heading


def test_an_instance_has_an_entry_for_each_outcome():
    (heading,) = pane(view_with(L1=FETCHES, L2=MISSES))
    assert "#2 fetched" in heading
    assert "#2 open" in heading
    assert " 1 open  1 filled " in heading
    assert "in all" not in heading


@pytest.mark.parametrize("leaders", [4, pytest.param(9, marks=pytest.mark.slow)])
async def test_the_gap_of_the_key_is_one_however_many_leaders_lack_it(leaders):
    config = ClusterConfig(seed=2, leaders=leaders, past_bytes=1 << 24)
    async with open_console((80, 24), config) as console:
        await console.press("G")
        await console.wait_for_status("is open: the primary was cut off")
        assert len(console.view.open_gaps) == leaders - 1
        assert console.screen().count("#2 open") == 1
        assert " 1 open " in console.screen()


async def test_g_and_the_status_line_count_a_gap_once():
    async with open_console((80, 24), ClusterConfig(leaders=4)) as console:
        cluster = console.cluster
        await console.until(cluster.submit("before").done)
        followers = sorted(set(cluster.leaders) - set(console.view.primaries))
        cluster.faults.partition([followers])
        await console.until(cluster.submit("missed").done)
        await asyncio.sleep(0.1)
        cluster.faults.heal()
        for follower in followers:  # so that it cannot fetch the value
            cluster.faults.cut(follower, *console.view.primaries)
        cluster.submit("after")
        await console.wait_for_status("#3 is open. Press g")
        assert len(console.view.open_gaps) == 3
        await console.press("g")
        assert console.last_message() == "Filling 1 gap."
