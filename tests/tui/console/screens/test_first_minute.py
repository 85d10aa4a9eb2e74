"""What helps a newcomer and a lecturer: names of panes, the scenario list, narrated exports."""

from pathlib import Path

import pytest

from paxos_tui.console.screens.help_pages import INTRO
from paxos_tui.console.screens.scenarios import ScenarioList
from paxos_tui.picture.instances import instance_legend
from paxos_tui.picture.parts import GLYPHS
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.command import call
from tests.tui.driving import open_console, open_run, open_trace, painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import lesson


@pytest.mark.slow
async def test_the_four_panes_are_named_at_every_size_and_shown_where_there_is_room() -> None:
    async with open_trace("gap") as console:
        for size in ((60, 16), (80, 24), (120, 36), (160, 30), (200, 50)):
            await console.resize(*size)
            for name in ("instance table", "heartbeats", "message log", "gap filling"):
                assert name in painted(console), size
        assert console.pane("instances").size
        assert console.app.main.side.nodes.size


async def test_help_begins_with_paxos_in_six_lines() -> None:
    async with open_run("fresh", (80, 24)) as console:
        await console.press("question_mark")
        await console.until(lambda: "Paxos in six lines" in painted(console))
        assert [line in painted(console) for line in INTRO] == [True] * 6
        assert "only if no vote was reported" in painted(console)


async def test_the_first_page_of_the_help_fits_a_small_terminal() -> None:
    async with open_console((80, 24)) as console:
        await console.press("question_mark")
        await console.until(lambda: "Paxos in six lines" in painted(console))
        assert "Find any command or list by its name" in painted(console)


async def test_help_in_a_lesson_begins_with_the_keys_of_its_page() -> None:
    async with open_lab(lesson("majority")) as console:
        await console.press("question_mark")
        await console.until(lambda: "keys in a task" in painted(console))
        assert "keys while you read" in painted(console).partition("keys in a task")[0]


@pytest.mark.parametrize(
    ("used", "width", "legend"),
    [
        ("■", 60, "■ chosen  □ accepted  △ another value"),
        ("◌◇", 60, "◇ open  ◌ proposed  ■ chosen  □ accepted  △ another value"),
        ("◌▫■", 40, "▫ not on disk  ◌ proposed  ■ chosen"),
    ],
)
def test_the_legend_prefers_the_glyphs_on_screen(used: str, width: int, legend: str) -> None:
    assert instance_legend(used, GLYPHS, width, verbose=False) == legend


@pytest.mark.slow
async def test_typing_filters_the_scenarios_and_a_finished_one_offers_the_next() -> None:
    async with open_run("fresh", (80, 24)) as console:
        await console.press("o")
        await console.until(lambda: "START HERE" in painted(console))
        await console.press("q", "q", "enter")
        assert not any(option.id for option in console.app.screen.query_one(ScenarioList).options)
        await console.close()
        console.press_at_once("oADOPT lead\r")
        await console.wait_for_text("S04  A leader must adopt")
        assert "next" not in console.narration()
        await console.press("end")
        await console.wait_for_text("J plays the next: S08")
        await console.press("J")
        await console.wait_for_text("S08  A gap")


@pytest.mark.slow
async def test_exports_are_narrated_and_rows_and_explanations_are_copied(tmp_path: Path) -> None:
    async with open_run(NarratedScenario(played("S04"))) as console:
        await console.press("end", "y")
        for suffix in ("txt", "mmd"):
            assert "One report is enough" in next(tmp_path.glob(f"*.{suffix}")).read_text()
        await console.go_up_to("had accepted")
        await console.press("ctrl+y")
        assert "had accepted" in console.app.clipboard.splitlines()[-1]
        explanation = await console.why("enter")
        await console.press("ctrl+y")
        assert explanation.startswith(console.app.clipboard)


@pytest.mark.parametrize("form", ["--ladder", "--mermaid"])
def test_narration_is_printed_between_the_rows_that_it_describes(form: str) -> None:
    text = call("play", "S04", form).stdout
    order = ("S04", "prepare 1.L1", "X 2.L2", "The command of L2", "The answer")
    positions = [text.index(words) for words in order]
    assert positions == sorted(positions)
