"""Recognises a file that is safe only because it does too little.

Doing nothing is always safe, and so is a lock. The rules of Paxos matter once a second proposer can
finish wherever the first has stopped, and once a vote can be replaced. Either proposer may go
first, since the file decides whose number is higher.
"""

from collections import defaultdict
from collections.abc import Iterable
from itertools import product
from typing import Final

from paxos_engine.grader.counterexample import Counterexample, Move, confirm, play_alone, replay
from paxos_engine.grader.messages import TIMEOUT, Message
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import acceptor_names

ACCEPTORS: Final = acceptor_names(3)

ORDERS: Final = (("L1", "L2"), ("L2", "L1"))

LOST_ATTEMPTS: Final = (0, 2)
"""The attempts that the later proposer loses first, so that its round may be the higher one."""


def vacuous_safety(program: Program) -> str:
    """Return why the safety of a file that decides on a perfect network is not earned, or ""."""
    if (failure := _failed_takeover(program, "L1", "L2")) and _failed_takeover(program, "L2", "L1"):
        return failure
    if _keeps_first_vote(program):
        kept = "the first command of a slot" if program.is_log else "its first value"
        return f"an acceptor keeps {kept}, even against a later attempt"
    return ""


def _on_perfect_network(proposer: str, after: Iterable[Move] = ()) -> Counterexample:
    return Counterexample(Fault.STUCK, len(ACCEPTORS), 2, list(after), (proposer, *ACCEPTORS))


def _failed_takeover(program: Program, first: str, second: str) -> str:
    """Stop `first` at each step of a perfect run. Return where `second` is then stuck, or ""."""
    run = replay(program, _on_perfect_network(first))
    if _is_stuck_after(program, run.moves, second):
        outcome = "does not apply the same commands" if program.is_log else "learns nothing"
        return f"after {first} has decided on a perfect network, {second} {outcome}"
    for count, (move, before, step, _) in enumerate(run.played, start=1):
        is_visible = move.node in ACCEPTORS and step.after != before  # to another proposer
        if is_visible and _is_stuck_after(program, run.moves[:count], second):
            slot = f" for slot {move.message.slot}" if move.message.slot else ""
            last_step = f"its {move.message.kind}{slot} has reached {move.node}"
            return f"{second} cannot finish if {first} stops after {last_step}"
    return ""


def _is_stuck_after(program: Program, moves: Iterable[Move], proposer: str) -> bool:
    """Return whether `proposer` is stuck on its own after `moves`. Searches find other faults."""
    counterexample = confirm(program, _on_perfect_network(proposer, moves))
    return counterexample is not None and counterexample.fault is Fault.STUCK


def _keeps_first_vote(program: Program) -> bool:
    """Return whether an acceptor is asked for two values, and never votes for both.

    It gets the requests of two proposers that have not heard of each other.
    """
    is_asked = False
    for (first, second), lost in product(ORDERS, LOST_ATTEMPTS):
        requests = [*_requests(program, first, 0), *_requests(program, second, lost)]
        answers: list[Message] = []
        for played in play_alone(program, len(ACCEPTORS), requests):
            if played.step.error:
                return False
            answers += played.step.messages
        if _has_two_values(answers, "accepted"):
            return False
        is_asked |= _has_two_values((move.message for move in requests), "accept")
    return is_asked


def _requests(program: Program, proposer: str, lost_attempts: int) -> list[Move]:
    """Return what the first acceptor gets from a proposer that has a new cluster to itself."""
    timeouts = [Move(proposer, "", TIMEOUT)] * lost_attempts
    run = replay(program, _on_perfect_network(proposer, timeouts))
    return [move for move in run.moves if move.node == ACCEPTORS[0]]


def _has_two_values(messages: Iterable[Message], kind: str) -> bool:
    """Return whether the messages of one kind carry different values for some slot."""
    values: dict[int, set[str]] = defaultdict(set)
    for message in messages:
        if message.kind == kind:
            values[message.slot].add(message.value)
    return any(len(in_slot) > 1 for in_slot in values.values())
