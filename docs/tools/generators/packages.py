"""The map of the packages, from their docstrings and the import rules that the tests enforce."""

from __future__ import annotations

import ast
from pathlib import Path

from docs.tools.markdown import table
from tests.layers import ENGINE, FOLDER_ORDER, MAY_IMPORT, ROOT, TUI


def engine() -> str:
    """Return the parts of the engine, and what each may import."""
    rows = (
        (f"`{part}`", _summary(ENGINE / part), ", ".join(p for p in MAY_IMPORT if p in allowed))
        for part, allowed in MAY_IMPORT.items()
    )
    return table(("part", "what it is", "may import"), rows)


def folders() -> str:
    """Return the folders of the packages that have layers of their own, lowest first."""
    return "\n\n".join(
        table(
            (f"in `{package}/`", "what it is"),
            (
                (f"`{name}`", _summary(ENGINE / package / name))
                if name
                else ("its own modules", "What the following folders share.")
                for name in order
            ),
        )
        for package, order in FOLDER_ORDER.items()
    )


def console() -> str:
    """Return the packages of the console and the command line."""
    packages = sorted(file.parent for file in TUI.glob("*/__init__.py"))
    return "\n".join(f"- `{path.relative_to(ROOT)}/`: {_summary(path)}" for path in packages)


def _summary(path: Path) -> str:
    """Return the first line of the docstring of a package or a module, without importing it."""
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    docstring = ast.get_docstring(ast.parse(file.read_text(encoding="utf-8")))
    if not docstring:
        raise ValueError(f"{file} has no docstring")
    return docstring.partition("\n")[0]
