"""A leader's handling of client requests: deduplication, replies, redirects and forwarding.

A primary proposes each command once and replies once. A follower redirects the client to the
primary, or forwards the request if that did not help. It also holds the request in case it soon
becomes primary.

A primary proposes the commands of an ordered session in order. It holds one that has overtaken
another (`held.py`), and proposes one again that the log has skipped as early.

A client cannot know that a short command has a large reply, so such a reply is not repeated at
once.
"""

from collections import OrderedDict
from collections.abc import Collection, Iterable, Sequence
from typing import Final

from paxos_engine.roles.assembly.parameters import Parameters
from paxos_engine.roles.clients.held import HeldCommands
from paxos_engine.roles.clients.sessions import EXPIRED
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Applied
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.leading.proposer import Proposals
from paxos_engine.roles.messages import Redirect, Reply, Request
from paxos_engine.roles.values import ZERO, Command, ProposalNumber, utf8_size

MAX_DEFERRED: Final = 4096
"""The maximum number of deferred commands; clients retry the others as usual."""

MAX_FORWARDED: Final = 4096
"""The limit on remembered redirects, and on forwarded commands; beyond it, clients retry more."""

FORWARDING_PERIOD: Final = 5.0
"""Seconds for which a cut-off client's commands are forwarded without a redirect first.

After that the client is redirected again, because its link may have healed.
"""

REPLY_RATE: Final = 125_000
"""The bytes per second at which a large reply is assumed to travel."""


class RepliesUnderWay:
    """The large replies that are too recent to be sent again.

    A client repeats short commands freely, until it has seen that their replies are large.
    """

    def __init__(self, eager_bytes: int) -> None:
        self._eager_bytes = eager_bytes
        self._arrives_at: OrderedDict[tuple[str, int], float] = OrderedDict()

    def add(self, applied: Iterable[Applied], now: float) -> None:
        """Record the large results among `applied`, and forget those that have had their time."""
        while self._arrives_at and next(iter(self._arrives_at.values())) <= now:
            self._arrives_at.popitem(last=False)
        for event in applied:
            size = utf8_size(event.result or "")
            if size > self._eager_bytes and (command := event.command) is not None:
                self._arrives_at[command.client, command.sequence] = now + size / REPLY_RATE

    def includes(self, command: Command, now: float) -> bool:
        """Return whether the first reply to `command` may still be on its way."""
        return now < self._arrives_at.get((command.client, command.sequence), now)


class PendingReplies:
    """Maps each pending command to the client node that waits for its reply."""

    def __init__(self) -> None:
        self._waiting: dict[tuple[str, int], str] = {}

    def __len__(self) -> int:
        return len(self._waiting)

    def add(self, node: str, command: Command) -> bool:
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

    def get(self, client: str, sequence: int) -> str | None:
        """Return the node that was added with that command; None if it is not pending."""
        return self._waiting.get((client, sequence))

    def pop(self, client: str, sequence: int) -> str | None:
        """Like `get`, but also drop the command without replying."""
        return self._waiting.pop((client, sequence), None)

    def clear(self) -> None:
        """Drop all pending commands without replying."""
        self._waiting.clear()

    def send_replies(self, applied: Iterable[Applied], effects: Effects) -> None:
        """Reply, once, to each client that waits for one of the `applied` commands."""
        if not self._waiting:
            return  # the usual case on a follower
        for event in applied:
            command = event.command
            if command is None or event.early:
                continue
            client = command.client
            sequence = command.sequence
            node = self._waiting.pop((client, sequence), None)
            if not node:
                continue
            if event.expired:
                effects.send(node, Reply(client, sequence, event.instance, EXPIRED, "unknown"))
            else:
                instance = event.duplicate_of or event.instance
                effects.send(node, Reply(client, sequence, instance, event.result or ""))

    def redirect_all(self, primary: str | None, effects: Effects) -> None:
        """Redirect every waiting client to `primary`, or make it retry if that is None."""
        for (client, sequence), node in self._waiting.items():
            if node:
                effects.send(node, Redirect(client, sequence, primary))
        self._waiting.clear()


