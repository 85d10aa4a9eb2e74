"""Explanations of a node's status, a command's outcome and a nack."""

import re

import pytest
from msgspec.structs import replace

from paxos_engine import (
    Command,
    Entry,
    Event,
    Evidence,
    Lab,
    explain_cell,
    explain_command,
    explain_event,
    explain_instance,
    explain_node,
)
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import (
    AcceptedReport,
    CatchUpReply,
    CatchUpRequest,
    PreVote,
    PreVoteReply,
    Redirect,
)
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.scenarios import parse_scenario, perform, shipped_scenario
from paxos_engine.why.glossary import GLOSSARY, meaning, words_in
from paxos_engine.why.sentences import wrong_rule
from paxos_engine.why.takeover import explain_takeover
from tests.why.handwritten import evidence_of, text_of, trace
from tests.why.oracle import unconfirmed
from tests.why.trace_prefix import TracePrefix

X = Command("C1", 1, "set x 1")


def played(scenario: str, *, wrong: bool = False) -> list[Entry]:
    found = shipped_scenario(scenario)
    assert found is not None
    return [*perform(found, wrong).entries]


def until(scenario: str, kind: type[Event], node: str, *, last: bool = False) -> list[Entry]:
    """Return a scenario up to the first event of a kind on a node, or the last."""
    entries = played(scenario)
    found = [at for at, e in enumerate(entries) if (type(e.event), e.node) == (kind, node)]
    return entries[: found[-1 if last else 0] + 1]


# --- nodes -----------------------------------------------------------------------------------


def test_a_leader_says_whom_it_missed_and_who_promised() -> None:
    text = text_of(explain_node(evidence_of(until("S02", ev.BecamePrimary, "L2")), "L2"))
    assert text.startswith("L2 has led under 2.L2 since ")
    assert "Before that it had received no heartbeat from L1 for " in text
    assert "heard promises from A3, A4 and A5: a quorum." in text


def test_a_candidate_names_the_primary_whose_heartbeats_it_missed() -> None:
    entries = until("S02", ev.Suspected, "L2")
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert text.startswith("L2 tries to lead: it will ask for promises under a new number.")
    assert "it had received no heartbeat from L1 for " in text


PRE_VOTE_RULE = "a quorum of acceptors answers its pre-vote, and none of them still hears a primary"


@pytest.mark.parametrize(
    ("kind", "said"),
    [
        (PreVote, "L2 sends a pre-vote to A1: it asks which primary is heard."),
        (
            PreVoteReply,
            "A2 sends a pre-vote reply to L2: the last primary heard was L1, under 1.L1.",
        ),
    ],
)
def test_a_leader_that_misses_heartbeats_first_asks_the_acceptors(kind: type, said: str) -> None:
    entries = played("S16")
    at = next(
        n
        for n, entry in enumerate(entries)
        if isinstance(entry.event, ev.Sent) and isinstance(entry.event.body, kind)
    )
    explained = text_of(explain_event(evidence_of(entries[: at + 1]), entries[at]))
    assert explained.startswith(said)
    assert f"L2 takes over only if {PRE_VOTE_RULE}" in explained


def test_a_backup_states_the_whole_rule_for_a_takeover() -> None:
    text = text_of(explain_node(evidence_of(until("S02", ev.FellSilent, "L1")), "L2"))
    assert f"take over if it gets no heartbeat for a while, {PRE_VOTE_RULE}." in text


@pytest.mark.parametrize(
    ("failed", "said"),
    [
        (3, "2 of the 5 acceptors (A4 and A5) have answered"),
        (4, "1 of the 5 acceptors (A5) has answered"),
        (5, "None of the 5 acceptors has answered"),
    ],
)
def test_a_backup_counts_the_recent_answers_to_its_pre_vote(failed: int, said: str) -> None:
    lab = Lab(acceptors=5)
    lab.do("run-on", "fail A1", "fail A2", "fail A3", "fail L1", "wait 1")
    lab.do(*(f"fail A{number}" for number in range(4, failed + 1)), "wait 5")
    entries = [*lab.history(), *lab.entries]
    explanation = explain_node(evidence_of(entries), "L2")
    assert re.search(
        rf"{re.escape(said)} its pre-vote since .*, and it needs 3", text_of(explanation)
    )
    assert unconfirmed(TracePrefix(entries), explanation) == []


@pytest.mark.parametrize("key", ["would take over", "one hears it"])
def test_a_run_with_a_wrong_rule_states_it_too(key: str) -> None:
    assert PRE_VOTE_RULE in wrong_rule.SENTENCES[key]


