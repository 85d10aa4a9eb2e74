"""`paxos-tui serve`: serves the course to browsers, or reports on the class."""

import errno
import json
import os
import sys
from contextlib import ExitStack
from importlib.util import find_spec
from pathlib import Path
from typing import Any, Final

import click
lazy from platformdirs import user_state_path

from paxos_engine.extras import install_command
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import UserPath
from paxos_tui.commands.shared.options import option_with_default
from paxos_tui.web.limits import DEFAULT_IDLE_MINUTES, DEFAULT_VISITORS, MAX_NAMES
lazy from paxos_engine.lessons.catalog import BUILT_IN, Course
lazy from paxos_tui.commands.reports.learn import select
lazy from paxos_tui.prose import readable
lazy from paxos_tui.spreadsheet import csv_bytes
lazy from paxos_tui.text import counted
lazy from paxos_tui.web.address import Address, listen, parse_public_url
lazy from paxos_tui.web.classroom import Classroom
lazy from paxos_tui.web.report import csv_rows, make_report, question_lines, visitor_lines
lazy from paxos_tui.web.roster import Roster, RosterError
lazy from paxos_tui.web.server import Site

WEB_MODULES: Final = ("textual_serve", "aiohttp", "psutil")

_REPORT_OPTIONS: Final = ("as_csv", "as_json", "questions")


@click.command()
@click.argument("course_dir", required=False, type=UserPath(path_type=Path))
@click.option("--host", default="127.0.0.1", help="Listen here; 0.0.0.0 lets other machines in.")
@option_with_default("--port", default=8000, type=click.IntRange(0, 65535), help="Listen here.")
@click.option("--public-url", metavar="URL", help="The address that a proxy with TLS offers.")
@click.option("--new-link", is_flag=True, help="Renew the link's secret. Progress is kept.")
@option_with_default(
    "--max-visitors",
    default=DEFAULT_VISITORS,
    type=click.IntRange(1, MAX_NAMES),
    help="Visitors at once.",
)
@option_with_default(
    "--idle-minutes",
    default=DEFAULT_IDLE_MINUTES,
    type=click.IntRange(1, 24 * 60),
    help="Free a place after this time without a key.",
)
@click.option(
    "--data-dir",
    type=UserPath(path_type=Path),
    metavar="DIR",
    help="Keep the link and the progress here, and not in the state directory.",
)
@click.option("--report", is_flag=True, help="Print the progress of the class, and serve nothing.")
@click.option("--questions", is_flag=True, help="With --report: only the questions.")
@click.option("--csv", "as_csv", is_flag=True, help="With --report: print CSV.")
@click.option("--json", "as_json", is_flag=True, help="With --report: print one JSON object.")
@click.pass_context
def serve(
    context: click.Context,
    /,
    course_dir: Path | None,
    data_dir: Path | None,
    report: bool,
    **options: Any,
) -> None:
    """Serve the course to a class, in their browsers.

    It prints a link for the students. Each gives a name, and has their own progress. COURSE_DIR is
    a folder of your own lessons. See "paxos-tui help serve".

    With --report, the exit code is 1 if a student's file is damaged.
    """
    for option in context.command.params:
        name = option.name or ""
        is_given = context.get_parameter_source(name) is click.core.ParameterSource.COMMANDLINE
        if is_given and name in options and (name in _REPORT_OPTIONS) != report:
            fail(f"{option.opts[0]} {'does not go with' if report else 'needs'} --report")
    shape = {name: options.pop(name) for name in _REPORT_OPTIONS}
    if shape["as_csv"] and shape["as_json"]:
        fail("choose one of --csv and --json")
    if not report and not all(map(find_spec, WEB_MODULES)):
        fail(f"serve needs the extra web. Install it with: {install_command('web')}")
    course, _ = select([os.path.join(".", course_dir)] if course_dir else [], tolerant=False)
    roster = Roster(data_dir or user_state_path("paxos-tui") / "class")
    if report:
        _report(course, roster, **shape)
    else:
        _serve(course, course_dir or BUILT_IN, roster, **options)


def _load(roster: Roster) -> None:
    roster.load()
    for problem in roster.problems:
        click.echo(f"paxos-tui: {readable(problem)}", err=True)


def _report(course: Course, roster: Roster, as_csv: bool, as_json: bool, questions: bool) -> None:
    try:
        _load(roster)
    except OSError as error:
        fail(f"there is no class in {roster.folder}: {error.strerror}")
    report = make_report(course, roster.visitors)
    if as_json:
        click.echo(json.dumps({"questions": report["questions"]} if questions else report))
    elif as_csv:
        click.echo(csv_bytes(csv_rows(report, questions=questions)), nl=False)
    elif not roster.visitors:
        click.echo(f"There are no visitors in {roster.folder}.")
    else:
        visitors = [] if questions else [*visitor_lines(report), ""]
        click.echo("\n".join([*visitors, *question_lines(report)]))
    if roster.problems:
        sys.exit(1)


def _serve(
    course: Course,
    source: Path,
    roster: Roster,
    *,
    host: str,
    port: int,
    public_url: str | None,
    new_link: bool,
    max_visitors: int,
    idle_minutes: int,
) -> None:
    with ExitStack() as stack:
        try:
            url = None if public_url is None else parse_public_url(public_url)
            listener = stack.enter_context(listen(host, port))
        except ValueError as error:
            fail(str(error))
        except OSError as error:
            if error.errno == errno.EADDRINUSE:
                fail(f"port {port} is in use: stop what listens there, or give --port")
            fail(f"cannot listen on {host!r}, port {port}: {error.strerror}")
        try:
            stack.enter_context(roster.locked())
            _load(roster)
            secret = roster.secret(renew=new_link)
        except RosterError as error:
            fail(str(error))
        except OSError as error:
            fail(f"cannot keep the class in {roster.folder}: {error.strerror}")
        address = Address.of(listener, host, url)
        site = Site(
            Classroom(course, source, roster, max_visitors, 60 * idle_minutes), address, secret
        )
        bound, port, *_ = listener.getsockname()
        if url is not None:
            reach = f"The proxy must pass requests and WebSockets on to {bound}, port {port}."
        elif bound.startswith("127.") or bound == "::1":
            reach = "Only this machine can open it. For a class, give --host or --public-url."
        else:
            reach = "The connection is not encrypted. For TLS, use a proxy and --public-url."
        lines = (
            f"The course is at {site.link}",
            *(
                f"On another of this machine's networks, it is at {link}"
                for link in site.other_links
            ),
            reach,
            f"It takes {counted(max_visitors, 'visitor')} at once,"
            f" and frees a place after {counted(idle_minutes, 'idle minute')}.",
            f"Progress is kept in {roster.folder}. Ctrl-C stops the server.",
        )
        site.run(listener, lambda: click.echo("\n".join(lines)))
