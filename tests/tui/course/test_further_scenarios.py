"""A conclusion names the scenarios that go further, and one key opens them."""

import pytest

from paxos_engine.scenarios import perform
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.tui.command import call
from tests.tui.driving import painted, timeline_of
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import COURSE, EXAMPLE, SOLUTIONS, at_task


@pytest.mark.slow
async def test_o_lists_the_scenarios_of_a_conclusion_and_escape_returns_to_it() -> None:
    session = at_task("gap")
    async with open_lab(timeline_of("fresh")) as console:  # as after U in a cluster
        console.app.viewer.switch(session.timeline)
        await console.keys(f"{SOLUTIONS['gap'][0]} enter")
        assert 'Press o for the scenarios S26 "A stale read"' in painted(console)
        await console.keys("o")
        await console.until(lambda: "AFTER THIS LESSON" in painted(console))
        listed = [name for name in ("S01", "S26", "S27", "S28") if name in painted(console)]
        assert listed == ["S26", "S27", "S28"]
        await console.keys("down enter")
        await console.until(lambda: console.app.timeline.narrated is not None)
        assert console.app.timeline.narrated.scenario.id == "S28"
        await console.until(lambda: "esc lesson" in painted(console))
        await console.keys("J escape")
        await console.until(lambda: console.app.timeline is session.timeline)
        assert session.is_finished
        await console.until(lambda: "esc lesson" not in painted(console))


def test_a_scenario_offers_escape_only_if_that_leads_somewhere() -> None:
    narrated = NarratedScenario(perform(shipped_scenario("S01")))
    scenario = timeline_of(narrated)

    def escape_labels(way_back):
        entries = footer_actions(scenario, way_back=way_back)
        return [entry.label for entry in entries if entry.key == "esc" and entry.is_pinned]

    assert escape_labels(at_task("gap").timeline) == ["lesson"]
    assert escape_labels(timeline_of(narrated)) == ["back"]
    assert escape_labels(scenario) == []


def test_the_course_names_only_scenarios_that_exist() -> None:
    names = [name for lesson in COURSE.lessons for name in lesson.puzzle.scenarios]
    assert [shipped_scenario(name).id for name in names] == names


@pytest.mark.parametrize(("names", "code"), [('["s26", "S18"]', 0), ('"S99"', 1), ("[26]", 2)])
def test_the_check_of_a_lesson_covers_its_scenarios(tmp_path, names: str, code: int) -> None:
    (file := tmp_path / "a.toml").write_text(f"{EXAMPLE}scenarios = {names}\n")
    result = call("learn", str(file), "--check")
    assert (result.returncode, "scenarios: " in result.stdout) == (code, bool(code))
