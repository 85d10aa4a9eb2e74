"""Once a node is up, the next disk may go: no order of replacements loses the history."""

import pytest

from paxos_engine.roles.assembly.config import Rules
from paxos_engine.roles.revisions.revision1 import Revision1Leader
from tests.simulation.renewal import Renewal, Stuck
from tests.work_budget import seeds

EARLY_ADMISSION_SEED = 5
"""A run in which a leader that is admitted without the history loses it."""


@pytest.mark.slow
@seeds(6, 1000)
def test_the_state_equals_the_answers_after_every_disk_was_replaced(seeds: range) -> None:
    for seed in seeds:
        print("seed", seed)
        Renewal(seed).run()


@pytest.mark.slow
def test_the_campaign_notices_a_leader_that_is_up_without_the_history() -> None:
    with pytest.raises(Stuck, match=r"is still joining|no answer"):
        Renewal(EARLY_ADMISSION_SEED, Rules(leader=Revision1Leader)).run()
