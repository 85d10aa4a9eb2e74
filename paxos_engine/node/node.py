"""The layer between a driver and a role: node status, failures and crash recovery.

A driver (a thread over UDP, or the simulator) supplies messages and the time. This module defines,
for both drivers, which state a crash loses, how the WAL is replayed, and when a node may rejoin.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from itertools import islice
from typing import Final, Literal

from paxos_engine.node.cycle import NodeCycle, Publish, Transport
from paxos_engine.node.inputs import Call, Input, Order, RoleCall, Turn, dispatch_call, written_off
from paxos_engine.roles import events as ev
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    DisksRecord,
    Effects,
    PromiseRecord,
    Record,
    Role,
    earliest,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import AcceptedReport, Envelope
from paxos_engine.roles.new_disks.disks import FIRST_DISK, disk_of
from paxos_engine.roles.new_disks.rejoin import first_record
from paxos_engine.roles.values import value_size
from paxos_engine.storage.disk import (
    EMPTY_NOTE,
    Disk,
    DiskFailure,
    StorageError,
    empty_disk_records,
)

type Action = Callable[[float], Effects]
"""A call into the role: now -> effects. It must use `Node.call` to be replayable."""

type InputSink = Callable[[Input], None]
"""Called with each input of a node, in order."""

type Status = Literal["up", "failed", "paused", "crashed", "broken"]
"""A node's status.

