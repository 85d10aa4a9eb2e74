"""Recognises a download's layout, and tells a folder of students from that of one student."""

import re
from collections.abc import Sequence
from itertools import islice
from pathlib import PurePosixPath
from typing import Final

from paxos_tui.marking.files import (
    Entry,
    UnreadableError,
    as_folder,
    is_container,
    visible_entries,
)
from paxos_tui.marking.layouts import Layout, Recognised, best_layout
from paxos_tui.marking.solutions import MAX_SOLUTIONS
from paxos_tui.marking.work import Kind, is_code, list_work, stem

MAX_WRAPPERS: Final = 6
"""How many folders and archives may be around the students' files."""

_COURSE_FILE: Final = re.compile(
    r"(?is).*\.(csv|tsv|xlsx?|ods|json|toml|ya?ml|cfg|ini|lock)"
    r"|(readme|licen[cs]e|makefile|dockerfile|requirements)(\.(md|rst|txt))?"
)

_PROJECT_FOLDERS: Final = frozenset({"src", "lib", "build", "dist", "test", "tests", "doc", "docs"})


def recognise(
    folder_name: str, entries: Sequence[Entry], layouts: Sequence[Layout]
) -> Recognised | None:
    """Return the layout of a folder with its uploads, if it fits at least half of the entries."""
    found = best_layout(folder_name, entries, layouts)
    if found is None:
        return None
    claimed = {upload.entry for upload in found.uploads}
    others = [entry for entry in entries if entry not in claimed and not is_course_file(entry)]
    return found if len(claimed) >= len(others) else None


def is_course_file(entry: Entry) -> bool:
    """Return whether an entry beside the students' work is a table, a setting or a note."""
    is_other_file = not is_container(entry) and not is_code(entry)
    return is_other_file and bool(_COURSE_FILE.fullmatch(entry.path.name))


def find_wrapper(entries: Sequence[Entry]) -> Entry | None:
    """Return the only folder or archive, if no code is beside it. Its unpacked copy may be."""
    containers = list(filter(is_container, entries))
    names = {stem(container) for container in containers}
    has_code = any(map(is_code, entries))
    return containers[0] if len(names) == 1 and not has_code else None


def is_class(entry: Entry, layouts: Sequence[Layout], *, is_alone: bool, depth: int) -> bool:
    """Return whether an entry holds the work of several students.

    Args:
        entry: any file or folder.
        layouts: those to look for.
        is_alone: whether no student is beside it, so that little evidence is enough.
        depth: how many folders are around it.
    """
    if not is_container(entry) or depth > MAX_WRAPPERS:
        return False
    try:
        folder = as_folder(entry)
    except UnreadableError:
        return False
    entries = visible_entries(folder)
    if found := recognise(folder.name, entries, layouts):
        students = {upload.student for upload in found.uploads}
        return is_alone or len(students) > 1
    if wrapper := find_wrapper(entries):
        return is_class(wrapper, layouts, is_alone=is_alone, depth=depth + 1)
    return _has_many_solutions(entries, is_alone=is_alone)


def _has_many_solutions(entries: Sequence[Entry], *, is_alone: bool) -> bool:
    """Return whether a folder without a layout has more solutions than one student would have."""
    entries = [entry for entry in entries if entry.path.name.lower() not in _PROJECT_FOLDERS]
    container_count = sum(map(is_container, entries))
    has_code = any(map(is_code, entries))
    if is_alone and container_count > 1 and not has_code:
        return True
    enough = 2 if is_alone else MAX_SOLUTIONS + 1
    if len(entries) < enough:
        return False
    # Reading code is slow, so stop as soon as there are enough.
    solved = list(islice(filter(_has_solution, entries), enough))
    return len(solved) == enough


def _has_solution(entry: Entry) -> bool:
    items = list_work(entry, PurePosixPath("class", entry.path.name))
    if is_container(entry):
        return any(item.outline.defines or item.kind is Kind.REFUSED for item in items)
    return any(item.outline.is_solution for item in items)
