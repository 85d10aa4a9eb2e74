"""A leader's own copy of the history: applies the log, takes snapshots and compacts."""

from collections.abc import Callable

from paxos_engine.roles.assembly.parameters import Parameters
from paxos_engine.roles.effects import (
    ChosenRecord,
    CompactedRecord,
    Effects,
    Record,
    SnapshotRecord,
)
from paxos_engine.roles.events import (
    Applied,
    Dropped,
    SnapshotMade,
)
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.transfer import SnapshotSender
from paxos_engine.roles.messages import (
    SnapshotRequest,
)
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP


class Replica:
    """Applies one leader's log, keeps it short with snapshots, and rebuilds it after a restart.

    Args:
        config: the limits of the log.
        log: the chosen values and the state machine.
    """

    def __init__(self, config: Parameters, log: ReplicatedLog) -> None:
        self.log = log
        self._snapshot_every = config.snapshot_every
        self._attempted_at = 0  # the instance of the last snapshot that was too large
        # A driver's hook, called before work that takes longer the larger the state is.
        self.before_snapshot_work: Callable[[], None] | None = None
        self._max_held = config.retain // 2  # instances kept for peers; commands wait at `retain`
        self._sender = SnapshotSender()

    @property
    def snapshot_applied(self) -> int:
        """The last instance that the local snapshot covers; 0 if there is none."""
        return self.log.snapshot.applied if self.log.snapshot else 0

    def is_open(self, instance: int) -> bool:
        """Return whether `instance` is not known as chosen and lies within the tracked window."""
        known = self.log.chosen_up_to
        return known < instance <= known + MAX_INSTANCE_JUMP and not self.log.knows(instance)

    def apply(self, effects: Effects) -> list[Applied]:
        """Apply the chosen prefix and take a snapshot if due; return the `Applied` events."""
        applied: list[Applied] = []
        if self.log.applied_up_to < self.log.chosen_up_to:
            applied += self.log.apply_ready()
            effects.events += applied
            assert self.log.applied_up_to == self.log.chosen_up_to, "nothing chosen may wait"
        last_snapshot = max(self.snapshot_applied, self._attempted_at)
        if self.log.applied_up_to >= last_snapshot + self._snapshot_every:
            self.take_snapshot(effects)
        return applied

    def take_snapshot(self, effects: Effects) -> None:
        """Take and store a snapshot, unless the last one covers everything that is applied."""
        if self.log.applied_up_to <= self.snapshot_applied:
            return
        self._announce_snapshot_work()
        if (snapshot := self.log.take_snapshot()) is None:
            self._attempted_at = self.log.applied_up_to
        else:
            self._persist_snapshot(snapshot, "taken", effects)

    def snapshot_up_to(self, instance: int, effects: Effects) -> None:
        """Take a snapshot if `instance` is applied, and no snapshot covers it yet."""
        if max(self.snapshot_applied, self._attempted_at) < instance <= self.log.applied_up_to:
            self.take_snapshot(effects)

    def _announce_snapshot_work(self) -> None:
        if self.before_snapshot_work is not None:
            self.before_snapshot_work()

    def _persist_snapshot(self, snapshot: Snapshot, kind: str, effects: Effects) -> None:
        mark = effects.record(SnapshotRecord(snapshot))
        size = len(snapshot.body)
        effects.emit(SnapshotMade(kind, snapshot.applied, snapshot.state, size, mark))

    def compact(self, up_to: int, now: float, effects: Effects) -> None:
        """Compact the log up to `up_to`, as far as the local snapshot covers it.

        That waits while a peer needs the entries after a snapshot, unless the log grows too long.
        """
        self._sender.forget_idle_peers(now)
        if self._sender.needs_any_up_to(up_to) and self.log.kept <= self._max_held:
            return
        before = self.log.compacted
        if self.log.compact(up_to) > before:
            effects.record(CompactedRecord(self.log.compacted))
            effects.emit(Dropped(self.log.compacted))
            effects.compact = True

    def restore(self, record: Record) -> None:
        """Replay one durable record; the caller applies the chosen prefix afterwards."""
        match record:
            case ChosenRecord(instance, number, value):
                self.log.learn(instance, number, value)
            case SnapshotRecord(snapshot):
                if not self.log.install(snapshot) and self.log.restore_error is not None:
                    raise self.log.restore_error  # the commands that it covers may be gone
                self.log.snapshot = snapshot
            case CompactedRecord(up_to):
                self.log.compact(up_to)

    def checkpoint(self) -> list[Record]:
        """Return records that rebuild the log: the snapshot, and the chosen values after it."""
        self._announce_snapshot_work()  # the caller writes them
        records: list[Record] = []
        if self.log.snapshot:
            records.append(SnapshotRecord(self.log.snapshot))
        for instance, chosen in self.log.all_chosen(after=self.snapshot_applied):
            records.append(ChosenRecord(instance, chosen.number, chosen.value))
        return records

    def _send_snapshot(
        self, peer: str, request: SnapshotRequest, now: float, effects: Effects
    ) -> None:
        """Send `peer` the requested chunk, or the first chunk of the latest snapshot."""
        served = self._sender.served(peer, request)
        if served is None:
            served = self.log.snapshot
            self._announce_snapshot_work()  # the first chunk needs the digest
        if served is not None:
            effects.send(peer, self._sender.serve(peer, served, request, now))
