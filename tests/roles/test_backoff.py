"""Retransmission backoff is exponential, jittered and capped; random backoff ends duels (2.4)."""

import random
from collections.abc import Callable

import pytest

from paxos_engine.roles.leading.election import Election, Timing
from paxos_engine.roles.values import ProposalNumber

TIMING = Timing()
ROUND_TRIP = 0.2
"""Seconds that a leader needs for both phases; a claim made meanwhile outbids it."""


class FixedRandom(random.Random):
    """A random generator that returns a constant."""

    def __init__(self, value: float) -> None:
        super().__init__(0)
        self._value = value

    def random(self) -> float:
        """Return the constant."""
        return self._value


class ConstantBackOff(Election):
    """An election in which every preempted leader backs off for the same fixed time."""

    def back_off(self, now: float) -> None:
        """Wait for exactly one time-out."""
        self.suspect_at = now + self.timing.election_timeout


def test_retransmit_timeout_doubles_up_to_a_cap() -> None:
    waits = [TIMING.retransmit_timeout(attempts, FixedRandom(0.5)) for attempts in range(6)]
    assert waits == pytest.approx([0.15, 0.3, 0.6, 0.8, 0.8, 0.8])


@pytest.mark.parametrize("attempts", [0, 1, 2, 3, 10, 100, 10**6])
def test_retransmit_jitter_is_plus_or_minus_25_percent(attempts: int) -> None:
    middle = TIMING.retransmit_timeout(attempts, FixedRandom(0.5))
    assert TIMING.retransmit_timeout(attempts, FixedRandom(0.0)) == pytest.approx(0.75 * middle)
    assert TIMING.retransmit_timeout(attempts, FixedRandom(1.0)) == pytest.approx(1.25 * middle)
    assert middle <= TIMING.retransmit_at_most


def test_retransmit_jitter_differs_between_nodes() -> None:
    one = random.Random("1/L1")
    other = random.Random("1/L2")
    waits = {TIMING.retransmit_timeout(3, rng) for rng in (one, other, one, other)}
    assert len(waits) == 4


def test_same_seed_gives_the_same_retransmit_timeouts() -> None:
    def waits() -> list[float]:
        rng = random.Random(7)
        return [TIMING.retransmit_timeout(attempts, rng) for attempts in range(10)]

    assert waits() == waits()


def rounds_of_a_duel(election: type[Election], seed: int) -> int:
    """Return after how many rounds one of two leaders that outbid each other gets through.

    In each round both are outbid at the same moment. Who claims first gets through unless the
    other claims within a round trip; then both are outbid again. 100 rounds mean for ever.
    """
    rivals = [election(f"L{n}", 2, 2, TIMING, random.Random(f"{seed}/{n}")) for n in (1, 2)]
    now = 0.0
    for duel in range(1, 101):
        for rival in rivals:
            rival.back_off(now)
        first, second = sorted(rival.suspect_at for rival in rivals)
        if second - first > ROUND_TRIP:
            return duel
        now = second
    return 100


def test_duelling_leaders_livelock_with_constant_backoff() -> None:
    assert all(rounds_of_a_duel(ConstantBackOff, seed) == 100 for seed in range(10))


def test_random_backoff_ends_a_leader_duel_in_a_few_rounds() -> None:
    rounds = [rounds_of_a_duel(Election, seed) for seed in range(200)]
    assert max(rounds) <= 12
    assert sum(rounds) / len(rounds) < 3


@pytest.mark.parametrize("jitter", [0.0, 0.5, 1.0])
def test_first_backoff_is_between_half_and_twice_the_election_timeout(jitter: float) -> None:
    election = Election("L2", 2, 2, TIMING, FixedRandom(jitter))
    election.back_off(10.0)
    min_wait = 0.5 * TIMING.election_timeout
    assert min_wait <= election.suspect_at - 10.0 <= 2.0 * TIMING.election_timeout


def phase_1_start_time(rank: int, leaders: int, begin: Callable[[Election], None]) -> float:
    """Return when a leader of this rank starts phase 1 after `begin`, without jitter."""
    election = Election(f"L{rank}", rank, leaders, TIMING, FixedRandom(0.0))
    begin(election)
    return election.suspect_at


def test_lower_ranks_wait_longer_before_starting_phase_1() -> None:
    waits = [phase_1_start_time(rank, 3, lambda e: e.start(0.0)) for rank in (3, 2, 1)]
    assert waits == sorted(waits)
    assert len(set(waits)) == 3


def test_startup_timeout_is_between_heartbeat_interval_and_failover_timeout() -> None:
    new = phase_1_start_time(1, 2, lambda e: e.start(0.0))
    silent = phase_1_start_time(1, 2, lambda e: e.on_heartbeat("L2", ProposalNumber(1, 2), 0.0))
    assert TIMING.heartbeat_every < new < 0.7 * silent


def test_next_proposal_number_exceeds_every_number_seen() -> None:
    election = Election("L1", 1, 2, TIMING, FixedRandom(0.0))
    assert election.observe_number(ProposalNumber(7, 2))
    assert [election.next_number(), election.next_number()] == [(8, 1), (9, 1)]
