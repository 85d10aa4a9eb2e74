"""After any keys, the four statements of `paxos_tui/folding/` hold for the painted message log."""

from __future__ import annotations

import asyncio
import random
import re

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.console.widgets.ladder import LadderPane
from tests.runtime.driving import new_cluster
from tests.tui.driving import ConsoleDriver, is_settled, lines_of, new_console
from tests.tui.folding.log_oracle import Run, Screen

SIZES = [(80, 24), (120, 36), (200, 50)]

SHAPES = [
    {},
    {"acceptors": 3},
    {"mode": "classic"},
    {"leaders": 3, "acceptors": 4},
    {"phase1": 2, "phase2": 4},
    {"batch": 4},
    {"thrifty": True, "distinguished": True},
]

KEYS = "ssssssssss12345aaaAprrrwxhGv"

PAUSES = (0.05, 0.1, 0.15, 0.2, 0.4, 1.0)
"""The longest waits before the looks after a key. The early ones see a command under way."""

SOAK_SEEDS = range(100, 184)
"""With about 60 folded screens each, these make over 5,000."""


@pytest.fixture
def painted_at(monkeypatch):
    """Return a list whose only item is the last event that the message log has been painted for."""
    seqs = [0]
    show = LadderPane.show

    def recording_show(pane, timeline, columns):
        show(pane, timeline, columns)
        seqs[0] = timeline.seq if timeline.is_flowing else 0

    monkeypatch.setattr(LadderPane, "show", recording_show)
    return seqs


async def folded_screens(seed, keys, painted_at):
    """Press keys, and yield a `Screen` whenever a look at the present finds a new folded log."""
    rng = random.Random(seed)
    shape = SHAPES[seed % len(SHAPES)]
    cluster = new_cluster(ClusterConfig(seed=seed, **shape))
    reader = cluster.trace.reader(limit=1_000_000)
    run = Run()
    read_count = 0
    last_texts = []
    app = new_console(cluster)
    async with app.run_test(size=SIZES[seed % len(SIZES)]) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and is_settled(console.view))
        for step, key in enumerate(keys):
            await (console.submit(f"set k{step} 1") if key == "s" else console.press(key))
            for pause in PAUSES:
                await asyncio.sleep(rng.uniform(pause / 2, pause))
                if not app.timeline.is_flowing:  # G goes to the past
                    await console.press("end")
                is_new = painted_at[0] >= read_count and console.ladder() != last_texts
                if not (is_new and app.timeline.log.is_folded):
                    continue
                last_texts = console.ladder()
                for entry in reader.drain(painted_at[0] + 1 - read_count):
                    run.read(entry)
                    read_count += 1
                yield Screen(lines_of(app.main.picture.heads)[0], last_texts, run)


async def check_keys(seed, keys, painted_at):
    """Check each screen, and return them all as text."""
    texts = []
    async for screen in folded_screens(seed, keys, painted_at):
        texts.append("\n".join(line.text for line in screen.lines))
        assert not list(screen.faults()), f"keys {keys}\n{texts[-1]}"
    return texts


def random_keys(seed, count):
    """Return keys of which an early one makes the log fold."""
    rng = random.Random(seed)
    keys = rng.choices(KEYS, k=count)
    keys[rng.randrange(3)] = rng.choice("aaw")
    return "".join(keys)


@pytest.mark.parametrize(
    ("seed", "count"),
    [
        (0, 4),
        *(pytest.param(seed, 12, marks=pytest.mark.slow) for seed in range(1, 8)),
        *(pytest.param(seed, 20, marks=pytest.mark.soak) for seed in SOAK_SEEDS),
    ],
)
async def test_the_log_is_true_after_random_keys(seed, count, painted_at, record_property):
    screens = await check_keys(seed, random_keys(seed, count), painted_at)
    record_property("screens", len(screens))
    assert len(screens) >= count


@pytest.mark.slow
async def test_the_first_keys_of_the_readme_leave_the_command_on_a_small_screen(painted_at):
    screens = await check_keys(0, "s1a" + "h" * 6, painted_at)
    for screen in screens:
        assert re.search(r"(?s)request set k0 1.*reply #2 ok.*A1 (is down|fails)", screen), screen
        assert not re.search("who is primary|last heard|quorum", screen), screen
