"""Wrong rules about client reads and duplicate detection.

Each is a small subclass that overrides one rule, and is listed in `WRONG_RULES`.
"""

from __future__ import annotations

from paxos_engine.roles.effects import (
    Effects,
)
from paxos_engine.roles.election import LeaderState
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.log import ReplicatedLog
from paxos_engine.roles.machine import as_outcome
from paxos_engine.roles.messages import Reply
from paxos_engine.roles.sessions import Session
from paxos_engine.roles.values import Command


class ReadsLocally(PaxosLeader):
    """A primary serves reads from its local state, bypassing the log (S26, S28)."""

    def _on_request(self, node: str, command: Command, now: float, effects: Effects) -> bool:
        text = command.value
        if isinstance(text, str) and text.startswith("get ") and self.state is LeaderState.PRIMARY:
            result, _ = as_outcome(self.log.machine.apply(text))
            key = (command.client, command.sequence)
            effects.send(node, Reply(*key, self.log.applied_up_to, result))
        else:
            return super()._on_request(node, command, now, effects)
        return False


class KeepsTheHighestSequence(ReplicatedLog):
    """A session treats every sequence number up to its highest as a duplicate (S29)."""

    def is_done(self, command: Command, session: Session) -> bool:
        """Compare with the highest sequence number only."""
        return command.sequence <= max(session.replies, default=0)


class AppliesTwice(ReplicatedLog):
    """A command that was chosen twice has its effect twice (S09)."""

    def is_done(self, command: Command, session: Session) -> bool:
        """Never detect a duplicate."""
        return False
