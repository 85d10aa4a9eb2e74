"""The console of a visitor in the browser reaches nothing on the host."""

import asyncio
import os
import re
from contextlib import asynccontextmanager
from itertools import pairwise
from unittest.mock import patch

import msgspec
import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_tui.console.settings import settings_path
from paxos_tui.console.view_spec import view_spec
from paxos_tui.web import console as web_console
from paxos_tui.web.allowed import ALLOWED_ACTIONS, NOT_ALLOWED
from paxos_tui.web.console import VisitorApp
from paxos_tui.web.guard import guard
from paxos_tui.web.handlers import UNREADABLE_LESSON, RemoteProgress, VisitorBranches
from paxos_tui.web.protocol import Answered, Download, Finished, Opened, Start
from tests.layers import TUI
from tests.tui.driving import ConsoleDriver, painted
from tests.tui.lessons import COURSE, EXAMPLE
from tests.virtual_time import current_runner


@asynccontextmanager
async def visit(view="course", statuses=None, last="", course=COURSE, lesson=""):
    sent = []
    readings = []
    start = Start(".", view, statuses or {}, last, lesson)
    progress = RemoteProgress(course, start.statuses, sent.append)
    app = VisitorApp(start, progress, current_runner(), readings.append)
    async with app.run_test(size=(100, 30)) as pilot:
        console = ConsoleDriver(app, pilot)
        console.sent = sent
        console.readings = readings
        await console.wait_for_text("L1")
        yield console


def test_every_action_is_knowingly_allowed():
    sources = "".join(path.read_text() for path in (TUI / "console").rglob("*.py"))
    named = {*re.findall(r'(?:Action|Do|_do)\(\s*(?:\*\()?"(\w+\.\w+)"', sources)}
    handlers = "|".join({name.partition(".")[0] for name in named})
    named |= {*re.findall(rf'"((?:{handlers})\.\w+)"', sources)}
    assert named == ALLOWED_ACTIONS, "decide in paxos_tui/web/allowed.py"


@pytest.mark.slow
async def test_a_refused_move_is_read_out_as_json():
    async with visit("lab") as console:
        await console.press("O")
        await console.wait_for_text("This is the lab.")
        await asyncio.sleep(1)
    assert b"This is the lab." in msgspec.json.encode(console.readings)


async def test_an_action_that_is_not_listed_is_refused_by_key_and_palette(monkeypatch):
    monkeypatch.setattr(web_console, "ALLOWED_ACTIONS", ALLOWED_ACTIONS - {"lab.take_over"})
    async with visit("lab") as console:
        app = console.app
        await console.press("T")
        assert console.last_message() == NOT_ALLOWED
        next(c for c in app.get_system_commands(app.screen) if c.title == "take over").callback()
        await console.press("ctrl+c")
        assert (app.timeline.moves, app.is_running) == ((), True)
        assert not await app.run_action("screenshot")
        assert not await app.run_action("suspend_process")
        await console.press(".")
        assert len(app.timeline.moves) == 1


@pytest.mark.slow
async def test_a_visitor_neither_gets_nor_changes_the_settings_of_the_host():
    path = settings_path()
    text = 'theme = "paxos-safe"\n[keys]\ndeliver = "f5"\n'
    path.parent.mkdir(parents=True)
    path.write_text(text)
    async with visit("lab") as console:
        await console.press("f5", "t", "question_mark")
        assert (console.app.theme, console.app.timeline.moves) == ("paxos-light", ())
        assert "settings" not in painted(console)
    assert path.read_text() == text


