"""Makes files and folders that only their owner can read, for a cluster's values and for marks."""

import contextlib
import os
import stat
from pathlib import Path
from typing import Final

FILE_MODE: Final = 0o600
FOLDER_MODE: Final = 0o700

SHARED_FILE_MODE: Final = 0o644
"""For a file that holds no values, and that other users may need."""

_GROUP_AND_OTHERS: Final = stat.S_IRWXG | stat.S_IRWXO


def open_private(path: str | Path, flags: int) -> int:
    """Return the descriptor of a new or existing file, made private; an `opener` for `open`.

    Pipes and devices keep their modes. Raises OSError.
    """
    descriptor = os.open(path, flags, FILE_MODE)
    tighten_open_file(descriptor)
    return descriptor


def write_private(path: Path, data: bytes) -> None:
    """Like `Path.write_bytes`, but the file is private before it gets `data`."""
    with open(path, "wb", opener=open_private) as file:
        file.write(data)


def tighten(path: Path) -> None:
    """Make an existing file private. A missing one, a link and a folder are left alone."""
    with contextlib.suppress(OSError):
        if _is_exposed(path.lstat()):
            # The name may have become a link meanwhile, and root must not follow that.
            os.close(open_private(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK))


def tighten_open_file(descriptor: int) -> None:
    """Make a regular file private, unless it is another user's or its file system has no modes."""
    with contextlib.suppress(OSError):
        found = os.fstat(descriptor)
        if _is_exposed(found):
            os.fchmod(descriptor, stat.S_IMODE(found.st_mode) & ~_GROUP_AND_OTHERS)


def _is_exposed(found: os.stat_result) -> bool:
    return stat.S_ISREG(found.st_mode) and bool(found.st_mode & _GROUP_AND_OTHERS)
