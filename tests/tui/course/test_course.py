"""The course on the screen: every lesson is solved by keys, at 80x24."""

from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest
from textual.pilot import Pilot

from paxos_engine.lab import Lab
from paxos_engine.lessons.catalog import read_course
from paxos_engine.lessons.comparison import compare_with_right_rules
from paxos_tui.console.widgets.lesson_pane import _wrapped
from paxos_tui.course.pages import pseudocode
from paxos_tui.course.progress import CourseProgress
from tests.tui.command import call
from tests.tui.driving import lines_of, new_console, painted, timeline_of
from tests.tui.lab_driving import LabDriver, open_lab
from tests.tui.lessons import COURSE, EXAMPLE, SOLUTIONS, at_task, attempt, latest_aside, lesson
from tests.tui.vocabulary import Vocabulary


@pytest.fixture(autouse=True)
def queued_moves_wait_for_a_key(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the wall clock out of replays."""
    monkeypatch.setattr("paxos_tui.console.handlers.lab.moves.MOVE_SECONDS", float("inf"))


def text(console: LabDriver) -> str:
    """Return the lesson's pane as one line."""
    return " ".join(" ".join(lines_of(console.app.main.lesson.text)).replace("┃", "").split())


async def read_introduction(
    console: LabDriver, press: Callable[[str], Awaitable[None]] | None = None
) -> None:
    """Turn the pages and answer the questions, up to the task."""
    for _ in range(20):
        if "Task:" in text(console):
            return
        await (press or console.keys)("1" if "Answer with" in text(console) else "enter")
    pytest.fail(f"the task does not begin:\n{console.screen()}")


@pytest.mark.quick_one_in(30)
@pytest.mark.parametrize("name", [lesson.scenario.id for lesson in COURSE.lessons])
async def test_a_lesson_is_solved_by_keys_and_shows_nothing_too_early(name: str) -> None:
    assert name in SOLUTIONS, "add the keys that solve this lesson to SOLUTIONS"
    (keys, instead) = SOLUTIONS[name]
    timeline = lesson(name)
    vocabulary = Vocabulary(timeline.session)

    async def press(keys: str) -> None:
        for key in keys.split():
            await console.keys(key)
            vocabulary.check(painted(console))

    async with open_lab(timeline) as console:
        vocabulary.check(painted(console))
        await read_introduction(console, press)
        await press(keys)
        assert "Solved!" in text(console), console.screen()
        if instead:
            await press("enter enter")
            assert instead in text(console).partition("Right rule:")[2]
        await press("enter")
        assert ("do no harm" in text(console)) == bool(instead)
        assert COURSE.find(name).scenario.answer in text(console)
    assert CourseProgress(COURSE).status(COURSE.find(name)) == "solved"


@pytest.mark.slow
async def test_question_hints_dead_end_solution_and_next_lesson() -> None:
    async with open_lab(lesson("replace")) as console:
        await console.keys(". enter enter 9")
        assert "Answer with a number from 1 to 3" in console.status()
        choices = console.app.handlers.course.session.choices
        right = next(n for n, choice in enumerate(choices, 1) if choice.startswith("X"))
        await console.keys(f"{right % 3 + 1}")
        assert "Not quite. You said" in text(console)
        assert "The answer: X" in text(console)
        await console.keys(f"backspace {'down ' * right} enter")
        assert "Right. The answer: X" in text(console)
        await console.keys("enter enter H")
        assert "Hint 1 of 2" in text(console)
        await console.keys("H")
        assert "Hint 2 of 2" in text(console)
        await console.keys("> >")
        assert "L2 has heard of a vote for X" in text(console)
        await console.keys(">")
        assert "out of reach" in text(console)
        await console.keys(">")
        assert "out of reach since move 3: deliver accept" in text(console)
        assert "Press Backspace 4 times to undo move 1 too. Home restarts" in text(console)
        await console.keys("H")
        assert "Hint 2 of 2, after Home" in text(console), "the aside had covered it"
        await console.keys("H H")
        assert "Hint 1 of 2, after Home" in text(console)
        assert "out of reach" in text(console)
        await console.keys("home")
        assert "out of reach" not in text(console)
        assert console.lab.moves == ()
        await console.keys("V space")
        assert "Solved!" in text(console)
        await console.keys("enter enter")
        assert "lesson 6 " in console.top()
    assert CourseProgress(COURSE).status(COURSE.find("replace")) == "watched"


@pytest.mark.slow
async def test_the_next_lesson_opens_from_an_explanation() -> None:
    async with open_lab(lesson("replace")) as console:
        await read_introduction(console)
        await console.keys("enter")
        await console.until(lambda: console.app.main.why.has_focus)
        await console.keys("J enter")
        assert "lesson 6 " in console.top()
        assert "Answer with" in text(console)


@pytest.mark.slow
async def test_the_course_is_entered_left_and_resumed_without_a_progress_file(
    tmp_path: Path,
) -> None:
    (tmp_path / "state").write_text("no directory")
    async with open_lab(timeline_of("fresh")) as console:
        await console.keys("U down enter")
        await console.wait_for_text("A majority is enough")
        await read_introduction(console)
        await console.keys("1 > escape")
        assert "replay" in console.top()
        await console.keys("U enter")
        await console.wait_for_text("Task:")
        await console.keys("> >")
        assert "cannot be saved" in console.status()
        await console.keys("U")
        await console.until(lambda: "1 of 21 done" in painted(console))


async def test_a_lecturers_long_text_is_shown_whole_and_as_written(tmp_path: Path) -> None:
    long = f"[/bold] \\u001b[2J {'word ' * 300}The end."
    (tmp_path / "a.toml").write_text(EXAMPLE.replace("L1 has proposed X.", long))
    async with open_lab(lesson("count", read_course(tmp_path))) as console:
        assert "[/bold] ␛[2J" in painted(console)
        await console.keys("enter")
        assert "The end." in painted(console)


@pytest.mark.slow
async def test_a_branch_is_exported_and_saved_with_its_narration(tmp_path: Path) -> None:
    async with open_lab() as console:
        await console.keys("l p y")
        console.lab.save(tmp_path / "a.toml")
    exports = [file.read_text() for file in tmp_path.glob("paxos-tui-ladder*")]
    exports.append(call("play", str(tmp_path / "a.toml"), "--ladder").stdout)
    assert ["Make L1 fail." in export for export in exports] == [True] * 3
    assert "Lose accept #2 1.L1 from L1 to A1." in exports[-1]


def test_the_replay_passes_over_a_harmless_difference() -> None:
    # L2 learns Y one vote too early, but gets the second vote anyway.
    lab = attempt(
        "overlap",
        "deliver accept L2->A2,A3; deliver accepted A2->L2; deliver accepted A3->L2; "
        "deliver accept L1->A1; deliver accepted A1->L1",
    )
    found = compare_with_right_rules(COURSE.find("overlap"), lab).divergence
    assert found is not None
    assert (found.move, found.wrong) == (5, "L1 concludes that X is chosen in #1")
    assert "from 1 distinct acceptor, 2 needed" in lab.violations[0].text


def test_a_forgotten_promise_is_not_shown_as_a_number() -> None:
    (violation,) = attempt("disk", "power-cut A2; restart A2").violations
    assert violation.text == "A2 restarts with no promise, but had promised 1.L2"


@pytest.mark.parametrize(
    ("name", "moves"),
    [
        ("overlap", "deliver accept L2->*; deliver accept L1->*"),
        ("highest", "deliver promise *->L1"),
        ("stale-accept", "deliver accept L1->*; deliver prepare L2->*; deliver promise *->L2"),
        ("vote-promises", "deliver accept L1->A3"),
        ("vote-promises", "lose accept L1->A3"),
        (
            "vote-promises",
            "deliver accept *->*; claim L1; deliver prepare L1->*; deliver promise *->L1",
        ),
        ("disk", "deliver accept L2->*"),
        ("duplicate", "deliver accept L1->A1; deliver accepted A1->L1"),
        ("restart", "claim L2"),
        (
            "restart",
            "power-cut L2; restart L2; claim L2; deliver prepare L2->A2,A3; deliver promise *->L2",
        ),
    ],
)
def test_the_obvious_wrong_attempt_is_explained(name: str, moves: str) -> None:
    assert latest_aside(COURSE.find(name), attempt(name, moves)).setback


def test_a_repeated_accept_also_makes_a_counter_count_twice() -> None:
    found = COURSE.find("duplicate")
    lab = attempt("duplicate", "double accept L1->A1; deliver accept L1->A1; deliver accepted *->*")
    assert not found.unmet(lab)
    assert compare_with_right_rules(found, lab).outcome.endswith("do no harm. Y is chosen.")


@pytest.mark.slow
async def test_a_lesson_selects_its_node_and_a_restart_forgets_the_proposal() -> None:
    async with open_lab(lesson("restart")) as console:
        await read_introduction(console)
        await console.keys("K r T")
        assert "L2 wants Y" in console.screen()
        await console.keys("n")
        assert console.app.main.selected_node == "A1"
        await console.keys("J enter")
        assert console.app.main.selected_node == "L1"


@pytest.mark.parametrize(("width", "count"), [(74, 2), (54, 3)])
def test_a_rule_fits_80_columns_or_goes_on_under_its_beginning(width: int, count: int) -> None:
    for name in ("gap", "same-number", "be-the-leader"):
        lines = [*_wrapped([*pseudocode(COURSE.find(name))], width, is_spaced=False)]
        assert len(lines) == count
        assert {len(line.text) - len(line.text.lstrip()) for line in lines[1:]} == {9}


async def test_the_single_instance_lab_names_the_four_panes() -> None:
    async with open_lab(Lab.single()) as console:
        for pane in ("instance table", "message log", "gap filling", "heartbeats"):
            assert pane in painted(console)


SCREENS = {
    "question": "enter",
    "hint": "enter 1 enter enter H",
    "success": "enter 1 enter enter right right . > >",
    "right rule": "enter 1 enter enter right right . > > enter enter",
}


@pytest.mark.slow
async def test_one_enter_too_many_points_to_the_first_move() -> None:
    async with open_lab(lesson("two-phases")) as console:
        await console.keys("enter 2 enter enter enter enter enter enter")
        await console.wait_for_status("Press the . key to make the first move.")


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("screen", SCREENS)
def test_snapshot(snap_compare: Any, screen: str) -> None:
    app = new_console(timeline=lesson("highest"))

    async def press(pilot: Pilot[None]) -> None:
        console = LabDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted)
        await console.keys(SCREENS[screen])
        await console.settle()

    assert snap_compare(app, terminal_size=(80, 24), run_before=press)


@pytest.mark.slow
async def test_the_course_resumes_with_the_lesson_that_was_left() -> None:
    async with open_lab(lesson("4")) as console:
        await console.keys("J")
    progress = CourseProgress(COURSE)
    assert progress.lesson_to_resume().label == "5"
    progress.record(COURSE.find("5"), "solved")
    assert CourseProgress(COURSE).lesson_to_resume().label == "6"
    progress.path.with_name("bookmarks.json").write_text("[1")
    assert CourseProgress(COURSE).lesson_to_resume().label == "1"


@pytest.mark.slow
async def test_the_keys_of_the_solution_work_after_home() -> None:
    async with open_lab(at_task("disk").timeline) as console:
        assert "home restart" in console.screen()
        await console.keys(f"n > right home {SOLUTIONS['disk'][0]}")
        assert "Solved!" in text(console)
