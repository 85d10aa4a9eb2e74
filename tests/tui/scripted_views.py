"""Builds a `ClusterView` from a few scripted events."""

from paxos_engine import ClusterView, Entry, Event
from paxos_engine.roles import events as ev

HEADER = ev.Header(("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})


def view_of(*events: tuple[float, str, Event]) -> ClusterView:
    """Return the view after the given events."""
    view = ClusterView()
    view.apply_all([Entry(seq, t, node, event) for seq, (t, node, event) in enumerate(events)])
    return view
