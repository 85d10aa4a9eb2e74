"""The labels of rows and messages, for every outcome."""

from __future__ import annotations

import pytest

from paxos_engine import Letter, Rung, tell_letter, tell_rung
from paxos_engine.ladder.rungs import Setting
from paxos_engine.roles.messages import Accept
from paxos_engine.roles.values import NOOP, ProposalNumber

ACCEPT = Accept(ProposalNumber(1, 1), 1, NOOP, 0)


@pytest.mark.parametrize(
    ("fate", "why", "twice", "said"),
    [
        ("", "", False, "in flight for 500.0 ms"),
        ("delivered", "", False, "arrived after 250.0 ms"),
        ("delivered", "jitter", False, "arrived after 250.0 ms, delayed by jitter"),
        ("delivered", "", True, "arrived after 250.0 ms, and a second time"),
        ("lost", "crashed", False, "lost: A1 is down"),
        ("lost", "loss", False, "lost: the network dropped it"),
        ("refused", "no acceptor", False, "refused: no acceptor"),
    ],
)
def test_a_message_says_what_became_of_it(fate: str, why: str, twice: bool, said: str) -> None:
    letter = Letter(1, 0.0, "L1.1", "L1", "A1", ACCEPT, 2, 0.25, fate, why, twice)
    route, *rest = [piece.text for piece in tell_letter(letter, now=0.5)]
    assert (route, ", ".join(rest)) == ("L1 to A1", said)


@pytest.mark.parametrize(
    ("rung", "said"),
    [
        (
            Rung(1, 0.0, "chosen", Setting(), "A1", instances=((4, 4),)),
            "#4 [CHOSEN] A1 goes down before it can tell anybody",
        ),
        (Rung(1, 0.0, "missing", Setting(), count=1_200), "1,200 events are missing here"),
        (
            Rung(1, 0.0, "overflows", Setting(), "A1", count=3, why="its receive buffer was full"),
            "A1 loses 3 datagrams its receive buffer was full",
        ),
    ],
)
def test_a_row_tells_what_no_message_does(rung: Rung, said: str) -> None:
    assert " ".join(piece.text for piece in tell_rung(rung, 3)) == said
