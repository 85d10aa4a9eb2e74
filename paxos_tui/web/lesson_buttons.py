"""The buttons of a lesson. Their places depend on the page, and never on the student's moves.

Enter always comes last. So the button that turns a page never appears where the finger has just
made a move or given an answer.
"""

import re
from typing import TYPE_CHECKING, Final

from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.course.guide import TASK_KEYS
from paxos_tui.web.protocol import MAX_BUTTONS, Button

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonSession

_LABELS: Final = {action.key_label: action.title for action in (*ACTIONS, *LAB_ACTIONS)} | {
    "n": "next node",
    "K": "cut power",
    "r": "restart nodes",
    "p": "fail primary",
    "D": "wipe or new disk",
    "U": "all lessons",
    "home": "restart task",
}

_ESSENTIAL_KEYS: Final = ("enter", ".", ">", "backspace", "H", "home")
_USEFUL_KEYS: Final = ("end", "V", "l", "T", "?", "U", "L")
"""They get the places that the task's own keys leave, in this order."""

_FIRST_KEYS: Final = (".", ">", "l", "L", "T")
_LAST_KEYS: Final = ("backspace", "H", "V", "home", "U", "?", "end", "enter")


def lesson_buttons(session: LessonSession, *, has_more_text: bool) -> list[Button]:
    """Return the buttons for the present page or task."""
    buttons = _task_buttons(session) if session.can_move else _page_buttons(session)
    if has_more_text:
        return [*buttons, Button("enter", "read on", turns_page=True)]
    return [*buttons, _enter_button(session)]


def _enter_button(session: LessonSession) -> Button:
    is_in_task = session.can_move and not session.is_solved
    if not session.timeline.follows or (is_in_task and "enter" not in session.hidden_keys):
        return Button("enter", "explain")
    lacks_answer = bool(session.choices) and not session.marked
    # A replay turns the page by itself, so a tap at its end would turn a second one.
    is_playing = bool(session.timeline.queued_moves)
    is_disabled = is_in_task or lacks_answer or is_playing
    return Button("enter", session.next_step, is_disabled=is_disabled, turns_page=True)


def _page_buttons(session: LessonSession) -> list[Button]:
    back = Button("backspace", "back")
    other = "U" if session.timeline.follows else "end"
    if session.choices:
        numbers = range(1, len(session.choices) + 1)
        answers = [Button(str(number), f"answer {number}", turns_page=True) for number in numbers]
        return [*answers, back, Button(other, _LABELS[other])]
    further = Button("o", "go further") if session.further_scenarios else Button("?", _LABELS["?"])
    return [Button(other, _LABELS[other]), further, back]


def _task_buttons(session: LessonSession) -> list[Button]:
    timeline = session.timeline
    choices = timeline.choices
    # A refused key says why, whereas a disabled one would do something else than its label says.
    is_refused = {
        **dict.fromkeys(".>", choices.choice is None),
        **dict.fromkeys("lL*", choices.message is None),
        **dict.fromkeys("HV", session.is_solved),
        "r": all(node.status == "up" for node in timeline.view.nodes.values()),
        "end": timeline.follows,
    }
    is_disabled = dict.fromkeys(("backspace", "home"), not timeline.moves)
    return [
        Button(
            key,
            _LABELS[key],
            is_refused=is_refused.get(key, False),
            is_disabled=is_disabled.get(key, False),
        )
        for key in _task_keys(session)
        if key != "enter"
    ]


def _task_keys(session: LessonSession) -> list[str]:
    """Return the keys that get a button, in the order of their places."""
    puzzle = session.lesson.puzzle
    hidden = session.hidden_keys - {"enter"}
    by_importance = [
        *(key for key in _ESSENTIAL_KEYS if key not in hidden),
        *_named_keys(" ".join([puzzle.task, *puzzle.hints])),
        *(key for key in _USEFUL_KEYS if key not in hidden),
    ]
    shown = list(dict.fromkeys(by_importance))[:MAX_BUTTONS]
    others = [key for key in shown if key not in (*_FIRST_KEYS, *_LAST_KEYS)]
    return [key for key in (*_FIRST_KEYS, *others, *_LAST_KEYS) if key in shown]


def _named_keys(text: str) -> list[str]:
    """Return the course's keys that stand alone in `text`, and any other that it says to press."""
    taught = {entry.name for entry in TASK_KEYS}
    alone = [key for key in re.findall(r"(?<![^\s(])[\w*](?!\w)", text) if key in taught]
    words = re.findall(r"\b[Pp]ress (\w+|\S)", text)
    pressed = [word.lower() if len(word) > 1 else word for word in words]
    return [key for key in (*alone, *pressed) if key in _LABELS]
