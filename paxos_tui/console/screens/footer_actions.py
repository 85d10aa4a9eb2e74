"""The footer's entries for each kind of run. A fault changes neither their order nor width."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Final

from paxos_tui.console.actions import ACTIONS, Action
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.lesson_actions import BACK, PROCEED, RESTART
from paxos_tui.console.restrictions import refusal
from paxos_tui.console.view_spec import Mode, view_spec
from paxos_tui.console.widgets.footer import FooterEntry
from paxos_tui.course.detect import as_lesson
from paxos_tui.picture.status import failed_primary
from paxos_tui.picture.wipe_warnings import why_no_new_disk
from paxos_tui.timeline.timeline import Timeline

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonSession

# Each table maps keys to labels, most important first: a narrow footer drops the last ones.
_CLUSTER: Final = {
    "s": "submit",
    "1": "fail acceptor",
    "p": "primary",
    "-": "slower",
    "a": "adversary",
    "w": "load",
    "@": "nodes",
    "G": "gap",
    "x": "partition",
    "r": "recover all",
    "O": "lab",
    "h": "heal",
    "enter": "explain",
    "o": "scenarios",
    ":": "commands",
}
_SLOW_CLUSTER: Final = {  # the top line offers space and +
    "s": _CLUSTER["s"],
    "p": _CLUSTER["p"],
    ".": "step",
    "L": "lose",
    "%": "take over",
    "-": _CLUSTER["-"],
} | _CLUSTER
_RECORDING: Final = {
    ">": "next",
    "<": "previous",
    "space": "play",
    "R": "other rules",
    ".": "step",
    "enter": "explain",
    "O": "lab",
    "@": "nodes",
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
    "@": "nodes",
    "*": "duplicate",
    "R": "other rules",
}
_LESSON_MOVES: Final = (".", ">", "l", "backspace")
_LESSON_TASK: Final = {
    **{key: _LAB[key] for key in _LESSON_MOVES},
    "H": "hint",
    "home": "restart",
    "T": _LAB["T"],
    "V": "solution",
    "U": "all lessons",
    **{key: _LAB[key] for key in ("L", "*", "s", "p", "enter")},
}
_LESSON_PAGE: Final = {"enter": "continue", "backspace": "back", "U": "all lessons"}

_USUAL_ACTIONS: Final = {action.key_label: action for action in ACTIONS}
_LAB_ACTIONS: Final = _USUAL_ACTIONS | {action.key_label: action for action in LAB_ACTIONS}
_PAGE_ACTIONS: Final = _USUAL_ACTIONS | {action.key_label: action for action in (PROCEED, BACK)}
_RETURN: Final = Action("look.back", "escape", "back", "Leave the scenario")

_SHORT_KEYS: Final = {"backspace": "bksp", "escape": "esc"}
_SHORT_LABELS: Final = {"1": "fail node", "-": "slow"}
_SHORT_SLOW_LABELS: Final = _SHORT_LABELS | {"1": "fail", "%": "duel", "R": "rules"}

MAX_ACCEPTOR_KEY: Final = 9


def footer_actions(
    timeline: Timeline, selected_node: str = "", way_back: Timeline | None = None
) -> list[FooterEntry]:
    """Return the footer's entries from left to right.

    Args:
        timeline: what is displayed.
        selected_node: the name of the selected node.
        way_back: where Escape leads from a scenario.
    """
    spec = view_spec(timeline)
    lesson = as_lesson(timeline)
    labels, actions = (
        _tables(timeline, spec.mode) if lesson is None else _lesson_tables(lesson.session)
    )
    node = timeline.latest.nodes.get(selected_node)
    can_change = spec.mode is not Mode.RECORDING and lesson is None
    needs_disk = node is not None and node.needs_disk
    if needs_disk and can_change and not why_no_new_disk(timeline.latest, selected_node):
        labels = {"D": "new disk", **labels}
        actions = {**actions, "D": _USUAL_ACTIONS["D"]}
    last = {"?": "help", "q": "quit"}
    if spec.has_narration and way_back is not None and way_back is not timeline:
        last = {"escape": "lesson" if as_lesson(way_back) else "back", **last}
        actions = {**actions, "escape": _RETURN}
    if timeline.violation and lesson is None:
        last = {"!": "violation", **last}
    remedies = {"D"}
    can_heal = can_change if lesson is None else lesson.session.can_move
    if can_heal and timeline.latest.fault_rules.is_partitioned:
        labels = {**labels, "h": _CLUSTER["h"]}
        remedies.add("h")
    switched_on = _switched_on(timeline)
    short_labels = _SHORT_SLOW_LABELS if timeline.has_slow_motion else _SHORT_LABELS
    idle = _idle_keys(timeline) if spec.mode is Mode.CLUSTER else set()
    return [
        FooterEntry(
            actions[key],
            _SHORT_KEYS.get(key) or shown_key(timeline, key),
            label,
            is_on=key in switched_on,
            is_refused=key in idle or bool(refusal(timeline, actions[key].name)),
            is_pinned=key in last,
            is_remedy=key in remedies,
            short_label=short_labels.get(key, ""),
        )
        for key, label in (*labels.items(), *last.items())
        if key not in spec.omitted_keys
    ]


def shown_key(timeline: Timeline, key: str) -> str:
    """Return `key`; for "1", the range of the keys that fail an acceptor, such as "1-5"."""
    count = min(len(timeline.header.acceptors), MAX_ACCEPTOR_KEY)
    return f"1-{count}" if key == "1" and count > 1 else key


def _tables(timeline: Timeline, mode: Mode) -> tuple[Mapping[str, str], Mapping[str, Action]]:
    """Return the labels and the actions by key, outside a lesson."""
    if mode is Mode.LAB:
        return _LAB, _LAB_ACTIONS
    if mode is Mode.CLUSTER:
        return _SLOW_CLUSTER if timeline.has_slow_motion else _CLUSTER, _USUAL_ACTIONS
    left_out = () if timeline.has_slow_motion else (".",)
    return {key: label for key, label in _RECORDING.items() if key not in left_out}, _USUAL_ACTIONS


def _idle_keys(timeline: Timeline) -> set[str]:
    """Return the keys of a cluster's slow motion that have nothing to act on now."""
    applies = {
        ".": timeline.is_stopped or not timeline.follows,
        "L": timeline.follows,
        "%": any(it.phase == "following" and it.status == "up" for it in timeline.latest.leaders),
    }
    return {key for key, is_useful in applies.items() if not is_useful}


