"""An explanation leaves the row that it explains on the screen, in every view and size."""

import pytest

from paxos_engine.lab import Lab
from paxos_tui.console.widgets.paragraphs import Paragraph
from paxos_tui.picture.parts import Part
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import ConsoleDriver, open_trace, painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import at_task
from tests.work_budget import one_in

SIZES = [
    (100, 30), (60, 16), (80, 19), (80, 20), (80, 24), (80, 29), (120, 36), (100, 44), (120, 45),
    (120, 60), (160, 24), (160, 30), (200, 50),
]  # fmt: skip
"""The usual sizes, and those at which the layout changes."""


def narrated(scenario: str) -> NarratedScenario:
    return NarratedScenario(played(scenario, False))


def busy_lab() -> Lab:
    lab = Lab()
    lab.do("deliver accept L1->A1,A2", "fail L1", "claim L2", "deliver prepare L2->A2,A3")
    lab.do("deliver promise *->L2")
    return lab


VIEWS = {
    "scenario": (lambda size: open_trace(narrated("S04"), size), "up up"),
    "scenario with faults": (lambda size: open_trace(narrated("S23"), size), "up up up"),
    "recording": (lambda size: open_trace("gap", size), "up up up"),
    "instance": (lambda size: open_trace(narrated("S04"), size), "tab up up"),
    "side list": (lambda size: open_trace("gap", size), "tab tab tab up up up up up up up up"),
    "lab item": (lambda size: open_lab(busy_lab(), size), "down down"),
    "lab row": (lambda size: open_lab(busy_lab(), size), "up up up"),
    "lesson item": (lambda size: open_lab(at_task("stale-accept").timeline, size), "> > down"),
    "lesson row": (lambda size: open_lab(at_task("stale-accept").timeline, size), "> > up up up"),
}


def selected_text(console: ConsoleDriver) -> str:
    """Return the start of the line under the cursor, as the terminal shows it."""
    main = console.app.main
    pane = main.table() or main.ladder
    if console.app.timeline.takes_moves and console.app.timeline.follows:
        pane = main.lab.choices
    width, height = pane.drawable_size()
    lines = [pane.line(y, width) for y in range(height)]
    (selected,) = [line for line in lines if line.under_cursor]
    return "".join(part.text for part in selected.parts)[:50].rstrip()


async def assert_stays_visible(console: ConsoleDriver) -> None:
    before = selected_text(console)
    title = (await console.why("enter"))[:30]
    await console.settle()
    screen = painted(console)
    assert title in screen, screen
    assert selected_text(console) in screen, screen
    assert selected_text(console).split()[:2] == before.split()[:2]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("view", "size"), one_in(4, [(view, size) for view in VIEWS for size in SIZES]), ids=str
)
async def test_the_selected_row_stays_visible(view: str, size: tuple[int, int]) -> None:
    open_view, keys = VIEWS[view]
    async with open_view(size) as console:
        await console.press(*keys.split())
        await console.settle()
        await assert_stays_visible(console)


async def test_the_pane_has_room_for_a_line_that_wraps_only_beside_the_scroll_bar() -> None:
    async with open_trace("fresh", (120, 36)) as console:
        main = console.app.main
        for length in (118, 119):
            main.explain(None, [Paragraph([Part("x" * (length - 2) + " y")])])
            await console.settle()
            assert main.why.body.size.width == 118
            assert main.why.max_scroll_y == 0