def test_a_primary_that_hears_too_few_acceptors_says_so() -> None:
    text = text_of(explain_node(evidence_of(until("S02", ev.FellSilent, "L1")), "L1"))
    assert (
        "It has stopped its heartbeats to the other leaders: it hears A4 and A5, but needs 3"
        in text
    )


def test_a_follower_names_whom_it_follows() -> None:
    evidence = evidence_of(until("S21", ev.Yielded, "L1", last=True))
    text = text_of(explain_node(evidence, "L1"))
    assert text.startswith("L1 is a backup: it last received a heartbeat from L2 at ")
    assert "when it heard of 2.L2." in text


def test_a_leader_that_asks_for_promises_again_still_leads() -> None:
    first, again = (ProposalNumber(n, 1) for n in (1, 2))
    entries = trace(
        ("L1", ev.Prepared(first, 1, None, "takeover", 1)),
        ("A1", ev.Promised(first, 1, None, (), 0, 1)),
        ("A2", ev.Promised(first, 1, None, (), 0, 1)),
        ("L1", ev.BecamePrimary(first, "takeover")),
        ("L1", ev.Prepared(again, 1, None, "gap", 2)),
    )
    text = text_of(explain_node(evidence_of(entries), "L1"))
    assert text.startswith("L1 has led since 0.400 s, now under 2.L1.")


def test_an_acceptor_that_heard_no_prepare_binds_itself_only_where_it_voted() -> None:
    vote = ev.AcceptedValue(1, ProposalNumber(1, 1), X, 1)
    text = text_of(explain_node(evidence_of(trace(("A1", vote))), "A1"))
    assert text.startswith("A1 is an acceptor. The highest number that it has voted under is 1.L1.")


def test_a_leader_that_leads_without_a_quorum_is_wrong() -> None:
    number = ProposalNumber(1, 1)
    entries = trace(
        ("L1", ev.Prepared(number, 1, None, "takeover", 1)),
        ("A1", ev.Promised(number, 1, None, (), 0, 1)),
        ("L1", ev.BecamePrimary(number, "takeover")),
    )
    text = text_of(explain_node(evidence_of(entries), "L1"))
    assert "WRONG: it became primary with promises from only A1: 1 of the 2 that" in text


def test_a_takeover_counts_the_gaps_that_it_does_not_name() -> None:
    number = ProposalNumber(2, 1)
    reports = (AcceptedReport(11, ProposalNumber(1, 2), X),)
    entries = trace(
        ("L1", ev.Prepared(number, 1, None, "takeover", 1)),
        ("A1", ev.Promised(number, 1, None, reports, 0, 1)),
        ("A2", ev.Promised(number, 1, None, (), 0, 1)),
        ("L1", ev.BecamePrimary(number, "takeover")),
    )
    text = text_of(explain_takeover(evidence_of(entries), number))
    assert "nothing for #1, #2, #3, #4 and 6 more." in text


def test_in_the_classic_mode_a_leader_leads_by_more_than_its_proposals_name() -> None:
    number = ProposalNumber(1, 1)
    entries = trace(
        ("L1", ev.Prepared(number, 1, None, "takeover", 1)),
        ("A1", ev.Promised(number, 1, None, (), 0, 1)),
        ("A2", ev.Promised(number, 1, None, (), 0, 1)),
        ("L1", ev.BecamePrimary(number, "takeover")),
        ("L1", ev.Proposed(1, number, X, ("A2.9",))),  # which A2 gave for this instance
        mode="classic",
    )
    assert "heard promises from A1 and A2: a quorum." in text_of(
        explain_node(evidence_of(entries), "L1")
    )


@pytest.mark.parametrize(
    ("event", "said"),
    [
        (
            ev.Failed(),
            "A1 failed at 0.100 s: it neither receives nor sends anything. Its memory is kept.",
        ),
        (ev.Paused(), "A1 has been paused since 0.100 s."),
        (ev.Crashed("crash", "x"), "A1 crashed at 0.100 s. What is on its disk is kept."),
        (ev.Crashed("power cut", "x"), "A1 lost power at 0.100 s."),
        (ev.Crashed("wipe", "x"), "A1 lost its disk at 0.100 s."),
        (ev.Crashed("disk is full", "x"), "A1 stopped at 0.100 s: disk is full."),
    ],
)
def test_a_node_that_is_away_says_since_when_and_what_is_left(event: Event, said: str) -> None:
    explanation = explain_node(evidence_of(trace(("A1", event))), "A1")
    assert text_of(explanation).startswith(said)
    assert explanation.title.events == (1,)


