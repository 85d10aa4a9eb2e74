"""How course systems name the files of a download, and whose they are."""

import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, Final, NamedTuple

import yaml

from paxos_engine.grader.source import MAX_FILE_BYTES, decode
from paxos_tui.marking import canvas
from paxos_tui.marking.files import Entry, File, UnreadableError, composed, is_garbled
from paxos_tui.marking.student import Student
from paxos_tui.marking.upload import ATTEMPT_DIGITS, Upload

GRADESCOPE_METADATA: Final = "submission_metadata.yml"

MAX_METADATA_BYTES: Final = 100_000_000
"""Gradescope's metadata includes the test results of every attempt."""

_RECEIPT_LINE: Final = re.compile(r"[^:]+: (?P<name>.+) \((?P<user>.+)\)")
"""The first line of Blackboard's receipt, such as "Name: Ada Adams (aa1)", in any language."""


class _Submitter(NamedTuple):
    """A student in Gradescope's metadata. Their `id` is a student number or an email address."""

    name: str
    id: str
    email: str


def _blackboard_students(uploads: Sequence[Upload], entries: Sequence[Entry]) -> list[Upload]:
    """Read the names from the receipts. Without one, cut the assignment's title off the id."""
    # So far, an id is TITLE_USER. Both may have underscores, so only the shared part is the title.
    ids = [upload.student.id for upload in uploads]
    user_start = _common_prefix(ids).rfind("_") + 1
    students = {}
    for upload in uploads:
        user = upload.student.id[user_start:]
        students[upload.student] = Student(user, user, upload.student.system)
    for upload in uploads:
        if student := _student_in_receipt(upload):
            students[upload.student] = student
    return [replace(upload, student=students[upload.student]) for upload in uploads]


def _common_prefix(texts: Sequence[str]) -> str:
    prefix = min(texts, default="")
    while not all(text.startswith(prefix) for text in texts):
        prefix = prefix[:-1]
    return prefix


def _student_in_receipt(upload: Upload) -> Student | None:
    """Return the student that an upload names, if it is their receipt from Blackboard."""
    if upload.file_name or not isinstance(upload.entry, File):
        return None
    try:
        text = decode(upload.entry.read(MAX_FILE_BYTES))
    except UnreadableError:
        return None
    first_line, _, _ = text[:500].partition("\n")
    match = _RECEIPT_LINE.fullmatch(first_line.strip())
    if match and upload.student.id.endswith("_" + match["user"]):
        return Student(match["name"], match["user"], upload.student.system)
    return None


def _gradescope_students(uploads: Sequence[Upload], entries: Sequence[Entry]) -> list[Upload]:
    """Read the names from the metadata. Each member of a group gets the group's upload."""
    named_alike = (entry for entry in entries if entry.path.name == GRADESCOPE_METADATA)
    metadata = next(named_alike, None)
    if not isinstance(metadata, File):
        raise UnreadableError(f"{GRADESCOPE_METADATA} is missing")
    unclaimed = {upload.entry.path.name: upload for upload in uploads}
    # A student who has no folder still gets a row.
    without_files = Upload(metadata, uploads[0].student)
    named = []
    for folder, submitters in _gradescope_submitters(metadata).items():
        upload = unclaimed.pop(folder, without_files)
        for submitter in submitters:
            student = upload.student._replace(
                name=submitter.name or folder, id=submitter.id, email=submitter.email
            )
            tiebreak = "" if submitter.id else folder
            named.append(replace(upload, student=student, tiebreak=tiebreak))
    return [*named, *unclaimed.values()]


def _gradescope_submitters(file: File) -> dict[str, list[_Submitter]]:
    """Return the submitters by the name of their folder. Raises UnreadableError."""
    # The base loader builds only strings, so it keeps an id such as 007 and skips Ruby's tags.
    loader = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    submitters = {}
    try:
        text = decode(file.read(MAX_METADATA_BYTES))
        metadata: Any = yaml.load(text, loader)
        for folder, submission in metadata.items():
            if people := submission.get(":submitters"):
                submitters[folder] = [_submitter(person) for person in people]
    except UnreadableError, yaml.YAMLError, AttributeError, RecursionError:
        raise UnreadableError(f"{GRADESCOPE_METADATA} cannot be read") from None
    return submitters


