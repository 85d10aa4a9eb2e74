"""The real server with real consoles, visited through a WebSocket."""

import asyncio
import re
import resource
import signal
from functools import partial
from urllib.parse import urlsplit

import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_tui.console.textual_private.web_driver import TERMINAL_MODES
from paxos_tui.web.connection import Ending
from tests.tui.command import call
from tests.tui.lessons import EXAMPLE
from tests.web.client import gone, server, student, until

pytestmark = pytest.mark.real_time


async def test_a_lesson_is_solved_and_no_process_outlives_the_server(tmp_path):
    course = tmp_path / "week 3"
    folder = tmp_path / "class"
    course.mkdir()
    (course / "1.toml").write_text(EXAMPLE)
    (course / "textual.py").write_text("raise SystemExit('code of the course was loaded')")
    with server(folder, str(course)) as process:
        assert process.link.startswith("http://127.0.0.1:")
        async with student(process.link, "Ann") as ann:
            console = await ann.connect("width=120&height=36")
            await console.expect("lesson 1 ")
            await console.press("\x1b[1114112u")  # Textual's own driver would stop reading
            await console.press("\r1\r")
            await console.expect("Task:")
            moves = read_course(course).lessons[0].puzzle.solution
            await console.press("".join(f"M\x1b[200~{move}\x1b[201~\r" for _, move in moves))
            await console.expect("Solved!")
            await console.socket.close()
            console = await ann.connect("width=120&height=36")
            await console.expect("Solved!")
            await until(lambda: TERMINAL_MODES.encode() in console.raw)
            await console.press("S")
            await console.expect("Downloading lab-A-")
            messages = dict(console.messages)
            assert re.fullmatch(r"lab-A-[\d-]{21}\.toml", messages["download"]["name"])
            assert messages["reading"]["title"].startswith("Lesson 1: ")
            await console.press("\x1b")
            await console.expect("1 of 1 done")
            (child,) = process.children()
            process.kill()
            await gone(child)
    assert sorted(path.name for path in course.iterdir()) == ["1.toml", "textual.py"]
    report = call("serve", str(course), "--report", "--data-dir", str(folder)).stdout
    assert "Ann (visitor 1): 1 solved" in report
    assert " of 1  A1's vote arrives twice. Is X chosen?" in report


@pytest.mark.slow
async def test_quitting_and_ctrl_c_leave_nothing_behind_and_the_log_has_no_secret(tmp_path):
    few_files = partial(resource.setrlimit, resource.RLIMIT_NOFILE, (256, 1024))
    with server(tmp_path, preexec_fn=few_files) as process:
        if hasattr(process, "rlimit"):  # Linux
            assert process.rlimit(resource.RLIMIT_NOFILE)[0] > 60 * 10
        link = urlsplit(process.link)
        second = call("serve", "--port", str(link.port), "--data-dir", str(tmp_path))
        assert (second.returncode, f"port {link.port} is in use" in second.stderr) == (2, True)
        assert "another server uses" in call("serve", "--port=0", f"--data-dir={tmp_path}").stderr
        reader, writer = await asyncio.open_connection(link.hostname, link.port)
        writer.write(f"GET {link.path} BROKEN\r\n\r\n".encode())
        assert b" 400 " in await reader.readline()
        writer.close()
        async with student(process.link, "Ann") as ann:
            console = await ann.connect("view=lab")
            await console.expect("what can happen next")
            await console.press("q")
            assert await console.ending() == Ending.QUIT
            console = await ann.connect()
            while not (children := process.children()):
                await asyncio.sleep(0.01)
            process.send_signal(signal.SIGINT)
            assert await console.ending() == Ending.STOPPED
        assert process.wait(30) == 0
        assert not any(child.is_running() for child in children)
        assert process.stdout.read().splitlines()[3:] == []


@pytest.mark.soak
async def test_only_the_lecturer_sees_the_traceback_of_a_crash(tmp_path):
    (tmp_path / "start.toml").write_text(
        'id = "s"\ntitle = "s"\nquestion = "q"\nanswer = "a"\n'
        '[start]\nfrom = "single"\n[[step]]\nsay = "x"\n[expect]\n'
    )
    (tmp_path / "1.toml").write_text(EXAMPLE.replace('"single"', '"start.toml"'))
    with server(tmp_path / "class", str(tmp_path)) as process:
        async with student(process.link, "Ann") as ann:
            console = await ann.connect()
            await console.expect("page 1 of")
            (tmp_path / "start.toml").unlink()
            await console.press("\r")
            assert await console.ending() == Ending.FAILED
        process.terminate()
        log = process.stdout.read()
    assert "Traceback" in log
    assert "the console of visitor 1 failed" in log
    assert "Traceback" not in console.output
    assert "start.toml" not in console.output


@pytest.mark.slow
async def test_a_visitors_console_ignores_reports_and_keys_with_alt(tmp_path):
    with server(tmp_path) as process:
        async with student(process.link, "Ann") as ann:
            console = await ann.connect("view=lab")
            await console.expect("time stands still")
            await console.press("\x1bP>|q")
            await console.press("q(1)\x1b\\\x1bq")
            await console.expect("Ignored q")
            await console.press("\x1b]")  # only after a wait for the rest of a sequence
            await console.expect("Ignored ]")
            await console.press("sone two\x1bb\x1bdthree\r")
            await console.expect("one three")


@pytest.mark.slow
async def test_q_in_a_dialog_asks_before_it_discards_a_lab(tmp_path):
    with server(tmp_path) as process:
        async with student(process.link, "Ann") as ann:
            console = await ann.connect("view=lab")
            await console.expect("what can happen next")
            await console.press("1" * 10 + "Uq")
            await console.expect("10 unsaved moves. To save it, press Escape, then S.")
            await console.expect("Quit anyway?")
            await console.press("q")
            assert await console.ending() == Ending.QUIT
