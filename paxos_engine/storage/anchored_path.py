"""Keeps a relative path valid when a user's code calls `os.chdir`."""

import contextlib
import os
from pathlib import Path


class AnchoredPath:
    """A path, with the working directory in which it was given."""

    def __init__(self, path: Path) -> None:
        self._given = path
        self._absolute = path
        self._working_directory: os.stat_result | None = None
        if not path.is_absolute():
            with contextlib.suppress(OSError):  # the working directory is deleted
                self._absolute = path.absolute()
                self._working_directory = Path().stat()

    @property
    def path(self) -> Path:
        """The path as it was given, or an absolute one while the working directory is another.

        A relative path reads better in messages, and survives the renaming of a folder above it.
        """
        then = self._working_directory
        with contextlib.suppress(OSError):
            if then is None or os.path.samestat(then, Path().stat()):
                return self._given
        return self._absolute
