"""The voting rules on the full form: durability, restarts, order, and what is kept in memory."""

import random
from math import inf

import pytest

from paxos_engine import Recording
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.checks.voting import instances
from paxos_engine.checks.voting.promises import RangePromises
from paxos_engine.checks.voting.records import Record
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
    cases,
    chosen,
    vote,
    voted,
)
from tests.trace.other_program import LEADERS, by_process, encoded

TOP = [3, "L1"]


def started():
    """A1 has voted for X, and A2 has promised the same number."""
    return Log().promise("A2", LOW).propose(LOW, voters="A1")


def by_files(log, offsets=(0, 0, 0, 0)):
    files = by_process(log.lines, offsets)
    return judged_files({name: encoded(lines) for name, lines in files.items()}, votes_only=True)


VIOLATIONS = [
    ("accepted lower", Log().promise("A1", HIGH, last=10**9).choose(instance=7)),
    ("accepted lower", Log().promise("A1", HIGH, last=3).choose(instance=3)),
    ("accepted lower", Log().promise("A1", HIGH).restart("A1", HIGH).choose()),
    ("accepted lower", Log().restart("A1", NONE).promise("A1", HIGH).choose()),
    (
        "accepted lower",
        Log().promise("A1", HIGH).promise("A1", TOP).without_last()
        .restart("A1", HIGH, mark=1).choose(),
    ),
    ("accepted lower", Log().promise("A1", TOP).restart("A1", NONE).promise("A1", HIGH).choose()),
    ("accepted lower", Log().promise("A1", LOW, last=None).promise("A1", MID, last=None).choose()),
    ("overrules choosable", started().promise("A2", HIGH).propose(HIGH, Y)),
    ("overrules choosable", started().propose(MID).propose(HIGH, Y)),
    ("overrules choosable", Log().promise("A2", LOW).propose(HIGH, Y).propose(LOW, voters="A1")),
    (
        "overrules choosable",
        started().promise("A2", HIGH, first=2, last=None).promise("A3", HIGH).propose(HIGH, Y),
    ),
    ("overrules chosen", chosen().learn(nodes=LEADERS[:2]).propose(HIGH, Y, voters="A3")),
    (
        "overrules choosable",
        started().promise("A1", HIGH, vote(LOW)).promise("A2", HIGH).propose(HIGH, Y),
    ),
    ("overrules chosen", chosen().choose(TOP).propose(HIGH, Y)),
    (
        "overrules chosen",
        started().propose(MID, voters="A2").learn().propose(MID, voters="A3").propose(HIGH, Y),
    ),
    ("learned early", started().add("L1", "decided", instance=1, value=X).choose()),
]  # fmt: skip

NO_PROOFS = [
    ("outside the range", Log().promise("A1", HIGH, last=1_000).choose(instance=1_001)),
    ("a lost promise", Log().promise("A1", HIGH, last=None).restart("A1", NONE).choose()),
    ("lost records", Log().promise("A1", HIGH).restart("A1", None, mark=0).choose()),
    (
        "a wiped disk",
        Log().promise("A1", HIGH).add("A1", "crashed", kind="wipe", forgotten="").choose(),
    ),
    (
        "promises that are not durable yet",
        started().promise("A2", HIGH).without_last().promise("A3", HIGH, last=None).without_last()
        .propose(HIGH, Y),
    ),
    (
        "a promise that was lost later",
        started().promise("A2", HIGH).promise("A3", HIGH).restart("A2", NONE).promise("A2", LOW)
        .propose(HIGH, Y),
    ),
    ("every leader has decided", chosen().learn(nodes=LEADERS).propose(HIGH, Y, voters="A3")),
    ("votes from before the log", Log().restart("A1", LOW, 1, mark=5).choose(instance=2).learn()),
]  # fmt: skip


@cases(VIOLATIONS)
def test_the_votes_prove_a_violation(expected, log):
    judgement = judged(log.lines, votes_only=True)
    assert [found.kind for found in judgement.violations[:1]] == [expected], judgement.why_unchecked


