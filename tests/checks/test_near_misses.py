"""Histories that differ from a right one in a single detail, and right ones that look wrong."""

import pytest

from paxos_engine.checks import deliveries
from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.applied import result_matches
from paxos_engine.checks.deliveries import SENT_FIRST, DeliveryCheck
from paxos_engine.checks.durability import DURABLE_FIRST, RECORDED, WriteAheadCheck
from paxos_engine.checks.history import (
    ANSWER_IS_TRUE,
    IN_ORDER,
    LEARNED_IS_CHOSEN,
    SAME_PREFIX,
    ApplyOrderCheck,
    LearnerCheck,
    ReplyOnceCheck,
)
from paxos_engine.checks.linearizability import check_linearizable
from paxos_engine.checks.promises import PromiseCheck
from paxos_engine.checks.proposals import DEMANDED, QUORUM_PROMISED, ProposalValueCheck
from paxos_engine.checks.reports import TRUE_REPORT, PromiseReportCheck
from paxos_engine.checks.restarts import SURVIVES, RestartCheck
from paxos_engine.checks.validity import SUBMITTED_FIRST, ValidityCheck
from paxos_engine.roles.events import Crashed, Delivered, Sent, SnapshotMade
from paxos_engine.roles.messages import Heartbeat
from paxos_engine.roles.values import ZERO, Batch
from tests.checks.histories import QUORUMS, History, check_all, cmd, n, report, rules

X = cmd("x")
Y = cmd("y")


@pytest.mark.parametrize("cited", [None, ["A1.1"], ["A2.1"], []], ids=str)
@pytest.mark.parametrize(("value", "expected"), [(X, {DEMANDED}), (Y, set())], ids=["x", "y"])
def test_every_vote_on_a_page_binds_the_leader_whether_cited_or_not(cited, value, expected) -> None:
    history = History().page("A1", n(3), report(2, n(1), X))
    history.page("A2", n(3), report(1, n(1), X), report(2, n(2), Y))
    assert (
        rules([ProposalValueCheck(QUORUMS)], history.propose("L1", n(3), 2, value, cited))
        == expected
    )


def test_a_promise_counts_for_exactly_the_instances_of_its_pages() -> None:
    def counts(instance: int, **page) -> bool:
        history = History().page("A1", n(1)).page("A2", n(1), **page)
        broken = rules([ProposalValueCheck(QUORUMS)], history.propose("L1", n(1), instance, X))
        return QUORUM_PROMISED not in broken

    assert [counts(i, first=2, last=2) for i in (1, 2, 3)] == [False, True, False]
    assert [counts(i, cursor=2) for i in (1, 2)] == [False, True]
    assert [counts(i, compacted=1) for i in (1, 2)] == [False, True]
    assert not counts(1, final=False, covers_to=1)


@pytest.mark.parametrize(("covers_to", "expected"), [(1, set()), (2, {TRUE_REPORT})])
def test_a_page_must_report_the_votes_up_to_its_end_and_no_later_ones(covers_to, expected) -> None:
    history = History().vote("A1", n(1), 1, X).vote("A1", n(1), 2, Y)
    history.page("A1", n(2), report(1, n(1), X), final=False, covers_to=covers_to)
    tracker = AcceptorTracker()
    assert rules([tracker, PromiseReportCheck(tracker)], history) == expected


@pytest.mark.parametrize("kind", ["crash", "power cut", "wipe"])
def test_only_a_wipe_takes_back_what_was_synced(kind: str) -> None:
    def crashed() -> History:
        return History().promise("A1", n(2)).emit("A1", Crashed(kind, ""))

    is_wipe = kind == "wipe"
    tracker = AcceptorTracker()
    empty = crashed().restart("A1", ZERO)
    assert rules([RestartCheck(tracker), tracker], empty) == (set() if is_wipe else {SURVIVES})
    assert bool(rules([PromiseCheck()], empty.promise("A1", n(1)))) != is_wipe
    sends = crashed().send("A1", "L1", Heartbeat(n(1), 0), after=1)
    assert rules([WriteAheadCheck(tracker)], sends) == ({DURABLE_FIRST} if is_wipe else set())


@pytest.mark.parametrize(
    "chosen", [Y, cmd("x", 2), cmd("x", 0), cmd("x", 1, "C2"), cmd("x", 1, "C0")], ids=str
)
def test_an_answer_names_an_instance_with_that_very_command(chosen) -> None:
    agreement = AgreementChecker(QUORUMS)
    history = History().submit(X).choose(1, chosen).answer(X, 1)
    assert rules([agreement, ReplyOnceCheck(agreement)], history) == {ANSWER_IS_TRUE}


