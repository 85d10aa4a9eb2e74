"""`paxos-tui replay` and `paxos-tui play` on a terminal of their own, and without one."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from paxos_engine import TraceFile
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.recorder import TraceWriter
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.bundled_scenarios import played
from tests.tui.command import PROGRAM, call
from tests.tui.terminals import Terminal

SHOW = """
import sys
from pathlib import Path
from paxos_engine import TraceFile
from paxos_engine.trace.recording.json_codec import to_line
from paxos_tui.timeline.timeline import RecordedTimeline

cursor = RecordedTimeline(TraceFile(Path(sys.argv[1])), "t").cursor
out = sys.stdout.buffer
out.write(to_line(cursor.place.entry))
while cursor.step():
    out.write(to_line(cursor.place.entry))
cursor.go_to_violation()
cursor.finish_seek()
out.write(f"{cursor.position} {cursor.index.explanation}".encode())
"""
"""A script that steps through a trace as the console does and prints the events."""


def saved(path: Path) -> Path:
    """Save a run that breaks a rule."""
    writer = TraceWriter(path)
    writer.write(played("S07", wrong=True).entries)
    writer.close()
    return path


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "failure.jsonl.gz",
        *(
            pytest.param(f"failure.{suffix}", marks=pytest.mark.soak)
            for suffix in ("jsonl", "jsonl.zst")
        ),
    ],
)
@pytest.mark.real_time
def test_a_saved_failure_shows_the_same_events_to_the_byte_in_a_new_process(
    tmp_path: Path, name: str
) -> None:
    path = saved(tmp_path / name)
    here = RecordedTimeline(TraceFile(path), "t").cursor
    expected = [to_line(here.place.entry)]
    while here.step():
        expected.append(to_line(here.place.entry))
    here.go_to_violation()
    assert here.finish_seek()
    told = f"{here.position} {here.index.explanation}".encode()
    environment = {**os.environ, "PYTHONHASHSEED": "7"}
    done = subprocess.run(
        [sys.executable, "-c", SHOW, str(path)], capture_output=True, env=environment, check=True
    )
    assert done.stdout == b"".join(expected) + told
    plain = saved(tmp_path / "plain.jsonl").read_bytes()
    assert b"".join(expected) == plain


@pytest.mark.slow
@pytest.mark.real_time
def test_a_recording_opens_on_a_terminal_at_its_violation_and_q_leaves(tmp_path: Path) -> None:
    with Terminal([*PROGRAM, "replay", str(saved(tmp_path / "f.jsonl.zst"))]) as terminal:
        terminal.expect("VIOLATION")
        terminal.type("q")
        assert terminal.read_until_exit() == 0


@pytest.mark.slow
@pytest.mark.real_time
def test_a_scenario_opens_on_a_terminal_and_ctrl_c_leaves() -> None:
    with Terminal([*PROGRAM, "play", "s07", "--wrong", "--theme", "paxos-light"]) as terminal:
        terminal.expect("no-op-at-once")
        terminal.type("\x03")
        assert terminal.read_until_exit() == 0


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["replay", "t.jsonl"], "without one, use: paxos-tui replay t.jsonl --ladder"),
        (["play", "S07"], "without one, use: paxos-tui play S07 --headless"),
        (["play", "--all"], "--all plays without a console: add --headless"),
    ],
)
def test_without_a_terminal_one_line_says_what_works(arguments: list[str], said: str) -> None:
    done = call(*arguments)
    assert done.returncode == 2
    assert said in done.stderr
    assert done.stderr.count("\n") == 1


@pytest.mark.parametrize(
    ("content", "said"),
    [
        (None, "cannot read FILE: No such file or directory"),
        (b"", "FILE: an empty file is not a recording"),
        (b"hello\n", "FILE, line 1: not JSON"),
        (b'{"seq": 0, "t": 0, "node": "A1", "event": "synced"}\n', "FILE, line 1: "),
    ],
)
def test_a_file_that_is_not_a_trace_gives_a_one_line_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, content: bytes | None, said: str
) -> None:
    monkeypatch.setattr("paxos_tui.commands.replay.require_terminal", lambda instead: None)
    path = tmp_path / "f"
    if content is not None:
        path.write_bytes(content)
    done = call("replay", str(path))
    assert done.returncode == 2
    assert said.replace("FILE", str(path)) in done.stderr
    assert done.stderr.count("\n") == 1


def test_a_broken_theme_file_is_one_clear_line(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paxos_tui.cli.require_terminal", lambda instead: None)
    theme = tmp_path / "mine.toml"
    theme.write_text('name = "mine"\n[colors]\nprimary = "no-colour"\n')
    done = call("--theme", str(theme))
    assert done.returncode == 2
    assert "colors.primary: 'no-colour' is not a colour" in done.stderr
    assert done.stderr.count("\n") == 1
