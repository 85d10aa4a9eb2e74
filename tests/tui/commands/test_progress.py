"""The commands that read a recording show progress on a terminal, and keep it out of the result."""

import re
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from paxos_engine import Entry, Header, write_trace
from paxos_engine.roles.events import TimerRanOut
from paxos_tui.cli import cli
from tests.tui.terminals import Terminal

PROGRAM = (sys.executable, "-m", "paxos_tui")


@pytest.fixture(scope="module")
def recording(tmp_path_factory: pytest.TempPathFactory) -> str:
    path = tmp_path_factory.mktemp("progress") / "run.jsonl"
    header = Entry(0, 0.0, "cluster", Header(("A1",), ("L1",), (1, 1), "multi", 1, {}))
    timers = (Entry(seq, 0.0, "L1", TimerRanOut(())) for seq in range(1, 10_000))
    write_trace(path, [header, *timers])
    return str(path)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["check", "explain --node A1", "replay --ladder --width 80"])
@pytest.mark.real_time
def test_progress_stays_out_of_a_file(command: str, recording: str, tmp_path: Path) -> None:
    arguments = [*command.split(), recording]
    result = tmp_path / "result"
    with result.open("wb") as output, Terminal([*PROGRAM, *arguments], output=output) as terminal:
        assert terminal.read_until_exit() == 0
    assert re.search(r"reading .* [1-9]\d%", terminal.text)
    assert result.read_text(encoding="utf-8") == CliRunner().invoke(cli, arguments).output


@pytest.mark.slow
@pytest.mark.real_time
def test_progress_ends_before_the_ladder_is_printed_on_the_terminal(recording: str) -> None:
    with Terminal([*PROGRAM, "replay", "--ladder", recording]) as terminal:
        assert terminal.read_until_exit() == 0
    assert terminal.text.rindex("reading") < terminal.text.index("L1")
