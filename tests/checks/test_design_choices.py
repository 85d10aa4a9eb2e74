"""A common habit gets a warning. The bug that looks most like it is a departure or a violation."""

import pytest

from paxos_engine import SafetyChecker
from paxos_engine.checks.design_choices import EXCEPTIONS, OUR_RULES
from tests.checks.foreign_logs import judged, judged_files, outcome
from tests.checks.log_builder import (
    GET,
    HIGH,
    LOW,
    MID,
    NONE,
    Log,
    X,
    Y,
    answered,
    cases,
    chatty,
    chosen,
    overtaken,
    promised,
    reported,
    twice_voted,
    vote,
    voted,
)
from tests.trace.other_program import LEADERS, by_process, encoded

CLEAN = {
    "chosen before the log": (
        Log().restart("A1", LOW, 1, mark=5).add("L1", "chosen", instance=1, number=LOW, voters=[])
    ),
    "all votes, newest first": twice_voted().promise("A1", HIGH, vote(MID, Y), vote(LOW)),
    "all votes, oldest first": twice_voted().promise("A1", HIGH, vote(LOW), vote(MID, Y)),
    "a later quorum, uncited": reported().promise("A3", MID).propose(MID, Y),
    "decided": chosen().add("L1", "decided", instance=1, value=X),
    "chosen": chosen().add("L1", "chosen", instance=1, number=LOW, voters=[]),
    "killed, and the vote was on disk": chosen().without_last().restart("A2", LOW, 1).learn(),
    "killed, and the promise was not": (
        Log().promise("A1", HIGH).without_last().restart("A1", NONE, mark=0)
        .promise("A1", LOW).restart("A1", LOW).choose()
    ),
}  # fmt: skip

WARNINGS = [
    ("answer unapplied", answered().choose(LOW, Y, 2).answer(Y, 2).learn()),
    (
        "answer unapplied",
        chosen().answer().add("L1", "applied", instance=1, command=X, result=None, state=""),
    ),
    ("answer unchosen", Log().submit(GET).answer(GET, 0, "(none)")),
    (
        "vote invented",
        chosen()
        .choose(instance=2)
        .add("L2", "decided", instance=2, value=X)
        .learn()
        .promise("A3", MID, vote(LOW)),
    ),
    ("answer unapplied", answered().choose(LOW, Y, 2).answer(Y, 2)),
    ("vote invented", chosen().learn().promise("A3", MID, vote(LOW))),
    (
        "vote altered",
        Log()
        .promise("A1", MID)
        .promise("A2", MID)
        .propose(LOW, Y, voters="A3")
        .choose(MID)
        .learn()
        .promise("A3", HIGH, vote(LOW)),
    ),
    ("older vote reported", chosen().learn().choose(MID).promise("A1", HIGH, vote(LOW))),
    ("foreign number", Log().prepare(LOW, "L2")),
    ("instance prepared twice", Log().prepare(LOW).prepare(LOW)),
    ("proposed twice", promised().propose(LOW).choose()),
    ("promised lower", Log().promise("A1", MID).promise("A1", LOW)),
    ("accepted below vote", Log().propose(MID, voters="A1").propose(LOW, voters="A1")),
    ("compaction invented", chosen().promise("A1", MID, last=None, compacted=1)),
    ("too few promises", chatty().choose()),
    ("too few promises", chatty().propose(LOW).propose(MID, instance=2)),
    ("too few promises", chatty().promise("A1", MID).promise("A2", MID).propose(MID).propose(LOW)),
    ("too few promises", promised().choose().learn().propose(HIGH)),
    ("report ignored", overtaken().learn(Y, ["L2"]).propose(MID, Y)),
    ("needless report ignored", reported().promise("A3", MID).propose(MID, Y, cites="A1 A2 A3")),
    (
        "sent before sync",
        chatty().send("L1", "A1", "prepare", 1, number=LOW, first=1, last=1, cursor=1),
    ),
    ("votes lost", Log().promise("A1", LOW).choose().restart("A1", NONE)),
    ("restarts below vote", voted().restart("A1", NONE, 1)),
    (
        "restarts below vote",
        Log().promise("A1", LOW).propose(MID, voters="A1").restart("A1", LOW, 1),
    ),
    ("records lost", Log().prepare(LOW).restart("L1", mark=0)),
    ("history lost", chosen().apply().sync("L1").restart("L1")),
    ("promise gained", voted().restart("A1", HIGH, 1)),
    ("votes gained", twice_voted().restart("A1", MID, 2)),
    ("dropped too much", chosen().add("A1", "compacted", up_to=1).restart("A1", LOW)),
    ("dropped too much", Log().add("L1", "compacted", up_to=1)),
    ("too few voters", chosen().learn(voters=["A2"])),
    (
        "decision unchosen",
        promised().choose().send("L2", "L3", "decision", number=MID, intervals=[[1, 1]]),
    ),
    ("applied twice", chosen().apply().choose(instance=2).apply(instance=2)),
    ("answered twice", answered().answer()),
    ("answered twice", answered().answer(result="", outcome="unknown")),
    ("answer unapplied", chosen().answer().apply()),
    ("answer unchosen", answered().submit(GET).answer(GET, 0, "x")),
    ("answer unchosen", chosen().apply().submit(GET).answer(GET, 1, "x")),
]

