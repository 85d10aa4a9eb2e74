"""A format error excuses only what it can cause: the same finding without it stands."""

from paxos_engine.checks import agreement
from tests.checks.foreign_logs import findings, judged, judged_files, outcome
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
    chosen,
    promised,
    reported,
    vote,
    voted,
)
from tests.trace.other_program import HEADER, LEADERS, by_process, encoded

OLD_X = X | {"client": "a client of an earlier run"}
NOOP_AS_TEXT = {"client": "L1", "sequence": 1, "value": "no-op"}


def unsynced():
    """A1 and A2 have voted, and the vote of A2 is its record 2, which is not synced yet."""
    return promised().choose().without_last()


def two_chosen():
    log = Log("everything").promise("A1", LOW, last=2).promise("A2", LOW, last=2)
    return log.choose().choose(LOW, Y, 2)


def ack(log, *intervals, node="A2", after=2):
    """Have a vote sent to L1, which does not arrive."""
    fields = {"to": "L1", "after": after, "kind": "accepted", "number": LOW, "intervals": intervals}
    return log.add(node, "sent", message=f"m{len(log.lines)}", **fields)


def arrival(log, message, node="L1"):
    return log.deliver(message, "A1", node)


def nack(log, node="A1", instance=1):
    return log.send(node, "L1", "nack", number=HIGH, instance=instance, promised=HIGH)


def with_header(log, **fields):
    log.lines[0] |= fields
    return log


def then_two_values(log):
    return log.choose(LOW, X, 5).choose(MID, Y, 5)


def low_sync(log, mark=1):
    return log.add("A2", "synced", mark=mark, records=0, bytes=0)


def turns(log, **setting):
    return log.add("cluster", "turns", data={"base64": ""}, setting=setting)


def skips_a_duplicate():
    """Y is chosen for #2 and #3, and L1 goes from #2 to #4."""
    log = answered().choose(LOW, Y, 2).apply(Y, 2).choose(LOW, Y, 3)
    return log.choose(LOW, None, 4).apply(None, 4)


def learned_by_all(log, instance):
    for node in LEADERS:
        log.add(node, "decided", instance=instance, value=X)
    return log


def with_a_partial_first_promise(log):
    next(line for line in log.lines if "final" in line).update(final=False, covers_to=1)
    return log


