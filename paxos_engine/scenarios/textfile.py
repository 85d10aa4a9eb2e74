"""Reads the small text files that people write by hand: scenarios and themes."""

from __future__ import annotations

import errno
import io
from pathlib import Path
from typing import Final

MAX_FILE_BYTES: Final = 4 << 20


def read_text_file(path: Path) -> str:
    """Return the text of a file or pipe, without a byte order mark and with Unix line ends.

    Raises:
        OSError: it cannot be read, or is larger than `MAX_FILE_BYTES`.
        UnicodeDecodeError: it is not UTF-8.
    """
    with path.open("rb") as file:
        data = file.read(MAX_FILE_BYTES + 1)
    if len(data) > MAX_FILE_BYTES:
        raise OSError(errno.EFBIG, f"it is larger than the limit of {MAX_FILE_BYTES >> 20} MiB")
    return io.StringIO(data.decode("utf-8-sig"), newline=None).read()
