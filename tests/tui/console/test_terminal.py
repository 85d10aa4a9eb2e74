"""The program on a real terminal: output, signals, hangup and shutdown."""

import json
import os
import re
import shlex
import signal
import sys
import time
from collections.abc import Callable
from itertools import product
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest
from textual import events
from textual.drivers.linux_driver import LinuxDriver

from paxos_tui.console.textual_private.driver import HangupSafeDriver
from tests.locales import latin1_locale
from tests.tui.command import PROGRAM
from tests.tui.terminals import TIMEOUT, Terminal
from tests.work_budget import one_in

pytestmark = pytest.mark.real_time


def console(*arguments: str, size: tuple[int, int] = (100, 30), controls: bool = True) -> Terminal:
    """Start the console on a terminal of its own."""
    return Terminal([*PROGRAM, *arguments], size=size, controls=controls)


STALLED_COMMANDS = 12
"""Their prompts take more writes than Textual's own queue holds."""

MOMENTS = ("while it opens", "at rest", "under load")
SIGNALS = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("number", "moment"),
    one_in(4, product(SIGNALS, MOMENTS)),  # each signal and each moment once
)
def test_a_signal_ends_the_console_in_order_and_gives_the_terminal_back(
    number: signal.Signals, moment: str
) -> None:
    with console() as terminal:
        if moment == "while it opens":
            terminal.expect_raw(b"\x1b[?1049h")
        else:
            terminal.expect(" is primary.")
        if moment == "under load":
            terminal.type("w")
            terminal.expect("load 20/s")
        terminal.child.send_signal(number)
        assert terminal.read_until_exit() == 128 + number
        assert b"\x1b[?1049l\x1b[?25h" in terminal.raw
        assert not re.search(rb"\x1b\[[<>=][\d;]*u", terminal.raw), "kitty's keyboard protocol"
        assert "Traceback" not in terminal.text
        assert terminal.is_restored


@pytest.mark.soak
@pytest.mark.parametrize("attempt", range(3))
@pytest.mark.parametrize("controls", [True, False], ids=["by SIGHUP", "without a signal"])
def test_the_console_ends_with_its_terminal(controls: bool, attempt: int) -> None:
    with console(controls=controls) as terminal:
        terminal.expect(" is primary.")
        if attempt:
            terminal.type("w")
            terminal.expect("load 20/s")
        terminal.hang_up()
        assert terminal.wait() == 128 + signal.SIGHUP


LEFT_BEHIND = """
import json, os, threading
from pathlib import Path
from paxos_tui.cli import main
try:
    main()
finally:
    left = {
        "threads": [each.name for each in threading.enumerate()],
        "sockets": [each.name for each in Path("/dev/fd").iterdir() if each.is_socket()],
    }
    Path(os.environ["LEFT_BEHIND"]).write_text(json.dumps(left))
"""
"""A script that runs the program and reports the resources left after a clean exit."""


@pytest.mark.slow
@pytest.mark.parametrize("controls", [False, True], ids=["without a signal", "by SIGHUP"])
def test_a_terminal_that_dies_under_load_leaves_no_thread_and_no_socket(
    tmp_path: Path, controls: bool
) -> None:
    left = tmp_path / "left"
    environment = {"LEFT_BEHIND": str(left)}
    command = [sys.executable, "-c", LEFT_BEHIND]
    with Terminal(command, controls=controls, environment=environment) as terminal:
        terminal.expect(" is primary.")
        terminal.type("w")
        terminal.expect("load 20/s")
        terminal.hang_up()
        assert terminal.wait() == 128 + signal.SIGHUP
    assert json.loads(left.read_text()) == {"threads": ["MainThread"], "sockets": []}


ALTERNATE_SCREEN = b"\x1b[?1049h"
"""The escape sequence that switches to the alternate screen."""


@pytest.mark.slow
def test_the_console_follows_the_size_of_its_terminal_and_goes_on_when_it_is_continued(
    tmp_path: Path,
) -> None:
    theme = tmp_path / "mine.toml"
    theme.write_text('name = "mine"\n[colors]\nprimary = "#5fafff"\nbackground = "#0a1b2c"\n')
    with console("--theme", str(theme), size=(80, 24)) as terminal:
        terminal.expect(" is primary.")
        assert b"48;2;10;27;44" in terminal.raw, "the theme is the person's own"
        assert not re.search(rb"\x1b\[[<>=][\d;]*u", terminal.raw), "no kitty keyboard protocol"
        terminal.resize(160, 48)
        terminal.expect("[all nodes]")
        terminal.resize(40, 10)
        terminal.expect("paxos-tui needs 60x16.")
        terminal.resize(100, 30)
        terminal.expect("── message log")
        terminal.child.send_signal(signal.SIGSTOP)
        terminal.child.send_signal(signal.SIGCONT)
        terminal.type("sgoes on\r")
        terminal.expect("goes on -> chosen, in #")
        begun = terminal.raw.count(ALTERNATE_SCREEN)
        terminal.type("\x1a")  # no shell could have it go on: it does so by itself
        terminal.expect_raw(ALTERNATE_SCREEN, begun + 1)  # what is typed before that is lost
        terminal.type("\x03")
        assert terminal.read_until_exit() == 0
        assert terminal.is_restored


