"""Loads a course during the build, in the site's Python, which accepts less than the builder's."""

from pathlib import Path

from paxos_engine.lessons.catalog import BUILT_IN, read_course
from paxos_engine.scenarios.parser import ScenarioError


def first_mistake(path: str) -> str:
    """Return the file and the cause that would keep a visitor from a lesson; "" if there is none.

    Args:
        path: a folder of lessons, one lesson, or "" for the built-in course.
    """
    try:
        course = read_course(Path(path) if path else BUILT_IN)
        if course.mistakes:
            return course.mistakes[0]
        if not course.is_built_in:
            for lesson in course.lessons:
                lesson.verify()  # which also reads the files that it starts from
    except ScenarioError as error:
        return str(error)
    return ""
