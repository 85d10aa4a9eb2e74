"""An open row shows a value as soon as it is proposed, and says that it is not chosen."""

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.parts import text_of
from tests.why.handwritten import evidence_of, trace

LOW, HIGH = ProposalNumber(1, 2), ProposalNumber(2, 1)
X, Y = Command("C1", 1, "set x 1"), Command("C1", 2, "set y 2")


def proposal(number, value):
    return [(number.leader, ev.Proposed(1, number, value, ()))]


def vote(acceptor, number, value):
    return [(acceptor, ev.AcceptedValue(1, number, value, 1)), (acceptor, ev.Synced(1, 1, 0))]


@pytest.mark.parametrize(
    ("events", "row"),
    [
        (proposal(LOW, X), "#1 · ◌ · · · set x 1? open"),
        (proposal(LOW, X) + vote("A1", LOW, X), "#1 · ◌ □ · · set x 1? open"),
        (proposal(HIGH, Y) + proposal(LOW, X), "#1 ◌ ◌ · · · set y 2? open"),
        (vote("A1", LOW, X) + proposal(HIGH, Y), "#1 ◌ · △ · · set y 2? open"),
        (vote("A1", HIGH, Y) + proposal(LOW, X), "#1 · ◌ □ · · set y 2? open"),
    ],
    ids=["no vote", "one vote", "two proposals", "an older vote", "a newer vote"],
)
def test_an_open_row_has_the_value_with_the_highest_number(events, row):
    view = evidence_of(trace(*events)).view
    columns = lay_out_overview(["L1", "L2", "A1", "A2", "A3"], 60)
    assert text_of(instance_row(view, 1, columns)).split() == row.split()
