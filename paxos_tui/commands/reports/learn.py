"""`paxos-tui learn`: selects, lists and checks lessons."""

import json
import os
from collections.abc import Sequence
from pathlib import Path

import click

from paxos_engine.lessons.catalog import BUILT_IN, Course, read_course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios import ScenarioError
from paxos_engine.trace.wording import counted
from paxos_tui.commands.shared.files import expand_tilde
from paxos_tui.course.progress import CourseProgress
from paxos_tui.prose import readable
from paxos_tui.wrapping import fit


def select(arguments: Sequence[str], *, tolerant: bool) -> tuple[Course, Lesson | None]:
    """Return the course and the lesson that `[DIR] [LESSON]` name.

    Args:
        arguments: the command's arguments.
        tolerant: whether a whole course may have mistakes, because they are about to be listed.
    """
    names = list(map(expand_tilde, arguments))
    folder = BUILT_IN
    if len(names) > 2:
        raise click.UsageError("give at most a folder and one lesson")
    try:
        if len(names) == 2 or (names and _is_path(names[0])):
            folder = Path(names.pop(0))
        course = read_course(folder)
        if course.mistakes and (names or not tolerant):
            raise ScenarioError(course.mistakes[0])
        if folder != BUILT_IN and not tolerant:
            for lesson in course.lessons:
                lesson.verify()
        return course, course.find(names[0]) if names else None
    except ScenarioError as error:
        raise click.ClickException(readable(str(error))) from error


def _is_path(name: str) -> bool:
    """Tell a path from a lesson's id. A folder that happens to be called `log` is no course."""
    if "/" in name or name.lower().endswith(".toml"):
        return True
    is_built_in = any(file.stem.partition("-")[2] == name for file in BUILT_IN.iterdir())
    return os.path.isdir(name) and not is_built_in


def list_lessons(course: Course, lessons: Sequence[Lesson], *, as_json: bool) -> None:
    """Print each lesson with its status."""
    progress = CourseProgress(course)
    if progress.problem:
        click.echo(f"paxos-tui: {readable(progress.problem)}", err=True)
    rows = [
        {
            "number": lesson.json_label,
            "id": lesson.scenario.id,
            "title": lesson.scenario.title,
            "question": lesson.scenario.question,
            "task": lesson.puzzle.task,
            "wrong_rule": lesson.wrong_rule if _is_revealed(lesson, progress) else "hidden",
            "status": progress.status(lesson),
            "optional": lesson.is_optional,
        }
        for lesson in lessons
    ]
    if as_json:
        click.echo(json.dumps(rows))
        return
    width = max(len(lesson.scenario.id) for lesson in lessons)
    for row in rows:
        line = f"{row['number']:>2}  {row['id']:{width}}  {row['status']:7}  {row['title']}"
        click.echo(readable(f"{line} (optional)" if row["optional"] else line))


def _is_revealed(lesson: Lesson, progress: CourseProgress) -> bool:
    return not lesson.puzzle.hide_rule or progress.status(lesson) != "new"


def check_lessons(course: Course, lessons: Sequence[Lesson]) -> int:
    """Print the result for each file, and return the exit code."""
    lines = [f"FAIL {mistake}" for mistake in course.mistakes]
    good = 0
    for lesson in lessons:
        try:
            lesson.verify()
        except ScenarioError as error:
            lines.append(f"FAIL {error}")
        else:
            moves = counted(len(lesson.puzzle.solution), "move")
            lines.append(f"ok   {lesson.scenario.id}: solved in {moves}")
            good += 1
    for line in fit(map(readable, lines)):
        click.echo(line)
    for file, reason in course.skipped.items():
        click.echo(readable(f"skip {file}: {reason}"))
    click.echo(f"{good} of {counted(len(lines), 'lesson')} passed")
    return 2 if course.mistakes else int(good < len(lines))
