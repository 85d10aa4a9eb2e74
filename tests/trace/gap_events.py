"""Scripted events of a leader with holes in its log."""

from paxos_engine import ClusterView, Entry
from paxos_engine.roles import events as ev
from paxos_engine.roles.history.syncing_replica import MAX_HOLES_REPORTED
from tests.trace.view_feeder import N1, X

HEADER = ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})


def learned(*instances, source="votes"):
    return [ev.Learned(instance, N1, X, source) for instance in instances]


def asks_from(first):
    """Return the events of a catch-up request with more holes than are reported."""
    holes = range(first, first + MAX_HOLES_REPORTED)
    return [*(ev.GapFound(hole, "missed") for hole in holes), ev.CatchUpAsked("L2", first, 9_999)]


def trace(*events):
    return [Entry(seq, seq / 10, "L1", event) for seq, event in enumerate([HEADER, *events])]


def view_of(entries):
    view = ClusterView()
    view.apply_all(entries)
    return view
