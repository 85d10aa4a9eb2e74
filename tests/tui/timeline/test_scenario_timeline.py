"""A scenario in the console: narration, stepped or played, under the right and wrong rule."""

from dataclasses import replace
from itertools import pairwise

import pytest

from paxos_tui.console.screens.about import AboutText
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.console.widgets.instances import Instances
from paxos_tui.timeline import player
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.tui.driving import ConsoleDriver, open_run
from tests.work_budget import one_in


def narrated(name: str = "S07", *, wrong: bool = False) -> NarratedScenario:
    return NarratedScenario(played(name, wrong))


async def read_about(console: ConsoleDriver) -> str:
    """Open the scenario's description and return its text."""
    await console.press("i")
    await console.until(lambda: console.app.screen.query(AboutText))
    return str(console.app.screen.query_one(AboutText).content)


@pytest.mark.slow
async def test_a_scenario_is_narrated_line_by_line_and_ends_with_its_outcome() -> None:
    run = narrated()
    async with open_run(run) as console:
        assert console.position == run.performance.begins
        title, question = console.narration().splitlines()
        assert title == "S07  Filling a gap discovers a value  0 of 7"
        assert question.endswith("May a leader just write a no-op there?")
        assert "slow" in console.progress()
        assert "other rules" in console.footer()
        for number, line in enumerate(run.narration.lines, 1):
            await console.press("greater_than_sign")
            assert console.position == line.seq
            title, *text = console.narration().splitlines()
            assert title.endswith(f"  {number} of 7")
            assert " ".join(text) == line.text
        await console.press("greater_than_sign")
        assert console.narration().splitlines()[-1] == (
            "No invariant was violated, and everything happened as expected. Press i for more."
        )
        await console.press(*["less_than_sign"] * 6, "full_stop", "less_than_sign")
        assert console.position == run.narration.lines[0].seq
        for _ in range(2):
            await console.press("less_than_sign")
            assert console.position == run.performance.begins
        assert "0 of 7" in console.narration()


@pytest.mark.slow
async def test_a_narration_line_appears_after_its_step_takes_effect() -> None:
    run = narrated()
    dies = next(told for told in run.performance.narration if told.text.startswith("L1 fails."))
    async with open_run(run) as console:
        while "L1 fails. L2 starts" not in console.narration():
            assert "L1 is primary." in console.status()
            await console.press("greater_than_sign")
        assert dies.seq < console.position <= dies.done
        assert "There is no primary." in console.status()
        assert console.view.nodes["L1"].status != "up"


@pytest.mark.slow
async def test_a_line_about_a_vote_stands_where_the_vote_is_seen_and_counts() -> None:
    async with open_run(narrated("S10b", wrong=True)) as console:
        await console.press(*["greater_than_sign"] * 4)
        assert "both accept X. It is chosen" in " ".join(console.narration().split())
        assert "accepted #3 [CHOSEN]" in console.screen()
        assert console.view.chosen_count == 3


@pytest.mark.parametrize("name", BUNDLED_SCENARIOS)
def test_no_line_waits_for_what_the_next_one_tells(name: str) -> None:
    told = played(name).narration
    lines = narrated(name).narration.lines
    assert [line.seq for line in lines] == sorted({line.seq for line in lines})
    for line, following in pairwise(told):
        assert line.seq <= line.done
        shown = next(joined.seq for joined in lines if line.text in joined.text)
        assert line.seq <= shown < max(following.seq, line.seq + 1)


@pytest.mark.slow
async def test_capital_r_replays_the_scenario_under_its_wrong_rule() -> None:
    async with open_run(narrated()) as console:
        await console.press("R")
        await console.settle()
        assert console.last_message() == "Now playing under the wrong rule no-op-at-once."
        assert "0 of 6" in console.narration()
        assert "WRONG RULE: no-op-at-once" in console.top()
        assert console.top().endswith(" SAFE ")
        await console.press("end")
        differ = "L2 applied no-op in #4, but another value was applied there"
        assert f"The wrong rule breaks it: {differ}." in console.narration()
        assert f"NOT SAFE: {differ}" in console.top()
        await console.press("exclamation_mark")
        await console.wait_for_question("Violated: leaders apply the same history (")
        assert isinstance(console.app.screen, ViolationScreen)
        assert "L2 applies the no-op in ins" in console.progress()
        await console.press("escape")
        assert f"NOT SAFE: {differ}" in console.top()
        await console.press("comma")
        assert "NOT SAFE: L2 learned instance 4 from 0 distinct acceptors" in console.top()
        await console.press("R")
        await console.settle()
        assert console.last_message() == "Now playing under the right rules."
        assert "0 of 7" in console.narration()
        assert "WRONG" not in console.top()


