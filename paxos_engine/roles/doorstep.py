"""Client requests that a follower holds in case it becomes primary."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.messages import Redirect
from paxos_engine.roles.values import ZERO, Command, ProposalNumber

ROOM: Final = 4096
"""The maximum number of deferred commands; clients retry the others as usual."""


class Doorstep:
    """Client requests that a follower holds in case it soon becomes primary.

    A client that contacts a follower has probably had no reply from the primary, and a redirect is
    useless until the follower has detected the failure. So the follower holds the requests until
    there is a live primary. If that is a new one, it redirects the clients there. If it becomes
    primary itself, it serves them; the log deduplicates commands that other leaders received too.
    """

    def __init__(self) -> None:
        self.primary_number = ZERO  # of the primary that clients were last redirected to
        self._kept: dict[tuple[str, int], tuple[str, Command]] = {}

    def keep(self, node: str, command: Command) -> None:
        """Defer a command from `node`, unless the limit is reached."""
        if len(self._kept) < ROOM:
            self._kept[command.client, command.sequence] = (node, command)

    def hear(self, primary: str, number: ProposalNumber, effects: Effects) -> None:
        """Drop all requests because `primary` is alive; redirect them if `number` is new."""
        if number != self.primary_number:
            for key, (node, _) in self._kept.items():
                effects.send(node, Redirect(*key, primary))
        self.primary_number = number
        self._kept.clear()

    def clear(self) -> None:
        """Drop all requests after a failure: their clients have retried elsewhere."""
        self._kept.clear()

    def take(self) -> Collection[tuple[str, Command]]:
        """Remove and return all (node, command) pairs, in arrival order."""
        if not self._kept:
            return ()
        kept, self._kept = self._kept, {}
        return kept.values()