def test_a_command_that_nobody_asked_gets_no_answer_not_even_unknown() -> None:
    history = History().answer(X, 0, outcome="unknown")
    assert rules([ReplyOnceCheck(AgreementChecker(QUORUMS))], history) == {ANSWER_IS_TRUE}


def test_a_command_with_an_unknown_outcome_may_not_be_chosen_with_another_value() -> None:
    agreement = AgreementChecker(QUORUMS)
    history = History().submit(X).answer(X, 0, outcome="unknown").choose(1, Y)
    checks = [ValidityCheck(agreement, AcceptorTracker()), agreement]
    assert rules(checks, history) == {SUBMITTED_FIRST}


@pytest.mark.parametrize(("instance", "expected"), [(3, set()), (4, {LEARNED_IS_CHOSEN})])
@pytest.mark.parametrize("witness", ["a leader", "an acceptor"])
def test_only_what_may_predate_the_trace_is_learned_without_votes(
    witness, instance, expected
) -> None:
    history = History().restart("L2", None, applied=3 if witness == "a leader" else 0, mark=1)
    if witness == "an acceptor":
        history.restart("A1", n(1), 1, mark=1).promise("A1", n(2), reported=(report(3, n(1), X),))
    history.restart("L1", None).learn("L1", instance, X, source="catch-up")
    tracker = AcceptorTracker()
    checks = [tracker, LearnerCheck(QUORUMS, AgreementChecker(QUORUMS), tracker)]
    assert rules(checks, history) == expected


@pytest.mark.parametrize(("kind", "expected"), [("installed", set()), ("taken", {IN_ORDER})])
def test_only_an_installed_snapshot_lets_a_leader_skip_instances(kind: str, expected) -> None:
    history = History().emit("L1", SnapshotMade(kind, 5, "s5", 0)).apply("L1", 6, X)
    assert rules([ApplyOrderCheck()], history) == expected


@pytest.mark.parametrize("first", [1, 2, 7])
@pytest.mark.parametrize("differs_at", [0, 1])
def test_states_are_compared_from_the_first_instance_of_the_trace_on(
    first: int, differs_at: int
) -> None:
    history = History()
    for leader in ("L1", "L2"):
        history.restart(leader, None, applied=first - 1)
        for step in (0, 1):
            history.apply(leader, first + step, None, leader if step == differs_at else "")
    assert rules([ApplyOrderCheck()], history) == {SAME_PREFIX}


def test_ok_is_no_result_of_a_command_on_a_key_that_should_fail() -> None:
    assert not result_matches("cas k 1 2", "ok", "error: k is 3, not 1")
    assert result_matches("cas k", "ok", "error")  # as earlier versions answered
    assert not any(result_matches("cas k", other, "error") for other in ("no", "yes"))


@pytest.mark.parametrize(("accepted", "applied"), [(0, 0), (1, 0), (0, 1)])
def test_a_key_has_an_earlier_value_only_if_some_node_starts_with_a_history(
    accepted: int, applied: int
) -> None:
    read = cmd("get k")
    history = History().restart("N1", None, accepted, applied).restart("N2", None)
    found = check_linearizable(history.submit(read).answer(read, 2, "old").entries)
    assert (found is None) == bool(accepted or applied)


@pytest.mark.parametrize(("second", "is_right"), [("1", True), ("2", True), ("3", False)])
def test_each_unanswered_command_takes_effect_at_most_once(second: str, is_right: bool) -> None:
    history = History().submit(cmd("set k 0", 1)).submit(cmd("incr k", 2)).submit(cmd("incr k", 3))
    history.answer(cmd("", 1), 1)
    history.submit(cmd("get k", 4)).answer(cmd("", 4), 4, "1")
    history.submit(cmd("get k", 5)).answer(cmd("", 5), 5, second)
    assert (check_linearizable(history.entries) is None) == is_right


