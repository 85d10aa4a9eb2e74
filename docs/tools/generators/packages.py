"""The map of the packages, from their docstrings and the import rules that the tests enforce."""

from __future__ import annotations

import ast
from pathlib import Path

from docs.tools.markdown import table
from tests.layers import ENGINE, FOLDER_ORDER, MAY_IMPORT, TUI, TUI_ORDER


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
            (_layer(ENGINE / package, name) for name in order),
        )
        for package, order in FOLDER_ORDER.items()
    )


def console() -> str:
    """Return the layers of the console and the command line, lowest first."""
    return table(("in `paxos_tui/`", "what it is"), (_layer(TUI, name) for name in TUI_ORDER))


def _layer(package: Path, name: str) -> tuple[str, str]:
    if not name:
        return "its own modules", "What the following folders share."
    return f"`{name}`", _summary(package / name)


def _summary(path: Path) -> str:
    """Return the first line of the docstring of a package or a module, without importing it."""
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    docstring = ast.get_docstring(ast.parse(file.read_text(encoding="utf-8")))
    if not docstring:
        raise ValueError(f"{file} has no docstring")
    return docstring.partition("\n")[0]
