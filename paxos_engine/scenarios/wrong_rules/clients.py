"""Wrong rules about client reads, duplicate detection and the order of commands.

Each is a small subclass that overrides one rule, and is listed in `WRONG_RULES`.
"""

from paxos_engine.roles.clients.sessions import Session
from paxos_engine.roles.effects import (
    Effects,
)
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.machine import as_outcome
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import Reply
from paxos_engine.roles.values import Command


class ReadsLocally(PaxosLeader):
    """A primary serves reads from its local state, bypassing the log (S26, S28)."""

    def _on_request(self, node: str, command: Command, now: float, effects: Effects) -> bool:
        if _answer_read(self, node, command, effects):
            return False
        return super()._on_request(node, command, now, effects)


class ReadsUnderALease(PaxosLeader):
    """A primary serves reads from its local state while a quorum has answered recently (S27)."""

    def _on_request(self, node: str, command: Command, now: float, effects: Effects) -> bool:
        if self._heartbeats.has_quorum(now) and _answer_read(self, node, command, effects):
            return False
        return super()._on_request(node, command, now, effects)


def _answer_read(leader: PaxosLeader, node: str, command: Command, effects: Effects) -> bool:
    """Let a primary answer a read from its own state; return whether it did."""
    text = command.value
    if not (isinstance(text, str) and text.startswith("get ")):
        return False
    if leader.state is not LeaderState.PRIMARY:
        return False
    result, _ = as_outcome(leader.log.machine.apply(text))
    effects.send(node, Reply(command.client, command.sequence, leader.log.applied_up_to, result))
    return True


class KeepsTheHighestSequence(ReplicatedLog):
    """A session treats every sequence number up to its highest as a duplicate (S29)."""

    def is_done(self, command: Command, session: Session) -> bool:
        """Compare with the highest sequence number only."""
        return command.sequence <= max(session.replies, default=0)


class AppliesEarly(ReplicatedLog):
    """Only the primary keeps an ordered session in order, by proposing it in order (S32)."""

    def is_early(self, command: Command, session: Session) -> bool:
        """Never skip a command."""
        return False


class AppliesTwice(ReplicatedLog):
    """A command that was chosen twice has its effect twice (S09)."""

    def is_done(self, command: Command, session: Session) -> bool:
        """Never detect a duplicate."""
        return False
