"""Selects the actions that the footer shows in the current state."""

from __future__ import annotations

from typing import Final

from paxos_tui.console.actions import ACTIONS, Action
from paxos_tui.console.nodes import failed_primary
from paxos_tui.timeline.timeline import Timeline

OF_THE_MOMENT: Final = {
    "network.heal",
    "network.fill_gaps",
    "nodes.recover_all",
    "time.violation",
    "time.other_rules",
}
"""Actions that the footer shows only while they apply."""


def offered(timeline: Timeline) -> list[Action]:
    """Return the footer's actions, most important first."""
    is_live, hidden = timeline.is_live, OF_THE_MOMENT - sensible(timeline)
    places = [(action.footer if is_live else action.past, action) for action in ACTIONS]
    places = [(place, action) for place, action in places if place and action.name not in hidden]
    return [_worded(action, timeline) for _, action in sorted(places, key=lambda each: each[0])]


def _worded(action: Action, timeline: Timeline) -> Action:
    """Return `action`, with the label of a toggle adjusted to the current state."""
    view = timeline.latest
    is_calm = view.faults.get("profile", "calm") == "calm"
    if action.name == "network.adversary" and not is_calm:
        return action._replace(short="calm network")
    if action.name == "nodes.toggle_primary" and (failed := failed_primary(view)):
        return action._replace(short=f"recover {failed}")
    return action


def sensible(timeline: Timeline) -> frozenset[str]:
    """Return the names of the conditional actions that currently apply."""
    view = timeline.latest
    nodes = (*view.leaders, *view.acceptors)
    found = {
        "network.heal": view.faults.get("groups") or view.faults.get("cuts"),
        "network.fill_gaps": view.open_gaps,
        "nodes.recover_all": any(n.standing not in ("up", "wiped", "broken") for n in nodes),
        "time.violation": timeline.violation,
        "time.other_rules": timeline.story is not None and timeline.story.scenario.wrong_rule,
    }
    return frozenset(name for name, holds in found.items() if holds)
