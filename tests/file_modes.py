"""Helps to test who may read a file."""

import contextlib
import os
import stat
from collections.abc import Iterator
from pathlib import Path


def mode_of(path: Path) -> int:
    """Return the permissions of a file or a folder, such as 0o600."""
    return stat.S_IMODE(path.stat().st_mode)


@contextlib.contextmanager
def usual_umask() -> Iterator[None]:
    """Let other users read new files by default, as most systems do. Also a decorator."""
    before = os.umask(0o022)
    try:
        yield
    finally:
        os.umask(before)
