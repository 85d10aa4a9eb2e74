"""The progress display of a search names its stage and that stage's total."""

import re
import sys

import pytest
from rich.text import Text

from paxos_tui.commands.reports.variant_progress import stage_bar

pytestmark = pytest.mark.real_time


def show_a_stage():
    with stage_bar("exhaustive searches", total=4, done=1) as bar:
        bar.advance()
        bar.show_states(1_200, depth=7)


def test_a_terminal_shows_the_stage_and_its_total(capsys, monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    show_a_stage()
    shown = Text.from_ansi(capsys.readouterr().err).plain
    assert re.search("exhaustive searches .* 2/4 1,200 states, 7 turns deep", shown)


def test_a_pipe_gets_no_progress(capsys):
    show_a_stage()
    assert capsys.readouterr() == ("", "")
