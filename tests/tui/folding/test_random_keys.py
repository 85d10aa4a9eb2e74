"""After any keys, the statements of `paxos_tui/folding/` hold, and all panes agree with the run."""

import asyncio
import random
import re
from operator import attrgetter
from typing import NamedTuple

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.console.screens.main import MainScreen
from paxos_tui.console.widgets.gap_summary import GapSummary
from paxos_tui.console.widgets.ladder import LadderPane
from paxos_tui.console.widgets.status_line import MAX_MESSAGE_LINES, StatusLine
from paxos_tui.folding.notable_commands import BY_HAND_SECONDS, MAX_BY_HAND
from tests.runtime.driving import new_cluster
from tests.tui.driving import ConsoleDriver, is_settled, lines_of, new_console, warnings_of
from tests.tui.folding.log_oracle import Run, Screen
from tests.tui.folding.panes_oracle import (
    Facts,
    Panes,
    disagreements,
    miscounted_gaps,
    open_instances,
)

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

WIDER_KEYS = f"{KEYS}PPPQQQGg"
"""P stands for a paste, and Q for quick typing in an outage."""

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


@pytest.fixture
def screens(monkeypatch):
    """Return a list that gets the panes of the present whenever log, gaps or status change."""
    painted = []
    show = MainScreen.show

    def recording_show(main, timeline, *args):
        show(main, timeline, *args)
        if not (main.is_fully_mounted and timeline.follows):
            return
        cluster = main.app.cluster
        down = set(filter(cluster.is_failed, cluster.nodes))
        panes = Panes(
            log=lines_of(main.ladder)[1:],
            gaps=lines_of(main.query_one(GapSummary)),
            gap_list=timeline.view.gap_ranges,
            open_gaps=open_instances(timeline.view),
            table=lines_of(main.picture.instances),
            status=" ".join(lines_of(main.query_one(StatusLine))),
            warnings=warnings_of(main.ladder),
            status_warnings=warnings_of(main.query_one(StatusLine), MAX_MESSAGE_LINES),
            seq=timeline.seq,
            now=timeline.view.now,
            ordered=(down, cluster.faults.rules) if main.status_message().text else None,
        )
        texts = attrgetter("log", "gaps", "status")
        is_new = not painted or texts(panes) != texts(painted[-1])
        if is_new and panes.gaps:
            painted.append(panes)

    monkeypatch.setattr(MainScreen, "show", recording_show)
    return painted


async def press_on_primary(console, key, entries):
    """Press p or x, and see that it acts on the primary with the highest number, or heals."""
    facts = Facts()
    for entry in entries:
        facts.read(entry)
    primary = facts.primary
    recovers = facts.claims.keys() & facts.down
    was_split = console.cluster.faults.is_partitioned
    await console.press(key)
    if primary and key == "p" and not recovers:
        assert console.cluster.is_failed(primary)
    if key == "x" and was_split:
        assert not console.cluster.faults.is_partitioned
    elif primary and key == "x":
        assert primary in console.cluster.faults.rules.groups[0]


async def paste(console, values):
    """Paste a list, and wait so long that the next one does not make a load of both."""
    lines = "\n".join(values)
    await console.press("s")
    await console.send(f"\x1b[200~{lines}\x1b[201~\r")
    await console.wait_for_question(f"Submit {len(values)} commands")
    await console.press("enter")
    await asyncio.sleep(BY_HAND_SECONDS)


async def type_in_an_outage(console, values, rng):
    """Fail all acceptors but one, type some values at once and others singly, and recover."""
    up = [name for name in console.cluster.acceptors if not console.cluster.is_failed(name)]
    keys = [name.removeprefix("A") for name in up[1:]]
    await console.press(*keys)
    while values:
        count = rng.randint(1, 3)
        await console.send("".join(f"s{value}\r" for value in values[:count]))
        values = values[count:]
        await asyncio.sleep(rng.uniform(0.1, 0.8))
    await console.press(*keys)


async def press_keys(seed, keys, **config):
    """Press keys in a console whose size and cluster depend on `seed`. Return the trace."""
    rng = random.Random(seed)
    snapshots = {"snapshot_every": 20} if seed % 2 else {}
    shape = SHAPES[seed % len(SHAPES)] | snapshots | config
    cluster = new_cluster(ClusterConfig(seed=seed, **shape))
    entries = []
    reader = cluster.trace.reader(limit=1_000_000)
    app = new_console(cluster)
    async with app.run_test(size=SIZES[seed % len(SIZES)]) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and is_settled(console.view))
        for step, key in enumerate(keys):
            entries += reader.drain(1_000_000)
            values = [f"set k{100 * (step + 1) + n} 1" for n in range(MAX_BY_HAND)]
            if key == "P":
                await paste(console, values[: rng.randint(2, MAX_BY_HAND)])
            elif key == "Q":
                await type_in_an_outage(console, values, rng)
            elif key == "s":
                await console.submit(f"set k{step} 1")
            elif key in "px":
                await press_on_primary(console, key, entries[: app.timeline.seq + 1])
            else:
                await console.press(key)
            await asyncio.sleep(rng.uniform(0.3, 2))
            if not app.timeline.follows:  # G goes to the past
                await console.press("end")
    return [*entries, *reader.drain(1_000_000)]


