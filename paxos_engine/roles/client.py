"""The client role: submits commands, follows redirects and retries until each has one reply.

A client never reports a command as failed: an unanswered command may still be chosen.
"""

from __future__ import annotations

import heapq
import random
from collections import deque
from collections.abc import Iterable, Sequence
from typing import Final

from msgspec import Struct

from paxos_engine.roles.effects import Effects, Role
from paxos_engine.roles.events import (
    Answered,
    Event,
    Refused,
    Retried,
    SessionOpened,
    Submitted,
)
from paxos_engine.roles.flow import MOST_WINDOW, ROOM, Flow
from paxos_engine.roles.messages import KINDS, Envelope, Redirect, Replies, Reply, Request
from paxos_engine.roles.patience import NEARLY, jittered
from paxos_engine.roles.values import MAX_COMMAND_BYTES, Command, utf8_size

UTF8_AT_MOST: Final = 4
"""The maximum size of one character in UTF-8."""

STALE: Final = 512
"""How many timers of answered commands may pile up in the retry heap before it is pruned."""

ASK_AGAIN: Final = 0.15
"""Seconds before a retry, after a redirect that names no usable primary."""


class _Outstanding(Struct, gc=False):  # never part of a reference cycle
    command: Command
    since: float
    sendings: int = 0
    missed: int = 0  # how often its retry timer expired
    asked: str = ""  # the leader that it was last sent to
    sent_at: float = 0.0
    first_sent: float = 0.0
    in_hand: bool = False  # the primary already had it at a retry: slow, not lost
    led_on: int = 0  # redirects followed since the last timeout
    cost: int = 0  # bytes counted against the in-flight limit


