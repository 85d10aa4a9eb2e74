"""Shows the first slot of a log as a Paxos for one value, to which the rules for nodes apply."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any

from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.steps import (
    COMMANDS,
    NO_NUMBER,
    NO_OP,
    TIMEOUT,
    VALUES,
    Input,
    Message,
    Moment,
    Step,
)
from paxos_engine.grader.story import FaultModel, Move, Played, Run, rank_of


class FirstSlot(Program):
    """A view of a log's program, with the same states. Messages for other slots are lost.

    Each step is one call of the user's code, so a story in it has the steps of a real one.
    `slot` is 2 for the first command of a leader that begins with a no-op of its own.
    """

    is_log = False

    def __init__(self, log: Program, slot: int = 1) -> None:
        self._log, self.slot = log, slot
        self._in_slot = cache(_step_in_slot)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._log, name)

    def requests(self, rank: int) -> list[Input]:
        """Return the request that takes the place of `node.value`, and one for later."""
        return [("request", VALUES[rank - 1]), ("request", COMMANDS[len(VALUES)])]

    def blank(self, rank: int, acceptors: int) -> int:
        """Return the state of a node before its `__init__`."""
        return self._log.blank(rank, acceptors)

    def step(self, state: int, given: Input) -> Step:
        """Return what a node does in the first slot."""
        return self._in_slot(self._log.step(state, _log_input(given, self.slot)), self.slot)

    def steps(self, states: Sequence[int], inputs: Sequence[Input]) -> list[list[Step]]:
        """Return each state's step for each input."""
        rows = self._log.steps(states, [_log_input(given, self.slot) for given in inputs])
        return [[self._in_slot(step, self.slot) for step in row] for row in rows]

    def log_move(self, move: Move) -> Move:
        """Return the real move for one in the view."""
        return move._replace(message=_log_message(move.message, self.slot))

    def describe(self, state: int) -> NodeText | None:
        """Return a state as text."""
        return self._log.describe(state)

    def moments(self, state: int, given: Input) -> list[Moment]:
        """Make a call again, line by line."""
        return self._log.moments(state, _log_input(given, self.slot))

    def returned(self, state: int, given: Input) -> str:
        """Return what a call returns as text."""
        return self._log.returned(state, _log_input(given, self.slot))


def first_command_slot(log: Program) -> int:
    """Return the slot in which a new leader proposes a command before any vote, or else 1."""
    run = Run(log, 3, 2)
    prepares = run.play([Move("L2", "", TIMEOUT)])
    run.play([*run.play(prepares), Move("L2", "", ("request", VALUES[1]))])
    accepts = (move.message for move in run.network if move.message[0] == "accept")
    return min((slot for *_, slot, command in accepts if command != NO_OP), default=1)


def in_every_slot(program: Program, run: Run, model: FaultModel, *, settles: bool) -> Run:
    """Play a run of the first slot in the log, with each accept and vote for all slots.

    A leader may begin with a no-op of its own, and propose no command until that is chosen.
    `settles` lets this happen to the first that is proposed.
    """
    real = Run(program, len(run.acceptors), len(run.proposers), model)
    for move in run.moves:
        alike = [m for m in real.network if (m[:2], m.message[:2]) == (move[:2], move.message[:2])]
        is_of_slot = move.message[0] in ("accept", "accepted")
        sent = real.play(alike if is_of_slot else alike[-1:] or [move])
        if move.message[0] == "promise" and sent:
            if settles and not real.voters:
                real.play(real.play(sent))
            real.play([Move(move.node, "", ("request", VALUES[rank_of(move.node) - 1]))])
    return real


def _log_message(message: Message, slot: int) -> Message:
    match message:
        case ("accept" | "accepted" as kind, number, *value):
            return (kind, number, slot, *value)
        case ("promise", number, voted, value):
            return ("promise", number, () if value is None else ((slot, voted, value),))
    return message


@cache
def _log_input(given: Input, slot: int) -> Input:
    if given[0] in ("promise", "accepted"):
        kind, acceptor, *arguments = given
        return (kind, acceptor, *_log_message((kind, *arguments), slot)[1:])
    return _log_message(given, slot)


def _in_slot(message: Message, slot: int) -> Message | None:
    """Return what a message of a log says about one slot, or None if it concerns another."""
    match message:
        case ("accept" | "accepted" as kind, number, its_slot, command):
            return (kind, number, command) if its_slot == slot else None
        case ("promise", number, votes):
            reports = (vote[1:] for vote in votes if vote[0] == slot)
            voted, command = next(reports, (NO_NUMBER, NO_OP))
            is_empty = voted <= NO_NUMBER and command == NO_OP
            return ("promise", number, *((NO_NUMBER, None) if is_empty else (voted, command)))
        case ("apply", command):
            return ("learn", command)
    return message


def _step_in_slot(step: Step, slot: int, with_applied: bool = True) -> Step:
    kept = (each for each in step.sent if with_applied or each[0][0] != "apply")
    sent = ((_in_slot(message, slot), line) for message, line in kept)
    return step._replace(sent=tuple((message, line) for message, line in sent if message))


def played_in_slot(
    played: Sequence[Played], slot: int, *, with_applied: bool = False
) -> list[Played]:
    """Return the steps of a run as one slot sees them. A message for another has no content.

    An applied command does not tell its slot. It counts as learned only `with_applied`.
    """
    return [
        each._replace(
            move=each.move._replace(message=_in_slot(each.move.message, slot) or ("",)),
            step=_step_in_slot(each.step, slot, with_applied),
        )
        for each in played
    ]
