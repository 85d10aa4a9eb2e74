"""`S` names the files that a branch needs, and no key discards a move without a question."""

import asyncio
from pathlib import Path

import pytest
from textual.widgets import Input

from paxos_engine import Lab, write_trace
from paxos_engine.scenarios import perform, read_scenario
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.console.screens.lessons import LessonsScreen
from paxos_tui.console.screens.prompt import ConfirmScreen
from paxos_tui.console.screens.work import WorkScreen
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.driving import timeline_of
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import at_task

ADVICE = "To save it, press Escape, then S."


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


async def offered_name(console):
    await console.keys("S")
    await console.until(lambda: console.app.screen.query(Input))
    return console.app.screen.query_one(Input).value


def save_with_its_past(name):
    write_trace("run.jsonl", played("S20").recording)
    Lab.from_recording("run.jsonl", 50).save(name)


async def test_a_reopened_branch_is_offered_a_free_name_and_says_which_files_it_needs():
    save_with_its_past("lab-A")
    Lab.from_scenario("lab-A.toml").save("lab-A-2")
    async with open_lab(Lab.from_scenario("lab-A-2.toml"), size=(80, 24)) as console:
        assert await offered_name(console) == "lab-A-3.toml"
        await console.keys("enter")
        await console.wait_for_text("Saved lab-A-3.toml")
        assert "keep lab-A-2.toml, lab-A.toml and lab-A.jsonl.zst." in console.timeline.remark
        assert "lab-A.jsonl.zst" in console.screen()
    assert perform(read_scenario("lab-A-3.toml")).entries


async def test_a_needed_file_of_the_same_name_is_named_with_its_folder():
    Path("monday").mkdir()
    Lab().save("monday/lab-A")
    async with open_lab(Lab.from_scenario("monday/lab-A.toml")) as console:
        await console.keys("S enter")
        await console.wait_for_text("Saved lab-A.toml")
        assert "keep monday/lab-A.toml." in console.timeline.remark


@pytest.mark.slow
async def test_s_neither_offers_nor_takes_the_name_of_the_labs_own_recording():
    save_with_its_past("lab-A")
    before = Path("lab-A.toml").read_text()
    async with open_lab(Lab.from_recording("lab-A.jsonl.zst", 40)) as console:
        assert await offered_name(console) == "lab-A-2.toml"
        await console.type("lab-A")
        await console.wait_for_status("continues lab-A.jsonl.zst, so save it under another name")
        await console.keys("S enter")
        await console.wait_for_text("Saved lab-A-2.toml and lab-A-2.jsonl.zst. To repeat it")
    assert Path("lab-A.toml").read_text() == before


@pytest.mark.slow
async def test_s_says_that_an_earlier_file_is_gone():
    Lab().save("first")
    Lab.from_scenario("first.toml").save("second")
    async with open_lab(Lab.from_scenario("second.toml")) as console:
        Path("first.toml").unlink()
        await console.keys("S enter")
        await console.wait_for_status("no longer plays the run")


def lab_with(count):
    lab = Lab()
    make_moves(lab, count)
    return lab


def make_moves(lab, count):
    for _ in range(count):
        lab.do("fail A1" if lab.status("A1") == "up" else "recover A1")


async def work(console, count):
    make_moves(console.lab, count)
    console.timeline.sync()
    await console.next_frame()


async def asks(console, key):
    """Press a key, and return the question that it opens, or ""."""
    await console.tap(key)
    await asyncio.sleep(0.1)
    await console.wait_for_work()
    is_asking = console.app.return_code is None and isinstance(console.app.screen, ConfirmScreen)
    return console.question_text() if is_asking else ""


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("confirmation", ["q", "enter"])
async def test_q_asks_before_it_discards_one_move(confirmation):
    async with open_lab(lab_with(1)) as console:
        question = f"Branch A of the lab has 1 unsaved move. {ADVICE} Quit anyway?"
        assert question in await asks(console, "q")
        await console.close()
        assert await asks(console, "q")
        await console.tap(confirmation)
        await console.until(lambda: console.app.return_code == 0)
    assert not list(Path().iterdir())


