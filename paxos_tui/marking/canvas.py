"""Reads the owners and the attempts in a download from Canvas.

Canvas names a file NAME_USERID_FILEID_FILENAME. A group's name may end in a number, and a file's
name may begin with one. So team_2_103_9002_mine.py has two readings: the file mine.py of the group
"team_2" with user 103, or the file 9002_mine.py of user 2. The other files mostly tell which is
right. If they do not, the student is marked as a guess, and the gradebook has to confirm it.
"""

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from paxos_tui.marking.files import Entry, composed, is_garbled
from paxos_tui.marking.student import Student
from paxos_tui.marking.upload import ATTEMPT_DIGITS, Upload

MAX_GROUP_DIGITS: Final = 3
"""A longer number is hardly ever that of a group."""

MAX_FIRST_GROUP: Final = 20
"""The highest number at which a series of groups may begin. Namesakes have higher ids."""

_FILE_ID_AND_NAME: Final = re.compile(r"(?s)(?:(?P<id>\d+)_|(?=(text|link)\.html$))(?P<name>.+)")
"""The end of a name. Text that was typed in, and a link, have no file id."""


def identify(uploads: Sequence[Upload], entries: Sequence[Entry]) -> list[Upload]:
    """Return the uploads with their owners and attempts, given the shorter reading of each name."""
    by_name: dict[str, list[Upload]] = defaultdict(list)
    for upload in uploads:
        by_name[upload.student.name].append(upload)
    owned = []
    for namesakes in by_name.values():
        owned += [_choose_reading(upload, namesakes) for upload in namesakes]
    return _number_attempts(_share_students(owned))


def may_be_group(student: Student) -> bool:
    """Return whether a student's id may well be the number of a group."""
    return student.is_guess and len(student.id) <= MAX_GROUP_DIGITS


def _group_reading(upload: Upload) -> Upload | None:
    """Return the upload with its user id read as the end of a group's name, if that is possible."""
    student = upload.student
    group_name = f"{student.name}_{student.id}"
    user_id = upload.attempt.lstrip("0")
    file = _FILE_ID_AND_NAME.fullmatch(upload.file_name)
    # A "LATE" before the user id shows where the name ends.
    is_on_time = composed(upload.entry.path.name).startswith(group_name)
    if not (file and user_id and is_on_time):
        return None
    group = Student(group_name, user_id, student.system, is_garbled(upload.entry, group_name))
    file_id = file["id"] or ""
    return Upload(upload.entry, group, file["name"], file_id.zfill(ATTEMPT_DIGITS))


def _choose_reading(upload: Upload, namesakes: Sequence[Upload]) -> Upload:
    """Choose between a user and a numbered group, by the uploads that begin with the same name."""
    group = _group_reading(upload)
    if group is None:
        return upload
    siblings = [other for other in namesakes if other.student == upload.student]
    siblings.remove(upload)
    # No two files have one id, so a number that repeats is the user's.
    is_repeated = any(other.attempt == upload.attempt for other in siblings)
    if is_repeated or _is_series_of_groups(namesakes):
        return replace(group, student=group.student._replace(other_reading=upload.student))
    guess = upload.student._replace(other_reading=group.student, is_guess=True)
    return replace(upload, student=guess)


def _is_series_of_groups(namesakes: Sequence[Upload]) -> bool:
    """Return whether some uploads are named like team_1 and team_2."""
    numbers = {int(upload.student.id) for upload in namesakes if _group_reading(upload)}
    return len(numbers) > 1 and min(numbers) <= MAX_FIRST_GROUP


def _share_students(uploads: Sequence[Upload]) -> list[Upload]:
    """Give all uploads with one name and id the same student, who is a guess if any is."""
    students: dict[tuple[str, str], Student] = {}
    for upload in sorted(uploads, key=lambda upload: not upload.student.is_guess):
        students.setdefault((upload.student.name, upload.student.id), upload.student)
    return [
        replace(upload, student=students[upload.student.name, upload.student.id])
        for upload in uploads
    ]


def _number_attempts(uploads: Sequence[Upload]) -> list[Upload]:
    """Replace the file ids by attempts. Only two files of one name are two attempts."""
    latest_ids = {}
    for upload in sorted(uploads, key=lambda upload: upload.attempt):
        latest_ids[upload.student, upload.file_name] = upload.attempt
    numbered = []
    for upload in uploads:
        is_latest = upload.attempt == latest_ids[upload.student, upload.file_name]
        numbered.append(replace(upload, attempt="1" if is_latest else "0"))
    return numbered
