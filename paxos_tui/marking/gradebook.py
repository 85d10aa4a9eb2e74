"""Reads a gradebook that Canvas or Moodle has exported, and writes it for their importers.

Only the cells with marks change. The importers want the header in the first row, and commas or
semicolons, so a title and empty rows are dropped, and tabs are replaced.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path
from typing import Final

from paxos_engine.grader.levels import Level
from paxos_engine.trace.wording import listed
from paxos_tui.marking.csv_table import Decoded, Table, decode, split_rows
from paxos_tui.marking.files import File, UnreadableError, has_stray_bytes
from paxos_tui.marking.rosters import Enrolled, Roster, parse_number, read_roster

MAX_GRADEBOOK_BYTES: Final = 50_000_000
MAX_TITLE_ROWS: Final = 10


class GradebookError(ValueError):
    """A gradebook cannot be used; the text says why, in one line."""


@dataclass(frozen=True, slots=True)
class Gradebook:
    """A gradebook, with the column to fill in and the points for the highest level."""

    system: str
    students: Sequence[Enrolled]
    table: Table
    column: int
    points: Decimal
    decimal_mark: str

    @property
    def title(self) -> str:
        """The heading of the column."""
        return self.table.cell(0, self.column)

    def cell(self, student: Enrolled) -> str:
        """Return what the gradebook has for a student so far."""
        return self.table.cell(student.row, self.column)

    def score(self, level: int) -> str:
        """Return the points for a level, written as the gradebook writes numbers."""
        points = self.points * level / Level.PROGRESS
        rounded = points.quantize(Decimal("0.01"), ROUND_HALF_UP)
        return str(rounded).replace(".", self.decimal_mark)

    def filled(self, scores: Mapping[int, str]) -> bytes:
        """Return the file with new cells in some rows."""
        return self.table.with_cells(self.column, scores)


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
    source = decode(data)
    try:
        return _parse(source, column, points)
    except GradebookError as error:
        if has_stray_bytes(source.text):
            raise GradebookError(f'{error} (it is not in UTF-8: save it as "CSV UTF-8")') from None
        raise


def _parse(source: Decoded, wanted_column: str, points: Decimal | None) -> Gradebook:
    table, roster = _find_table(source)
    if not roster.students:
        raise GradebookError("it lists no students")
    titles = {column: table.cell(0, column) for column in roster.points}
    column = _choose_column(titles, wanted_column)
    written_points = roster.points[column]
    maximum = parse_number(written_points)
    if roster.has_scale or (roster.is_capped and maximum == 0):
        kind = "a scale" if roster.has_scale else "no grade"
        raise GradebookError(
            f"the assignment has {kind}, so Moodle would skip every mark:"
            ' set its type of grade to "Point", and download the worksheet again'
        )
    if roster.is_capped and points and maximum and points > maximum:
        raise GradebookError(
            f"Moodle would skip marks above the maximum of {written_points}:"
            " lower --points, or raise the maximum in Moodle and download the worksheet again"
        )
    points = points or maximum
    if not points:
        problem = "does not say how many points it has"
        if written_points:
            problem = f"has {written_points} points"
        raise GradebookError(f"{titles[column]} {problem}: give them with --points")
    decimal_mark = "," if re.search(r",\d\d?$", written_points) else "."
    return Gradebook(roster.system, roster.students, table, column, points, decimal_mark)


def _find_table(source: Decoded) -> tuple[Table, Roster]:
    """Try each delimiter and each of the first rows, until one is the header of a gradebook."""
    for delimiter in ",;\t:":
        all_rows, damage = split_rows(source.text, delimiter)
        for start, header in enumerate(all_rows[:MAX_TITLE_ROWS]):
            rows = [row.padded(len(header.values)) for row in all_rows[start:]]
            roster = read_roster([list(map(str.strip, row.values)) for row in rows])
            if roster is None:
                continue
            if damage:
                raise GradebookError(damage)
            return Table(rows, delimiter, source), roster
    raise GradebookError(
        "this is no CSV export of a Canvas or Moodle gradebook,"
        " and no Moodle grading worksheet with a maximum grade"
    )


def _choose_column(titles: Mapping[int, str], wanted: str) -> int:
    if not titles:
        raise GradebookError("it has no column for an assignment")
    part = wanted.strip().casefold()
    containing = [column for column, title in titles.items() if part in title.casefold()]
    # "Paxos" means "Paxos (12)" and not "Paxos 2 (13)".
    whole_name = re.compile(rf"(?s)([^:]+: )?{re.escape(part)}( \([^()]*\))?")
    exact = [column for column in containing if whole_name.fullmatch(titles[column].casefold())]
    found = exact or containing
    if len(found) == 1:
        return found[0]
    choices = listed(f'"{titles[column]}"' for column in found or titles)
    if not found:
        raise GradebookError(f'no assignment is called "{wanted}"; it has {choices}')
    raise GradebookError(f"choose an assignment with --column; it has {choices}")
