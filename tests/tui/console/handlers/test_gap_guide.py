"""At every event, the status tells of the gap of G what the gap pane and the trace do."""

import asyncio
import re
from itertools import groupby

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles import events as ev
from paxos_engine.runtime.gap_maker import make_gap
from paxos_tui.console.handlers.network import gap_guide
from paxos_tui.picture.gaps import gap_lines
from paxos_tui.picture.parts import text_of
from tests.runtime.driving import new_cluster
from tests.tui.folding.runs import growing


async def guides_at_each_event(config, *, found):
    """Make a gap, compare its guide with the pane at each event, and return the different texts."""
    cluster = new_cluster(config)
    reader = cluster.trace.reader(limit=1_000_000)
    with cluster:
        await asyncio.sleep(0.5)
        gap = await make_gap(cluster, found=found)
        await asyncio.sleep(1)
        entries = list(reader.drain(1_000_000))
    failed_seq = next(it.seq for it in entries if isinstance(it.event, ev.Failed | ev.Crashed))
    guides = []
    for timeline in growing(entries, step=1):
        guide = gap_guide(timeline, gap, "down")
        pane = text_of(*gap_lines(timeline.view, width=400, height=1))
        is_open = bool(re.search(rf"#{gap.filled.instance} (open|to #\d+ L\d lacks)", pane))
        assert ("is open" in guide) == is_open, (guide, pane)
        assert "failed" not in guide or timeline.seq >= failed_seq
        guides.append(guide)
    return [guide for guide, _ in groupby(guides)]


async def test_the_guide_calls_a_gap_open_from_its_finding_until_no_leader_lacks_it():
    step_on = "Press down to step on."
    assert await guides_at_each_event(ClusterConfig(seed=2, leaders=3), found=False) == [
        f"Gap #2 is found later. {step_on}",
        f"Gap #2 is open. {step_on}",
        "Gap #2 is open: the primary was cut off as it proposed X, got Y chosen, and failed,"
        f" so heartbeats are missed. {step_on}",
        f"Gap #2 is open: a no-op is chosen, but a leader has yet to learn that. {step_on}",
        "Gap #2 is filled with a no-op. End returns.",
    ]


@pytest.mark.quick_one_in(11)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("found", [True, False])
@pytest.mark.parametrize(
    "shape",
    [
        {"leaders": 2},
        {"leaders": 1},
        {"leaders": 3},
        {"leaders": 3, "distinguished": True},
        {"mode": "classic"},
        {"phase1": 5, "phase2": 1},
    ],
    ids=str,
)
async def test_the_guide_agrees_with_the_gap_pane_at_every_event(shape, found, seed):
    guides = await guides_at_each_event(ClusterConfig(seed=seed, **shape), found=found)
    assert guides[-1] == f"Gap #2 is filled with {'X' if found else 'a no-op'}. End returns."
