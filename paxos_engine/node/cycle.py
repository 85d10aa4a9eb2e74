"""One turn of a node: handle messages, append to the WAL, fsync once, then send.

Both drivers use this code, so the ordering that safety depends on exists only once: a step's
records are durable before its messages are sent. Lazy records, on which no message depends, are
synced with the others or a little later, and delay nothing.
"""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from typing import Final, Protocol

from paxos_engine.roles.effects import Effects, Outgoing, Role, earliest
from paxos_engine.roles.events import Delivered, Event, Synced, TimerRanOut
from paxos_engine.roles.messages import Envelope, Prepare
from paxos_engine.roles.network.coalesce import coalesce_outbox
from paxos_engine.storage.disk import Disk

LAZY_SYNC_DELAY: Final = 0.1
"""Seconds for which lazy records (`Effects.record_lazily`) may stay unsynced."""


class Publish(Protocol):
    """The callback through which a node publishes trace events."""

    def __call__(self, node: str, /, *events: Event) -> None:
        """Append the `events` of `node` to the trace, in order."""


class Transport(Protocol):
    """The network interface that a turn uses; `next_id` numbers the next message."""

    next_id: int

    def send(self, batches: Mapping[str, Sequence[Outgoing]], now: float) -> None:
        """Send the messages for each peer."""


class NodeCycle:
    """Steps one role and applies its effects, with one sync per turn (group commit).

    Args:
        role: the pure protocol object.
        disk: the node's WAL.
        transport: sends the node's messages.
        publish: publishes events to the trace.
        sync_after: returns the seconds by which a sync is delayed (a slow disk).
        traces_messages: whether deliveries are published.
        defers_rewrite: returns whether a compaction leaves the WAL as it is; see `rewrites`.
    """

    def __init__(
        self,
        role: Role,
        disk: Disk,
        transport: Transport,
        publish: Publish,
        sync_after: Callable[[], float] = lambda: 0.0,
        traces_messages: bool = True,
        defers_rewrite: Callable[[Role, Disk], bool] = lambda role, disk: False,
    ) -> None:
        self.role = role
        self.disk_results: list[int | float] = []  # for the journal; `Node` clears it
        self._traces_messages = traces_messages
        self.sync_at: float | None = None  # when the pending records will be synced
        self._mark = 0  # of the last record that was appended
        self._unsynced = 0  # how many records wait for a sync
        self.awaits_sync = False  # the outbox depends on records that are not durable yet
        self._compact = False  # whether the role has asked to replace the WAL by a checkpoint
        self._outbox: dict[str, list[Outgoing]] = defaultdict(list)
        self._prepares_expire_at: float | None = None  # of those in the outbox; see `Effects`
        self._flush_at: float | None = None  # set if the outbox waits only for the next turn
        self._sync_after = sync_after
        self._defers_rewrite = defers_rewrite
        self._disk = disk
        self._transport = transport
        self._publish = publish

    @property
    def deadline(self) -> float | None:
        """When a turn is needed to sync or to send; None if nothing waits."""
        return self.sync_at if self._flush_at is None else earliest((self._flush_at, self.sync_at))

    def resume(self, other: NodeCycle) -> None:
        """Copy the sync state and the outbox of `other`, to continue from a checkpoint."""
        self.sync_at = other.sync_at
        self.awaits_sync = other.awaits_sync
        self._mark = other._mark
        self._unsynced = other._unsynced
        self._compact = other._compact
        self._prepares_expire_at = other._prepares_expire_at
        self._flush_at = other._flush_at
        for to, batch in other._outbox.items():
            self._outbox[to] = batch.copy()

    def receive(self, envelope: Envelope, now: float) -> None:
        """Publish that a message was delivered, and pass it to the role.

        Raises:
            DiskFailure: appending to the WAL failed.
        """
        if self._traces_messages:
            self._publish(self.role.name, Delivered(envelope.id, envelope.sender))
        self.apply_effects(self.role.receive(envelope, now), envelope.id)

    def tick(self, now: float) -> None:
        """Tick the role; if that has any effect, publish which timers expired.

        Raises:
            DiskFailure: appending to the WAL failed.
        """
        timers = self.role.timers
        effects = self.role.tick(now)
        if effects.events or effects.messages:
            due = tuple([name for name, at in timers.items() if at is not None and at <= now])
            self._publish(self.role.name, TimerRanOut(due))
        self.apply_effects(effects, "timer")

    def apply_effects(self, effects: Effects, cause: str = "") -> None:
        """Publish a step's events, append its records and queue its messages.

        Args:
            effects: the output of the step.
            cause: the trigger of the step; see `Sent`.

        Raises:
            DiskFailure: appending to the WAL failed.
        """
        if effects.events:
            self._publish(self.role.name, *effects.events)
        if effects.records:
            self._disk.append(effects.records)
            self._mark = effects.mark
            self._unsynced += len(effects.records)
            if effects.needs_sync and not self.awaits_sync:
                # Reschedule the sync; pending lazy records are written with this one.
                self.awaits_sync = True
                self.sync_at = None
        if effects.compact:
            self._compact = True
        if effects.prepares_expire_at is not None:
            self._prepares_expire_at = effects.prepares_expire_at
        for outgoing in effects.messages:
            outgoing.cause = cause
            self._outbox[outgoing.to].append(outgoing)

    def end_turn(self, now: float) -> None:
        """Sync the WAL if due, and send the queued messages once their records are durable.

        Args:
            now: the time of this turn, in seconds on the driver's clock.

        Raises:
            DiskFailure: the write or fsync failed; no message that depends on it was sent.
        """
        self._flush_at = None
        if not self.awaits_sync:
            self._flush_outbox(now)
        if self._unsynced and self.sync_at is None:
            wait = self._sync_after()
            self.disk_results.append(wait)
            if not self.awaits_sync:  # all pending records are lazy
                wait = max(wait, LAZY_SYNC_DELAY)
            self.sync_at = now + wait
        if self.sync_at is not None and now >= self.sync_at:
            self._sync()
            if self._prepares_expire_at is not None and self._disk.kind == "disk":
                self._flush_at = now  # a real sync blocks, so only the next turn knows the time
            else:
                self._flush_outbox(now)

    def _sync(self) -> None:
        written = self._disk.sync()
        self.disk_results.append(written)
        self._publish(self.role.name, Synced(self._mark, self._unsynced, written, self._disk.kind))
        self.sync_at = None
        self._unsynced = 0
        self.awaits_sync = False

    def _flush_outbox(self, now: float) -> None:
        """Send the outbox, whose records must be durable, then compact the WAL if requested."""
        if self._prepares_expire_at is not None:
            if now >= self._prepares_expire_at:
                self._drop_prepares()
            self._prepares_expire_at = None
        if self._outbox:
            outbox = coalesce_outbox(self._outbox)
            self._outbox.clear()
            # Only `end_turn` may call this: a crash could undo a promise or vote that was sent
            # before its record was synced.
            self._transport.send(outbox, now)
        if self._compact:
            self._compact = False
            is_deferred = self._defers_rewrite(self.role, self._disk)
            if not is_deferred:
                self._disk.replace(self.role.checkpoint())
                self.role.on_rewrite()
            self.disk_results.append(int(is_deferred))

    def _drop_prepares(self) -> None:
        for to, batch in list(self._outbox.items()):
            batch[:] = [outgoing for outgoing in batch if type(outgoing.message) is not Prepare]
            if not batch:
                del self._outbox[to]
