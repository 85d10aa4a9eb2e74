"""The branches of a lab, and the instances in which they differ."""

import copy
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from string import ascii_uppercase
from typing import NamedTuple

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.lab.playthrough import Playthrough
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP, ProposalNumber, Value
from paxos_engine.simulation.cut import LabError
from paxos_engine.trace.value_text import as_typed, value_text


class Difference(NamedTuple):
    """What one branch chose in an instance, and how; `value` is empty if it chose nothing."""

    instance: int
    value: str
    how: str

    @property
    def shown(self) -> str:
        """`value`, with its commands as they are typed."""
        return as_typed(" + ".join(map(as_typed, self.value.split(" + "))))  # a batch, or one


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


class Branches:
    """The branches that a playthrough has taken; it moves between them only through this class."""

    def __init__(self, play: Playthrough) -> None:
        self._play = play
        self._ends = [self._end()]
        self.current = 0
        self._is_end_stale = False  # whether the present is beyond `_ends[current]`

    def fork(self, play: Playthrough) -> Branches:
        """Return a copy for a fork of the playthrough."""
        other: Branches = copy.copy(self)
        other._play = play
        other._ends = self._ends.copy()
        return other

    @property
    def undone(self) -> tuple[str, ...]:
        """The moves of the current branch that lie after the present."""
        return self._ends[self.current].moves[len(self._play.moves) :]

    def follow(self) -> None:
        """Select the branch that the current moves lie on or extend, or start a new one."""
        if self._is_end_stale:
            return
        moves = self._play.moves
        for index in (self.current, *range(len(self._ends))):
            end = self._ends[index]
            shared = min(len(end.moves), len(moves))
            if end.first_rule == self._play.first_rule and end.moves[:shared] == moves[:shared]:
                self.current = index
                self._is_end_stale = len(moves) > shared
                return
        if self._ends[self.current].moves:  # a branch without moves is not worth keeping
            self.current = len(self._ends)
        self._ends[self.current : self.current + 1] = [self._end()]

    def rewind(self, count: int) -> None:
        """Go back to the moment after `count` moves."""
        self._store_end()
        if count < len(self._play.moves):
            self._play.restore(count)

    def seek(self, moves: tuple[str, ...]) -> None:
        """Go to the moment after `moves`, by taking back as few as possible."""
        made = self._play.moves
        shared = 0
        while shared < min(len(moves), len(made)) and moves[shared] == made[shared]:
            shared += 1
        self.rewind(shared)
        for move in moves[shared:]:
            self._play.advance(move)

    def switch(self, name: str) -> None:
        """Go to the end of the branch called `name`."""
        names = [branch_name(index) for index in range(len(self._ends))]
        if name not in names:
            raise LabError(f"there is no branch {name!r}: choose from {', '.join(names)}")
        self._store_end()
        self.current = names.index(name)
        end = self._ends[self.current]
        if end.first_rule != self._play.first_rule:
            self._play.restart_under(end.first_rule)
        self.seek(end.moves)

    def start_under(self, rule: str) -> None:
        """Go to the start of a branch with this first rule."""
        self._store_end()
        self._play.restart_under(rule)
        self.follow()

    def compare(self) -> list[Branch]:
        """Return the branches, each with the instances on which they do not all agree."""
        self._store_end()
        instances = sorted({instance for end in self._ends for instance in end.chosen})
        differing = [i for i in instances if len({end.chosen.get(i) for end in self._ends}) > 1]
        return [
            Branch(
                branch_name(index),
                end.moves,
                index == self.current,
                end.last_rule,
                end.violation,
                tuple(end.chosen.get(i, Difference(i, "", "nothing chosen")) for i in differing),
            )
            for index, end in enumerate(self._ends)
        ]

    def _store_end(self) -> None:
        if self._is_end_stale:
            self._ends[self.current] = self._end()
            self._is_end_stale = False

    def _end(self) -> BranchEnd:
        play = self._play
        violation = play.main_violation() if play.moves else ""
        chosen = decisions(play.entries, play.world.checker)
        return BranchEnd(play.first_rule, play.moves, play.world.rules.name, violation, chosen)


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
