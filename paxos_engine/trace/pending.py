"""The commands that wait for an answer. The status line and the message log time waits by them."""

from dataclasses import dataclass, replace
from typing import Final

from paxos_engine.roles import events as ev

NOT_SEEN: Final = "(not seen)"
"""Placeholder for the value of a command of which only the sequence number is known."""


@dataclass(frozen=True, slots=True)
class PendingCommand:
    """A submitted command that has no reply yet. Copies of a view share it."""

    client: str
    sequence: int
    value: str | bytes
    since: float
    retries: int = 0
    seq: int = 0  # `seq` of the `Submitted` entry
    node: str = ""  # the submitting node; in later runs the client's name differs from it


class PendingCommands(dict[tuple[str, int], PendingCommand]):
    """The unanswered commands by client and sequence number, oldest first."""

    @property
    def waiting_since(self) -> float | None:
        """When the oldest was submitted; None if no command waits."""
        return next(iter(self.values())).since if self else None

    def copy(self) -> PendingCommands:
        """Return a shallow copy."""
        return PendingCommands(self)

    def on_submitted(self, entry: ev.Entry, event: ev.Submitted) -> None:
        """Add a command."""
        if event.command.opens_session:
            return  # internal to the client, not a command of the user
        key = (event.client, event.sequence)
        value = event.command.value
        self[key] = PendingCommand(*key, value, entry.t, seq=entry.seq, node=entry.node)

    def on_retried(self, entry: ev.Entry, event: ev.Retried) -> None:
        """Count a retry. If the `Submitted` entry was skipped, the command waits from now on."""
        if event.sequence == 0:
            return
        key = (event.client, event.sequence)
        pending = self.get(key)
        if pending is None:
            pending = PendingCommand(*key, NOT_SEEN, entry.t, seq=entry.seq, node=entry.node)
        self[key] = replace(pending, retries=pending.retries + 1)

    def on_answered(self, event: ev.Answered) -> PendingCommand | None:
        """Remove and return the command that is answered, if it is known."""
        return self.pop((event.client, event.sequence), None)