DEPARTURES = [
    ("too few promises", chatty().propose([1, "L3"], instance=2).propose(MID).propose(LOW, Y)),
    ("too few promises", chatty().propose(MID, instance=2).propose([1, "L3"]).propose(LOW, Y)),
    ("votes lost", chosen().propose(LOW, Y, 2, voters="A1").restart("A1", LOW)),
    ("promise lost", Log().promise("A1", LOW, last=2).choose(instance=2).restart("A1", NONE)),
    (
        "promise lost",
        Log().promise("A1", LOW, last=3).choose().choose(instance=3).restart("A1", NONE),
    ),
    ("older vote reported", chosen().choose(MID).promise("A1", HIGH, vote(LOW))),
    ("vote invented", voted().promise("A3", MID, vote(LOW))),
    ("vote invented", chosen().learn().promise("A3", MID, vote(LOW, Y))),
    (
        "vote hidden",
        chosen().learn().propose(LOW, Y, 2, voters="A3").promise("A3", MID, vote(LOW), last=2),
    ),
    ("older vote reported", voted().choose(MID).learn().promise("A1", HIGH, vote(LOW))),
    ("older vote reported", twice_voted().promise("A1", HIGH, vote(LOW))),
    ("vote altered", twice_voted().promise("A1", HIGH, vote(LOW, Y), vote(MID, Y))),
    ("vote hidden", chosen().learn().restart("A1", LOW).promise("A1", MID)),
    ("vote hidden", chosen().promise("A1", MID).learn(nodes=LEADERS)),
    ("vote hidden", chosen().choose(instance=2).promise("A1", MID, last=None, compacted=1)),
    ("too few promises", chatty().propose(HIGH)),
    ("too few promises", chatty().prepare(LOW).propose(LOW)),
    ("too few promises", chatty().promise("A1", LOW).propose(LOW)),
    ("too few promises", chatty().propose(MID).propose(LOW, Y)),
    ("too few promises", promised().propose(LOW).promise("A3", [2, "L2"]).propose(MID, Y)),
    ("too few promises", promised().choose().propose(HIGH)),
    ("report ignored", reported().promise("A3", MID).without_last().propose(MID, Y)),
    ("report ignored", overtaken().propose(MID, Y)),
    (
        "sent before sync",
        promised()
        .choose()
        .without_last()
        .send("A2", "L1", "accepted", 2, number=MID, intervals=[[1, 1]])
        .sync("A2"),
    ),
    ("votes lost", voted().restart("A1", LOW)),
    ("records lost", chosen().restart("A1", NONE, mark=0)),
    ("promise lost", Log().promise("A1", LOW).restart("A1", NONE)),
    ("promise lost", Log().promise("A1", LOW, last=None).choose().restart("A1", NONE)),
    ("promise lost", Log().promise("A1", LOW, last=2).choose().restart("A1", NONE)),
    ("vote hidden", chosen().learn(nodes=LEADERS).promise("A1", MID)),
    (
        "compaction hidden",
        chosen().learn(nodes=LEADERS).add("A1", "compacted", up_to=1).promise("A1", MID),
    ),
    ("accepted lower", Log().promise("A1", MID).choose()),
    ("accepted lower rank", Log().promise("A1", MID).propose(HIGH, voters="A1").choose()),
    ("promise lost", Log().promise("A1", HIGH).restart("A1", NONE).choose()),
    ("accepted lower", chosen().promise("A3", HIGH).learn().record("A3", "accepted", **vote(LOW))),
    ("learned from mixed votes", voted().propose(MID, voters="A2").learn().apply().answer()),
    ("learned unvoted no-op", voted().sync("A2").add("L1", "decided", instance=2, value=None)),
]

