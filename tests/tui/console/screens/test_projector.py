"""A lecturer steps through a scenario or a lesson with a clicker, in a small terminal."""

import re

import pytest

from paxos_engine import Lab
from paxos_engine.scenarios import ScenarioError, parse_scenario, perform, read_scenario
from paxos_engine.scenarios.shipped import shipped_edition
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.tui.driving import ConsoleDriver, lines_of, open_run, painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import lesson

SMALL = (80, 24)
PLAYS = [(name, False) for name in BUNDLED_SCENARIOS]
PLAYS += [(name, True) for name, scenario in BUNDLED_SCENARIOS.items() if scenario.wrong_rule]

SPOKEN_OF = {
    r"\b(\d+\.L\d)\b": "{}",
    r"\b([LA]\d)\b": "{}",
    r"(?:[Ii]nstances? |#)(\d+)": "#{}",
    r"(?<!instead of the )(no-op)(?!, so it first)": "{}",
    r"(?:accepted|accepts|proposes|reports?|learned) ([XYAB]|[a-e](?![ -]\w{3}))\b": "{}",
}
"""What a line may speak of, and how the picture spells it."""

CHART_KEY = r"T (chart|last|all)"


def open_narrated(name, *, wrong=False, size=SMALL):
    return open_run(NarratedScenario(played(name, wrong)), size, theme="paxos-light")


def picture(console: ConsoleDriver) -> str:
    """Return what is painted above the narration."""
    return painted(console).partition("\n ┃ ")[0]


def narration(console: ConsoleDriver) -> str:
    lines = re.findall("(?m)^ ┃ (.*)", painted(console))
    return " ".join(" ".join(lines).split())


def acceptors_row(console: ConsoleDriver, title: str) -> list[str]:
    """Return the cells below the acceptors in a row of their state."""
    columns = console.app.main.picture.columns
    row = next(line for line in lines_of(console.app.main.lab.acceptors) if title in line)
    cells = row[: columns.label_x].replace("*", " ").split()
    return cells[-len(console.view.acceptors) :]


async def click_to(console: ConsoleDriver, words: str) -> None:
    while words not in narration(console):
        assert not console.app.timeline.shows_answer, words
        await console.press("pagedown")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "wrong", "size"),
    [
        pytest.param(*play, size, marks=[] if (play, size) == (("S08", False), SMALL) else marks)
        for play in PLAYS
        for size, marks in ((SMALL, [pytest.mark.slow]), ((100, 28), [pytest.mark.soak]))
    ],
)
async def test_each_click_shows_a_whole_line_and_what_it_speaks_of(name, wrong, size):
    async with open_narrated(name, wrong=wrong, size=size) as console:
        timeline = console.app.timeline
        for line in timeline.narrated.narration.lines:
            await console.press("pagedown")
            shown = picture(console)
            assert narration(console).endswith(line.text)
            for pattern, spelling in SPOKEN_OF.items():
                for word in map(spelling.format, re.findall(pattern, line.text)):
                    assert re.search(rf"(?<!\w){re.escape(word)}\b", shown), (line.text, word)
            assert re.search("(?m)^>", shown), "the cursor's row is on the screen"
            assert len(console.ladder()) >= 5
            assert "── later" not in shown
        await console.press("pagedown")
        heading = "The answer under the right rules" if wrong else "The answer"
        assert f"{heading}: {timeline.narrated.scenario.answer}" in narration(console)


@pytest.mark.slow
async def test_the_highest_number_is_on_the_screen():
    async with open_narrated("S05") as console:
        await click_to(console, "L3 asks A1, A2 and A3")
        assert acceptors_row(console, "promised") == ["3.L3", "3.L3", "3.L3", "2.L2", "2.L2"]
        assert acceptors_row(console, "accepted") == ["1.L1", "2.L2", "1.L1", "2.L2", "2.L2"]
        assert acceptors_row(console, "value #3") == ["X", "Y", "X", "Y", "Y"]
        assert "heartbeats" not in picture(console)
        assert not re.search(CHART_KEY, picture(console))
        assert "beats X" not in picture(console), "the class is still guessing"
        await click_to(console, "so L3 proposes Y")
        assert "accept #3 Y 3.L3" in console.cursor_row()


@pytest.mark.slow
async def test_rival_values_with_the_same_text_are_told_apart():
    rival_sessions = NarratedScenario(perform(shipped_edition("S13", 1), wrong=True))
    async with open_run(rival_sessions, SMALL) as console:
        await click_to(console, "its vote goes back")
        assert acceptors_row(console, "value #1") == ["-", "C2's", "C1's"]
        await click_to(console, "two chosen")
        rows = re.findall(r"(?m)^ +#1 .*(C\d's open session)", picture(console))
        assert rows == ["C2's open session", "C1's open session"]


@pytest.mark.slow
async def test_a_vote_that_a_wrong_rule_forgets_without_an_event_is_gone():
    async with open_narrated("S10a", wrong=True) as console:
        await click_to(console, "it is chosen")
        assert acceptors_row(console, "value #3") == ["X", "X", "-"]
        assert "reply #3" in console.cursor_row(), "the line says that L1 answers"
        await click_to(console, "but not its votes")
        assert acceptors_row(console, "value #3") == ["X", "-", "-"]


