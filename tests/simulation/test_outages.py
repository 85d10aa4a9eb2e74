"""An outage ends for everybody: the primary stays, one leader claims, and no command lingers.

Each situation also runs under revision 5, to show that it is a hard one.
"""

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.revisions.selection import CURRENT_REVISION
from paxos_engine.simulation.plan import LATENCY, PlannedFault
from tests.simulation import situations
from tests.simulation.situations import DISTANT, Situation, Trial

pytestmark = pytest.mark.parametrize("revision", [CURRENT_REVISION, 5])


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "situation",
    [
        Situation(situations.acceptors_stall),
        Situation(situations.acceptors_stall, DISTANT),
        Situation(situations.most_acceptors_stall),
        Situation(situations.everything_freezes),
    ],
    ids=lambda situation: situation.name,
)
def test_an_idle_primary_outlasts_a_stall(situation, revision) -> None:
    costs = situation.costs(revision, is_loaded=False, seeds=range(5))
    assert any(cost.takeovers for cost in costs) is (revision == 5)


def test_a_candidate_spares_a_rival_whose_promises_held_up_its_poll(revision) -> None:
    trial = Trial(ProtocolConfig(3, 3, revision=revision), LATENCY, is_loaded=False)
    trial.world.inject(PlannedFault(trial.world.now, "slow disks", (), 0.6))
    trial.do("fail", "L3")
    trial.outage("pause", ["L2"], 0.8)  # so the lower leader claims first
    trial.wait(6)
    assert (trial.takeovers, trial.primary) == ((2, "L2") if revision == 5 else (1, "L1"))


def test_no_command_waits_much_longer_than_the_client_was_cut_off(revision) -> None:
    costs = Situation(situations.client_is_cut_off).costs(revision, is_loaded=True, seeds=range(2))
    assert any(cost.longest_wait > 1.5 + 0.15 for cost in costs) is (revision == 5)
