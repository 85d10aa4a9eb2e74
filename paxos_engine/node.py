"""A node, between its driver and its role: its status, and what failures do to it.

A driver (a thread over UDP, or the simulator's clock) gives it messages and the time. What a crash
forgets, what a disk restores and which node may then take part is decided here, once for both
drivers.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from itertools import islice
from typing import Final, Literal, TypeAlias

from paxos_engine.cycle import NodeCycle, Publish, Transport
from paxos_engine.inputs import Aside, Call, Input, Order, Turn, carry_out, written_off
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    Effects,
    PromiseRecord,
    Record,
    Role,
)
from paxos_engine.roles.events import (
    Crashed,
    Failed,
    Lost,
    Paused,
    Recovered,
    Restarted,
    Resumed,
    Synced,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import AcceptedReport, Envelope
from paxos_engine.roles.values import value_size
from paxos_engine.storage.disk import EMPTY_NOTE, Disk, DiskFailure, StorageError

Action: TypeAlias = Callable[[float], Effects]
"""A call into the role: now -> effects. What a replay has to repeat goes through `Node.call`."""

Write: TypeAlias = Callable[[Input], None]
"""Called with each input of a node, in order."""

Status: TypeAlias = Literal["up", "failed", "paused", "crashed", "broken"]
"""What a node can do: a failed one neither sends nor receives but keeps its memory, a paused one
does not run, a crashed one has lost its memory, and a broken one has a failed disk or a defect."""

TOLD: Final = 500
TOLD_BYTES: Final = 100_000
"""Instances, and bytes of their values, that a node tells of its disk where a trace begins."""

CRASHES: Final = ("crash", "power cut", "wipe")


class Node:
    """One node, without a thread or a clock of its own.

    Args:
        make: makes the role, at the start and after each crash.
        disk: where its records go; it survives crashes.
        transport: how its messages leave.
        publish: how the trace is told.
        sync_after: seconds for which a sync may wait for more records (a slow disk).
        allow_empty: let it come back with an empty disk after a wipe. Unsafe, and said so.
        tells_messages: whether what becomes of the messages to it is published.

    `write` is told what goes into it, if it is set; whoever sets it adds what comes to `letters`.
    """

    def __init__(
        self,
        make: Callable[[], Role],
        disk: Disk,
        transport: Transport,
        publish: Publish,
        sync_after: Callable[[], float] = lambda: 0.0,
        allow_empty: bool = False,
        tells_messages: bool = True,
    ) -> None:
        self.write: Write | None = None
        self.letters: list[bytes] = []  # the datagrams that have come since the last turn
        self._taken = 0  # messages of this turn
        self._calls: list[Call] = []  # of this turn
        self._in_turn = False
        self.standing: Status = "up"
        self.defect = ""  # why it is broken
        self.error: BaseException | None = None  # the exception behind `defect`
        self.disk = disk
        self.lives = 1  # how often its role was made
        self.role = make()
        self._make = make
        self._transport = transport
        self._publish = publish
        self._sync_after = sync_after
        self._allow_empty = allow_empty
        self._tells_messages = tells_messages
        self._cycle = self._new_cycle()
        self._has_to_start = True

    @property
    def name(self) -> str:
        """The node id."""
        return self.role.name

    @property
    def deadline(self) -> float | None:
        """When the next turn has something to do, if no message comes before."""
        if self.standing != "up":
            return None
        tick_at, sync_at = self.role.deadline, self._cycle.sync_at
        if tick_at is None or sync_at is None:
            return sync_at if tick_at is None else tick_at
        return min(tick_at, sync_at)

    @property
    def holds_back(self) -> bool:
        """Whether its messages wait for its disk."""
        return self._cycle.holds_back

    def turn(self, envelopes: Iterable[Envelope], actions: Iterable[Action], now: float) -> None:
        """Handle messages, carry out actions, do what is due, sync once, and send.

        A node that is not up loses the messages. A paused one must not be given any.
        """
        self._taken, self._in_turn = 0, True
        failure = ""
        try:
            if self.standing == "up":
                self._take_turn(envelopes, actions, now)
            else:
                self._lose(envelopes)
        except DiskFailure as error:
            failure, self.error = str(error), error
        finally:
            self._in_turn = False
            self._write_turn(now, failure)
        if failure:
            self._break(f"disk: {failure}")

    def resume(self, other: Node) -> None:
        """Continue from the state of another node between two turns.

        The role has to be a copy of that node's; what is on its disk is not copied.
        """
        self.standing, self.defect, self.lives = other.standing, other.defect, other.lives
        self._has_to_start = other._has_to_start
        self._cycle.resume(other._cycle)

    def call(self, call: Call, now: float) -> Effects:
        """Call the role, and record that as an input.

        An action of a turn does so, and the effects are carried out. Those of a call between two
        turns are left to the caller.
        """
        if self.write is not None:
            if self._in_turn:
                self._calls.append(call)
            else:
                self.write(Aside(now, call))
        return carry_out(call, self.role, now)

    def forgets(self, kind: str) -> str:
        """Say in one line what a crash of this kind would forget now."""
        counts = Counter(_word(record) for record in [*self.disk.pending])
        unsynced = ", ".join(f"{n} {word}{'s' if n > 1 else ''}" for word, n in counts.items())
        waiting = f"{unsynced} not yet on disk" if unsynced else "nothing else: all is on disk"
        match kind:
            case "wipe":
                held = self.disk.held
                return f"its memory and its disk: {held} record{'' if held == 1 else 's'} on it"
            case "power cut":
                return f"its memory, and {waiting}"
            case _:
                return f"its memory; {waiting}, but written" if unsynced else "its memory"

    # --- failures ------------------------------------------------------------------------

    def fail(self) -> None:
        """Stop sending and receiving, and keep the memory. A broken node stays broken."""
        if self.standing == "broken":
            return
        self._note(Order("fail"))
        self.standing = "failed"
        self._publish(self.name, Failed())

    def pause(self) -> None:
        """Stop running."""
        if self.standing == "broken":
            return
        self._note(Order("pause"))
        self.standing = "paused"
        self._publish(self.name, Paused())

    def crash(self, kind: str) -> None:
        """Lose the memory (`crash`), unsynced records too (`power cut`), or the disk (`wipe`)."""
        if self.standing == "broken":
            return
        self.standing = "crashed"
        forgotten = self.forgets(kind)
        if kind == "wipe":
            try:
                self.disk.wipe()
            except StorageError as error:
                self._note(Order(kind, failure=str(error)))
                self.error = error
                self._break(f"disk: {error}")
                return
        elif kind == "power cut":
            self.disk.power_cut()
        self._publish(self.name, Crashed(kind, forgotten))
        # Nothing of the old memory may speak any more: neither the role, nor what it had said and
        # was held back until a sync.
        self.lives += 1
        self.role = self._make()
        self._cycle = self._new_cycle()
        self._note(Order(kind, written_off=written_off(self.role)))

    def recover(self) -> None:
        """Come back: failed or paused with the memory, crashed with what the disk holds."""
        match self.standing:
            case "crashed":
                self.restore()
            case "failed":
                self._note(Order("recover"))
                self.standing, self._has_to_start = "up", True
                self._publish(self.name, Recovered())
            case "paused":
                self._note(Order("recover"))
                self.standing = "up"
                self._publish(self.name, Resumed())

    def restore(self, note: str = "", *, is_first: bool = False) -> None:
        """Give the role what the disk holds, what was written but not synced included.

        Args:
            note: what is unusual about the disk.
            is_first: whether the trace begins with it, and has told nothing of what the disk holds.
        """
        disk, role, self.standing = self.disk, self.role, "up"
        mark, held, failure = disk.mark, None, ""
        answers: list[int | float] = []
        try:
            if disk.wiped:
                self._renew()
                answers.append(0)
                note = EMPTY_NOTE
            unsynced = len(disk.pending)
            if unsynced:
                answers.append(written := disk.sync())
                self._publish(self.name, Synced(disk.mark, unsynced, written, disk.kind))
            held = disk.records()
            role.restore(held, disk.mark)
        except StorageError as error:
            failure, self.error = str(error), error
        self._note(Order("restore", note, is_first, mark, held, (), answers, failure))
        if failure:
            self._break(f"disk: {failure}")
            return
        self._has_to_start = True
        promised, accepted, applied, state = None, 0, 0, ""
        newest: Iterable[AcceptedReport] = ()
        if isinstance(role, PaxosAcceptor):
            promised, accepted = role.highest, role.votes
            newest = role.newest()
        elif isinstance(role, PaxosLeader):
            applied, state = role.log.applied_up_to, role.log.state
            newest = role.log.newest()
        told = _as_many_as_told(newest) if is_first else ()
        self._publish(
            self.name, Restarted(promised, accepted, applied, disk.mark, note, state, told)
        )

    def break_down(self, reason: str) -> None:
        """Stop for good, and say why: a wrong answer would be worse than none."""
        self._note(Order("break down", reason))
        self._break(reason)

    def _break(self, reason: str) -> None:
        self.standing, self.defect = "broken", reason
        self._publish(self.name, Crashed(reason, "everything in memory"))

    def _renew(self) -> None:
        """Begin with an empty disk, if that is allowed; raises StorageError if it is not."""
        if not self._allow_empty:
            raise StorageError(f"the disk of {self.name} was wiped, so it does not vote again")
        self.disk.renew()

    # --- inside --------------------------------------------------------------------------

    def _take_turn(
        self, envelopes: Iterable[Envelope], actions: Iterable[Action], now: float
    ) -> None:
        cycle, role = self._cycle, self.role
        if self._has_to_start:
            self._has_to_start = False
            cycle.take(role.start(now))
        for envelope in envelopes:
            self._taken += 1
            cycle.receive(envelope, now)
        for action in actions:
            cycle.take(action(now))
        deadline = role.deadline
        if deadline is not None and deadline <= now:
            cycle.tick(now)
        cycle.end_turn(now)

    def _lose(self, envelopes: Iterable[Envelope]) -> None:
        """Take what has come in any case: what is left would call for a turn again."""
        for envelope in envelopes:
            self._taken += 1
            if self._tells_messages:
                self._publish(self.name, Lost(envelope.id, envelope.sender, self.standing))

    def _write_turn(self, now: float, failure: str) -> None:
        """Write down what went into this turn."""
        answers = self._cycle.answers
        if self.write is not None:
            given = tuple(answers) if failure or any(answers) else ()
            letters, calls = tuple(self.letters), tuple(self._calls)
            self.write(Turn(now, letters, self._taken, calls, given, failure))
            self.letters.clear()
            self._calls.clear()
        answers.clear()

    def _note(self, order: Order) -> None:
        if self.write is not None:
            self.write(order)

    def _new_cycle(self) -> NodeCycle:
        return NodeCycle(
            self.role,
            self.disk,
            self._transport,
            self._publish,
            self._sync_after,
            self._tells_messages,
        )


def _as_many_as_told(newest: Iterable[AcceptedReport]) -> tuple[AcceptedReport, ...]:
    """Return the first reports, as many as one event carries, in the order of their instances."""
    told: list[AcceptedReport] = []
    left = TOLD_BYTES
    for report in islice(newest, TOLD):
        left -= value_size(report.value)
        if left < 0:
            break
        told.append(report)
    return tuple(reversed(told))


def _word(record: Record) -> str:
    match record:
        case PromiseRecord():
            return "promise"
        case AcceptRecord():
            return "accepted value"
        case ChosenRecord():
            return "chosen value"
        case _:
            return "record"