class DeferredRequests:
    """Client requests that a follower holds in case it soon becomes primary.

    A client that contacts a follower has probably had no reply from the primary, and a redirect is
    useless until the follower has detected the failure. So the follower holds the requests until
    there is a live primary. If that is a new one, it redirects the clients there. If it becomes
    primary itself, it serves them; the log deduplicates commands that other leaders received too.
    """

    def __init__(self) -> None:
        self.primary_number = ZERO  # of the primary that clients were last redirected to
        self._requests: dict[tuple[str, int], tuple[str, Command]] = {}

    def add(self, node: str, command: Command) -> None:
        """Defer a command from `node`, unless the limit is reached."""
        if len(self._requests) < MAX_DEFERRED:
            self._requests[command.client, command.sequence] = (node, command)

    def on_primary(self, primary: str, number: ProposalNumber, effects: Effects) -> None:
        """Drop all requests because `primary` is alive; redirect them if `number` is new."""
        if number != self.primary_number:
            for node, command in self._requests.values():
                effects.send(node, Redirect(command.client, command.sequence, primary))
        self.primary_number = number
        self._requests.clear()

    def clear(self) -> None:
        """Drop all requests after a failure: their clients have retried elsewhere."""
        self._requests.clear()

    def drain(self) -> Collection[tuple[str, Command]]:
        """Remove and return all (node, command) pairs, in arrival order."""
        if not self._requests:
            return ()
        requests = self._requests
        self._requests = {}
        return requests.values()


class Forwarder:
    """Tracks the requests that a follower forwards for clients cut off from the primary.

    A follower first redirects a client. If the client repeats the request although the primary is
    alive, the link between the two must be cut. The follower then forwards the request, and
    replies.
    """

    def __init__(self) -> None:
        self._pending = PendingReplies()
        self._redirected: dict[tuple[str, int], None] = {}
        self._forward_until: dict[str, float] = {}  # client node -> end of its forwarding period

    def check_repeat(self, node: str, command: Command, now: float) -> bool:
        """Return whether `command` was redirected before; if so, start forwarding for `node`."""
        is_repeat = (command.client, command.sequence) in self._redirected
        if is_repeat:
            self._forward_until[node] = now + FORWARDING_PERIOD
        return is_repeat

    def try_forward(self, node: str, command: Command, now: float) -> bool:
        """Return whether to forward `command`, and register it as forwarded or redirected."""
        is_repeat = self.check_repeat(node, command, now)
        is_cut_off = is_repeat or now < self._forward_until.get(node, 0.0)
        if not is_cut_off:
            if len(self._redirected) >= MAX_FORWARDED:
                self._redirected.clear()
            self._redirected[command.client, command.sequence] = None
            return False
        if len(self._pending) >= MAX_FORWARDED:
            return False
        self._pending.add(node, command)
        return True

    def send_replies(self, applied: Iterable[Applied], effects: Effects) -> None:
        """Reply to the clients whose forwarded commands are among `applied`."""
        self._pending.send_replies(applied, effects)

    def relay(self, redirect: Redirect, effects: Effects) -> None:
        """Send `redirect` to the client whose command it is about, if that was forwarded."""
        if node := self._pending.get(redirect.client, redirect.sequence):
            effects.send(node, redirect)

    def clear(self) -> None:
        """Reset all state, so that clients are first redirected to a new primary."""
        self._pending.clear()
        self._redirected.clear()
        self._forward_until.clear()


