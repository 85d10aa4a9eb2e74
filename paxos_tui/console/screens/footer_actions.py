"""The footer's entries for each kind of run. Their order and width never depend on the state."""

from __future__ import annotations

from enum import Enum, auto
from typing import Final

from paxos_tui.console.actions import ACTIONS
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


class Mode(Enum):
    """A kind of run with keys of its own. Scenarios and read-only consoles count as recordings."""

    CLUSTER = auto()
    RECORDING = auto()
    LAB = auto()
    LESSON_TASK = auto()
    LESSON_PAGE = auto()


_TABLES: Final = {
    Mode.CLUSTER: (_CLUSTER, _USUAL_ACTIONS),
    Mode.RECORDING: (_RECORDING, _USUAL_ACTIONS),
    Mode.LAB: (_LAB, _LAB_ACTIONS),
    Mode.LESSON_TASK: (_LESSON_TASK, _LAB_ACTIONS),
    Mode.LESSON_PAGE: (_LESSON_PAGE, _PAGE_ACTIONS),
}


def mode_of(timeline: Timeline) -> Mode:
    """Return which keys apply to `timeline`."""
    if isinstance(timeline, LabTimeline):
        from paxos_tui.course.session import LessonTimeline  # noqa: PLC0415 - slow to import

        if not isinstance(timeline, LessonTimeline):
            return Mode.LAB
        return Mode.LESSON_PAGE if timeline.is_reading else Mode.LESSON_TASK
    can_change = timeline.is_live and not refusal(timeline, "submit.one")
    return Mode.CLUSTER if can_change else Mode.RECORDING


def footer_actions(timeline: Timeline) -> list[FooterEntry]:
    """Return the footer's entries from left to right."""
    mode = mode_of(timeline)
    labels, actions = _TABLES[mode]
    last = {"?": "help", "q": "quit"}
    if timeline.violation and mode is not Mode.LESSON_PAGE:
        last = {"!": "violation", **last}
    switched_on = _switched_on(timeline)
    return [
        FooterEntry(
            actions[key],
            "bksp" if key == "backspace" else shown_key(timeline, key),
            label,
            is_on=key in switched_on,
            is_refused=bool(refusal(timeline, actions[key].name)),
            is_pinned=key in last,
        )
        for key, label in (*labels.items(), *last.items())
        if is_offered(timeline, mode, key)
    ]


def shown_key(timeline: Timeline, key: str) -> str:
    """Return `key`; for "1", the range of the keys that fail an acceptor, such as "1-5"."""
    count = min(len(timeline.header.acceptors), MAX_ACCEPTOR_KEY)
    return f"1-{count}" if key == "1" and count > 1 else key


def is_offered(timeline: Timeline, mode: Mode, key: str) -> bool:
    """Return whether the footer and the first page of the help may name `key` in this run."""
    if isinstance(timeline, LabTimeline):
        is_unused = (timeline.is_single and key in ("s", "p")) or (
            timeline.has_fixed_rules and key in ("R", "B")
        )
        return mode is Mode.LESSON_PAGE or (not is_unused and is_key_known(timeline, key))
    if key == "R":
        return timeline.story is not None and bool(timeline.story.scenario.wrong_rule)
    action = _USUAL_ACTIONS.get(key)
    return action is None or refusal(timeline, action.name) in ("", FOREIGN_FAULTS)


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
