"""Samples a cluster's progress, to tell what is late from what is merely under way."""

from collections.abc import Mapping
from itertools import pairwise
from statistics import median
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.trace.view.state import ClusterState

SAMPLE_SECONDS: Final = 0.5
SAMPLES_KEPT: Final = 5
"""Together they span the two seconds after which a node is silent, or an instance overdue."""

MIN_STANDSTILL_SECONDS: Final = 2.0
MIN_STANDSTILL_BEATS: Final = 5
"""A standstill lasts at least this long, and for this many of the primary's heartbeats."""


class _Sample(NamedTuple):
    highest: int
    highest_chosen: int
    steps: Mapping[str, int]


class RecentProgress(NamedTuple):
    """How far the cluster and each node had come during the last two seconds."""

    samples: tuple[_Sample, ...] = (_Sample(0, 0, {}),)

    def with_sample(self, view: ClusterState) -> RecentProgress:
        """Return these samples and one of the present."""
        steps = {name: _count_steps(node) for name, node in view.nodes.items()}
        sample = _Sample(view.matrix.highest, view.matrix.highest_chosen, steps)
        return RecentProgress((*self.samples, sample)[-SAMPLES_KEPT:])

    @property
    def overdue_up_to(self) -> int:
        """The last instance that began so long ago that it should be chosen by now."""
        return self.samples[0].highest

    @property
    def settled_up_to(self) -> int:
        """The last instance that was chosen so long ago that its messages should have arrived."""
        return self.samples[0].highest_chosen

    def has_advanced(self, node: NodeView) -> bool:
        """Return whether a node has voted or learned lately."""
        return self.samples[0].steps.get(node.name) != _count_steps(node)


def _count_steps(node: NodeView) -> int:
    return node.counters["accepted"] + node.counters["learned"] + node.applied_up_to


def is_standstill(view: ClusterState, before: ev.Entry, after: ev.Entry) -> bool:
    """Return whether no node ran between two entries, although a primary's timer was due."""
    seconds = after.t - before.t
    is_complete = after.seq == before.seq + 1 and type(after.event) is not ev.Skipped
    if seconds < MIN_STANDSTILL_SECONDS or not is_complete:
        return False
    if view.header is None or view.header.is_scripted:  # a script may hold timers back
        return False
    for node in view.leaders:
        if node.leads and len(node.heartbeats) > 1:
            interval = median(later - earlier for earlier, later in pairwise(node.heartbeats))
            if seconds >= MIN_STANDSTILL_BEATS * interval:
                return True
    return False
