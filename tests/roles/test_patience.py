"""The timeout follows measured round-trip times, and backs off only while nothing arrives."""

from __future__ import annotations

import random

import pytest

from paxos_engine.roles.patience import EARLIEST, LONGEST_WAIT, Patience, jittered

FIRST, LEAST, MOST = 0.2, 0.05, 0.8


def patience_after(*answers: float, enough: int = 1) -> Patience:
    """Return an estimator that has seen these round-trip times, in seconds."""
    patience = Patience(FIRST, LEAST, MOST, enough)
    for seconds in answers:
        patience.took(seconds)
    return patience


def test_what_is_usual_is_learned_from_the_answers_once_there_are_enough_of_them() -> None:
    assert patience_after(0.5, 0.5, enough=3).wait == FIRST
    assert 0.5 < patience_after(0.5, 0.5, 0.5, enough=3).wait < 1.5
    assert patience_after(*[0.001] * 50).wait == LEAST
    assert patience_after(*[60.0] * 50).wait == LONGEST_WAIT


@pytest.mark.parametrize("takes", [[0.5], [0.3, 0.5]])
def test_no_jitter_makes_anybody_ask_again_before_the_usual_time_is_over(
    takes: list[float],
) -> None:
    patience, rng = patience_after(*takes * 100), random.Random(1)
    assert min(jittered(patience.wait, rng) for _ in range(1_000)) >= 0.5


def test_the_wait_doubles_up_to_a_bound_until_anything_is_heard() -> None:
    patience = patience_after(0.2 * EARLIEST)
    usual, waits = patience.wait, []
    for _ in range(2_000):
        patience.ask_again()
        waits.append(patience.wait)
    assert waits[0] == pytest.approx(2 * usual)
    assert waits[1:] == [MOST] * 1_999
    patience.hear()
    assert patience.wait == usual


def test_where_answers_take_longer_than_the_bound_they_are_waited_for_all_the_same() -> None:
    patience = patience_after(*[1.2] * 50)
    patience.ask_again()
    assert 1.2 < patience.wait == patience.usual


def test_a_least_beyond_the_longest_wait_holds() -> None:
    patience = Patience(10.0, 10.0, 1.0)
    patience.took(0.1)
    assert patience.wait == 10.0