@pytest.mark.slow
async def test_exports_are_downloads_and_no_file_is_written(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with visit("lab") as console:
        await console.press(".", "S", "y", "P", "Y")
        await console.type("2")
        await console.press("M")
        await console.type("rules your-code")
        assert len(console.app.timeline.moves) == 1
    assert all(isinstance(message, Download) and message.text for message in console.sent)
    suffixes = [download.name.rpartition(".")[2] for download in console.sent]
    assert suffixes == ["toml", "txt", "mmd", "svg", "txt", "mmd"]
    assert os.listdir(tmp_path) == []


async def test_each_download_has_a_name_of_its_own_with_the_date_and_time():
    async with visit("lab") as console:
        await console.press("S", "y", "P", "S", "y", "P")
    names = {download.name for download in console.sent}
    assert len(names) == 8
    for name in names:
        assert re.fullmatch(r".+-\d{4}-\d\d-\d\d-\d{6}-\d{3}\.\w+", name)


async def test_a_download_counts_as_saved():
    async with visit("lab") as console:
        await console.press(*"1" * 10)
        assert console.app.viewer.loss_warning()
        await console.press("S")
        await console.wait_for_text("Downloading lab-A")
        assert not console.app.viewer.loss_warning()


async def test_a_returning_visitor_gets_a_skipped_lesson_before_the_optional_chapter():
    statuses = {lesson.scenario.id: "solved" for lesson in COURSE.required}
    del statuses["duel"]
    async with visit(statuses=statuses, last="new-disk") as console:
        assert console.app.timeline.session.lesson.scenario.id == "duel"


@pytest.mark.slow
async def test_progress_goes_to_the_server_and_the_screen_moves_without_keys(tmp_path):
    async with visit(statuses={"majority": "solved"}, last="majority") as console:
        assert console.app.timeline.session.lesson.number == 3
        await console.press("U", "up", "enter")
        session = console.app.timeline.session
        while not session.choices:
            await console.press("enter")
        first = session.choices[0]
        await console.press("1", "backspace", "2")
        while not session.can_move:
            await console.press("1" if session.choices else "enter")
        await console.press("V")
        await console.wait_for_text("Solved!")
        await asyncio.sleep(10)
        assert not console.app._is_frame_due
    at_start, opened, answered, *others, finished = console.sent
    assert at_start == Opened("overlap")
    assert (opened, finished) == (Opened("majority"), Finished("majority", "watched"))
    question = next(s.prediction for s in session.lesson.scenario.steps if s.prediction)
    assert answered == Answered("majority", question.ask, first, first == question.choices[0])
    assert question.ask not in [other.question for other in others]
    assert not (tmp_path / "state").exists()


@pytest.mark.slow
async def test_a_linked_lesson_opens_and_its_words_are_reported_as_text():
    async with visit(statuses={"majority": "solved"}, lesson="majority") as console:
        await asyncio.sleep(1)
        session = console.app.timeline.session
        while not session.can_move:
            await console.press("1" if session.choices else "enter")
        await console.press(".")
        await asyncio.sleep(1)
    first = console.readings[0]
    last = console.readings[-1]
    assert (first.lesson, first.title) == ("majority", f"Lesson 2: {session.lesson.scenario.title}")
    assert first.paragraphs[0] == session.lesson.scenario.question
    assert last.paragraphs[0] == f"Task: {session.lesson.puzzle.task}"
    assert last.news[0].startswith("Move 1: ")
    assert all(a != b for a, b in pairwise(console.readings))


@pytest.mark.slow
async def test_a_pane_is_filled_even_if_its_layout_comes_after_the_frames():
    async with visit() as console:
        app = console.app
        await asyncio.sleep(1)
        app.handlers.course._open(COURSE.find("log"))
        await asyncio.sleep(1)
        with patch.object(app.main, "_refresh_layout"):  # held back, as on a busy machine
            while not view_spec(app.timeline).has_table:
                app.action_do("lesson.proceed")
            await asyncio.sleep(1)
        assert not app._is_frame_due
        app.main.refresh(layout=True)
        await console.wait_for_text("used at startup")


@pytest.mark.slow
async def test_a_search_ends_at_its_limit(monkeypatch):
    monkeypatch.setattr(VisitorBranches, "max_search_seconds", 0)
    async with visit("single") as console:
        await console.press("B", "enter")
        await console.wait_for_text("The search ended at its limit of 0 s.")


@pytest.mark.slow
async def test_the_lab_leads_to_the_served_course_and_an_error_shows_no_path(tmp_path):
    (tmp_path / "1.toml").write_text(EXAMPLE.replace('"single"', '"gone.toml"'))
    async with visit("lab", course=read_course(tmp_path)) as console:
        await console.press("U", "enter")
        assert console.last_message() == UNREADABLE_LESSON


@pytest.mark.parametrize(
    ("event", "arguments", "is_allowed"),
    [
        ("open", ("/lib/module.py", "r", os.O_RDONLY), True),
        ("open", ("/tmp/tmpabc", None, os.O_RDWR | os.O_CREAT | os.O_EXCL), True),
        ("open", ("/tmp/export.txt", "w", os.O_WRONLY | os.O_CREAT), False),
        ("open", ("export.txt", "x", os.O_WRONLY | os.O_CREAT | os.O_EXCL), False),
        ("subprocess.Popen", (), False),
        ("socket.bind", (), False),
    ],
)
def test_the_process_cannot_write_files_start_programs_or_listen(event, arguments, is_allowed):
    if is_allowed:
        assert guard("/tmp", event, arguments) is None
    else:
        with pytest.raises(PermissionError):
            guard("/tmp", event, arguments)
