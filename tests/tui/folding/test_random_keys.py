"""After any keys, the four statements of `paxos_tui/folding/` hold for the painted message log."""

from __future__ import annotations

import asyncio
import random
import re
from typing import NamedTuple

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

SOAK_SEEDS = range(105, 147)
"""Each shape twice at each size. Together they paint over 5,000 screens."""


class Frame(NamedTuple):
    """The painted log, the line with the nodes' names, and the last event that they show."""

    texts: list[str]
    names: str
    seq: int


@pytest.fixture
def frames(monkeypatch):
    """Return a list that gets each new frame of a folded log that shows the present."""
    painted = []
    show = LadderPane.show

    def recording_show(pane, timeline, columns):
        show(pane, timeline, columns)
        texts = lines_of(pane)[1:]
        is_new = not painted or texts != painted[-1].texts
        if is_new and timeline.follows and timeline.log.is_folded:
            painted.append(Frame(texts, lines_of(pane.screen.picture.heads)[0], timeline.seq))

    monkeypatch.setattr(LadderPane, "show", recording_show)
    return painted


async def press_keys(seed, keys):
    """Press keys in a console whose size and cluster depend on `seed`. Return the trace."""
    rng = random.Random(seed)
    cluster = new_cluster(ClusterConfig(seed=seed, **SHAPES[seed % len(SHAPES)]))
    reader = cluster.trace.reader(limit=1_000_000)
    app = new_console(cluster)
    async with app.run_test(size=SIZES[seed % len(SIZES)]) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and is_settled(console.view))
        for step, key in enumerate(keys):
            await (console.submit(f"set k{step} 1") if key == "s" else console.press(key))
            await asyncio.sleep(rng.uniform(0.3, 2))
            if not app.timeline.follows:  # G goes to the past
                await console.press("end")
    return list(reader.drain(1_000_000))


def check(frames, entries):
    """Compare each frame with the events up to it."""
    run = Run()
    read_count = 0
    for frame in frames:
        for entry in entries[read_count : frame.seq + 1]:
            run.read(entry)
        read_count = frame.seq + 1
        screen = Screen(frame.names, frame.texts, run)
        # A log that folded everything would be true too.
        faults = [*screen.faults(), *screen.folded_newest_command()]
        assert not faults, "\n".join(text.rstrip() for text in frame.texts)


def random_keys(seed, count):
    """Return keys of which an early one makes the log fold."""
    rng = random.Random(seed)
    keys = rng.choices(KEYS, k=count)
    keys[rng.randrange(3)] = rng.choice("aaw")
    return "".join(keys)


@pytest.mark.parametrize(
    ("seed", "count"),
    [
        *(pytest.param(seed, 12, marks=pytest.mark.slow) for seed in range(7)),
        *(pytest.param(seed, 24, marks=pytest.mark.soak) for seed in SOAK_SEEDS),
    ],
)
async def test_the_log_is_true_after_random_keys(seed, count, frames):
    keys = random_keys(seed, count)
    entries = await press_keys(seed, keys)
    print(f"keys {keys}: {len(frames)} screens")
    assert len(frames) >= count
    check(frames, entries)


@pytest.mark.slow
async def test_a_fold_says_whose_earlier_votes_chose_values_while_too_few_are_up(frames):
    entries = await press_keys(0, "w12341h")
    check(frames, entries)
    assert re.search("chosen.*, A4 voted earlier", "\n".join(frames[-1].texts))


@pytest.mark.slow
async def test_the_first_keys_of_the_readme_leave_the_command_on_a_small_screen(frames):
    entries = await press_keys(0, "s1a" + "h" * 12)  # h has nothing to heal
    check(frames, entries)
    assert len(frames) > 5
    for screen in ("\n".join(frame.texts) for frame in frames):
        assert re.search(r"(?s)request set k0 1.*reply #2 ok.*A1 (is down|fails)", screen), screen
        assert not re.search("who is primary|last heard|quorum", screen), screen