@pytest.mark.parametrize(("count", "key"), [(0, "q"), (10, "ctrl+c")])
async def test_a_lab_without_moves_and_ctrl_c_quit_at_once(count, key):
    async with open_lab(lab_with(count)) as console:
        assert not await asks(console, key)
        assert console.app.return_code == 0


async def test_only_the_moves_after_a_save_count_and_those_of_every_branch():
    async with open_lab(lab_with(12)) as console:
        warning = console.app.viewer.loss_warning
        await console.keys("S enter")
        await console.wait_for_text("Saved")
        assert not warning()
        await work(console, 2)
        console.lab.rewind(0)
        console.lab.do("fail A2")
        console.timeline.sync()
        assert console.timeline.branch == "B"
        advice = "To save it, press Escape, Tab to choose branch A, then S."
        assert warning() == f"Branch A of the lab has 2 unsaved moves. {advice}"


async def test_moves_that_are_undone_do_not_count():
    async with open_lab(lab_with(1)) as console:
        await console.keys("backspace")
        assert not await asks(console, "q")


async def test_q_waits_for_a_long_move_and_asks_about_it(virtual_time):
    async with open_lab() as console:
        virtual_time.call_seconds = 5
        await console.press("space")
        virtual_time.call_seconds = 0
        assert console.timeline.is_busy
        await console.press("q")
        await console.until(lambda: isinstance(console.app.screen, ConfirmScreen))
        assert f"1 unsaved move. {ADVICE} Quit anyway?" in console.question_text()


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("before", "key", "question"),
    [("", "J", "Start lesson 3"), ("", "q", "Quit"), ("U up", "enter", "Start lesson 1")],
)
async def test_an_unsolved_lesson_asks_from_the_first_move(before, key, question):
    session = at_task("majority")
    async with open_lab(session.timeline) as console:
        await console.keys(f"l {before}")
        warning = f"Your attempt at lesson 2 has 1 unsaved move. {ADVICE}"
        assert f"{warning} {question} anyway?" in await asks(console, key)
        await console.close()
        assert console.timeline is session.timeline


async def test_a_lesson_is_skipped_after_the_question_and_then_forgotten():
    async with open_lab(at_task("majority").timeline) as console:
        await console.keys("l J enter")
        assert console.timeline.title == "lesson 3"
        assert console.last_message().startswith("You have skipped lesson 2")
        assert not await asks(console, "q")


@pytest.mark.slow
@pytest.mark.parametrize("key", ["q", "J"])
@pytest.mark.parametrize("keys", ["", "l > > l >", "l > > l > > enter", "V"])
async def test_a_lesson_without_moves_of_an_open_attempt_does_not_ask(keys, key):
    async with open_lab(at_task("majority").timeline) as console:
        await console.keys(keys)
        await console.until(lambda: console.timeline.moves or not keys)
        assert not await asks(console, key)


async def test_a_solved_lesson_does_not_ask_after_its_last_move_is_undone():
    session = at_task("majority")
    async with open_lab(session.timeline) as console:
        await console.keys("l > > l >")
        assert session.is_solved
        await console.keys("backspace")
        assert not session.is_solved
        assert not await asks(console, "q")


@pytest.mark.slow
async def test_own_moves_after_a_watched_solution_are_asked_about():
    session = at_task("majority")
    async with open_lab(session.timeline) as console:
        await console.keys("V")
        await console.until(lambda: session.is_solved)
        await console.keys("backspace 1")
        assert "lesson 2 has 1 unsaved move" in await asks(console, "q")