def test_a_power_cut_would_lose_only_unacknowledged_writes() -> None:
    evidence = evidence_of(until("S21", ev.AcceptedValue, "A2"))
    text = text_of(explain_node(evidence, "A2"))
    assert "would lose what it has written about #" in text
    assert "an acceptor answers only once its disk has the record" in text


# --- cells -----------------------------------------------------------------------------------


def test_a_vote_counts_from_its_sync_on() -> None:
    entries = until("S21", ev.AcceptedValue, "A2")
    event = entries[-1].event
    assert isinstance(event, ev.AcceptedValue)
    text = text_of(explain_cell(evidence_of(entries), "A2", event.instance))
    assert "The vote does not count yet" in text
    text = text_of(explain_cell(evidence_of(played("S21")), "A2", event.instance))
    assert "The vote has been on disk since " in text


def test_a_leader_names_the_votes_by_which_it_knows() -> None:
    text = text_of(explain_cell(evidence_of(played("S02")), "L1", 1))
    assert text.endswith("is chosen: it received votes from A1, A2 and A3.")


def test_an_acceptor_without_a_vote_says_what_it_refused() -> None:
    lower, higher = (ProposalNumber(1, rank) for rank in (1, 2))
    refusal = ev.Rejected(1, lower, higher)
    entries = trace(("A1", ev.Promised(higher, 1, None, (), 0, 1)), ("A1", refusal))
    assert text_of(explain_cell(evidence_of(entries), "A1", 1)).splitlines() == [
        "A1 has accepted nothing for #1.",
        "It has refused 1.L1 there: it had promised 1.L2.",
        "It has promised 1.L2 there, and must refuse every lower number.",
    ]


def test_a_leader_that_gave_way_waits_for_no_votes() -> None:
    number = ProposalNumber(1, 1)
    entries = trace(
        ("L1", ev.Prepared(number, 1, None, "takeover", 1)),
        ("L1", ev.BecamePrimary(number, "takeover")),
        ("L1", ev.Proposed(1, number, X, ("A1.1", "A2.1"))),
        ("L1", ev.Yielded(ProposalNumber(1, 2), "a heartbeat of a higher number")),
    )
    text = text_of(explain_cell(evidence_of(entries[:-1]), "L1", 1))
    assert text == "L1 proposes 'set x 1' for #1 under 1.L1, and waits for votes."
    text = text_of(explain_cell(evidence_of(entries), "L1", 1))
    assert (
        text == "L1 proposed 'set x 1' for #1 under 1.L1, and does not know whether it was chosen."
    )


def test_a_vote_for_one_of_two_chosen_values_names_the_other() -> None:
    evidence = evidence_of(played("S13", wrong=True))
    instance = next(iter(evidence.view.matrix.conflicts))
    names = [node.name for node in evidence.view.acceptors]
    cells = [text_of(explain_cell(evidence, name, instance)) for name in names]
    assert any("so it is chosen. WRONG: so is " in text for text in cells)


# --- commands --------------------------------------------------------------------------------


def test_a_command_that_is_chosen_twice_counts_once() -> None:
    text = text_of(explain_command(evidence_of(played("S09")), "C1", 1))
    assert " applied it in #3, with the result '1'." in text
    assert "It was also chosen in #4, but had no effect there: it is applied only once." in text


def test_an_answer_that_never_came_leaves_open_what_happened() -> None:
    given_up = ev.Answered("C1", 1, 0, "given up", "unknown", 2.0)
    entries = trace(("C1", ev.Submitted("C1", 1, X)), ("C1", given_up))
    text = text_of(explain_command(evidence_of(entries), "C1", 1))
    assert text.startswith("The outcome of 'set x 1' is unknown: C1 gave up")
    assert "it may be applied twice" in text
    later = Entry(3, 0.3, "L1", ev.Applied(7, X, "ok", "hash"))
    text = text_of(explain_command(evidence_of([*entries, later]), "C1", 1))
    assert "It was chosen after all, in #7." in text


def test_a_command_that_a_new_leader_found_says_why_it_had_to_be_proposed_again() -> None:
    text = text_of(explain_command(evidence_of(played("S05")), "C2", 1))
    assert "A2 reported 'Y', accepted under 2.L2: the highest number reported." in text
    assert "A1 and A3 reported 'X' under 1.L1, which is lower. It cannot have been chosen" in text
    assert "That is why L3 had to propose 'Y' again." in text


