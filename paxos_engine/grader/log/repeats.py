"""Finds the steps of a counterexample that repeat earlier ones for other commands and slots."""

from collections.abc import Collection, Hashable, Sequence
from typing import Final, NamedTuple

from paxos_engine.grader.counterexample import Played
from paxos_engine.grader.messages import PHASE_TWO

MIN_FOLDED: Final = 3
"""Fewer steps are no longer than the note that would stand for them."""


class Repeat(NamedTuple):
    """The `steps` do what those in `model` did, once or several times. Steps count from 1.

    `subjects` are the slots and commands that they are about, as in "#2 Y".
    """

    model: range
    steps: range
    subjects: tuple[str, ...]


def find_repeats(played: Sequence[Played], marked: Collection[int]) -> list[Repeat]:
    """Return the repeats in a counterexample. They include no `marked` step, nor the last one."""
    patterns = [_pattern(step) for step in played]
    may_fold = [
        number not in marked and step.move.message.kind in PHASE_TWO
        for number, step in enumerate(played[:-1], 1)
    ]
    delivered = set()
    for index, step in enumerate(played[:-1]):
        if step.move.sender and step.move in delivered:  # a duplicate is worth seeing
            may_fold[index] = False
        delivered.add(step.move)

    def folded_after(start: int, period: int) -> int:
        end = start + period
        while end < len(may_fold) and may_fold[end] and patterns[end] == patterns[end - period]:
            end += 1
        return (end - start - period) // period * period

    repeats = []
    start = 0
    while start < len(may_fold):
        counts = {period: folded_after(start, period) for period in range(1, len(played) - start)}
        period = max(counts, key=counts.__getitem__)
        if counts[period] < MIN_FOLDED:
            start += 1
            continue
        first = start + period
        end = first + counts[period]
        subjects = _subjects(played[first:end])
        repeats.append(Repeat(range(start + 1, first + 1), range(first + 1, end + 1), subjects))
        start = end
    return repeats


def _pattern(played: Played) -> Hashable:
    """Return all that the report shows of a step, apart from its slots and commands."""
    (node, sender, message), _, step, chosen = played
    sent = tuple((send.message.kind, send.message.number, send.line) for send in step.sent)
    return node, sender, message.kind, message.number, sent, step.printed, bool(chosen)


def _subjects(steps: Sequence[Played]) -> tuple[str, ...]:
    subjects = []
    for move, _, step, _ in steps:
        in_slots = [message for message in (move.message, *step.messages) if message.slot]
        texts = [f"#{message.slot} {message.value}" for message in in_slots]
        subjects += texts or [move.message.value]
    return tuple(dict.fromkeys(subjects))
