"""The inputs and outputs of one call into the user's code, for both processes."""

from __future__ import annotations

from typing import Any, Final, NamedTuple, TypeAlias

Message: TypeAlias = tuple[Any, ...]
"""A kind, followed by the arguments of the `node` method of that name. A vote adds its value."""

Input: TypeAlias = tuple[Any, ...]
"""A kind, followed by the arguments of the user's method `on_KIND`."""

TIMEOUT: Final[Input] = ("timeout",)
CRASH: Final[Input] = ("crash",)
"""Calls `__init__` again, with what is on the disk."""

NO_NUMBER: Final = (0, 0)
VALUES: Final = ("X", "Y", "Z")
"""The value that each proposer wants, by rank."""

ACCEPTOR: Final = 0
"""The rank of every acceptor."""

MAX_LINES: Final = 10_000
MAX_SECONDS: Final = 5
"""The limits of one call."""


class Step(NamedTuple):
    """What one call did.

    Args:
        after: the id of the node's next state; after an error, of its unchanged state.
        sent: each message and `learn`, with the line from which it left.
        lines: the lines that ran, in ascending order.
        printed: the text that it printed.
        error: why the code failed, or empty.
        error_line: where it failed; 0 if that is unknown.
    """

    after: int
    sent: tuple[tuple[Message, int], ...] = ()
    lines: tuple[int, ...] = ()
    printed: str = ""
    error: str = ""
    error_line: int = 0

    @property
    def error_text(self) -> str:
        """The error with its line."""
        return f"line {self.error_line}: {self.error}" if self.error_line else self.error


class CodeError(ValueError):
    """The user's file cannot be loaded; the text says why, in one line."""


def acceptor_names(count: int) -> tuple[str, ...]:
    """Return the names of `count` acceptors."""
    return tuple(f"A{index + 1}" for index in range(count))


def answer_input(acceptor: str, message: Message) -> Input:
    """Return the input of a proposer that gets `message`. A vote does not tell its value."""
    return (message[0], acceptor, *(message[1:2] if message[0] == "accepted" else message[1:]))


def method_name(given: Input) -> str:
    """Return the name of the user's method that handles an input."""
    return "__init__" if given == CRASH else f"on_{given[0]}"
