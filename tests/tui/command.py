"""Runs the command line in-process, which saves the import time of a subprocess."""

import gc
import sys
from contextlib import nullcontext, redirect_stderr, redirect_stdout
from io import StringIO
from typing import NamedTuple
from unittest.mock import patch

from paxos_tui.cli import main
from tests.virtual_time import current_runner

PROGRAM = (sys.executable, "-m", "paxos_tui")
"""The command for a subprocess, for tests that need a terminal, a signal or an exit code."""


class CliResult(NamedTuple):
    """The exit code and output of one invocation."""

    returncode: int
    stdout: str
    stderr: str


class _Terminal(StringIO):
    def isatty(self) -> bool:
        return True


def call(*arguments: str, columns: int = 0) -> CliResult:
    """Run the program on the test's clock. With `columns`, its output goes to a terminal."""
    before = gc.get_threshold()
    code = 0
    with (
        patch.object(sys, "argv", ["paxos-tui", *arguments]),
        patch.object(sys, "stdin", StringIO()),
        patch.dict("os.environ", COLUMNS=str(columns)) if columns else nullcontext(),
        redirect_stdout(_Terminal() if columns else StringIO()) as out,
        redirect_stderr(StringIO()) as err,
    ):
        try:
            main(current_runner())
        except SystemExit as leaving:
            code = int(leaving.code or 0)
        finally:
            gc.set_threshold(*before)  # it sets its process, which here is ours
    return CliResult(code, out.getvalue(), err.getvalue())
