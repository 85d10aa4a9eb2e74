"""Counts what is chosen in a stretch of consecutive instances, and what each node has of it."""

from __future__ import annotations

from typing import Final, NamedTuple

from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.view.absences import AbsenceCause
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.nodeview import NodeView

MAX_LISTED_NUMBERS: Final = 2


class Share(NamedTuple):
    """What one node has of the chosen instances of a stretch. Each counts in one field."""

    held: int = 0
    missed: int = 0
    compacted: int = 0  # by an acceptor whose new disk was admitted with a floor
    unseen: int = 0


class Stretch(NamedTuple):
    """The counts of the instances from `first` to `last`."""

    first: int
    last: int
    chosen: int
    open: int
    unseen: int  # whether they are chosen was not seen
    numbers: tuple[ProposalNumber, ...]  # of the decisions, ascending; empty if some are forgotten
    shares: dict[str, Share]


def count_stretch(view: ClusterView, first: int, last: int) -> Stretch:
    """Return the counts of a stretch. They need no cells, so evicted instances count too."""
    coverage = view.matrix.coverage
    spans = coverage.chosen.between(first, last)
    chosen = sum(span.size for span in spans)
    certain = range(max(first, first_certain(view)), last + 1)
    still_open = len(certain) - coverage.chosen.count(certain.start, last)
    unseen = last - first + 1 - chosen - still_open
    labels = {span.label for span in spans}
    numbers = () if None in labels else tuple(sorted(filter(None, labels)))
    shares = {
        name: _share(view, view.nodes[name], first, last, chosen) for name in coverage.lacking
    }
    return Stretch(first, last, chosen, still_open, unseen, numbers, shares)


def count_missed(view: ClusterView, node: NodeView, first: int, last: int) -> int:
    """Return how many chosen instances from `first` to `last` a node is known to lack."""
    lacking = view.matrix.coverage.lacking[node.name]
    if node.role == "acceptor" and node.has_lost_its_disk:
        return lacking.count(first, last)
    first = max(first, _first_needed(node), first_seen(view))
    missed = lacking.count(first, last)
    if missed and view.skipped:
        for absence in view.absences.between(first, last):
            if absence.node == node.name and absence.cause is AbsenceCause.UNSEEN:
                missed -= lacking.count(max(first, absence.first), min(last, absence.last))
    return missed


def describe_counts(stretch: Stretch, *, with_numbers: bool = True) -> str:
    """Return a text such as "98 chosen under 2.L1, 3 open"."""
    chosen = "chosen"
    numbers = stretch.numbers if with_numbers else ()
    if len(numbers) > MAX_LISTED_NUMBERS:
        chosen += f" under {numbers[0]} to {numbers[-1]}"
    elif numbers:
        chosen += f" under {' and '.join(map(str, numbers))}"
    counts = {chosen: stretch.chosen, "open": stretch.open, "not seen": stretch.unseen}
    return ", ".join(f"{count:,} {state}" for state, count in counts.items() if count)


def first_seen(view: ClusterView) -> int:
    """Return the instance from which on no events are missing."""
    return max(view.before_trace + 1, view.matrix.complete_from)


def first_certain(view: ClusterView) -> int:
    """Return the instance from which on a decision cannot have escaped the view."""
    return max(first_seen(view), view.matrix.oldest)


def _first_needed(node: NodeView) -> int:
    """Return the first instance that neither a leader's state nor an acceptor's floor covers."""
    return max(node.floor, node.applied_up_to) + 1


def _share(view: ClusterView, node: NodeView, first: int, last: int, chosen: int) -> Share:
    coverage = view.matrix.coverage
    compacted = coverage.chosen.count(first, min(last, node.floor))
    lacking = coverage.lacking[node.name].count(max(first, _first_needed(node)), last)
    missed = count_missed(view, node, first, last) if lacking else 0
    return Share(chosen - compacted - lacking, missed, compacted, unseen=lacking - missed)
