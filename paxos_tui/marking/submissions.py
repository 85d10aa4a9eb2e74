"""Finds the solutions among the files that students have handed in. It runs none of them."""

from __future__ import annotations

import ast
import contextlib
import os
import re
import sys
import unicodedata
import warnings
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from paxos_engine.grader.source import read_source
from paxos_engine.grader.steps import CodeError
from paxos_engine.trace.wording import listed

CLASSES: Final = frozenset({"Acceptor", "Proposer"})

IGNORED_FOLDERS: Final = frozenset({"__pycache__", "__MACOSX", "node_modules", "site-packages"})

MAX_FILES: Final = 20_000
"""A folder with more files is no class, but perhaps a whole home directory."""

_Row: TypeAlias = tuple[Path, list[Path], str]
"""The `path`, `neighbours` and `problem` of a `Submission`."""


class FolderError(ValueError):
    """A folder cannot be graded; the text says why, in one line."""


@dataclass(frozen=True, slots=True)
class Submission:
    """One row of the result.

    Args:
        path: the file to grade, or the folder of a student who has handed in none.
        name: the path as the table shows it.
        neighbours: the other files that its code may use.
        problem: why there is nothing to grade, or empty.
    """

    path: Path
    name: str
    neighbours: Sequence[Path] = ()
    problem: str = ""


@dataclass(slots=True)
class Submissions:
    """The rows of the result, and the Python files that were taken for helpers."""

    graded: list[Submission] = field(default_factory=list)
    helpers: list[Path] = field(default_factory=list)


class _Outline(NamedTuple):
    """Which of `CLASSES` a file defines or imports, and the names of all that it imports."""

    defines: frozenset[str] = frozenset()
    borrows: frozenset[str] = frozenset()
    imports: frozenset[str] = frozenset()

    @property
    def has_both(self) -> bool:
        return self.defines | self.borrows == CLASSES


def find_submissions(paths: Sequence[Path]) -> Submissions:
    """Return what to grade: each file that is named, and the solutions in each folder.

    Raises:
        FolderError: no path exists, or a folder is unreadable, too large or without Python files.
    """
    if not any(map(os.path.lexists, paths)):
        raise FolderError(f"{paths[0]} does not exist")
    finder = _Finder()
    rows: dict[str, Submission] = {}
    for path in paths:
        is_folder = os.path.isdir(path)
        for file, neighbours, problem in finder.search(path) if is_folder else finder.one(path):
            name = file.relative_to(path) if is_folder and len(paths) == 1 else file
            shown = unicodedata.normalize("NFC", str(name))  # macOS stores accents apart
            rows.setdefault(os.path.abspath(file), Submission(file, shown, neighbours, problem))
    helpers = [file for file in finder.python_files if os.path.abspath(file) not in rows]
    return Submissions([*rows.values()], helpers)