VIOLATIONS = [
    (
        "sent before sync",
        with_header(
            promised()
            .prepare(HIGH)
            .without_last()
            .send("L1", "A1", "prepare", 1, number=HIGH, first=1, last=1, cursor=1)
            .sync("L1"),
            ports={},
        ),
    ),
    (
        "sent unproposed",
        promised()
        .propose(LOW)
        .send("L1", "A1", "accepts", number=LOW, first=2, values=[X], chosen_up_to=0),
    ),
    ("out of order", answered().choose(LOW, Y, 2).choose(instance=3).apply(X, 3)),
    ("learned early", Log().propose(LOW, voters="A1").without_last().sync("A2").learn()),
    ("learned early", chosen().without_last().add("L1", "decided", instance=2, value=X)),
    ("not proposed", Log().propose(LOW).record("A1", "accepted", **vote(HIGH))),
    ("not submitted", Log().choose(LOW, GET | {"value": {"base64": "AA=="}})),
    (
        "sent before sync",
        ack(
            Log("everything")
            .sync("A2")
            .promise("A1", LOW)
            .promise("A2", LOW)
            .choose()
            .without_last(),
            [1, 1],
        ),
    ),
    ("two values", Log().add("trace", "skipped", count=1).choose(LOW, OLD_X).choose(MID, Y)),
    ("not submitted", Log().choose(LOW, [X, GET])),
    ("cites partial", with_a_partial_first_promise(promised()).propose(LOW, cites="A1 A2")),
    ("vote unrecorded", ack(promised().choose(), [1, 2], [5, 5])),
    ("vote unrecorded", ack(ack(promised().choose(), [1, 2]), [1, 1])),
    (
        "learned early",
        with_header(turns(chosen().without_last().learn(), wrong_rules=["no-sync"]), ports={}),
    ),
    ("learned early", voted().learn(voters=["A1", "A9"])),
    ("learned early", voted().learn().propose(HIGH, voters="A2")),
    ("not submitted", with_header(Log().choose(LOW, NOOP_AS_TEXT), ports={}, variant_file="v.py")),
    ("out of order", with_header(skips_a_duplicate(), ports={})),
    (
        "out of order",
        answered()
        .choose(LOW, None, 2)
        .apply(None, 2)
        .choose(LOW, None, 3)
        .choose(LOW, Y, 4)
        .apply(Y, 4),
    ),
    ("vote hidden", with_header(chosen().learn(nodes=LEADERS).promise("A1", MID), ports={})),
    ("vote hidden", learned_by_all(chosen().choose(instance=2), 2).promise("A1", MID)),
    ("not sent", arrival(Log("everything").promise("A1", LOW), "invented")),
    (
        "two values",
        Log()
        .restart("A1", NONE, mark=3)
        .promise("A1", HIGH, vote(LOW, OLD_X, 5), first=9, last=9)
        .choose(LOW, OLD_X, 5)
        .choose(MID, Y, 5),
    ),
    ("sent before sync", ack(unsynced(), [1, 1])),
    ("sent before sync", low_sync(ack(unsynced(), [1, 1]))),
    (
        "sent before sync",
        ack(ack(low_sync(unsynced()), [1, 1]), [1, 1], after=0).restart("A2", LOW, mark=1),
    ),
    ("learned early", unsynced().learn()),
    ("learned early", chosen().without_last().learn().restart("L1").restart("A2", NONE, mark=0)),
    ("learned early", voted().propose(LOW, X, 2, voters="A2").without_last().learn()),
    ("learned early", with_header(chosen().without_last().learn(), has_wrong_rule=True)),
    ("learned early", voted().learn().propose([0, "L1"], voters="A2")),
    ("vote mark too low", ack(unsynced(), [1, 1], after=1).sync("A2")),
    ("vote unrecorded", ack(ack(promised().choose(), [1, 1]), [1, 2])),
    ("vote unrecorded", ack(promised().choose(), [1, 3])),
    ("not submitted", Log().choose(LOW, GET).submit(X)),
    ("not submitted", Log().choose(LOW, GET | {"client": "C9"})),
    ("not proposed", Log().propose(HIGH).record("A1", "accepted", **vote(LOW))),
    ("not sent", arrival(promised(), "invented")),
    ("misdelivered", arrival(promised(), f"A1 {LOW}", "L2")),
    ("disjoint quorums", with_header(promised(), quorum={"phase1": 1, "phase2": 2})),
    ("vote hidden", reported().promise("A1", HIGH)),
    (
        "vote hidden",
        chosen().learn(nodes=LEADERS).choose(instance=2).promise("A1", MID, first=2, last=2),
    ),
    ("vote hidden", chosen().promise("A1", MID).propose(LOW, instance=0)),
    (
        "out of order",
        Log().choose(LOW, None).apply(None).choose(LOW, None, 2).choose(instance=3).apply(X, 3),
    ),
    ("two values", then_two_values(Log().promise("A1", LOW, last=0))),
    ("two values", then_two_values(ack(Log("everything"), after=0))),
    ("two values", then_two_values(chosen().add("L1", "learned", **vote(LOW), source="gossip"))),
]

