"""`paxos-tui learn`: opens the course, or lists or checks its lessons."""

import sys
from typing import Any

import click

from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.options import console_options
lazy from paxos_tui.commands.reports.learn import check_lessons, list_lessons, select
lazy from paxos_tui.course.progress import CourseProgress
lazy from paxos_tui.course.session import LessonSession


@click.command()
@click.argument("names", metavar="[DIR] [LESSON]", nargs=-1)
@click.option("--list", "listing", is_flag=True, help="Print the lessons and your progress.")
@click.option("--json", "as_json", is_flag=True, help="With --list: print a JSON list.")
@click.option("--check", "checking", is_flag=True, help="Verify the lessons, without a console.")
@console_options
def learn(
    names: tuple[str, ...], listing: bool, as_json: bool, checking: bool, **console: Any
) -> None:
    """Learn Paxos by solving puzzles, in which you play the network.

    The course continues where you left it. LESSON is a number or an id. DIR is a folder of your own
    lessons: see "paxos-tui help lessons". If you know Raft, begin with "paxos-tui learn raft".

    With --check, the exit code is 1 if a lesson does not work, and 2 if a file is invalid.
    """
    if listing and checking:
        fail("choose one of --list and --check")
    if as_json and not listing:
        fail("--json needs --list")
    course, lesson = select(names, tolerant=checking)
    lessons = course.lessons if lesson is None else (lesson,)
    if checking:
        sys.exit(check_lessons(course, lessons))
    if listing:
        list_lessons(course, lessons, as_json=as_json)
        return
    require_terminal("paxos-tui learn --list")
    progress = CourseProgress(course)
    session = LessonSession(course, lesson or progress.lesson_to_resume(), progress)
    progress.bookmark(session.lesson)
    sys.exit(open_console(prepare_console(**console), timeline=session.timeline))
