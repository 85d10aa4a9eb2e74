"""The commands for which a leader owes a reply."""

from __future__ import annotations

from collections.abc import Iterable

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Applied
from paxos_engine.roles.messages import Redirect, Reply
from paxos_engine.roles.sessions import EXPIRED
from paxos_engine.roles.values import Command


class Service:
    """Maps each pending command to the client node that waits for its reply."""

    def __init__(self) -> None:
        self._waiting: dict[tuple[str, int], str] = {}

    def __len__(self) -> int:
        return len(self._waiting)

    def take(self, node: str, command: Command) -> bool:
        """Register that `node` waits for `command`; return False if it was already pending.

        Args:
            node: the node to reply to; empty if a forwarding follower sends the reply.
            command: the requested command.
        """
        key = (command.client, command.sequence)
        is_new = key not in self._waiting
        if node or is_new:
            self._waiting[key] = node
        return is_new

    def clear(self) -> None:
        """Drop all pending commands without replying."""
        self._waiting.clear()

    def answer(self, rows: Iterable[Applied], effects: Effects) -> None:
        """Reply, once, to each client that waits for one of the `applied` commands."""
        if not self._waiting:
            return  # the usual case on a follower
        for row in rows:
            command = row.command
            if command is None:
                continue
            key = (command.client, command.sequence)
            node = self._waiting.pop(key, None)
            if not node:
                continue
            if row.expired:
                effects.send(node, Reply(*key, row.instance, EXPIRED, "unknown"))
            else:
                at = row.duplicate_of or row.instance
                effects.send(node, Reply(*key, at, row.result or ""))

    def send_on(self, primary: str | None, effects: Effects) -> None:
        """Redirect every waiting client to `primary`, or make it retry if that is None."""
        for key, node in self._waiting.items():
            if node:
                effects.send(node, Redirect(*key, primary))
        self._waiting.clear()
