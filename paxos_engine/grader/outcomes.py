"""The outcomes that fail a file, and the log against which a leader is judged."""

from collections import defaultdict
from enum import StrEnum

from paxos_engine.grader.messages import NO_OP


class Fault(StrEnum):
    """The outcomes that fail a file."""

    TWO_VALUES = "two values are chosen"
    NOT_CHOSEN = "a proposer learns a value that is not chosen"
    UNREQUESTED_VALUE = "a value that nobody has asked for is chosen"
    UNREQUESTED_COMMAND = "a command that nobody has asked for is chosen"
    TWO_COMMANDS = "a slot has two chosen commands"
    APPLIED_NO_OP = "a leader applies the no-op"
    APPLIED_TWICE = "a leader applies a command twice"
    APPLIED_UNCHOSEN = "a leader applies a command that is not chosen"
    APPLIED_EARLY = "a leader applies a command out of order"
    ERROR = "the code fails"
    STUCK = "there is no progress"

    @property
    def is_unsafe(self) -> bool:
        """Whether it breaks the safety of Paxos."""
        return self not in (Fault.ERROR, Fault.STUCK)

    @property
    def breaks_validity(self) -> bool:
        """Whether something is chosen that nobody has asked for."""
        return self in (Fault.UNREQUESTED_VALUE, Fault.UNREQUESTED_COMMAND)


class ChosenLog:
    """What is `chosen` in each slot, and what each leader has `applied` since it started."""

    def __init__(self) -> None:
        self.chosen: dict[int, list[str]] = {}
        self.applied: dict[str, list[str]] = defaultdict(list)

    def slot_of(self, command: str) -> int | None:
        """Return the first slot in which a command is chosen."""
        slots = [slot for slot, commands in self.chosen.items() if command in commands]
        return min(slots, default=None)

    def command_in(self, slot: int) -> str:
        """Return the command that was chosen first in a slot."""
        return self.chosen[slot][0]

    def next_slot(self, applied: list[str]) -> int:
        """Return the first slot that is open, or has a command that is still to be applied."""
        slot = 1
        while slot in self.chosen and self.command_in(slot) in (NO_OP, *applied):
            slot += 1
        return slot

    def apply(self, leader: str, command: str) -> Fault | None:
        """Note that a leader applies a command, and return the fault if it may not."""
        earlier = self.applied[leader]
        self.applied[leader] = [*earlier, command]
        if command == NO_OP:
            return Fault.APPLIED_NO_OP
        if command in earlier:
            return Fault.APPLIED_TWICE
        if (slot := self.slot_of(command)) is None:
            return Fault.APPLIED_UNCHOSEN
        return None if slot == self.next_slot(earlier) else Fault.APPLIED_EARLY
