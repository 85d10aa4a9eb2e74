"""`paxos-tui grade`: searches the user's own Paxos for bugs."""

from __future__ import annotations

import json
import shlex
import sys
from pathlib import Path

import click

from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.options import console_options
from paxos_tui.commands.shared.user_code import grader_failures


@click.command()
@click.argument("file", type=click.Path(path_type=Path, readable=False))
@click.option("--new", is_flag=True, help="Write a commented skeleton to FILE.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option("--lab", "in_lab", is_flag=True, help="Open the story in the lab.")
@console_options
def grade(
    file: Path, new: bool, as_json: bool, in_lab: bool, theme: str, no_mouse: bool, plain: bool
) -> None:
    """Find the bugs in a Paxos that you have written.

    FILE is a Python file with an Acceptor and a Proposer for one value. Begin with --new, and see
    "paxos-tui help grade". The file runs with your permissions: this is no sandbox.

    The exit code is 0 if it passes, 1 if it is unsafe, is stuck or fails, 2 if it cannot be loaded,
    3 if nothing was found but the search is incomplete, and 70 if the grader itself fails.
    """
    if new + as_json + in_lab > 1:
        fail("choose one of --new, --json and --lab")
    if in_lab:
        require_terminal("paxos-tui grade without --lab")
    if new:
        _write_skeleton(file)
        return
    with grader_failures(file, as_json=as_json):
        _grade_file(file, as_json, in_lab, (theme, no_mouse, plain))


def _grade_file(file: Path, as_json: bool, in_lab: bool, console: tuple[str, bool, bool]) -> None:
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
