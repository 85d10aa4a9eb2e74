"""Files and folders that read the same on disk and in a zip archive.

An archive is only ever read: nothing here writes a file.
"""

import contextlib
import io
import os
import re
import stat
import unicodedata
import zipfile
import zlib
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.system.system_files import is_system_file

try:
    from lzma import LZMAError
except ImportError:  # Python can be built without it
    LZMAError = zipfile.BadZipFile  # type: ignore[assignment, misc]

MAX_ARCHIVE_BYTES: Final = 100_000_000
"""How much a student's archive may unpack to, with the archives inside it."""

TOOL_FOLDERS: Final = frozenset({"__pycache__", "node_modules", "site-packages"})

_ENVIRONMENT: Final = frozenset(
    {"pyvenv.cfg", "cachedir.tag", "bin", "etc", "include", "lib", "lib64", "scripts", "share"}
)
"""What a virtual environment holds. One with anything else is also somebody's project."""

# Two of the flags of a member of an archive.
_ENCRYPTED: Final = 0x1
_UTF8_NAME: Final = 0x800

_ZIP_ERRORS: Final = (
    zipfile.BadZipFile,
    zlib.error,
    LZMAError,
    EOFError,
    ValueError,
    RuntimeError,  # an unknown compression, or one that this Python lacks
    OverflowError,
)

type Entry = "File | Folder"


class _Member(NamedTuple):
    """A member of an archive, with the parts of its name below some folder."""

    parts: Sequence[str]
    info: zipfile.ZipInfo


class UnreadableError(Exception):
    """A file or folder cannot be read; the text says why."""


@dataclass(frozen=True, eq=False)
class File:
    """A file on disk, or a `member` of an `archive`. Then its path continues the archive's."""

    path: Path
    archive: File | None = None
    member: zipfile.ZipInfo | None = None

    @property
    def size(self) -> int:
        """Its unpacked bytes, or 0 if that is unknown."""
        if self.member:
            return self.member.file_size
        return os.path.getsize(self.path) if os.path.isfile(self.path) else 0

    @property
    def is_archive(self) -> bool:
        """Whether it is named like a zip archive."""
        return self.path.suffix.lower() == ".zip"

    def read(self, max_bytes: int) -> bytes:
        """Return its bytes. Raises UnreadableError, also if there are more than `max_bytes`."""
        if self.size > max_bytes:
            raise UnreadableError(f"it has more than {max_bytes:,} bytes")
        with _explained():
            if self.archive is None or self.member is None:
                _require_regular(self.path)
                return self.path.read_bytes()
            unix_mode = self.member.external_attr >> 16
            if stat.S_ISLNK(unix_mode):
                raise UnreadableError("it is only a link to another file")
            if self.member.flag_bits & _ENCRYPTED:
                raise UnreadableError("the archive needs a password")
            with _open_archive(self.archive).open(self.member) as stream:
                return stream.read(max_bytes)

    @cached_property
    def contents(self) -> Folder:
        """The archive as a folder. Raises UnreadableError."""
        with _explained():
            infos = _open_archive(self).infolist()
        has_backslashes = any(_separates_with_backslashes(info) for info in infos)
        members = []
        for info in infos:
            parts = _name_parts(info, has_backslashes=has_backslashes)
            members.append(_Member(parts, info))
        return Folder(self.path, self, members)


@dataclass(frozen=True, eq=False)
class Folder:
    """A folder on disk, or the `members` of an `archive` that are below one of its folders."""

    path: Path
    archive: File | None = None
    members: Sequence[_Member] = ()

    @property
    def is_archive(self) -> bool:
        """Whether it is a whole archive."""
        return self.archive is not None and self.archive.path == self.path

    @property
    def name(self) -> str:
        """Its name, also if its path is "."; for an archive, the name that it unpacks to."""
        path = Path(os.path.abspath(self.path))
        return path.stem if self.is_archive else path.name

    @cached_property
    def entries(self) -> list[Entry]:
        """What it holds, in order. Raises UnreadableError."""
        with _explained():
            found = self._unpacked() if self.archive else map(on_disk, self.path.iterdir())
            return sorted(found, key=lambda entry: sort_key(entry.path.name))

    def _unpacked(self) -> Iterator[Entry]:
        folders: dict[str, list[_Member]] = defaultdict(list)
        for parts, info in self.members:
            if not parts:
                continue  # the member that stands for this folder itself
            name, *below = parts
            if below or info.filename.endswith(("/", "\\")):
                folders[name].append(_Member(below, info))
            else:
                yield File(self.path / name, self.archive, info)
        for name, members in folders.items():
            yield Folder(self.path / name, self.archive, members)