@cases(NO_PROOFS)
def test_the_votes_prove_nothing(expected, log):
    judgement = judged(log.lines, votes_only=True)
    assert judgement.verdict == "safe", (judgement.why_unchecked, judgement.violations)


def test_what_rests_on_absent_lines_is_a_violation_only_in_a_known_order():
    for log in (started().propose(HIGH, Y), started().learn()):
        assert judged(log.lines).verdict == "violated"
        judgement = by_files(log)
        assert outcome(judgement) == "not checked"
        assert "unless a file is missing or cut short" in judgement.why_unchecked
        assert judgement.proof


@pytest.mark.parametrize(
    ("value", "instance", "lead"),
    [(X, 1, "two values"), (GET, 1, "learned another"), (X, 2, "learned another")],
    ids=["a right decision", "a third value", "another instance"],
)
def test_two_values_lead_if_a_blamed_decision_finds_its_quorum_later(value, instance, lead):
    log = Log().submit(GET).propose(HIGH, Y, voters="A1 A2")
    log.propose(HIGH, Y, instance, voters="A1 A2" if instance == 2 else "")
    log.add("L1", "decided", instance=instance, value=value).propose(LOW, voters="A1 A3")
    assert judged(log.lines, votes_only=True).violations[0].kind == "learned another"
    judgement = by_files(log)
    assert judgement.violations[0].kind == lead
    assert [found.kind for found in judgement.violations].count("two values") == 1


def test_a_missing_vote_is_named_although_the_results_cannot_be_checked():
    assert "nothing is chosen there" in by_files(started().learn().apply()).why_unchecked


def test_a_node_may_apply_only_a_value_that_some_design_calls_decided():
    mixed = started().propose(MID, voters="A2")
    for log in (mixed.apply(), started().apply(None)):
        assert outcome(judged(log.lines)) == "departs"
    for log in (started().apply(), chosen().apply(None)):
        assert judged(log.lines).violations[0].kind == "applied unchosen"


def test_without_an_order_only_the_decision_of_the_same_process_excuses_a_vote():
    def stores(leader):
        log = chosen().promise("A3", HIGH).learn(nodes=[leader])
        return log.record("A3", "accepted", **vote(LOW))

    for offsets in ((0, 0, 0, 99), (0, 99, 99, 0)):
        assert by_files(stores("L3"), offsets).verdict == "safe"
        assert by_files(stores("L1"), offsets).verdict == "violated"


def test_an_acceptor_without_a_line_is_named_if_no_message_would_show_its_absence():
    assert by_files(chosen()).silent_acceptors == ("A3",)
    assert judged(voted().lines).silent_acceptors == ()


def test_compacted_instances_are_forgotten_and_others_are_not(monkeypatch):
    monkeypatch.setattr(instances, "MAX_UNPACKED", 2)
    log = Log()
    for instance in range(1, 21):
        log.choose(instance=instance)
    log.add("A1", "compacted", up_to=15).add("A2", "compacted", up_to=15).propose(HIGH, Y, 16)
    recording = Recording(encoded(log.lines))
    checker = RecordingChecker(recording.header, None)
    for entry in recording:
        checker.observe(entry)
    assert [violation.kind for violation in checker.violations] == ["overrules chosen"]
    assert [instance for instance, _ in checker._voting.rules.instances] == [16, 17, 18, 19, 20]


def test_the_highest_promise_for_an_instance_is_that_of_a_plain_list():
    for seed in range(100):
        rng = random.Random(seed)
        ranges = RangePromises()
        added = []
        for position in range(12):
            added.append((rng.randrange(8), (rng.randrange(8),)))
            ranges.add(Record("A1", position, added[-1][1]), added[-1][0], inf)
            for instance in range(8):
                covering = ranges.covering(instance)
                expected = max((it for first, it in added if first <= instance), default=None)
                assert (covering and covering.ballot) == expected
