"""Campaigns: the tally is independent of the executor, and keeps each failure's lowest seeds."""

import os
import random
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, CancelledError, Executor, Future
from dataclasses import replace
from functools import partial

import pytest

from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.simulation import campaign as campaigns
from paxos_engine.simulation.campaign import (
    BREAKS_OFF,
    LIVENESS,
    SEEDS_KEPT,
    CampaignBroken,
    Failures,
    Tally,
    play_campaign,
    play_seeds,
    seed_batches,
)
from paxos_engine.simulation.executors import local_players, player_here
from paxos_engine.simulation.swarm import generate_plan
from tests.simulation.broken_roles import Deaf, Falls, Stillborn

SEEDS = range(4, 8)
"""Passing seeds and one that fails."""

OWN_VALUE = WRONG_RULES["own-value"].rules
HALF = WRONG_RULES["half-is-enough"].rules
"""Rules under which every run fails at once, for tests of scheduling order."""


class ManualExecutor(Executor):
    """An executor that runs its oldest task only on request."""

    def __init__(self) -> None:
        self.given: list[Callable[[], None]] = []
        self.most = 0

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        future: Future[T] = Future()
        self.given.append(lambda: future.set_result(fn(*args, **kwargs)))
        self.most = max(self.most, len(self.given))
        return future


@pytest.mark.slow
def test_the_same_seeds_give_the_same_tally_whoever_plays_them() -> None:
    expected = play_seeds(SEEDS, OWN_VALUE).as_data()
    assert expected["runs"] == len(SEEDS)
    assert expected["failures"]
    with local_players(2) as players:
        tally = play_campaign(SEEDS, players.executor, players.workers, OWN_VALUE)
    assert tally.as_data() == expected
    with player_here() as players:
        assert play_campaign(SEEDS, players.executor, 1, OWN_VALUE).as_data() == expected


@pytest.mark.slow
def test_tallies_add_up_to_the_same_in_any_order() -> None:
    parts = [play_seeds(range(seed, seed + 2), OWN_VALUE) for seed in SEEDS[::2]]
    expected = play_seeds(SEEDS, OWN_VALUE).as_data()
    for order in range(5):
        random.Random(order).shuffle(parts)
        tally = Tally()
        for part in parts:
            tally.add(part)
        assert tally.as_data() == expected


def test_of_each_failure_the_smallest_seeds_are_kept_and_the_words_of_the_first() -> None:
    failures = Failures()
    for seed in reversed(range(30)):
        failures.add(Failures(1, [seed], f"run {seed}"))
    assert failures.count == 30
    assert failures.seeds == list(range(SEEDS_KEPT))
    assert failures.text == "run 0"


def test_of_each_failure_the_shortest_runs_are_known_whoever_played_them() -> None:
    failures = Failures()
    for seed in range(30):
        failures.add(Failures(1, [seed], "", [(100 - seed % 10, seed)]))
    assert failures.shortest == [(91, 9), (91, 19), (91, 29), (92, 8)]


def test_a_failure_is_named_after_the_rule_that_it_breaks() -> None:
    tally = play_seeds(range(5, 6), OWN_VALUE)
    (broken,) = tally.failures
    assert broken == "what is proposed is what the promises demand"
    assert tally.failures[broken].seeds == [5]
    assert tally.failed == 1


def test_a_run_that_does_not_end_is_a_failure_of_liveness() -> None:
    tally = play_seeds(range(1), Rules(client=Deaf))
    assert [*tally.failures] == [LIVENESS]
    commands = sum(ask.client == "C1" for ask in generate_plan(0).asks)  # its session is none
    assert tally.failures[LIVENESS].text == f"{commands} commands of C1 have no answer"


def test_a_defect_is_a_failure_with_a_seed_and_one_line() -> None:
    for acceptor, text in (
        (Falls, "broke: ValueError: a defect"),
        (Stillborn, "TypeError: a defect"),
    ):
        tally = play_seeds(range(2), Rules(acceptor=acceptor))
        assert tally.runs == 2
        assert [*tally.failures] == [BREAKS_OFF]
        assert tally.failures[BREAKS_OFF].seeds == [0, 1]
        assert text in tally.failures[BREAKS_OFF].text


def test_only_a_few_seed_batches_are_in_flight_at_a_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(campaigns, "POLL_SECONDS", 0.0)
    lazy = ManualExecutor()
    looks = 0

    def watch(tally: Tally) -> None:
        nonlocal looks
        looks += 1
        if looks % 3 == 0:
            lazy.given.pop(0)()

    tally = play_campaign(range(10), lazy, 2, HALF, watch)
    assert tally.runs == 10
    assert lazy.most == 4


def test_once_stopped_nothing_more_is_begun_and_what_was_played_is_kept() -> None:
    seen: list[int] = []
    with player_here() as players:
        tally = play_campaign(
            range(1_000_000), players.executor, 1, HALF,
            watch=lambda tally: seen.append(tally.runs), stop=lambda: bool(seen),
        )  # fmt: skip
    assert tally.runs == seen[0] < 1_000


class FailingExecutor(ManualExecutor):
    """An executor that runs its first batch of seeds and then fails."""

    def __init__(self, error: Exception) -> None:
        super().__init__()
        self._error = error

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        future: Future[T] = Future()
        if self.given:
            future.set_exception(self._error)
        else:
            self.given.append(lambda: None)
            future.set_result(fn(*args, **kwargs))
        return future


@pytest.mark.parametrize(
    ("error", "words"),
    [
        (BrokenExecutor("a pool says so at length"), "a worker died or was cancelled"),
        (CancelledError(), "a worker died or was cancelled"),
        (ModuleNotFoundError("No module named 'x'"), "ModuleNotFoundError: No module named 'x'"),
    ],
)
def test_results_from_before_an_executor_failure_are_kept(error: Exception, words: str) -> None:
    with pytest.raises(CampaignBroken) as broken:
        play_campaign(range(40), FailingExecutor(error), 1, HALF)
    assert str(broken.value) == words
    assert broken.value.tally.runs == 5


@pytest.mark.parametrize("runs", [0, 1, 7, 8, 9, 100, 1_000])
def test_portions_are_the_whole_range_and_the_last_ones_are_short(runs: int) -> None:
    pieces = list(seed_batches(range(5, 5 + runs)))
    assert [seed for piece in pieces for seed in piece] == list(range(5, 5 + runs))
    assert [len(piece) for piece in pieces] == sorted(map(len, pieces), reverse=True)
    assert all(len(piece) <= campaigns.SEEDS_PER_TASK for piece in pieces)
    assert not pieces or len(pieces[-1]) == 1


@pytest.mark.slow
def test_a_worker_process_that_dies_ends_the_campaign_with_an_error() -> None:
    with (
        local_players(1, partial(os._exit, 1)) as pool,
        pytest.raises(CampaignBroken, match="died"),
    ):
        play_campaign(range(3), pool.executor, pool.workers)


def test_a_state_machine_of_ones_own_is_refused_and_fails_no_run() -> None:
    class Echo(RIGHT.machine):
        def apply(self, value):
            return f"echo {value}"

    with pytest.raises(ValueError, match="a state machine of your own cannot be judged"):
        play_seeds(range(10), replace(RIGHT, machine=Echo))