def on_disk(path: Path) -> Entry:
    """Return the entry at a path, which need not exist."""
    return Folder(path) if os.path.isdir(path) else File(path)


def leftover_reason(entry: Entry) -> str:
    """Return why an entry is nobody's work, or nothing if it may be."""
    name = entry.path.name
    if name in TOOL_FOLDERS or is_system_file(name):
        return "a tool has left it there"
    if re.match(r"\.\S", name):  # ". Sukarno" is a student who has only one name
        return "it is hidden"
    if isinstance(entry, Folder) and _is_virtual_environment(entry):
        return "it is a virtual environment"
    return ""


def _is_virtual_environment(folder: Folder) -> bool:
    try:
        names = {entry.path.name.lower() for entry in folder.entries}
    except UnreadableError:
        return False
    other_names = [name for name in names - _ENVIRONMENT if not is_system_file(name)]
    return "pyvenv.cfg" in names and all(name.startswith(".") for name in other_names)


def visible_entries(folder: Folder) -> list[Entry]:
    """Return a folder's entries without leftovers, or none if it cannot be read."""
    with contextlib.suppress(UnreadableError):
        return [entry for entry in folder.entries if not leftover_reason(entry)]
    return []


def is_container(entry: Entry) -> bool:
    """Return whether an entry is a folder or an archive."""
    return isinstance(entry, Folder) or entry.is_archive


def as_folder(container: Entry) -> Folder:
    """Return a folder itself, or the contents of an archive. Raises UnreadableError."""
    return container if isinstance(container, Folder) else container.contents


def composed(name: str) -> str:
    """Return a name with its accents joined to their letters. macOS stores them apart."""
    return unicodedata.normalize("NFC", name)


def has_stray_bytes(text: str) -> bool:
    """Return whether a text has bytes that are not UTF-8, which Python keeps as surrogates."""
    return bool(re.search("[\udc80-\udcff]", text))


def is_garbled(entry: Entry, text: str) -> bool:
    """Return whether a part of an entry's name is not Unicode, so that its letters are unknown."""
    if text.isascii() or entry.archive is None:
        return has_stray_bytes(text)
    if isinstance(entry, File):
        member = entry.member
    else:
        member = entry.members[0].info if entry.members else None
    return member is not None and _unicode_name(member) is None


def folded(text: str) -> str:
    """Return text without capitals and accents."""
    letters = unicodedata.normalize("NFKD", text).casefold()
    return "".join(letter for letter in letters if not unicodedata.combining(letter))


def sort_key(name: str) -> tuple[str, str]:
    """Sort as people do: without regard to case or accents, and 2 before 10."""
    padded = re.sub(r"\d+", lambda digits: digits.group().zfill(20), folded(name))
    return padded, name


@lru_cache(maxsize=5)  # a class may have more archives than a process may have open files
def _open_archive(file: File) -> zipfile.ZipFile:
    if file.archive:
        return zipfile.ZipFile(io.BytesIO(file.read(MAX_ARCHIVE_BYTES)))
    _require_regular(file.path)
    return zipfile.ZipFile(file.path)


def _require_regular(path: Path) -> None:
    if not stat.S_ISREG(path.stat().st_mode):  # a named pipe would block
        raise UnreadableError("this is not a regular file")


def _unicode_name(info: zipfile.ZipInfo) -> str | None:
    """Return a member's name, or None if it is in a code page, which zipfile takes to be cp437."""
    if info.flag_bits & _UTF8_NAME or info.filename != info.orig_filename:
        return info.filename
    try:
        return info.filename.encode("cp437").decode("utf-8")  # macOS does not set the flag
    except UnicodeError:
        return None


def _separates_with_backslashes(info: zipfile.ZipInfo) -> bool:
    """Return whether a name has a backslash that cannot be the second byte of an Asian letter."""
    if _unicode_name(info) is not None:
        return "\\" in info.filename
    return bool(re.search(r"(?<![^ -~])[ -~]\\", info.filename))


def _name_parts(info: zipfile.ZipInfo, *, has_backslashes: bool) -> list[str]:
    """Return the parts of a member's name, without those that would lead out of its folder."""
    name = _unicode_name(info) or info.filename
    if has_backslashes:
        name = name.replace("\\", "/")
    parts = [part for part in name.split("/") if part not in ("", ".", "..")]
    if not parts and info.file_size:
        return ["unnamed"]
    return parts


@contextlib.contextmanager
def _explained() -> Iterator[None]:
    """Turn the errors of files and archives into UnreadableError."""
    try:
        yield
    except OSError as error:
        raise UnreadableError(f"cannot read it: {error.strerror or error}") from None
    except _ZIP_ERRORS as error:
        detail = str(error) or "it ends early"
        raise UnreadableError(f"the archive cannot be unpacked ({detail})") from None
