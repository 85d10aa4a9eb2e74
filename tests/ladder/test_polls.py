"""Polls get no rows, and a reply without values is not reported as a catch-up."""

import pytest

from paxos_engine import ClusterView, Evidence, explain_event
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.messages import CatchUpReply, CatchUpRequest
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.trace.event_text import tell
from tests.ladder.reading import label_text, ladder_of, trace
from tests.why.simulated import SimulatedCluster

NOTHING = CatchUpReply(5, (), 4)
COMPACTED = CatchUpReply(5, (), 9, 8)
VALUE = CatchUpReply(5, ((ProposalNumber(1, 1), NOOP),), 5)
IS_BEHIND = ("L2", ev.CatchUpAsked("L1", 5, 5))


def exchange(reply, count=1):
    return [
        ("L2", ev.Sent(f"L2.{count}", "L1", CatchUpRequest(5, 5), 0, "timer")),
        ("L1", ev.Delivered(f"L2.{count}", "L2")),
        ("L1", ev.Sent(f"L1.{count}", "L2", reply, 0, f"L2.{count}")),
        ("L2", ev.Delivered(f"L1.{count}", "L1")),
    ]


def rounds(ladder):
    return [label_text(row) for row in ladder.rows if row.is_round]


@pytest.mark.parametrize(
    ("reply", "rows"),
    [
        (NOTHING, []),
        (COMPACTED, ["has only a snapshot of #5"]),
        (VALUE, ["sends what was chosen in #5"]),
    ],
)
def test_only_the_result_of_a_poll_gets_a_row(reply, rows):
    assert rounds(ladder_of(trace(*exchange(reply)))) == rows


def test_a_leader_that_is_behind_keeps_its_rows_wherever_the_ladder_is_copied():
    entries = trace(IS_BEHIND, *exchange(NOTHING), *exchange(NOTHING, 2))
    for split in range(1, len(entries)):
        ladder = ladder_of(entries[:split]).copy()
        ladder.apply_all(entries[split:])
        assert rounds(ladder) == ["asks what was chosen in #5", "has nothing to send for #5"]


@pytest.mark.parametrize(
    ("reply", "seq", "title", "has_missed"),
    [
        (NOTHING, 1, "L2 sends a catch-up request to L1: it asks what is chosen for #5.", False),
        (NOTHING, 3, "L1 sends a catch-up reply to L2: it has nothing to send for #5.", False),
        (COMPACTED, 3, "L1 sends a catch-up reply to L2: it has #5 only in a snapshot.", True),
        (VALUE, 3, "L1 sends a catch-up reply to L2: a no-op for #5.", True),
    ],
)
def test_an_explanation_claims_only_what_the_message_shows(reply, seq, title, has_missed):
    entries = trace(*exchange(reply))
    view = ClusterView()
    view.apply_all(entries)
    explanation = explain_event(Evidence(view, entries), entries[seq])
    assert explanation.title.text == title
    assert any("had missed" in line.text for line in explanation.lines) == has_missed


@pytest.mark.parametrize("reply", [NOTHING, COMPACTED])
def test_an_empty_reply_is_not_narrated_as_chosen_values(reply):
    assert tell(ev.Sent("L1.1", "L2", reply, 0)) == "sends L2 a catch-up reply without values"


@pytest.mark.parametrize("commands", [0, 5])
def test_polls_add_no_rows_while_there_is_no_quorum(commands):
    cluster = SimulatedCluster(ProtocolConfig())
    cluster.run(2.0)
    cluster.inject("fail", "A1", "A2", "A3")
    for count in range(commands):
        cluster.submit(f"set x {count}")
    cluster.run(10.0)
    assert sum(line.kind == "catch-up-reply" for line in cluster.view.messages.lines) > 5
    assert not [row for row in ladder_of(cluster.entries).rows if "catch-up" in row.kind]
