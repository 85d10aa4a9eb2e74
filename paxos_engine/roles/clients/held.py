"""The commands that a primary holds back, because an earlier one of their session is missing.

Holding only saves instances: the log would skip such a command (`Session.is_early`). So any held
command may be dropped, and its client then sends it again.
"""

from collections import OrderedDict
from typing import Final, NamedTuple

from paxos_engine.roles.clients.flow import DATAGRAM_OVERHEAD, MAX_IN_FLIGHT_BYTES
from paxos_engine.roles.values import Command, utf8_size

MAX_HELD_BYTES: Final = MAX_IN_FLIGHT_BYTES
"""The limit on all held commands. They are counted as clients count what they have in flight."""

HOLD_SECONDS: Final = 5.0
"""How long a command is held after its last request. Its client may have given up, or died."""


class Held(NamedTuple):
    """A held command, the node that waits for its reply, and the time of its last request."""

    node: str
    command: Command
    since: float


class HeldCommands:
    """The held commands of all clients, least recently requested first."""

    def __init__(self) -> None:
        self._held: OrderedDict[tuple[str, int], Held] = OrderedDict()
        self._bytes = 0

    def __len__(self) -> int:
        return len(self._held)

    def get(self, client: str, sequence: int) -> Held | None:
        """Return that command, if it is held."""
        return self._held.get((client, sequence))

    def add(self, node: str, command: Command, now: float) -> None:
        """Hold `command` for `node` (see `PendingReplies.add`); the oldest make room for it."""
        if earlier := self.pop(command.client, command.sequence):
            node = node or earlier.node
        self._held[command.client, command.sequence] = Held(node, command, now)
        self._bytes += _cost(command)
        while self._bytes > MAX_HELD_BYTES:
            self.pop(*next(iter(self._held)))

    def pop(self, client: str, sequence: int) -> Held | None:
        """Remove and return that command, if it is held."""
        held = self._held.pop((client, sequence), None)
        if held is not None:
            self._bytes -= _cost(held.command)
        return held

    def drop_given_up(self, command: Command) -> None:
        """Drop the commands for which the client no longer waited when it sent `command`."""
        for client, sequence in list(self._held):
            if client == command.client and sequence < command.oldest:
                self.pop(client, sequence)

    def drop_stale(self, now: float) -> None:
        """Drop the commands that nobody has requested for `HOLD_SECONDS`."""
        for key, held in list(self._held.items()):
            if not 0 <= now - held.since < HOLD_SECONDS:  # the clock may have jumped back
                self.pop(*key)

    def drain(self) -> list[Held]:
        """Remove and return all commands."""
        drained = list(self._held.values())
        self._held.clear()
        self._bytes = 0
        return drained


def _cost(command: Command) -> int:
    return utf8_size(command.value) + DATAGRAM_OVERHEAD
