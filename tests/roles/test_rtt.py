"""The timeout follows measured round-trip times, and backs off only while nothing arrives."""

import random

import pytest

from paxos_engine.roles.network.rtt import (
    MAX_BASE_TIMEOUT,
    MIN_JITTER_FACTOR,
    RttEstimator,
    jittered,
)

INITIAL_TIMEOUT = 0.2
MIN_TIMEOUT = 0.05
MAX_TIMEOUT = 0.8


def estimator_after(*samples: float, min_samples: int = 1) -> RttEstimator:
    """Return an estimator that has seen these round-trip times, in seconds."""
    estimator = RttEstimator(INITIAL_TIMEOUT, MIN_TIMEOUT, MAX_TIMEOUT, min_samples)
    for seconds in samples:
        estimator.add_sample(seconds)
    return estimator


def test_the_rtt_is_estimated_once_there_are_enough_samples() -> None:
    assert estimator_after(0.5, 0.5, min_samples=3).timeout == INITIAL_TIMEOUT
    assert 0.5 < estimator_after(0.5, 0.5, 0.5, min_samples=3).timeout < 1.5
    assert estimator_after(*[0.001] * 50).timeout == MIN_TIMEOUT
    assert estimator_after(*[60.0] * 50).timeout == MAX_BASE_TIMEOUT


@pytest.mark.parametrize("takes", [[0.5], [0.3, 0.5]])
def test_jitter_never_makes_the_timeout_shorter_than_the_rtt(
    takes: list[float],
) -> None:
    estimator = estimator_after(*takes * 100)
    rng = random.Random(1)
    assert min(jittered(estimator.timeout, rng) for _ in range(1_000)) >= 0.5


def test_timeout_doubles_up_to_a_cap_until_backoff_is_reset() -> None:
    estimator = estimator_after(0.2 * MIN_JITTER_FACTOR)
    usual = estimator.timeout
    waits = []
    for _ in range(2_000):
        estimator.back_off()
        waits.append(estimator.timeout)
    assert waits[0] == pytest.approx(2 * usual)
    assert waits[1:] == [MAX_TIMEOUT] * 1_999
    estimator.reset_backoff()
    assert estimator.timeout == usual


def test_the_timeout_exceeds_the_backoff_cap_if_the_rtt_does() -> None:
    estimator = estimator_after(*[1.2] * 50)
    estimator.back_off()
    assert 1.2 < estimator.timeout == estimator.base_timeout


def test_a_minimum_timeout_above_the_maximum_wins() -> None:
    estimator = RttEstimator(10.0, 10.0, 1.0)
    estimator.add_sample(0.1)
    assert estimator.timeout == 10.0
