"""`paxos-tui grade`: searches the user's own Paxos for bugs, or marks those of a class."""

import itertools
import json
import os
import shlex
import signal
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import click

from paxos_engine.system.private_files import write_private
from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import UserPath, refuse_overwriting
from paxos_tui.commands.shared.options import console_options, pop_console_options
from paxos_tui.commands.shared.user_code import grader_failures, refuse_log
lazy from paxos_engine.grader.program import Program
lazy from paxos_engine.grader.source import write_skeleton
lazy from paxos_engine.grader.steps import CodeError
lazy from paxos_engine.simulation.executors import processors
lazy from paxos_engine.trace.recording.overwriting import overwritten_input
lazy from paxos_tui.commands.reports.grade_class import ClassReport
lazy from paxos_tui.commands.reports.gradebook import GradebookReport
lazy from paxos_tui.grade_report.as_json import report_data
lazy from paxos_tui.grade_report.as_text import report_lines
lazy from paxos_tui.grade_report.progress import grade_with_progress
lazy from paxos_tui.grade_report.report import EXIT_CODES
lazy from paxos_tui.marking.gradebook import Gradebook, GradebookError, read_gradebook
lazy from paxos_tui.marking.layouts import LAYOUTS
lazy from paxos_tui.marking.rosters import parse_number
lazy from paxos_tui.marking.submissions import FolderError, find_submissions
lazy from paxos_tui.marking.transfer import transfer_marks
lazy from paxos_tui.signals import handle_signals
lazy from paxos_tui.text import visible
lazy from paxos_tui.timeline.graded import counterexample_timeline

STDOUT: Final = Path("-")

TIME_LIMIT: Final = 300
"""The seconds for one file of a class. Its levels can take three searches, on a slow machine."""

PACKED_SUFFIXES: Final = (".zip", ".ipynb")
"""Files that are graded as a class even alone, since their code must be unpacked."""


@dataclass(frozen=True, slots=True)
class _ClassOptions:
    """The options that make the command grade a class."""

    table: Path | None = None
    gradebook: Path | None = None
    column: str | None = None
    points: str | None = None
    keep_marks: bool = False
    replace_marks: bool = False
    no_layout: bool = False
    time_limit: float | None = None
    jobs: int | None = None


@click.command()
@click.argument(
    "files",
    nargs=-1,
    required=True,
    metavar="FILE...",
    type=UserPath(path_type=Path, readable=False),
)
@click.option("--new", is_flag=True, help="Write a commented skeleton to FILE.")
@click.option(
    "--exercise",
    type=click.Choice(["value", "log"], case_sensitive=False),
    help="Write this exercise's skeleton, or accept no other. For a class, the default is the one"
    " that most have handed in.",
)
@click.option("--log", is_flag=True, help="The same as --exercise log.")
@click.option(
    "--effort",
    type=click.IntRange(1, 100),
    default=1,
    metavar="N",
    help="Give the last random searches N times the runs, to find rarer bugs.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option(
    "--lab", "in_lab", is_flag=True, help="Open the counterexample in the lab; not for a log."
)
@click.option(
    "--csv",
    "table",
    type=UserPath(dir_okay=False, allow_dash=True, path_type=Path),
    help="For a class: write the marks to this file; - is standard output.",
)
@click.option(
    "--gradebook",
    type=UserPath(path_type=Path, readable=False),
    metavar="FILE",
    help="For a class: fill in a copy of this CSV export of Canvas or Moodle.",
)
@click.option("--column", metavar="NAME", help="The assignment, if the gradebook has several.")
@click.option(
    "--points", metavar="NUMBER", help="The points for level 6; by default, the gradebook's."
)
@click.option("--keep-marks", is_flag=True, help="Fill only empty cells, which is the default.")
@click.option("--replace-marks", is_flag=True, help="Replace the marks that the gradebook has.")
@click.option(
    "--no-layout",
    is_flag=True,
    help="For a class: take each file or folder for one student, whatever its name is.",
)
@click.option(
    "--time-limit",
    type=float,
    metavar="SECONDS",
    help=f"For a class: how long one file may take; by default, {TIME_LIMIT} times the effort.",
)
@click.option(
    "--jobs",
    type=click.IntRange(1, 256),
    help="For a class: how many files at once; by default, one for each processor.",
)
@console_options
def grade(
    files: tuple[Path, ...],
    new: bool,
    exercise: str | None,
    log: bool,
    effort: int,
    as_json: bool,
    in_lab: bool,
    **more: Any,
) -> None:
    """Find the bugs in your own Paxos, or mark a class.

    FILE is a Python file with an Acceptor and a Proposer for one value, or with an Acceptor and a
    Leader for a log. Begin with --new, and see "paxos-tui help grade". A folder, a zip, a notebook
    or several files are graded as a class, with a row for each student. The files run with your
    permissions: this is no sandbox.

    The exit code is 0 if it passes, 1 if it is unsafe, is stuck or fails, 2 if it cannot be loaded,
    3 if nothing was found but the search is incomplete, and 70 if the grader itself fails. For a
    class, it is 0 if all pass, 1 if one fails or cannot be loaded, and else 3.
    """
    if new + as_json + in_lab > 1:
        fail("choose one of --new, --json and --lab")
    if log and exercise == "value":
        fail("choose one of --log and --exercise value")
    # This process parses the code too, and PYTHONINTMAXSTRDIGITS changes what is a syntax error.
    sys.set_int_max_str_digits(sys.int_info.default_max_str_digits)
    exercise = "log" if log else exercise or ""
    console = pop_console_options(more)
    path = files[0]
    options = _ClassOptions(**more)
    holds_files = os.path.isdir(path) or path.suffix.lower() in PACKED_SUFFIXES
    if options != _ClassOptions() or len(files) > 1 or (holds_files and not new):
        if new or in_lab:
            fail(f"--{'new' if new else 'lab'} takes one file of Python, and no option for a class")
        _grade_class(files, as_json, options, exercise, effort)
        return
    if in_lab:
        require_terminal("paxos-tui grade without --lab")
    if new:
        _write_skeleton(path, is_log=exercise == "log")
        return
    with grader_failures(path, as_json=as_json):
        _grade_file(path, as_json, in_lab, console, exercise, effort)


