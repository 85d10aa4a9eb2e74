"""The branches of a lab, and the instances in which they differ."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from string import ascii_uppercase
from typing import NamedTuple

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP, ProposalNumber, Value
from paxos_engine.trace.value_text import value_text


class Difference(NamedTuple):
    """What one branch chose in an instance, and how; `value` is empty if it chose nothing."""

    instance: int
    value: str
    how: str


@dataclass(frozen=True, slots=True)
class Branch:
    """One sequence of moves from the lab's start.

    Args:
        name: A, B, and so on.
        moves: all its moves, also those that are undone.
        is_current: whether the lab is on this branch.
        wrong_rule: the wrong rule at its end, if any.
        violation: the name of the first invariant that it violates, if any.
        differences: its outcome in each instance in which some other branch has another.
    """

    name: str
    moves: tuple[str, ...]
    is_current: bool
    wrong_rule: str
    violation: str
    differences: tuple[Difference, ...]


class BranchEnd(NamedTuple):
    """A branch as the lab stores it: its moves and their results."""

    first_rule: str
    moves: tuple[str, ...]
    last_rule: str
    violation: str
    chosen: Mapping[int, Difference]


def branch_name(index: int) -> str:
    """Return A to Z, then A2 to Z2, and so on."""
    lap, letter = divmod(index, len(ascii_uppercase))
    return f"{ascii_uppercase[letter]}{lap + 1 if lap else ''}"


def compare(ends: Sequence[BranchEnd], current: int) -> list[Branch]:
    """Return the branches, each with the instances on which they do not all agree."""
    instances = sorted({instance for end in ends for instance in end.chosen})
    differing = [i for i in instances if len({end.chosen.get(i) for end in ends}) > 1]
    return [
        Branch(
            branch_name(index),
            end.moves,
            index == current,
            end.last_rule,
            end.violation,
            tuple(end.chosen.get(i, Difference(i, "", "nothing chosen")) for i in differing),
        )
        for index, end in enumerate(ends)
    ]


def decisions(entries: Sequence[ev.Entry], checker: SafetyChecker) -> dict[int, Difference]:
    """Return the values that were chosen during `entries`, and how each came about."""
    reported: set[tuple[int, ProposalNumber, Value]] = set()
    found: dict[int, Difference] = {}
    for entry in entries:
        event = entry.event
        if isinstance(event, ev.Promised):
            reported.update((vote.instance, event.number, vote.value) for vote in event.reported)
        elif isinstance(event, ev.ValueChosen):
            value = checker.agreement.chosen(event.instance)
            how = "gap filled" if value == NOOP else "proposed"
            if (event.instance, event.number, value) in reported:
                how = "found"
            if value is not None:
                how = f"{how} by {event.number.leader}"
                found[event.instance] = Difference(event.instance, value_text(value), how)
    for instance, second in checker.agreement.disputed.items():
        both = f"{value_text(checker.agreement.chosen(instance))} and {value_text(second)}"
        found[instance] = Difference(instance, both, "both chosen")
    return found
