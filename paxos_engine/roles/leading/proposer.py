"""The primary's proposal pipeline: command queue, batching, and retransmission of proposals."""

import math
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leader_protocol import PaxosLeaderProtocol, ProposalState
from paxos_engine.roles.leading.retransmit import RetransmitTimer
from paxos_engine.roles.messages import Accept, Accepted, Envelope, HeartbeatReply, Prepare
from paxos_engine.roles.network.resend import Reason, Transmission
from paxos_engine.roles.network.rtt import NEARLY_DUE_FRACTION
from paxos_engine.roles.values import (
    MAX_COMMAND_BYTES,
    NOOP,
    Command,
    Value,
    command_size,
    commands_of,
    value_of,
    value_size,
)

PREPARE_BYTES: Final = 64
"""About the size of a prepare of classic mode, with its promise."""


@dataclass(slots=True)
class Proposals:
    """A primary's in-flight proposals and its queue of client commands.

    `retransmit_timers` has one timer per acceptor. `own` maps an instance to the value that this
    leader wants there; commands that are not chosen there move to the next free instance. An
    instance holds up to `batch` commands.
    """

    retransmit_timers: Mapping[str, RetransmitTimer]
    batch: int = 1
    own: dict[int, Value] = field(default_factory=dict)
    in_flight: dict[int, PaxosLeaderProtocol] = field(default_factory=dict)
    _queue: deque[tuple[Command, int]] = field(default_factory=deque)  # each with its size
    _queued_bytes: int = 0
    _first_sent: dict[int, float] = field(default_factory=dict)  # the time, by instance
    _transmissions: dict[int, Transmission] = field(default_factory=dict)  # by instance
    _sent_count: int = 0
    _skipped: dict[int, set[str]] = field(default_factory=dict)  # acceptors without a copy yet
    _next_check_at: float = math.inf  # no retransmission is due before this time

    @property
    def deadline(self) -> float | None:
        """The time of the next retransmission check; None if nothing is in flight."""
        return self._next_check_at if self.in_flight else None

    def enqueue(self, command: Command) -> None:
        """Queue a client command that is not already pending (see `PendingReplies.add`)."""
        size = command_size(command)
        self._queue.append((command, size))
        self._queued_bytes += size

    def next_value(self, log: ReplicatedLog) -> Value | None:
        """Dequeue the command or batch for the next instance; None if none is ready.

        As in Nagle's algorithm (RFC 896), a partial batch waits while any proposal is in flight.
        Commands that arrive meanwhile share an instance, and a lone command is not delayed.
        """
        if not self._queue:
            return None
        full = len(self._queue) >= self.batch or self._queued_bytes > MAX_COMMAND_BYTES
        if self.in_flight and not full:
            return None
        commands: list[Command] = []
        size = 0
        while self._queue and len(commands) < self.batch:
            command, cost = self._queue[0]
            size += cost
            alone = command.opens_session  # a session's id is its instance
            if commands and (alone or size > MAX_COMMAND_BYTES):
                break
            self._queue.popleft()
            self._queued_bytes -= cost
            if log.reply(command) is not None:
                continue
            commands.append(command)
            if alone:
                break
        assert self._queue or not self._queued_bytes, "an empty queue holds no bytes"
        return value_of(commands) if commands else None

    def track(self, proposal: PaxosLeaderProtocol, now: float) -> None:
        """Track a proposal for retransmission until it is chosen."""
        assert proposal.instance not in self.in_flight, "one proposal for each instance"
        self.in_flight[proposal.instance] = proposal
        self._first_sent[proposal.instance] = now
        self.on_sent(proposal, now)
        for timer in self.retransmit_timers.values():
            if now + timer.timeout < self._next_check_at:
                self._next_check_at = now + timer.timeout

    def on_sent(self, proposal: PaxosLeaderProtocol, now: float) -> None:
        """Record the first copy of a proposal's prepare or accept."""
        size = PREPARE_BYTES if proposal.value is None else value_size(proposal.value)
        self._sent_count += 1
        self._transmissions[proposal.instance] = Transmission(self._sent_count, now, size)

    def on_thrifty_accept(self, instance: int, recipients: Iterable[str]) -> None:
        """Record that only `recipients` get the accept, so that a timeout sends it to the rest."""
        self._skipped[instance] = set(self.retransmit_timers).difference(recipients)

    def on_decided(self, instance: int, value: Value) -> None:
        """Stop tracking a decided instance, and requeue our commands that it did not choose."""
        self.in_flight.pop(instance, None)
        self._first_sent.pop(instance, None)
        self._transmissions.pop(instance, None)
        self._skipped.pop(instance, None)
        self.requeue_displaced(instance, value)

    def requeue_displaced(self, instance: int, value: Value) -> None:
        """Requeue, at the front, our commands for `instance` that `value` does not contain.

        A command that is chosen twice in the end is still applied once (`history/log.py`).
        """
        wanted = self.own.pop(instance, NOOP)
        if wanted is value or wanted is NOOP:
            return
        included = {_key(command) for command in commands_of(value)}
        for command in reversed(commands_of(wanted)):
            if _key(command) not in included:
                size = command_size(command)
                self._queue.appendleft((command, size))
                self._queued_bytes += size

    def on_snapshot_installed(self, up_to: int) -> None:
        """Forget the instances that a snapshot covers; their commands are proposed again."""
        for instance in {*self.in_flight, *self.own}:
            if instance <= up_to:
                self.on_decided(instance, NOOP)

    def abandon(self) -> None:
        """Drop all proposals and queued commands; the clients retry with the next primary."""
        self._queue.clear()
        self._queued_bytes = 0
        self.own.clear()
        self.pause()

    def pause(self) -> None:
        """Stop retransmitting under the old number, but keep the commands."""
        self.in_flight.clear()
        self._first_sent.clear()
        self._transmissions.clear()
        self._skipped.clear()
        self._next_check_at = math.inf

    def on_response(self, envelope: Envelope, now: float) -> None:
        """Update the RTT estimate of the responding acceptor, and reset its backoff."""
        timer = self.retransmit_timers.get(envelope.sender)
        message = envelope.message
        if timer is None:
            return
        if type(message) is Accepted and message.intervals:
            _, instance = message.intervals[-1]  # the last one voted for
            proposal = self.in_flight.get(instance)
            ours = proposal is not None and proposal.number == message.number
            sent = self._first_sent[instance] if ours else None
            timer.on_vote(envelope.id, message.intervals, sent, now)
            self.on_answer(envelope.sender, instance if ours else 0, now)
        elif type(message) is HeartbeatReply and self.in_flight:
            self._on_heartbeat_reply(envelope.sender, now)
        if timer.reset_backoff():
            self._next_check_at = min(self._next_check_at, now)

    def on_answer(self, acceptor: str, instance: int, now: float) -> None:
        """Record a vote or a classic promise; `instance` is 0 if it is no longer awaited."""
        timer = self.retransmit_timers[acceptor]
        ends_probe = timer.losses.on_answer(self._transmissions.get(instance), now)
        if ends_probe:
            timer.expire()
            self._next_check_at = min(self._next_check_at, now)

    def _on_heartbeat_reply(self, acceptor: str, now: float) -> None:
        """Look at once at the proposals that a heartbeat has overtaken."""
        timer = self.retransmit_timers[acceptor]
        under_way = [self._transmissions[instance] for instance in self._unanswered(acceptor)]
        if timer.losses.on_heartbeat_reply(under_way, timer.base_timeout, now):
            timer.expire()
            self._next_check_at = min(self._next_check_at, now)

    def retransmit(
        self, now: float, peers: tuple[str, ...], chosen_up_to: int, effects: Effects
    ) -> None:
        """Retransmit the unanswered proposals to each acceptor whose timer has expired.

        It gets the same number and value as before, so a vote counts whichever copy it answers.
        """
        if now < self._next_check_at:
            return
        unanswered = {acceptor: self._unanswered(acceptor) for acceptor in self.retransmit_timers}
        if any(self._due(acceptor, unanswered) <= now for acceptor in unanswered):
            resend = self._start_retransmission(unanswered, now)
            # Nothing shows that a peer has lost its copy. If it has, it catches up.
            learners = peers if self._is_eager() else ()
            for instance, acceptors in sorted(resend.items()):
                send_proposal(self.in_flight[instance], acceptors, learners, chosen_up_to, effects)
        self._next_check_at = min(self._due(acceptor, unanswered) for acceptor in unanswered)

    def _start_retransmission(
        self, unanswered: Mapping[str, Sequence[int]], now: float
    ) -> dict[int, list[str]]:
        """Back off the timers that are (nearly) due; return their acceptors, by instance."""
        first_sent = self._first_sent
        resend: dict[int, list[str]] = {}
        for acceptor, timer in self.retransmit_timers.items():
            late = []
            for instance in unanswered[acceptor]:
                if timer.nearly_due(first_sent[instance], now):
                    late.append(instance)
            if late:
                for instance in self._select(acceptor, late, unanswered[acceptor], now):
                    resend.setdefault(instance, []).append(acceptor)
                newest = max(late, key=first_sent.__getitem__)
                timer.on_retransmit(newest, first_sent[newest], now)
        return resend

    def _is_eager(self) -> bool:
        timer = next(iter(self.retransmit_timers.values()))
        return timer.losses.is_eager(self._transmissions.values())

    def _select(
        self, acceptor: str, late: list[int], unanswered: Sequence[int], now: float
    ) -> list[int]:
        """Return those of the `late` instances that `acceptor` is sent again (`resend.py`)."""
        timer = self.retransmit_timers[acceptor]
        under_way = {instance: self._transmissions[instance] for instance in unanswered}
        unsent = {instance for instance in late if acceptor in self._skipped.get(instance, ())}
        for instance in unsent:
            self._skipped[instance].remove(acceptor)
        wait = NEARLY_DUE_FRACTION * timer.timeout
        selection = timer.losses.select(late, under_way, unsent, wait, now)
        if selection.reason is Reason.LOST and not unsent.issuperset(selection.keys):
            for other in self.retransmit_timers.values():  # they share the network
                other.losses.expect_loss(now)
        return selection.keys

    def _unanswered(self, acceptor: str) -> list[int]:
        return [
            instance for instance, proposal in self.in_flight.items() if proposal.awaits(acceptor)
        ]

    def _due(self, acceptor: str, unanswered: Mapping[str, Sequence[int]]) -> float:
        """Return when the next retransmission to `acceptor` is due; infinity if none is."""
        timer = self.retransmit_timers[acceptor]
        times = (timer.due(self._first_sent[instance]) for instance in unanswered[acceptor])
        return min(times, default=math.inf)


def send_proposal(
    proposal: PaxosLeaderProtocol,
    acceptors: Iterable[str],
    peers: tuple[str, ...],
    chosen_up_to: int,
    effects: Effects,
) -> None:
    """Send a proposal's prepare or accept to those of `acceptors` that have not answered it.

    The accept goes to the peer leaders too: votes carry no value, so they need it to learn.

    Args:
        proposal: the proposal to send.
        acceptors: the recipients. A subset is safe: any quorum will do ("Paxos Made Simple", 2.2).
        peers: the other leaders.
        chosen_up_to: the end of the sender's chosen prefix.
        effects: collects the messages.
    """
    instance = proposal.instance
    number = proposal.number
    unanswered = [acceptor for acceptor in acceptors if proposal.awaits(acceptor)]
    if proposal.state is ProposalState.PREPARING:
        effects.send_all(unanswered, Prepare(number, instance, instance, instance))
    else:
        assert proposal.value is not None, "phase 2 begins with a value"
        accept = Accept(number, instance, proposal.value, chosen_up_to)
        effects.send_all((*unanswered, *peers), accept)


def _key(command: Command) -> tuple[str, int]:
    return (command.client, command.sequence)