def _grade_file(
    file: Path, as_json: bool, in_lab: bool, console: dict[str, Any], exercise: str, effort: int
) -> None:
    try:
        program = Program(file)
        if exercise == "log" and not program.is_log:
            program.close()
            raise CodeError("this is for one value, and --log asks for a log")
        if exercise == "value" and program.is_log:
            program.close()
            raise CodeError("this is a log, and --exercise asks for one value")
    except CodeError as error:
        if as_json:
            click.echo(json.dumps({"file": str(file), "verdict": "invalid", "summary": str(error)}))
        fail(visible(f"{file}: {error}", full=True))
    with program:
        if in_lab:
            refuse_log(program, "--lab")
        report = grade_with_progress(program, effort=effort)
        if in_lab and report.narration is not None:
            timeline = counterexample_timeline(program, report.narration, report.summary)
            if code := open_console(prepare_console(**console), timeline=timeline):
                sys.exit(code)
        for line in [json.dumps(report_data(report))] if as_json else report_lines(report):
            click.echo(line)
        if in_lab and report.narration is None and not report.grade.error:
            name = visible(shlex.quote(str(file)), full=True)
            click.echo(
                f"There is no counterexample. To play by hand: paxos-tui lab --single --code {name}"
            )
    sys.exit(EXIT_CODES[report.grade.verdict])


def _grade_class(
    paths: Sequence[Path], as_json: bool, options: _ClassOptions, exercise: str, effort: int
) -> None:
    _check_options(options, as_json)
    table = options.table
    gradebook = _read_gradebook(options)
    try:
        submissions = find_submissions(paths, () if options.no_layout else LAYOUTS)
    except FolderError as error:
        fail(visible(str(error), full=True))
    inputs = submissions.code_files()
    refuse_overwriting(None if table == STDOUT else table, inputs)
    if options.gradebook:
        refuse_overwriting(_marked_copy(options.gradebook), [options.gradebook, *inputs])
    report = ClassReport(submissions, requested_exercise=exercise, effort=effort)
    try:
        with handle_signals(lambda number: sys.exit(128 + number), signal.SIGTERM, signal.SIGHUP):
            report.grade(options.jobs or processors(), options.time_limit or TIME_LIMIT * effort)
    except KeyboardInterrupt:
        if report.rows and not as_json and table != STDOUT:
            click.echo("\n".join(report.lines()))
        raise
    gradebook_data = {}
    gradebook_lines = []
    try:  # the files come first, so that a reader such as `head` cannot cost the marks
        if table and table != STDOUT and (earlier := _write_marks(table, report.as_csv())):
            submissions.warnings.append(f"The earlier {table} differed, and is kept as {earlier}.")
        if gradebook and options.gradebook:
            transfer = transfer_marks(report.rows, gradebook, replace_marks=options.replace_marks)
            copy = _marked_copy(options.gradebook)
            earlier = _write_marks(copy, gradebook.filled(transfer.scores))
            filled = GradebookReport(copy, transfer, earlier)
            gradebook_data = {"gradebook": filled.as_data()}
            gradebook_lines = ["", *filled.lines()]
    finally:
        if table == STDOUT:
            click.echo(report.as_csv().decode(), nl=False)
            for line in [*report.exercise_warnings(), *gradebook_lines]:
                click.echo(line, err=True)
        elif as_json:
            click.echo(json.dumps(report.as_data() | gradebook_data))
        else:
            click.echo("\n".join([*report.lines(), *gradebook_lines]))
    sys.exit(report.exit_code)


