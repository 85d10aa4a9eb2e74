"""Snapshot tests of the screen at three terminal sizes."""

from itertools import cycle
from typing import Any

import pytest
from textual.pilot import Pilot

from paxos_tui.console.app import PaxosApp
from paxos_tui.picture.parts import ASCII
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.tui.driving import ConsoleDriver, new_console, timeline_of
from tests.tui.folding.typed_runs import typed_run

SIZES = {"small": (80, 24), "usual": (120, 36), "wide": (200, 50)}

SITUATIONS = {
    "a value found by a takeover": "S04",
    "a refusal": "S21",
    "two chosen values": "S04 wrong",
    "a partition": "two_primaries",
    "a burst": "load",
    "a hostile network": "adversarial",
}


def console(run: str, **options: Any) -> PaxosApp:
    """Return the console over a recorded trace, or a scenario."""
    name, _, wrong = run.partition(" ")
    told = NarratedScenario(played(name, bool(wrong))) if name in BUNDLED_SCENARIOS else name
    app = new_console(timeline=timeline_of(told), **options)
    app.animation_level = "none"
    return app


async def to_the_end(pilot: Pilot[None]) -> None:
    """Move the cursor to the end of the run."""
    app = pilot.app
    assert isinstance(app, PaxosApp)
    while not app.main.is_fully_mounted or app.timeline.is_opening or not app.timeline.is_now:
        await pilot.press("end")
        await pilot.pause()
    while not app.timeline.cursor.is_indexed:
        await pilot.pause(0.01)
    app.dialogs.clear_status()
    await ConsoleDriver(app, pilot).next_frame()


async def look_back(pilot: Pilot[None]) -> None:
    """Move up to the row that shows the votes reported in the promises."""
    await to_the_end(pilot)
    app = pilot.app
    assert isinstance(app, PaxosApp)
    while "had accepted" not in _row(app):
        await pilot.press("up")


def _row(app: PaxosApp) -> str:
    found = [line for line in app.main.ladder._shown if line.under_cursor]
    return "".join(part.text for line in found for part in line.parts)


@pytest.mark.parametrize(
    ("situation", "size"),
    [
        pytest.param(situation, size, marks=() if size == quick else pytest.mark.soak)
        for situation, quick in zip(SITUATIONS, cycle(SIZES))
        for size in SIZES
    ],
)
def test_a_situation(snap_compare: Any, situation: str, size: str) -> None:
    app = console(SITUATIONS[situation])
    assert snap_compare(app, terminal_size=SIZES[size], run_before=to_the_end)


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("profile", ["hostile", "lossy", "jittery", "calm"])
def test_a_typed_command(snap_compare: Any, profile: str) -> None:
    entries, _ = typed_run(count=2, profile=profile)
    app = new_console(timeline=timeline_of(entries))
    assert snap_compare(app, terminal_size=SIZES["small"], run_before=to_the_end)


def test_looking_back(snap_compare: Any) -> None:
    assert snap_compare(console("S04"), terminal_size=(120, 36), run_before=look_back)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("theme", ["paxos-light", "paxos-contrast", "paxos-safe"])
def test_every_other_theme_once(snap_compare: Any, theme: str) -> None:
    app = console("no_quorum", theme=theme)
    assert snap_compare(app, terminal_size=(120, 36), run_before=to_the_end)


def test_a_terminal_that_cannot_draw_the_signs(snap_compare: Any) -> None:
    app = console("two_primaries", glyphs=ASCII)
    assert snap_compare(app, terminal_size=(80, 24), run_before=to_the_end)


@pytest.mark.parametrize(("key", "size"), [("question_mark", (160, 48)), ("o", (120, 36))])
def test_what_lies_over_it(snap_compare: Any, key: str, size: tuple[int, int]) -> None:
    async def open_it(pilot: Pilot[None]) -> None:
        await to_the_end(pilot)
        await pilot.press(key)
        await pilot.pause()

    assert snap_compare(console("fresh"), terminal_size=size, run_before=open_it)


def test_the_enlarged_chart(snap_compare: Any) -> None:
    async def explain_an_outage(pilot: Pilot[None]) -> None:
        await to_the_end(pilot)
        await pilot.press("T")
        await pilot.pause()
        await pilot.press("up", "enter")

    assert snap_compare(
        console("adversarial"), terminal_size=(80, 24), run_before=explain_an_outage
    )


def test_a_terminal_that_is_too_small_says_so(snap_compare: Any) -> None:
    assert snap_compare(console("fresh"), terminal_size=(50, 12))