def all_faults(screen):
    # A log that folded everything would be true too.
    return [*screen.faults(), *screen.folded_newest_command()]


def check(frames, entries, find_faults=all_faults):
    """Compare each frame with the events up to it."""
    run = Run()
    read_count = 0
    for frame in frames:
        for entry in entries[read_count : frame.seq + 1]:
            run.read(entry)
        read_count = frame.seq + 1
        faults = list(find_faults(Screen(frame.names, frame.texts, run)))
        assert not faults, "\n".join(text.rstrip() for text in frame.texts)


def check_panes(screens, entries):
    """Compare the panes of each screen with the events up to it."""
    facts = Facts()
    read_count = 0
    for panes in screens:
        for entry in entries[read_count : panes.seq + 1]:
            facts.read(entry)
        read_count = panes.seq + 1
        faults = list(disagreements(panes, facts))
        assert not faults, "\n".join([*faults, *panes.gaps, *panes.log, panes.status])


def random_keys(seed, count, choices=KEYS):
    """Return keys of which an early one makes the log fold."""
    rng = random.Random(seed)
    keys = rng.choices(choices, k=count)
    keys[rng.randrange(3)] = rng.choice("aaw")
    return "".join(keys)


@pytest.mark.parametrize(
    ("seed", "count"),
    [
        *(pytest.param(seed, 12, marks=pytest.mark.slow) for seed in range(7)),
        *(pytest.param(seed, 24, marks=pytest.mark.soak) for seed in SOAK_SEEDS),
    ],
)
async def test_all_panes_are_true_after_random_keys(seed, count, frames, screens):
    keys = random_keys(seed, count)
    entries = await press_keys(seed, keys)
    print(f"keys {keys}: {len(frames)} folded logs, {len(screens)} screens")
    assert min(len(frames), len(screens)) >= count
    check(frames, entries)
    check_panes(screens, entries)


@pytest.mark.parametrize(
    ("seed", "count"),
    [
        *(pytest.param(seed, 12, marks=pytest.mark.slow) for seed in range(5)),
        *(pytest.param(seed, 24, marks=pytest.mark.soak) for seed in SOAK_SEEDS),
    ],
)
async def test_counts_are_true_after_pastes_and_with_more_leaders(seed, count, frames, screens):
    """Only counts, quotes and ages: a drawn row of several requests may leave out one of them."""
    keys = random_keys(seed, count, WIDER_KEYS)
    entries = await press_keys(seed, keys, leaders=2 + seed % 4)
    print(f"keys {keys}: {len(frames)} folded logs, {len(screens)} screens")
    assert min(len(frames), len(screens)) >= count
    check(frames, entries, Screen.misquoted_or_miscounted)
    check(frames, entries, Screen.older_than_their_commands)
    check(frames, entries, Screen.hidden_losses)
    for panes in screens:
        assert not list(miscounted_gaps(panes)), "\n".join([*panes.gaps, panes.status])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seed", "keys"),
    [
        pytest.param(0, "spssrh", id="a fetch"),
        pytest.param(3, "wphhhwrh", id="a snapshot"),
        pytest.param(7, "s123swwrwss", id="typed commands in a load"),
        pytest.param(0, "s123rhs4ws", id="a command after an incident"),
        pytest.param(7, "s123hhhwrw", id="a load that begins in an outage"),
        pytest.param(0, "sxsps", id="p with two primaries"),
        pytest.param(0, "sxsxs", id="x with two primaries"),
        pytest.param(0, "5xnnnsnnx", id="no side has a quorum"),
        pytest.param(0, "12annnnnsnnnn", id="silences with a bare quorum"),
        pytest.param(0, "sx3sh", id="divided votes"),
        pytest.param(7, "sx3sh", id="divided votes in wide columns"),
        pytest.param(4, "sx3sh", id="divided votes with flexible quorums"),
        pytest.param(0, "wwx3sssssh", id="divided votes in a stretch"),
    ],
)
async def test_all_panes_are_true_after(seed, keys, screens):
    check_panes(screens, await press_keys(seed, keys))


@pytest.mark.slow
async def test_a_command_that_is_typed_in_an_outage_joins_no_older_row_of_retries(frames):
    entries = await press_keys(0, "w123whshhhhhh")  # h has nothing to heal
    check(frames, entries, Screen.older_than_their_commands)
    check(frames, entries)
    assert "request set k6 1" in "\n".join(frames[-1].texts)


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "keys"), [(0, "apshshshsh"), (2, "apshshsh")])
async def test_rows_of_retries_show_what_the_network_has_lost(seed, keys, frames):
    entries = await press_keys(seed, keys)  # h has nothing to heal
    check(frames, entries, Screen.hidden_losses)
    assert any(re.search("✗▶|◀✗", text) for frame in frames for text in frame.texts)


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
