"""Runs of the user's code, written as short scripts."""

from paxos_engine.grader.counterexample import Counterexample, Move, Run, confirm
from paxos_engine.grader.messages import CRASH, TIMEOUT
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program


def asks(leader: str, *acceptors: str) -> str:
    rounds = (f"prepare {leader} {name}, promise {name} {leader}" for name in acceptors)
    return ", ".join((leader, *rounds))


def votes(leader: str, *acceptors: str) -> str:
    return ", ".join(f"accept {leader} {name}" for name in acceptors)


L1_ASKS = asks("L1", "A1", "A2")
L1_WINS = votes("L1", "A1", "A2")
L2_ASKS = asks("L2", "A2", "A3")
L2_WINS = votes("L2", "A2", "A3")
ALONE = "alone"
"""Ends a script: L1 goes on with A1 and A2 on a perfect network."""


def play(program: Program, script: str) -> Counterexample | None:
    """Play "L1" as a timeout, "crash A1", and "accept L1 A1" as the latest such message."""
    run = Run(program, 3, 2)
    for words in map(str.split, script.split(",")):
        if words == [ALONE]:
            return confirm(
                program, Counterexample(Fault.STUCK, 3, 2, run.moves, ("L1", "A1", "A2"))
            )
        if len(words) < 3:
            run.play([Move(words[-1], "", CRASH if words[1:] else TIMEOUT)])
        else:
            run.play(
                [
                    move
                    for move in run.network
                    if [move.message.kind, move.sender, move.node] == words
                ][-1:]
            )
    return run.counterexample()
