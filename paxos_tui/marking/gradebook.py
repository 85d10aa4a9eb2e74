"""Reads a gradebook that Canvas or Moodle has exported, and writes it for their importers.

Only the cells with marks change. The importers want UTF-8, the header in the first row, and commas
or semicolons, so a file that a spreadsheet has saved in another way is changed back.
"""

from __future__ import annotations

import codecs
import csv
import io
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from paxos_engine.grader.levels import Level
from paxos_engine.grader.source import decode
from paxos_engine.trace.wording import listed
from paxos_tui.marking.files import File, UnreadableError

MAX_GRADEBOOK_BYTES: Final = 50_000_000
MAX_TITLE_ROWS: Final = 10

_Rows: TypeAlias = list[list[str]]

_NUMBER: Final = re.compile(r"\d{1,9}([.,](\d{1,2}|\d{4,5}))?")
"""Not three decimals, since 1,000 may be a thousand."""

_PARTICIPANT: Final = re.compile(r"\D+(\d+)")
_CANVAS_ASSIGNMENT: Final = re.compile(r"(?s).*\(\d+\)")
_MOODLE_ITEM: Final = re.compile(r"(?s)(?!.* total \().*\(real\)|(?!feedback)[^:]+: .*[^)]")


class GradebookError(ValueError):
    """A gradebook cannot be used; the text says why, in one line."""


class Enrolled(NamedTuple):
    """A student in a gradebook.

    Args:
        row: the index of their row.
        id: the id that the same system puts into the names of a download, if the gradebook has it.
        aliases: other ids, such as a login or an email address.
        groups: the cells that may name their group.
    """

    row: int
    name: str
    id: str = ""
    aliases: Sequence[str] = ()
    groups: Sequence[str] = ()


class _Contents(NamedTuple):
    """The students of a gradebook, and the columns that take marks, with their points as text."""

    system: str
    students: list[Enrolled]
    points: dict[int, str]


@dataclass(frozen=True, slots=True)
class Gradebook:
    """A gradebook, with the column to fill in and the points for the highest level."""

    system: str
    students: Sequence[Enrolled]
    rows: _Rows
    column: int
    points: Decimal
    decimal_mark: str
    delimiter: str
    encoding: str

    @property
    def title(self) -> str:
        """The heading of the column."""
        return self.rows[0][self.column].strip()

    def cell(self, student: Enrolled) -> str:
        """Return what the gradebook has for a student so far."""
        return self.rows[student.row][self.column].strip()

    def score(self, level: int) -> str:
        """Return the points for a level, written as the gradebook writes numbers."""
        points = (self.points * level / Level.PROGRESS).quantize(Decimal("0.01"), ROUND_HALF_UP)
        return str(points).replace(".", self.decimal_mark)

    def filled(self, scores: Mapping[int, str]) -> bytes:
        """Return the file with new cells in some rows."""
        rows = [list(row) for row in self.rows]
        for row, score in scores.items():
            rows[row][self.column] = score
        text = io.StringIO()
        csv.writer(text, delimiter=self.delimiter).writerows(rows)
        return text.getvalue().encode(self.encoding, "replace")


def read_gradebook(path: Path, column: str = "", points: Decimal | None = None) -> Gradebook:
    """Read a gradebook. Raises GradebookError.

    Args:
        path: the CSV file.
        column: a part of the column's heading, if the gradebook has several assignments.
        points: the points for the highest level, in place of the gradebook's own.
    """
    try:
        data = File(path).read(MAX_GRADEBOOK_BYTES)
    except UnreadableError as error:
        raise GradebookError(str(error)) from None
    rows, delimiter, contents = _parse(decode(data))
    if not contents.students:
        raise GradebookError("it lists no students")
    index = _choose_column({each: rows[0][each].strip() for each in contents.points}, column)
    written = contents.points[index]
    if not (points := points or parse_number(written)):
        found = f"has {written} points" if written else "does not say how many points it has"
        raise GradebookError(f"{rows[0][index].strip()} {found}: give them with --points")
    return Gradebook(
        contents.system,
        contents.students,
        rows,
        index,
        points,
        decimal_mark="," if re.search(r",\d\d?$", written) else ".",
        delimiter=";" if delimiter == ";" else ",",
        encoding="utf-8-sig" if data.startswith(codecs.BOM_UTF8) else "utf-8",
    )


def parse_number(text: str) -> Decimal | None:
    """Return a number with a decimal point or comma, or None if it is no clear number."""
    return Decimal(text.replace(",", ".")) if _NUMBER.fullmatch(text) else None


def _parse(text: str) -> tuple[_Rows, str, _Contents]:
    """Return the rows from the header on, their delimiter, and what they say."""
    csv.field_size_limit(MAX_GRADEBOOK_BYTES)  # a cell may hold a student's online text
    for delimiter in ",;\t":
        rows, damage = _split(text, delimiter)
        for start in range(min(len(rows), MAX_TITLE_ROWS)):
            width = len(rows[start])
            table = [row + [""] * (width - len(row)) for row in rows[start:]]
            cells = [[cell.strip() for cell in row] for row in table]
            header = [cell.casefold() for cell in cells[0]]
            for read in _FORMATS:
                if contents := read(header, cells):
                    if damage:
                        raise GradebookError(damage)
                    return table, delimiter, contents
    raise GradebookError(
        "this is no CSV export of a Canvas or Moodle gradebook, and no Moodle grading worksheet"
    )