class _Finder:
    """Tells solutions from helpers by the classes that they define and the files they import."""

    def __init__(self) -> None:
        self.python_files: list[Path] = []
        self._outline = cache(_outline)
        self._entries = cache(_entries)
        self._nested = cache(self._modules_in_subfolders)

    def one(self, file: Path) -> Iterator[_Row]:
        """Yield a file that the user has named."""
        folder = file.parent
        while os.path.isfile(folder / "__init__.py") and folder.resolve().name:  # a package
            folder = Path(os.path.normpath(folder / ".."))
        try:
            neighbours = self._shared([file], folder)
            neighbours += self._walk(file.parent) if folder != file.parent else []
        except OSError:
            neighbours = []
        yield file, neighbours, ""

    def search(self, root: Path) -> Iterator[_Row]:
        """Yield the files of a folder, and the solutions in each student's folder in it."""
        try:
            files, folders = self._entries(root)
            # An archive often unpacks into one more folder.
            while len(folders) == 1 and not _python(files) and self._has_students(folders[0]):
                root = folders[0]
                files, folders = self._entries(root)
        except OSError as error:
            raise FolderError(f"cannot read {root}: {error.strerror or error}") from None
        known = len(self.python_files)
        self.python_files += _python(files)
        walked = {folder: self._try_walk(folder) for folder in folders}
        inside = [file for found in walked.values() for file in _python(found or [])]
        self.python_files += inside
        if len(self.python_files) == known:
            raise FolderError(f"there is no Python file in {root}{_other_files(files)}")
        # A student's own helper must not hide a classmate's file of the same name.
        imported = self._imports(_python(files)).union(
            *(self._imports(_python(f)) - {p.stem for p in f} for f in walked.values() if f)
        )
        rows = [
            (file, self._shared([file], root), "")
            for file in _python(files)
            if self._outline(file).defines == CLASSES or file.stem not in {*imported, "__init__"}
        ]
        for folder, found in walked.items():
            is_complete = any(self._outline(file).has_both for file in _python(found or []))
            if is_complete or folder.name not in self._imports(_python(files)):
                rows += self._student(folder, found, root)
        yield from sorted(rows, key=lambda row: _sort_key(row[0]))

    def _has_students(self, folder: Path) -> bool:
        """Return whether a folder is not that of one student, with one solution."""
        return len(self._solutions(_python(self._try_walk(folder) or []))) > 1

    def _student(self, folder: Path, files: list[Path] | None, root: Path) -> list[_Row]:
        if files is None:
            return [(folder, [], "the folder cannot be read")]
        if not (python := _python(files)):
            return [(folder, [], f"there is no Python file{_other_files(files)}")]
        neighbours = [*files, *self._shared(python, root)]
        return [(file, neighbours, "") for file in self._solutions(python)]

    def _solutions(self, files: list[Path]) -> list[Path]:
        """Return the files of one student that are no helpers, tests or scripts."""
        imported = self._imports(files)
        outlines = {file: self._outline(file) for file in files}
        own = [
            file
            for file, outline in outlines.items()
            if outline.defines and (outline.has_both or file.stem not in imported)
        ]
        if any(outlines[file].has_both for file in own):
            return own
        joining = [file for file in files if outlines[file].has_both]
        return (
            [file for file in joining if "test" not in file.stem.lower()]
            or joining
            or own
            or [file for file in files if file.stem not in {*imported, "__init__"}]
            or files
        )

    def _shared(self, users: list[Path], folder: Path) -> list[Path]:
        """Return the data files in a folder, and the modules there that `users` import."""
        files, folders = self._entries(folder)
        found = [file for file in files if not _python([file])]
        modules = {**self._nested(folder), **{f.stem: f for f in _python(files)}}
        modules.update({each.name: each for each in folders})
        while names := sorted(self._imports(users) & modules.keys()):
            entries = [modules.pop(name) for name in names]
            new = [
                file for e in entries for file in (self._try_walk(e) or [] if e in folders else [e])
            ]
            found += new
            users = _python(new)
        return found

    def _modules_in_subfolders(self, folder: Path) -> dict[str, Path]:
        """Return the modules that code finds if it adds a subfolder to `sys.path`."""
        modules = {}
        for each in self._entries(folder)[1]:
            with contextlib.suppress(OSError):
                modules.update({file.stem: file for file in _python(self._entries(each)[0])})
        return modules

    def _imports(self, files: list[Path]) -> set[str]:
        return {name for file in files for name in self._outline(file).imports - {file.stem}}

    def _try_walk(self, folder: Path) -> list[Path] | None:
        try:
            return self._walk(folder)
        except OSError:
            return None

    def _walk(self, folder: Path) -> list[Path]:
        files, folders = self._entries(folder)
        found = [
            *files,
            *(f for each in folders if not each.is_symlink() for f in self._walk(each)),
        ]
        if len(found) > MAX_FILES:
            raise FolderError(f"{folder} has more than {MAX_FILES:,} files")
        return found


def _entries(folder: Path) -> tuple[list[Path], list[Path]]:
    """Return the files and the folders in a folder, without what tools have left there."""
    files, folders = [], []
    for path in sorted(folder.iterdir()):
        if path.name.startswith(".") or path.name in IGNORED_FOLDERS:
            continue
        if not os.path.isdir(path):
            files.append(path)
        elif not os.path.exists(path / "pyvenv.cfg"):
            folders.append(path)
    return files, folders


def _python(files: Sequence[Path]) -> list[Path]:
    return [file for file in files if file.suffix.lower() == ".py"]


def _other_files(files: Sequence[Path]) -> str:
    names = [file.name for file in files]
    return f", only {listed([*names[:2], 'others'] if len(names) > 3 else names)}" if names else ""


def _sort_key(path: Path) -> list[str]:
    """Sort as people do: without regard to case or accents, and 2 before 10."""
    plain = (unicodedata.normalize("NFKD", part).casefold() for part in path.parts)
    letters = ("".join(c for c in part if not unicodedata.combining(c)) for part in plain)
    return [re.sub(r"\d+", lambda digits: digits[0].zfill(20), part) for part in letters]


def _imported(node: ast.Import | ast.ImportFrom) -> Iterator[tuple[str, list[str]]]:
    """Yield each name that an import binds, with its path, unless that is a standard module."""
    prefix = f"{'.' * node.level}{node.module or ''}." if isinstance(node, ast.ImportFrom) else ""
    for alias in node.names:
        parts = f"{prefix}{alias.name}".split(".")
        if parts[0] not in sys.stdlib_module_names:
            yield alias.asname or alias.name, parts


def _outline(file: Path) -> _Outline:
    try:
        source = read_source(file) if os.path.isfile(file) else ""  # a named pipe would block
    except CodeError:
        return _Outline()
    try:
        with warnings.catch_warnings(action="ignore"):
            tree = ast.parse(source)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        defined = CLASSES & {*re.findall(r"class\s+(\w+)", source)}
        named = re.findall(r"^[ \t]*(?:from|import)[ \t]+\.*(\w+)", source, re.MULTILINE)
        return _Outline(defined, imports=frozenset(named) - sys.stdlib_module_names)
    defines, borrows, imports = set[str](), set[str](), set[str]()
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef):
            defines.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            defines.add(node.id)
        elif isinstance(node, ast.Import | ast.ImportFrom):
            for alias, parts in _imported(node):
                imports.update(parts)
                borrows.add(alias)
    return _Outline(
        CLASSES & defines, CLASSES if "*" in borrows else CLASSES & borrows, frozenset(imports)
    )
