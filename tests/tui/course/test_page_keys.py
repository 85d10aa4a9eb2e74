"""A page takes the keys that it names, and no other letter leaves anything behind."""

import re
import string

import pytest

from paxos_tui.console.settings import Settings
from paxos_tui.course.pages import pages_of
from paxos_tui.course.session import Stage
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import COURSE, SOLUTIONS, at_task, lesson


def before_task(name):
    session = at_task(name)
    session.go_back()
    return session


def at_question(name, choice):
    """Open a lesson at the first question with a choice that begins so."""
    session = lesson(name).session
    while not any(text.startswith(choice) for text in session.choices):
        assert session.stage is Stage.INTRODUCTION
        session.marked = 1
        session.proceed()
    return session


def page_text(session):
    return " ".join(paragraph.text for paragraph in session.paragraphs())


@pytest.mark.slow
@pytest.mark.parametrize("name", sorted(SOLUTIONS, key=lambda name: name != "log"))
async def test_the_keys_of_a_task_solve_it_from_the_page_before(name):
    session = before_task(name)
    keys, _ = SOLUTIONS[name]
    named = re.findall(r"(?<= )[b-zHKLTVD>*.](?=[ ,])", page_text(session).partition("WRONG")[0])
    assert set(named) <= session.starting_keys
    async with open_lab(session.timeline) as console:
        await console.keys(keys)
        assert session.is_solved, console.screen()


@pytest.mark.slow
async def test_only_a_key_of_the_task_starts_it_and_only_on_the_last_page():
    session = before_task("majority")
    async with open_lab(session.timeline) as console:
        await console.keys("1 x K")
        assert "The task has not begun yet" in console.status()
        await console.keys("backspace l")
        assert session.choices
        await console.keys("1")
        assert session.is_before_task
        await console.keys("H")
        assert "Hint 1" in page_text(session)


@pytest.mark.slow
async def test_y_and_n_answer_yes_and_no():
    session = at_question("adopt", "Yes")
    async with open_lab(session.timeline) as console:
        await console.keys("n")
        numbers = re.search(r'Which "No"\? Press (\d) or (\d)', console.status()).groups()
        assert all(session.choices[int(number) - 1].startswith("No,") for number in numbers)
        await console.keys("y")
        assert "Right. The answer: Yes" in page_text(session)
    session = at_question("log", "Yes")
    async with open_lab(session.timeline) as console:
        await console.keys("N")
        assert "Right. The answer: No" in page_text(session)


@pytest.mark.slow
def test_no_other_word_counts_as_no():
    assert at_question("same-number", "No leader").answers_beginning("No") == []
    assert at_question("majority", "Nothing").answers_beginning("No") == []


def test_every_question_with_a_yes_has_a_no():
    for page in (page for it in COURSE.lessons for page in pages_of(it) if page.asks):
        first_words = {choice.split(",")[0] for choice in page.prediction.choices}
        assert ("Yes" in first_words) == ("No" in first_words), page.prediction.ask


@pytest.mark.slow
@pytest.mark.parametrize(
    ("place", "letters"),
    [
        ("page", "tyPYS"),
        *(
            pytest.param(place, string.ascii_letters, marks=pytest.mark.slow, id=place)
            for place in ("page", "question")
        ),
        pytest.param("task", "tyP", marks=pytest.mark.slow),
    ],
)
async def test_no_letter_writes_a_file_or_a_setting(tmp_path, monkeypatch, place, letters):
    folder = tmp_path / "work"
    folder.mkdir()
    monkeypatch.chdir(folder)
    session = at_task("majority") if place == "task" else at_question("majority", "Nothing")
    if place == "page":
        session.go_back()
    async with open_lab(session.timeline, settings=Settings(folder / "settings.toml")) as console:
        app = console.app
        before = (app.theme, app.clipboard)
        for letter in sorted(set(letters) - set("qJI")):  # these leave the lesson
            await console.keys(letter)
            if app.screen is not app.main or app.main.is_explaining:
                assert letter not in "YS", "the next Enter would write the file"
                await console.keys("escape")
            assert (app.screen, app.timeline) == (app.main, session.timeline), letter
        assert (app.theme, app.clipboard) == before
    assert list(folder.iterdir()) == []
