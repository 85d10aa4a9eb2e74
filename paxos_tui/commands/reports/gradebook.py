"""What `paxos-tui grade --gradebook` has entered, and whom the teacher should look at."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from paxos_engine.trace.wording import counted
from paxos_tui.grade_report.layout import labelled
from paxos_tui.marking.files import has_stray_bytes
from paxos_tui.marking.rosters import Enrolled
from paxos_tui.marking.student import Student
from paxos_tui.marking.transfer import Difference, Notice, Transfer

MAX_CANDIDATES_SHOWN: Final = 8

NOT_UTF8: Final = (
    "The gradebook is not in UTF-8, and the copy keeps its encoding. Choose that encoding for the"
    ' import, or save the gradebook as "CSV UTF-8" and run this again.'
)
GARBLED_GRADEBOOK: Final = (
    "The gradebook is not in UTF-8, so some names may not match."
    ' Save it as "CSV UTF-8" and run this again.'
)
GARBLED_DOWNLOAD: Final = (
    "Some names in the download are not in UTF-8, so they do not match."
    " Save it with names in UTF-8, or give the folder that was zipped, and run this again."
)
UNKNOWN_LOCKS: Final = (
    "Moodle skips locked grades, and this worksheet's words for yes and no are not known here."
    " To see which are locked, download it in English."
)


@dataclass(frozen=True, slots=True)
class GradebookReport:
    """The marks that were written to the copy of a gradebook at `path`.

    `earlier_copy` has what was at `path` before, if that differed.
    """

    path: Path
    transfer: Transfer
    earlier_copy: Path | None = None

    def as_data(self) -> dict[str, Any]:
        """Return the report for `json.dumps`."""
        transfer = self.transfer
        gradebook = transfer.gradebook
        return {
            "file": str(self.path),
            "system": gradebook.system,
            "column": gradebook.title,
            "points": float(gradebook.points),
            "filled": len(transfer.scores),
            "only_in_download": list(map(_notice_data, transfer.only_in_download)),
            "only_in_gradebook": list(map(_student_data, transfer.only_in_gradebook)),
            "left_out": list(map(_notice_data, transfer.left_out)),
            "matched_by_name": list(map(_student_data, transfer.by_name)),
            "replaced": list(map(_difference_data, transfer.replaced)),
            "kept": list(map(_difference_data, transfer.kept)),
            "to_check": list(map(_notice_data, transfer.to_check + transfer.rule_breakers)),
            "skeletons": list(map(_notice_data, transfer.skeletons)),
            "warnings": self._warnings(),
        }

    def lines(self) -> Iterator[str]:
        """Yield what was written, and the lists of students. Names are escaped."""
        transfer = self.transfer
        gradebook = transfer.gradebook
        marks = counted(len(transfer.scores), "mark")
        yield from labelled(
            "",
            f"Wrote {self.path} for {gradebook.system}, with {marks}"
            f' in "{gradebook.title}", out of {gradebook.points.normalize():f} points.',
        )
        for title, entries in self._lists().items():
            yield from labelled("", f"{title}:")
            for entry in entries:
                yield from labelled("    ", entry)
        if transfer.by_name:
            count = counted(len(transfer.by_name), "student")
            yield from labelled("", f"Matched by name, without an id: {count}.")
        for warning in self._warnings():
            yield from labelled("", warning)

    def _lists(self) -> dict[str, list[str]]:
        """Return the entries of each list that is not empty, by its title."""
        transfer = self.transfer
        lists: dict[str, list[str]] = defaultdict(list)
        for notice in transfer.only_in_download:
            lists["Only in the download"].append(_with_candidates(notice))
        for student in transfer.only_in_gradebook:
            lists["Only in the gradebook"].append(_label(student))
        for notice in transfer.left_out:
            lists[f"No mark entered, since {notice.reason}"].append(_with_candidates(notice))
        for student, old, new in transfer.replaced:
            title = "An earlier mark was replaced"
            lists[title].append(f"{_label(student)}: was {old}, is now {new}")
        for student, old, new in transfer.kept:
            title = "An earlier mark was kept, which --replace-marks would replace"
            lists[title].append(f"{_label(student)}: {old}, not {new}")
        for notice in transfer.to_check:
            title = "Check before the import, since the mark may be too low"
            lists[title].append(f"{_label(notice.student)}: {notice.reason}")
        for notice in transfer.rule_breakers:
            title = "Check before the import, since the mark may be too high"
            lists[title].append(f"{_label(notice.student)}: {notice.reason}")
        for notice in transfer.skeletons:
            lists["The mark is for an untouched skeleton"].append(_label(notice.student))
        return lists

    def _warnings(self) -> list[str]:
        source = self.transfer.gradebook.table.source
        unmatched = self.transfer.unmatched
        warnings = []
        if unmatched and has_stray_bytes(source.text):
            warnings.append(GARBLED_GRADEBOOK)
        elif not source.is_utf8:
            warnings.append(NOT_UTF8)
        if any(student.is_garbled for student in unmatched):
            warnings.append(GARBLED_DOWNLOAD)
        if any(student.is_locked is None for student in self.transfer.gradebook.students):
            warnings.append(UNKNOWN_LOCKS)
        if self.earlier_copy:
            warnings.append(
                f"The earlier {self.path.name} differed, and is kept as {self.earlier_copy}."
                " If you typed marks into it, enter them again before the import."
            )
        return warnings


def _student_data(student: Student | Enrolled) -> dict[str, Any]:
    return {"student": student.name, "student_id": student.id or None}


def _notice_data(notice: Notice) -> dict[str, Any]:
    data = _student_data(notice.student)
    if notice.reason:
        data["reason"] = notice.reason
    if notice.candidates:
        data["candidates"] = list(map(_student_data, notice.candidates))
    return data


def _difference_data(difference: Difference) -> dict[str, Any]:
    return {**_student_data(difference.student), "old": difference.old, "new": difference.new}


def _label(student: Student | Enrolled) -> str:
    """Return a student's name, with something that tells them from a namesake."""
    detail = student.id
    if isinstance(student, Enrolled) and student.aliases:
        detail = detail or student.aliases[0]
    return f"{student.name} ({detail})" if detail and detail != student.name else student.name


def _with_candidates(notice: Notice) -> str:
    if not notice.candidates:
        return _label(notice.student)
    shown = [_label(candidate) for candidate in notice.candidates[:MAX_CANDIDATES_SHOWN]]
    if hidden := notice.candidates[MAX_CANDIDATES_SHOWN:]:
        shown.append(f"{len(hidden)} more")
    return f"{_label(notice.student)}, who may be: {'; '.join(shown)}"
