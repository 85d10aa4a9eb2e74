"""A lower bound on counterexamples for rules that err only when two values are reported.

A quorum must be more than one acceptor, and three numbers must be claimed: two for the values to be
accepted, and one to learn of both. Each claim asks two acceptors and gets two answers, which makes
12 deliveries. Two acceptors accept one value each (2), and each value comes in a request (2). One
value could be a no-op instead, but that saves nothing: a leader proposes it only below a later
instance that it knows of, from a report (1) or from an earlier claim of its own (4).
"""

import pytest

from paxos_engine.simulation.exhaustive.moves import Bounds
from tests.simulation.fewest_deliveries import FewestDeliveries

MIN_DELIVERIES = 16


@pytest.mark.soak
def test_no_leader_hears_of_two_values_before_the_sixteenth_delivery() -> None:
    # Given three leaders that claim once each, each with a client, and three acceptors,
    search = FewestDeliveries(Bounds(acceptors=3, leaders=3, rounds=1))
    # when every state is visited in the order of the deliveries that lead to it,
    # then the first in which a leader proposes on two different reports takes sixteen.
    assert search.until_two_are_reported() == MIN_DELIVERIES


@pytest.mark.parametrize("rounds", [1, pytest.param(2, marks=pytest.mark.soak)])
def test_with_two_acceptors_no_leader_hears_of_two_values(rounds: int) -> None:
    # A quorum is both of them: whoever claims later hears of what was accepted before.
    search = FewestDeliveries(Bounds(acceptors=2, leaders=2, rounds=rounds))
    assert search.until_two_are_reported() is None


@pytest.mark.soak
def test_two_leaders_need_one_more_to_hear_that_they_are_outbid() -> None:
    search = FewestDeliveries(Bounds(acceptors=3, leaders=2, rounds=2))
    assert search.until_two_are_reported() == MIN_DELIVERIES + 1
