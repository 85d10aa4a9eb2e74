"""Lazy exports, so that importing one module of a package does not import all the others."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from importlib import import_module
from importlib.util import find_spec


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
