"""After a bug or a signal, the console saves the lab's moves and any traceback, and says where."""

import re
import signal
import sys
import tempfile
from pathlib import Path
from unittest.mock import Mock

import pytest

from paxos_engine.lab import Lab
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import read_scenario
from paxos_tui.console.crash_report import report_crash, save_unsaved_moves
from paxos_tui.console.viewer import SavedMoves
from paxos_tui.timeline.lab import LabTimeline
from tests.tui.lab_driving import open_lab
from tests.tui.terminals import Terminal

BROKEN_CONSOLE = """
import sys
from paxos_tui.__main__ import main
from paxos_tui.console.handlers.display import DisplayHandler
from paxos_tui.console.textual_private.driver import HangupSafeDriver

send = HangupSafeDriver.send_message
HangupSafeDriver.send_message = lambda self, message: (
    [][0] if getattr(message, "key", "") == "f5" else send(self, message)
)
DisplayHandler.zoom = lambda self: 1 / 0
main()
"""

LINE = re.compile(
    r"paxos-tui: the console failed \((\w+)\)\. The traceback is in (\S+)"
    r" and the lab's unsaved moves are in (\S+)"
)


def saved_moves(path: Path) -> list[str]:
    return re.findall(r'^do = "(.*)"$', path.read_text(encoding="utf-8"), re.MULTILINE)


def lab_with_a_move() -> LabTimeline:
    lab = Lab()
    lab.do("run-on")
    return LabTimeline(lab)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "ready", "keys", "bug", "error"),
    [
        ([], " is primary.", "O", "z", "ZeroDivisionError"),
        (["lab"], "move 0", "", "\x1b[15~", "IndexError"),
    ],
    ids=["a handler, in a lab from a cluster", "the thread that reads keys"],
)
@pytest.mark.real_time
def test_a_bug_ends_the_console_with_one_line_and_saves_the_moves(
    arguments: list[str], ready: str, keys: str, bug: str, error: str
) -> None:
    with Terminal([sys.executable, "-c", BROKEN_CONSOLE, *arguments]) as terminal:
        terminal.expect(ready)
        if keys:
            terminal.type(keys)
            terminal.expect("move 0")
        terminal.type("T")
        terminal.expect("move 1")
        terminal.type(bug)
        assert terminal.read_until_exit() == 70
        assert terminal.is_restored
        [line] = terminal.raw.rpartition(b"\x1b[?1049l")[2].decode().splitlines()
    name, log, moves = LINE.search(line).groups()
    assert name == error
    assert re.match(f"Traceback.*{error}", Path(log).read_text(encoding="utf-8"), re.DOTALL)
    assert len(saved_moves(Path(moves))) == 1
    assert perform(read_scenario(Path(moves))).good


STUCK_CONSOLE = """
import os
import threading
from paxos_tui.__main__ import main
from paxos_tui.console.handlers.display import DisplayHandler

DisplayHandler.zoom = lambda self: (os.write(2, b"stuck"), threading.Event().wait())
main()
"""


@pytest.mark.slow
@pytest.mark.parametrize("controls", [True, False], ids=["by SIGHUP", "without a signal"])
@pytest.mark.real_time
def test_a_closed_terminal_saves_a_lab_with_its_past(tmp_path: Path, controls: bool) -> None:
    command = [sys.executable, "-m", "paxos_tui"]
    environment = {"XDG_STATE_HOME": str(tmp_path)}
    with Terminal(command, controls=controls, environment=environment) as terminal:
        terminal.expect(" is primary.")
        terminal.type("O")
        terminal.expect("move 0")
        terminal.type("T")
        terminal.expect("move 1")
        terminal.hang_up()
        assert terminal.wait() == 128 + signal.SIGHUP
    [moves] = tmp_path.glob("paxos-tui/unsaved-*/lab-A.toml")
    assert len(saved_moves(moves)) == 1
    assert perform(read_scenario(moves)).good


