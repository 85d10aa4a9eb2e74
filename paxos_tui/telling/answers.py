"""Formats the outcome of a command as one line."""

from __future__ import annotations

from paxos_tui.telling.text import visible

VALUE_SHOWN = 30
"""Cells of the command that are shown before its result."""


def answer_text(value: str | bytes, outcome: str, result: str) -> str:
    """Format a reply as "get a -> 3", or state that the outcome is unknown."""
    asked = visible(value, VALUE_SHOWN)
    if outcome != "chosen":
        return f"{asked}: outcome unknown ({visible(result, 60)})"
    return f"{asked} -> {visible(result, 60)}"