def _lesson_tables(session: LessonSession) -> tuple[Mapping[str, str], Mapping[str, Action]]:
    if session.choices:
        return {key: label for key, label in _LESSON_PAGE.items() if key != "enter"}, _PAGE_ACTIONS
    if not session.can_move:
        return _LESSON_PAGE | {"enter": session.next_step}, _PAGE_ACTIONS
    labels = {key: label for key, label in _LESSON_TASK.items() if key not in session.hidden_keys}
    if not session.is_solved:
        return labels, _LAB_ACTIONS | {"home": RESTART}
    # The moves keep their places, so that one click too many does not turn the page.
    moves = {key: label for key, label in labels.items() if key in _LESSON_MOVES}
    others = {key: label for key, label in labels.items() if key not in ("H", "home", "V", "enter")}
    return moves | {"enter": session.next_step} | others, _LAB_ACTIONS | {"enter": PROCEED}


def _switched_on(timeline: Timeline) -> set[str]:
    """Return the keys whose effect lasts now, wherever the cursor is."""
    view = timeline.latest
    states = {
        "1": any(node.status_seen and node.status != "up" for node in view.acceptors),
        "p": failed_primary(view),
        "a": view.fault_rules.has_adversary,
        "x": view.fault_rules.is_partitioned,
        "space": timeline.player.playing,
        "R": timeline.is_recorded and timeline.rules.name,
    }
    return {key for key, is_on in states.items() if is_on}
