"""The failure detector: how long a follower waits for heartbeats before it suspects the primary.

A false suspicion costs time but is never unsafe. These tests require that a failed primary is
suspected soon, and that a live one is not, even if its heartbeats are lost or late.
"""

import random
from collections.abc import Iterable

import pytest

from paxos_engine.roles.leading.election import LONGEST_SILENCE, Election, Timing
from paxos_engine.roles.values import ProposalNumber

TIMING = Timing(heartbeat_every=0.2, election_timeout=0.5)
HEARTBEAT_INTERVAL = TIMING.heartbeat_every
PRIMARY = ProposalNumber(1, 2)


class NoJitter(random.Random):
    """A random generator that always returns 0."""

    def random(self) -> float:
        """Return 0."""
        return 0.0


def follower(rank: int = 1, leaders: int = 2) -> Election:
    return Election(f"L{rank}", rank, leaders, TIMING, NoJitter())


def receive_heartbeats(
    election: Election, silences: Iterable[float], number: ProposalNumber = PRIMARY
) -> float:
    """Deliver heartbeats separated by `silences` seconds; return the time of the last one."""
    now = 10.0
    election.on_heartbeat(f"L{number.rank}", number, now)
    for silence in silences:
        now += silence
        election.on_heartbeat(f"L{number.rank}", number, now)
    return now


def growing_gaps(longest: int) -> list[float]:
    """Return gaps of 1, 2, ... `longest` heartbeat intervals."""
    return [intervals * HEARTBEAT_INTERVAL for intervals in range(1, longest + 1)]


def timeout_in_heartbeats(election: Election, last: float) -> float:
    """Return the time from `last` until suspicion, in heartbeat intervals."""
    return (election.suspect_at - last) / HEARTBEAT_INTERVAL


def test_primary_is_suspected_after_two_and_a_half_heartbeat_intervals() -> None:
    election = follower()
    last = receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 50)
    assert timeout_in_heartbeats(election, last) == pytest.approx(2.5)
    assert not election.suspects(last + 2.49 * HEARTBEAT_INTERVAL)
    assert election.suspects(last + 2.51 * HEARTBEAT_INTERVAL)


def test_timeout_grows_when_every_other_heartbeat_is_lost() -> None:
    election = follower()
    last = receive_heartbeats(election, [2 * HEARTBEAT_INTERVAL] * 10)
    assert timeout_in_heartbeats(election, last) > 3.2


def test_the_timeout_grows_to_a_past_gap_plus_one_heartbeat() -> None:
    election = follower()
    last = receive_heartbeats(election, [*growing_gaps(6), HEARTBEAT_INTERVAL, HEARTBEAT_INTERVAL])
    assert timeout_in_heartbeats(election, last) > 6.0


def test_a_silence_beyond_the_timeout_does_not_raise_it() -> None:
    election = follower()
    last = receive_heartbeats(election, [3 * HEARTBEAT_INTERVAL, HEARTBEAT_INTERVAL] * 5)
    assert timeout_in_heartbeats(election, last) == pytest.approx(2.5)


@pytest.mark.parametrize(("size", "counts"), [(3_000, False), (40_000, True)])
def test_a_long_silence_counts_only_if_large_values_explain_it(size: int, counts: bool) -> None:
    election = follower()
    last = receive_heartbeats(election, [HEARTBEAT_INTERVAL]) + 1.2
    election.failure_detector.on_large_values(size)
    election.on_heartbeat("L2", PRIMARY, last)
    assert (timeout_in_heartbeats(election, last) > 6.0) is counts


def test_the_reports_of_acceptors_do_not_raise_the_timeout() -> None:
    election = follower()
    now = receive_heartbeats(election, [])
    for gap in growing_gaps(6):
        now += gap
        assert election.on_indirect_heartbeat(PRIMARY, now)
    assert timeout_in_heartbeats(election, now) == pytest.approx(2.5)


def test_timeout_returns_to_normal_after_steady_heartbeats() -> None:
    election = follower()
    last = receive_heartbeats(election, [*growing_gaps(6), *[HEARTBEAT_INTERVAL] * 200])
    assert timeout_in_heartbeats(election, last) == pytest.approx(2.5)


def test_the_timeout_is_capped() -> None:
    election = follower()
    last = receive_heartbeats(election, [*growing_gaps(9), 1.9])
    assert election.suspect_at - last == pytest.approx(LONGEST_SILENCE * TIMING.election_timeout)


def test_gap_between_two_primaries_does_not_raise_the_timeout() -> None:
    election = follower()
    receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 5)
    election.on_heartbeat("L2", ProposalNumber(7, 2), 100.0)
    assert timeout_in_heartbeats(election, 100.0) == pytest.approx(2.5)


def test_followers_own_downtime_does_not_raise_the_timeout() -> None:
    election = follower()
    receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 5)
    election.start(100.0)
    election.on_heartbeat("L2", PRIMARY, 100.1)
    assert timeout_in_heartbeats(election, 100.1) == pytest.approx(2.5)


def test_follower_timeouts_are_staggered_by_rank() -> None:
    timeouts = {}
    for rank in (1, 2, 3):
        election = follower(rank, leaders=4)
        timeouts[rank] = timeout_in_heartbeats(
            election, receive_heartbeats(election, [HEARTBEAT_INTERVAL], ProposalNumber(1, 4))
        )
    assert timeouts[3] == pytest.approx(2.5)
    assert timeouts[3] + 0.8 < timeouts[2]
    assert timeouts[2] + 0.8 < timeouts[1]


def test_highest_ranked_follower_suspects_a_low_ranked_primary_first() -> None:
    timeouts = []
    for rank in (3, 2):
        election = follower(rank, leaders=3)
        timeouts.append(
            timeout_in_heartbeats(
                election, receive_heartbeats(election, [HEARTBEAT_INTERVAL], ProposalNumber(1, 1))
            )
        )
    assert timeouts[0] == pytest.approx(2.5)
    assert timeouts[0] + 0.8 < timeouts[1]


# --- signs of life that are no heartbeats ----------------------------------------------------


def test_a_decision_under_the_primarys_number_counts_as_a_heartbeat() -> None:
    election = follower()
    last = receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 5)
    election.on_progress(PRIMARY, last + 0.4)
    assert not election.suspects(last + 0.4 + 2.4 * HEARTBEAT_INTERVAL)
    assert election.suspects(last + 0.4 + 2.6 * HEARTBEAT_INTERVAL)


def test_decision_under_another_number_does_not_count_as_a_heartbeat() -> None:
    election = follower()
    last = receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 5)
    election.on_progress(ProposalNumber(1, 1), last + 0.4)
    assert election.suspects(last + 2.6 * HEARTBEAT_INTERVAL)


# --- whose fault a silence is ------------------------------------------------------------------


def test_a_follower_whose_timer_fires_late_waits_one_more_heartbeat() -> None:
    election = follower()
    last = receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 5)
    woke = last + 60.0
    assert not election.suspects(woke)
    assert election.suspect_at == pytest.approx(woke + HEARTBEAT_INTERVAL)
    election.on_heartbeat("L2", PRIMARY, woke + 0.01)
    assert not election.suspects(woke + HEARTBEAT_INTERVAL)


def test_a_follower_whose_timer_is_late_again_suspects_anyway() -> None:
    election = follower()
    last = receive_heartbeats(election, [HEARTBEAT_INTERVAL] * 5)
    assert not election.suspects(last + 60.0)
    assert election.suspects(last + 120.0)


def test_a_follower_without_a_known_primary_gives_no_grace_period() -> None:
    election = follower()
    election.start(0.0)
    assert election.suspects(60.0)