@pytest.mark.slow
@pytest.mark.parametrize("is_stuck", [False, True], ids=["at rest", "stuck"])
@pytest.mark.real_time
def test_a_signal_saves_the_moves_once(tmp_path: Path, is_stuck: bool) -> None:
    command = [sys.executable, "-c", STUCK_CONSOLE, "lab"]
    with Terminal(command, environment={"XDG_STATE_HOME": str(tmp_path)}) as terminal:
        terminal.expect("move 0")
        terminal.type("T")
        terminal.expect("move 1")
        if is_stuck:
            terminal.type("z")
            terminal.expect_raw(b"stuck")
        terminal.child.send_signal(signal.SIGTERM)
        assert terminal.read_until_exit() == 128 + signal.SIGTERM
    [moves] = tmp_path.glob("paxos-tui/*/*")
    assert len(saved_moves(moves)) == 1
    assert is_stuck or f"unsaved moves are in {moves}".encode() in terminal.raw


def test_a_signal_leaves_no_folder_unless_the_user_has_unsaved_moves(tmp_path: Path) -> None:
    given = lab_with_a_move()
    given.given_moves = [given.moves]
    saved = lab_with_a_move()
    labs = {LabTimeline(Lab()): set(), given: set(), saved: {SavedMoves("", saved.moves)}}
    assert save_unsaved_moves(labs) == ""
    assert not list(tmp_path.glob("state/*/*"))


def test_a_move_that_does_not_end_keeps_no_earlier_one_from_being_saved(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("paxos_tui.console.crash_report.BUSY_SECONDS", 0.02)
    lab = lab_with_a_move()
    lab.is_busy = True
    assert saved_moves(Path(save_unsaved_moves({lab: set()}).split()[-1])) == ["run-on"]


def test_a_signal_lists_the_moves_that_cannot_be_saved(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Lab, "save", lambda *_: 1 / 0)
    labs = {lab_with_a_move(): set()}
    folder = Path(save_unsaved_moves(labs).split()[-1])
    assert "branch A:\nrun-on\n" in (folder / "error.log").read_text(encoding="utf-8")
    monkeypatch.setattr(tempfile, "mkdtemp", Mock(side_effect=OSError))
    assert re.search("run-on.*cannot be saved", save_unsaved_moves(labs), re.DOTALL)


@pytest.mark.slow
async def test_every_unsaved_branch_is_saved_also_of_a_lab_that_was_left(tmp_path: Path) -> None:
    async with open_lab() as console:
        await console.keys("full_stop S")
        await console.type(str(tmp_path / "mine"))
        await console.keys("backspace l backspace T")
        moves = {branch.name: [*branch.moves] for branch in console.lab.branches()}
        await console.keys("U enter")
        assert console.app.timeline is not console.app.viewer.home
        line = report_crash(ValueError(), console.app.viewer.labs)
    pattern = Path(LINE.fullmatch(line)[3])
    found = {file.name: saved_moves(file) for file in pattern.parent.glob(pattern.name)}
    assert found == {"lab-B.toml": moves["B"], "lab-C.toml": moves["C"]}


def test_a_lab_without_moves_is_not_mentioned() -> None:
    assert report_crash(ValueError(), {LabTimeline(Lab()): set()}).endswith("error.log")


def test_the_log_lists_the_moves_of_a_lab_that_cannot_be_saved(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(Lab, "save", lambda *_: 1 / 0)
    line = report_crash(ValueError("first"), {lab_with_a_move(): set()})
    assert "could not be saved" in line
    log = Path(re.search(r"\S+error\.log", line)[0]).read_text(encoding="utf-8")
    assert re.search("first.*ZeroDivisionError.*branch A:\nrun-on\n", log, re.DOTALL)


def test_an_unwritable_state_directory_falls_back_to_the_temporary_one_and_then_to_text(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "state").touch()
    labs = {lab_with_a_move(): set()}
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    moves = Path(LINE.fullmatch(report_crash(ValueError(), labs))[3])
    assert (moves.parent.parent, saved_moves(moves)) == (tmp_path, ["run-on"])
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "state"))
    text = report_crash(ValueError("\x1b[2J"), labs)
    assert re.search("ValueError.*run-on.*No error log", text, re.DOTALL)
    assert "\x1b" not in text