@pytest.mark.slow
def test_ctrl_z_gives_the_shell_back_and_fg_returns_to_the_console() -> None:
    with Terminal(["sh", "-i"], size=(120, 36)) as terminal:
        terminal.type(f"{shlex.join([*PROGRAM, 'play', 'S04'])}\n")
        terminal.expect("── message log")
        terminal.type("\x1a")
        terminal.expect("Stopped")
        terminal.type("echo shell $((40 + 2))\n")
        terminal.expect("shell 42")
        terminal.type("fg; exit\n")
        terminal.expect("── message log")
        terminal.type("q")
        assert terminal.read_until_exit() == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "how",
    one_in(3, ["ctrl-z", "bg", "SIGSTOP", "&"]),
)
def test_kill_ends_a_suspended_console_in_order(how: str, tmp_path: Path) -> None:
    left = tmp_path / "left"
    script = tmp_path / "console.py"
    script.write_text(LEFT_BEHIND)
    environment = {"LEFT_BEHIND": str(left), "HISTFILE": ""}
    with Terminal(["bash", "--norc", "-ib"], environment=environment) as terminal:
        terminal.type(f"{shlex.join([sys.executable, str(script)])} {'&' * (how == '&')}\n")
        terminal.expect("Stopped" if how == "&" else " is primary.")
        (process,) = psutil.Process(terminal.child.pid).children()
        if how == "SIGSTOP":
            process.suspend()
            terminal.expect("Stopped")
        elif how != "&":
            terminal.type("\x1a")
            terminal.expect("Stopped")
        if how == "bg":
            terminal.type("bg\n")
            terminal.expect("Stopped")
        screens = terminal.raw.count(ALTERNATE_SCREEN)
        process.terminate()
        process.resume()  # as `kill %1` does
        terminal.expect(" 143 ")
        assert terminal.raw.count(ALTERNATE_SCREEN) == screens
    assert json.loads(left.read_text()) == {"threads": ["MainThread"], "sockets": []}


@pytest.mark.slow
def test_the_console_works_with_redirected_output_and_survives_bad_input(tmp_path: Path) -> None:
    with (
        (tmp_path / "output").open("wb") as output,
        Terminal(PROGRAM, size=(160, 48), output=output) as terminal,
    ):
        terminal.expect(" is primary.", "[all nodes]")  # only the wide layout has this tab
        terminal.type("scaf\udce9 au lait\r\x1b[99999999u")
        terminal.expect("caf\ufffd au lait")
        terminal.resize(40, 10)
        terminal.expect("The terminal is 40x10.")
        terminal.resize(0, 0)
        terminal.expect("── message log")
        terminal.type("\x11")
        assert terminal.read_until_exit() == 0


@pytest.mark.slow
def test_a_command_that_is_typed_before_the_first_screen_is_submitted() -> None:
    with console() as terminal:
        terminal.type("sset early 1\r")
        terminal.expect("[CHOSEN]")
        terminal.type("\x11")
        assert terminal.read_until_exit() == 0


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize(
    ("term", "arguments", "reason"),
    [("dumb", [], "TERM=dumb"), ("xterm", ["--record", "-"], "would write over the console")],
)
def test_a_console_that_could_not_be_read_is_refused(term, arguments, reason) -> None:
    with Terminal([*PROGRAM, *arguments], environment={"TERM": term}) as terminal:
        assert terminal.read_until_exit() == 2
        assert reason in terminal.text


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("others", "reason"),
    [("", "draws on standard error"), ("<&2", "needs a terminal"), (">&2", "needs a terminal")],
)
def test_a_redirected_standard_error_is_named(others, reason, tmp_path) -> None:
    errors = tmp_path / "errors.txt"
    with Terminal(["sh", "-c", f'exec "$@" 2>"$0" {others}', str(errors), *PROGRAM]) as terminal:
        assert terminal.read_until_exit() == 2
    assert reason in errors.read_text()


@pytest.mark.slow
def test_in_a_locale_without_these_signs_the_console_draws_letters_and_quotes_what_is_typed(
    tmp_path,
) -> None:
    command = [*PROGRAM, "play", "S04"]
    with Terminal(command, size=(120, 36), environment=latin1_locale(tmp_path)) as terminal:
        terminal.expect("message log", "o---")
        terminal.type("#Zoë ★\r")
        terminal.expect("'Zoë ★' is not an instance")
        terminal.type("\x11")
        assert terminal.read_until_exit() == 0
    assert "\\u" not in terminal.text


SHORT_TIMEOUT_SCRIPT = """
from functools import partial
from paxos_tui.cli import main
from paxos_tui.console import shutdown
shutdown.ExitWatchdog = partial(shutdown.ExitWatchdog, timeout=0.5)
main()
"""


@pytest.mark.slow
def test_a_console_whose_terminal_reads_nothing_ends_by_its_last_resort() -> None:
    with Terminal([sys.executable, "-c", SHORT_TIMEOUT_SCRIPT]) as terminal:
        terminal.expect(" is primary.")
        terminal.stop_reading()
        terminal.child.send_signal(signal.SIGTERM)
        assert terminal.wait() == 128 + signal.SIGTERM


