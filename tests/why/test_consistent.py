"""The sentences of an explanation agree with each other, and with the rest of the screen."""

import pytest

from paxos_engine import Command, explain_event, explain_instance
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Redirect, Reply
from paxos_engine.roles.values import ProposalNumber
from tests.why.handwritten import evidence_of, text_of, trace

NUMBER = ProposalNumber(1, 1)


def last_explained(*steps) -> list[str]:
    entries = trace(*steps)
    return text_of(explain_event(evidence_of(entries), entries[-1])).splitlines()


def network(profile: str) -> list[str]:
    plan = FaultPlan()
    plan.set_profile(profile)
    return last_explained(("network", ev.FaultsChanged(plan.to_dict(), profile)))


def test_a_change_of_the_network_names_its_faults() -> None:
    assert network("hostile")[1] == (
        "The network loses 18% of the messages, duplicates 10% and delays messages by 10-380 ms."
    )
    assert network("jittery")[1] == "The network delays messages by 0-70 ms."
    assert "does not lose, duplicate or delay" in network("calm")[1]


def test_a_damaged_fault_plan_is_not_called_harmless() -> None:
    change = ev.FaultsChanged({"groups": 7}, "split")
    assert last_explained(("network", change)) == ["The network changed: split."]


@pytest.mark.parametrize("primary", [None, "L1", "L2"])
def test_a_redirect_after_the_answer_keeps_nobody_waiting(primary: str | None) -> None:
    lines = last_explained(
        ("C1", ev.Submitted("C1", 1, Command("C1", 1, "set x 1"))),
        ("C1", ev.Answered("C1", 1, 2, "ok", "chosen", 0.1)),
        ("L2", ev.HeartbeatHeard(NUMBER, "L1")),
        ("L2", ev.Sent("L2.1", "C1", Redirect("C1", 1, primary), 0)),
    )
    reason, outcome = lines[2:]
    assert reason.startswith("When it sent this, L2 did not lead")
    assert outcome.startswith("C1 has its answer to 'set x 1'")


def test_a_reply_names_every_leader_that_has_applied_its_command() -> None:
    applied = ev.Applied(1, Command("C1", 1, "set x 1"), "ok", "")
    reply = ev.Sent("L2.1", "C1", Reply("C1", 1, 1, "ok"), 0)
    lines = last_explained(("L1", applied), ("L2", applied), ("L2", reply))
    assert "L1 and L2 applied it in #1, with the result 'ok'." in lines


@pytest.mark.parametrize("voters", [(), ("A2",)])
def test_the_votes_of_an_open_instance_are_counted_under_a_number(voters) -> None:
    value = Command("C1", 1, "X")
    higher = ProposalNumber(2, 2)
    entries = trace(
        ("A1", ev.AcceptedValue(1, NUMBER, value, 0)),
        ("L2", ev.Proposed(1, higher, value, ())),
        *((name, ev.AcceptedValue(1, higher, value, 0)) for name in voters),
    )
    assert "under 2.L2" in explain_instance(evidence_of(entries), 1).title.text
