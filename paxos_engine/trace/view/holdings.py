"""What one node itself has of the instances, as runs of like ones.

The matrix also knows what the other nodes have, and which votes belong to a chosen value. None of
that gets into a run. A node that has crashed has what it would restore from its disk.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum, auto
from itertools import groupby, pairwise
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.matrix import EMPTY_CELL, Cell, CellState
from paxos_engine.trace.view.nodeview import NodeView

MAX_RUNS: Final = 48
"""The newest runs that are told apart. A lossy network makes thousands, and the rest is counted."""


class Holding(Enum):
    """What a node has of an instance."""

    CHOSEN = auto()  # a leader knows the chosen value, or has it in a snapshot
    PROPOSED = auto()  # by a primary, under its present number
    VOTED = auto()
    NOTHING = auto()
    COMPACTED = auto()  # by an acceptor
    UNSEEN = auto()


class Run(NamedTuple):
    """Consecutive instances of one node.

    Args:
        first: the lowest instance.
        last: the highest instance.
        holding: what the node has of them.
        number: of the votes or proposals; None if they differ, or are no longer known.
        votes: how many votes for each proposal have reached the leader; None if that is not known.
        lacking: of how many instances it has nothing, in a run that joins several.
        unsynced: how many votes a power cut would take. A chosen value is safe without a sync.
        is_stale: whether missing events may have replaced these votes.
    """

    first: int
    last: int
    holding: Holding
    number: ProposalNumber | None = None
    votes: int | None = None
    lacking: int = 0
    unsynced: int = 0
    is_stale: bool = False

    @property
    def size(self) -> int:
        """The number of instances."""
        return self.last - self.first + 1

    @property
    def is_uniform(self) -> bool:
        """Whether the run says the same of each instance, so that it can be split."""
        return not self.lacking and self.unsynced in (0, self.size)

    def part(self, first: int, last: int) -> Run:
        """Return some instances of a uniform run."""
        unsynced = last - first + 1 if self.unsynced else 0
        return Run(first, last, self.holding, self.number, self.votes, 0, unsynced, self.is_stale)


def runs_of(view: ClusterView, node: NodeView) -> list[Run]:
    """Return the runs of a leader or an acceptor, from instance 1 to the last that it has."""
    runs = _leader_runs(view, node) if node.role == "leader" else _acceptor_runs(view, node)
    runs = _join_equal(_with_unseen(view, node, runs))
    return runs[:-1] if runs and runs[-1].holding is Holding.NOTHING else runs


def own_cell(view: ClusterView, node: NodeView, runs: Sequence[Run], instance: int) -> Cell:
    """Return the view's cell of a node, without what only others know. `runs` are the node's."""
    cell = view.cell(node.name, instance)
    at = bisect_left(runs, instance, key=attrgetter("last"))
    holding = runs[at].holding if at < len(runs) else Holding.NOTHING
    if holding is Holding.COMPACTED:
        return Cell(CellState.COMPACTED)
    if cell.state in (CellState.UNSEEN, CellState.PROMISED):
        return cell
    if holding is Holding.NOTHING:
        is_gap = node.role == "leader" and at < len(runs)
        return Cell(CellState.GAP) if is_gap else EMPTY_CELL
    if node.role == "acceptor" and cell.value is not None:
        return cell._replace(state=CellState.ACCEPTED)
    return cell


def own_value(view: ClusterView, node: NodeView, run: Run) -> Value | None:
    """Return the value that a node has for the last instance of a run; None if it keeps none."""
    cell = view.matrix.rows(node.name).get(run.last)
    if cell is None or run.last <= max(node.compacted, node.snapshot):
        return None
    if run.holding is Holding.NOTHING:  # the cell may be a proposal that its leader has given up
        return None
    return cell.value if _holding(node, cell.state, cell.number) is run.holding else None


def split(runs: Iterable[Run], starts: Sequence[int]) -> list[Run]:
    """Let a run begin at each of the ascending `starts`, except within one that is not uniform."""
    parts = []
    for run in runs:
        inner = starts[bisect_right(starts, run.first) : bisect_right(starts, run.last)]
        if inner and run.is_uniform:
            bounds = pairwise((run.first, *inner, run.last + 1))
            parts += [run.part(first, stop - 1) for first, stop in bounds]
        else:
            parts.append(run)
    return parts


def _acceptor_runs(view: ClusterView, node: NodeView) -> list[Run]:
    runs = [Run(1, node.compacted, Holding.COMPACTED)] if node.compacted else []
    runs += _stored_runs(view, node, node.compacted + 1, Holding.VOTED)
    if node.forgotten:
        runs = [
            Run(run.first, run.last, Holding.NOTHING) if run.first in node.forgotten else run
            for run in split(runs, _bounds(sorted(node.forgotten)))
        ]
    return _with_unsynced(runs, sorted(view.matrix.unsynced_values(node.name)))


def _leader_runs(view: ClusterView, node: NodeView) -> list[Run]:
    known = max(node.applied_up_to, node.chosen_up_to)
    if node.rolled_back_to is not None:
        known = node.rolled_back_to
    runs = [Run(1, known, Holding.CHOSEN)] if known else []
    for run in _stored_runs(view, node, known + 1, Holding.CHOSEN):
        if run.holding is Holding.PROPOSED:
            runs += _by_votes(node, run)
        else:
            runs.append(run)
    return runs


def _stored_runs(view: ClusterView, node: NodeView, first: int, usual: Holding) -> list[Run]:
    """Return the runs from `first` on: the newest from the cells, and one that counts the rest."""
    start = max(first, view.matrix.oldest)
    rest = view.matrix.highest  # the instances up to this one are in no run yet
    newest_first: list[Run] = []
    held = 0
    for low, high, (state, number) in view.matrix.spans(node.name, start):
        holding = _holding(node, state, number)
        if len(newest_first) < MAX_RUNS:
            if high < rest:
                newest_first.append(Run(high + 1, rest, Holding.NOTHING))
            has_number = holding in (Holding.VOTED, Holding.PROPOSED)
            newest_first.append(Run(low, high, holding, number if has_number else None))
            rest = low - 1
        elif holding is usual:
            held += high - low + 1
    if not held and start <= rest:
        newest_first.append(Run(start, rest, Holding.NOTHING))
        rest = start - 1
    if first <= rest:
        held += _count_evicted(view, node, first, start - 1)
        counted = Run(first, rest, usual, lacking=rest - first + 1 - held)
        newest_first.append(counted if held else Run(first, rest, Holding.NOTHING))
    return newest_first[::-1]


def _holding(node: NodeView, state: CellState, number: ProposalNumber | None) -> Holding:
    if state is CellState.ACCEPTED:
        return Holding.VOTED
    if state is CellState.CHOSEN or state is CellState.NOOP:
        return Holding.CHOSEN
    if state is CellState.PROPOSED and node.is_primary and number == node.number:
        return Holding.PROPOSED
    return Holding.NOTHING


def _count_evicted(view: ClusterView, node: NodeView, first: int, last: int) -> int:
    """Return in how many evicted instances a node has a vote, or knows the chosen value."""
    coverage = view.matrix.coverage
    lacking = coverage.lacking[node.name].count(first, last)
    outvoted = coverage.outvoted[node.name].count(first, last)
    return coverage.chosen.count(first, last) - lacking + outvoted


def _by_votes(node: NodeView, proposals: Run) -> Iterator[Run]:
    """Split a leader's proposals by the number of votes that it has heard."""
    heard = map(node.voters.get, range(proposals.first, proposals.last + 1))
    first = proposals.first
    for votes, group in groupby(None if voters is None else len(voters) for voters in heard):
        stop = first + len(list(group))
        yield Run(first, stop - 1, Holding.PROPOSED, proposals.number, votes)
        first = stop


