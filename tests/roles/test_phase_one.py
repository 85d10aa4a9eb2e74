"""Which pages of promises count, and what a complete phase 1 reports."""

from itertools import permutations

import pytest

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP
from paxos_engine.roles.phase_one import MAX_UNANSWERED_ATTEMPTS, PhaseOne
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, ProposalNumber
from tests.roles.by_hand import NEW_A1, NEW_L2, ONE, THREE, TWO, promise

ACCEPTORS = ("A1", "A2", "A3", "A4", "A5")


def phase_one(needed: int = 3, admits=()) -> PhaseOne:
    return PhaseOne(TWO, 1, Quorums(ACCEPTORS, needed, 6 - needed), "takeover", admits)


def page(*voted: int, cursor: int = 1, up_to: int | None = None, disks=()) -> Promise:
    """Return a page that covers the instances up to `up_to`, or the last page."""
    reports = tuple(AcceptedReport(instance, ONE, NOOP) for instance in voted)
    return Promise(TWO, 1, None, cursor, up_to, up_to is None, 0, reports, disks)


def add(phase: PhaseOne, acceptor: str, answer: Promise) -> bool:
    is_dropped = phase.drop_replaced(acceptor, answer, Effects(0, 0))
    return not is_dropped and phase.on_promise(acceptor, answer, f"{acceptor}.{answer.cursor}")


@pytest.mark.parametrize(
    "wrong",
    [
        pytest.param(promise(ONE), id="a lower number"),
        pytest.param(promise(THREE), id="a higher number"),
        pytest.param(Promise(TWO, 2, None, 1, None, True, 0, ()), id="another range"),
        pytest.param(page(cursor=2), id="a later page"),
        pytest.param(page(2, up_to=3), id="a page that ends after its last report"),
        pytest.param(page(up_to=0), id="a page that covers nothing"),
    ],
)
def test_only_the_expected_page_counts(wrong: Promise) -> None:
    phase = phase_one()
    assert not add(phase, "A1", wrong)
    assert (phase.promised_by, phase.next_prepare("A1").cursor) == ((), 1)


def test_a_repeated_promise_counts_once() -> None:
    phase = phase_one()
    assert [add(phase, "A1", page()) for _ in range(2)] == [True, False]
    assert phase.promised_by == ("A1",)


@pytest.mark.parametrize("order", permutations(range(3)), ids=str)
def test_every_vote_of_every_promise_is_reported_in_any_order(order: tuple[int, ...]) -> None:
    phase = phase_one()
    votes = [(), (1,), (2, 4)]
    for acceptor, index in zip(ACCEPTORS, order, strict=False):
        add(phase, acceptor, page(*votes[index]))
    reported = [i for i in range(1, 7) if any(promise.report for promise in phase.promises_for(i))]
    assert (reported, phase.highest_reported) == ([1, 2, 4], 4)


def test_a_takeover_needs_the_quorum_of_phase_one_even_if_that_is_the_smaller() -> None:
    phase = phase_one(needed=2)
    for acceptor in ("A1", "A2"):
        add(phase, acceptor, page())
    assert phase.is_complete


def test_a_claim_is_unanswered_only_after_many_attempts_without_any_promise() -> None:
    phase = phase_one()
    assert not phase.is_unanswered
    phase.attempts = MAX_UNANSWERED_ATTEMPTS
    assert phase.is_unanswered
    add(phase, "A2", page())
    assert not phase.is_unanswered


def test_rule_5_one_promise_drops_those_of_all_replaced_disks_and_no_others() -> None:
    phase = phase_one(needed=5)
    for acceptor in ("A1", "A2", "A3", "A4"):
        add(phase, acceptor, page())
    add(phase, "A5", page(disks=(("A2", 2), ("A4", 2))))
    assert phase.promised_by == ("A1", "A3", "A5")


def test_rule_5_a_table_stays_known_when_later_promises_have_other_tables() -> None:
    phase = phase_one()
    add(phase, "A2", page(disks=NEW_A1))
    add(phase, "A3", page(disks=NEW_L2))
    assert not add(phase, "A1", page())


def test_rule_5_a_promise_of_another_number_drops_nothing() -> None:
    phase = phase_one()
    add(phase, "A1", page())
    add(phase, "A2", promise(ProposalNumber(1, 2), NEW_A1))
    assert phase.promised_by == ("A1",)


def test_rule_4_a_fresh_promise_names_every_disk_that_is_to_be_admitted() -> None:
    phase = phase_one(admits=NEW_A1 + NEW_L2)
    tables = (NEW_A1, NEW_L2, NEW_A1 + NEW_L2)
    assert [add(phase, "A2", page(disks=table)) for table in tables] == [False, False, True]


def test_rule_5_a_proposal_cites_no_page_of_a_replaced_disk() -> None:
    phase = phase_one(needed=2)
    for answer in (page(1, up_to=1), page(3, cursor=2, up_to=3), page(5, cursor=4, up_to=5)):
        add(phase, "A1", answer)
    for acceptor in ("A2", "A1"):
        add(phase, acceptor, page(disks=NEW_A1))
    cited = {
        name for i in range(1, 7) for promise in phase.promises_for(i) for name in promise.messages
    }
    assert cited == {"A1.1", "A2.1"}


def test_a_vote_far_into_a_log_that_was_never_compacted_is_reported() -> None:
    first = 5 * MAX_INSTANCE_JUMP
    phase = PhaseOne(TWO, first, Quorums.majorities(["A1"]), "takeover")
    add(phase, "A1", promise(TWO, voted=first + MAX_INSTANCE_JUMP - 1, first=first))
    assert phase.highest_reported == first + MAX_INSTANCE_JUMP - 1
