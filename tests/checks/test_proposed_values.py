"""A leader proposes once per number and instance, and accepts, votes and decisions repeat that."""

import pytest

from paxos_engine.checks import proposed_values
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.proposed_values import UniqueProposalCheck
from paxos_engine.roles.messages import Accept, Accepts, Decision
from paxos_engine.roles.values import NOOP
from tests.checks.histories import QUORUMS, History, cmd, find_violations, n

X = cmd("x")
Y = cmd("y", 2)


def kinds(history: History) -> list[str]:
    agreement = AgreementChecker(QUORUMS)
    found = find_violations([agreement, UniqueProposalCheck(agreement)], history)
    return [violation.kind for violation in found]


def proposed() -> History:
    return History().propose("L1", n(1), 1, X).propose("L1", n(1), 2, Y)


def test_a_second_proposal_under_one_number_is_caught_once() -> None:
    history = proposed().propose("L1", n(1), 1, Y).vote("A1", n(1), 1, X)
    assert kinds(history) == ["proposed twice"]


def test_a_proposal_under_a_higher_number_is_right() -> None:
    assert not kinds(proposed().propose("L1", n(2), 1, Y).vote("A1", n(2), 1, Y))


@pytest.mark.parametrize(
    ("instance", "value", "expected"),
    [
        (1, X, []),
        (3, X, ["not proposed"]),
        (1, NOOP, ["accepted another"]),
        (1, cmd(b"x"), ["accepted another"]),
    ],
)
def test_a_vote_is_for_the_proposed_value(instance, value, expected) -> None:
    assert kinds(proposed().vote("A1", n(1), instance, value, sync=False)) == expected


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        (Accept(n(1), 2, Y, 0), []),
        (Accepts(n(1), 1, (X, Y), 0), []),
        (Accept(n(1), 1, NOOP, 0), ["sent another"]),
        (Accepts(n(1), 1, (X, X), 0), ["sent another"]),
        (Accept(n(2), 1, X, 0), ["sent unproposed"]),
    ],
)
def test_an_accept_carries_the_proposed_value_even_if_it_never_arrives(body, expected) -> None:
    assert kinds(proposed().send("L1", "A1", body)) == expected


@pytest.mark.parametrize(
    ("number", "last", "is_right"), [(n(1), 1, True), (n(1), 2, False), (n(2), 1, False)]
)
def test_a_decision_names_proposals_whose_values_are_chosen(number, last, is_right) -> None:
    history = proposed().propose("L1", n(2), 1, Y).choose(1, X)
    history.send("L1", "L2", Decision(number, ((1, last),)))
    assert kinds(history) == ([] if is_right else ["decision unchosen"])


def test_only_proposals_whose_value_is_chosen_are_dropped_and_they_still_bind(monkeypatch) -> None:
    monkeypatch.setattr(proposed_values, "SWEEP_EVERY", 4)
    history = proposed().propose("L2", n(1, 2), 1, Y).choose(1, X).propose("L1", n(1), 3, NOOP)
    history.send("L1", "A3", Accept(n(1), 1, X, 0)).send("L2", "A3", Accept(n(1, 2), 1, Y, 0))
    assert not kinds(history)
    history.send("L1", "A3", Accept(n(1), 1, Y, 0)).send("L2", "A3", Accept(n(1, 2), 1, X, 0))
    assert kinds(history) == ["sent another, one old", "sent another"]
