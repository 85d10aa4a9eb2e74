"""Process I/O: pipes, other encodings, a full disk, a broken pipe and a deleted working folder."""

import gzip
import os
import select
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from paxos_engine import Recording
from paxos_tui.output import checked_output
from tests.tui.command import PROGRAM, call
from tests.tui.scenario_files import write_scenario

FRESH = Path(__file__).parent / "traces" / "fresh.jsonl"
FULL = Path("/dev/full")


def run(
    *arguments: str,
    out: int = subprocess.PIPE,
    errors: int = subprocess.PIPE,
    given: bytes = b"",
    **environment: str,
) -> subprocess.CompletedProcess[bytes]:
    """Run the program as a process of its own, with a pipe as standard input."""
    return subprocess.run(
        [*PROGRAM, *arguments],
        input=given,
        stdout=out,
        stderr=errors,
        env={**os.environ, **environment},
        check=False,
    )


@pytest.mark.slow
@pytest.mark.parametrize(("name", "form"), [("-", gzip.compress), ("/dev/stdin", bytes)])
@pytest.mark.real_time
def test_a_recording_may_come_through_a_pipe(name: str, form: Callable[[bytes], bytes]) -> None:
    done = run("check", name, given=form(FRESH.read_bytes()))
    assert (done.returncode, done.stderr) == (0, b"")
    assert b"verdict    safe" in done.stdout


@pytest.mark.slow
@pytest.mark.real_time
def test_a_recording_through_a_pipe_can_be_told_as_text() -> None:
    done = run("replay", "-", "--mermaid", given=FRESH.read_bytes())
    assert (done.returncode, done.stderr) == (0, b"")
    assert done.stdout.decode() == call("replay", str(FRESH), "--mermaid").stdout


@pytest.mark.slow
@pytest.mark.real_time
def test_a_scenario_may_come_through_a_pipe(tmp_path: Path) -> None:
    done = run("play", "-", "--headless", given=Path(write_scenario(tmp_path, "X")).read_bytes())
    assert (done.returncode, done.stderr) == (0, b"")


@pytest.mark.slow
@pytest.mark.real_time
def test_a_trace_can_be_written_to_standard_output_and_the_report_stands_beside_it() -> None:
    done = run("play", "S01", "--headless", "--record", "-")
    assert done.returncode == 0
    assert b"verdict     as expected" in done.stderr
    recording = Recording(done.stdout.splitlines(keepends=True))
    assert len(list(recording)) > 50
    assert recording.damage is None


@pytest.mark.slow
@pytest.mark.real_time
def test_signs_that_the_locale_lacks_change_no_exit_code(tmp_path: Path) -> None:
    file = Path(write_scenario(tmp_path, "X"))
    text = file.read_text(encoding="utf-8").replace("It does.", "Ça va \u2013 \u201coui\u201d.")
    file.write_text(text, encoding="utf-8")
    done = run("play", str(file), "--headless", PYTHONIOENCODING="latin-1")
    assert (done.returncode, done.stderr) == (0, b"")
    assert "Ça va \\u2013 \\u201coui\\u201d." in done.stdout.decode("latin-1")


@pytest.mark.slow
@pytest.mark.skipif(not FULL.exists(), reason="needs a device that is always full")
@pytest.mark.parametrize("arguments", [("scenarios",), ("replay", str(FRESH), "--ladder")])
@pytest.mark.real_time
def test_a_report_that_cannot_be_written_is_one_line(arguments: tuple[str, ...]) -> None:
    with FULL.open("wb") as full:
        done = run(*arguments, out=full.fileno())
    message = b"paxos-tui: the output cannot be written: No space left on device\n"
    assert (done.returncode, done.stderr) == (2, message)


@pytest.mark.slow
@pytest.mark.skipif(not FULL.exists(), reason="needs a device that is always full")
@pytest.mark.real_time
def test_the_exit_code_is_the_same_when_stderr_is_unwritable_too() -> None:
    with FULL.open("wb") as full:
        done = run("scenarios", out=full.fileno(), errors=full.fileno())
        assert done.returncode == 2
        assert run("check", "missing", errors=full.fileno()).returncode == 2


