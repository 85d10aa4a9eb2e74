"""Tells a user's source files from Python's, the engine's and those of installed packages."""

import os
import sys
from collections.abc import Callable, Sequence
from functools import cache
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Final

_NOT_USERS: Final = (f"{Path(os.__file__).parent}/", f"{Path(__file__).parents[1]}/")


@cache
def is_users_file(path: str | None) -> bool:
    """Return whether code comes from a file that is neither a library's nor the engine's."""
    return bool(path and not path.startswith(("<", *_NOT_USERS)) and not is_installed(path))


def is_installed(path: str) -> bool:
    """Return whether a path lies among the installed packages."""
    return not {"site-packages", "dist-packages"}.isdisjoint(Path(path).parts)


class ImportHook:
    """From now on, `run` fills the module of each imported file of the user, given its path."""

    def __init__(self, run: Callable[[ModuleType, str], None]) -> None:
        class Loader(SourceFileLoader):
            def exec_module(self, module: ModuleType) -> None:
                run(module, self.path)

        self._loader = Loader
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Find a module as Python does, and give a file of the user our loader."""
        spec = PathFinder.find_spec(name, path, target)
        if spec and isinstance(spec.loader, SourceFileLoader) and is_users_file(spec.origin):
            spec.loader = self._loader(name, str(spec.origin))
        return spec
