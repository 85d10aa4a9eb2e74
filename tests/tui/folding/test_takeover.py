"""A small folded log draws phase 1 of a takeover before the rows of an older command."""

import asyncio
import random
import re

import pytest

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster, primaries
from tests.tui.driving import open_console
from tests.tui.folding.runs import growing, page
from tests.tui.folding.typed_runs import drawn

TAKEOVER = r"(?s)L\d fails.*prepare.*promise.*L\d leads"
COMMAND = r"(?s)request set k\d 1.*accept #.*CHOSEN.*reply #"

FOLDING_KEYS = ["aa", "ww", "G", "a"]
"""Each folds the log for good."""


async def log_after(keys, seed=2):
    """Return the log at 80x24 after some keys, of which s submits a value."""
    async with open_console((80, 24), ClusterConfig(seed=seed)) as console:
        for step, key in enumerate(keys):
            await (console.submit(f"set k{step} 1") if key == "s" else console.press(key))
            await asyncio.sleep(2 if key in "Gpx" else 0.6)
            if not console.app.timeline.follows:  # G goes to the past
                await console.press("end")
        assert console.app.timeline.log.is_folded
        return "\n".join(console.ladder())


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("keys", ["aas12srp", "wws12srp", "Gs12srp", "sppsppwwp"])
async def test_phase_one_comes_before_an_older_command(keys):
    log = await log_after(keys)
    assert re.search(TAKEOVER, log), log


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
async def test_phase_one_is_drawn_after_random_keys(seed):
    rng = random.Random(seed)
    between = "".join(rng.choices("ssss1234prxh", k=rng.randint(1, 6)))
    folding = FOLDING_KEYS[seed % len(FOLDING_KEYS)]
    keys = f"{folding}{between}hrsp" if seed % 3 else f"s{between}hr{folding}p"
    log = await log_after(keys, seed)
    assert re.search(TAKEOVER, log), f"{keys}\n{log}"


@pytest.mark.slow
@pytest.mark.parametrize("start", ["aa", "G"])
async def test_a_command_just_before_the_failure_keeps_its_rows(start):
    log = await log_after(f"{start}sp")
    assert re.search(COMMAND, log), log
    assert re.search(TAKEOVER, log), log


def test_under_a_load_phase_one_takes_no_rows_from_a_command():
    cluster = new_cluster(ClusterConfig(seed=2))
    reader = cluster.trace.reader(limit=1_000_000)
    with cluster:
        for number in range(1, 40):
            cluster.submit("set k1 1" if number == 10 else f"work-{number}")
            cluster.runner.sleep(0.05)
            if number == 15:
                cluster.fail(*primaries(cluster))
        *_, timeline = growing(list(reader.drain(1_000_000)))
    log = "\n".join(drawn(page(timeline, 12), timeline.seq))
    assert re.search(COMMAND, log), log
    assert "leads" in log
