"""CSV files whose text stays text when a spreadsheet opens them."""

import codecs
import csv
import io
import re
from collections.abc import Iterable
from typing import Final

type Cell = str | int | float | None
"""Text, a number, or None for an empty cell."""

_FORMULA_START: Final = re.compile(r"(?:^|(?<=[;\t\r\n]))(?=[\s\"]*[=+\-@＝＋－＠])")  # noqa: RUF001
"""Where a formula could begin. In many countries, spreadsheets split a line at its semicolons."""

_NUMBER_OR_DATE: Final = re.compile(r"\s*[.,]?\d[\d\s.,:/%eE+-]*|true|false", re.IGNORECASE)
"""Text that a spreadsheet would convert, such as the student number 007 or the name 1-2."""

_CONTROL: Final = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]")


def text_cell(text: str) -> str:
    """Return `text` with an apostrophe wherever a spreadsheet would compute or convert it.

    Control characters other than tabs and line breaks become backslash escapes.
    """
    text = _CONTROL.sub(lambda match: f"\\x{ord(match[0]):02x}", text)
    return f"'{text}" if _NUMBER_OR_DATE.fullmatch(text) else _FORMULA_START.sub("'", text)


def csv_bytes(rows: Iterable[Iterable[Cell]]) -> bytes:
    """Return rows as a CSV file in UTF-8. Excel needs the byte order mark to read accents."""
    buffer = io.StringIO()
    csv.writer(buffer).writerows(
        [text_cell(cell) if isinstance(cell, str) else cell for cell in row] for row in rows
    )
    return codecs.BOM_UTF8 + buffer.getvalue().encode("utf-8", "backslashreplace")
