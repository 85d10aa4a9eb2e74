"""Concrete runs of the user's code: their outcomes, the test of progress, and shrinking."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final, NamedTuple

from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import (
    ACCEPTOR,
    TIMEOUT,
    Input,
    Message,
    Step,
    acceptor_names,
    answer_input,
)

MAX_TIMEOUTS: Final = 10
"""The timeouts within which a proposer on a perfect network must learn a value."""

MAX_DELIVERIES: Final = 300
"""The messages after one timeout, for code that would exchange them for ever."""


class Fault(StrEnum):
    """The outcomes that fail a file."""

    TWO_VALUES = "two values are chosen"
    NOT_CHOSEN = "a proposer learns a value that is not chosen"
    ERROR = "the code fails"
    STUCK = "no value is learned"


class Move(NamedTuple):
    """A node gets a message; without a sender, it gets `TIMEOUT` or `CRASH`."""

    node: str
    sender: str
    message: Message

    @property
    def input(self) -> Input:
        """What the user's code is given."""
        is_answer = self.sender.startswith("A")
        return answer_input(self.sender, self.message) if is_answer else self.message


class Played(NamedTuple):
    """A move that was made, with the node's state before it and any value that it chose."""

    move: Move
    before: int
    step: Step
    chosen: str


@dataclass(frozen=True, slots=True)
class Story:
    """The moves that lead to a fault.

    Args:
        fault: the outcome.
        acceptors: the number of acceptors.
        proposers: the number of proposers.
        moves: the moves; if it is stuck, those before the perfect network begins.
        alone: if it is stuck, the proposer and then the acceptors on the perfect network.
    """

    fault: Fault
    acceptors: int
    proposers: int
    moves: Sequence[Move]
    alone: tuple[str, ...] = ()


class Run:
    """A cluster of the user's nodes, in which every message that was sent can arrive again."""

    def __init__(self, program: Program, acceptors: int, proposers: int) -> None:
        self.acceptors = acceptor_names(acceptors)
        self.proposers = tuple(f"L{rank}" for rank in range(1, proposers + 1))
        self.network: dict[Move, None] = {}  # in the order of sending
        self.played: list[Played] = []
        self.chosen: list[str] = []
        self.learners: set[str] = set()
        self.fault: Fault | None = None
        self.states: dict[str, int] = {}
        self._program = program
        self._voters: dict[Message, set[str]] = defaultdict(set)
        for rank, name in (*enumerate(self.proposers, 1), *((ACCEPTOR, a) for a in self.acceptors)):
            self.states[name] = program.start(rank, acceptors).after

    @property
    def moves(self) -> list[Move]:
        """The moves that were made."""
        return [each.move for each in self.played]

    def story(self) -> Story | None:
        """Return the story of this run's fault, if it has one."""
        if self.fault is None:
            return None
        return Story(self.fault, len(self.acceptors), len(self.proposers), self.moves)

    def play(self, moves: Iterable[Move]) -> list[Move]:
        """Make those moves that are possible, up to a fault; return the messages that they send."""
        sent: list[Move] = []
        for move in moves:
            if self.fault is None and (not move.sender or move in self.network):
                sent += self._make(move)
        return sent

    def _make(self, move: Move) -> list[Move]:
        node, before, known = move.node, self.states[move.node], len(self.chosen)
        step = self._program.step(before, move.input)
        self.states[node] = step.after
        sent: list[Move] = []
        if step.error:
            self.fault = Fault.ERROR
        for message, _ in step.sent:
            if message[0] == "learn":
                self.learners.add(node)
                if message[1] not in self.chosen:
                    self.fault = Fault.NOT_CHOSEN
                continue
            receivers = self.acceptors if node in self.proposers else (move.sender,)
            sent += [Move(receiver, node, message) for receiver in receivers]
            if message[0] == "accepted":
                self._count(node, message)
        self.network.update(dict.fromkeys(sent))
        self.played.append(Played(move, before, step, "".join(self.chosen[known:])))
        return sent

    def _count(self, acceptor: str, vote: Message) -> None:
        self._voters[vote].add(acceptor)
        if len(self._voters[vote]) > len(self.acceptors) // 2 and vote[2] not in self.chosen:
            self.chosen.append(vote[2])
            if len(self.chosen) > 1:
                self.fault = Fault.TWO_VALUES


def run_alone(program: Program, states: Mapping[str, int]) -> tuple[list[Move], bool]:
    """Run the first node, a proposer, with the others on a perfect network.

    Returns:
        The moves until it learns a value, the code fails or the timeouts are used up, and whether
        it has learned.
    """
    states = dict(states)
    proposer, *acceptors = states
    moves: list[Move] = []
    for _ in range(MAX_TIMEOUTS):
        queue = [Move(proposer, "", TIMEOUT)]
        for move in queue:
            moves.append(move)
            node = move.node
            step = program.step(states[node], move.input)
            states[node] = step.after
            if step.error:
                return moves, False
            for message, _ in step.sent:
                if message[0] == "learn":
                    return moves, True
                if len(queue) < MAX_DELIVERIES:
                    receivers = acceptors if node == proposer else (proposer,)
                    queue += [Move(receiver, node, message) for receiver in receivers]
    return moves, False


def replay(program: Program, story: Story) -> Run:
    """Play a story. If it is stuck, this includes the moves on the perfect network."""
    run = Run(program, story.acceptors, story.proposers)
    run.play(story.moves)
    if story.alone:
        run.play(run_alone(program, {name: run.states[name] for name in story.alone})[0])
    return run


def confirm(program: Program, story: Story) -> Story | None:
    """Play a story, and return what really comes of it: its fault, another one, or None."""
    run = replay(program, story)
    if run.fault or not story.alone or story.alone[0] in run.learners or program.fatal:
        return run.story()
    before = Run(program, story.acceptors, story.proposers)
    before.play(story.moves)
    return replace(story, moves=before.moves)


def shorten(program: Program, story: Story) -> Story:
    """Remove moves until none can go without changing the outcome."""
    outcome = _outcome(program, story)
    while True:
        length = len(story.moves)
        for index in reversed(range(length)):
            moves = [*story.moves[:index], *story.moves[index + 1 :]]
            other = confirm(program, replace(story, moves=moves))
            if (
                other
                and len(other.moves) < len(story.moves)
                and _outcome(program, other) == outcome
            ):
                story = other
        if len(story.moves) == length:
            return story


def _outcome(program: Program, story: Story) -> tuple[Fault, int]:
    is_error = story.fault is Fault.ERROR
    return story.fault, replay(program, story).played[-1].step.error_line if is_error else 0
