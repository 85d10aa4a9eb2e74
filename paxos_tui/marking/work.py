"""Lists all that one student has handed in, and reads the code. It runs none of it."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from pathlib import Path, PurePosixPath
from typing import Final

from paxos_engine.grader.source import MAX_FILE_BYTES, source_text
from paxos_engine.grader.steps import CodeError
from paxos_tui.marking.files import (
    MAX_ARCHIVE_BYTES,
    Entry,
    File,
    Folder,
    UnreadableError,
    composed,
    leftover_reason,
)
from paxos_tui.marking.notebook import MAX_NOTEBOOK_BYTES, Script, read_notebook
from paxos_tui.marking.outline import Outline, outline_of

MAX_FILES: Final = 20_000
"""The files and folders in one student's folder or archive."""

MAX_DEPTH: Final = 40
MAX_NESTED_ARCHIVES: Final = 3

_OTHER_ARCHIVES: Final = frozenset({".7z", ".bz2", ".gz", ".rar", ".tar", ".tgz", ".xz"})

COPY_SUFFIX: Final = r"(?:-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|-\d+| ?\(\d+\))"
"""What is added to a file name that is taken: a UUID or -1 by Canvas, and (1) by a browser."""

_CODE_NAME: Final = re.compile(
    rf"(?is)(?P<stem>.+)(?P<suffix>\.py|\.ipynb)(?:{COPY_SUFFIX}?\.(?:txt|json))?"
)
"""Editors and browsers add a second suffix, and course systems put a number before it."""


class Kind(Enum):
    """What an item is to the grader."""

    CODE = auto()
    DATA = auto()
    """No code, but the code may read it."""
    ARCHIVE = auto()
    """Its contents are items of their own."""
    LEFTOVER = auto()
    """Nobody's work. For a folder, that covers all that is in it."""
    REFUSED = auto()
    """It may be or hold a solution, but it cannot be read."""


@dataclass(frozen=True, slots=True, eq=False)
class Item:
    """One thing that a student has handed in.

    Args:
        path: where it is in the download.
        name: where the student's code expects it.
        reason: why it is a leftover or refused.
        file: where its bytes are.
        script: the code that replaces these bytes, if it comes from a notebook.
        appendix: code to add at its end.
        wrapper: the path of an archive that holds nothing else.
    """

    kind: Kind
    path: Path
    name: PurePosixPath
    reason: str = ""
    file: File | None = None
    outline: Outline = field(default_factory=Outline)
    script: Script | None = None
    appendix: str = ""
    wrapper: Path | None = None

    @property
    def module(self) -> str:
        """The name by which it is imported, or nothing if it cannot be."""
        return self.name.stem if self.name.suffix.lower() == ".py" else ""

    @property
    def is_plain_file(self) -> bool:
        """Whether it is on disk just as the grader gets it."""
        is_on_disk = self.file is not None and self.file.archive is None
        is_renamed = self.name.name != self.path.name
        is_rewritten = bool(self.script or self.appendix)
        return is_on_disk and not is_renamed and not is_rewritten

    def read(self) -> bytes:
        """Return what the grader gets as this file. Raises UnreadableError."""
        if self.script:
            return self._with_appendix(self.script.text)
        assert self.file is not None
        data = self.file.read(MAX_FILE_BYTES)
        return self._with_appendix(_text(data)) if self.appendix else data

    def _with_appendix(self, code: str) -> bytes:
        # The byte order mark overrides a comment in the code that names another encoding.
        return (code + self.appendix).encode("utf-8-sig")


def is_code(entry: Entry) -> bool:
    """Return whether an entry is a file that is named like Python code or a notebook."""
    return isinstance(entry, File) and bool(_CODE_NAME.fullmatch(entry.path.name))


def stem(entry: Entry) -> str:
    """Return the name of a folder, or of a file without its suffixes, such as .py.txt."""
    if isinstance(entry, Folder):
        return composed(entry.name)
    if match := _CODE_NAME.fullmatch(entry.path.name):
        return composed(match["stem"])
    return composed(entry.path.stem.removesuffix(".tar"))


def of_kind(kind: Kind, items: Iterable[Item]) -> list[Item]:
    """Return the items of one kind."""
    return [item for item in items if item.kind is kind]


def imports_of(items: Iterable[Item]) -> set[str]:
    """Return the names that some files import, other than their own."""
    names: set[str] = set()
    for item in items:
        names |= item.outline.imports - {item.module}
    return names


def opened_by(items: Iterable[Item]) -> set[str]:
    """Return the file names that occur in the code of some files."""
    names: set[str] = set()
    for item in items:
        names |= item.outline.file_names
    return names


