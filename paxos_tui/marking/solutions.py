"""Tells the solutions in one student's work from helpers, and finds the files that they need."""

import os
import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from paxos_tui.marking.files import Entry, File, Folder, visible_entries
from paxos_tui.marking.outline import are_both
from paxos_tui.marking.work import (
    COPY_SUFFIX,
    Item,
    Kind,
    imports_of,
    is_code,
    list_work,
    opened_by,
    stem,
)

MAX_SOLUTIONS: Final = 10
"""How many of one student's solutions are graded."""

_COPY_SUFFIXES: Final = re.compile(rf"{COPY_SUFFIX}+$")


@dataclass(frozen=True, slots=True, eq=False)
class Solution:
    """A file to grade, or a refused item that stands in for one.

    Args:
        neighbours: the other files that its code may use.
        label: its path without what a course system has added, if it comes from one.
    """

    main: Item
    neighbours: Sequence[Item] = ()
    label: str | None = None

    @property
    def problem(self) -> str:
        """Why it cannot be graded, or nothing."""
        return self.main.reason

    def files(self) -> dict[PurePosixPath, Item]:
        """Return its files by place, its own first. Of two with one place, the nearer counts."""

        def distance(item: Item) -> int:
            """Return how many folders up from the graded file one has to go to reach an item."""
            folders = self.main.path.parents
            return sum(not item.path.is_relative_to(folder) for folder in folders)

        items_by_place: dict[PurePosixPath, list[Item]] = defaultdict(list)
        for item in self.neighbours:
            items_by_place[item.name].append(item)
        files = {self.main.name: self.main}
        for place, items in items_by_place.items():
            nearest = min(items, key=distance) if len(items) > 1 else items[0]
            files.setdefault(place, nearest)
        return files

    def file_at(self, relative: str) -> Item:
        """Return the file that has a path relative to the graded one; for "", the graded one."""
        if not relative:
            return self.main
        place = os.path.normpath(self.main.name.parent / relative)
        return self.files().get(PurePosixPath(place), self.main)


def restore_names(items: Sequence[Item]) -> list[Item]:
    """Rename a file such as acceptor-1.py to acceptor.py, if the solution needs that name.

    Of several copies, the last gets the name. A file that already has it keeps it.
    """
    imported = imports_of(items)
    opened = opened_by(items)
    taken = {item.name for item in items}
    latest_copies: dict[PurePosixPath, Item] = {}
    for item in items:
        plain_stem = _COPY_SUFFIXES.sub("", item.name.stem)
        if not plain_stem or item.name.name in opened:
            continue
        original = item.name.with_stem(plain_stem)
        is_needed_module = item.module and (plain_stem in imported or item.outline.is_half)
        if original not in taken and (is_needed_module or original.name in opened):
            latest_copies[original] = item
    renamed = {item: replace(item, name=name) for name, item in latest_copies.items()}
    return [renamed.get(item, item) for item in items]


def choose_solutions(code: Sequence[Item]) -> list[Item]:
    """Return the files of one student that are no helpers, tests or scripts."""
    whole = [item for item in code if item.outline.is_solution]
    halves = [item for item in code if item.outline.is_half]
    importers = [item for item in code if item.outline.imports_both]
    imported = imports_of(code)

    used = imports_of([*whole, *importers])
    unused_halves = [item for item in halves if item.module not in used]
    lone_halves = [item for item in unused_halves if item.module not in imported]
    solutions = [
        *whole,
        *_importers_of_halves(importers, halves, whole),
        *(_join(unused_halves) or lone_halves),
    ]
    if solutions:
        return solutions

    # Nothing looks like a solution. Grade what comes closest, so that its error is reported.
    never_scripts = imported | {"__init__"}
    scripts = [item for item in code if item.module not in never_scripts]
    return _without_tests(importers) or halves or scripts or list(code)


def _importers_of_halves(
    importers: Sequence[Item], halves: Sequence[Item], whole: Sequence[Item]
) -> list[Item]:
    """Return the files that put a solution together. One that imports a whole one only uses it."""
    half_modules = {item.module for item in halves}
    whole_modules = {item.module for item in whole}
    joining = []
    for item in importers:
        imports = item.outline.imports
        if imports & half_modules and not imports & whole_modules:
            joining.append(item)
    return _without_tests(joining)


