"""What a view tells of each instance: who holds what of it, and what was chosen."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from paxos_engine.roles.values import Command, ProposalNumber, Value
from paxos_engine.trace.matrix import EMPTY_CELL, Cell, CellState, Matrix, decided_cell
from paxos_engine.trace.nodeview import NodeView


class HistoryView:
    """The instances of a history, also those that are only in a recording any more.

    Args:
        older: returns the rows around an instance that is no longer kept here, if they are
            recorded.
        past: what becomes of instances that are no longer kept here, as words behind "they".
        kept: how many instances are kept here at least; None for what suits a live cluster.
    """

    def __init__(self, older: Callable[[int], Matrix | None], past: str, kept: int | None) -> None:
        self._older = older
        self._past = past
        self.nodes: dict[str, NodeView] = {}
        self.matrix = Matrix(kept)
        self.before_trace = 0  # instances that were applied before this trace began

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
        """How many instances are chosen, by the votes."""
        return self.matrix.chosen_count

    def cell(self, node: str, instance: int) -> Cell:
        """Return what `node` holds for `instance`."""
        matrix = self._matrix_of(instance)
        if matrix is None:
            return Cell(CellState.UNSEEN)
        cell = matrix.cell(node, instance)
        holder = self.nodes.get(node)
        if holder is None:
            return cell
        if instance < matrix.complete_from and (
            cell.value is None or cell.state is CellState.PROPOSED
        ):
            if instance <= holder.applied_up_to and instance in matrix.chosen:
                return self._leaders_cell(holder, instance)
            return Cell(CellState.UNSEEN)
        if cell.value is None and instance <= self.before_trace and instance not in matrix.chosen:
            return Cell(CellState.UNSEEN)
        if cell.state is not CellState.EMPTY:
            return cell
        if holder.role == "leader":
            return self._leaders_cell(holder, instance)
        return cell

    def _leaders_cell(self, leader: NodeView, instance: int) -> Cell:
        """Return what a leader holds for an instance of which it has never said anything."""
        if instance <= leader.applied_up_to:  # it came with a snapshot
            value = self.chosen_value(instance)
            return decided_cell(self.chosen_number(instance), value) if value else EMPTY_CELL
        return Cell(CellState.GAP) if instance < self.matrix.highest_chosen else EMPTY_CELL

    def is_unsynced(self, node: str, instance: int) -> bool:
        """Say whether what `node` holds for `instance` is not durable yet."""
        return instance >= self.matrix.oldest and self.matrix.is_unsynced(node, instance)

    def candidate(self, instance: int) -> Value | None:
        """Return the value of the highest vote where nothing is chosen yet, None without any."""
        matrix = self._matrix_of(instance)
        if matrix is None or instance in matrix.chosen:
            return None
        vote = matrix.highest_vote(instance)
        return vote.value if vote else None

    def chosen_value(self, instance: int) -> Value | None:
        """Return what a quorum chose for `instance`, whoever knows it."""
        matrix = self._matrix_of(instance)
        found = matrix.chosen.get(instance) if matrix else None
        return found[1] if found else None

    def chosen_values(self, instance: int) -> list[tuple[ProposalNumber, Value]]:
        """Return every value that a quorum chose for `instance`: two where the rules are broken."""
        matrix = self._matrix_of(instance)
        found = matrix.chosen.get(instance) if matrix else None
        return [found, *matrix.conflicts.get(instance, ())] if matrix and found else []

    def chosen_number(self, instance: int) -> ProposalNumber | None:
        """Return the number under which `instance` was decided."""
        matrix = self._matrix_of(instance)
        found = matrix.chosen.get(instance) if matrix else None
        return found[0] if found else None

    def done_before(self, instance: int) -> Mapping[Command, int]:
        """Return the commands of `instance` that had no effect there, and where they had it.

        That is 0 where nobody remembers it.
        """
        matrix = self._matrix_of(instance)
        return matrix.again.get(instance, {}) if matrix else {}

    def known_by(self, instance: int) -> int:
        """Return how many leaders have learned `instance`."""
        matrix = self._matrix_of(instance)
        applied = [node.name for node in self.leaders if node.applied_up_to >= instance]
        return matrix.known_by(instance, applied) if matrix else 0

    def is_incomplete(self, instance: int) -> bool:
        """Return whether events about `instance` may be missing, so that absence proves nothing."""
        matrix = self._matrix_of(instance)
        return matrix is not None and instance < matrix.complete_from

    def is_kept(self, instance: int) -> bool:
        """Say whether anything can still be told of `instance`."""
        return self._matrix_of(instance) is not None

    @property
    def scope(self) -> str:
        """Say in a few words which instances can be looked at; empty while all of them can."""
        oldest = self.matrix.oldest
        if oldest <= self.before_trace + 1:
            return ""
        return f"instances before {oldest:,} {self._past}"

    def _matrix_of(self, instance: int) -> Matrix | None:
        return self.matrix if instance >= self.matrix.oldest else self._older(instance)