FORMAT_ERRORS = [
    (
        "A2 has no `synced`",
        chosen().without_last().learn().add("cluster", "turns", data={"base64": ""}),
    ),
    ("A1 has no record 2", ack(promised().propose(LOW, voters="A2"), [1, 1], node="A1")),
    (
        "'A9' promises",
        with_header(Log(), quorum={"phase1": 1, "phase2": 2}).promise("A1", LOW).promise("A9", LOW),
    ),
    ("no `sent` has the id", arrival(Log("everything").sync("A1").promise("A2", LOW), "invented")),
    (
        "keep its client",
        voted()
        .propose(LOW, Y, 2, voters="A1")
        .promise("A1", MID, vote(LOW), vote(LOW, Y | {"client": "L1"}, 2), last=2),
    ),
    (
        '"mark": 1',
        with_header(chosen().prepare(HIGH).apply().restart("L1", applied=1, mark=0), ports={}),
    ),
    ("`submitted` comes later", Log().choose(LOW, [X, GET]).submit(GET)),
    ("includes both ends", ack(promised().choose(), [1, 2], [5, 6])),
    ("the no-op is written", Log().promise("A1", LOW).restart("A1", LOW).choose(LOW, NOOP_AS_TEXT)),
    (
        "keep its client",
        promised().propose(LOW).send("L1", "A1", "accept", **vote(LOW, OLD_X), chosen_up_to=0),
    ),
    ("rests on 'L2'", voted().record("A1", "accepted", **vote(MID))),
    ('"duplicate_of": 2', skips_a_duplicate()),
    ("ever covers", ack(low_sync(unsynced()), [1, 1]).restart("L2")),
    (
        "ever covers",
        ack(ack(low_sync(unsynced()), [1, 1]), [1, 1], node="A3", after=0).restart("A3", NONE),
    ),
    (
        "A2 has no `synced`",
        chosen().without_last().learn().restart("A1", LOW, 1).restart("A3", NONE),
    ),
    ('"after": 2', ack(promised().choose(), [1, 1], after=1)),
    ('"mark": 1', voted().restart("A1", NONE, 1, mark=0)),
    ('"mark": 1', Log().promise("A1", LOW).restart("A1", LOW, mark=0)),
    ("`submitted` comes later", Log().choose(LOW, GET).submit(GET)),
    ("vote of A2 comes later", voted().learn().record("A2", "accepted", **vote(LOW))),
    (
        "no `sent` has the id",
        Log("everything").promise("A1", LOW).deliver("other", "A2", "L1").sync("A2"),
    ),
    (
        "would have two values",
        with_header(chosen(), ports={})
        .propose(MID, Y, 2, voters="A3")
        .without_last()
        .propose(MID, Y, voters="A2 A3")
        .without_last()
        .add("A3", "synced", mark=1, records=1, bytes=0),
    ),
    ("a second header", with_header(Log(), ports={}).add(**HEADER)),
    ("A2 has no `synced`", chosen().without_last().learn()),
    ("no `synced` of A2 ever covers", low_sync(unsynced())),
    ("A2 has no record 2", ack(promised().propose(LOW, voters="A1"), [1, 1])),
    ("rests on 'A2'", voted().learn()),
    ("`proposed` comes later", voted().record("A1", "accepted", **vote(HIGH)).propose(HIGH)),
    ("the no-op is written", Log().restart("A1", NONE).choose(LOW, NOOP_AS_TEXT)),
    ("keep its client", chosen().apply(X | {"client": "L1"})),
    ("keep its client", voted().promise("A1", MID, vote(LOW, X | {"client": "L1"}))),
    ("not among the header's", Log().promise("A9", LOW)),
    ("no instance 0", Log().propose(LOW, instance=0)),
    ("names no instance", ack(promised().choose(), [1, 1], [3, 2])),
    ("names no instance", ack(promised().choose())),
    ("for another message", nack(nack(promised()), instance=2)),
    ("for another message", nack(nack(reported().propose(MID, Y)), instance=2)),
    ("no instance 0", then_two_values(Log().propose(LOW, instance=0))),
    (
        "would have two values",
        with_header(chosen(), ports={})
        .propose(MID, Y, 2, voters="A3")
        .without_last()
        .propose(MID, Y, voters="A2 A3")
        .without_last(),
    ),
    ("a leader is L", with_header(Log(), leaders=["p1"])),
    ("unknown event", chosen().add("A1", "gc")),
    ("unknown event", with_header(chosen().add("A1", "gc"), ports={})),
]


def rival():
    """X is chosen. Y has the vote of A2, and an unsynced one of A3.

    It is our own recording, because in another program's log the proposal of Y is a violation.
    """
    return with_header(chosen().propose(MID, Y, voters="A2 A3").without_last(), ports={})


SAFE = [
    ("a message is sent again with its id", nack(nack(promised()))),
    ("the log ends before a sync", unsynced()),
    (
        "a sync covers only the first vote",
        low_sync(unsynced().record("A2", "accepted", **vote(LOW)).without_last(), 2),
    ),
    (
        "a sync covers only a promise",
        low_sync(Log().promise("A2", LOW).without_last().choose().without_last()),
    ),
    ("an idle sync before a vote", promised().sync("A2").choose().without_last()),
    ("an idle sync after a vote", chosen().sync("A2")),
    ("a power cut takes a vote", rival().add("A3", "crashed", kind="power cut", forgotten="")),
    ("a restart shows a vote lost", rival().restart("A3", NONE, mark=0)),
    ("nothing is proposed yet", with_header(Log().add("A1", "gc"), own=["gc"])),
]


def merged(log, offsets=(0, 0, 0, 0)):
    files = by_process(log.lines, offsets)
    return judged_files({name: encoded(lines) for name, lines in files.items()})


@cases(VIOLATIONS)
def test_the_violation_or_departure_stands(expected, log):
    judgement = judged(log.lines)
    assert expected in [found.kind for found in findings(judgement)], judgement.why_unchecked


@cases(FORMAT_ERRORS)
def test_the_format_error_is_named(expected, log):
    judgement = judged(log.lines)
    assert outcome(judgement) == "not checked", judgement.violations
    assert expected in judgement.why_unchecked


@cases(SAFE)
def test_there_is_no_format_error(expected, log):
    assert judged(log.lines).verdict == "safe"


@cases(
    [
        ("accepted", ack(promised().choose(), [1, 1]).learn()),
        ("decision", promised().choose().add("L1", "decided", instance=1, value=X)),
        ("reply", promised().choose().answer()),
    ]
)
def test_a_clock_that_puts_a_vote_late_causes_no_violation(expected, log):
    log.sync("A3")
    late = [line for line in log.lines if line["node"] == "A2"][3:]
    for line in late:
        line["t"] += 99
    judgement = merged(log)
    assert judgement.verdict == "not checked"
    assert f'no message of "kind": "{expected}" arrives' in judgement.why_unchecked