@pytest.mark.quick_one_in(4)
@pytest.mark.skipif(not FULL.exists(), reason="needs a device that is always full")
@pytest.mark.parametrize(
    ("line", "code"),
    [
        ("run --commands 3 --commands 3 2>/dev/full", 0),  # warns of the repeated option
        ("run --commands 3 <&- >&- 2>&-", 0),
        ("lab <&- 2>&-", 2),
        ("play S01 --headless --record - 2>/dev/full", 2),  # the report is lost
    ],
)
@pytest.mark.real_time
def test_full_or_closed_streams_give_the_documented_exit_code(line: str, code: int) -> None:
    done = subprocess.run(
        f"{shlex.join(PROGRAM)} {line}", shell=True, capture_output=True, check=False
    )
    assert (done.returncode, done.stderr) == (code, b"")


def test_a_non_blocking_pipe_receives_all_output(monkeypatch: pytest.MonkeyPatch) -> None:
    out, into = os.pipe()
    os.set_blocking(into, False)
    received = bytearray()
    monkeypatch.setattr(select, "select", lambda *_: received.extend(os.read(out, 1 << 20)))
    with open(into, "w", encoding="ascii") as stream, checked_output(stream):
        print("x" * 300_000, end="")
    with open(out, "rb") as rest:
        assert received + rest.read() == b"x" * 300_000


@pytest.mark.real_time
def test_a_broken_pipe_is_not_reported_as_a_violation() -> None:
    out, into = os.pipe()
    os.close(out)
    done = run("check", str(FRESH), out=into)
    os.close(into)
    assert (done.returncode, done.stderr) == (141, b"")


def program_that_raises(error: str) -> list[str]:
    """Return a command that runs the program with a defect."""
    defect = f"import os\ndef main(): raise {error}\ncli.main = main"
    return [sys.executable, "-c", f"from paxos_tui import __main__, cli\n{defect}\n__main__.main()"]


@pytest.mark.real_time
@pytest.mark.parametrize(
    ("error", "arguments"), [("ZeroDivisionError", ""), ("FileNotFoundError", "2, os.strerror(2)")]
)
def test_a_defect_of_the_program_is_no_broken_rule(error: str, arguments: str) -> None:
    command = program_that_raises(f"{error}({arguments})")
    done = subprocess.run(command, capture_output=True, check=False)
    assert done.returncode == 70
    assert error.encode() in done.stderr


def run_in_deleted_folder(folder: Path, *command: str) -> subprocess.CompletedProcess[str]:
    """Run a command from a shell whose working folder was deleted."""
    (folder / "logs").mkdir()
    shell = ["sh", "-c", 'rmdir ../logs && exec "$@"', "sh", *command]
    return subprocess.run(shell, cwd=folder / "logs", capture_output=True, text=True, check=False)


@pytest.mark.real_time
@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    "line",
    [
        "check run.jsonl",
        "replay run.jsonl --ladder",
        "explain run.jsonl",
        "grade .",
        "play S04 --headless --record run.jsonl",
    ],
)
def test_a_relative_path_in_a_deleted_folder_gets_one_line(tmp_path: Path, line: str) -> None:
    done = run_in_deleted_folder(tmp_path, *PROGRAM, *line.split())
    said = "paxos-tui: the working folder was deleted: cd to it again, or to another\n"
    assert (done.returncode, done.stderr) == (2, said)


@pytest.mark.real_time
def test_a_full_path_works_in_a_deleted_folder(tmp_path: Path) -> None:
    done = run_in_deleted_folder(tmp_path, *PROGRAM, "check", str(FRESH))
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.real_time
@pytest.mark.parametrize(
    "error",
    [
        "ZeroDivisionError",
        "OSError(2, os.strerror(2), '/a/file')",
        "OSError(2, 'No usable temporary directory')",
    ],
)
def test_a_defect_keeps_its_traceback_in_a_deleted_folder(tmp_path: Path, error: str) -> None:
    done = run_in_deleted_folder(tmp_path, *program_that_raises(error))
    assert done.returncode == 70
    assert "Traceback" in done.stderr
