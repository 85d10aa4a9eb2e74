"""After any moves, undos and switches, the lab's screen equals that of a console that is new."""

import random
from collections.abc import Callable
from typing import NamedTuple

import pytest

from paxos_engine.lab import Lab
from tests.tui.lab_driving import LabDriver, open_lab
from tests.work_budget import seeds

SIZE = (170, 50)
"""Large enough for the log, the table and a side pane at once."""

RULES = ("", "own-value", "last-reply", "accept-below")

MOVES = (*[">"] * 6, ".", ".", "l", "L", "*", "T", "down", "right", "backspace", "backspace", "Z")

CONTESTED = (
    "deliver accept L1->A1,A2", "fail L1", "claim L2", "deliver prepare L2->A2,A3",
    "deliver promise A2->L2", "deliver promise A3->L2",
)  # fmt: skip
"""After these moves, L2 proposes X under the right rules, and a no-op under `last-reply`."""


class Settings(NamedTuple):
    """What the user has set up, apart from the lab."""

    filter_text: str = ""
    side_pane: str = "branches"


def contested(rule: str) -> Lab:
    lab = Lab(rule)
    lab.do(*CONTESTED)
    return lab


async def set_up(console: LabDriver, settings: Settings) -> None:
    console.app.main.side.bring_to_front(settings.side_pane)
    await console.settle()  # the pane is painted only once it has a size
    if settings.filter_text:
        await console.press("/", *settings.filter_text, "enter")


async def frame(console: LabDriver) -> dict[str, list[str]]:
    """Return what the terminal shows of each pane that depends only on the lab."""
    main = console.app.main
    console.timeline.choices.select(0)
    console.timeline.choices.is_browsing = False
    console.timeline.remark = ""
    main.redraw()
    await console.settle()
    screen = [strip.text for strip in main._compositor.render_strips()]
    panes = {
        "top": main._top,
        "heads": main.picture.heads,
        "acceptors": main.lab.acceptors,
        "instances": main.picture.instances,
        "log": main.ladder,
        "last move": main.lab.last_move,
        "choices": main.lab.choices,
        "side": main.side,
    }
    return {
        name: [screen[y][slice(*pane.region.column_span)] for y in pane.region.line_range]
        for name, pane in panes.items()
    }


async def frame_from_scratch(lab: Lab, settings: Settings) -> dict[str, list[str]]:
    async with open_lab(lab, SIZE) as console:
        await set_up(console, settings)
        return await frame(console)


async def change(console: LabDriver, how: Callable[[Lab], object]) -> None:
    """Change the lab in one step, as the list of rules and that of branches do."""
    how(console.lab)
    console.timeline.sync()
    console.app.main.redraw()
    await console.settle()


async def random_step(console: LabDriver, rng: random.Random) -> None:
    chance = rng.random()
    if chance < 0.3:
        await change(console, lambda lab: lab.switch_rules(rng.choice(RULES)))
    elif chance < 0.5:
        await change(console, lambda lab: lab.switch(rng.choice(lab.branches()).name))
    else:
        await console.keys(" ".join(rng.choices(MOVES, k=3)))


@pytest.mark.slow
@pytest.mark.parametrize("filter_text", ["", "no-op"])
async def test_the_log_drops_the_wrong_value_after_a_switch_to_the_right_rules(filter_text) -> None:
    async with open_lab(contested("last-reply"), (100, 30)) as console:
        await set_up(console, Settings(filter_text))
        assert any("accept #2 no-op" in line for line in console.ladder())
        await change(console, lambda lab: lab.switch_rules(""))
        accepts = [line for line in console.ladder() if "accept #2" in line]
        assert bool(accepts) is not bool(filter_text)
        assert not any("no-op" in line for line in accepts)


@pytest.mark.slow
async def test_a_filter_finds_a_row_whose_messages_are_lost_after_it_was_typed() -> None:
    async with open_lab() as console:
        await set_up(console, Settings("lost"))
        await console.keys("L")
        assert any("all lost" in line for line in console.ladder())


@pytest.mark.slow
@seeds(3, many=24)
async def test_a_frame_equals_one_painted_from_scratch(seeds: range) -> None:
    for seed in seeds:
        rng = random.Random(seed)
        panes = ("branches", "nodes", "log", "clients", "state", "disks", "hearts", "gaps")
        settings = Settings(("", "no-op", "lost")[seed % 3], panes[seed % len(panes)])
        start = Lab.single(rng.choice(RULES)) if seed % 4 == 3 else contested(rng.choice(RULES))
        frames = []
        async with open_lab(start, SIZE) as console:
            await set_up(console, settings)
            for _ in range(8):
                await random_step(console, rng)
                frames.append((console.lab.fork(), await frame(console)))
        for lab, shown in frames:
            for pane, lines in (await frame_from_scratch(lab, settings)).items():
                assert "\n".join(shown[pane]) == "\n".join(lines), (seed, pane)