def test_a_false_claim_survives_the_merge():
    log = arrival(ack(promised().propose(LOW, voters="A1"), [1, 1], node="A1"), "m14")
    log.add("L1", "chosen", instance=1, number=LOW, voters=["A1"])
    assert merged(log).violations[0].kind == "decision unchosen"


def test_a_command_of_a_client_without_a_file_is_no_violation():
    assert "is its file missing" in merged(promised().choose(LOW, GET | {"client": "C9"})).slip
    batch = [X, GET | {"client": "C9"}]
    assert "is its file missing" in merged(promised().choose(LOW, batch)).slip
    assert merged(promised().choose(LOW, GET)).violations[0].kind == "not submitted"


def test_a_client_that_submits_anywhere_has_a_file():
    other = GET | {"client": "C9"}
    log = promised().add("C1", "submitted", client="C9", sequence=3, command=other)
    invented = other | {"sequence": 4, "value": "get j"}
    assert merged(log.choose(LOW, invented)).violations[0].kind == "not submitted"


def test_votes_in_another_instance_do_not_excuse_a_decision():
    log = promised().propose(LOW, voters="A1").learn().sync("A3")
    log.record("A2", "accepted", **vote(LOW, X, 2))
    assert merged(log).violations[0].kind == "learned early"


def test_votes_in_an_earlier_instance_do_not_excuse_a_decision():
    log = promised().choose().sync("A3").add("L1", "decided", instance=2, value=X)
    assert merged(log).violations[0].kind == "learned early"


def test_an_acceptor_without_a_file_may_have_cast_the_missing_vote():
    log = promised().propose(LOW, voters="A1").add("L1", "decided", instance=1, value=X)
    assert merged(log).verdict == "not checked"


def test_a_promise_that_is_never_sent_may_precede_the_proposal_whatever_the_clocks_say():
    log = (
        Log("everything")
        .promise("A1", LOW)
        .propose(LOW)
        .promise("A2", LOW)
        .without_last()
        .without_last()
    )
    assert outcome(judged(log.lines)) == "departs"
    assert "A2 has promised 1.L1, but sends no" in merged(log).why_unchecked


def test_files_without_messages_are_safe_unless_they_have_results():
    assert merged(chosen().learn(), (0, -99, 0, 0)).verdict == "safe"
    assert "no messages" in merged(chosen().learn().apply()).why_unchecked


def test_a_proposal_may_follow_promises_that_no_message_orders():
    log = promised().propose(LOW, voters="A1").promise("A2", MID).promise("A3", HIGH)
    log.promise("A2", HIGH).propose(HIGH, Y)
    log.lines = [line for line in log.lines if line["event"] not in ("sent", "delivered")]
    assert merged(log, (0, 0, 99, 99)).verdict == "not checked"


def test_a_log_without_promises_cannot_show_that_a_value_may_still_be_chosen():
    judgement = judged(voted().propose(MID, Y).lines)
    assert outcome(judgement) == "not checked"
    assert "no line is `promised`" in judgement.why_unchecked


def test_a_renamed_command_is_no_second_value_after_the_first_is_evicted(monkeypatch):
    monkeypatch.setattr(agreement, "MAX_RECENT_DECISIONS", 1)
    judgement = judged(chosen().choose(LOW, Y, 2).choose(MID, OLD_X).lines)
    assert judgement.verdict == "not checked"
    assert "keep its client" in judgement.why_unchecked


def test_any_command_of_a_batch_may_be_the_renamed_one():
    commands = [GET, GET | {"sequence": 4, "value": "get j"}]
    renamed = [command | {"client": "L1"} for command in commands]
    for original in commands:
        judgement = judged(Log().submit(original).choose(LOW, renamed).lines)
        assert judgement.verdict == "not checked"
        assert "keep its client" in judgement.why_unchecked


@cases(
    [
        ("not checked", ack(two_chosen(), [1, 2], [2, 3], after=3)),
        ("departs", ack(two_chosen(), [1, 2], [3, 4], after=3)),
    ]
)
def test_only_the_end_of_an_interval_may_be_one_too_far(expected, log):
    assert outcome(judged(log.lines)) == expected


def test_an_open_interval_is_found_after_one_that_did_no_harm():
    log = two_chosen()
    for interval in ([1, 2], [2, 3]):
        ack(log, interval, after=3)
    judgement = judged(log.lines)
    assert judgement.verdict == "not checked"
    assert "includes both ends" in judgement.why_unchecked