A failed node neither sends nor receives but keeps its memory, a paused node does not run, a crashed
node has lost its memory, and a broken node has had a disk failure or hit a bug.
"""

MAX_REPORTED: Final = 500
MAX_REPORTED_BYTES: Final = 100_000
"""Limits on the instances, and value bytes, in the `Restarted` event at the start of a trace."""

CRASHES: Final = ("crash", "power cut", "wipe")

_RECORD_NAMES: Final[dict[type[Record], str]] = {
    PromiseRecord: "promise",
    AcceptRecord: "accepted value",
    ChosenRecord: "chosen value",
}


class Node:
    """One node, without a thread or a clock of its own.

    If `on_input` is set, it is called with every input, for the journal. The driver must then
    append the received datagram payloads to `payloads`.

    Args:
        make_role: creates the role, at the start and after each crash.
        disk: the node's WAL, which survives crashes.
        transport: sends the node's messages.
        publish: publishes events to the trace.
        sync_after: returns the seconds by which a sync is delayed (a slow disk).
        allow_empty: allow a restart with an empty disk after a wipe; traced as unsafe.
        traces_messages: whether deliveries and losses of incoming messages are published.
        defers_rewrite: see `NodeCycle`.
    """

    def __init__(
        self,
        make_role: Callable[[], Role],
        disk: Disk,
        transport: Transport,
        publish: Publish,
        sync_after: Callable[[], float] = lambda: 0.0,
        allow_empty: bool = False,
        traces_messages: bool = True,
        defers_rewrite: Callable[[Role, Disk], bool] = lambda role, disk: False,
    ) -> None:
        self.on_input: InputSink | None = None
        self.payloads: list[bytes] = []  # received since the last turn
        self._consumed = 0  # messages of this turn
        self._calls: list[Call] = []  # of this turn
        self._in_turn = False
        self.status: Status = "up"
        self.defect = ""  # why it is broken
        self.disk_failed = False  # whether `defect` is a failure of its disk
        self.error: BaseException | None = None  # the exception behind `defect`
        self.disk = disk
        self.incarnation = 1  # incremented by each crash
        self.disk_number = FIRST_DISK  # the highest that this node is known to have had
        self._was_joining = False  # at the restart, and after every turn since
        self.role = make_role()
        self._make_role = make_role
        self._transport = transport
        self._publish = publish
        self._sync_after = sync_after
        self._allow_empty = allow_empty
        self._traces_messages = traces_messages
        self._defers_rewrite = defers_rewrite
        self._cycle = self._new_cycle()
        self._has_to_start = True

    @property
    def name(self) -> str:
        """The node id."""
        return self.role.name

    @property
    def deadline(self) -> float | None:
        """The time of the next timer or sync; None if there is none or the node is down."""
        if self.status != "up":
            return None
        return earliest((self.role.deadline, self._cycle.deadline))

    @property
    def awaits_sync(self) -> bool:
        """Whether outgoing messages are waiting for a WAL sync."""
        return self._cycle.awaits_sync

    @property
    def is_joining(self) -> bool:
        """Whether its new disk waits for an admission, or for the sync of one."""
        role = self.role
        if self.disk_number == FIRST_DISK or not isinstance(role, PaxosAcceptor | PaxosLeader):
            return False
        if role.is_joining:
            return True
        # A pending `DisksRecord` is the admission only if the node was joining. An admitted
        # acceptor writes one too, when it learns of another node's new disk.
        if not self._was_joining:
            return False
        return any(type(record) is DisksRecord for record in self.disk.pending)

    def turn(
        self, envelopes: Iterable[Envelope], actions: Iterable[Action], now: float
    ) -> float | None:
        """Handle messages, actions and expired timers, then sync once and send.

        A node that is not up loses the messages. A paused one must not be given any.

        Returns:
            The new `deadline`, so that the driver need not compute it again.
        """
        self._consumed = 0
        self._in_turn = True
        failure = ""
        deadline = None
        try:
            if self.status == "up":
                deadline = self._run_turn(envelopes, actions, now)
            else:
                self._drop_messages(envelopes)
        except DiskFailure as error:
            failure = str(error)
            self.error = error
        finally:
            self._in_turn = False
            self._journal_turn(now, failure)
        if failure:
            self._break(failure, by_disk=True)
        return deadline

    @property
    def needs_disk(self) -> bool:
        """Whether only a new disk brings the node back: its own was wiped or has failed."""
        return self.disk_failed if self.status == "broken" else self.disk.wiped

    def resume(self, other: Node) -> None:
        """Continue from the state of another node between two turns.

        The role has to be a copy of that node's; what is on its disk is not copied.
        """
        self.status = other.status
        self.defect = other.defect
        self.incarnation = other.incarnation
        self.disk_number = other.disk_number
        self.disk_failed = other.disk_failed
        self._has_to_start = other._has_to_start
        self._was_joining = other._was_joining
        self._cycle.resume(other._cycle)

    def call(self, call: Call, now: float) -> Effects:
        """Call the role, and journal the call as an input.

        Within a turn, the calling action returns the effects for the turn to apply. Between turns,
        the caller is responsible for them.
        """
        if self.on_input is not None:
            if self._in_turn:
                self._calls.append(call)
            else:
                self.on_input(RoleCall(now, call))
        return dispatch_call(call, self.role, now)

    def forgets(self, kind: str) -> str:
        """Describe in one line the state that a crash of this kind would lose now."""
        pending = list(self.disk.pending)
        counts = Counter(_RECORD_NAMES.get(type(record), "record") for record in pending)
        unsynced = ", ".join(_counted(count, noun) for noun, count in counts.items())
        waiting = f"{unsynced} not yet on disk"
        match kind:
            case "wipe":
                lost = "its disk" if self.status == "crashed" else "its memory and its disk"
                return f"{lost}: {_counted(self.disk.held, 'record')} on it"
            case "power cut" if unsynced:
                return f"its memory, and {waiting}"
            case "power cut":  # a wrong rule may keep in memory what belongs on the disk
                return "its memory, but not what is on its disk"
            case _:
                return f"its memory; {waiting}, but written" if unsynced else "its memory"

    # --- failures ------------------------------------------------------------------------

    def fail(self) -> None:
        """Stop sending and receiving, and keep the memory. A broken node stays broken."""
        if self.status == "broken":
            return
        self._journal_order(Order("fail"))
        self.status = "failed"
        self._publish(self.name, ev.Failed())

    def pause(self) -> None:
        """Stop running."""
        if self.status == "broken":
            return
        self._journal_order(Order("pause"))
        self.status = "paused"
        self._publish(self.name, ev.Paused())

    def crash(self, kind: str, *, even_if_broken: bool = False) -> None:
        """Lose the memory (`crash`), unsynced records too (`power cut`), or the disk (`wipe`).

        With `even_if_broken`, a wipe prepares a node whose disk has failed for a new one.
        """
        if self.status == "broken" and not even_if_broken:
            return
        forgotten = "its failed disk" if self.status == "broken" else self.forgets(kind)
        had_unsynced = kind == "power cut" and bool(self.disk.pending)
        self.status = "crashed"
        self.defect = ""
        self.error = None
        if kind == "wipe":
            try:
                self.disk.wipe()
            except StorageError as error:
                self._fail_order(Order(kind, failure=str(error)), error)
                return
        elif kind == "power cut":
            self.disk.power_cut()
        self._publish(self.name, ev.Crashed(kind, forgotten, had_unsynced=had_unsynced))
        # No volatile state may survive: neither the role, nor messages that were waiting for a
        # sync.
        self.incarnation += 1
        self.role = self._make_role()
        self._cycle = self._new_cycle()
        self._journal_order(Order(kind, written_off=written_off(self.role)))

    def new_disk(self, number: int) -> None:
        """Give a wiped node an empty disk, with which it waits to be admitted after `recover`.

        Raises:
            ValueError: the node is not wiped, or `number` is not above that of its last disk.
        """
        disk = self.disk
        if self.status != "crashed" or not disk.wiped:
            raise ValueError(f"{self.name} is not wiped, so it needs no new disk")
        if number <= self.disk_number:
            raise ValueError(f"{self.name} has had disk {self.disk_number} already")
        self.disk_number = number
        try:
            disk.renew([first_record(self.name, number)])
        except StorageError as error:
            self._fail_order(Order("new disk", mark=number, failure=str(error)), error)
            return
        self._journal_order(Order("new disk", mark=number))
        self._publish(self.name, ev.NewDisk(number), ev.Synced(disk.mark, 1, 0, disk.kind))

    def recover(self) -> None:
        """Resume a failed or paused node, or restart a crashed node from its WAL."""
        match self.status:
            case "crashed":
                self.restore()
            case "failed":
                self._journal_order(Order("recover"))
                self.status = "up"
                self._has_to_start = True
                self._publish(self.name, ev.Recovered())
            case "paused":
                self._journal_order(Order("recover"))
                self.status = "up"
                self._publish(self.name, ev.Resumed())

    def restore(self, note: str = "", *, is_first: bool = False) -> None:
        """Sync any pending records, then replay the WAL into the role.

        Args:
            note: any anomaly of the disk, for the `Restarted` event.
            is_first: whether the trace starts here, so that the event must carry the log's tail.
        """
        disk = self.disk
        role = self.role
        self.status = "up"
        mark = disk.mark
        records = None
        failure = ""
        disk_results: list[int | float] = []
        try:
            if disk.wiped:
                self._renew()
                disk_results.append(0)
                note = EMPTY_NOTE
            unsynced = len(disk.pending)
            if unsynced:
                written = disk.sync()
                disk_results.append(written)
                self._publish(self.name, ev.Synced(disk.mark, unsynced, written, disk.kind))
            records = disk.records()
            role.restore(records, disk.mark)
        except StorageError as error:
            failure = str(error)
            self.error = error
        order = Order(
            "restore", note, is_first, mark, records, answers=disk_results, failure=failure
        )
        self._journal_order(order)
        if failure:
            self._break(failure, by_disk=True)
            return
        if isinstance(role, PaxosAcceptor | PaxosLeader):
            self.disk_number = max(self.disk_number, disk_of(role.disks, self.name))
            self._was_joining = role.is_joining
        self._has_to_start = True
        self._publish(self.name, self._restarted_event(note, is_first=is_first))

    def _restarted_event(self, note: str, *, is_first: bool) -> ev.Restarted:
        """Return the event that tells what the role has restored from its disk."""
        role = self.role
        promised = None
        accepted = 0
        applied = 0
        state = ""
        newest: Iterable[AcceptedReport] = ()
        if isinstance(role, PaxosAcceptor):
            promised = role.highest
            accepted = role.votes
            newest = role.newest()
        elif isinstance(role, PaxosLeader):
            applied = role.log.applied_up_to
            state = role.log.state
            newest = role.log.newest()
        return ev.Restarted(
            promised=promised,
            accepted=accepted,
            applied=applied,
            mark=self.disk.mark,
            note=note,
            state=state,
            newest=_limit_reports(newest) if is_first else (),
            disk=self.disk_number if is_first and self.is_joining else 0,
        )

    def break_down(self, reason: str, *, by_disk: bool = False) -> None:
        """Stop permanently and report `reason`: a wrong answer would be worse than none."""
        self._journal_order(Order("break down", reason, failure=reason if by_disk else ""))
        self._break(reason, by_disk=by_disk)

    def _fail_order(self, order: Order, error: StorageError) -> None:
        """Journal an order at which the disk has failed, and break down."""
        self._journal_order(order)
        self.error = error
        self._break(order.failure, by_disk=True)

    def _break(self, reason: str, *, by_disk: bool) -> None:
        self.status = "broken"
        self.disk_failed = by_disk
        self.defect = f"disk: {reason}" if by_disk else reason
        crashed = ev.Crashed(self.defect, "everything in memory", disk_failed=by_disk)
        self._publish(self.name, crashed)

    def _renew(self) -> None:
        """Begin with an empty disk, if that is allowed; raises StorageError if it is not."""
        if not self._allow_empty:
            raise StorageError(f"the disk of {self.name} was wiped, so it does not vote again")
        self.disk.renew(empty_disk_records(self.name, self.disk_number))

    # --- inside --------------------------------------------------------------------------

    def _run_turn(
        self, envelopes: Iterable[Envelope], actions: Iterable[Action], now: float
    ) -> float | None:
        cycle = self._cycle
        role = self.role
        if self._has_to_start:
            self._has_to_start = False
            cycle.apply_effects(role.start(now))
        for envelope in envelopes:
            self._consumed += 1
            cycle.receive(envelope, now)
        for action in actions:
            cycle.apply_effects(action(now))
        deadline = role.deadline
        if deadline is not None and deadline <= now:
            cycle.tick(now)
            deadline = role.deadline
        cycle.end_turn(now)
        if self._was_joining:
            self._was_joining = self.is_joining
        return earliest((deadline, cycle.deadline))

    def _drop_messages(self, envelopes: Iterable[Envelope]) -> None:
        """Consume and drop the messages; any left in the inbox would trigger another turn."""
        for envelope in envelopes:
            self._consumed += 1
            if self._traces_messages:
                self._publish(self.name, ev.Lost(envelope.id, envelope.sender, self.status))

    def _journal_turn(self, now: float, failure: str) -> None:
        """Pass the inputs of this turn to `on_input`."""
        disk_results = self._cycle.disk_results
        if self.on_input is not None:
            recorded = tuple(disk_results) if failure or any(disk_results) else ()
            payloads = tuple(self.payloads)
            calls = tuple(self._calls)
            self.on_input(Turn(now, payloads, self._consumed, calls, recorded, failure))
            self.payloads.clear()
            self._calls.clear()
        disk_results.clear()

    def _journal_order(self, order: Order) -> None:
        if self.on_input is not None:
            self.on_input(order)

    def _new_cycle(self) -> NodeCycle:
        return NodeCycle(
            self.role,
            self.disk,
            self._transport,
            self._publish,
            self._sync_after,
            self._traces_messages,
            self._defers_rewrite,
        )


def _counted(count: int, noun: str) -> str:
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"


def _limit_reports(newest: Iterable[AcceptedReport]) -> tuple[AcceptedReport, ...]:
    """Return as many of the newest reports as fit one event, in ascending order of instance."""
    reports: list[AcceptedReport] = []
    budget = MAX_REPORTED_BYTES
    for report in islice(newest, MAX_REPORTED):
        budget -= value_size(report.value)
        if budget < 0:
            break
        reports.append(report)
    return tuple(reversed(reports))