class RequestHandler:
    """Handles the client requests that one leader receives.

    Args:
        peers: the other leaders.
        log: the replicated log, which caches replies.
        proposals: the queue for new commands.
        config: the limits.
    """

    def __init__(
        self, peers: tuple[str, ...], log: ReplicatedLog, proposals: Proposals, config: Parameters
    ) -> None:
        self._peers = peers
        self._history = log
        self._proposer = proposals
        self._retain = config.retain
        self._under_way = RepliesUnderWay(config.eager_bytes)
        self._pending = PendingReplies()
        self._deferred = DeferredRequests()
        self._forwarder = Forwarder()
        self.held = HeldCommands()  # none of them is pending
        # For each ordered client, the last command that is queued behind all its earlier ones.
        self._last_queued: dict[str, int] = {}

    def restart(self) -> None:
        """Drop deferred and forwarded requests after a failure: clients have retried elsewhere."""
        self._deferred.clear()
        self._forwarder.clear()

    def handle_as_primary(self, node: str, command: Command, now: float, effects: Effects) -> bool:
        """Queue a command or resend its cached reply; return whether it was already pending."""
        cached = self._history.reply(command)
        if node in self._peers:  # forwarded by a follower, which also replies to the client
            if cached is None and not self._is_full and self._pending.add("", command):
                self._queue_or_hold(command, now)
        elif cached is not None:
            self._repeat_reply(node, command, cached, now, effects)
        elif self._is_full:
            effects.send(node, Redirect(command.client, command.sequence, None))
        elif self._pending.add(node, command):
            self._queue_or_hold(command, now)
        else:
            return True
        return False

    def _queue_or_hold(self, command: Command, now: float) -> None:
        """Queue a newly pending command and those held behind it, or hold it if it is early."""
        client = command.client
        sequence = command.sequence
        if self._last_queued.get(client) != sequence - 1:
            session = self._history.ordered_session(command)
            if session is not None and session.is_early(command):
                self.held.add(self._pending.pop(client, sequence) or "", command, now)
                return
            if session is None or sequence < session.oldest:  # the latter is a late copy
                self.held.pop(client, sequence)
                self._proposer.enqueue(command)
                return
            self.held.drop_given_up(command)
        self._proposer.enqueue(command)
        if self.held:
            self.held.pop(client, sequence)
            while held := self.held.pop(client, sequence + 1):
                self._pending.add(held.node, held.command)
                self._proposer.enqueue(held.command)
                sequence += 1
        self._last_queued[client] = sequence

    def handle_as_follower(
        self, node: str, command: Command, primary: str | None, now: float, effects: Effects
    ) -> None:
        """Reply from the cache, or else defer the command and forward or redirect it."""
        if node in self._peers:
            return  # the peer mistakes us for the primary; a heartbeat will correct it
        if (cached := self._history.reply(command)) is not None:
            self._forwarder.check_repeat(node, command, now)  # only the primary's reply was lost
            self._repeat_reply(node, command, cached, now, effects)
            return
        self._deferred.add(node, command)
        if primary in self._peers and self._forwarder.try_forward(node, command, now):
            effects.send(primary, Request(command))
        else:
            ask_next = None if self._is_full else primary
            effects.send(node, Redirect(command.client, command.sequence, ask_next))

    def _repeat_reply(
        self, node: str, command: Command, cached: tuple[int, str], now: float, effects: Effects
    ) -> None:
        if not self._under_way.includes(command, now):
            instance, result = cached
            effects.send(node, Reply(command.client, command.sequence, instance, result))

    @property
    def _is_full(self) -> bool:
        """Whether the log exceeds `retain`, so that new commands must wait for compaction."""
        return self._history.kept > self._retain

    def send_replies(self, applied: Collection[Applied], now: float, effects: Effects) -> None:
        """Reply to the clients that wait for the `applied` commands; hold those that were early."""
        self._under_way.add(applied, now)
        for event in applied:
            if event.early or self.held:
                self._sort_out(event, now)
        self._pending.send_replies(applied, effects)
        self._forwarder.send_replies(applied, effects)

    def _sort_out(self, event: Applied, now: float) -> None:
        """Hold a pending command that was early, or make a held one pending that has a reply."""
        if (command := event.command) is None:
            return
        client = command.client
        sequence = command.sequence
        if not event.early:
            if held := self.held.pop(client, sequence):  # an earlier primary had proposed it
                self._pending.add(held.node, command)
        elif (node := self._pending.pop(client, sequence)) is not None:
            self.held.add(node, command, now)
            if self._last_queued.get(client, 0) >= sequence:
                # Those behind it will be early too, and so would each new one that followed them.
                del self._last_queued[client]

    def release_held(self, applied: Iterable[Applied], now: float) -> None:
        """Queue the held commands that no longer have to wait, now that `applied` are applied."""
        for event in applied:
            if (command := event.command) is not None:
                sequence = command.sequence if event.early else command.sequence + 1
                if held := self.held.pop(command.client, sequence):
                    self._pending.add(held.node, held.command)
                    self._queue_or_hold(held.command, now)

    def report_held(
        self, node: str, commands: Sequence[Command], name: str, effects: Effects
    ) -> None:
        """Tell `node` of the last of its `commands` that the primary `name` holds, if any."""
        for command in reversed(commands):
            if self.held.get(command.client, command.sequence):
                effects.send(node, Redirect(command.client, command.sequence, name, held=True))
                return

    def relay_held(self, report: Redirect, name: str, effects: Effects) -> None:
        """Pass on the primary's `report` about a command that the follower `name` forwarded."""
        self._forwarder.relay(Redirect(report.client, report.sequence, name, held=True), effects)

    def forget_idle(self, now: float) -> None:
        """Free what is kept for the order of clients that have gone silent."""
        self.held.drop_stale(now)
        for client, sequence in list(self._last_queued.items()):
            if self._pending.get(client, sequence) is None:
                del self._last_queued[client]

    def redirect_all(self, primary: str | None, effects: Effects) -> None:
        """Redirect every waiting client to `primary`, or make it retry if that is None."""
        for held in self.held.drain():
            self._pending.add(held.node, held.command)
        self._last_queued.clear()
        self._pending.redirect_all(primary, effects)

    def on_primary(self, primary: str, number: ProposalNumber, effects: Effects) -> None:
        """Record that `primary` leads under `number`; if it is new, redirect deferred requests."""
        if number != self._deferred.primary_number:
            self._forwarder.clear()
        self._deferred.on_primary(primary, number, effects)

    def drain_deferred(self) -> Collection[tuple[str, Command]]:
        """Remove and return the (node, command) pairs deferred while this leader followed."""
        if deferred := self._deferred.drain():
            self._forwarder.clear()
        return deferred
