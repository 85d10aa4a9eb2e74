"""Queries a counterexample: who sent and got what, and what a node would have done otherwise."""

from collections.abc import Iterable, Sequence
from functools import cache
from typing import NamedTuple

from paxos_engine.grader.alone.rules import RuleChecker
from paxos_engine.grader.blame.execution_trace import ExecutionTrace, Point
from paxos_engine.grader.cited_rules import CitedRule
from paxos_engine.grader.counterexample import Move, Played
from paxos_engine.grader.messages import Kind, Message, number_text
from paxos_engine.grader.program import Program


class Cause(NamedTuple):
    """The cause of a counterexample.

    Args:
        step: the step to look at, from 1.
        kind: a fixed name for the mistake.
        text: the mistake in one sentence.
        lines: the line to look at, followed by others that have a part in it.
        rule: what a correct Paxos does instead, if the counterexample is unsafe.
    """

    step: int
    kind: str
    text: str
    lines: tuple[int, ...]
    rule: CitedRule | None = None


class Sent(NamedTuple):
    """A message or a `learn`, with the step, node and line from which it came."""

    step: int
    node: str
    message: Message
    line: int


class Evidence:
    """The steps of a counterexample, which count from 1."""

    learn = "learn"
    learns = "learns"

    def __init__(self, program: Program, played: Sequence[Played], acceptors: int) -> None:
        self.program = program
        self.played = played
        self.acceptors = acceptors
        self.rules = RuleChecker(program, acceptors)
        self.majority = self.rules.majority
        self.is_below = self.rules.is_below
        self.trace = cache(lambda node: ExecutionTrace(program, played, node, acceptors))

    def move(self, step: int) -> Move:
        """Return what happens in a step."""
        return self.played[step - 1].move

    def sent(self, *kinds: Kind, node: str = "") -> list[Sent]:
        """Return the messages of these kinds that one node has sent, or any node."""
        found = []
        for count, (move, _, step, _) in enumerate(self.played, 1):
            for message, line in step.sent:
                if message.kind in kinds and node in ("", move.node):
                    found.append(Sent(count, move.node, message, line))
        return found

    def steps(self, node: str, first: int, last: int, kind: Kind | None = None) -> list[int]:
        """Return a node's steps from `first` to `last`; with `kind`, those with such an input."""
        moves = ((step, self.move(step)) for step in range(first, last + 1))
        return [
            step for step, move in moves if move.node == node and kind in (None, move.message.kind)
        ]

    def origin(self, step: int) -> Sent:
        """Return where the answer that arrives in a step was sent."""
        node, sender, message = self.move(step)
        sent = self.sent(message.kind, node=sender)
        return next(
            candidate
            for candidate in sent
            if candidate.message == message and self.move(candidate.step).sender == node
        )

    def ran(self, sent: Sent) -> list[Point]:
        """Return the statements of a step up to the one that sends."""
        return self.trace(sent.node).until(sent.step, sent.message)

    def replay(self, state: int, steps: Iterable[int]) -> list[Message]:
        """Give a node only the inputs of these steps, and return what it sends in the last."""
        sent: list[Message] = []
        for number in steps:
            step = self.program.step(state, self.move(number).input)
            state = step.after
            sent = step.messages
        return sent

    def without(self, sent: Sent, left_out: Iterable[int]) -> list[Message]:
        """Return what a node would send in place of `sent`, had it missed some steps."""
        steps = self.steps(sent.node, 1, sent.step)
        missed = set(left_out)
        if sent.step in missed:
            return []
        return self.replay(
            self.played[steps[0] - 1].before, (step for step in steps if step not in missed)
        )

    def crashes_that_matter(self, since: Sent, wrong: Sent) -> list[int]:
        """Return a node's crashes between two messages, if `wrong` is not sent without them."""
        crashes = self.steps(wrong.node, since.step + 1, wrong.step, "crash")
        return [] if wrong.message in self.without(wrong, crashes) else crashes


def lines_of(*places: Point | Sent | int | None) -> tuple[int, ...]:
    """Return the lines of those places that are known, each once."""
    blamed = (place.blamed_line if isinstance(place, Point) else place for place in places)
    lines = (place.line if isinstance(place, Sent) else place for place in blamed)
    return tuple(dict.fromkeys(filter(None, lines)))


def message_name(message: Message) -> str:
    """Return the kind and the number of a message."""
    return f"{message.kind} {number_text(message.number)}"
