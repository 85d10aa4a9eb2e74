"""Of another program, explanations say only what its log shows."""

from paxos_engine import (
    ClusterView,
    Evidence,
    Recording,
    explain_cell,
    explain_instance,
    explain_node,
)
from tests.checks.log_builder import HIGH, LOW, Log, chatty, chosen, voted
from tests.trace.other_program import encoded


def said(explain, log, *subject):
    entries = list(Recording(encoded(log.lines)))
    view = ClusterView()
    for entry in entries:
        view.apply(entry)
    return [line.text for line in explain(Evidence(view, entries), *subject).lines]


def test_a_proposer_has_no_heartbeats_or_disk_unless_it_logs_them():
    log = (
        Log().prepare(LOW).without_last().prepare(HIGH).without_last().choose(HIGH).learn().apply()
    )
    assert said(explain_node, log, "L1") == [
        "L1 is a leader (a proposer).",
        "It last asked for promises under 2.L1 at 4.000 s.",
        "It last proposed 'set k x' for #1 under 2.L1.",
        "It last learned that 'set k x' is chosen for #1.",
        "It has applied the history up to #1.",
    ]
    assert said(explain_node, log, "L2") == ["L2 is a leader (a proposer)."]


def test_of_an_acceptors_disk_only_the_syncs_are_known():
    log = chosen().without_last()
    assert said(explain_node, log, "A1")[1:] == ["It last logged a sync at 5.000 s."]
    assert said(explain_node, log, "A2")[1:] == ["It has logged no sync for 1 record."]
    assert said(explain_node, log, "A3")[1:] == []


def test_a_step_that_is_not_logged_may_have_happened():
    for node in ("L1", "L2", "A3"):
        assert "The log does not" in said(explain_cell, voted(), node, 1)[-1]


def test_a_harmless_departure_is_that_of_the_program():
    title, *_ = said(explain_instance, chatty().choose(), 1)
    assert title == "#1 holds 'set k x'. The program departed from a built-in rule there."
