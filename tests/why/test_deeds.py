"""What is done on purpose is named where it mattered, and only there."""

from dataclasses import replace

import pytest

from paxos_engine import ClusterView, why_pending
from paxos_engine.lab import Lab
from paxos_engine.lessons.catalog import read_course
from paxos_engine.roles import events as ev
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import parse_scenario
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.why.command import explain_command
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.node import explain_node
from paxos_engine.why.waits import explain_wait
from tests.why.places import Places, scripted, text_of
from tests.why.questions import everything_else, false_sentences

SUBMIT = "submit X at L1"
WAIT_PLACES = {"status line", "E", "chart", "log", "explain --command"}


def view_of(entries):
    view = ClusterView()
    view.apply_all(entries)
    return view


def lab_run(*moves):
    lab = Lab()
    for move in moves:
        lab.do(move)
    return [*lab.history(), *lab.entries]


def assert_all_say(said, *words, without="No recorded"):
    assert said
    for place, text in said.items():
        assert all(it in text.lower() for it in words), (place, text)
        assert without not in text, (place, text)


def test_a_drop_that_leaves_a_quorum_is_not_named():
    entries = scripted("drop accept L1->A3", "hold reply *->*", SUBMIT, 1, "release reply *->*", 1)
    waits = Places(entries).waits
    assert set(waits) == WAIT_PLACES
    assert_all_say(waits, "replies were held back on purpose", without="dropped")


def test_drops_that_cost_the_quorum_only_together_are_both_named():
    steps = ("drop accept L1->A3", "hold accepted A2->*", SUBMIT, 1, "release accepted *->*", 1)
    assert_all_say(Places(scripted(*steps)).waits, "accepts", "dropped", "votes", "held")


def test_a_drop_counts_if_the_other_acceptors_are_down():
    steps = ("fail A3", "drop accept L1->A2", SUBMIT, 1, "release accept *->*", 1)
    assert_all_say(Places(scripted(*steps)).waits, "accepts were dropped")


def test_a_fault_that_explains_the_wait_leaves_nothing_to_a_deed():
    steps = ("fail A1,A2", "hold reply *->*", SUBMIT, 1, "release reply *->*", "recover A1", 1)
    assert_all_say(Places(scripted(*steps)).waits, without="on purpose")


def test_the_wait_in_s09_stays_with_the_failed_primary():
    waits = Places(perform(shipped_scenario("S09")).entries).waits
    assert waits["chart"] == "The primary could not go on: L1 was down."
    assert "because L1 was down" in waits["explain --command"]
    assert_all_say(waits, without="on purpose")


def test_a_failed_primary_does_not_explain_an_election_whose_prepares_are_dropped():
    steps = (1, "drop prepare *->*", "fail L1", SUBMIT, 2, "release prepare *->*", 1)
    waits = Places(scripted(*steps)).waits
    assert_all_say(waits, "prepares", "dropped on purpose")
    assert waits["chart"].startswith("The primary could not go on: L1 was down.")


def test_all_places_agree_on_messages_that_are_held_and_then_lost():
    steps = ("hold request *->*", SUBMIT, 1, "lose request *->*", "release request *->*", 2)
    assert_all_say(Places(scripted(*steps)).waits, "held back on purpose", "dropped on purpose")


def test_the_lab_does_not_advise_waiting_for_messages_that_it_holds():
    view = view_of(lab_run("wait"))
    assert why_pending(view) == "accepts were held back on purpose"
    assert "only have to wait" not in text_of(explain_wait(view))


def test_the_lab_names_no_messages_that_the_command_does_not_need():
    view = view_of(lab_run("deliver accept L1->A1,A2", "claim L2", "wait"))
    assert why_pending(view) == "votes were held back on purpose"


@pytest.mark.parametrize("steps", [("submit X at L2", 2), ("slow-disks 0.3 s", SUBMIT, 3)])
def test_a_slow_flight_in_a_scenario_is_not_held(steps):
    entries = scripted(*steps, start='primary = "L1"\nlatency = 0.06')
    assert_all_say(Places(entries).waits, without="on purpose")


def test_the_adversarys_delays_are_no_deed():
    entries = lab_run("network jittery", "run-on")
    assert any(isinstance(it.event, ev.Delayed) and it.event.by == "delay" for it in entries)
    assert [it.kind for it in view_of(entries).incidents] == ["bad network"]


