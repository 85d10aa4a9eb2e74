"""Repeats a student's moves under the right rules, and finds the move at which they fail."""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import zip_longest

from paxos_engine.lab import Lab
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.roles import events
from paxos_engine.roles.messages import Admit
from paxos_engine.scenarios.single import INSTANCE
from paxos_engine.trace.event_text import decision_text
from paxos_engine.trace.nack_causes import NackCauses
from paxos_engine.trace.value_text import as_typed, value_text
from paxos_engine.trace.view.shown_results import with_shown_results


@dataclass(frozen=True, slots=True)
class Divergence:
    """The move at which the right rules stop the student.

    Args:
        move: its number among the student's moves, from 1.
        played: how many of `Comparison.moves` lead up to and include it.
        wrong: what a node did under the wrong rule.
        right: what it does under the right rules.
    """

    move: int
    played: int
    wrong: str
    right: str


@dataclass(frozen=True, slots=True)
class Comparison:
    """The result of replaying the student's moves under the correct protocol.

    Args:
        moves: the moves that remain possible, with the message ids of the replay.
        divergence: None if no decision differs, or if the moves still meet the goal.
        outcome: a sentence that says how these moves end.
    """

    moves: tuple[str, ...]
    divergence: Divergence | None
    outcome: str


def compare_with_right_rules(lesson: Lesson, wrong: Lab) -> Comparison:
    """Repeat the moves of `wrong` from the start of the task, under the right rules."""
    right = lesson.lab_after(lesson.puzzle.after)
    divergence = None
    is_decisive = False
    for number, move in enumerate(wrong.moves, 1):
        start = len(right.entries)
        is_impossible = bool(right.replay([move]))
        if not is_decisive:
            before = _decisions(wrong, wrong.offsets[number - 1], wrong.offsets[number])
            if found := _first_difference(before, _decisions(right, start, len(right.entries))):
                instead = "the move is impossible" if is_impossible else found[1]
                is_decisive = not _can_still_succeed(lesson, right, wrong.moves[number:])
                if is_decisive or divergence is None:
                    divergence = Divergence(number, len(right.moves), found[0], instead)
    if not lesson.unmet(right):
        divergence = None
    return Comparison(right.moves, divergence, _outcome(lesson, right))


def _can_still_succeed(lesson: Lesson, right: Lab, remaining: Iterable[str]) -> bool:
    """Return whether the remaining moves meet the goal if the wrong rule begins only now."""
    trial = right.fork()
    trial.replay([f"rules {lesson.wrong_rule}", *remaining])
    return not lesson.unmet(trial)


def _outcome(lesson: Lesson, lab: Lab) -> str:
    if not lesson.unmet(lab):
        return "The same moves meet the goal under the right rules too."
    verdict = "are still not safe" if lab.violations else "do no harm"
    return f"Now the same moves {verdict}. {_chosen_text(lab)}."


def _chosen_text(lab: Lab) -> str:
    if lab.is_single and (value := lab.checker.agreement.chosen(INSTANCE)) is not None:
        return f"{value_text(value)} is chosen"  # perhaps before the task began
    chosen = lab.chosen()
    if not chosen:
        return "Nothing is chosen"
    return "Chosen: " + ", ".join(f"{as_typed(text)} in #{at}" for at, text in chosen.items())


def _first_difference(
    wrong: dict[str, list[str]], right: dict[str, list[str]]
) -> tuple[str, str] | None:
    """Describe the first differing protocol step, under the wrong and the right rules."""
    for node in wrong | right:
        pairs = zip_longest(wrong.get(node, []), right.get(node, []), fillvalue="keeps waiting")
        for one, other in pairs:
            if one != other:
                return f"{node} {one}", f"{node} {other}"
    return None


def _decisions(lab: Lab, start: int, end: int) -> dict[str, list[str]]:
    """Describe what each node decides in `lab.entries[start:end]`."""
    history = list(lab.history())
    entries = list(with_shown_results([*history, *lab.entries[:end]]))
    nack_causes = NackCauses(entries)
    by_node: dict[str, list[str]] = {}
    for entry in entries[len(history) + start :]:
        if text := decision_text(as_typed(entry), nack_causes) or _leader_text(entry.event):
            by_node.setdefault(entry.node, []).append(text)
    return by_node


def _leader_text(event: events.Event) -> str:
    """Describe a leader's phase 1, or its admission of a disk; return "" for any other event."""
    match event:
        case events.Sent(body=Admit()):
            return f"admits {event.to}"
        case events.Prepared(reason="rejoin"):
            return f"first runs phase 1 under {event.number}"
        case events.Prepared():
            return f"prepares {event.number}"
    return ""