def _split(text: str, delimiter: str) -> tuple[_Rows, str]:
    """Return the rows that are not empty, up to the first error, and that error."""
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=delimiter, strict=True)
    rows: _Rows = []
    try:
        rows.extend(row for row in reader if any(map(str.strip, row)))
    except csv.Error as error:
        return rows, f"its quotation marks are wrong by line {reader.line_num} ({error})"
    return rows, ""


def _choose_column(titles: Mapping[int, str], wanted: str) -> int:
    if not titles:
        raise GradebookError("it has no column for an assignment")
    part = wanted.strip().casefold()
    found = [index for index, title in titles.items() if part in title.casefold()]
    # "Paxos" means "Paxos (12)" and not "Paxos 2 (13)".
    exact = re.compile(rf"(?s)([^:]+: )?{re.escape(part)}( \([^()]*\))?")
    found = [index for index in found if exact.fullmatch(titles[index].casefold())] or found
    if len(found) == 1:
        return found[0]
    choices = listed(f'"{titles[index]}"' for index in found or titles)
    if not found:
        raise GradebookError(f'no assignment is called "{wanted}"; it has {choices}')
    raise GradebookError(f"choose an assignment with --column; it has {choices}")


def _named(header: Sequence[str], row: Sequence[str], *titles: str) -> list[str]:
    """Return a row's cells under some headings, unless they are missing or empty."""
    cells = (row[header.index(title)] for title in titles if title in header)
    return [cell for cell in cells if cell]


def _canvas(header: Sequence[str], rows: _Rows) -> _Contents | None:
    if "id" not in header or not {"student", "lastname"} & set(header):
        return None
    students, points = [], [""] * len(header)
    for index, row in enumerate(rows[1:], 1):
        name = ", ".join(_named(header, row, "student", "lastname", "firstname"))
        if name.casefold() == "points possible":
            points = row
        elif name or _named(header, row, "id"):  # not the row that says "Manual Posting"
            aliases = _named(header, row, "sis user id", "sis login id", "integration id")
            students.append(Enrolled(index, name, row[header.index("id")], aliases))
    columns = [index for index, title in enumerate(header) if _CANVAS_ASSIGNMENT.fullmatch(title)]
    columns = [index for index in columns if "read only" not in points[index]]
    return _Contents("Canvas", students, {index: points[index] for index in columns})


def _moodle_gradebook(header: Sequence[str], rows: _Rows) -> _Contents | None:
    if "first name" not in header:
        return None
    students = [
        Enrolled(
            index,
            " ".join(_named(header, row, "first name", "last name", "surname")),
            aliases=_named(header, row, "id number", "username", "email address"),
        )
        for index, row in enumerate(rows[1:], 1)
    ]
    columns = [index for index, title in enumerate(header) if _MOODLE_ITEM.fullmatch(title)]
    return _Contents("Moodle", students, dict.fromkeys(columns, ""))


def _moodle_worksheet(header: Sequence[str], rows: _Rows) -> _Contents | None:
    """Read an assignment's grading worksheet, whose headings are in the teacher's language."""
    if {"identifier", "grade"} <= set(header):
        identifier, grade = header.index("identifier"), header.index("grade")
        names = [header.index("full name")] if "full name" in header else []
        points = "".join(_named(header, rows[1], "maximum grade")) if rows[1:] else ""
    elif maximum := _maximum_column(rows):
        identifier, grade, names, points = 0, maximum - 1, [1], rows[1][maximum]
    else:
        return None
    students = []
    for index, row in enumerate(rows[1:], 1):
        if match := _PARTICIPANT.fullmatch(row[identifier]):
            name = row[names[0]] if names else match[0]
            details = [
                cell for each, cell in enumerate(row[:grade]) if each not in (identifier, *names)
            ]
            students.append(Enrolled(index, name, match[1], details, details))
    return _Contents("Moodle", students, {grade: points})


def _maximum_column(rows: _Rows) -> int | None:
    """Find "Maximum Grade" by its shape: one number for all participants, and 3 more columns."""
    header, *body = rows
    if not body or _PARTICIPANT.fullmatch(header[0]):
        return None
    if not all(_PARTICIPANT.fullmatch(row[0]) for row in body):
        return None
    for index in range(len(header) - 4, 2, -1):
        if parse_number(body[0][index]) and all(row[index] == body[0][index] for row in body):
            return index
    return None


_FORMATS: Final[Sequence[Callable[[Sequence[str], _Rows], _Contents | None]]] = (
    _canvas,
    _moodle_worksheet,
    _moodle_gradebook,
)