def _check_options(options: _ClassOptions, as_json: bool) -> None:
    if options.time_limit is not None and not options.time_limit > 0:
        fail("--time-limit must be more than 0 seconds")
    if options.table == STDOUT and as_json:
        fail("choose one of --json and --csv -, since both write to standard output")
    if options.table is not None and options.table != STDOUT:
        _check_table(options.table)
    if options.gradebook is None and (options.column, options.points) != (None, None):
        fail("--column and --points need --gradebook")
    if options.keep_marks and options.replace_marks:
        fail("choose one of --keep-marks and --replace-marks")
    if options.gradebook is None and (options.keep_marks or options.replace_marks):
        fail(f"--{'keep' if options.keep_marks else 'replace'}-marks needs --gradebook")


def _read_gradebook(options: _ClassOptions) -> Gradebook | None:
    """Return the gradebook, if there is one. Exit at once if it could not be filled in."""
    if (path := options.gradebook) is None:
        return None
    points = parse_number(options.points or "")
    if options.points is not None and not points:
        fail("--points must be a number above 0, such as 20 or 7.5")
    try:
        gradebook = read_gradebook(path, options.column or "", points)
    except GradebookError as error:
        fail(visible(f"{path}: {error}", full=True))
    copy = _marked_copy(path)
    _check_table(copy)
    if options.table and overwritten_input(options.table, [path, copy]):
        fail("--csv would replace the gradebook or its copy: name another file")
    return gradebook


def _marked_copy(gradebook: Path) -> Path:
    return gradebook.with_name(f"{gradebook.stem}-marked.csv")


def _write_marks(path: Path, contents: bytes) -> Path | None:
    """Write a file that only its owner can read. Return where an earlier one is kept, if one is."""
    kept = _keep_earlier_copy(path, contents)
    try:
        write_private(path, contents)
    except OSError as error:
        where = f"; the earlier file is kept as {kept}" if kept else ""
        fail(visible(f"cannot write {path}: {error.strerror or error}{where}", full=True))
    return kept


def _keep_earlier_copy(path: Path, contents: bytes) -> Path | None:
    """Copy a file with other contents to a free name, since marks may have been typed into it."""
    try:
        earlier = path.read_bytes() if path.is_file() else b""
        if earlier in (b"", contents):
            return None
        file = path.resolve() if path.is_symlink() else path  # such as /dev/stdout
        names = (file.with_stem(f"{file.stem}-old-{number}") for number in itertools.count(1))
        kept = next(name for name in names if not os.path.lexists(name))
        write_private(kept, earlier)
    except OSError as error:
        problem = f"cannot keep a copy of {path}, so it is unchanged: {error.strerror or error}"
        fail(visible(problem, full=True))
    return kept


def _check_table(table: Path) -> None:
    """Exit at once if the marks could not be written, since grading may take an hour."""
    name = visible(str(table), full=True)
    if table.suffix.lower() in (".py", *PACKED_SUFFIXES):
        fail(f"--csv {name} would replace a file with code: name a file such as marks.csv")
    if not os.path.isdir(table.parent):
        fail(f"cannot write {name}: its folder does not exist")
    if not os.access(table if os.path.exists(table) else table.parent, os.W_OK):
        fail(f"cannot write {name}: permission denied")
    has_contents = os.path.isfile(table) and os.path.getsize(table) > 0
    if has_contents and not os.access(table.resolve().parent, os.W_OK):
        fail(f"cannot keep a copy of {name} in its folder: name a file in another folder")


def _write_skeleton(file: Path, *, is_log: bool) -> None:
    name = visible(shlex.quote(str(file)), full=True)
    try:
        write_skeleton(file, is_log=is_log)
    except FileExistsError:
        fail(f"{name} already exists, and --new replaces no file")
    except OSError as error:
        fail(f"cannot write {name}: {error.strerror or error}")
    click.echo(f"Wrote {name}. Fill in its methods, and then run: paxos-tui grade {name}")