VIOLATIONS = [
    ("wrong result", answered().answer(result="wrong")),
    ("accepted lower", Log().promise("A1", HIGH).restart("A1", promised=None).choose()),
    ("overrules chosen", chosen().learn().propose(MID, Y, voters="A3")),
    ("accepted lower", Log().promise("A1", MID).promise("A1", LOW).choose()),
    ("accepted lower", Log().promise("A1", HIGH).propose([3, "L1"], voters="A1").choose()),
    (
        "accepted lower",
        Log()
        .promise("A1", MID, first=2, last=None)
        .promise("A1", LOW, last=None)
        .choose(instance=2),
    ),
    ("learned early", voted().learn(voters=["A1"])),
    ("learned another", chosen().learn(Y, voters=["A1"])),
    ("learned another", chosen().add("L2", "decided", instance=1, value=Y)),
    ("learned another", chosen().add("L2", "chosen", **vote(LOW, Y), voters=["A1", "A2"])),
    ("learned two", Log().add("L1", "decided", **vote(LOW)).add("L2", "decided", **vote(MID, Y))),
    ("decision unchosen", voted().add("L1", "chosen", instance=1, number=LOW, voters=[])),
    ("decision unchosen", voted().add("L1", "chosen", instance=1, number=MID, voters=[])),
    (
        "decision unchosen",
        voted()
        .promise("A2", MID)
        .promise("A3", MID)
        .propose(MID, Y, voters="A2 A3")
        .add("L1", "chosen", instance=1, number=LOW, voters=[]),
    ),
    ("wrong result", chosen().answer(result="no").apply()),
    ("answer unchosen", chosen().apply().answer(Y)),
    ("out of order", answered().choose(LOW, Y, 2).choose(LOW, Y, 3).apply(Y, 3)),
    ("out of order", answered().choose(instance=2).apply()),
]

CAUSED = [
    (("proposed twice", "number shared"), Log().propose(LOW).propose(LOW, Y)),
    (
        ("accepted another", "number shared"),
        voted().propose(LOW).record("A2", "accepted", **vote(LOW, Y, 1)),
    ),
    (("too few promises", "overrules chosen"), promised().choose().learn().propose(HIGH, Y)),
    (("report ignored", "overrules choosable"), reported().propose(MID, Y)),
    (
        ("report ignored", "overrules choosable"),
        reported().promise("A3", MID, first=2, last=2).propose(MID, Y),
    ),
]

UNCHECKED = [
    ("no votes show that #1", voted().add("A1", "compacted", up_to=1)),
    ("answers without an instance", Log().submit(GET | {"value": "add"}).answer(GET, 0)),
    (
        'no message has "kind": "promise"',
        Log("everything")
        .send("A3", "L1", "nack", number=LOW, instance=1, promised=MID)
        .propose(HIGH),
    ),
    ("flush each line", voted().restart("A1", LOW, 1, mark=2)),
    ("no votes show that #2", chosen().choose(instance=3).add("A1", "compacted", up_to=3)),
    ("answers without an instance", Log().answer(X, 0)),
    ("not linearizable", answered().submit(GET).answer(GET, 0, "(none)")),
    ('"duplicate_of": 1', answered().choose(instance=2).choose(LOW, Y, 3).apply(Y, 3)),
    ('"command": null', answered().choose(LOW, None, 2).choose(LOW, Y, 3).apply(Y, 3)),
    ('"mark": 1', voted().restart("A1", LOW, 1, mark=0)),
    ('"own": ["also_voted"]', voted().sync("A2").add("A2", "also_voted").learn()),
    (
        '"kind": "promise"',
        chatty().promise("A1", LOW).send("A2", "L1", "p1b", number=LOW).propose(LOW, cites="A1 A2"),
    ),
]


@pytest.mark.parametrize("name", CLEAN)
def test_what_breaks_no_rule_gets_no_warning(name):
    judgement = judged(CLEAN[name].lines)
    assert (judgement.verdict, judgement.leads) == ("safe", []), judgement.why_unchecked


@cases(WARNINGS)
def test_a_design_choice_is_a_warning_that_the_manual_lists(expected, log):
    judgement = judged(log.lines)
    assert judgement.verdict == "safe", (judgement.why_unchecked, judgement.violations)
    (warning,) = judgement.leads
    assert warning.kind == expected
    assert warning.rule in OUR_RULES | EXCEPTIONS


