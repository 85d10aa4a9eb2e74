"""The instance matrix, built from events: each node's state per instance, and the decisions.

Cells are immutable tuples in one table per node. Derived states (a vote for the value that was
later chosen, a promise for a range of instances) are computed on lookup.
"""

from bisect import bisect_left, bisect_right
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from operator import attrgetter
from typing import Any, NamedTuple

from msgspec import Struct

from paxos_engine.roles.assembly.attributes import copy_attributes
from paxos_engine.roles.events import AcceptedValue, Applied, Learned, Promised, Proposed
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import MAX_INSTANCE, NOOP, ZERO, Command, NoOp, ProposalNumber, Value
from paxos_engine.trace.view.coverage import Coverage
from paxos_engine.trace.view.instance_sets import Span
from paxos_engine.trace.view.pages import PagedMap


class CellState(Enum):
    """The state of one instance on one node; the value is the label on screen."""

    EMPTY = "empty"
    PROMISED = "promised"
    PROPOSED = "proposed"
    ACCEPTED = "accepted"
    CHOSEN = "chosen"
    NOOP = "no-op"
    GAP = "gap"
    UNSEEN = "not seen"
    COMPACTED = "compacted"  # by an acceptor whose new disk was admitted with a floor


class Cell(NamedTuple):
    """One cell of the instance matrix.

    On an acceptor PROMISED means promised and nothing accepted, ACCEPTED that it voted, CHOSEN
    (or NOOP) that its vote is for the value that a quorum chose. On a leader PROPOSED means that
    it proposed the value, CHOSEN or NOOP that it has learned it, GAP that it found a hole.
    UNSEEN means that the relevant events are missing, or older than the trace.
    """

    state: CellState
    number: ProposalNumber | None = None
    value: Value | None = None

    @property
    def number_text(self) -> str:
        """The number; empty if there is none, or if another program has not logged it."""
        return "" if self.number in (None, ZERO) else str(self.number)


MIN_INSTANCES_KEPT = 25_000
"""Minimum number of instances in memory; older ones are evicted to bound memory use."""

NO_INSTANCE = MAX_INSTANCE + 1
"""`Matrix.complete_from` while events about any instance may be missing."""

EMPTY_CELL = Cell(CellState.EMPTY)

_DECIDED = (CellState.CHOSEN, CellState.NOOP)

_STATE_AND_NUMBER = attrgetter("state", "number")


class _RangePromises:
    """One acceptor's durable promises for "all instances from n on", sorted by n."""

    __slots__ = ("numbers", "starts")

    def __init__(self) -> None:
        self.starts: list[int] = []
        self.numbers: list[ProposalNumber] = []

    def add(self, first: int, number: ProposalNumber) -> None:
        keep = bisect_left(self.starts, first)
        del self.starts[keep:], self.numbers[keep:]
        self.starts.append(first)
        self.numbers.append(number)

    def copy(self) -> _RangePromises:
        clone = _RangePromises()
        clone.starts = self.starts.copy()
        clone.numbers = self.numbers.copy()
        return clone

    def at(self, instance: int) -> ProposalNumber | None:
        position = bisect_right(self.starts, instance) - 1
        return self.numbers[position] if position >= 0 else None


class _UnsyncedWrite(Struct, frozen=True, gc=False):
    """An unsynced write, with the previous cell to restore after a power cut."""

    mark: int
    instance: int
    before: Cell | None
    vote: AcceptedValue | None


