"""`ValueCount`: how many different values a plain log has, counted in bounded memory."""

from typing import Final

from paxos_engine.trace.recording.plain.lines import NO_OP, PlainLine

MAX_VALUES_COUNTED: Final = 10_000

WHAT_TO_LOG: Final = (
    "log what is the same in all copies of a command and differs between commands, such as its id"
)

_EMPTIED_VALUES: Final = ("{}", "[]", '"[object Object]"')
"""What a logger writes for any object whose fields it cannot see."""


class ValueCount:
    """Counts the values of votes and decisions, up to `MAX_VALUES_COUNTED`.

    Attributes:
        example: the text of the last value besides the no-op, or else of the no-op, or empty.
    """

    def __init__(self) -> None:
        self.example = ""
        self._hashes: set[int] = set()
        self._instances: set[int | None] = set()  # the first two

    @property
    def count(self) -> int:
        """The number of different values, including the no-op."""
        return len(self._hashes)

    @property
    def are_alike(self) -> bool:
        """Whether several instances have at most one value besides the no-op."""
        return len(self._instances) > 1 and len(self._hashes - {hash(NO_OP)}) <= 1

    @property
    def doubt(self) -> str:
        """Why different commands may have been logged as one value; empty if nothing shows that."""
        if self.example not in _EMPTIED_VALUES or len(self._hashes - {hash(NO_OP)}) > 1:
            return ""
        return f"every command is logged as {self.example}, so two would look alike: {WHAT_TO_LOG}"

    def add(self, line: PlainLine) -> None:
        """Count the value of a vote or a decision."""
        if line.value != NO_OP or not self.example:
            self.example = line.value
        if self.count < MAX_VALUES_COUNTED:
            self._hashes.add(hash(line.value))
        if len(self._instances) < 2:
            self._instances.add(line.instance)
