"""The inputs and outputs of one call into the user's code, for both processes."""

import math
import re
import struct
from typing import Any, Final, NamedTuple, Protocol

from paxos_engine.grader.messages import REQUESTS, Message, Number, from_plain, to_plain

VALUES: Final = ("X", "Y", "Z")
"""The value that each proposer wants, by rank."""

COMMANDS: Final = tuple("XYZWVUTSRQPON")
"""The commands that clients ask a log to apply."""

RANKS: Final = (1, 2, 3)
ACCEPTOR: Final = 0
"""The ranks of the proposers, and that of every acceptor."""

MAX_LINES: Final = 10_000
MAX_SECONDS: Final = 5
MAX_SENT: Final = 100
"""The limits of one call. A node with a large state gets more lines: see `line_limit`."""

STATUS: Final = struct.Struct("5i")
LINE, CALL, IN_USER_CODE, TOP_LINE, EXIT_CODE = range(5)
"""What the child says of its worker: the line and the call of the request that it is running,
whether that is the user's code or ours, the last line that the graded file's top level has reached,
and how it has ended."""


class Status(Protocol):
    """The integers of `STATUS`, by their index."""

    def __getitem__(self, index: int, /) -> int: ...

    def __setitem__(self, index: int, value: int, /) -> None: ...


class Send(NamedTuple):
    """A message, `learn` or `apply`, with the line from which it left."""

    message: Message
    line: int


class Step(NamedTuple):
    """What one call did.

    Args:
        after: the id of the node's next state; after an error, of its unchanged state.
        sent: what it sent, in order.
        lines: the lines that ran, in ascending order.
        printed: the text that it printed.
        error: why the code failed, or empty.
        error_line: where it failed; 0 if that is unknown.
        error_place: that line in words, such as "line 12" or "proposer.py:12".
        bare_error: an exception's `error` without the hint that numbers arrive as plain tuples.

    A line may be one of an imported file: `Program.sources` finds it.
    """

    after: int
    sent: tuple[Send, ...] = ()
    lines: tuple[int, ...] = ()
    printed: str = ""
    error: str = ""
    error_line: int = 0
    error_place: str = ""
    bare_error: str = ""

    @property
    def messages(self) -> list[Message]:
        """What it sent, without the lines."""
        return [message for message, _ in self.sent]

    @property
    def requested_numbers(self) -> list[Number]:
        """The numbers of the prepares and accepts that it sent."""
        return [message.number for message, _ in self.sent if message.kind in REQUESTS]

    def to_plain(self) -> tuple[Any, ...]:
        """Return the step as built-in tuples for `marshal`. The result compares equal to it."""
        after, sent, *rest = self
        return after, tuple([(to_plain(message), line) for message, line in sent]), *rest

    @classmethod
    def from_plain(cls, plain: tuple[Any, ...]) -> Step:
        """Return the step whose `to_plain` gave this."""
        after, sent, *rest = plain
        return cls(after, tuple([Send(from_plain(message), line) for message, line in sent]), *rest)

    @property
    def error_text(self) -> str:
        """The error with its line."""
        return f"{self.error_place}: {self.error}" if self.error_place else self.error


class CodeError(ValueError):
    """The user's file cannot be loaded; the text says why, in one line.

    `line` is where, or 0. From a `Program`, it is a line of `file`. If a statement has
    failed, `top_line` is its line at the top level of the graded file, and `reason` is the text
    without the place.
    """

    def __init__(
        self, text: str, line: int = 0, file: str = "", *, top_line: int = 0, reason: str = ""
    ) -> None:
        super().__init__(text)
        self.line = line
        self.file = file
        self.top_line = top_line
        self.reason = reason


class GraderError(RuntimeError):
    """The grader has failed, and the user's code is not to blame; the text says why."""


class Moment(NamedTuple):
    """A line that is about to run in a call, and the values at that time as text.

    Args:
        line: the line; 0 for the end of the call.
        depth: how many of the user's functions are running.
        variables: the local variables, and the attributes of the objects among them.
        fields: the last name and the value of each attribute of the node, and of the user's
            objects in it, by a path such as ".attempt.phase".
        sends: how many messages have left.
        saves: how often `node.save` has been called.
        results: what functions have returned since the line before, by depth, innermost first.
        attributes: the values of `fields` by their last name, once `name_fields` has chosen them.
        paths: the path of each of those.
    """

    line: int
    depth: int
    variables: dict[str, str]
    fields: dict[str, tuple[str, str]]
    sends: int
    saves: int
    results: dict[int, str]
    attributes: dict[str, str]
    paths: dict[str, str]

    @property
    def result(self) -> str:
        """What the line before has returned from its function, or nothing."""
        return next(iter(self.results.values()), "")

    def attribute(self, name: str) -> str:
        """Return the value of an attribute such as ".phase", or nothing if it is not set."""
        return self.attributes.get(name[1:], "")

    @property
    def state_text(self) -> str:
        """The values of all attributes, in one text."""
        return " ".join(self.attributes.values())


def line_limit(state_bytes: int) -> int:
    """Return how many lines a call may run: `MAX_LINES` for each kilobyte of the node's state.

    Correct code may scan its whole history once for each slot. A high limit for every call would
    allow that too, but the counterexample of an endless loop would take much longer to shorten.
    """
    return MAX_LINES * math.ceil(state_bytes / 1000)


def acceptor_names(count: int) -> tuple[str, ...]:
    """Return the names of `count` acceptors."""
    return tuple(f"A{index + 1}" for index in range(count))


def is_field_name(key: object) -> bool:
    """Return whether the key of a dict serves as an attribute, as in `state["promised"]`."""
    return type(key) is str and re.fullmatch(r"[a-z_]\w*", key) is not None
