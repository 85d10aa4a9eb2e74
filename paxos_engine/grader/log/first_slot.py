"""Shows the first slot of a log as a Paxos for one value, to which the rules for nodes apply."""

from collections.abc import Sequence
from functools import cache
from typing import Any, Final

from paxos_engine.grader.counterexample import FaultModel, Move, Played, Run, rank_of
from paxos_engine.grader.messages import NO_NUMBER, NO_OP, TIMEOUT, Input, Message, Vote
from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.steps import COMMANDS, VALUES, Moment, Send, Step

OTHER_SLOT: Final = Message("other slot")
"""Stands for a message that concerns another slot than the one in view."""


class FirstSlot(Program):
    """A view of a log's program, with the same states. Messages for other slots are lost.

    Each step is one call of the user's code, so a counterexample in it has the steps of a real one.
    `slot` is 2 for the first command of a leader that begins with a no-op of its own.
    """

    is_log = False

    def __init__(self, log: Program, slot: int = 1) -> None:
        self._log = log
        self.slot = slot
        self._step_in_slot = cache(_step_in_slot)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._log, name)

    def requests(self, rank: int) -> list[Input]:
        """Return the request that takes the place of `node.value`, and a second one for later."""
        return [_own_request(rank), Message("request", value=COMMANDS[len(VALUES)])]

    def blank(self, rank: int, acceptors: int) -> int:
        """Return the state of a node before its `__init__`."""
        return self._log.blank(rank, acceptors)

    def step(self, state: int, given: Input) -> Step:
        """Return what a node does in the first slot."""
        return self._step_in_slot(self._log.step(state, _log_message(given, self.slot)), self.slot)

    def steps(self, states: Sequence[int], inputs: Sequence[Input]) -> list[list[Step]]:
        """Return each state's step for each input."""
        rows = self._log.steps(states, [_log_message(given, self.slot) for given in inputs])
        return [[self._step_in_slot(step, self.slot) for step in row] for row in rows]

    def log_move(self, move: Move) -> Move:
        """Return the real move for one in the view."""
        return move._replace(message=_log_message(move.message, self.slot))

    def describe(self, state: int) -> NodeText | None:
        """Return a state as text."""
        return self._log.describe(state)

    def uses_is_on_integers(self) -> bool:
        """Return whether the code has applied `is` to an integer so far."""
        return self._log.uses_is_on_integers()

    def moments(self, state: int, given: Input) -> list[Moment]:
        """Make a call again, line by line."""
        return self._log.moments(state, _log_message(given, self.slot))

    def returned(self, state: int, given: Input) -> str:
        """Return what a call returns as text."""
        return self._log.returned(state, _log_message(given, self.slot))


def first_command_slot(log: Program) -> int:
    """Return the slot in which a new leader proposes a command before any vote, or else 1."""
    run = Run(log, acceptors=3, proposers=2)
    prepares: list[Move] = []
    for prompt in (TIMEOUT, _own_request(2), TIMEOUT):
        prepares = prepares or run.play([Move("L2", "", prompt)])
    promises = run.play(prepares)
    run.play([*promises, Move("L2", "", _own_request(2))])
    accepts = [move.message for move in run.network if move.message.kind == "accept"]
    return min((accept.slot for accept in accepts if accept.value != NO_OP), default=1)


def in_every_slot(program: Program, run: Run, model: FaultModel, *, settles: bool) -> Run:
    """Play a run of the first slot in the log, with each accept and vote for all slots.

    A leader may begin with a no-op of its own, and propose no command until that is chosen. With
    `settles`, the first proposals of the run reach all acceptors, and their votes come back.
    """
    real = Run(program, len(run.acceptors), len(run.proposers), model)
    for move in run.moves:
        counterparts = _counterparts(real, move)
        if move.message.kind in ("accept", "accepted"):
            sent = real.play(counterparts)
        else:
            sent = real.play(counterparts[-1:] or [move])
        has_taken_over = move.message.kind == "promise" and bool(sent)
        if has_taken_over:
            if settles and not real.voters:
                votes = real.play(sent)
                real.play(votes)
            real.play([Move(move.node, "", _own_request(rank_of(move.node)))])
    return real


def _counterparts(real: Run, move: Move) -> list[Move]:
    """Return the messages of a log with the ends, the kind and the number of one in the view."""
    link = [sent for sent in real.network if sent.node == move.node and sent.sender == move.sender]
    return [sent for sent in link if sent.message.is_like(move.message)]


def _own_request(rank: int) -> Input:
    """Return the request for the value that a proposer of this rank would want."""
    return Message("request", value=VALUES[rank - 1])


@cache
def _log_message(message: Message, slot: int) -> Message:
    """Return the message or input of a log that says the same about one slot."""
    match message.kind:
        case "accept" | "accepted":
            return message._replace(slot=slot)
        case "promise":
            votes = (Vote(slot, message.voted, message.value),) if message.value else ()
            return Message("promise", message.number, votes=votes, acceptor=message.acceptor)
    return message


def _slot_message(message: Message, slot: int) -> Message:
    """Return what a message of a log says about one slot, or `OTHER_SLOT`."""
    match message.kind:
        case "accept" | "accepted":
            return message._replace(slot=0) if message.slot == slot else OTHER_SLOT
        case "promise":
            vote = next((vote for vote in message.votes if vote.slot == slot), None)
            # Some code fills the slots without a vote with an entry such as `((0, 0), None)`.
            if vote is None or (vote.number <= NO_NUMBER and vote.value == NO_OP):
                return Message("promise", message.number)
            return Message("promise", message.number, voted=vote.number, value=vote.value)
        case "apply":
            return Message("learn", value=message.value)
    return message


def _step_in_slot(step: Step, slot: int, with_applied: bool = True) -> Step:
    """Return a step with only what it sends about one slot."""
    sent = []
    for message, line in step.sent:
        if message.kind == "apply" and not with_applied:
            continue
        in_slot = _slot_message(message, slot)
        if in_slot != OTHER_SLOT:
            sent.append(Send(in_slot, line))
    return step._replace(sent=tuple(sent))


def played_in_slot(
    played: Sequence[Played], slot: int, *, with_applied: bool = False
) -> list[Played]:
    """Return the steps of a run as one slot sees them.

    An applied command does not tell its slot. It counts as learned only `with_applied`.
    """
    in_slot = []
    for move, before, step, chosen in played:
        slot_move = move._replace(message=_slot_message(move.message, slot))
        slot_step = _step_in_slot(step, slot, with_applied)
        in_slot.append(Played(slot_move, before, slot_step, chosen))
    return in_slot
