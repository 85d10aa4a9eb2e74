"""Nodes that replay their recorded inputs, without sockets, disks or clocks.

Replay uses the real `Node` class. The inputs include the received datagrams and the results of disk
operations.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from functools import partial

from paxos_engine.inputs import Aside, Input, Order, Turn
from paxos_engine.journal.setting import Setting
from paxos_engine.node import CRASHES, Node
from paxos_engine.roles.effects import Record, Role
from paxos_engine.roles.events import Event
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.twin import twin
from paxos_engine.storage.disk import Disk, DiskFailure, StorageError
from paxos_engine.wire.codec import open_letter


class ToldDisk:
    """A stub disk that returns the recorded results of the original disk.

    Args:
        kind: the name of the original kind of storage in the trace.
    """

    def __init__(self, kind: str) -> None:
        self.kind = kind
        self.mark = 0
        self.held = 0
        self.wiped = False
        self.refusal = ""
        self._pending: list[Record] = []
        self._records: Sequence[Record] | None = None
        self._answers: deque[int | float] = deque()
        self._failure = ""

    def hear(
        self,
        answers: Sequence[int | float],
        failure: str,
        records: Sequence[Record] | None = None,
    ) -> None:
        """Set the results, and the failure if any, for the next disk operations."""
        self._answers = deque(answers)
        self._failure = failure
        self._records = records

    def resume(self, disk: Disk) -> None:
        """Continue from the state of another disk, without its durable records."""
        self.mark, self.held = disk.mark, disk.held
        self.wiped, self.refusal = disk.wiped, disk.refusal
        self._pending = [*disk.pending]

    @property
    def pending(self) -> Sequence[Record]:
        """The records appended since the last sync."""
        return self._pending

    def delay(self) -> float:
        """Return the recorded delay of the next sync, in seconds."""
        return self._answer()

    def append(self, records: Sequence[Record]) -> None:
        """Buffer records at the end of the log."""
        self._pending.extend(records)

    def sync(self) -> int:
        """Replay a sync; return the recorded byte count. Raises DiskFailure."""
        written = int(self._answer())
        self.mark += len(self._pending)
        self.held += len(self._pending)
        self._pending.clear()
        return written

    def replace(self, records: Sequence[Record]) -> None:
        """Replay a compaction of the WAL to `records`. Raises DiskFailure."""
        self._answer()
        self.mark += len(self._pending)
        self._pending.clear()
        self.held = len(records)

    def records(self) -> list[Record]:
        """Return the records that the original restart read. Raises StorageError."""
        if self._records is None:
            raise StorageError(self._failure)
        self.held = len(self._records)
        return [*self._records]

    def power_cut(self) -> None:
        """Discard the unsynced records."""
        self._pending.clear()

    def wipe(self) -> None:
        """Replay a wipe. Raises DiskFailure."""
        self._answer()
        self._pending.clear()
        self.wiped, self.held = True, 0

    def renew(self) -> None:
        """Replay the creation of an empty log after a wipe. Raises DiskFailure."""
        self._answer()
        self.wiped = False

    def close(self) -> None:
        """Do nothing."""

    def _answer(self) -> int | float:
        if self._answers:
            return self._answers.popleft()
        if self._failure:
            raise DiskFailure(self._failure)
        return 0


class PlayedNode:
    """One node of a replay.

    Args:
        name: the node id.
        run_config: the configuration of the original run.
        role: the role state to continue from; None starts with a new role.
    """

    def __init__(self, name: str, setting: Setting, role: Role | None = None) -> None:
        self._setting = setting
        self._first_role = role
        self._name = name
        self._lives = 0
        self._written_off = setting.written_off
        self._said: list[Event] = []
        self._inbox: deque[Envelope] = deque()
        self._disk = ToldDisk(setting.disk_of(name))
        self._line = setting.line(name, self._publish)
        self.node = Node(
            self._make,
            self._disk,
            self._line,
            self._publish,
            self._disk.delay,
            setting.allow_empty,
            setting.tells_messages,
        )

    @classmethod
    def like(
        cls, node: Node, setting: Setting, next_id: int, inbox: Iterable[Envelope] = ()
    ) -> PlayedNode:
        """Return a replay node with a copy of the state of `node`, between two turns.

        Args:
            node: the node to copy.
            run_config: the configuration of its run.
            next_id: the id number of its next message.
            inbox: the messages that it has received but not yet handled.
        """
        played = cls(node.name, setting, twin(node.role))
        played.node.resume(node)
        played._lives = node.lives
        played._disk.resume(node.disk)
        played._line.next_id = next_id
        played._inbox.extend(inbox)
        return played

    def copy(self) -> PlayedNode:
        """Return an independent copy."""
        return PlayedNode.like(self.node, self._setting, self._line.next_id, self._inbox)

    @property
    def role(self) -> Role:
        """The role as it is now."""
        return self.node.role

    def take(self, given: Input) -> list[Event]:
        """Replay one input, and return the events that the node emits.

        Raises:
            WireError: a payload is malformed.
            TypeError: the role does not support a recorded call.
        """
        self._said = []
        match given:
            case Turn():
                self._turn(given)
            case Aside(now, call):
                self.node.call(call, now)
            case Order():
                self._obey(given)
        return self._said

    def _turn(self, turn: Turn) -> None:
        for letter in turn.letters:
            self._inbox.extend(open_letter(letter, self._name))
        taken = [self._inbox.popleft() for _ in range(min(turn.taken, len(self._inbox)))]
        self._disk.hear(turn.answers, turn.failure)
        actions = [partial(self.node.call, call) for call in turn.calls]
        try:
            self.node.turn(taken, actions, turn.now)
        except Exception:  # a bug in the role; the next input is the recorded breakdown
            return

    def _obey(self, order: Order) -> None:
        node, disk = self.node, self._disk
        disk.hear(order.answers, order.failure, order.records)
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
            case "break down":
                node.break_down(order.text)
            case kind if kind in CRASHES:
                self._written_off = tuple(order.written_off)
                node.crash(kind)

    def _make(self) -> Role:
        self._lives += 1
        if self._first_role is not None:
            role, self._first_role = self._first_role, None
            return role
        return self._setting.shape.make(self._name, self._lives, self._written_off)

    def _publish(self, node: str, *events: Event) -> None:
        self._said += events
