"""What `paxos-tui grade --gradebook` has entered, and whom the teacher should look at."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from paxos_engine.trace.wording import counted
from paxos_tui.commands.reports.grade import wrapped
from paxos_tui.marking.gradebook import Gradebook
from paxos_tui.marking.layouts import Student
from paxos_tui.marking.transfer import Transfer


@dataclass(frozen=True, slots=True)
class GradebookReport:
    """The marks that were written to the copy of a gradebook at `path`."""

    path: Path
    gradebook: Gradebook
    transfer: Transfer

    def as_data(self) -> dict[str, Any]:
        """Return the report for `json.dumps`."""
        transfer = self.transfer
        return {
            "file": str(self.path),
            "system": self.gradebook.system,
            "column": self.gradebook.title,
            "points": float(self.gradebook.points),
            "filled": len(transfer.scores),
            "only_in_download": list(map(_data, transfer.only_in_download)),
            "only_in_gradebook": list(map(_data, transfer.only_in_gradebook)),
            "left_out": [{**_data(each), "reason": reason} for each, reason in transfer.left_out],
            "matched_by_name": list(map(_data, transfer.by_name)),
            "replaced": list(map(_data, transfer.replaced)),
        }

    def lines(self) -> Iterator[str]:
        """Yield what was written, and the lists of students. Names are escaped."""
        gradebook, transfer = self.gradebook, self.transfer
        marks, points = counted(len(transfer.scores), "mark"), gradebook.points.normalize()
        yield from wrapped(
            "",
            f"Wrote {self.path} for {gradebook.system}, with {marks}"
            f' in "{gradebook.title}", out of {points:f} points.',
        )
        lists: dict[str, list[Student]] = defaultdict(list)
        lists["Only in the download"] = transfer.only_in_download
        lists["Only in the gradebook"] = transfer.only_in_gradebook
        for student, reason in transfer.left_out:
            lists[f"No mark entered, since {reason}"].append(student)
        lists["An earlier mark was replaced"] = transfer.replaced
        for title, students in lists.items():
            yield from _list_lines(title, students)
        if transfer.by_name:
            count = counted(len(transfer.by_name), "student")
            yield from wrapped("", f"Matched by name, without an id: {count}.")


def _data(student: Student) -> dict[str, str | None]:
    return {"student": student.name, "student_id": student.id or None}


def _list_lines(title: str, students: Sequence[Student]) -> Iterator[str]:
    if students:
        yield from wrapped("", f"{title}:")
    for name, number, _ in students:
        yield from wrapped("    ", f"{name} ({number})" if number and number != name else name)