@pytest.mark.slow
async def test_a_lesson_that_was_left_is_kept_by_o_and_not_ended_without_a_question():
    async with open_lab(timeline_of(NarratedScenario(played("S04")))) as console:
        await console.keys("U enter")
        session = console.timeline.session
        while not session.can_move:
            await console.keys("1" if session.choices else "enter")
        await console.keys(". escape")
        assert not await asks(console, "O")
        assert "lesson 1 has 1 unsaved move" in await asks(console, "q")
        await console.close()
        assert not await asks(console, "U")
        assert not await asks(console, "enter")
        assert console.timeline is session.timeline


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("key", ["O", "I"])
async def test_a_lab_that_was_left_is_neither_replaced_nor_ended_without_a_question(key):
    async with open_lab(timeline_of(NarratedScenario(played("S04")))) as console:
        await console.press("end")
        await console.go_up_to("promise 2 of 3")
        await console.keys("O")
        await work(console, 1)
        first = console.timeline
        await console.keys("escape")
        for discarding in ("q", key):
            assert "1 unsaved move" in await asks(console, discarding)
            await console.close()
        await console.keys("backspace")
        assert console.timeline is first
        await console.keys("escape")
        assert "Replace the lab?" in await asks(console, key)
        await console.keys("enter")
        assert console.timeline is not first
        assert not await asks(console, "q")


@pytest.mark.slow
async def test_what_if_within_a_lab_keeps_that_lab_and_adds_no_unsaved_moves():
    async with open_lab(lab_with(10)) as console:
        first = console.timeline
        assert not await asks(console, "I")
        assert console.timeline is not first
        assert await asks(console, "q")
        await console.close()
        await console.keys("escape S enter")
        await console.wait_for_text("Saved")
        assert not await asks(console, "q")


async def test_escape_asks_before_it_ends_what_if_within_a_lab():
    async with open_lab() as console:
        outer = console.timeline
        await console.keys("I")
        await work(console, 1)
        assert f"1 unsaved move. {ADVICE} Leave it for good?" in await asks(console, "escape")
        await console.keys("enter")
        assert console.timeline is outer
        assert not await asks(console, "q")


async def start_search(console, virtual_time):
    virtual_time.call_seconds = 5
    await console.press("B", "enter")
    assert isinstance(console.app.screen, WorkScreen)
    virtual_time.call_seconds = 0


async def list_lessons(console, _):
    await console.press("U")
    assert isinstance(console.app.screen, LessonsScreen)


async def show_violation(console, _):
    console.app.dialogs.open(ViolationScreen(["Two values are chosen."]))
    await console.next_frame()


@pytest.mark.parametrize("open_dialog", [start_search, list_lessons, show_violation])
async def test_q_asks_in_a_dialog_and_escape_returns_to_that(open_dialog, virtual_time):
    async with open_lab(lab_with(10)) as console:
        await open_dialog(console, virtual_time)
        dialog = console.app.screen
        assert f"10 unsaved moves. {ADVICE} Quit anyway?" in await asks(console, "q")
        await console.press("escape")
        assert console.app.screen is dialog
        assert await asks(console, "q")
        await console.tap("q")
        await console.until(lambda: console.app.return_code == 0)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(("count", "key"), [(10, "ctrl+q"), (10, "ctrl+c"), (0, "q")])
async def test_what_quits_at_once_does_so_during_a_search_too(count, key, virtual_time):
    async with open_lab(lab_with(count)) as console:
        await start_search(console, virtual_time)
        await console.tap(key)
        await console.until(lambda: console.app.return_code == 0)


async def test_alt_q_is_ignored_during_a_search(virtual_time):
    async with open_lab(lab_with(10)) as console:
        await start_search(console, virtual_time)
        await console.send("\x1bq")
        assert console.last_message().startswith("Ignored q")
        assert isinstance(console.app.screen, WorkScreen)


@pytest.mark.slow
async def test_a_search_that_ends_under_the_question_keeps_its_result(virtual_time):
    async with open_lab(lab_with(10)) as console:
        await start_search(console, virtual_time)
        job = console.app.screen.job
        assert await asks(console, "q")
        await console.until(job.future.done)
        await console.next_frame()
        assert "Quit anyway?" in console.question_text()
        assert not job.is_cancelled
        await console.close()
        await console.until(lambda: len(console.timeline.moves) > 10)
