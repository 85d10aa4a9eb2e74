"""A CSV file in which some cells can be replaced, while all others stay as they were written."""

import csv
import io
import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from paxos_tui.marking.files import has_stray_bytes


class Decoded(NamedTuple):
    """The text of a file, and the encoding in which to write it back."""

    text: str
    encoding: str

    @property
    def is_utf8(self) -> bool:
        """Whether the file is UTF-8, which every course system imports."""
        if self.encoding == "utf-8":
            return not has_stray_bytes(self.text)
        return self.encoding == "utf-8-sig"


class Row(NamedTuple):
    """The values of a row's cells, and the same cells as written, with their quotation marks."""

    values: list[str]
    written: list[str]

    def padded(self, width: int) -> Row:
        """Return the row with at least `width` cells."""
        missing = [""] * (width - len(self.values))
        return Row(self.values + missing, self.written + missing)


@dataclass(frozen=True, slots=True)
class Table:
    """The rows of a CSV file, from its header on."""

    rows: Sequence[Row]
    delimiter: str
    source: Decoded

    def cell(self, row: int, column: int) -> str:
        """Return the value of a cell, without the spaces around it."""
        return self.rows[row].values[column].strip()

    def with_cells(self, column: int, new_values: Mapping[int, str]) -> bytes:
        """Return the file with new values in one column, by row. Tabs become commas."""
        delimiter = "," if self.delimiter == "\t" else self.delimiter
        first_newline = re.search(r"\r\n?|\n", self.source.text)
        newline = first_newline[0] if first_newline else "\r\n"
        lines = []
        for index, row in enumerate(self.rows):
            cells = list(row.written)
            if index in new_values:
                cells[column] = new_values[index]
            line = delimiter.join(_quoted_if_needed(cell, delimiter) for cell in cells)
            lines.append(line + newline)
        return "".join(lines).encode(self.source.encoding, "surrogateescape")


def decode(data: bytes) -> Decoded:
    """Return the text of a file. Unless that is UTF-16 or UTF-32, it keeps every stray byte."""
    encoding = json.detect_encoding(data)
    errors = "surrogateescape" if encoding.startswith("utf-8") else "replace"
    return Decoded(data.decode(encoding, errors), encoding)


def split_rows(text: str, delimiter: str) -> tuple[list[Row], str]:
    """Return the rows that are not empty, up to the first error, and that error."""
    csv.field_size_limit(max(len(text), csv.field_size_limit()))  # a cell may hold a whole essay
    stream = io.StringIO(text, newline="")
    reader = csv.reader(stream, delimiter=delimiter, strict=True)
    rows = []
    start = 0
    try:
        for values in reader:
            end = stream.tell()
            if any(value.strip() for value in values):
                rows.append(Row(values, _written_cells(text[start:end], values)))
            start = end
    except csv.Error as error:
        return rows, f"its quotation marks are wrong by line {reader.line_num} ({error})"
    return rows, ""


def _written_cells(record: str, values: Sequence[str]) -> list[str]:
    """Return the cells of a record, each in quotation marks if the record has it so."""
    cells = []
    position = 0
    for value in values:
        cell = _quoted(value) if record.startswith('"', position) else value
        cells.append(cell)
        position += len(cell) + 1  # with its delimiter
    return cells


def _quoted_if_needed(cell: str, delimiter: str) -> str:
    return _quoted(cell) if delimiter in cell and not cell.startswith('"') else cell


def _quoted(value: str) -> str:
    escaped = value.replace('"', '""')
    return f'"{escaped}"'
