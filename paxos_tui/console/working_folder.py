"""The working folder, which may be deleted while the console runs, as by `git switch`."""

import os
from typing import Final

FOLDER_DELETED: Final = "the working folder was deleted"


def is_in_deleted_folder(path: str | os.PathLike[str] = ".") -> bool:
    """Return whether `path` is relative to a working folder that no longer exists."""
    try:
        os.path.abspath(path)
    except FileNotFoundError:
        return True
    return False
