"""Finds the students and the assignments in the three kinds of gradebook."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Final, NamedTuple

from paxos_tui.marking.files import has_stray_bytes
from paxos_tui.marking.locks import read_locks
from paxos_tui.marking.names import typed_name

type _Rows = Sequence[Sequence[str]]

_NUMBER: Final = re.compile(r"\d{1,9}([.,](\d{1,2}|\d{4,5}))?")
"""Not three decimals, since 1,000 may be a thousand."""

_PARTICIPANT: Final = re.compile(r"(?P<label>\D+)(?P<id>\d+)")
_CANVAS_ASSIGNMENT: Final = re.compile(r"(?s).*\(\d+\)")
_MOODLE_ITEM: Final = re.compile(r"(?s)(?!.* total \().*\(real\)|(?!feedback)[^:]+: .*[^)]")

_CANVAS_ALIASES: Final = ("sis user id", "sis login id", "integration id")
_MOODLE_ALIASES: Final = ("id number", "username", "email address")

_TIME_OR_NUMBER: Final = re.compile(r"-|(?s:.*\d.*)")
"""A worksheet has a dash where there is no time."""


@dataclass(frozen=True, slots=True, eq=False)
class Enrolled:
    """A student in a gradebook.

    Args:
        row: the index of their row.
        name: as the gradebook writes it.
        id: the id that the same system puts into the names of a download, if the gradebook has it.
        aliases: other ids, such as a login or an email address.
        groups: the cells that may name their group, by column.
        pseudonym: what Moodle calls them when marking is anonymous, such as "Participant".
        is_locked: whether their grade cannot be changed; None if the worksheet's word is unknown.
    """

    row: int
    name: str
    given_name: str
    family_name: str
    id: str = ""
    aliases: Sequence[str] = ()
    groups: Mapping[int, str] = field(default_factory=dict)
    pseudonym: str = ""
    is_locked: bool | None = False

    @property
    def is_garbled(self) -> bool:
        """Whether their name is not Unicode, so that it cannot be compared."""
        return has_stray_bytes(self.name)


class Roster(NamedTuple):
    """The students of a gradebook, and the columns that take marks, with their points as text.

    Args:
        is_capped: whether the importer skips a mark above these points.
        has_scale: whether it takes only the items of a scale, such as "Pass".
    """

    system: str
    students: list[Enrolled]
    points: dict[int, str]
    is_capped: bool = False
    has_scale: bool = False


class _WorksheetColumns(NamedTuple):
    """The columns of a grading worksheet. It has no `name` if marking is anonymous.

    Args:
        maximum: "Maximum grade". In another language, it may be "Scale".
        locks: those of which one is "Grade can be changed".
    """

    identifier: int
    name: int | None
    grade: int
    maximum: int | None
    aliases: Sequence[int]
    groups: Sequence[int]
    locks: Sequence[int]


def read_roster(rows: _Rows) -> Roster | None:
    """Return what some rows say, or None if the first is not the header of a gradebook."""
    header = [typed_name(title) for title in rows[0]]
    return _canvas(header, rows) or _worksheet(header, rows) or _moodle_export(header, rows)


def parse_number(text: str) -> Decimal | None:
    """Return a number with a decimal point or comma, or None if it is no clear number."""
    return Decimal(text.replace(",", ".")) if _NUMBER.fullmatch(text) else None


def _canvas(header: Sequence[str], rows: _Rows) -> Roster | None:
    name_columns = _columns(header, "student", "lastname", "firstname")
    if "id" not in header or not name_columns:
        return None
    alias_columns = _columns(header, *_CANVAS_ALIASES)
    students = []
    points_row: Sequence[str] = [""] * len(header)
    for index, row in enumerate(rows[1:], 1):
        name = ", ".join(_filled_cells(row, name_columns))
        user_id = row[header.index("id")]
        if typed_name(name) == "points possible":
            points_row = row
        elif name or user_id:  # not the row that says "Manual Posting"
            family_name, _, given_name = name.partition(", ")
            aliases = _filled_cells(row, alias_columns)
            students.append(Enrolled(index, name, given_name, family_name, user_id, aliases))
    points = {}
    for column, title in enumerate(header):
        if _CANVAS_ASSIGNMENT.fullmatch(title) and "read only" not in points_row[column]:
            points[column] = points_row[column]
    return Roster("Canvas", students, points)


def _moodle_export(header: Sequence[str], rows: _Rows) -> Roster | None:
    if "first name" not in header:
        return None
    family_columns = _columns(header, "last name", "surname")
    alias_columns = _columns(header, *_MOODLE_ALIASES)
    students = []
    for index, row in enumerate(rows[1:], 1):
        given_name = row[header.index("first name")]
        family_name = " ".join(_filled_cells(row, family_columns))
        name = f"{given_name} {family_name}".strip()
        aliases = _filled_cells(row, alias_columns)
        students.append(Enrolled(index, name, given_name, family_name, aliases=aliases))
    columns = [column for column, title in enumerate(header) if _MOODLE_ITEM.fullmatch(title)]
    return Roster("Moodle", students, dict.fromkeys(columns, ""))


def _worksheet(header: Sequence[str], rows: _Rows) -> Roster | None:
    """Read a Moodle grading worksheet, whose headings are in the teacher's language."""
    columns = _columns_by_heading(header) or _columns_by_shape(rows)
    if columns is None:
        return None
    locks = read_locks([[row[column] for column in columns.locks] for row in rows[1:]])
    students = []
    for index, (row, is_locked) in enumerate(zip(rows[1:], locks, strict=True), 1):
        if participant := _PARTICIPANT.fullmatch(row[columns.identifier]):
            name = row[columns.identifier if columns.name is None else columns.name]
            given_name, family_name = _split_full_name(name)
            student = Enrolled(
                index,
                name,
                given_name,
                family_name,
                participant["id"],
                aliases=_filled_cells(row, columns.aliases),
                groups={column: row[column] for column in columns.groups if row[column]},
                pseudonym=participant["label"].strip(),
                is_locked=is_locked,
            )
            students.append(student)
    points = rows[1][columns.maximum] if students and columns.maximum is not None else ""
    after_maximum = _columns(header, "marking workflow state", "grade can be changed")
    if columns.maximum is None and columns.grade + 1 in after_maximum:
        points = "0"  # Moodle leaves the column out if the assignment has no grade
    has_scale = "scale" in header or _is_scale(points)
    return Roster("Moodle", students, {columns.grade: points}, is_capped=True, has_scale=has_scale)


