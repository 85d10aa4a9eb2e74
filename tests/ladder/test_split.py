"""A retry stays in its row if it cannot arrive, and is otherwise never made to look late."""

import pytest

from paxos_engine import FaultPlan
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from tests.ladder.reading import ladder_of, trace

ACCEPT = msg.Accept(ProposalNumber(1, 1), 1, NOOP, 0)
REQUEST = msg.Request(Command("C1", 1, "incr k"))


def rows_of_three_tries(sender, to, body, *, arrives):
    """Cut L1 and A1 off, and let the receiver fail and return before the third try."""
    plan = FaultPlan()
    plan.partition([{"L1", "A1"}])
    events = [("network", ev.FaultsChanged(plan.to_dict(), ""))]
    for ident in ("m1", "m2", "m3"):
        events += [("A3", ev.Lost("none", sender, "failed"))] * 100  # a tenth of a second
        if ident == "m3":
            events += [(to, ev.Failed()), (to, ev.Recovered())]
        end = ev.Delivered(ident, sender) if arrives else ev.Lost(ident, sender, "partition")
        events += [(sender, ev.Sent(ident, to, body, 0)), (to, end)]
    return [(row.what, len(row.messages)) for row in ladder_of(trace(*events)).rows if row.is_round]


def test_a_retry_across_a_split_stays_in_its_row():
    assert rows_of_three_tries("L1", "A2", ACCEPT, arrives=False) == [("accept", 1), ("accept", 2)]


@pytest.mark.parametrize(
    ("sender", "to", "body", "what"),
    [("L1", "A1", ACCEPT, "accept"), ("C1", "L1", REQUEST, "request")],
)
def test_a_retry_that_arrives_begins_a_row_instead_of_being_late(sender, to, body, what):
    assert rows_of_three_tries(sender, to, body, arrives=True) == [(what, 1)] * 3
