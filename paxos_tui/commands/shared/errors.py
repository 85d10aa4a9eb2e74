"""Ends a command with a one-line error."""

import contextlib
import sys
from typing import NoReturn

import click


def fail(text: str) -> NoReturn:
    """Print `text` to standard error and exit with code 2."""
    with contextlib.suppress(OSError):  # if stderr is closed, the exit code must suffice
        click.echo(f"paxos-tui: {text}", err=True)
    sys.exit(2)