def test_the_causes_of_a_wait_are_named_long_after_its_answer():
    entries = scripted("fail A1,A2", SUBMIT, 1, "recover A1", 8)
    explanation = explain_command(Evidence(view_of(entries), entries), "C1", 1)
    assert "because A1 A2 were down." in text_of(explanation)


@pytest.mark.parametrize("rule", ["heartbeat L1->*", "heartbeat-reply *->L1"])
@pytest.mark.parametrize(
    ("verb", "words"), [("drop", "dropped"), ("hold", "held back"), ("delay 2 s", "delayed")]
)
def test_hindered_heartbeats_are_the_cause_of_a_takeover(verb, words, rule):
    takeovers = Places(scripted(1, f"{verb} {rule}", 1.5)).takeovers
    assert_all_say(takeovers, "heartbeats", f"{words} on purpose", without="no heartbeat")


@pytest.mark.parametrize("deed", ["drop heartbeat L1->L2", "clock L1 0.5", "drop accept *->*"])
def test_a_harmless_deed_is_not_the_cause_of_a_failover(deed):
    takeovers = Places(scripted(1, deed, 0.9, "fail L1", 1)).takeovers
    assert takeovers["row"].startswith("no heartbeat from L1")
    assert_all_say(takeovers, without="on purpose")


def test_heartbeats_that_were_dropped_long_ago_explain_no_takeover():
    dropping = ("drop heartbeat L1->L2", 0.3, "release heartbeat *->*")
    takeovers = Places(scripted(1, *dropping, 1, "fail A1,A2", 1.2, "recover A1,A2", 2)).takeovers
    assert_all_say(takeovers, without="on purpose")


def test_the_opening_election_is_not_put_down_to_a_timeout():
    entries = scripted(0.1)
    text = text_of(explain_node(Evidence(view_of(entries), entries), "L1"))
    assert "The run was set up with L1 as primary. No timeout was the cause." in text


def test_an_ordered_claim_that_unseats_the_primary_in_vain_explains_the_wait():
    waits = Places(scripted(1, "claim L2", 0.0015, "fail L2", SUBMIT, 2)).waits
    assert_all_say(waits, "ordered by the scenario")


@pytest.mark.parametrize("wrong", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_an_ordered_claim_that_unseats_nobody_explains_no_wait(wrong):
    waits = Places(perform(shipped_scenario("S22"), wrong).entries).waits
    assert_all_say(waits, without="were ordered")


@pytest.mark.slow
def test_a_deed_does_not_displace_the_cut_that_misdirected_the_client():
    chart = Places(perform(shipped_scenario("S03"), wrong=True).entries).waits["chart"]
    assert chart.startswith("The client asked L1, which was cut off from the primary.")
    assert "Accepts were delayed on purpose." in chart


def test_a_saved_branch_has_the_users_claims_and_a_lesson_its_own():
    lab = Lab()
    lab.do("claim L2")
    branch = parse_scenario(lab.export("branch")[0], "branch.toml")
    lesson = replace(branch, puzzle=read_course().lessons[0].puzzle)
    for scenario, reason in ((branch, "by the user"), (lesson, "by the scenario")):
        claims = [it.event for it in perform(scenario).entries if type(it.event) is ev.Suspected]
        assert [claim.reason for claim in claims] == ["by the set-up", reason]


@pytest.mark.parametrize("peace", [0.1, 2.5])
def test_a_duel_leaves_out_the_election_before_it(peace):
    rounds = [step for leader in ("L2", "L1") * 5 for step in (0.02, f"claim {leader}")]
    view = view_of(scripted(peace, "drop accept *->*", SUBMIT, *rounds, 0.01))
    assert why_pending(view).startswith("L1 and L2 outbid each other, rounds 2 to 11 in 0.2 s")


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        (1, "drop heartbeat,accept L1->*", SUBMIT, 1.5),
        (1, "clock L1 0.1", "hold accepted *->*", SUBMIT, 1, "release accepted *->*", 0.1),
        (1, "claim L2", "delay 0.4 s request *->*", SUBMIT, 1),
    ],
)
def test_the_oracle_confirms_what_is_said_of_deeds(steps):
    entries = scripted(*steps)
    moments = [len(entries) * part // 4 for part in range(1, 5)]
    assert false_sentences(entries, moments, ask=everything_else) == []