@pytest.mark.slow
async def test_a_scenario_about_time_keeps_its_heartbeats_and_chart_and_names_cut_links():
    async with open_narrated("S16") as console:
        assert "cut links" not in picture(console)
        await console.press("pagedown")
        assert "heartbeats" in picture(console)
        assert re.search(CHART_KEY, picture(console))
        assert " promised" not in picture(console)
        assert "cut links: L1-L2 L1-A3 L2-A1" in picture(console)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "words", "fault"),
    [
        ("S15", "receives nothing.", "cut links: L1->L2 A1->L2 A2->L2 A3->L2"),
        ("S27", "half speed", "the clock of L2 runs at 0.5x"),
        ("S11", "during the write:", "the power cut of A2 tore any write in progress"),
        ("S31", "somebody replaces", "A2 got an older log"),
        ("S31", "fewer records", "the disk holds 0 records of A2, and 4 were on disk"),
    ],
)
async def test_a_fault_without_a_column_is_named_from_its_line_on(name, words, fault):
    async with open_narrated(name) as console:
        await click_to(console, words)
        assert fault in picture(console)
        await console.press("pageup")
        assert fault not in picture(console)


@pytest.mark.slow
async def test_later_rows_are_only_those_that_the_cursor_has_reached():
    async with open_narrated("S04", size=(100, 50)) as console:
        await console.press("pagedown", "pageup")
        later = picture(console).partition("── later")[2]
        assert "L1 fails" in later
        assert re.search("prepare 2.L2 .* in flight *\n", later), "its arrival is still to come"
        assert "promise" not in later
        await console.press("end", "home")
        await click_to(console, "L1 fails")
        assert "promise" in picture(console).partition("── later")[2]


@pytest.mark.slow
async def test_the_chart_holds_back_a_takeover_until_the_cursor_has_reached_it():
    def takeovers():
        return re.search(f".*{CHART_KEY}", picture(console))[0].count("★")

    async with open_narrated("S16c") as console:
        await click_to(console, "the links change")
        assert "split ends, 7 links are cut" in console.cursor_row()
        assert takeovers() == 1
        await click_to(console, "L1 has taken over")
        assert takeovers() == 2
        await console.press("pageup")
        assert takeovers() == 2


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("name", "words", "shown", "not_shown"),
    [
        ("S05b", "answers L3 first", "A1, A2 in flight", "beats X"),
        ("S05b", "L3 learns", "#3 found Y", "#3 open"),
        ("S08", "d and e are chosen", "L1 got none", "all lost"),
        ("S26", "L2 takes over", "promised #4", "promised #3"),
    ],
)
async def test_the_screen_agrees_with_the_line(name, words, shown, not_shown):
    async with open_narrated(name) as console:
        await click_to(console, words)
        assert shown in picture(console)
        assert not_shown not in picture(console)


@pytest.mark.slow
async def test_a_line_about_the_last_event_comes_before_the_answer_in_both_directions():
    async with open_narrated("S17") as console:
        await console.press("end")
        for key, has_answer in (("pageup", False), ("pagedown", True), ("pageup", False)):
            await console.press(key)
            assert "3 of 3" in narration(console)
            assert ("The answer" in narration(console)) == has_answer
        await console.press("pageup")
        assert "2 of 3" in narration(console)


@pytest.mark.slow
async def test_a_clicker_turns_the_pages_of_a_lesson():
    """The second page asks a question, which a click does not skip."""
    clicks = [("pagedown", 2), ("pagedown", 2), ("1", 3), ("pagedown", 4), ("pageup", 3)]
    async with open_lab(lesson("two-phases"), SMALL) as console:
        for key, page in clicks:
            await console.press(key)
            assert f"page {page} of" in console.top()


@pytest.mark.parametrize(
    ("name", "instances"),
    [("S05", [3] * 7), ("S08", [2, 3, 4, 4, 4, 4, 4, 4, 7]), ("S13", [3] * 7)],
)
def test_the_story_stays_with_the_instance_in_question(name, instances):
    narrated = NarratedScenario(played(name))
    stops = [narrated.performance.begins, *(line.seq for line in narrated.narration.lines)]
    assert [narrated.instances_at(seq).main for seq in stops] == instances


def test_a_saved_branch_shows_the_instance_of_its_moves(tmp_path):
    lab = Lab()
    for move in ("run-on", "submit Y at L1", "run-on"):
        lab.do(move)
    lab.save(tmp_path / "branch.toml")
    narrated = NarratedScenario(perform(read_scenario(tmp_path / "branch.toml")))
    first, *_, last = narrated.narration.lines
    assert narrated.scenario.about == "votes"
    assert narrated.instances_at(first.seq).main + 1 == narrated.instances_at(last.seq).main
    assert [state.value.value for state in narrated.acceptors_at(last.seq)] == ["Y"] * 3


def test_a_file_says_what_it_is_about_or_its_timers_do():
    def about(top, start):
        head = 'id = "a"\ntitle = "b"\nquestion = "c"\nanswer = "d"'
        return parse_scenario(f'{head}\n{top}\n[start]\n{start}\n[[step]]\nsay = "e"', "f").about

    assert about("", "") == about('about = "votes"', "timers = true") == "votes"
    assert about("", "timers = true") == about('about = "time"', "") == "time"
    with pytest.raises(ScenarioError, match=r"f:5: .*votes, time, not 'clocks'"):
        about('about = "clocks"', "")
