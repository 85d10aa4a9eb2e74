"""Turns the code cells of a Jupyter notebook into plain Python."""

import json
import re
import textwrap
from dataclasses import dataclass, field
from itertools import chain
from typing import Final

import msgspec

from paxos_engine.grader.source import MAX_FILE_BYTES, decode
from paxos_tui.marking.dependencies import missing_names
from paxos_tui.marking.files import UnreadableError
from paxos_tui.marking.outline import parse

MAX_NOTEBOOK_BYTES: Final = 30_000_000
"""A notebook also holds its output, with pictures."""

_PYTHON_MAGICS: Final = frozenset({"time", "timeit", "capture", "prun", "python", "python3"})
"""The cell magics whose body is Python."""

_CELL_MAGIC: Final = re.compile(r"\s*%%(?P<name>\w+)(?P<arguments>.*)")
_WRITTEN_FILE: Final = re.compile(r"(?P<name>\w+\.py)['\"]?\s*$")
_RUN: Final = re.compile(r"(?m)^%run +(?:-i +)?(?:\./)?(\w+)\.py *$")
_FUTURE: Final = re.compile(r"(?m)^from __future__ import [\w, ]+")
_DEFINITION: Final = re.compile(r"(?m)^(?: *class|def) +(\w+)")

_MAGIC_LINE: Final = re.compile(r"(?m)^([ \t]*)(?:(?:\w+ *= *)?[%!].*|\?.*|[\w.]+\?\??)$")
_CERTAIN_MAGIC_LINE: Final = re.compile(r"(?m)^([ \t]*)(?:%[a-z]{2}|![^=\n]).*$")
"""Unlike `_MAGIC_LINE`, it spares a continued expression, such as `!= number` or `% 3`."""


class _Cell(msgspec.Struct):
    cell_type: str
    source: str | list[str] = ""


class _Notebook(msgspec.Struct):
    cells: list[_Cell]


@dataclass(slots=True)
class Script:
    """Code from a notebook, with the cell of each line and its number in that cell.

    `skipped_cells` are those that were left out because they are not valid Python.
    """

    lines: list[str] = field(default_factory=list)
    places: list[tuple[int, int]] = field(default_factory=list)
    skipped_cells: list[int] = field(default_factory=list)

    @property
    def text(self) -> str:
        """The code, with all `__future__` imports on the first line, where Python needs them."""
        text = "".join(f"{line}\n" for line in self.lines)
        futures = _FUTURE.findall(text)
        if not futures:
            return text
        return "; ".join(futures) + _FUTURE.sub("pass", text)

    def add(self, cell: int, code: str) -> None:
        """Append the code of a cell, after an empty line."""
        lines = ["", *code.split("\n")]
        self.lines += lines
        self.places += [(cell, number) for number in range(len(lines))]


def read_notebook(data: bytes) -> tuple[Script, dict[str, Script]]:
    """Return a notebook's code, and the Python files that its `%%writefile` cells make.

    Raises:
        UnreadableError: it is not a notebook, or has too much code.
    """
    cells: dict[int, str] = {}
    written_files: dict[str, Script] = {}
    for number, source in _code_cells(data).items():
        code = re.sub(r"\r\n?", "\n", source)
        magic = _CELL_MAGIC.match(code)
        if magic:
            # The magic becomes an empty line, so that the others keep their numbers.
            code = "\n" * magic.group().count("\n") + code[magic.end() :]
        if not magic or magic["name"] in _PYTHON_MAGICS:
            cells[number] = _as_python(code)
        elif magic["name"] in ("writefile", "file"):
            _write_file(written_files, magic["arguments"], number, code)
    return _join(cells), written_files


def _join(cells: dict[int, str]) -> Script:
    """Join the cells. One with a syntax error stays only if it is needed, to show that error."""
    trees = {number: tree for number, code in cells.items() if (tree := parse(code))}
    statements = list(chain.from_iterable(tree.body for tree in trees.values()))
    needed = missing_names(statements) if len(trees) < len(cells) else set()
    script = Script()
    for number, code in cells.items():
        if number in trees or needed.intersection(_DEFINITION.findall(code)):
            script.add(number, code)
        else:
            script.skipped_cells.append(number)
    return script


def _write_file(files: dict[str, Script], arguments: str, cell: int, code: str) -> None:
    """Do what `%%writefile` does with a cell, if it names a Python file."""
    file = _WRITTEN_FILE.search(arguments[-300:])  # the search is slow in a long line
    if file is None:
        return
    words = arguments.split()
    appends = "-a" in words or "--append" in words
    if not appends:
        files.pop(file["name"], None)
    files.setdefault(file["name"], Script()).add(cell, code)


def _code_cells(data: bytes) -> dict[int, str]:
    """Return the code by the number of its cell, counting all cells from 1."""
    try:
        document = json.loads(decode(data))  # unlike msgspec, it takes the NaN in some outputs
        notebook = msgspec.convert(document, _Notebook)
    except (ValueError, msgspec.ValidationError, RecursionError) as error:
        raise UnreadableError(f"the notebook is damaged ({error})") from None
    code = {}
    total_bytes = 0
    for number, cell in enumerate(notebook.cells, 1):
        if cell.cell_type == "code":
            encoded = "".join(cell.source).encode(errors="replace")  # JSON allows lone surrogates
            code[number] = encoded.decode()
            total_bytes += len(encoded)
    if total_bytes > MAX_FILE_BYTES:
        raise UnreadableError(f"the notebook has more than {MAX_FILE_BYTES:,} bytes of code")
    return code


def _as_python(cell: str) -> str:
    """Return a cell without IPython's own syntax, and with each line in its place."""
    if parse(cell):
        return cell
    cell = _RUN.sub(r"from \1 import *", textwrap.dedent(cell))
    cautious = _CERTAIN_MAGIC_LINE.sub(r"\1pass", cell)
    thorough = _MAGIC_LINE.sub(r"\1pass", cell)
    for code in (cautious, thorough):
        if parse(code):
            return code
    return cautious
