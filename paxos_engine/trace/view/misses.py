"""Counts the chosen instances that a node has missed, and says which incident covers which."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Set
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_engine.trace.view.incidents.kinds import ABSENCES, LOSSY_KINDS, TRAITS, IncidentKind
from paxos_engine.trace.view.nodeview import NodeView

_LAST_RANK: Final = 1 + max(traits.miss_rank or 0 for traits in TRAITS.values())


class Miss(NamedTuple):
    """What a node has missed in one incident: `amount` of the instances from `first` to `last`."""

    node: str
    incident: Incident
    amount: int
    first: int
    last: int


class Holes:
    """The chosen instances of a stretch whose value one node is known to lack.

    Args:
        view: the cluster.
        node: a leader or an acceptor.
        instances: the stretch.
        incidents: those that touch it.
    """

    def __init__(
        self, view: ClusterView, node: NodeView, instances: range, incidents: list[Incident]
    ) -> None:
        self._view = view
        self._node = node
        self._coverage = view.matrix.coverage
        self._incidents = incidents
        self._seen = [instances]
        if not (node.role == "acceptor" and node.has_lost_its_disk):
            first = max(instances.start, first_needed(node), first_seen(view))
            self._seen = _within(self._seen, range(first, instances.stop))
            if view.skipped:
                self._seen = _without(self._seen, self._during(incidents, {IncidentKind.UNSEEN}))
        first_recent = self._first_under_way()
        recent = range(first_recent, instances.stop)
        absences = self._during([it for it in incidents if it.last >= first_recent], ABSENCES)
        self._under_way = _without(_within(self._seen, recent), absences)
        self._settled = _without(self._seen, self._under_way)

    @property
    def outvoted(self) -> int:
        """In how many the node has voted for another value."""
        return self._coverage.outvoted[self._node.name].count_in(self._seen)

    @property
    def unasked(self) -> int:
        """In how many no leader has asked for its vote."""
        return self._coverage.unasked[self._node.name].count_in(self._seen)

    @property
    def pending(self) -> int:
        """How many may still be on their way."""
        return self._count_undelivered(self._under_way)

    @property
    def missed(self) -> int:
        """How many remain."""
        return self._count_undelivered(self._settled)

    def causes(self) -> Iterator[Miss]:
        """Yield the missed instances by incident, each at most once. Some may have no cause."""
        left = self._settled
        incidents = sorted(filter(self._is_cause, self._incidents), key=_precedence)
        # What was still open at the end of one incident may have been lost in the next.
        claims = [(it, range(it.first, it.last_chosen + 1)) for it in incidents]
        claims += [(it, it.instances) for it in incidents]
        by_incident: defaultdict[Incident, list[range]] = defaultdict(list)
        for incident, instances in claims:
            by_incident[incident] += _within(left, instances)
            left = _without(left, [instances])
        lacking = self._coverage.lacking[self._node.name]
        for incident, covered in by_incident.items():
            amount = self._count_undelivered(covered)
            if incident.kind is not IncidentKind.DOWN:  # these had arrived, until a power cut
                amount -= self._coverage.rolled_back[self._node.name].count_in(covered)
            if amount:
                bounds = lacking.bounds(covered[0][0], covered[-1][-1])
                assert bounds is not None, "what is missed is lacking"
                yield Miss(self._node.name, incident, amount, *bounds)

    def _during(self, incidents: list[Incident], kinds: Set[IncidentKind]) -> list[range]:
        """Return the instances of the node's own incidents of some kinds."""
        name = self._node.name
        return [it.instances for it in incidents if name in it.nodes and it.kind in kinds]

    def _is_cause(self, incident: Incident) -> bool:
        if not incident.can_cost(self._node.name):
            return False
        if incident.kind in LOSSY_KINDS and self._node.role == "acceptor":
            return self._view.tells_messages  # otherwise it may not have been asked
        return incident.traits.miss_rank is not None

    def _count_undelivered(self, ranges: list[range]) -> int:
        name = self._node.name
        coverage = self._coverage
        excused = coverage.outvoted[name].count_in(ranges) + coverage.unasked[name].count_in(ranges)
        return coverage.lacking[name].count_in(ranges) - excused

    def _first_under_way(self) -> int:
        progress = self._view.incidents.progress
        first = progress.settled_up_to + 1
        if not progress.has_advanced(self._node):
            return first
        # A node that works through a long queue has not missed what is still in it.
        lacking = self._coverage.lacking[self._node.name]
        return min(first, lacking.run_start(self._view.matrix.highest_chosen))


def miss_verb(view: ClusterView) -> str:
    """Return "missed", or "lacks" if the trace does not show whether a node was asked."""
    return "missed" if view.tells_messages else "lacks"


def first_seen(view: ClusterView) -> int:
    """Return the instance from which on no events are missing."""
    return max(view.before_trace + 1, view.matrix.complete_from)


def first_needed(node: NodeView) -> int:
    """Return the first instance that neither a leader's state nor an acceptor's floor covers."""
    return max(node.floor, node.applied_up_to) + 1


def _precedence(incident: Incident) -> tuple[int, int]:
    if incident.kind is IncidentKind.PAUSED and incident.is_over:  # its messages have only waited
        return _LAST_RANK, incident.id
    is_wipe = incident.kind is IncidentKind.WIPED  # the last one has taken everything
    return incident.traits.miss_rank or 0, -incident.id if is_wipe else incident.id


def _overlapping(ranges: list[range], bounds: range) -> slice:
    """Return where those of the ascending `ranges` stand that reach into `bounds`."""
    begin = bisect_right(ranges, bounds.start, key=attrgetter("stop"))
    return slice(begin, bisect_left(ranges, bounds.stop, key=attrgetter("start")))


def _within(ranges: list[range], bounds: range) -> list[range]:
    """Return the parts of ascending `ranges` that lie in `bounds`."""
    touched = ranges[_overlapping(ranges, bounds)]
    parts = (range(max(it.start, bounds.start), min(it.stop, bounds.stop)) for it in touched)
    return list(filter(None, parts))


def _without(ranges: list[range], others: Iterable[range]) -> list[range]:
    """Return the parts of ascending `ranges` that lie in none of `others`."""
    left = ranges.copy()
    for other in filter(None, others):
        where = _overlapping(left, other)
        if touched := left[where]:
            ends = range(touched[0].start, other.start), range(other.stop, touched[-1].stop)
            left[where] = filter(None, ends)
    return left