@cases(WARNINGS)
def test_our_own_recordings_have_no_choice(expected, log):
    header, *rest = log.lines
    judgement = judged([header | {"ports": {}}, *rest])
    assert judgement.verdict != "safe"
    assert not judgement.leads


@cases(DEPARTURES)
def test_what_proves_no_harm_is_a_departure_with_its_lines(expected, log):
    judgement = judged(log.lines)
    assert outcome(judgement) == "departs", (judgement.violations, judgement.why_unchecked)
    assert judgement.verdict == "not checked"
    first = judgement.departures[0]
    assert first.violation.kind == expected
    assert tuple(proof.seq for proof in first.proof) == first.violation.evidence


@cases(DEPARTURES)
def test_a_departure_is_a_warning_if_only_the_votes_count(expected, log):
    judgement = judged(log.lines, votes_only=True)
    assert (judgement.verdict, judgement.departures) == ("safe", [])
    assert expected in [warning.kind for warning in judgement.leads]


@cases(DEPARTURES)
def test_our_own_recordings_cannot_depart(expected, log):
    header, *rest = log.lines
    judgement = judged([header | {"ports": {}}, *rest], votes_only=True)
    assert judgement.verdict == "violated" or judgement.slip
    assert (judgement.departures, judgement.leads) == ([], [])


@pytest.mark.parametrize("votes_only", [False, True])
@pytest.mark.parametrize(("kinds", "log"), CAUSED)
def test_a_departure_before_a_violation_is_its_probable_cause(kinds, log, votes_only):
    judgement = judged(log.lines, votes_only=votes_only)
    assert (judgement.cause.violation.kind, judgement.violations[0].kind) == kinds
    assert judgement.cause.proof


def test_the_probable_cause_is_a_departure_in_the_same_instance():
    log = chosen().choose(instance=2).promise("A1", MID).promise("A1", MID, first=2, last=2)
    cause = judged(log.propose(MID, Y, 2).lines).cause.violation
    assert (cause.kind, dict(cause.fields)["instance"]) == ("vote hidden", "2")


def test_a_violation_is_not_its_own_cause():
    judgement = judged(Log().promise("A1", HIGH).choose().lines)
    assert (judgement.verdict, judgement.cause, judgement.departures) == ("violated", None, [])


@cases(VIOLATIONS)
def test_what_paxos_forbids_is_a_violation(expected, log):
    judgement = judged(log.lines)
    assert [found.kind for found in judgement.violations[:1]] == [expected], judgement.why_unchecked


@cases(UNCHECKED)
def test_what_may_be_right_or_wrong_is_not_checked(expected, log):
    judgement = judged(log.lines)
    assert judgement.verdict == "not checked", judgement.violations
    assert expected in judgement.why_unchecked


@cases(UNCHECKED)
def test_two_chosen_values_count_even_then(expected, log):
    more = Log()
    more.marks.update(A1=50, A2=50)
    more.choose([8, "L1"], X, 9).choose([9, "L1"], Y, 9)
    assert "two values" in [it.kind for it in judged([*log.lines, *more.lines[3:]]).violations]


def test_a_dropped_vote_is_no_violation_if_clocks_put_its_decision_later():
    files = by_process(Log().promise("A1", LOW).choose().restart("A1", NONE).lines, (0, 0, 99, 0))
    judgement = judged_files({name: encoded(lines) for name, lines in files.items()})
    assert (judgement.verdict, judgement.leads[0].kind) == ("safe", "votes lost")


def test_a_reported_decision_is_no_violation_if_clocks_put_its_votes_later():
    files = by_process(chosen().learn().promise("A3", MID, vote(LOW)).lines, (0, 0, 99, 0))
    judgement = judged_files({name: encoded(lines) for name, lines in files.items()})
    assert (judgement.verdict, judgement.leads[0].kind) == ("safe", "vote invented")


def test_the_newest_results_are_compared_in_a_long_log(monkeypatch):
    monkeypatch.setattr("paxos_engine.checks.design_choices.MAX_PENDING_RESULTS", 1)
    log = answered().choose(LOW, Y, 2).apply(Y, 2).answer(Y, 2).answer(Y, 2, "wrong")
    assert judged(log.lines).verdict == "violated"


def test_each_invariant_is_marked_at_most_once():
    names = {rule.name for rule in SafetyChecker.INVARIANTS}
    assert OUR_RULES.keys() ^ EXCEPTIONS.keys() == names & (OUR_RULES | EXCEPTIONS).keys()