def _is_scale(cell: str) -> bool:
    return len(cell.splitlines()) > 1  # it has a line for each item


def _split_full_name(name: str) -> tuple[str, str]:
    """Return the given and the family name of "Ada Adams" or "Adams, Ada"."""
    if "," in name:
        family_name, _, given_name = name.partition(",")
    else:
        given_name, _, family_name = name.rpartition(" ")
    return given_name.strip(), family_name


def _columns_by_heading(header: Sequence[str]) -> _WorksheetColumns | None:
    if "identifier" not in header or "grade" not in header:
        return None
    return _WorksheetColumns(
        identifier=header.index("identifier"),
        name=header.index("full name") if "full name" in header else None,
        grade=header.index("grade"),
        maximum=header.index("maximum grade") if "maximum grade" in header else None,
        aliases=_columns(header, *_MOODLE_ALIASES),
        groups=_columns(header, "group"),
        locks=_columns(header, "grade can be changed"),
    )


def _columns_by_shape(rows: _Rows) -> _WorksheetColumns | None:
    """Find the columns of a worksheet in any language, by their order and their cells."""
    header, *body = rows
    if not body or _PARTICIPANT.fullmatch(header[0]):
        return None
    if not all(_PARTICIPANT.fullmatch(row[0]) for row in body):
        return None
    if (maximum := _maximum_column(body, len(header))) is None:
        return None
    grade = maximum - 1
    details = range(2, grade)  # between the name and the grade
    aliases = [column for column in details if _has_ids(body, column)]
    locks = [maximum + 1, maximum + 2]  # the state of a marking workflow may come first
    return _WorksheetColumns(0, 1, grade, maximum, aliases, groups=details, locks=locks)


def _maximum_column(body: _Rows, width: int) -> int | None:
    """Find "Maximum grade" or "Scale": it is equal for everybody, and 2 or more columns follow it.

    The first of those has words. That tells it from a mark or an online text that all share.
    """
    for column in range(width - 3, 2, -1):
        value, *others = {row[column] for row in body}
        if others or any(_TIME_OR_NUMBER.fullmatch(row[column + 1]) for row in body):
            continue
        # A group or a department may be a number too, but it follows words, and not the marks.
        follows_words = all(any(map(str.isalpha, row[column - 1])) for row in body)
        if (parse_number(value) and not follows_words) or _is_scale(value):
            return column
    return None


def _has_ids(body: _Rows, column: int) -> bool:
    """Return whether a column has only single words, and none twice."""
    cells = [row[column] for row in body if row[column]]
    return len(set(cells)) == len(cells) and not any(" " in cell for cell in cells)


def _columns(header: Sequence[str], *titles: str) -> list[int]:
    return [header.index(title) for title in titles if title in header]


def _filled_cells(row: Sequence[str], columns: Sequence[int]) -> list[str]:
    return [row[column] for column in columns if row[column]]
