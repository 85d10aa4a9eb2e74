"""Divides a download among its students, and accounts for every file in it."""

import os
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import chain
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from paxos_engine.trace.wording import counted, listed
from paxos_tui.marking.files import (
    Entry,
    File,
    Folder,
    UnreadableError,
    as_folder,
    composed,
    is_container,
    is_garbled,
    leftover_reason,
    on_disk,
    sort_key,
)
from paxos_tui.marking.layouts import LAYOUTS, Layout
from paxos_tui.marking.recognition import find_wrapper, is_class, is_course_file, recognise
from paxos_tui.marking.solutions import (
    MAX_SOLUTIONS,
    SharedFiles,
    Solution,
    choose_solutions,
    restore_names,
    shared_around,
)
from paxos_tui.marking.student import Student
from paxos_tui.marking.upload import Upload
from paxos_tui.marking.work import (
    Item,
    Kind,
    imports_of,
    is_code,
    list_work,
    load_code,
    of_kind,
    opened_by,
    stem,
)


class FolderError(ValueError):
    """A download cannot be graded; the text says why, in one line."""


@dataclass(frozen=True, slots=True)
class Submission:
    """One row of the result.

    Args:
        solutions: at least one. The members of a group share theirs.
        notes: sentences about work that is not graded.
    """

    student: Student
    solutions: Sequence[Solution]
    notes: Sequence[str] = ()


@dataclass(slots=True)
class Submissions:
    """The rows of the result, and all files that are not among their solutions.

    Args:
        base: the download, if only one path was named.
        layouts: the systems whose layouts were recognised.
        helpers: the code that is not graded on its own.
        archives: the archives whose contents are accounted for.
        ignored: the reason for each other file or folder.
        warnings: sentences about the whole download.
    """

    graded: list[Submission] = field(default_factory=list)
    base: Path | None = None
    layouts: list[str] = field(default_factory=list)
    helpers: list[Path] = field(default_factory=list)
    archives: list[Path] = field(default_factory=list)
    ignored: dict[Path, str] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)

    def code_files(self) -> list[Path]:
        """Return the files on disk that hold solutions, or code that these may import."""
        solutions = [solution for row in self.graded for solution in row.solutions]
        mains = [solution.main.path for solution in solutions]
        neighbours = [file for solution in solutions for file in solution.neighbours]
        modules = [file.path for file in neighbours if file.kind is Kind.CODE]
        paths = dict.fromkeys([*mains, *modules, *self.helpers, *self.archives])
        return list(filter(os.path.isfile, paths))

    def name_of(self, path: Path) -> str:
        """Return a path as the reports show it."""
        shown = path.relative_to(self.base) if self.base else path
        return composed(str(shown))


def find_submissions(paths: Sequence[Path], layouts: Sequence[Layout] = LAYOUTS) -> Submissions:
    """Return a row for each student in some files, folders and archives.

    Raises:
        FolderError: no path exists, or the only one is unreadable or has nothing to grade.
    """
    if not any(map(os.path.lexists, paths)):
        raise FolderError(f"{paths[0]} does not exist")
    unique_paths = {os.path.abspath(path): path for path in paths}
    entries = [on_disk(path) for path in unique_paths.values()]
    finder = _Finder(layouts)
    download, *others = entries
    if others or not is_container(download):
        finder.add_named(entries)
        return finder.finish()
    try:
        finder.add_download(as_folder(download))
    except UnreadableError as error:
        raise FolderError(f"{download.path}: {error}") from None
    found = finder.finish()
    found.base = download.path
    may_have_code = any(item.kind in (Kind.CODE, Kind.REFUSED) for item in finder.items)
    if not found.layouts and not may_have_code:
        raise FolderError(f"there is no Python file in {download.path}{_only(finder.items)}")
    if not found.graded:
        raise FolderError(f"there is no solution in {download.path}, only helper files")
    return found


class _Part(NamedTuple):
    """An upload, its place in a solution's copy, and the shared files beside it."""

    upload: Upload
    place: PurePosixPath
    shared: SharedFiles


