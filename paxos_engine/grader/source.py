"""Reads the user's files as editors save them, finds their lines, and writes the skeleton."""

import codecs
import io
import os
import re
import tokenize
from collections.abc import Iterable
from importlib import resources
from itertools import groupby
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.grader.steps import CodeError

MAX_FILE_BYTES: Final = 1_000_000

LINES_PER_FILE: Final = 2**20
"""One integer names a line of any file: its number, plus this for each file loaded before."""

_BOMS: Final = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
    (codecs.BOM_UTF8, "utf-8-sig"),
)


class Place(NamedTuple):
    """A line of one of the user's files, with its number there and its text."""

    path: Path
    line: int
    code: str


class Sources:
    """The graded file and the user's files that it has imported."""

    def __init__(self, path: Path, text: str) -> None:
        self._folder = os.path.dirname(os.path.abspath(path))
        self.files = [(path, text.split("\n"))]
        self._names = [""]

    def add(self, path: str, text: str) -> None:
        """Add the next file that is imported."""
        self._names.append(name := os.path.relpath(path, self._folder))
        self.files.append((self.files[0][0].parent / name, text.split("\n")))

    def place(self, line: int) -> Place | None:
        """Return a line, or None for 0, which stands for an unknown one."""
        index, number = divmod(line, LINES_PER_FILE)
        path, lines = self.files[index]
        return Place(path, number, lines[number - 1]) if 0 < number <= len(lines) else None

    def label(self, line: int) -> str:
        """Return "line 12" for the graded file, "proposer.py:12" for another, or nothing for 0."""
        index, number = divmod(line, LINES_PER_FILE)
        return f"{self._names[index]}:{number}" if index else f"line {number}" if line else ""

    def ranges(self, lines: Iterable[int]) -> str:
        """Format ascending lines as in "47, 49-53, proposer.py:3-5, 8"."""
        parts = []
        for index, group in groupby(lines, lambda line: line // LINES_PER_FILE):
            numbers = line_ranges([line % LINES_PER_FILE for line in group])
            parts.append(f"{self._names[index]}:{numbers}" if index else numbers)
        return ", ".join(parts)


def line_ranges(lines: Iterable[int]) -> str:
    """Format ascending line numbers as in "47, 49-53"."""
    runs = (
        [line for _, line in run]
        for _, run in groupby(enumerate(lines), lambda pair: pair[1] - pair[0])
    )
    return ", ".join(f"{run[0]}-{run[-1]}" if len(run) > 1 else str(run[0]) for run in runs)


def read_source(path: Path) -> str:
    """Return the text of a Python file, with plain newlines. Raises CodeError."""
    try:
        with path.open("rb") as file:
            data = file.read(MAX_FILE_BYTES + 1)
    except OSError as error:
        raise CodeError(f"cannot read it: {error.strerror or error}") from None
    return source_text(data)


def source_text(data: bytes) -> str:
    """Return the code in a file's bytes, with plain newlines. Raises CodeError."""
    if len(data) > MAX_FILE_BYTES:
        raise CodeError(f"it has more than {MAX_FILE_BYTES:,} bytes")
    text = decode(data)
    if "\0" in text:
        raise CodeError("this is not a text file")
    return re.sub(r"\r\n?", "\n", text)


def decode(data: bytes) -> str:
    """Return the text of a file in any of the encodings that editors commonly use."""
    for mark, encoding in _BOMS:
        if data.startswith(mark):
            return data.decode(encoding, "replace")
    if data[:2].count(0) == 1:
        return data.decode("utf-16-le" if data[0] else "utf-16-be", "replace")
    try:
        return data.decode(tokenize.detect_encoding(io.BytesIO(data).readline)[0])
    except SyntaxError, UnicodeError, LookupError:
        return data.decode("cp1252", "replace")  # the code itself is ASCII in any such encoding


def skeleton(*, is_log: bool = False) -> str:
    """Return both classes of an exercise, with empty methods."""
    name = "skeleton_log.py.txt" if is_log else "skeleton.py.txt"
    return (resources.files("paxos_engine.grader") / name).read_text(encoding="utf-8")


def write_skeleton(path: Path, *, is_log: bool = False) -> None:
    """Write the skeleton of an exercise. Raises OSError, also if the file exists."""
    with path.open("x", encoding="utf-8") as file:
        file.write(skeleton(is_log=is_log))
