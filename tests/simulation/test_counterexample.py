"""Each turn of a counterexample is formatted as the node's inputs and outputs."""

import pytest

from paxos_engine.roles.messages import Accept, Heartbeat, Message, Nack, Prepare, Request
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.simulation.exhaustive.counterexample import Counterexample, PathTurn, tell_path
from paxos_engine.simulation.exhaustive.moves import Bounds
from paxos_engine.simulation.exhaustive.steps import Deliver, Packet

ONE = ProposalNumber(1, 1)
TWO = ProposalNumber(1, 2)
COMMAND = Command("C1", 1, "x")


@pytest.mark.parametrize(
    ("sender", "heard", "answer", "said"),
    [
        ("A1", Nack(ONE, 1, TWO), None, "L1 hears A1 refuse 1.L1"),
        ("L2", Heartbeat(TWO, 0), None, "L1 hears L2 lead under 1.L2"),
        ("L2", Accept(TWO, 1, COMMAND, 0), None, "L1 hears L2 propose under 1.L2"),
        (
            *("C1", Request(COMMAND), Prepare(ONE, 1, 1, 1)),
            "L1 is asked by C1 for x, prepares 1.L1 once more, for instance 1 alone",
        ),
        ("C1", Request(COMMAND), Heartbeat(ONE, 0), "L1 is asked by C1 for x, leads under 1.L1"),
    ],
)
def test_a_turn_is_told(sender: str, heard: Message, answer: Message | None, said: str) -> None:
    sent = () if answer is None else (Packet("A1", answer),)
    turn = PathTurn("L1", (Deliver(sender, heard),), sent)
    assert tell_path(Counterexample(Bounds(), (turn,), (), 1)) == [said]


def test_an_acceptor_that_refuses_says_what_it_has_promised() -> None:
    asked = Deliver("L1", Prepare(ONE, 1, None, 1))
    refuses = Packet("L1", Nack(ONE, 1, TWO))
    turn = PathTurn("A1", (asked,), (refuses,))
    formatted = tell_path(Counterexample(Bounds(), (turn,), (), 1))
    assert formatted == ["A1 answers 1.L1 of L1 with a nack: it is below 1.L2"]
