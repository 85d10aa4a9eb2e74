"""The inputs and outputs of one call into the user's code, for both processes."""

from __future__ import annotations

import re
import struct
from typing import Any, Final, NamedTuple, Protocol, TypeAlias

Message: TypeAlias = tuple[Any, ...]
"""A kind, followed by the arguments of the `node` method of that name. A vote adds its value.

The votes in the promise of a log are a tuple, each with its slot, number and command.
"""

Input: TypeAlias = tuple[Any, ...]
"""A kind, followed by the arguments of the user's method `on_KIND`."""

TIMEOUT: Final[Input] = ("timeout",)
CRASH: Final[Input] = ("crash",)
"""Calls `__init__` again, with what is on the disk."""

Number: TypeAlias = tuple[int, int]
"""A proposal number in a message. The integer `n` is `(n, INTEGER)`, so it keeps its order."""

INTEGER: Final = -2
NONE: Final[Number] = (-2, -1)
"""Stands for `None` in place of a number. The parts of a user's pair are never below -1."""

NO_NUMBER: Final = (0, 0)
VALUES: Final = ("X", "Y", "Z")
"""The value that each proposer wants, by rank."""

COMMANDS: Final = tuple("XYZWVUTSRQPON")
NO_OP: Final = "no-op"
"""What the slots of a log hold. The user's code writes `None` for the no-op."""

RANKS: Final = (1, 2, 3)
ACCEPTOR: Final = 0
"""The ranks of the proposers, and that of every acceptor."""

MAX_LINES: Final = 10_000
MAX_SECONDS: Final = 5
"""The limits of one call."""

STATUS: Final = struct.Struct("4i")
LINE, CALL, IN_USER_CODE, EXIT_CODE = range(4)
"""What the child says of its worker: the line and the call of the request that it is running,
whether that is the user's code or ours, and how it has ended."""


class Status(Protocol):
    """The integers of `STATUS`, by their index."""

    def __getitem__(self, index: int, /) -> int: ...

    def __setitem__(self, index: int, value: int, /) -> None: ...


class Step(NamedTuple):
    """What one call did.

    Args:
        after: the id of the node's next state; after an error, of its unchanged state.
        sent: each message and `learn`, with the line from which it left.
        lines: the lines that ran, in ascending order.
        printed: the text that it printed.
        error: why the code failed, or empty.
        error_line: where it failed; 0 if that is unknown.
        error_place: that line in words, such as "line 12" or "proposer.py:12".
        bare_error: an exception's `error` without the hint that numbers arrive as plain tuples.

    A line may be one of an imported file: `Program.sources` finds it.
    """

    after: int
    sent: tuple[tuple[Message, int], ...] = ()
    lines: tuple[int, ...] = ()
    printed: str = ""
    error: str = ""
    error_line: int = 0
    error_place: str = ""
    bare_error: str = ""

    @property
    def error_text(self) -> str:
        """The error with its line."""
        return f"{self.error_place}: {self.error}" if self.error_place else self.error


class CodeError(ValueError):
    """The user's file cannot be loaded; the text says why, in one line.

    `line` is where, or 0. From a `Program`, it is a line of `file`.
    """

    def __init__(self, text: str, line: int = 0, file: str = "") -> None:
        super().__init__(text)
        self.line, self.file = line, file


class GraderError(RuntimeError):
    """The grader has failed, and the user's code is not to blame; the text says why."""


class Moment(NamedTuple):
    """A line that is about to run in a call, and the values at that time as text.

    Args:
        line: the line; 0 for the end of the call.
        depth: how many of the user's functions are running.
        variables: the local variables, and the attributes of the objects among them.
        attributes: those of the node, and of the user's objects in it, by their last name.
        paths: the way from `self` to each of those, such as ".attempt.phase".
        sends: how many messages have left.
        saves: how often `node.save` has been called.
        result: what the line before has returned from its function, or empty.
    """

    line: int
    depth: int
    variables: dict[str, str]
    attributes: dict[str, str]
    paths: dict[str, str]
    sends: int
    saves: int
    result: str


def as_written(number: Number) -> Number | int | None:
    """Return a number of a message as the user's code wrote it."""
    return number[0] if number[1] == INTEGER else None if number == NONE else number


def number_text(number: Number) -> str:
    """Format a number of a message as the user's code wrote it."""
    return str(as_written((number[0], number[1])))


def acceptor_names(count: int) -> tuple[str, ...]:
    """Return the names of `count` acceptors."""
    return tuple(f"A{index + 1}" for index in range(count))


def is_field_name(key: object) -> bool:
    """Return whether the key of a dict serves as an attribute, as in `state["promised"]`."""
    return type(key) is str and re.fullmatch(r"[a-z_]\w*", key) is not None


def answer_input(acceptor: str, message: Message) -> Input:
    """Return the input of a proposer that gets `message`. A vote does not tell its value."""
    has_value = message[0] == "accepted" and isinstance(message[-1], str)
    return (message[0], acceptor, *(message[1:-1] if has_value else message[1:]))


def arguments_of(given: Input) -> list[object]:
    """Return the arguments of the user's method for an input."""

    def written(part: Any) -> object:
        return as_written(part) if type(part) is tuple else None if part == NO_OP else part

    match given:
        case ("promise", acceptor, number, votes):
            reports = {slot: (written(voted), written(command)) for slot, voted, command in votes}
            return [acceptor, written(number), reports]
    return list(map(written, given[1:]))


def method_name(given: Input) -> str:
    """Return the name of the user's method that handles an input."""
    return "__init__" if given == CRASH else f"on_{given[0]}"
