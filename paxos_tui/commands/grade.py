"""`paxos-tui grade`: searches the user's own Paxos for bugs, or marks those of a class."""

from __future__ import annotations

import json
import os
import shlex
import signal
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import click

from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.options import console_options
from paxos_tui.commands.shared.user_code import grader_failures

STDOUT: Final = Path("-")

TIME_LIMIT: Final = 300
"""The seconds for one file of a class. Its levels can take three searches, on a slow machine."""


@click.command()
@click.argument(
    "file",
    nargs=-1,
    required=True,
    metavar="FILE...",
    type=click.Path(path_type=Path, readable=False),
)
@click.option("--new", is_flag=True, help="Write a commented skeleton to FILE.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option("--lab", "in_lab", is_flag=True, help="Open the story in the lab.")
@click.option(
    "--csv",
    "table",
    type=click.Path(dir_okay=False, allow_dash=True, path_type=Path),
    help="For a class: write the marks to this file; - is standard output.",
)
@click.option(
    "--time-limit",
    type=float,
    metavar="SECONDS",
    help=f"For a class: how long one file may take; by default, {TIME_LIMIT}.",
)
@click.option(
    "--jobs",
    type=click.IntRange(1, 256),
    help="For a class: how many files at once; by default, one for each processor.",
)
@console_options
def grade(
    file: tuple[Path, ...],
    new: bool,
    as_json: bool,
    in_lab: bool,
    table: Path | None,
    time_limit: float | None,
    jobs: int | None,
    theme: str | None,
    no_mouse: bool | None,
    plain: bool | None,
) -> None:
    """Find the bugs in your own Paxos, or mark a class.

    FILE is a Python file with an Acceptor and a Proposer for one value. Begin with --new, and see
    "paxos-tui help grade". A folder or several files are graded as a class, with a table of
    verdicts and levels. The files run with your permissions: this is no sandbox.

    The exit code is 0 if it passes, 1 if it is unsafe, is stuck or fails, 2 if it cannot be loaded,
    3 if nothing was found but the search is incomplete, and 70 if the grader itself fails. For a
    class, it is 0 if all pass, 1 if one fails or cannot be loaded, and else 3.
    """
    if new + as_json + in_lab > 1:
        fail("choose one of --new, --json and --lab")
    path = file[0]
    has_class_option = (table, time_limit, jobs) != (None, None, None)
    if has_class_option or len(file) > 1 or (os.path.isdir(path) and not new):
        if new or in_lab:
            fail(f"--{'new' if new else 'lab'} takes one file, and no option for a class")
        _grade_class(file, as_json, table, TIME_LIMIT if time_limit is None else time_limit, jobs)
        return
    if in_lab:
        require_terminal("paxos-tui grade without --lab")
    if new:
        _write_skeleton(path)
        return
    with grader_failures(path, as_json=as_json):
        _grade_file(path, as_json, in_lab, (theme, no_mouse, plain))


def _grade_file(
    file: Path, as_json: bool, in_lab: bool, console: tuple[str | None, bool | None, bool | None]
) -> None:
    from paxos_engine.grader.program import Program
    from paxos_engine.grader.steps import CodeError
    from paxos_tui.commands.reports.grade import EXIT_CODES, grade_with_progress
    from paxos_tui.text import visible

    try:
        program = Program(file)
    except CodeError as error:
        if as_json:
            click.echo(json.dumps({"file": str(file), "verdict": "invalid", "summary": str(error)}))
        fail(visible(f"{file}: {error}", full=True))
    with program:
        report = grade_with_progress(program)
        if in_lab and report.narration is not None:
            from paxos_tui.timeline.graded import story_timeline

            timeline = story_timeline(program, report.narration, report.summary)
            if code := open_console(prepare_console(*console), timeline=timeline):
                sys.exit(code)
        for line in [json.dumps(report.as_data())] if as_json else report.lines():
            click.echo(line)
        if in_lab and report.narration is None and not report.grade.error:
            name = visible(shlex.quote(str(file)), full=True)
            click.echo(f"There is no story. To play by hand: paxos-tui lab --single --code {name}")
    sys.exit(EXIT_CODES[report.grade.verdict])


def _grade_class(
    paths: Sequence[Path], as_json: bool, table: Path | None, time_limit: float, jobs: int | None
) -> None:
    from paxos_engine.simulation.executors import processors
    from paxos_tui.commands.reports.grade_class import ClassReport
    from paxos_tui.marking.submissions import FolderError, find_submissions
    from paxos_tui.signals import handle_signals
    from paxos_tui.text import visible

    if not time_limit > 0:
        fail("--time-limit must be more than 0 seconds")
    if table == STDOUT and as_json:
        fail("choose one of --json and --csv -, since both write to standard output")
    if table is not None and table != STDOUT:
        _check_table(table)
    try:
        report = ClassReport(find_submissions(paths))
    except FolderError as error:
        fail(visible(str(error), full=True))
    try:
        with handle_signals(lambda number: sys.exit(128 + number), signal.SIGTERM, signal.SIGHUP):
            report.grade(jobs or processors(), time_limit)
    except KeyboardInterrupt:
        if report.marks and not as_json and table != STDOUT:
            click.echo("\n".join(report.lines()))
        raise
    if table == STDOUT:
        click.echo(report.as_csv().decode(), nl=False)
        sys.exit(report.exit_code)
    try:
        if table is not None:  # first, so that a reader such as `head` cannot cost the marks
            table.write_bytes(report.as_csv())
    except OSError as error:
        fail(visible(f"cannot write {table}: {error.strerror or error}", full=True))
    finally:
        click.echo(json.dumps(report.as_data()) if as_json else "\n".join(report.lines()))
    sys.exit(report.exit_code)


def _check_table(table: Path) -> None:
    """Exit at once if the marks could not be written, since grading may take an hour."""
    from paxos_tui.text import visible

    name = visible(str(table), full=True)
    if table.suffix.lower() == ".py":
        fail(f"--csv {name} would replace a Python file: name a file such as marks.csv")
    if not os.path.isdir(table.parent):
        fail(f"cannot write {name}: its folder does not exist")
    if not os.access(table if os.path.exists(table) else table.parent, os.W_OK):
        fail(f"cannot write {name}: permission denied")


def _write_skeleton(file: Path) -> None:
    from paxos_engine.grader.source import write_skeleton
    from paxos_tui.text import visible

    name = visible(shlex.quote(str(file)), full=True)
    try:
        write_skeleton(file)
    except FileExistsError:
        fail(f"{name} already exists, and --new replaces no file")
    except OSError as error:
        fail(f"cannot write {name}: {error.strerror or error}")
    click.echo(f"Wrote {name}. Fill in its methods, and then run: paxos-tui grade {name}")
