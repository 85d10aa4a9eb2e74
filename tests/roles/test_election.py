"""Election timing: the highest rank goes first, and failed attempts back off."""

import random
from itertools import pairwise
from statistics import mean

from paxos_engine.roles.leading.election import LONGEST_BACK_OFF, Election, Timing
from paxos_engine.roles.values import ProposalNumber

TIMING = Timing(election_timeout=1.0)


def election(rank: int = 2, seed: int = 0) -> Election:
    return Election(f"L{rank}", rank, 2, TIMING, random.Random(seed))


def waits(claims: int, seed: int) -> list[float]:
    """Return the backoff in seconds after each of `claims` failed elections."""
    duel = election(seed=seed)
    found = []
    for _ in range(claims):
        duel.back_off(0.0)
        found.append(duel.suspect_at)
    return found


def test_backoff_doubles_after_each_failed_election() -> None:
    averages = [
        mean(column) for column in zip(*(waits(6, seed) for seed in range(50)), strict=True)
    ]
    for before, after in pairwise(averages):
        assert 1.7 < after / before < 2.3


def test_election_backoff_is_randomized() -> None:
    assert len({round(waits(3, seed)[-1], 3) for seed in range(20)}) == 20


def test_election_backoff_is_capped_and_reset_by_a_heartbeat() -> None:
    duel = election()
    for _ in range(40):
        duel.back_off(0.0)
    assert duel.suspect_at <= LONGEST_BACK_OFF * 1.1 * 1.5
    duel.on_heartbeat("L1", ProposalNumber(50, 1), 0.0)
    duel.back_off(0.0)
    assert duel.suspect_at <= 1.1 * 1.5


def test_the_highest_rank_times_out_first() -> None:
    high = election(2)
    low = election(1)
    for rival in (high, low):
        rival.start(0.0)
    assert high.suspect_at < low.suspect_at
