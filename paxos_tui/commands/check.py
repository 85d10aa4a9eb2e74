"""`paxos-tui check`: checks a recording against every invariant."""

from __future__ import annotations

import sys
from pathlib import Path

import click

from paxos_engine import TraceFormatError
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import trace_argument, unreadable


@click.command()
@trace_argument()
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def check(files: tuple[Path, ...], as_json: bool) -> None:
    """Check a recording against every invariant.

    FILE may come from another program: "paxos-tui help trace-format" defines the format. It may
    be compressed with gzip or zstd, and - is standard input. Several files, one for each process,
    are merged by their messages.

    The exit code is 0 if it is safe, 1 if an invariant is violated, 2 if FILE is not a recording,
    and 3 if it cannot be fully checked, because lines are missing, damaged or not understood.
    """
    from paxos_tui.commands.reports.check import EXIT_CODES, check_file, show

    try:
        judgement = check_file(*files)
    except TraceFormatError as error:
        fail(str(error))
    except OSError as error:
        fail(unreadable(error, files))
    show(files, judgement, as_json=as_json)
    sys.exit(EXIT_CODES[judgement.verdict])