def _submitter(person: Any) -> _Submitter:
    name = person.get(":name", "")
    email = person.get(":email", "").strip()
    return _Submitter(name.strip(), person.get(":sid", "").strip() or email, email)


class Layout(NamedTuple):
    """The names in one system's downloads.

    Args:
        pattern: matches "folder/entry". Its groups are `name`, `id`, `attempt` and `file`.
        identify: completes the uploads from the folder's entries. Raises UnreadableError.
    """

    system: str
    pattern: str
    identify: Callable[[Sequence[Upload], Sequence[Entry]], list[Upload]] | None = None


LAYOUTS: Final = (
    # Ada Adams_11_assignsubmission_file, or with _mine.py at its end
    Layout("Moodle", r".*/(?P<name>.+?)(_(?P<id>\d+))?_assignsubmission_[a-z]+(_(?P<file>.*))?"),
    # Paxos_aa1_attempt_2026-12-20-10-00-00_mine.py, and a receipt that ends in .txt
    Layout(
        "Blackboard",
        r".*/(?P<id>[^_]*_.+?)_attempt_(?P<attempt>\d{4}(-\d\d){5})(\.txt|_(?P<file>.+))",
        _blackboard_students,
    ),
    # adamsada_101_9001_mine.py, adamsada_LATE_101_text.html or anon_x7Kq2_9001_mine.py
    Layout(
        "Canvas",
        r".*/((?!(?i:late|anon)_)(?P<name>\S*?)_)?((?i:late)_)?(?P<id>\d+|anon_[^\W_]+)"
        r"_((?P<attempt>\d+)_|(?=(text|link)\.html$))(?P<file>.+)",
        canvas.identify,
    ),
    # submission_7001
    Layout("Gradescope", r".*/(?P<name>submission_(?P<attempt>\d+))", _gradescope_students),
    # paxos-submissions/paxos-ada
    Layout("GitHub Classroom", r"(?P<title>.+)-submissions/(?P=title)-(?P<id>.+)"),
)


class Recognised(NamedTuple):
    """A layout, and the entries of a folder that are named by it."""

    layout: Layout
    uploads: list[Upload]


def best_layout(
    folder_name: str, entries: Sequence[Entry], layouts: Sequence[Layout]
) -> Recognised | None:
    """Return the layout that fits the most entries, with their uploads."""
    fitting = []
    for layout in layouts:
        uploads = _uploads(layout, folder_name, entries)
        if uploads and _has_own_ids(uploads):
            fitting.append(Recognised(layout, uploads))
    return max(fitting, key=lambda recognised: len(recognised.uploads), default=None)


def _uploads(layout: Layout, folder_name: str, entries: Sequence[Entry]) -> list[Upload]:
    uploads = []
    for entry in entries:
        path = composed(f"{folder_name}/{entry.path.name}")
        match = re.fullmatch(layout.pattern, path, re.DOTALL)
        if match is None:
            continue
        parts = defaultdict(str, match.groupdict(""))
        name = parts["name"] or parts["id"]
        student = Student(name, parts["id"], layout.system, is_garbled(entry, name))
        attempt = parts["attempt"].zfill(ATTEMPT_DIGITS)
        uploads.append(Upload(entry, student, parts["file"], attempt))
    return uploads


def _has_own_ids(uploads: Sequence[Upload]) -> bool:
    """Return False if most students share an id. It may be the year in ada_2026_12_paxos.py."""
    students = {upload.student for upload in uploads if upload.student.id}
    ids = {student.id for student in students}
    return not students or 2 * len(ids) > len(students)