@pytest.mark.slow
async def test_what_only_the_clients_history_shows_is_told_at_its_last_evidence() -> None:
    run = narrated("S29", wrong=True)
    async with open_run(run) as console:
        assert console.top().endswith(" SAFE ")
        await console.press("exclamation_mark")
        await console.wait_for_question("Violated: what clients see is linearizable")
        assert run.performance.violation is not None
        assert console.position == max(run.performance.violation.evidence)
        await console.press("escape")
        assert "NOT SAFE: no order of the commands on x explains" in console.top()


@pytest.mark.parametrize(
    ("name", "wrong", "speed"),
    [("S07", False, None), ("S08", False, None), ("S02", False, 1.0), ("S22", True, 4.0)],
)
def test_a_play_takes_some_seconds_however_long_its_virtual_time_is(
    name: str, wrong: bool, speed: float | None
) -> None:
    assert narrated(name, wrong=wrong).speed == speed


@pytest.mark.slow
async def test_playing_waits_at_each_line_until_it_is_read_or_space_goes_on(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(player, "MIN_PAUSE", 1e9)
    async with open_run(narrated()) as console:
        playing = console.app.timeline.player
        await console.press("plus", "plus", "space")
        for number, line in enumerate(playing.narration.lines[:2], 1):
            await console.until(lambda number=number: f"{number} of 7" in console.narration())
            assert playing.playing
            assert console.position == line.seq
            await console.press("space", "space")


@pytest.mark.slow
async def test_the_i_key_shows_the_description_of_the_scenario() -> None:
    run = narrated(wrong=True)
    async with open_run(run, size=(80, 24)) as console:
        description = await read_about(console)
        assert "May a leader just write a no-op there?" in description
        assert "Played under a wrong rule, no-op-at-once" in description
        assert " ".join(run.scenario.answer.split()) in description
        for check in run.performance.checks:
            assert f"✓ {check}" in description
        box = console.app.screen.query_one("#about")
        await console.press("pagedown")
        await console.until(lambda: box.scroll_y > 0)
        await console.press("i")
        assert console.app.screen is console.app.main


@pytest.mark.slow
async def test_an_expectation_that_is_not_met_is_told_as_that() -> None:
    run = narrated()
    first, *others = run.performance.checks
    other = replace(first, met=False, found="something else came")
    performance = replace(run.performance, checks=(other, *others))
    async with open_run(NarratedScenario(performance)) as console:
        await console.press("end")
        unmet = "safe: no invariant is violated, but something else came"
        assert f"Not as expected: {unmet}." in console.narration()
        assert f"✗ UNMET {unmet}" in await read_about(console)


@pytest.mark.slow
async def test_a_scenario_without_a_wrong_rule_says_so_and_has_room_on_the_smallest_terminal() -> (
    None
):
    run = narrated("S01")
    async with open_run(run, size=(60, 16)) as console:
        assert "other rules" not in console.footer()
        await console.press("R")
        assert console.last_message() == "This scenario has no wrong rule."
        for line in run.narration.lines:
            await console.press("greater_than_sign")
            title, *told = console.narration().splitlines()
            assert title.startswith("S01  The happy path")
            assert " ".join(told).startswith(line.text)
            assert all(len(text) <= 58 for text in (title, *told))
            assert len(console.ladder()) >= 3
            assert console.cursor_row()


@pytest.mark.slow
@pytest.mark.parametrize(("name", "instance"), one_in(2, [("S08", 4), ("S01", 4)]))
async def test_going_to_an_instance_selects_and_explains_it(name: str, instance: int) -> None:
    """In S01 the instance is in the middle of a row that covers five."""
    async with open_run(narrated(name)) as console:
        await console.press("number_sign")
        await console.type(f"#{instance}")
        await console.until(lambda: console.app.time.sought_instance == instance)
        assert "accept #" in console.cursor_row()
        assert console.app.main.query_one(Instances).instance_at_cursor == instance
        opening, *rest = (await console.why("enter")).splitlines()
        assert opening.startswith("L1 sends an accept")
        assert f" for #{instance} " in opening
        assert any(line.startswith(f"#{instance} is open") for line in rest)
        await console.press("escape", "comma")
        assert console.app.time.sought_instance is None


async def test_a_speed_key_claims_no_playback_while_paused_or_in_the_present() -> None:
    async with open_run("fresh") as console:
        await console.press("minus")
        assert console.last_message() == "Paused. Space will play at 0.5x speed."
        console.app.timeline.cursor.follow()
        await console.press("minus")
        assert console.last_message() == "The past will play at 0.25x speed."


@pytest.mark.slow
async def test_a_line_about_the_last_event_is_shown_with_the_answer_on_24_lines() -> None:
    run = narrated("S25")
    async with open_run(run, (80, 24)) as console:
        await console.press("end")
        expected = f"{run.narration.lines[-1].text} The answer: {run.scenario.answer}"
        await console.until(lambda: expected in " ".join(console.narration().split()))
