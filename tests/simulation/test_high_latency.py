"""High latency causes no spurious retransmissions."""

from collections import Counter

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, Entry, Sent
from paxos_engine.roles.messages import Accept
from paxos_engine.simulation.plan import PlannedCommand, SimulationPlan
from paxos_engine.simulation.world import World

COMMANDS = 100
WARM_UP_SECONDS = 6.0
"""Seconds until there is a primary, even if each reply takes half a second."""

WARM_UP_COMMANDS = 30
"""Commands until the primary has a good RTT estimate."""

RECIPIENTS = 6
"""Five acceptors, and the other leader."""


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("way", [0.1, 0.25, 0.4], ids="{:.1f} s".format)
def test_where_every_message_takes_long_each_accept_is_sent_once(way: float) -> None:
    accepts: Counter[int] = Counter()
    answered: list[str] = []

    def see(entry: Entry) -> None:
        match entry.event:
            case Sent(body=Accept(instance=instance)):
                accepts[instance] += 1
            case Answered(outcome=outcome):
                answered.append(outcome)

    asks = tuple(PlannedCommand(WARM_UP_SECONDS + n / 10, "C1", f"v{n}") for n in range(COMMANDS))
    world = World(SimulationPlan(1, ProtocolConfig(), asks=asks, latency=(way, way + 0.01)), (see,))
    world.run(WARM_UP_SECONDS + COMMANDS / 10 + 10)
    assert answered == ["chosen"] * COMMANDS
    later = {count for instance, count in accepts.items() if instance > WARM_UP_COMMANDS}
    assert later == {RECIPIENTS}
