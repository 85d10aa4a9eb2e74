"""The footer's entries for each kind of run. Their order and width never depend on the state."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from paxos_tui.console.actions import ACTIONS, Action
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.lesson_actions import BACK, PROCEED
from paxos_tui.console.restrictions import FOREIGN_FAULTS, is_key_known, refusal
from paxos_tui.console.widgets.footer import FooterEntry
from paxos_tui.picture.status import failed_primary
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import Timeline

# Each table maps keys to labels, most important first: a narrow footer drops the last ones.
_CLUSTER: Final = {
    "s": "submit",
    "w": "load",
    "1": "fail acceptor",
    "p": "primary",
    "a": "adversary",
    "G": "gap",
    "x": "partition",
    "r": "recover all",
    "O": "lab",
    "h": "heal",
    "enter": "explain",
    "o": "scenarios",
    ":": "commands",
}
_RECORDING: Final = {
    ">": "next",
    "<": "previous",
    "space": "play",
    "R": "other rules",
    "enter": "explain",
    "O": "lab",
    "#": "go to",
    "o": "scenarios",
    "i": "about",
    ":": "commands",
}
_LAB: Final = {
    ".": "deliver",
    ">": "row",
    "l": "lose",
    "T": "take over",
    "backspace": "undo",
    "space": "run",
    "L": "lose row",
    "B": "break it",
    "s": "submit",
    "p": "fail primary",
    "S": "save",
    "enter": "explain",
    "*": "duplicate",
    "R": "other rules",
}
_LESSON_TASK: Final = {
    **{key: _LAB[key] for key in (".", ">", "l", "T", "backspace")},
    "H": "hint",
    "U": "all lessons",
    **{key: label for key, label in _LAB.items() if key != "S"},
}
_LESSON_PAGE: Final = {"enter": "continue", "backspace": "back", "U": "all lessons"}

_USUAL_ACTIONS: Final = {action.key_label: action for action in ACTIONS}
_LAB_ACTIONS: Final = _USUAL_ACTIONS | {action.key_label: action for action in LAB_ACTIONS}
_PAGE_ACTIONS: Final = _USUAL_ACTIONS | {action.key_label: action for action in (PROCEED, BACK)}

MAX_ACCEPTOR_KEY: Final = 9


def footer_actions(timeline: Timeline) -> list[FooterEntry]:
    """Return the footer's entries from left to right."""
    labels, actions = _tables(timeline)
    last = {"?": "help", "q": "quit"}
    if timeline.violation and labels is not _LESSON_PAGE:
        last = {"!": "violation", **last}
    hidden, switched_on = unused_keys(timeline), _switched_on(timeline)
    entries = []
    for key, label in (*labels.items(), *last.items()):
        action = actions[key]
        reason = refusal(timeline, action.name, action.args)
        is_known = labels is _LESSON_PAGE or is_key_known(timeline, key)
        if is_known and key not in hidden and reason in ("", FOREIGN_FAULTS):
            entries.append(
                FooterEntry(
                    action,
                    "bksp" if key == "backspace" else shown_key(timeline, key),
                    label,
                    is_on=key in switched_on,
                    is_refused=bool(reason),
                    is_pinned=key in last,
                )
            )
    return entries


def shown_key(timeline: Timeline, key: str) -> str:
    """Return `key`; for "1", the range of the keys that fail an acceptor, such as "1-5"."""
    count = min(len(timeline.header.acceptors), MAX_ACCEPTOR_KEY)
    return f"1-{count}" if key == "1" and count > 1 else key


def unused_keys(timeline: Timeline) -> set[str]:
    """Return the keys of the footer's tables that have no use in this run."""
    if isinstance(timeline, LabTimeline):
        return {*("sp" if timeline.is_single else ""), *("RB" if timeline.has_fixed_rules else "")}
    return set() if timeline.story is not None and timeline.story.scenario.wrong_rule else {"R"}


def _tables(timeline: Timeline) -> tuple[Mapping[str, str], Mapping[str, Action]]:
    if isinstance(timeline, LabTimeline):
        from paxos_tui.course.session import LessonTimeline  # noqa: PLC0415 - slow to import

        if not isinstance(timeline, LessonTimeline):
            return _LAB, _LAB_ACTIONS
        return (
            (_LESSON_PAGE, _PAGE_ACTIONS) if timeline.is_reading else (_LESSON_TASK, _LAB_ACTIONS)
        )
    can_change = timeline.is_live and not refusal(timeline, "submit.one")
    return _CLUSTER if can_change else _RECORDING, _USUAL_ACTIONS


def _switched_on(timeline: Timeline) -> set[str]:
    """Return the keys whose effect lasts now, wherever the cursor is."""
    view = timeline.latest
    states = {
        "1": any(node.status_seen and node.status != "up" for node in view.acceptors),
        "p": failed_primary(view),
        "a": view.faults.get("profile", "calm") != "calm",
        "x": view.faults.get("groups") or view.faults.get("cuts"),
        "space": timeline.player.playing,
        "R": timeline.story is not None and timeline.story.performance.wrong_rule,
    }
    return {key for key, is_on in states.items() if is_on}
