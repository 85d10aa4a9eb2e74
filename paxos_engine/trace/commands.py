"""A view's records of pending and answered client commands."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

NOT_SEEN: Final = "(not seen)"
"""Placeholder for the value of a command of which only the sequence number is known."""


@dataclass(slots=True)
class PendingCommand:
    """A submitted command that has no reply yet."""

    client: str
    sequence: int
    value: str | bytes
    since: float
    retries: int = 0
    seq: int = 0  # `seq` of the `Submitted` entry
    node: str = ""  # the submitting node; in later runs the client's name differs from it


@dataclass(frozen=True, slots=True)
class AnswerLine:
    """A completed command, with its result, outcome and latency."""

    client: str
    sequence: int
    value: str | bytes
    instance: int
    result: str
    outcome: str
    seconds: float
