"""Selects the actions that the footer shows in the current state."""

from __future__ import annotations

from typing import Final

from paxos_tui.console.actions import ACTIONS, Action
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.lesson_actions import BACK, PROCEED
from paxos_tui.console.restrictions import refusal
from paxos_tui.picture.status import failed_primary
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import Timeline

CONDITIONAL_ACTIONS: Final = {
    "network.heal",
    "network.fill_gaps",
    "nodes.recover_all",
    "time.violation",
    "time.other_rules",
}
"""Actions that the footer shows only while they apply."""

USUAL_KEYS_RANK: Final = 10
"""Where the lab's footer has the keys that it shares with a cluster."""


def footer_actions(timeline: Timeline) -> list[Action]:
    """Return the footer's actions, most important first."""
    if isinstance(timeline, LabTimeline):
        return _lab_actions(timeline)
    is_live, hidden = timeline.is_live, CONDITIONAL_ACTIONS - applicable_actions(timeline)
    hidden |= {action.name for action in ACTIONS if refusal(timeline, action.name)}
    ranked = [(action.footer_rank if is_live else action.replay_rank, action) for action in ACTIONS]
    ranked = [(rank, action) for rank, action in ranked if rank and action.name not in hidden]
    return [_relabel(action, timeline) for _, action in sorted(ranked, key=lambda each: each[0])]


def _lab_actions(lab: LabTimeline) -> list[Action]:
    from paxos_tui.course.session import LessonTimeline  # noqa: PLC0415 - slow to import

    if isinstance(lab, LessonTimeline) and lab.is_reading:
        names = ("course.lessons", "look.help", "look.quit")
        return [PROCEED, BACK, *(action for action in ACTIONS if action.name in names)]
    named = {action.name: _relabel(action, lab) for action in ACTIONS}
    first = ["look.help", *lab.extra_actions, *(["time.violation"] if lab.violation else [])]
    usual = ["look.quit"] if lab.is_single else ["submit.one", "nodes.toggle_primary", "look.quit"]
    hidden = ["branch.rules", "branch.break_it"] if lab.has_fixed_rules else []
    if isinstance(lab, LessonTimeline):
        first.append("course.lessons")
        hidden.append("branch.save")
    ranked = [action for action in LAB_ACTIONS if action.footer_rank and action.name not in hidden]
    ranked += [named[name]._replace(footer_rank=USUAL_KEYS_RANK) for name in usual]
    ranked = [a._replace(key_label="bksp") if a.keys == "backspace" else a for a in ranked]
    return [*(named[name] for name in first), *sorted(ranked, key=lambda each: each.footer_rank)]


def _relabel(action: Action, timeline: Timeline) -> Action:
    """Return `action`, with the label of a toggle adjusted to the current state."""
    view = timeline.latest
    is_calm = view.faults.get("profile", "calm") == "calm"
    if action.name == "network.adversary" and not is_calm:
        return action._replace(short="calm network")
    if action.name == "nodes.toggle_primary" and (failed := failed_primary(view)):
        return action._replace(short=f"recover {failed}")
    return action


def applicable_actions(timeline: Timeline) -> frozenset[str]:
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
