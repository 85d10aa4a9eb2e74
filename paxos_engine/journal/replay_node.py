"""Nodes that replay their recorded inputs, without sockets, disks or clocks.

Replay uses the real `Node` class. The inputs include the received datagrams and the results of disk
operations.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, SupportsIndex

from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Input, Order, RoleCall, Turn
from paxos_engine.node.node import CRASHES, Node
from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.effects import Record, Role
from paxos_engine.roles.events import Event
from paxos_engine.roles.messages import Envelope
from paxos_engine.storage.disk import BufferedDisk, Disk, DiskFailure, StorageError
from paxos_engine.trace.recording.released_text.reasons import disk_failure_in
from paxos_engine.wire.codec import decode_payload


@dataclass(slots=True)
class SyncLog:
    """The records synced since some moment; all that the disk holds if `is_complete`."""

    records: list[Record] = field(default_factory=list)
    is_complete: bool = False


class ReplayDisk(BufferedDisk):
    """A stub disk that returns the recorded results of the original disk.

    Args:
        kind: the name of the original kind of storage in the trace.
    """

    def __init__(self, kind: str) -> None:
        super().__init__()
        self.kind = kind
        self.held = 0
        self._records: Sequence[Record] | None = None
        self._results: deque[int | float] = deque()
        self._failure = ""
        self._log: SyncLog | None = None

    def start_log(self) -> SyncLog:
        """Return a log that collects the records that become durable from now on."""
        self._log = SyncLog()
        return self._log

    def load_results(
        self,
        results: Sequence[int | float],
        failure: str,
        records: Sequence[Record] | None = None,
    ) -> None:
        """Set the results, and the failure if any, for the next disk operations."""
        self._results = deque(results)
        self._failure = failure
        self._records = records

    def resume(self, disk: Disk) -> None:
        """Continue from the state of another disk, without its durable records."""
        self.mark = disk.mark
        self.held = disk.held
        self.wiped = disk.wiped
        self.refusal = disk.refusal
        self._pending = list(disk.pending)

    def delay(self) -> float:
        """Return the recorded delay of the next sync, in seconds."""
        return self._next_result()

    def sync(self) -> int:
        """Replay a sync; return the recorded byte count. Raises DiskFailure."""
        written = int(self._next_result())
        self.mark += len(self._pending)
        self.held += len(self._pending)
        if self._log is not None:
            self._log.records += self._pending
        self._pending.clear()
        return written

    def defers_rewrite(self, role: Role, disk: Disk) -> bool:
        """Return whether the original deferred this rewrite. If not, `replace` takes the result."""
        is_deferred = bool(self._results and self._results[0])
        if is_deferred:
            self._results.popleft()
        return is_deferred

    def replace(self, records: Sequence[Record]) -> None:
        """Replay a compaction of the WAL to `records`. Raises DiskFailure."""
        self._next_result()
        self.mark += len(self._pending)
        self._pending.clear()
        self._hold(records)

    def records(self) -> list[Record]:
        """Return the records that the original restart read. Raises StorageError."""
        if self._records is None:
            raise StorageError(self._failure)
        self._hold(self._records)
        return list(self._records)

    def wipe(self) -> None:
        """Replay a wipe. Raises DiskFailure."""
        self._next_result()
        self._pending.clear()
        self.wiped = True
        self._hold(())

    def renew(self, records: Sequence[Record] = ()) -> None:
        """Replay the creation of a new log after a wipe. Raises DiskFailure."""
        self._next_result()
        self.mark += len(records)
        self._hold(records)
        self.wiped = False

    def _hold(self, records: Sequence[Record]) -> None:
        self.held = len(records)
        if self._log is not None:
            self._log.records = list(records)
            self._log.is_complete = True

    def _next_result(self) -> int | float:
        if self._results:
            return self._results.popleft()
        if self._failure:
            raise DiskFailure(self._failure)
        return 0


@dataclass(slots=True)
class _Driver:
    """What a `Node` calls back. Methods of `ReplayNode` would make a reference cycle."""

    name: str
    run_config: RunConfig
    first_role: Role | None
    written_off: tuple[str, ...]
    incarnation: int = 0
    events: list[Event] = field(default_factory=list)

    def make_role(self) -> Role:
        self.incarnation += 1
        if self.first_role is not None:
            role = self.first_role
            self.first_role = None
            return role
        return self.run_config.shape.make(self.name, self.incarnation, self.written_off)

    def publish(self, node: str, *events: Event) -> None:
        self.events += events


class ReplayNode:
    """One node of a replay.

    Args:
        name: the node id.
        run_config: the configuration of the original run.
        role: the role state to continue from; None starts with a new role.
    """

    def __init__(self, name: str, run_config: RunConfig, role: Role | None = None) -> None:
        self._run_config = run_config
        self._name = name
        self._driver = _Driver(name, run_config, role, run_config.written_off)
        self._inbox: deque[Envelope] = deque()
        self.disk = ReplayDisk(run_config.disk_kind(name))
        self._transport = run_config.replay_transport(name, self._driver.publish)
        self.node = Node(
            self._driver.make_role,
            self.disk,
            self._transport,
            self._driver.publish,
            self.disk.delay,
            run_config.allow_empty,
            run_config.tells_messages,
            self.disk.defers_rewrite,
        )

    @classmethod
    def from_node(
        cls, node: Node, run_config: RunConfig, next_id: int, inbox: Iterable[Envelope] = ()
    ) -> ReplayNode:
        """Return a replay node with a copy of the state of `node`, between two turns.

        Args:
            node: the node to copy.
            run_config: the configuration of its run.
            next_id: the id number of its next message.
            inbox: the messages that it has received but not yet handled.
        """
        copied = cls(node.name, run_config, clone(node.role))
        copied.node.resume(node)
        copied._driver.incarnation = node.incarnation
        copied.disk.resume(node.disk)
        copied._transport.next_id = next_id
        copied._inbox.extend(inbox)
        return copied

    def __reduce_ex__(self, protocol: SupportsIndex) -> str | tuple[Any, ...]:
        """Keep a variant's node out of packed checkpoints, where its copy would share closures."""
        if isinstance(self._run_config.shape.rules, Variant):
            return lambda: self, ()  # packing only refers to a function
        return super().__reduce_ex__(protocol)

    def copy(self) -> ReplayNode:
        """Return an independent copy."""
        return ReplayNode.from_node(
            self.node, self._run_config, self._transport.next_id, self._inbox
        )

    @property
    def role(self) -> Role:
        """The role as it is now."""
        return self.node.role

    @property
    def next_id(self) -> int:
        """The number in the id of the node's next message."""
        return self._transport.next_id

    def apply(self, item: Input) -> list[Event]:
        """Replay one input, and return the events that the node emits.

        Raises:
            WireError: a payload is malformed.
            TypeError: the role does not support a recorded call.
            ValueError: a node that is not wiped gets a new disk.
        """
        self._driver.events = []
        match item:
            case Turn():
                self._turn(item)
            case RoleCall(now, call):
                self.node.call(call, now)
            case Order():
                self._apply_order(item)
        return self._driver.events

    def _turn(self, turn: Turn) -> None:
        for payload in turn.payloads:
            self._inbox.extend(decode_payload(payload, self._name))
        envelopes = [self._inbox.popleft() for _ in range(min(turn.taken, len(self._inbox)))]
        self.disk.load_results(turn.answers, turn.failure)
        actions = [partial(self.node.call, call) for call in turn.calls]
        try:
            self.node.turn(envelopes, actions, turn.now)
        except Exception:  # a bug in the role; the next input is the recorded breakdown
            return

    def _apply_order(self, order: Order) -> None:
        node = self.node
        disk = self.disk
        disk.load_results(order.answers, order.failure, order.records)
        match order.what:
            case "fail":
                node.fail()
            case "pause":
                node.pause()
            case "recover":
                node.recover()
            case "restore":
                disk.mark = order.mark
                node.restore(order.text, is_first=order.is_first)
            case "new disk":
                node.new_disk(order.mark)
            case "break down":
                failure = order.failure or disk_failure_in(order.text)
                node.break_down(failure or order.text, by_disk=bool(failure))
            case kind if kind in CRASHES:
                self._driver.written_off = tuple(order.written_off)
                node.crash(kind, even_if_broken=True)  # it is recorded only if it happened