def list_work(entry: Entry, name: PurePosixPath) -> list[Item]:
    """Return the items in a file, a folder or an archive, whose place is `name`."""
    try:
        items = _Walk().visit(entry, name)
    except _TooLargeError as error:
        return [Item(Kind.REFUSED, entry.path, name, f"the folder {error}")]
    loaded: list[Item] = []
    for item in items:
        if item.kind is Kind.CODE:
            loaded += load_code(item)
        else:
            loaded.append(item)
    return loaded


def load_code(item: Item) -> list[Item]:
    """Return a file of code with its outline, and the files that it writes if it is a notebook."""
    assert item.file is not None
    name = item.name
    if match := _CODE_NAME.fullmatch(name.name):
        name = name.with_name(match["stem"] + match["suffix"])  # mine.py.txt becomes mine.py
    try:
        if name.suffix.lower() == ".ipynb":
            return _load_notebook(replace(item, name=name), item.file.read(MAX_NOTEBOOK_BYTES))
        source = _text(item.file.read(MAX_FILE_BYTES))
    except UnreadableError as error:
        return [replace(item, kind=Kind.REFUSED, reason=str(error))]
    return [replace(item, name=name, outline=outline_of(source))]


def _load_notebook(notebook: Item, data: bytes) -> list[Item]:
    script, written_files = read_notebook(data)
    items = [replace(notebook, outline=outline_of(script.text), script=script)]
    for file_name, written in written_files.items():
        path = notebook.path / file_name
        name = notebook.name.with_name(file_name)
        outline = outline_of(written.text)
        items.append(Item(Kind.CODE, path, name, outline=outline, script=written))
    return items


def _text(data: bytes) -> str:
    try:
        return source_text(data)
    except CodeError as error:
        raise UnreadableError(str(error)) from None


class _TooLargeError(Exception):
    """A folder or an archive is beyond a limit; the text continues "the folder"."""


class _Walk:
    """Lists a folder within the limits. It reads no file except archives."""

    def __init__(self) -> None:
        self._entry_count = 0
        self._unpacked_bytes = 0
        self._depth = 0
        self._open_archives = 0

    def visit(self, entry: Entry, name: PurePosixPath) -> list[Item]:
        """Return the items at or below an entry. Raises _TooLargeError."""
        try:
            if isinstance(entry, Folder):
                return self._folder(entry, name)
            self._count_bytes(entry)
            if entry.is_archive:
                return self._archive(entry, name)
            if entry.path.suffix.lower() in _OTHER_ARCHIVES:
                raise UnreadableError("only zip archives can be opened")
        except UnreadableError as error:
            return [Item(Kind.REFUSED, entry.path, name, str(error))]
        kind = Kind.CODE if is_code(entry) else Kind.DATA
        return [Item(kind, entry.path, name, file=entry)]

    def _folder(self, folder: Folder, name: PurePosixPath) -> list[Item]:
        if self._depth >= MAX_DEPTH:
            raise UnreadableError(f"it is inside of {MAX_DEPTH} other folders")
        self._entry_count += len(folder.entries)
        if self._entry_count > MAX_FILES:
            raise _TooLargeError(f"has more than {MAX_FILES:,} files")
        items = []
        self._depth += 1
        try:
            for entry in folder.entries:
                place = name / entry.path.name
                is_folder_on_disk = isinstance(entry, Folder) and entry.archive is None
                if is_folder_on_disk and entry.path.is_symlink():
                    items.append(Item(Kind.LEFTOVER, entry.path, place, "it links to a folder"))
                elif reason := leftover_reason(entry):
                    items.append(Item(Kind.LEFTOVER, entry.path, place, reason))
                else:
                    items += self.visit(entry, place)
        finally:
            self._depth -= 1
        return items

    def _archive(self, file: File, name: PurePosixPath) -> list[Item]:
        """Return the contents of an archive, as if it were unpacked where it is."""
        if self._open_archives >= MAX_NESTED_ARCHIVES:
            raise UnreadableError(f"it is inside of {MAX_NESTED_ARCHIVES} other archives")
        is_outermost = self._open_archives == 0
        count_before = self._entry_count
        if is_outermost:
            self._unpacked_bytes = 0
        self._open_archives += 1
        try:
            if file.size > MAX_ARCHIVE_BYTES:
                raise _TooLargeError(f"has more than {MAX_ARCHIVE_BYTES // 10**6} MB")
            items = self._folder(file.contents, name.parent)
        except _TooLargeError as error:
            if not is_outermost:
                raise
            self._entry_count = count_before  # only this archive is refused
            raise UnreadableError(f"the archive {error}") from None
        finally:
            self._open_archives -= 1
        if len(items) == 1:
            items = [replace(items[0], wrapper=file.path)]
        return [Item(Kind.ARCHIVE, file.path, name), *items]

    def _count_bytes(self, file: File) -> None:
        if self._open_archives:
            self._unpacked_bytes += file.size
            if self._unpacked_bytes > MAX_ARCHIVE_BYTES:
                raise _TooLargeError(f"unpacks to more than {MAX_ARCHIVE_BYTES // 10**6} MB")