class _Finder:
    """Collects the rows of several downloads, and the fate of each file."""

    def __init__(self, layouts: Sequence[Layout]) -> None:
        self._layouts = layouts
        self._found = Submissions()
        self.items: list[Item] = []
        # The uploads of each student. The text is their `tiebreak`.
        self._parts: dict[tuple[Student, str], list[_Part]] = defaultdict(list)
        # The row for each set of uploads, which the members of a group share.
        self._solved: dict[tuple[Entry, ...], Submission] = {}
        self._list_work = cache(list_work)
        self._shared_around = cache(shared_around)

    def add_download(self, folder: Folder, depth: int = 0) -> None:
        """Add the students in a folder. Raises UnreadableError if it cannot be listed."""
        entries = []
        for entry in folder.entries:
            if reason := leftover_reason(entry):
                self._found.ignored[entry.path] = reason
            else:
                entries.append(entry)
        if folder.is_archive:
            self._found.archives.append(folder.path)
        uploads = self._identify(folder.name, entries)
        claimed = {upload.entry for upload in uploads}
        is_alone = not uploads and find_wrapper(entries) is not None
        loose = []
        for entry in entries:
            if entry in claimed:
                continue
            if is_class(entry, self._layouts, is_alone=is_alone, depth=depth + 1):
                self.add_download(as_folder(entry), depth + 1)
            else:
                loose.append(entry)
        place = PurePosixPath(folder.name)
        shared = SharedFiles(loose, place)
        parts = [self._add_upload(upload, place, shared) for upload in uploads]
        if loose:
            self._add_loose(loose, parts, place, shared)

    def add_named(self, entries: Sequence[Entry]) -> None:
        """Add the paths of a command line. A file is graded whatever its name is."""
        parent = Folder(entries[0].path.parent)
        uploads = self._identify(parent.name, entries)
        for upload in uploads:
            place, shared = self._shared_around(upload.entry.path.parent)
            self._add_upload(upload, place, shared)
        claimed = {upload.entry for upload in uploads}
        for entry in entries:
            if entry in claimed:
                continue
            if is_class(entry, self._layouts, is_alone=True, depth=1):
                self.add_download(as_folder(entry), depth=1)
            else:
                self._add_named_student(entry)

    def finish(self) -> Submissions:
        """Return the rows in order, and what has become of the other files."""
        rows = self._found.graded
        for parts in self._parts.values():
            rows.append(self._latest_attempt(parts))
        rows.sort(key=lambda row: (sort_key(row.student.name), sort_key(row.student.id)))
        self._account_for_items()
        self._ignore_earlier_attempts()
        return self._found

    def _account_for_items(self) -> None:
        """List each item that is not graded as an archive, as a helper or as ignored."""
        found = self._found
        graded_paths: set[Path] = set()
        for row in found.graded:
            graded_paths.update(solution.main.path for solution in row.solutions)
        items_by_path = {item.path: item for item in self.items}
        for path, item in items_by_path.items():
            if path in graded_paths:
                found.ignored.pop(path, None)
            elif item.kind is Kind.ARCHIVE:
                found.archives.append(path)
            elif item.kind is not Kind.CODE:
                found.ignored.setdefault(path, item.reason or "it is not Python code")
            elif path not in found.ignored:
                found.helpers.append(path)

    def _ignore_earlier_attempts(self) -> None:
        latest_entries = set(chain.from_iterable(self._solved))
        for part in chain.from_iterable(self._parts.values()):
            entry = part.upload.entry
            if entry not in latest_entries:
                self._found.ignored[entry.path] = "a later attempt counts"

    def _add_named_student(self, entry: Entry) -> None:
        place, shared = self._shared_around(entry.path.parent)
        if is_container(entry):
            items = self._list_work(entry, _place_of(entry, place))
        else:
            assert isinstance(entry, File)
            item = Item(Kind.CODE, entry.path, place / entry.path.name, file=entry)
            items = load_code(item)
        row = self._solve(_named_after(entry), items, shared, entry.path)
        self._found.graded.append(row)

    def _identify(self, folder_name: str, entries: Sequence[Entry]) -> list[Upload]:
        """Return the entries that a course system has named, with their students."""
        recognised = recognise(folder_name, entries, self._layouts)
        if recognised is None:
            return []
        layout, uploads = recognised
        if layout.system not in self._found.layouts:
            self._found.layouts.append(layout.system)
        if layout.identify is None:
            return uploads
        try:
            return layout.identify(uploads, entries)
        except UnreadableError as error:
            self._found.warnings.append(f"The students' names are unknown, since {error}.")
            return uploads

    def _add_upload(self, upload: Upload, folder: PurePosixPath, shared: SharedFiles) -> _Part:
        name = upload.file_name or upload.entry.path.name
        is_flat = bool(upload.file_name) or isinstance(upload.entry, File)
        place = folder / "uploads" / name if is_flat else folder / name
        part = _Part(upload, place, shared)
        self._parts[upload.student, upload.tiebreak].append(part)
        return part

    def _add_loose(
        self,
        entries: Sequence[Entry],
        beside: Sequence[_Part],
        place: PurePosixPath,
        shared: SharedFiles,
    ) -> None:
        """Add entries that no system has named. Each is a student's, unless others need it."""
        work = {entry: self._list_work(entry, _place_of(entry, place)) for entry in entries}
        uploaded_work = [self._items_of([part]) for part in beside]
        shared_entries = _shared_entries(work, uploaded_work)
        # Ada.py and Ada.pdf are the work of one student.
        entries_by_stem: dict[str, list[Entry]] = defaultdict(list)
        for entry, items in work.items():
            if entry in shared_entries:
                self.items += items
            else:
                entries_by_stem[stem(entry)].append(entry)
        for own_entries in entries_by_stem.values():
            first = own_entries[0]
            items = list(chain.from_iterable(work[entry] for entry in own_entries))
            row = self._solve(_named_after(first), items, shared, first.path)
            self._found.graded.append(row)

    def _latest_attempt(self, parts: Sequence[_Part]) -> Submission:
        """Return the row of a student in a course system. A group's work is solved only once."""
        attempts = {part.upload.attempt for part in parts}
        last_attempt = max(attempts)
        latest = [part for part in parts if part.upload.attempt == last_attempt]
        entries = tuple(part.upload.entry for part in latest)
        if entries not in self._solved:
            self._solved[entries] = self._solve_uploads(latest)
        row = self._solved[entries]
        notes = list(row.notes)
        if len(attempts) > 1:
            notes.append(f"This is the latest of {len(attempts)} attempts.")
        return Submission(latest[0].upload.student, row.solutions, notes)

    def _solve_uploads(self, parts: Sequence[_Part]) -> Submission:
        """Return the row for one attempt, with each solution labelled as its student named it."""
        first = parts[0]
        items = self._items_of(parts)
        row = self._solve(first.upload.student, items, first.shared, first.upload.entry.path)
        labelled = []
        for solution in row.solutions:
            labelled.append(replace(solution, label=_label(solution.main, parts)))
        return replace(row, solutions=labelled)

    def _items_of(self, parts: Iterable[_Part]) -> list[Item]:
        items = []
        for part in parts:
            items += self._list_work(part.upload.entry, part.place)
        return items

    def _solve(
        self, student: Student, items: Sequence[Item], shared: SharedFiles, path: Path
    ) -> Submission:
        """Return the row for one student's items, which are at `path`."""
        items = restore_names(items)
        self.items += items
        code = of_kind(Kind.CODE, items)
        # The deepest come last, since they are mostly copies, as in build/lib.
        mains = sorted(choose_solutions(code), key=lambda item: len(item.path.parts))
        mains += of_kind(Kind.REFUSED, items)
        if not mains:
            problem = f"there is no Python file{_only(items)}"
            stand_in = Item(Kind.REFUSED, path, PurePosixPath(), problem)
            return Submission(student, [Solution(stand_in)])
        notes = []
        if surplus := mains[MAX_SOLUTIONS:]:
            reason = f"only {MAX_SOLUTIONS} of a student's solutions are graded"
            for item in surplus:
                self._found.ignored[item.path] = reason
            notes.append(f"{counted(len(surplus), 'more file')} did not count, since {reason}.")
        neighbours = [*code, *of_kind(Kind.DATA, items), *shared.needed_by(code)]
        solutions = [Solution(main, neighbours) for main in mains[:MAX_SOLUTIONS]]
        return Submission(student, solutions, notes)


