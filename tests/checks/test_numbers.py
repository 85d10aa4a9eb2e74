"""A proposal number belongs to one leader, and is prepared once."""

from paxos_engine.checks.numbers import (
    ONE_OWNER,
    ONE_USE,
    ProposalNumberCheck,
)
from paxos_engine.roles.events import BecamePrimary, Crashed, Prepared
from tests.checks.histories import History, cmd, n, rules

X = cmd("x")


def classic(number: int, instance: int) -> Prepared:
    return Prepared(n(number), instance, instance, "classic")


def test_a_leader_that_uses_the_number_of_another_is_caught() -> None:
    assert rules([ProposalNumberCheck()], History().prepare("L2", n(1, 1))) == {ONE_OWNER}
    assert rules([ProposalNumberCheck()], History().propose("L2", n(1, 1), 1, X)) == {ONE_OWNER}
    leads = History().emit("L1", BecamePrimary(n(1, 2), "takeover"))
    assert rules([ProposalNumberCheck()], leads) == {ONE_OWNER}


def test_the_same_round_of_two_leaders_is_two_numbers() -> None:
    assert not rules(
        [ProposalNumberCheck()], History().prepare("L1", n(1, 1)).prepare("L2", n(1, 2))
    )


def test_a_number_that_is_used_again_after_a_crash_is_caught() -> None:
    history = History().prepare("L1", n(1)).sync("L1").emit("L1", Crashed("power cut", "memory"))
    assert rules([ProposalNumberCheck()], history.prepare("L1", n(1))) == {ONE_USE}


def test_a_new_number_after_a_crash_is_right() -> None:
    history = History().prepare("L1", n(1)).emit("L1", Crashed("power cut", "everything"))
    assert not rules([ProposalNumberCheck()], history.prepare("L1", n(2)))


def test_a_number_that_a_power_cut_took_before_its_sync_may_be_used_again() -> None:
    """No message under it has left: its record was not durable yet."""
    history = History().prepare("L1", n(1)).emit("L1", Crashed("power cut", "1 record"))
    assert not rules([ProposalNumberCheck()], history.prepare("L1", n(1)))
    kept = History().prepare("L1", n(1)).emit("L1", Crashed("crash", "its memory"))
    assert rules([ProposalNumberCheck()], kept.prepare("L1", n(1))) == {ONE_USE}


def test_classic_mode_prepares_one_number_once_per_instance() -> None:
    history = History().emit("L1", classic(1, 1)).emit("L1", classic(1, 2))
    assert not rules([ProposalNumberCheck()], history)
    assert rules([ProposalNumberCheck()], history.emit("L1", classic(1, 2))) == {ONE_USE}
