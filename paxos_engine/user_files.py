"""Tells a user's source files from Python's, the engine's and those of installed packages."""

import os
from functools import cache
from pathlib import Path
from typing import Final

_NOT_USERS: Final = (f"{Path(os.__file__).parent}/", f"{Path(__file__).parent}/")


@cache
def is_users_file(path: str | None) -> bool:
    """Return whether code comes from a file that is neither a library's nor the engine's."""
    return bool(path and not path.startswith(("<", *_NOT_USERS)) and not is_installed(path))


def is_installed(path: str) -> bool:
    """Return whether a path lies among the installed packages."""
    return not {"site-packages", "dist-packages"}.isdisjoint(Path(path).parts)