class PaxosClient(Role):
    """One client of the cluster.

    Args:
        name: the node id, such as `C1`.
        leaders: the leaders that it may send requests to.
        rng: the source of jitter.
        retry_after: the initial timeout in seconds, after which another leader is tried too. It
            adapts to the RTT (see `FlowControl`) and doubles with each retry.
        max_backoff: the cap on that doubling, in seconds.
        window: the maximum number of commands in flight; further commands queue in order.
        max_bytes: the maximum bytes in flight, sized to fit the socket buffers.
        session: an open session to continue; 0 opens one with the first command.
        client: the client id in commands; defaults to `name`. Each new client of an existing log
            needs a fresh id, because its sequence numbers start at 1 again.
    """

    def __init__(
        self,
        name: str,
        leaders: Iterable[str],
        rng: random.Random,
        *,
        retry_after: float = 0.3,
        retry_at_most: float = 1.0,
        window: int = MOST_WINDOW,
        room: int = ROOM,
        session: int = 0,
        client: str = "",
    ) -> None:
        self.name = name
        self.client = client or name
        self.leaders = tuple(leaders)
        self._rng = rng
        self.flow = Flow(retry_after, retry_at_most, window, room)
        self._sequence = 0
        self._session = session  # the instance of the command that opened it; 0 while there is none
        self._primary = self.leaders[-1]
        self._waiting: deque[_Outstanding] = deque()
        self._out: dict[int, _Outstanding] = {}
        self._under_way = 0  # the sum of their costs
        self._sent = 0  # the highest sequence that was ever sent
        self._oldest = 1  # no lower sequence number is in flight
        self._due: list[tuple[float, int, int]] = []

    @property
    def last_sequence(self) -> int:
        """The sequence number of the last submitted command."""
        return self._sequence

    @property
    def unanswered(self) -> int:
        """How many commands have no answer yet."""
        return len(self._waiting) + len(self._out)

    @property
    def timers(self) -> dict[str, float | None]:
        """When the next retry is due."""
        return {"retry": self._due[0][0] if self._due else None}

    def start(self, now: float) -> Effects:
        """Start the role; a client sends nothing until a command is submitted."""
        return Effects()

    def submit(self, value: str | bytes, now: float) -> tuple[int, Effects]:
        """Submit a value; return its sequence number and the effects.

        Raises:
            ValueError: the value needs a message larger than a datagram can carry.
        """
        check_value(value)
        (sequence,), effects = self.submit_all([value], now)
        return sequence, effects

    def submit_all(self, values: Sequence[str | bytes], now: float) -> tuple[range, Effects]:
        """Submit several values; the caller must have validated each with `check_value`."""
        effects = Effects()
        first = self._sequence + 1
        self._sequence += len(values)
        for sequence, value in enumerate(values, first):
            command = Command(self.client, sequence, value)
            effects.say(Submitted(self.client, sequence, command))
            self._waiting.append(_Outstanding(command, now))
        self._send_more(now, effects)
        return range(first, first + len(values)), effects

    def open(self, now: float) -> Effects:
        """Open a session ahead of the first command, unless one is open or requested."""
        effects = Effects()
        if not self._session:
            self._open_session(now, effects)
        return effects

    def ask_first(self, leader: str) -> None:
        """Send the next requests to `leader`; raise ValueError if there is no such leader."""
        if leader not in self.leaders:
            raise ValueError(
                f"there is no leader {leader!r}: choose from {', '.join(self.leaders)}"
            )
        self._primary = leader

    def give_up(self, now: float) -> Effects:
        """Stop retrying all unanswered commands, and report their outcome as unknown."""
        effects = Effects()
        for out in [*self._out.values(), *self._waiting]:
            if not out.command.opens_session:
                effects.say(self._answered(out, 0, "given up", "unknown", now))
        self._out.clear()
        self._under_way = 0
        self._waiting.clear()
        return effects

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Handle a reply or redirect; ignore it if its command is not in flight."""
        effects = Effects()
        match envelope.message:
            case _ if envelope.sender not in self.leaders:
                reason = f"{self.name} is answered by leaders only"
                effects.say(Refused(envelope.id, envelope.sender, reason))
            case Reply() as reply if reply.client == self.client:
                self._reply(envelope.sender, reply, now, effects)
                self._send_more(now, effects)
            case Replies(replies) if ours := [r for r in replies if r.client == self.client]:
                for reply in ours:
                    self._reply(envelope.sender, reply, now, effects)
                self._send_more(now, effects)
            case Redirect() as redirect if redirect.client == self.client:
                self._redirect(envelope.sender, redirect, now, effects)
            case other:
                reason = f"{self.name} takes no {KINDS[type(other)]} of others"
                effects.say(Refused(envelope.id, envelope.sender, reason))
        return effects

    def tick(self, now: float) -> Effects:
        """Retransmit each timed-out command, to the primary and to one other leader."""
        effects = Effects()
        if len(self._due) > STALE + 2 * len(self._out):
            self._forget_answered()
        if late := self._late(now):
            self.flow.ask_again()
        for out in late:
            out.missed += 1
            out.led_on = 0
            self._send_again(out, now, effects, "no answer")
            if (other := self._beside(out.missed)) != self._primary:
                effects.send(other, Request(out.command))
        return effects

    def _late(self, now: float) -> list[_Outstanding]:
        """Pop the commands that have timed out and, if any have, those that are about to."""
        late: list[_Outstanding] = []
        until = now
        while self._due and self._due[0][0] <= until:
            _, sequence, sendings = heapq.heappop(self._due)
            out = self._out.get(sequence)
            if out is not None and out.sendings == sendings:
                late.append(out)
                until = now + NEARLY * self.flow.wait
        return sorted(late, key=lambda out: out.command.sequence)

    def _reply(self, sender: str, reply: Reply, now: float, effects: Effects) -> None:
        out = self._out.pop(reply.sequence, None)
        if out is None:
            return  # a duplicate reply
        self._primary = sender
        self._under_way -= out.cost
        # The RTT of a retransmitted request is ambiguous (Karn and Partridge, 1987).
        since = out.first_sent if out.in_hand else None if out.missed else out.sent_at
        took = None if since is None else now - since
        self.flow.answered(took, utf8_size(reply.result))
        if out.command.opens_session:
            self._session = reply.instance
            effects.say(SessionOpened(self.client, reply.instance))
        else:
            effects.say(self._answered(out, reply.instance, reply.result, reply.outcome, now))
            if reply.outcome == "unknown" and out.command.session == self._session:
                self._session = 0  # expired: queued commands will use a new session

    def _answered(
        self, out: _Outstanding, instance: int, result: str, outcome: str, now: float
    ) -> Event:
        seconds = now - out.since
        return Answered(self.client, out.command.sequence, instance, result, outcome, seconds)

    def _redirect(self, sender: str, redirect: Redirect, now: float, effects: Effects) -> None:
        out = self._out.get(redirect.sequence)
        if out is None:
            return
        self.flow.hear()
        if redirect.primary == sender:
            if out.missed:  # else the network delivered the request twice
                out.in_hand = True
                self.flow.narrow(out.command.sequence, self._sent)
            return
        known = redirect.primary in self.leaders and redirect.primary != out.asked
        if known and redirect.primary is not None and out.led_on < len(self.leaders):
            out.led_on += 1
            self._primary = redirect.primary
            self._send_again(out, now, effects, f"redirected to {redirect.primary}")
        elif redirect.primary is None or known:
            # There is no primary, or the leaders redirect to each other. Retry after a delay, or
            # the request would loop at network speed.
            out.sendings += 1
            self._due_in(out, now, ASK_AGAIN)

    def _send_more(self, now: float, effects: Effects) -> None:
        if not self._session:
            if self._waiting:
                self._open_session(now, effects)
            return
        flow = self.flow
        window, wait = flow.window, flow.wait
        while self._waiting and len(self._out) < window:
            out = self._waiting[0]
            cost = flow.cost(utf8_size(out.command.value))
            if self._under_way and self._under_way + cost > flow.room:
                break
            self._waiting.popleft()
            out.cost = cost
            self._under_way += cost
            sequence = out.command.sequence
            while self._oldest < sequence and self._oldest not in self._out:
                self._oldest += 1  # sequences are sent in order, so this passes each one once
            # The command is fixed at its first transmission: every retry is identical.
            value = out.command.value
            out.command = Command(self.client, sequence, value, self._oldest, self._session)
            self._out[sequence] = out
            self._sent = sequence
            self._send(out, now, wait, effects)

    def _open_session(self, now: float, effects: Effects) -> None:
        """Request a new session, unless such a request is already in flight."""
        if 0 not in self._out:
            out = self._out[0] = _Outstanding(Command(self.client, 0, "open session"), now)
            effects.say(Submitted(self.client, 0, out.command))
            self._send(out, now, self.flow.wait, effects)

    def _send_again(self, out: _Outstanding, now: float, effects: Effects, why: str) -> None:
        effects.say(Retried(self.client, out.command.sequence, self._primary, why))
        self._send(out, now, self.flow.wait, effects)

    def _send(self, out: _Outstanding, now: float, wait: float, effects: Effects) -> None:
        if not out.sendings:
            out.first_sent = now
        out.sendings += 1
        out.asked, out.sent_at = self._primary, now
        effects.send(self._primary, Request(out.command))
        self._due_in(out, now, wait)

    def _due_in(self, out: _Outstanding, now: float, wait: float) -> None:
        due = now + jittered(wait, self._rng)
        heapq.heappush(self._due, (due, out.command.sequence, out.sendings))

    def _forget_answered(self) -> None:
        """Remove the timers of answered commands in one pass, which is cheaper than singly."""
        out = self._out
        self._due = [due for due in self._due if due[1] in out and out[due[1]].sendings == due[2]]
        heapq.heapify(self._due)

    def _beside(self, missed: int) -> str:
        """Return the leader to try besides the primary: round robin, each leader twice.

        A follower forwards a request to the primary on receiving it a second time (see
        `Forwarder`).
        """
        turn = (missed - 1) // 2 % max(1, len(self.leaders) - 1)
        return self.leaders[(self.leaders.index(self._primary) + 1 + turn) % len(self.leaders)]


def check_value(value: str | bytes) -> None:
    """Raise ValueError, in one line, if `value` has more than 60,000 bytes (text as UTF-8).

    Raises:
        TypeError: it is neither text nor bytes, and no node could take it.
    """
    if type(value) is not str and type(value) is not bytes:
        raise TypeError(f"a value must be text or bytes, not {type(value).__name__}")
    if len(value) < MAX_COMMAND_BYTES // UTF8_AT_MOST:
        return
    size = utf8_size(value)
    if size > MAX_COMMAND_BYTES:
        raise ValueError(
            f"the value has {size:,} bytes, but the limit is {MAX_COMMAND_BYTES:,}:"
            " submit a shorter one"
        )
