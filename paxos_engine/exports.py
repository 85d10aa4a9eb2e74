"""Lazy exports of packages, and the old import paths of modules that have moved."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from types import ModuleType


def lazy_exports(
    package: str, exports: Mapping[str, Sequence[str]]
) -> tuple[Callable[[str], object], Callable[[], list[str]]]:
    """Return the `__getattr__` and `__dir__` of a package that imports its names on first use.

    Args:
        package: the name of the package.
        exports: the exported names by their module, relative to `paxos_engine`.
    """
    modules = {name: module for module, names in exports.items() for name in names}
    namespace = vars(sys.modules[package])

    def load(name: str) -> object:
        if name not in modules:
            if package == "paxos_engine" and name.isalpha() and find_spec(f"{package}.{name}"):
                # Programs may use `paxos_engine.roles.machine` after `import paxos_engine` alone.
                import_module("paxos_engine.runtime.cluster")
                return import_module(f"{package}.{name}")
            raise AttributeError(f"module {package!r} has no attribute {name!r}")
        namespace[name] = getattr(import_module(f"paxos_engine.{modules[name]}"), name)
        return namespace[name]

    return load, lambda: sorted({*namespace, *modules})


def keep_old_paths(package: str, folders: Mapping[str, str]) -> Callable[[str], ModuleType]:
    """Let modules that have moved into folders be imported from `package` itself, on demand.

    Both paths give the same module, so subclasses, patches and pickles work through either.

    Args:
        package: the name of the package.
        folders: the folder of each module that has moved.

    Returns:
        The `__getattr__` of the package, which finds such a module without an import statement.
    """
    new_paths = {f"{package}.{name}": f"{package}.{folders[name]}.{name}" for name in folders}
    sys.meta_path.append(_MovedModules(new_paths))

    def load(name: str) -> ModuleType:
        if name not in folders:
            raise AttributeError(f"module {package!r} has no attribute {name!r}")
        return import_module(f"{package}.{name}")

    return load


def keep_old_name(package: str, old_name: str, new_name: str) -> None:
    """Let a module of `package` that was renamed be imported by its old name too."""
    sys.meta_path.append(_MovedModules({f"{package}.{old_name}": f"{package}.{new_name}"}))


class _MovedModules:
    """The finder and loader for old module paths, given the new path of each."""

    def __init__(self, new_paths: Mapping[str, str]) -> None:
        self._new_paths = new_paths

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name not in self._new_paths:
            return None
        return ModuleSpec(name, self)  # type: ignore[arg-type]  # `importlib.abc` is slow to import

    def create_module(self, spec: ModuleSpec) -> None:
        """Import the real module before other threads can find a placeholder under the old path."""
        import_module(self._new_paths[spec.name])

    def exec_module(self, placeholder: ModuleType) -> None:
        """Replace the placeholder: an import returns whatever it finds in `sys.modules` now."""
        old_path = placeholder.__name__
        sys.modules[old_path] = sys.modules[self._new_paths[old_path]]
