"""`paxos-tui check`: checks a recording against every invariant."""

import sys
from pathlib import Path

import click

from paxos_engine import TraceFormatError
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import trace_argument, unreadable
lazy from paxos_engine.checks.voting.cluster_size import ClusterSizeError
lazy from paxos_tui.commands.reports.check import EXIT_CODES, check_file, show


@click.command()
@trace_argument()
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option(
    "--votes-only",
    is_flag=True,
    help="Only warn of another program's departures from the paper that did no harm.",
)
@click.option(
    "--acceptors",
    type=click.IntRange(1),
    metavar="N",
    help="For a plain log: how many there are; by default the nodes that promise or vote, at"
    " least 3.",
)
@click.option(
    "--phase2",
    type=click.IntRange(1),
    metavar="N",
    help="For a plain log: how many votes choose a value; by default a majority.",
)
def check(
    files: tuple[Path, ...],
    as_json: bool,
    votes_only: bool,
    acceptors: int | None,
    phase2: int | None,
) -> None:
    """Check a recording, or the log of your own Paxos.

    Your program needs to write only three kinds of line: "paxos-tui help check" shows them, and
    "paxos-tui help trace-format" defines the format. Give one FILE, or one for each process. It
    may be compressed with gzip or zstd, and - is standard input.

    The exit code is 0 if it is safe, 1 if an invariant is violated, and 2 if FILE is no such log.
    It is 3 if your program departs from the paper without harm, or if the log cannot be fully
    checked, because lines are missing, damaged or not understood.
    """
    try:
        judgement = check_file(*files, votes_only=votes_only, acceptors=acceptors, phase2=phase2)
    except (TraceFormatError, ClusterSizeError) as error:
        fail(str(error))
    except OSError as error:
        fail(unreadable(error, files))
    show(files, judgement, as_json=as_json)
    sys.exit(EXIT_CODES[judgement.verdict])
