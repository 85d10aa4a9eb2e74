"""Turns the code cells of a Jupyter notebook into plain Python."""

from __future__ import annotations

import json
import re
import textwrap
from dataclasses import dataclass, field
from typing import Final

import msgspec

from paxos_engine.grader.source import MAX_FILE_BYTES, decode
from paxos_tui.marking.files import UnreadableError
from paxos_tui.marking.outline import parse

MAX_NOTEBOOK_BYTES: Final = 30_000_000
"""A notebook also holds its output, with pictures."""

_PYTHON_MAGICS: Final = frozenset({"time", "timeit", "capture", "prun", "python", "python3"})
"""The cell magics whose body is Python."""

_CELL_MAGIC: Final = re.compile(r"\s*%%(\w+)(.*)")
_WRITTEN_FILE: Final = re.compile(r"(\w+\.py)['\"]?\s*$")
_RUN: Final = re.compile(r"(?m)^%run +(?:-i +)?(?:\./)?(\w+)\.py *$")
_FUTURE: Final = re.compile(r"(?m)^from __future__ import [\w, ]+")
_DEFINITION: Final = re.compile(r"(?m)^[ \t]*(?:class|def) ")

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
    """Code from a notebook, with the cell of each line and its number in that cell."""

    lines: list[str] = field(default_factory=list)
    places: list[tuple[int, int]] = field(default_factory=list)

    @property
    def text(self) -> str:
        """The code, with all `__future__` imports on the first line, where Python needs them."""
        text = "".join(f"{line}\n" for line in self.lines)
        if not (futures := _FUTURE.findall(text)):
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
    script, written = Script(), dict[str, Script]()
    for number, source in _code_cells(data).items():
        code = re.sub(r"\r\n?", "\n", source)
        if magic := _CELL_MAGIC.match(code):
            code = "\n" * magic[0].count("\n") + code[magic.end() :]
            name, arguments = magic.groups()
            if name in ("writefile", "file") and (file := _WRITTEN_FILE.search(arguments[-300:])):
                if {"-a", "--append"}.isdisjoint(arguments.split()):
                    written.pop(file[1], None)
                written.setdefault(file[1], Script()).add(number, code)
            if name not in _PYTHON_MAGICS:
                continue
        script.add(number, _as_python(code))
    return script, written


def _code_cells(data: bytes) -> dict[int, str]:
    """Return the code by the number of its cell, counting all cells from 1."""
    try:
        # Unlike msgspec, json takes the NaN that some outputs have.
        cells = msgspec.convert(json.loads(decode(data)), _Notebook).cells
    except (ValueError, msgspec.ValidationError, RecursionError) as error:
        raise UnreadableError(f"the notebook is damaged ({error})") from None
    code = {
        number: "".join(cell.source).encode(errors="replace")
        for number, cell in enumerate(cells, 1)
        if cell.cell_type == "code"
    }
    if sum(map(len, code.values())) > MAX_FILE_BYTES:
        raise UnreadableError(f"the notebook has more than {MAX_FILE_BYTES:,} bytes of code")
    return {number: source.decode() for number, source in code.items()}


def _as_python(cell: str) -> str:
    """Return a cell without IPython's own syntax, and with each line in its place."""
    if parse(cell):
        return cell
    cell = _RUN.sub(r"from \1 import *", textwrap.dedent(cell))
    attempts = [magic.sub(r"\1pass", cell) for magic in (_CERTAIN_MAGIC_LINE, _MAGIC_LINE)]
    for code in attempts:
        if parse(code):
            return code
    # A cell of notes does not stop the others in Jupyter. An error in a definition must be shown.
    return attempts[0] if _DEFINITION.search(cell) else ""