def test_a_command_that_was_never_seen_is_no_traceback() -> None:
    text = text_of(explain_command(evidence_of(trace()), "C1", 9))
    assert text == "No command 9 of C1 was seen here."


def test_a_client_that_has_its_session_waits_for_nothing() -> None:
    entries = played("S09")
    assert text_of(explain_command(evidence_of(entries), "C1", 0)).startswith(
        "C1 has had its session "
    )


def test_an_answer_is_known_when_the_command_is_long_past() -> None:
    entries = trace(
        ("C1", ev.Submitted("C1", 1, X)), ("C1", ev.Answered("C1", 1, 2, "ok", "chosen", 0.1))
    )
    view = evidence_of(entries).view
    text = text_of(explain_command(Evidence(view, ()), "C1", 1))
    assert text == "C1 has its answer to 'set x 1': 'ok', from #2, after 0.100 s."


def test_a_command_of_an_expired_session_has_no_known_outcome() -> None:
    expired = ev.Answered("C1", 1, 7, "session expired, outcome unknown", "unknown", 2.0)
    entries = trace(("C1", ev.Submitted("C1", 1, X)), ("C1", expired))
    text = text_of(explain_command(evidence_of(entries), "C1", 1))
    assert "the session of C1 had expired when it was chosen in #7" in text


# --- events ----------------------------------------------------------------------------------


def test_a_nack_names_the_promise_and_why_it_is_kept() -> None:
    entries = until("S03", ev.Rejected, "A2")
    explanation = explain_event(evidence_of(entries), entries[-1])
    assert explanation.title.text == "A2 answers 2.L1 for #2 with a nack: it has promised 2.L2."
    assert "L2 may rely on it. A vote under 2.L1 now would make the report" in text_of(explanation)
    promise, refusal = explanation.title.events
    assert isinstance(entries[promise].event, ev.Promised)
    assert refusal == entries[-1].seq


def test_a_leader_does_not_wait_for_late_promises_nor_for_what_they_report() -> None:
    older = ProposalNumber(1, 2)
    number = ProposalNumber(2, 1)
    late = ev.Promised(number, 1, None, (AcceptedReport(1, older, X),), 0, 2)
    entries = trace(
        ("L1", ev.Prepared(number, 1, None, "takeover", 1)),
        ("A1", ev.Promised(number, 1, None, (), 0, 1)),
        ("A2", ev.Promised(number, 1, None, (), 0, 1)),
        ("L1", ev.BecamePrimary(number, "takeover")),
        ("A3", late),
    )
    text = text_of(explain_event(evidence_of(entries), entries[1]))
    assert "L1 heard promises from A1 and A2: a quorum." in text
    assert "nothing can be chosen there under a lower number, and L1 may propose any value." in text


def test_a_leader_that_has_a_command_in_hand_says_so() -> None:
    number = ProposalNumber(1, 1)
    entries = trace(
        ("L1", ev.Prepared(number, 1, None, "takeover", 1)),
        ("L1", ev.BecamePrimary(number, "takeover")),
        ("L1", ev.Sent("L1.1", "C1", Redirect("C1", 1, "L1"), 0)),
    )
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert text.splitlines()[:3] == [
        "L1 sends a redirect to C1: for command 1, the leader to ask is L1.",
        "It is in flight.",
        "When it sent this, L1 was already working on command 1.",
    ]


def test_a_side_without_a_leader_does_not_go_on() -> None:
    plan = {"groups": [["L1", "L2", "A1"]], "cuts": []}
    entries = trace(("network", ev.FaultsChanged(plan, "no leader reaches A2 and A3")))
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert (
        "The side with A2 and A3 has 2 acceptors, enough to choose values, but no leader." in text
    )


@pytest.mark.parametrize(
    "plan", [{"groups": [["A3"]]}, {"cuts": [["L1", "A3"], ["A1", "L1"], ["L2", "A2"]]}]
)
def test_an_acceptor_that_no_accept_reaches_is_not_said_to_be_able_to_vote(plan) -> None:
    proposed = ev.Proposed(1, ProposalNumber(1, 1), X, ())
    entries = trace(("network", ev.FaultsChanged(plan, "")), ("L1", proposed))
    text = text_of(explain_instance(evidence_of(entries), 1))
    assert "The network keeps L1's accepts from reaching A3." in text
    assert "A1 and A2 can still vote" in text


