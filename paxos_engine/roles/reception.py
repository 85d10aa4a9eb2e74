"""A leader's handling of client requests: deduplication, replies, redirects and forwarding.

A primary proposes each command once and replies once. A follower redirects the client to the
primary, or forwards the request if that did not help. It also holds the request in case it soon
becomes primary.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from paxos_engine.roles.doorstep import Doorstep
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Applied
from paxos_engine.roles.log import ReplicatedLog
from paxos_engine.roles.messages import Redirect, Reply, Request
from paxos_engine.roles.proposer import Proposals
from paxos_engine.roles.relay import Relay
from paxos_engine.roles.service import Service
from paxos_engine.roles.values import Command, ProposalNumber


class Reception:
    """Handles the client requests that one leader receives.

    Args:
        peers: the other leaders.
        log: the replicated log, which caches replies.
        proposals: the queue for new commands.
        retain: the number of uncompacted instances above which new commands are refused.
    """

    def __init__(
        self, peers: tuple[str, ...], log: ReplicatedLog, proposals: Proposals, retain: int
    ) -> None:
        self._peers = peers
        self._history = log
        self._proposer = proposals
        self._retain = retain
        self._service = Service()
        self._doorstep = Doorstep()
        self._relay = Relay()

    def restart(self) -> None:
        """Drop deferred and forwarded requests after a failure: clients have retried elsewhere."""
        self._doorstep.clear()
        self._relay.clear()

    def lead(self, node: str, command: Command, effects: Effects) -> bool:
        """Queue a command or resend its cached reply; return whether it was already pending."""
        done = self._history.reply(command)
        if node in self._peers:  # forwarded by a follower, which also replies to the client
            if done is None and not self._is_full and self._service.take("", command):
                self._proposer.take(command)
        elif done is not None:
            effects.send(node, Reply(command.client, command.sequence, *done))
        elif self._is_full:
            effects.send(node, Redirect(command.client, command.sequence, None))
        elif self._service.take(node, command):
            self._proposer.take(command)
        else:
            return True
        return False

    def follow(
        self, node: str, command: Command, primary: str | None, now: float, effects: Effects
    ) -> None:
        """Reply from the cache, or else defer the command and forward or redirect it."""
        key = (command.client, command.sequence)
        if node in self._peers:
            return  # the peer mistakes us for the primary; a heartbeat will correct it
        if (done := self._history.reply(command)) is not None:
            self._relay.was_led_on(node, command, now)  # only the primary's reply was lost
            effects.send(node, Reply(*key, *done))
            return
        self._doorstep.keep(node, command)
        if primary in self._peers and self._relay.helps(node, command, now):
            effects.send(primary, Request(command))
        else:
            effects.send(node, Redirect(*key, None if self._is_full else primary))

    @property
    def _is_full(self) -> bool:
        """Whether the log exceeds `retain`, so that new commands must wait for compaction."""
        return self._history.kept > self._retain

    def answer(self, rows: Iterable[Applied], effects: Effects) -> None:
        """Reply to the clients that wait for the `applied` commands."""
        self._service.answer(rows, effects)
        self._relay.answer(rows, effects)

    def send_on(self, primary: str | None, effects: Effects) -> None:
        """Redirect every waiting client to `primary`, or make it retry if that is None."""
        self._service.send_on(primary, effects)

    def hear(self, primary: str, number: ProposalNumber, effects: Effects) -> None:
        """Record that `primary` leads under `number`; if it is new, redirect deferred requests."""
        if number != self._doorstep.primary_number:
            self._relay.clear()
        self._doorstep.hear(primary, number, effects)

    def let_in(self) -> Collection[tuple[str, Command]]:
        """Remove and return the (node, command) pairs deferred while this leader followed."""
        if kept := self._doorstep.take():
            self._relay.clear()
        return kept
