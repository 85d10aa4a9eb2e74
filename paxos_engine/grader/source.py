"""Reads the user's file as editors save it, and writes the skeleton."""

from __future__ import annotations

import codecs
import io
import re
import tokenize
from importlib import resources
from pathlib import Path
from typing import Final

from paxos_engine.grader.steps import CodeError

MAX_FILE_BYTES: Final = 1_000_000

_BOMS: Final = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
    (codecs.BOM_UTF8, "utf-8-sig"),
)


def read_source(path: Path) -> str:
    """Return the text of a Python file, with plain newlines. Raises CodeError."""
    try:
        with path.open("rb") as file:
            data = file.read(MAX_FILE_BYTES + 1)
    except OSError as error:
        raise CodeError(f"cannot read it: {error.strerror or error}") from None
    if len(data) > MAX_FILE_BYTES:
        raise CodeError(f"it has more than {MAX_FILE_BYTES:,} bytes")
    text = _decode(data)
    if "\0" in text:
        raise CodeError("this is not a text file")
    return re.sub(r"\r\n?", "\n", text)


def _decode(data: bytes) -> str:
    for mark, encoding in _BOMS:
        if data.startswith(mark):
            return data.decode(encoding, "replace")
    if data[:2].count(0) == 1:
        return data.decode("utf-16-le" if data[0] else "utf-16-be", "replace")
    try:
        return data.decode(tokenize.detect_encoding(io.BytesIO(data).readline)[0])
    except (SyntaxError, UnicodeError, LookupError):
        return data.decode("cp1252", "replace")  # the code itself is ASCII in any such encoding


def write_skeleton(path: Path) -> None:
    """Write both classes with empty methods. Raises OSError, also if the file exists."""
    skeleton = resources.files("paxos_engine.grader") / "skeleton.py.txt"
    with path.open("x", encoding="utf-8") as file:
        file.write(skeleton.read_text(encoding="utf-8"))
