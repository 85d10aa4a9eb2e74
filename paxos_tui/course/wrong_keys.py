"""Tells the keys of a task from wrong keys, and its moves from needless ones."""

import re
from collections.abc import Collection, Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine.lab.moves import actions_of, parse_line
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.scenarios.actions import (
    Action,
    Heal,
    MessageAction,
    NodeAction,
    PassTime,
    SlowDisks,
)
from paxos_engine.scenarios.model import Feature
from paxos_tui.course.guide import TASK_KEYS, introduced

_SHIFTED: Final = frozenset(entry.name.lower() for entry in TASK_KEYS if entry.name.isupper())
_TAUGHT: Final = frozenset(entry.name for entry in TASK_KEYS)

_PAGE_KEYS: Final = frozenset({"enter", "backspace", "tab", "up"})
"""Keys of a task that have their own use on a page."""

_NAMED_KEY: Final = re.compile(r"\b[Pp]ress (\w)\b|\b(?![Aa] )(\w) key\b")


class MoveKind(NamedTuple):
    """What an action does, apart from details that may differ between two good solutions.

    `node` is a leader's name, "A" for any acceptor, or "" for any node.
    """

    action: type[Action]
    fault: str = ""
    node: str = ""


def unshifted_keys(lesson: Lesson) -> frozenset[str]:
    """Return the letters that the course teaches only as capitals, unless the lesson needs them."""
    return _SHIFTED - _TAUGHT - own_keys(lesson)


def own_keys(lesson: Lesson) -> frozenset[str]:
    """Return the keys that a lesson's text names, and the untaught ones that its solution needs."""
    kinds = _solution_kinds(lesson)
    is_needed = {
        "v": any(kind.fault == "pause" for kind in kinds),
        "d": MoveKind(SlowDisks) in kinds,
        "h": MoveKind(Heal) in kinds,
    }
    named = {found[1] or found[2] for found in _NAMED_KEY.finditer(" ".join(_texts(lesson)))}
    return frozenset(key for key in is_needed if is_needed[key]) | named


def starting_keys(lesson: Lesson, hidden: Collection[Feature]) -> frozenset[str]:
    """Return the keys that start a task from the page before it, given what the task hides."""
    keys = {entry.name for entry in introduced(TASK_KEYS, hidden)}
    if "arrows" in keys:
        keys |= {"up", "down", "left", "right"}
    return (own_keys(lesson) | keys) - _PAGE_KEYS


def is_needless(lesson: Lesson, move: str) -> bool:
    """Return whether a move changes the cluster in a way that the lesson's solution does not."""
    return not set(_kinds([move])) <= _solution_kinds(lesson)


def _solution_kinds(lesson: Lesson) -> set[MoveKind]:
    return set(_kinds(move for _, move in lesson.puzzle.solution))


def _actions(moves: Iterable[str]) -> Iterator[Action]:
    return (parse_line(line) for move in moves for line in actions_of(move))


def _kinds(moves: Iterable[str]) -> Iterator[MoveKind]:
    """Yield the kinds of action, apart from playing the network and waiting."""
    for action in _actions(moves):
        match action:
            case MessageAction() | PassTime(delivers=False):
                pass
            case NodeAction(kind="suspect"):
                yield MoveKind(NodeAction, action.kind)
            case NodeAction():
                for node in action.nodes:
                    yield MoveKind(NodeAction, action.kind, "A" if node.startswith("A") else node)
            case _:
                yield MoveKind(type(action))


def _texts(lesson: Lesson) -> Iterator[str]:
    yield lesson.puzzle.task
    yield from lesson.puzzle.hints
    yield from (step.say for _, step in lesson.introduction())
    yield from (aside.say for aside in lesson.scenario.asides)
