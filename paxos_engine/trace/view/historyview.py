"""Per-instance queries on a view: each node's state, and the chosen value."""

from collections.abc import Callable, Collection, Mapping
from typing import NamedTuple

from paxos_engine.roles.values import Command, ProposalNumber, Value
from paxos_engine.trace.view.matrix import EMPTY_CELL, Cell, CellState, Matrix, decided_cell
from paxos_engine.trace.view.nodeview import NodeView


class _EvictedInstances(NamedTuple):
    """How to load the matrix around an evicted instance, and what to say if that fails."""

    load: Callable[[int], Matrix | None]
    text: str


class HistoryView:
    """Answers queries about instances, loading evicted ones from the recording.

    Args:
        older: loads the matrix around an evicted instance; returns None if it is not recorded.
        past: text that completes "instances before N ...", about evicted instances.
        kept: the minimum number of instances in memory; None for a live cluster's default.
    """

    def __init__(self, older: Callable[[int], Matrix | None], past: str, kept: int | None) -> None:
        self._evicted_instances = _EvictedInstances(older, past)
        self.nodes: dict[str, NodeView] = {}
        self.matrix = Matrix(kept)
        self.before_trace = 0  # instances that were applied before this trace began

    def replace_older(
        self, older: Callable[[int], Matrix | None], past: str
    ) -> Callable[[int], Matrix | None]:
        """Load evicted instances with `older` from now on; return the previous function."""
        previous = self._evicted_instances.load
        self._evicted_instances = _EvictedInstances(older, past)
        return previous

    @property
    def leaders(self) -> list[NodeView]:
        """The leaders, in ascending rank."""
        return [node for node in self.nodes.values() if node.role == "leader"]

    @property
    def highest_instance(self) -> int:
        """The highest instance that any node has touched."""
        return max(self.matrix.highest, self.before_trace)

    @property
    def chosen_count(self) -> int:
        """The number of instances in which a quorum has voted for a value."""
        return self.matrix.chosen_count

    def cell(self, node: str, instance: int) -> Cell:
        """Return the state of `instance` on `node`."""
        matrix = self._matrix_of(instance)
        if matrix is None:
            return Cell(CellState.UNSEEN)
        cell = matrix.cell(node, instance)
        if matrix is not self.matrix:
            cell = self._updated(cell, node, instance)
        holder = self.nodes.get(node)
        if holder is None:
            return cell
        if instance <= holder.floor:
            return Cell(CellState.COMPACTED)
        if holder.role == "acceptor" and holder.has_lost_its_disk:
            return EMPTY_CELL  # a matrix from the recording has the votes of the old disk
        if instance < matrix.complete_from and (
            cell.value is None or cell.state is CellState.PROPOSED
        ):
            if instance <= holder.applied_up_to and instance in matrix.chosen:
                return self._leaders_cell(holder, instance)
            return Cell(CellState.UNSEEN)
        if cell.value is None and instance <= self.before_trace and instance not in matrix.chosen:
            return Cell(CellState.UNSEEN)
        is_pending = cell.state in (CellState.GAP, CellState.PROPOSED)
        if is_pending and instance <= holder.applied_up_to and instance in matrix.chosen:
            return self._leaders_cell(holder, instance)
        if cell.state is not CellState.EMPTY:
            return cell
        if holder.role == "leader":
            return self._leaders_cell(holder, instance)
        return cell

    def _updated(self, cell: Cell, node: str, instance: int) -> Cell:
        """Correct an evicted cell, if its node has gained or lost the chosen value since."""
        coverage = self.matrix.coverage
        value = self.chosen_value(instance)
        if value is None or node not in coverage.lacking or not coverage.chosen.span_of(instance):
            return cell
        had_value = cell.value == value and cell.state is not CellState.PROPOSED
        if instance not in coverage.lacking[node]:
            return cell if had_value else decided_cell(None, value)
        is_lost = had_value and instance >= self.matrix.complete_from
        return EMPTY_CELL if is_lost else cell

    def _leaders_cell(self, leader: NodeView, instance: int) -> Cell:
        """Infer a leader's cell for an instance about which it has emitted no event."""
        if instance <= leader.applied_up_to:  # it came with a snapshot
            value = self.chosen_value(instance)
            return decided_cell(self.chosen_number(instance), value) if value else EMPTY_CELL
        if leader.status != "up":  # it has not heard of the later instances either
            return EMPTY_CELL
        return Cell(CellState.GAP) if instance < self.matrix.highest_chosen else EMPTY_CELL

    def is_unsynced(self, node: str, instance: int) -> bool:
        """Return whether `node` has an unsynced vote or promise for `instance`."""
        return instance >= self.matrix.oldest and self.matrix.is_unsynced(node, instance)

    def candidate(self, instance: int) -> Value | None:
        """Return the value of the highest-numbered vote; None if decided or without votes."""
        matrix = self._matrix_of(instance)
        if matrix is None or instance in matrix.chosen:
            return None
        vote = matrix.highest_vote(instance)
        return vote.value if vote else None

    def chosen_value(self, instance: int) -> Value | None:
        """Return the value chosen for `instance`, even if no leader has learned it yet."""
        return next((value for _, value in self.chosen_values(instance)), None)

    def chosen_values(self, instance: int) -> list[tuple[ProposalNumber, Value]]:
        """Return all values chosen for `instance`; more than one is a safety violation."""
        matrix = self._matrix_of(instance)
        found = matrix.chosen.get(instance) if matrix else None
        return [found, *matrix.conflicts.get(instance, ())] if matrix and found else []

    def chosen_number(self, instance: int) -> ProposalNumber | None:
        """Return the number under which `instance` was decided."""
        return next((number for number, _ in self.chosen_values(instance)), None)

    def done_before(self, instance: int) -> Mapping[Command, int]:
        """Map each duplicate command in `instance` to the instance that first applied it.

        The result is 0 for a command whose original instance is no longer known.
        """
        matrix = self._matrix_of(instance)
        return matrix.duplicates.get(instance, {}) if matrix else {}

    def chosen_early(self, instance: int) -> Collection[Command]:
        """Return the commands without effect in `instance`, because earlier ones were missing."""
        matrix = self._matrix_of(instance)
        return matrix.early.get(instance, ()) if matrix else ()

    def known_by(self, instance: int) -> int:
        """Return how many leaders have learned `instance`."""
        matrix = self._matrix_of(instance)
        if matrix is not self.matrix:
            states = (self.cell(node.name, instance).state for node in self.leaders)
            return sum(state in (CellState.CHOSEN, CellState.NOOP) for state in states)
        applied = [node.name for node in self.leaders if node.applied_up_to >= instance]
        return matrix.known_by(instance, applied)

    def is_incomplete(self, instance: int) -> bool:
        """Return whether events about `instance` may be missing, so that absence proves nothing."""
        matrix = self._matrix_of(instance)
        return matrix is not None and instance < matrix.complete_from

    def is_kept(self, instance: int) -> bool:
        """Return whether `instance` is still available, in memory or in the recording."""
        return self._matrix_of(instance) is not None

    @property
    def scope(self) -> str:
        """A short note on the instances evicted from memory; empty if there are none."""
        oldest = self.matrix.oldest
        if oldest <= self.before_trace + 1:
            return ""
        return f"instances before {oldest:,} {self._evicted_instances.text}"

    def _matrix_of(self, instance: int) -> Matrix | None:
        return (
            self.matrix
            if instance >= self.matrix.oldest
            else self._evicted_instances.load(instance)
        )