class Matrix:
    """A table of cells by node and instance, updated from trace events.

    A vote counts once a `synced` event of its node covers it. A value is chosen by a quorum of
    distinct acceptors under one number, as in the agreement checker.

    Args:
        kept: the minimum number of instances to keep; None for `MIN_INSTANCES_KEPT`.
    """

    def __init__(self, kept: int | None = None) -> None:
        self.highest = 0
        self.highest_chosen = 0
        self.chosen: PagedMap[tuple[ProposalNumber, Value]] = PagedMap()
        self.chosen_count = 0
        # extra chosen values
        self.conflicts: dict[int, list[tuple[ProposalNumber, Value]]] = {}
        self.duplicates: dict[int, dict[Command, int]] = {}  # instance -> command -> original
        self.early: dict[int, set[Command]] = {}  # instance -> commands skipped as early
        self.version = 0
        self.complete_from = 0  # events about lower instances may be missing
        self.coverage = Coverage()
        self.quorum = 1
        self._cells: dict[str, PagedMap[Cell]] = {}
        self._ranges: dict[str, _RangePromises] = {}
        self._unsynced_ranges: dict[str, list[Promised]] = {}
        self._votes: dict[tuple[int, ProposalNumber, Value], set[str]] = {}
        self._unsynced: dict[str, deque[_UnsyncedWrite]] = {}
        self._dirty: dict[str, dict[int, int]] = {}  # node -> instance -> unsynced writes
        self._asked: dict[int, tuple[str, ...]] = {}  # open instance -> receivers of its accepts
        self._acceptors: tuple[str, ...] = ()
        self._oldest = 0
        self._kept = MIN_INSTANCES_KEPT if kept is None else kept

    def copy(self) -> Matrix:
        """Return an independent copy."""
        clone = Matrix(self._kept)
        copy_attributes(clone, self)
        clone.chosen = self.chosen.copy()
        clone.coverage = self.coverage.copy()
        clone.conflicts = {instance: list(others) for instance, others in self.conflicts.items()}
        clone.duplicates = {instance: done.copy() for instance, done in self.duplicates.items()}
        clone.early = {instance: skipped.copy() for instance, skipped in self.early.items()}
        clone._cells = {node: cells.copy() for node, cells in self._cells.items()}
        clone._ranges = {node: ranges.copy() for node, ranges in self._ranges.items()}
        clone._unsynced_ranges = {node: new.copy() for node, new in self._unsynced_ranges.items()}
        clone._votes = {key: voters.copy() for key, voters in self._votes.items()}
        clone._unsynced = {node: writes.copy() for node, writes in self._unsynced.items()}
        clone._asked = self._asked.copy()
        clone._dirty = {node: dirty.copy() for node, dirty in self._dirty.items()}
        return clone

    @property
    def oldest(self) -> int:
        """The oldest instance that is kept."""
        return max(1, self._oldest)

    def begin(
        self,
        nodes: tuple[str, ...],
        quorum: int,
        leaders: tuple[str, ...] = (),
        acceptors: tuple[str, ...] = (),
    ) -> None:
        """Set the node names, the phase 2 quorum size, and the nodes that `coverage` follows."""
        self.coverage = Coverage((*leaders, *acceptors))
        self._acceptors = acceptors
        self.quorum = quorum
        for name in nodes:
            self._reset_node(name)

    # --- queries -------------------------------------------------------------------------

    def cell(self, node: str, instance: int) -> Cell:
        """Return the state of `instance` on `node`."""
        cells = self._cells.get(node)
        cell = None if cells is None else cells.get(instance)
        if cell is None:
            number = self.promised_at(node, instance)
            return Cell(CellState.PROMISED, number) if number else EMPTY_CELL
        if cell.state is CellState.ACCEPTED:
            decision = self.chosen.get(instance)
            if decision is not None and decision[1] == cell.value:
                return Cell(_decided(decision[1]), cell.number, cell.value)
        return cell

    def known_by(self, instance: int, applied: Iterable[str] = ()) -> int:
        """Return how many leaders have learned the chosen value of `instance`.

        Args:
            instance: the instance.
            applied: the leaders that have applied it. Those without a cell got it from a
                snapshot or from disk, and count too.
        """
        held = filter(None, (cells.get(instance) for cells in self._cells.values()))
        learned = [cell for cell in held if cell.state in _DECIDED]
        decision = self.chosen.get(instance)
        if decision is None:
            return len(learned)
        silent = [name for name in applied if instance not in self._cells.get(name, ())]
        return len(silent) + sum(cell.value == decision[1] for cell in learned)

    def is_unsynced(self, node: str, instance: int) -> bool:
        """Return whether `node` has an unsynced vote or promise for `instance`."""
        if instance in self._dirty.get(node, ()):
            return True
        if instance in self._cells.get(node, ()):
            return False
        return any(
            promise.from_instance <= instance for promise in self._unsynced_ranges.get(node, ())
        )

    def unsynced(self, node: str) -> list[int]:
        """Return the instances for which `node` has unsynced writes."""
        return sorted(self._dirty.get(node, ()))

    def unsynced_values(self, node: str) -> set[int]:
        """Return the instances in which a power cut would take a vote or a learned value."""
        is_acceptor = node in self._acceptors
        writes = self._unsynced.get(node, ())
        return {write.instance for write in writes if write.vote or not is_acceptor}

    def spans(self, node: str, first: int) -> Iterator[Span[tuple[CellState, Any]]]:
        """Return the cells of `node` from `first` on, joined by state and number, newest first."""
        return self._cells[node].spans(first, _STATE_AND_NUMBER)

    def promised_at(self, node: str, instance: int) -> ProposalNumber | None:
        """Return the number of the open-ended promise of `node` that covers `instance`."""
        for promise in reversed(self._unsynced_ranges.get(node, ())):
            if promise.from_instance <= instance:
                return promise.number
        ranges = self._ranges.get(node)
        return ranges.at(instance) if ranges else None

    def highest_vote(self, instance: int) -> Cell | None:
        """Return the highest-numbered vote for `instance` on any node, or None."""
        cells = (rows.get(instance) for rows in self._cells.values())
        votes = [cell for cell in cells if cell is not None and cell.state is CellState.ACCEPTED]
        return max(votes, key=lambda cell: cell.number or ProposalNumber(0, 0), default=None)

    def rows(self, node: str) -> Mapping[int, Cell]:
        """Return the cells that `node` has touched, by instance."""
        return self._cells.get(node, {})

    # --- acceptor events -----------------------------------------------------------------

    def promised(self, node: str, event: Promised) -> None:
        """Record a promise."""
        if event.to_instance is None:
            self._unsynced_ranges[node].append(event)
        elif self.cell(node, event.from_instance).state in (CellState.EMPTY, CellState.PROMISED):
            cell = Cell(CellState.PROMISED, event.number)
            self._write(node, event.from_instance, cell, event.mark, None)
        self.version += 1

    def accepted(self, node: str, event: AcceptedValue) -> None:
        """Record a vote, which counts towards a quorum once it is synced."""
        self._write(node, event.instance, self._vote_cell(event), event.mark, event)

    def synced(self, node: str, mark: int) -> None:
        """Make the writes of `node` up to `mark` durable, and count the votes among them."""
        writes = self._unsynced.get(node)
        if writes:
            while writes and writes[0].mark <= mark:
                written = writes.popleft()
                self._clean(node, written.instance)
                if written.vote is not None:
                    self._count(node, written.vote)
            self.version += 1
        promises = self._unsynced_ranges.get(node)
        if promises:
            for promise in promises:
                if promise.mark <= mark:
                    self._ranges[node].add(promise.from_instance, promise.number)
            self._unsynced_ranges[node] = [promise for promise in promises if promise.mark > mark]
            self.version += 1

    def forget_unsynced(self, node: str) -> int:
        """Roll back the unsynced writes of `node`; return the number of votes lost."""
        writes = self._unsynced[node]
        votes = sum(written.vote is not None for written in writes)
        while writes:
            written = writes.pop()
            self._clean(node, written.instance)
            if written.before is not None and written.instance >= self._oldest:
                self._cells[node].put(written.instance, written.before)
            else:
                self._cells[node].drop(written.instance)
            if written.instance >= self._oldest:
                self._cover(node, written.instance, written.before)
            elif written.vote is None and self.coverage.chosen.span_of(written.instance):
                self.coverage.mark(node, written.instance, is_held=False)
            self.coverage.note_rollback(node, written.instance)
        self._unsynced_ranges[node].clear()
        self.version += 1
        return votes

    def forget_all(self, node: str) -> None:
        """Clear all state of `node` after a disk wipe."""
        self._reset_node(node)
        self.coverage.wipe(node)
        self.version += 1

    # --- leader events -------------------------------------------------------------------

    def proposed(self, node: str, event: Proposed) -> None:
        """Record a leader's proposal."""
        self._put(node, event.instance, Cell(CellState.PROPOSED, event.number, event.value))

    def asked(self, acceptor: str, instance: int) -> None:
        """Record that an accept was sent to an acceptor."""
        if instance <= self.highest_chosen and self.coverage.chosen.span_of(instance):
            self.coverage.unasked[acceptor].discard(instance)
        elif acceptor not in (asked := self._asked.get(instance, ())):
            self._asked[instance] = (*asked, acceptor)

    def learned(self, node: str, event: Learned) -> None:
        """Record a learned value, which a power cut can undo until it is synced."""
        if event.mark:
            before = self._cells[node].get(event.instance)
            self._unsynced[node].append(_UnsyncedWrite(event.mark, event.instance, before, None))
        self._put(node, event.instance, decided_cell(event.number, event.value))
        if event.instance < self._oldest:
            self.coverage.mark(node, event.instance, is_held=True)

    def applied(self, event: Applied) -> None:
        """Record an applied command if it was skipped as a duplicate, or as early."""
        if event.duplicate_of is not None and event.command is not None:
            self.duplicates.setdefault(event.instance, {})[event.command] = event.duplicate_of
            self.version += 1
        elif event.early and event.command is not None:
            self.early.setdefault(event.instance, set()).add(event.command)
            self.version += 1

    def applied_noop(self, node: str, instance: int) -> None:
        """Record that a leader applied a no-op, even one it never learned (a violation)."""
        if self.cell(node, instance).state not in _DECIDED:
            self._put(node, instance, decided_cell(None, NOOP))

    def gap(self, node: str, instance: int) -> None:
        """Record a gap that a leader found."""
        if instance not in self._cells[node]:
            self._put(node, instance, Cell(CellState.GAP))

    # --- recovery from disk --------------------------------------------------------------

    def restored(self, node: str, reports: Iterable[AcceptedReport], *, chosen: bool) -> None:
        """Record the state that `node` recovered from disk, which may predate the trace.

        Args:
            node: the node's name.
            reports: the recovered instances, all durable.
            chosen: True for a leader's learned values, False for an acceptor's votes.
        """
        for instance, number, value in reports:
            if chosen:
                if instance not in self.chosen:
                    self._choose(instance, number, value)
                self.highest_chosen = max(self.highest_chosen, instance)
                self._put(node, instance, decided_cell(number, value))
            else:
                self._put(node, instance, Cell(CellState.ACCEPTED, number, value))

    # --- internals -----------------------------------------------------------------------

    def _reset_node(self, node: str) -> None:
        self._cells[node] = PagedMap()
        self._ranges[node] = _RangePromises()
        self._unsynced_ranges[node] = []
        self._unsynced[node] = deque()
        self._dirty[node] = {}

    def _vote_cell(self, vote: AcceptedValue) -> Cell:
        """Return a cell for `vote`. Equal votes share one, which keeps checkpoints small."""
        cell = Cell(CellState.ACCEPTED, vote.number, vote.value)
        for cells in self._cells.values():
            existing = cells.get(vote.instance)
            if existing is not None and existing == cell:
                return existing
        return cell

    def _write(
        self, node: str, instance: int, cell: Cell, mark: int, vote: AcceptedValue | None
    ) -> None:
        before = self._cells[node].get(instance)
        self._unsynced[node].append(_UnsyncedWrite(mark, instance, before, vote))
        dirty = self._dirty[node]
        dirty[instance] = dirty.get(instance, 0) + 1
        self._put(node, instance, cell)

    def _clean(self, node: str, instance: int) -> None:
        writes = self._dirty[node].pop(instance, 0)
        if writes > 1:
            self._dirty[node][instance] = writes - 1

    def _count(self, node: str, vote: AcceptedValue) -> None:
        if vote.instance < self._oldest and (span := self.coverage.chosen.span_of(vote.instance)):
            # The chosen value is evicted, but all proposals from its number on carry it.
            if span.label is None or vote.number >= span.label:
                self.coverage.mark(node, vote.instance, is_held=True)
            return
        before = self.chosen.get(vote.instance)
        if before is not None and before[1] == vote.value:
            return
        proposal = vote.instance, vote.number, vote.value
        voters = self._votes.setdefault(proposal, set())
        voters.add(node)
        if before is not None and len(voters) == self.quorum:
            self.conflicts.setdefault(vote.instance, []).append((vote.number, vote.value))
            self.coverage.disputed.add(vote.instance)
        elif before is None and len(voters) >= self.quorum:
            self._choose(vote.instance, vote.number, vote.value)
            self.chosen_count += 1
            self.highest_chosen = max(self.highest_chosen, vote.instance)
            del self._votes[proposal]

    def _choose(self, instance: int, number: ProposalNumber, value: Value) -> None:
        self.chosen.put(instance, (number, value))
        self.coverage.choose(instance, number, value)
        asked = self._asked.pop(instance, self._acceptors)  # not every trace has messages
        for node, lacking in self.coverage.lacking.items():
            cell = self._cells[node].get(instance)
            if _holds(cell, value):
                continue
            lacking.add(instance)
            if _is_vote(cell):
                self.coverage.outvoted[node].add(instance)
            elif node not in asked and node in self._acceptors:
                self.coverage.unasked[node].add(instance)

    def _cover(self, node: str, instance: int, cell: Cell | None) -> None:
        """Tell the coverage of a changed cell, if its instance is chosen."""
        decision = self.chosen.get(instance)
        if decision is not None:
            is_held = _holds(cell, decision[1])
            is_outvoted = not is_held and _is_vote(cell)
            self.coverage.mark(node, instance, is_held=is_held, is_outvoted=is_outvoted)

    def _put(self, node: str, instance: int, cell: Cell) -> None:
        self._cells[node].put(instance, cell)
        if instance <= self.highest_chosen:
            self._cover(node, instance, cell)
        if instance > self.highest:
            self.highest = instance
        self.version += 1
        if self.highest - self._oldest > 2 * self._kept:
            self._evict_before(self.highest - self._kept)

    def _evict_before(self, instance: int) -> None:
        self._oldest = instance
        self.chosen.drop_before(instance)
        for cells in self._cells.values():
            cells.drop_before(instance)
        tables: list[dict[int, Any]] = [self.duplicates, self.early, self.conflicts, self._asked]
        for table in tables:
            for old in [number for number in table if number < instance]:
                del table[old]
        for key in [key for key in self._votes if key[0] < instance]:
            del self._votes[key]


def decided_cell(number: ProposalNumber | None, value: Value) -> Cell:
    """Return the cell of a node that has learned `value`."""
    return Cell(_decided(value), number, value)


def _holds(cell: Cell | None, value: Value) -> bool:
    """Return whether a node with this cell has accepted or learned `value`."""
    return cell is not None and cell.state is not CellState.PROPOSED and cell.value == value


def _is_vote(cell: Cell | None) -> bool:
    return cell is not None and cell.state is CellState.ACCEPTED


def _decided(value: Value) -> CellState:
    return CellState.NOOP if type(value) is NoOp else CellState.CHOSEN
