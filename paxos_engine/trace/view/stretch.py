"""Counts what is chosen in a stretch of consecutive instances, and what each node has of it."""

from typing import Final, NamedTuple

from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_engine.trace.view.misses import Holes, Miss, first_needed, first_seen
from paxos_engine.trace.view.nodeview import NodeView

MAX_LISTED_NUMBERS: Final = 2


class Share(NamedTuple):
    """What one node has of the chosen instances of a stretch. Each counts in one field."""

    held: int = 0
    missed: int = 0
    compacted: int = 0  # by an acceptor whose new disk was admitted with a floor
    unseen: int = 0
    outvoted: int = 0  # it has voted for another value
    unasked: int = 0  # a trace without messages counts these as missed
    pending: int = 0  # may still be on their way


class Stretch(NamedTuple):
    """The counts of the instances from `first` to `last`."""

    first: int
    last: int
    chosen: int
    open: int
    unseen: int  # whether they are chosen was not seen
    numbers: tuple[ProposalNumber, ...]  # of the decisions, ascending; empty if some are forgotten
    shares: dict[str, Share]
    incidents: list[Incident]  # those that touch it

    @property
    def instances(self) -> range:
        """The instances from `first` to `last`."""
        return range(self.first, self.last + 1)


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
    incidents = view.incidents.between(first, last)
    stretch = Stretch(first, last, chosen, still_open, unseen, numbers, {}, incidents)
    shares = {name: _share(view, view.nodes[name], stretch) for name in coverage.lacking}
    return stretch._replace(shares=shares)


def causes_of(view: ClusterView, stretch: Stretch, name: str) -> list[Miss]:
    """Return what a node has missed of a stretch, as far as incidents cover it."""
    return list(Holes(view, view.nodes[name], stretch.instances, stretch.incidents).causes())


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


def first_certain(view: ClusterView) -> int:
    """Return the instance from which on a decision cannot have escaped the view."""
    return max(first_seen(view), view.matrix.oldest)


def _share(view: ClusterView, node: NodeView, stretch: Stretch) -> Share:
    coverage = view.matrix.coverage
    compacted = coverage.chosen.count(stretch.first, min(stretch.last, node.floor))
    first = max(stretch.first, first_needed(node))
    lacking = coverage.lacking[node.name].count(first, stretch.last)
    share = Share(held=stretch.chosen - compacted - lacking, compacted=compacted)
    if not lacking:
        return share
    holes = Holes(view, node, stretch.instances, stretch.incidents)
    share = share._replace(
        missed=holes.missed, outvoted=holes.outvoted, unasked=holes.unasked, pending=holes.pending
    )
    return share._replace(unseen=stretch.chosen - sum(share))
