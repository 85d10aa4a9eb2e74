"""Markdown for the generators."""

import textwrap
from collections.abc import Iterable, Sequence


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table. Cells may have line breaks and vertical bars."""
    return "\n".join([_row(header), "|---" * len(header) + "|", *map(_row, rows)])


def paragraph(text: str, indent: str = "") -> str:
    """Return a paragraph, wrapped like the rest of the manual; `indent` starts the later lines."""
    return textwrap.fill(
        " ".join(text.split()),
        width=110,
        subsequent_indent=indent,
        break_long_words=False,
        break_on_hyphens=False,
    )


def bullet(text: str) -> str:
    """Return one item of a list."""
    return paragraph(f"- {text}", indent="  ")


def _row(cells: Sequence[str]) -> str:
    escaped = (" ".join(cell.split()).replace("|", r"\|") for cell in cells)
    return f"| {' | '.join(escaped)} |"