def _without_tests(items: list[Item]) -> list[Item]:
    """Return the files that are not named like tests, or all of them if all are."""
    others = [item for item in items if "test" not in item.name.stem.lower()]
    return others or items


def _join(halves: Sequence[Item]) -> list[Item]:
    """Return one solution for two files that have a class each, and that nothing else joins."""
    if len(halves) != 2:
        return []
    first, second = halves
    has_both = are_both(first.outline.defines | second.outline.defines)
    if not has_both or first.name.parent != second.name.parent:
        return []
    if first.module.isidentifier():
        return [_with_import(second, first)]
    if second.module.isidentifier():
        return [_with_import(first, second)]
    return []


def _with_import(main: Item, other: Item) -> Item:
    """Return a file with a last line that imports the classes of another."""
    classes = ", ".join(sorted(other.outline.defines))
    return replace(main, appendix=f"\nfrom {other.module} import {classes}\n")


class _Module(NamedTuple):
    """A file or folder that code can import, and its place in a solution's copy."""

    entry: Entry
    place: PurePosixPath


class SharedFiles:
    """The files of a folder that any solution in it may use, such as a teacher's module.

    Args:
        place: the name of that folder in a solution's copy.
        package: a subfolder that every solution needs, since they are in it.
    """

    def __init__(self, entries: Sequence[Entry], place: PurePosixPath, package: str = "") -> None:
        self._entries = entries
        self._place = place
        self._package = package
        self._list_work = cache(list_work)

    def needed_by(self, users: Sequence[Item]) -> list[Item]:
        """Return the data files, and the modules that `users` import directly or indirectly."""
        needed = list(self._data)
        seen: set[str] = set()
        names = imports_of(users) | {self._package}
        while names:
            seen |= names
            items = self._items_of(names)
            needed += items
            names = imports_of(items) - seen
        return needed

    def _items_of(self, module_names: set[str]) -> list[Item]:
        """Return the code and the data in those of some modules that are in this folder."""
        items = []
        for name in sorted(module_names):
            if module := self._modules.get(name):
                items += self._list_work(module.entry, module.place)
        return [item for item in items if item.kind in (Kind.CODE, Kind.DATA)]

    @cached_property
    def _data(self) -> list[Item]:
        items = []
        for entry in self._entries:
            if isinstance(entry, File) and not is_code(entry) and not entry.is_archive:
                place = self._place / entry.path.name
                items.append(Item(Kind.DATA, entry.path, place, file=entry))
        return items

    @cached_property
    def _modules(self) -> dict[str, _Module]:
        """The modules by name, with those that code finds if it adds a subfolder to `sys.path`."""
        folders = [entry for entry in self._entries if isinstance(entry, Folder)]
        # Later ones replace earlier ones: a package comes first for Python, and a subfolder last.
        modules: dict[str, _Module] = {}
        for folder in folders:
            modules |= _modules_among(visible_entries(folder), self._place / folder.path.name)
        modules |= _modules_among(self._entries, self._place)
        for folder in folders:
            name = folder.path.name
            modules[name] = _Module(folder, self._place / name)
        return modules


def _modules_among(entries: Sequence[Entry], place: PurePosixPath) -> dict[str, _Module]:
    modules = {}
    for entry in entries:
        if is_code(entry) and ".ipynb" not in entry.path.suffixes:
            modules[stem(entry)] = _Module(entry, place / entry.path.name)
    return modules


def shared_around(folder: Path) -> tuple[PurePosixPath, SharedFiles]:
    """Return the place of a folder on disk, and what a file in it may use.

    If the folder is a package, its place is below the first folder above it that is none.
    """
    root = Folder(folder)
    packages: list[str] = []
    while root.name and os.path.isfile(root.path / "__init__.py"):
        packages.insert(0, root.name)
        parent = os.path.normpath(root.path / "..")
        root = Folder(Path(parent))
    root_place = PurePosixPath(root.name)
    outermost_package = packages[0] if packages else ""
    shared = SharedFiles(visible_entries(root), root_place, outermost_package)
    return root_place.joinpath(*packages), shared
