"""Runs commands in the test's own process, which saves an interpreter start for each."""

import subprocess
from unittest import mock

import click
from click.testing import CliRunner, Result

from paxos_tui.cli import cli
from tests.tui.command import PROGRAM


def run(*arguments: object, stdin: bytes | None = None) -> Result:
    with mock.patch("logging.basicConfig"):
        return CliRunner().invoke(cli, list(map(str, arguments)), stdin, standalone_mode=False)


def run_process(*arguments: object) -> subprocess.CompletedProcess[str]:
    """Run a command in a new process, which imports an edited state machine anew."""
    command = [*PROGRAM, *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def mistake(*arguments: object) -> str:
    """Return the one line with which a command is refused."""
    result = run(*arguments)
    assert isinstance(result.exception, click.ClickException), result
    assert result.exception.message.isprintable()
    assert not result.output
    return result.exception.message