@pytest.mark.slow
def test_a_stalled_terminal_stops_neither_keys_nor_nodes_and_then_shows_the_present(
    tmp_path: Path,
) -> None:
    recording = tmp_path / "run.jsonl"
    with console("--record", str(recording), size=(160, 48)) as terminal:
        terminal.expect(" is primary.")
        terminal.stop_reading()
        for number in range(STALLED_COMMANDS):
            terminal.type(f"svalue-{number}-end\r")
            deadline = time.monotonic() + TIMEOUT
            while recording.read_text().count('"answered"') <= number:
                assert time.monotonic() < deadline, f"command {number} is not answered"
                time.sleep(0.01)
        before = len(terminal.raw)
        terminal.resume_reading()
        terminal.expect(f"value-{STALLED_COMMANDS - 1}-end")
        backlog = terminal.raw[before:]
        assert 0 < backlog.count(b"Submit a value") < STALLED_COMMANDS / 2, "frames are skipped"
        terminal.type("q")
        assert terminal.read_until_exit() == 0
        assert terminal.is_restored


@pytest.mark.slow
def test_a_recording_that_failed_is_the_last_word_and_the_exit_code(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    with console("--record", str(pipe), size=(160, 48)) as terminal:
        terminal.expect(" is primary.")
        os.close(reader)
        terminal.expect(f"recording to {pipe} stopped: Broken pipe.")
        terminal.type("q")
        assert terminal.read_until_exit() == 1
        after = terminal.raw.rpartition(b"\x1b[?1049l")[2].decode()
        assert f"NOT RECORDED: recording to {pipe} stopped: Broken pipe" in after
        assert terminal.is_restored


@pytest.mark.slow
def test_a_run_shows_how_far_it_is_on_a_terminal_and_keeps_it_out_of_the_report(
    tmp_path: Path,
) -> None:
    command = [*PROGRAM, "run", "--commands", "500", "--json"]
    with (tmp_path / "report").open("wb") as output, Terminal(command, output=output) as terminal:
        assert terminal.read_until_exit() == 0
    assert json.loads((tmp_path / "report").read_text())["chosen"] == 500
    counts = [int(count) for count in re.findall(r"(\d+)/500", terminal.text)]
    assert counts == sorted(counts)
    assert counts[-1] == 500
    assert "chosen" in terminal.text
    assert "━" in terminal.text


def test_the_sigcont_handler_takes_no_lock_that_the_interrupted_loop_may_hold() -> None:
    later: list[Callable[[], None]] = []
    driver = object.__new__(HangupSafeDriver)
    driver._loop = SimpleNamespace(call_soon_threadsafe=later.append)  # type: ignore[assignment]
    driver._sigcont_application(signal.SIGCONT, None)
    assert later == [driver._resume_job]


def test_a_key_goes_first_from_the_moment_that_it_is_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    done: list[object] = []
    monkeypatch.setattr(LinuxDriver, "send_message", lambda _, message: done.append(message))
    driver = object.__new__(HangupSafeDriver)
    driver._host = SimpleNamespace(acquire_ui_priority=lambda: done.append("the nodes rest"))  # type: ignore[assignment]
    key = events.Key("a", "a")
    focus = events.AppFocus()
    driver.send_message(focus)
    driver.send_message(key)
    assert done == [focus, "the nodes rest", key]


WIDTH_PROBE_SCRIPT = """
from paxos_tui.console.terminal import draws_wide
for timeout in (60.0, 60.0, 0.01):
    print(draws_wide("△●", timeout), flush=True)
"""


def test_a_terminal_is_asked_how_wide_it_draws_and_one_that_says_nothing_draws_as_most_do() -> None:
    asked = "\r△●\x1b[6n".encode()
    with Terminal([sys.executable, "-c", WIDTH_PROBE_SCRIPT]) as terminal:
        terminal.expect_raw(asked)
        terminal.type("\x1b[1;3R")
        terminal.expect_raw(b"False\r\n" + asked)
        terminal.type("\x1b[1;5R")
        terminal.expect_raw(b"True\r\n" + asked + b"\r\x1b[KFalse")
        assert terminal.read_until_exit() == 0
        assert terminal.is_restored


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("term", "session", "has_24_bits"),
    [
        ("screen", "1.pts-0.host", False),
        ("screen.xterm-256color", "1.pts-0.host", False),
        ("xterm-256color", "", True),
        ("screen-256color", "", True),  # tmux
        ("tmux-256color", "1.pts-0.host", True),
    ],
)
def test_only_gnu_screen_gets_256_colours(term, session, has_24_bits, monkeypatch):
    monkeypatch.delenv("NO_COLOR", raising=False)
    with Terminal(PROGRAM, environment={"TERM": term, "STY": session}) as terminal:
        terminal.expect("is primary")
        assert (b"38;2;" in terminal.raw) == has_24_bits
        assert (b"38;5;" in terminal.raw) != has_24_bits