def _shared_entries(
    work: Mapping[Entry, Sequence[Item]], uploaded_work: Sequence[Sequence[Item]]
) -> set[Entry]:
    """Return the entries of a folder that belong to the course, such as a module for everybody.

    Args:
        work: the items of each entry that no course system has named.
        uploaded_work: the items of each upload beside them.
    """
    top_code: list[Item] = []
    nested_work = list(uploaded_work)
    for entry, items in work.items():
        if is_code(entry):
            top_code += items
        elif is_container(entry):
            nested_work.append(items)

    imported_at_top = imports_of(top_code)
    imported = imported_at_top | {"__init__"}
    opened = opened_by(top_code)
    for items in nested_work:
        # A student's own helper must not hide a classmate's file of the same name.
        own_modules = {item.module for item in items}
        imported |= imports_of(items) - own_modules
        opened |= opened_by(items)

    def is_shared(entry: Entry) -> bool:
        if is_code(entry):
            code = work[entry][0]
            return code.module in imported and not code.outline.is_solution
        if is_container(entry):
            has_solution = any(item.outline.has_both for item in work[entry])
            return entry.path.name in imported_at_top and not has_solution
        return is_course_file(entry) or entry.path.name in opened

    return set(filter(is_shared, work))


def _named_after(entry: Entry) -> Student:
    name = stem(entry)
    return Student(name, is_garbled=is_garbled(entry, name))


def _place_of(entry: Entry, folder: PurePosixPath) -> PurePosixPath:
    """Return the place of an entry in a solution's copy. An archive gets a folder of its own."""
    if isinstance(entry, Folder):
        return folder / entry.name
    if entry.is_archive:
        return folder / "uploads" / entry.path.name
    return folder / entry.path.name


def _label(item: Item, parts: Sequence[_Part]) -> str:
    """Return the path of an item without what the course system has added."""
    uploads = (part.upload for part in parts)
    upload = next(upload for upload in uploads if item.path.is_relative_to(upload.entry.path))
    inner_path = item.path.relative_to(upload.entry.path)
    label = Path(upload.file_name, inner_path)
    return composed("/".join(label.parts))


def _only(items: Sequence[Item]) -> str:
    """Return an ending such as ", only paxos.pdf", which names the files that are no code."""
    names = [item.name.name for item in of_kind(Kind.DATA, items)]
    if not names:
        return ""
    if len(names) > 3:
        names[2:] = ["others"]
    return f", only {listed(names)}"