@pytest.mark.parametrize(
    ("message", "to", "expected"),
    [
        pytest.param("L1.1", "A1", set(), id="evicted"),
        pytest.param("L1.4", "A1", set(), id="the last that is evicted"),
        pytest.param("L1.5", "A1", set(), id="of the older generation"),
        pytest.param("L1.5", "A2", {SENT_FIRST}, id="to another node"),
        pytest.param("L1.8", "A1", {SENT_FIRST}, id="not sent yet"),
        pytest.param("L1.0", "A1", {SENT_FIRST}, id="before the first"),
        pytest.param("A1.1", "A1", {SENT_FIRST}, id="of another sender"),
        pytest.param("L2.1", "A1", {SENT_FIRST}, id="of a third sender"),
    ],
)
def test_a_delivery_needs_its_sending_also_after_old_messages_are_evicted(
    monkeypatch, message: str, to: str, expected
) -> None:
    monkeypatch.setattr(deliveries, "GENERATION_SIZE", 2)
    history = History()
    for number in range(1, 8):
        history.emit("L1", Sent(f"L1.{number}", "A1", Heartbeat(n(1), 0), 0))
    assert rules([DeliveryCheck()], history.emit(to, Delivered(message, "L1"))) == expected


def test_the_first_violation_of_agreement_is_kept_and_every_event_counted() -> None:
    history = History()
    for instance in (1, 2):
        history.vote("A1", n(1), instance, X).vote("A2", n(1), instance, Y)
    checker = check_all(history)
    assert checker.agreement.violation.text.startswith("instance 1:")
    assert checker.events == len(history.entries)


@pytest.mark.parametrize("stale", ["a", "b"])
def test_every_key_must_be_linearizable(stale: str) -> None:
    history = History()
    for sequence, key in ((1, "a"), (3, "b")):
        write = cmd(f"set {key} 1", sequence)
        read = cmd(f"get {key}", sequence + 1)
        history.submit(write).answer(write, sequence).submit(read)
        history.answer(read, sequence + 1, "(none)" if key == stale else "1")
    assert f"on {stale} explains" in check_linearizable(history.entries).text


def test_every_command_of_a_batch_was_submitted() -> None:
    agreement = AgreementChecker(QUORUMS)
    history = History().submit(X).choose(1, Batch((X, cmd("y", 2))))
    checks = [ValidityCheck(agreement, AcceptorTracker()), agreement]
    assert rules(checks, history) == {SUBMITTED_FIRST}


def test_every_command_of_a_batch_reaches_the_reference_store() -> None:
    commands = [cmd(text, at) for at, text in enumerate(("set a 1", "set b 2", "get b"), 1)]
    history = History().apply("L1", 1, commands[0], more=True).apply("L1", 1, commands[1])
    history.apply("L1", 2, commands[2], result="2").submit(commands[2]).answer(commands[2], 2, "2")
    assert check_linearizable(history.entries) is None


def test_what_a_restart_has_found_survives_the_next_one() -> None:
    history = (
        History().restart("L1", None, applied=3, mark=5).restart("L1", None, applied=2, mark=5)
    )
    assert rules([RestartCheck(AcceptorTracker())], history) == {SURVIVES}


@pytest.mark.parametrize(
    ("last", "mark", "expected"), [(1, 1, {SURVIVES}), (None, 1, {SURVIVES}), (None, 0, set())]
)
def test_a_promise_binds_after_a_restart_if_its_record_is_there(last, mark: int, expected) -> None:
    history = History().promise("A1", n(2), last=last, sync=False).restart("A1", ZERO, mark=mark)
    tracker = AcceptorTracker()
    assert rules([RestartCheck(tracker), tracker], history) == expected


def test_a_restart_takes_back_the_unsynced_votes_of_every_instance() -> None:
    history = History().vote("A1", n(1), 1, X, sync=False).vote("A1", n(1), 2, Y, sync=False)
    history.restart("A1", ZERO).promise("A1", n(2))
    tracker = AcceptorTracker()
    assert rules([tracker, PromiseReportCheck(tracker)], history) == set()


def test_an_acceptor_that_has_never_written_acknowledges_nothing() -> None:
    history = History().acknowledge("A1", n(1), 1)
    assert rules([WriteAheadCheck(AcceptorTracker())], history) == {RECORDED}


def test_an_uncited_promise_for_other_instances_neither_counts_nor_hides_a_later_one() -> None:
    history = History().page("A1", n(1)).page("A2", n(1), first=2, last=2).page("A2", n(1))
    assert (
        rules([ProposalValueCheck(QUORUMS)], history.propose("L1", n(1), 1, X, ["A1.1"])) == set()
    )


def test_a_copy_of_the_checker_goes_on_by_itself() -> None:
    checker = check_all(History().submit(X))
    other = checker.copy()
    for entry in History().propose("L1", n(1), 1, X).choose(1, X).entries:
        other.observe(entry)
    assert (checker.agreed, other.agreed) == (0, 1)