def test_a_partition_says_which_side_can_go_on() -> None:
    plan = {"groups": [["L1", "A1"]], "cuts": []}
    entries = trace(("network", ev.FaultsChanged(plan, "L1 and A1 are cut off")))
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert "The side with L1 and A1 has 1 acceptor, but needs 2 to choose a value." in text
    assert "The side with L2, A2 and A3 has 2 acceptors, enough to choose values." in text


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("scenario", ["S02", "S09", "S14", "S24", "S31"])
def test_every_event_can_be_explained_from_what_came_before_it(scenario: str) -> None:
    entries = played(scenario)
    for last in range(len(entries) // 3, len(entries), len(entries) // 3):
        evidence = evidence_of(entries[: last + 1])
        for entry in entries[: last + 1 : 5]:
            for reason in explain_event(evidence, entry).lines:
                assert reason.text
                assert all(seq <= last for seq in reason.events)


def test_promises_that_report_two_values_say_why_the_lower_one_cannot_be_chosen() -> None:
    entries = until("S05", ev.BecamePrimary, "L3")
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert "L3 must not propose anything but 'Y' for #3." in text
    assert "A1 and A3 reported 'X' under 1.L1, which is lower. It cannot have been chosen" in text


def test_promises_that_leave_out_an_instance_say_that_a_no_op_is_safe_there() -> None:
    entries = until("S08", ev.BecamePrimary, "L2")
    text = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert "They had accepted nothing for #4. So nothing can be chosen there under a lower" in text


def test_a_wait_for_a_session_is_explained() -> None:
    opening = Command("C1", 0, "")
    down = [(name, ev.Failed()) for name in ("A1", "A2")]
    asked = [("C1", ev.Submitted("C1", 0, opening)), ("C1", ev.Submitted("C1", 1, X))]
    explained = explain_command(evidence_of(trace(*down, *asked)), "C1", 0)
    assert explained.remedy == ("recover", "A1")


def test_a_forgotten_promise_is_not_said_to_hold() -> None:
    found = shipped_scenario("S10b")
    assert found is not None
    entries = [*perform(found, wrong=True).entries]
    back = next(e.seq for e in entries if isinstance(e.event, ev.Restarted) and e.node == "A2")
    text = text_of(explain_node(evidence_of(entries[: back + 1]), "A2"))
    assert text.startswith("WRONG: A2 had promised 2.L2, and forgot that")


# --- wrong rules -----------------------------------------------------------------------------


def test_promises_for_a_number_that_is_used_again_are_no_new_ones() -> None:
    entries = played("S12", wrong=True)
    led = [entry for entry in entries if isinstance(entry.event, ev.BecamePrimary)]
    text = text_of(explain_event(evidence_of(entries), led[-1]))
    assert "from A1 and A2: a quorum.\nWRONG: L1 had already used 1.L1" in text


def test_a_leader_does_not_know_what_it_applied_without_learning_it() -> None:
    text = text_of(explain_cell(evidence_of(played("S08", wrong=True)), "L2", 4))
    assert text == "WRONG: L2 applied a no-op in #4 without knowing what is chosen there."


def test_a_promise_is_no_reason_to_refuse_a_higher_number() -> None:
    lower, higher = (ProposalNumber(1, rank) for rank in (1, 2))
    entries = trace(
        ("A1", ev.Promised(lower, 1, None, (), 0, 1)), ("A1", ev.Rejected(1, higher, lower))
    )
    wrong = "WRONG: A1 refused 1.L2, though it had promised no higher number than 1.L1."
    said = text_of(explain_event(evidence_of(entries), entries[-1]))
    assert said.splitlines() == ["A1 refuses 1.L2 for #1.", wrong]
    assert wrong in text_of(explain_cell(evidence_of(entries), "A1", 1))


# --- words -----------------------------------------------------------------------------------


def test_every_word_is_explained_in_two_short_lines_whatever_its_form() -> None:
    assert meaning("Promises") == meaning("promise") == GLOSSARY["promise"]
    assert meaning("zebra") == ""
    assert words_in("A2 promised 2.L2, and no-op votes") == ["promise", "no-op", "vote"]
    assert all(len(text) <= 160 for text in GLOSSARY.values())


LATE_VOTE = """
id = "T1"
title = "A vote for the old number comes late"
question = "Was X chosen before L2 proposed it again?"
answer = "No."

[start]
acceptors = 3
leaders = 2
clients = 2
primary = "L1"
hold = ["accept L1->A2,A3,L2", "accepted *->*"]

[[step]]
do = "submit X at L1"

[[step]]
when = "A1 accepted value X"
do = ["fail L1", "drop accepted *->*", "hold prepare L2->A3", "hold accept L2->A3", "claim L2"]

[[step]]
when = "L2 proposed instance 3 value X"
do = "release accept L1->A3"

[expect.right]
chosen = { 3 = "X" }
"""


def test_a_value_that_late_votes_choose_was_not_chosen_before_it_was_proposed_again() -> None:
    entries = perform(parse_scenario(LATE_VOTE, "late.toml")).entries
    votes = [entry.node for entry in entries if isinstance(entry.event, ev.AcceptedValue)]
    assert "A3" in votes, "who has promised nothing accepts under the old number"
    text = text_of(explain_instance(evidence_of(entries), 3))
    assert "If so, it was chosen. That is why L2 had to propose 'X' again." in text
    assert "indeed" not in text


@pytest.mark.parametrize(
    ("body", "said"),
    [
        (CatchUpRequest, "L1 sends a catch-up request to L2: it asks what is chosen for #4 to #6."),
        (CatchUpReply, "L2 sends a catch-up reply to L1: 'c', 'b' and 'd' for #4 to #6."),
    ],
)
def test_a_leader_that_lacks_history_says_why_it_asks_for_it(body: type, said: str) -> None:
    entries = played("S14")
    sent = [e for e in entries if isinstance(e.event, ev.Sent) and isinstance(e.event.body, body)]
    answer = text_of(explain_event(evidence_of(entries), sent[0]))
    assert answer.startswith(said)
    assert "L1 had missed some values." in answer


@pytest.mark.parametrize(
    ("meanwhile", "status"),
    [
        ((), "L1 was away, and still leads under 1.L1."),
        (
            ("claim L2", "deliver prepare L2->*", "deliver promise *->L2"),
            "L1 still believes that it leads under 1.L1, but L2 took over under 2.L2",
        ),
    ],
)
def test_a_primary_that_is_back_has_not_led_all_along(meanwhile, status: str) -> None:
    lab = Lab()
    lab.do("fail L1", *meanwhile, "recover L1")
    (back,) = (entry for entry in lab.entries if isinstance(entry.event, ev.Recovered))
    entries = [entry for entry in (*lab.history(), *lab.entries) if entry.seq <= back.seq]
    lines = text_of(explain_event(evidence_of(entries), back)).splitlines()
    assert lines[0] == "L1 recovers: it sends and receives again."
    assert lines[2].startswith(status)
    claim = next(entry for entry in entries if isinstance(entry.event, ev.BecamePrimary))
    assert "has led" not in text_of(explain_event(evidence_of(entries), claim))


def test_an_applied_command_only_waits_for_its_answer() -> None:
    lab = Lab()
    lab.do("deliver accept L1->*", "deliver accepted *->L1")
    explanation = explain_command(evidence_of([*lab.history(), *lab.entries]), "C1", 1)
    assert explanation.lines[-1].text == "The answer has not reached C1 yet."


@pytest.mark.parametrize("is_foreign", [False, True])
def test_an_arrival_that_may_be_missing_from_the_trace_is_not_denied(is_foreign: bool) -> None:
    sending = ("L1", ev.Sent("L1.1", "L2", CatchUpRequest(1, 3), 0))
    header, sent, skipped = trace(sending, ("cluster", ev.Skipped(5)))
    entries = [header, sent, skipped]
    if is_foreign:
        entries = [replace(header, event=replace(header.event, ports=None)), sent]
    assert explain_event(evidence_of(entries), sent).reasons[0].text == "It was not seen to arrive."


@pytest.mark.parametrize(
    ("before", "title"),
    [
        ([], "#1 is empty: nobody has proposed anything for it yet."),
        ([ev.Proposed(1, ProposalNumber(1, 1), X, ())], "#1 is open: L1 has proposed 'set x 1'"),
    ],
)
def test_a_value_that_a_leader_has_decided_alone_is_not_called_proposed(before, title) -> None:
    alone = ev.Learned(1, ProposalNumber(1, 1), NOOP, "votes")
    told = replace(alone, source="catch-up", peer="L1")
    entries = trace(*(("L1", event) for event in (*before, alone)), ("L2", told))
    explanation = explain_instance(evidence_of(entries), 1)
    assert explanation.title.text.startswith(title)
    assert "L1 treated a no-op as chosen without a single vote" in text_of(explanation)