def _with_unsynced(runs: list[Run], instances: Sequence[int]) -> list[Run]:
    """Mark the ascending `instances` as not synced."""
    if not instances:
        return runs
    marked = []
    for run in split(runs, _bounds(instances)):
        count = bisect_right(instances, run.last) - bisect_left(instances, run.first)
        is_vote = run.holding is Holding.VOTED
        marked.append(run._replace(unsynced=count) if is_vote else run)
    return marked


def _with_unseen(view: ClusterView, node: NodeView, runs: list[Run]) -> list[Run]:
    """Take back what the runs say about instances whose events may be missing."""
    stale_up_to = min(view.matrix.complete_from - 1, view.highest_instance)
    unseen_up_to = max(stale_up_to, view.before_trace if node.role == "acceptor" else 0)
    if unseen_up_to <= 0 or node.standing == "wiped":
        return runs
    end = runs[-1].last if runs else 0
    if end < unseen_up_to:
        runs = [*runs, Run(end + 1, unseen_up_to, Holding.NOTHING)]
    checked = []
    for run in split(runs, sorted({stale_up_to + 1, unseen_up_to + 1})):
        if run.first <= unseen_up_to and (run.holding is Holding.NOTHING or run.lacking):
            checked.append(Run(run.first, run.last, Holding.UNSEEN))
        elif run.first <= stale_up_to and run.holding is Holding.VOTED:
            checked.append(run._replace(is_stale=True))
        else:
            checked.append(run)
    return checked


def _join_equal(runs: Iterable[Run]) -> list[Run]:
    joined: list[Run] = []
    for run in runs:
        if joined and _are_alike(joined[-1], run):
            joined[-1] = run.part(joined[-1].first, run.last)
        else:
            joined.append(run)
    return joined


def _are_alike(one: Run, other: Run) -> bool:
    return one.is_uniform and other.is_uniform and one.part(1, 1) == other.part(1, 1)


def _bounds(instances: Sequence[int]) -> list[int]:
    """Return where each group of consecutive `instances` begins, and where the others go on."""
    return sorted(set(instances) ^ {instance + 1 for instance in instances})
