"""No situation costs more than under the two revisions before, unless its row says so and why."""

from statistics import mean
from typing import NamedTuple

import pytest

from paxos_engine.roles.revisions.selection import CURRENT_REVISION
from tests.simulation import situations
from tests.simulation.situations import DISTANT, Cost, Situation

SEEDS = range(6)

NOISE_FACTOR = 1.1
NOISE = Cost(longest_wait=0.02, mean_wait=0.02, takeovers=0, retries=1)
"""What chance may add to a mean: one other message changes the jitter of all that follow."""


class Loss(NamedTuple):
    """The figures in which a row is knowingly worse than under `revision`, with their limits."""

    load: str
    revision: int
    limits: dict[str, float]
    reason: str


RARE_RACE = "Both followers claim in about one run of twenty, as before. Here it is seed 0."

TABLE = {
    Situation(situations.failover): [],
    Situation(situations.failover_with_slow_syncs): [],
    Situation(situations.failover_during_a_stall): [],
    Situation(situations.failover_late_in_a_stall): [],
    Situation(situations.failover_after_a_stall): [],
    Situation(situations.acceptors_stall): [],
    Situation(situations.most_acceptors_stall): [],
    Situation(situations.everything_freezes): [],
    Situation(situations.primary_stalls): [],
    Situation(situations.quorum_is_lost): [],
    Situation(situations.client_is_cut_off): [],
    Situation(situations.follower_is_cut_off): [],
    Situation(situations.client_loses_the_primary): [],
    Situation(situations.messages_are_lost): [],
    Situation(situations.nothing_happens, DISTANT, warm_up=0): [],
    Situation(situations.failover, DISTANT, warm_up=5): [
        Loss("loaded", 6, {"takeovers": 1.2, "retries": 33}, RARE_RACE),
    ],
    Situation(situations.acceptors_stall, DISTANT, warm_up=5): [],
    Situation(situations.client_is_cut_off, DISTANT, warm_up=5): [],
    Situation(situations.messages_are_lost, DISTANT, warm_up=5): [
        Loss(
            "loaded",
            6,
            {"longest_wait": 2.7},
            "The timeout follows the round trip more closely, so a loss is noticed a little later.",
        ),
    ],
}


def mean_cost(situation, revision, load):
    costs = situation.costs(revision, load == "loaded", SEEDS)
    return {name: mean(getattr(cost, name) for cost in costs) for name in Cost._fields}


@pytest.mark.slow
@pytest.mark.parametrize("load", ["idle", "loaded"])
@pytest.mark.parametrize("situation", TABLE, ids=lambda situation: situation.name)
def test_a_situation_is_no_worse_than_under_the_two_revisions_before(situation, load) -> None:
    today = mean_cost(situation, CURRENT_REVISION, load)
    worse = {}
    for revision in (CURRENT_REVISION - 1, CURRENT_REVISION - 2):
        for name, earlier in mean_cost(situation, revision, load).items():
            if today[name] > NOISE_FACTOR * earlier + getattr(NOISE, name):
                worse[revision, name] = f"{today[name]:.2f}, was {earlier:.2f}"
    accepted = {
        (loss.revision, name): limit
        for loss in TABLE[situation]
        if loss.load == load
        for name, limit in loss.limits.items()
    }
    assert worse.keys() == accepted.keys(), str(worse)
    for (_, name), limit in accepted.items():
        assert today[name] <= limit, name
