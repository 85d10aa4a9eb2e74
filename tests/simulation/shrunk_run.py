"""One failing run that shrinks quickly, made small once for all tests that only read it."""

from functools import cache

from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.simulation.record_failures import shrink_run
from paxos_engine.simulation.shrink.safety import Shrunk
from paxos_engine.simulation.swarm import generate_plan

SEED = 6
RULES = WRONG_RULES["no-op-at-once"].rules


@cache
def shrunk_run() -> Shrunk:
    """Return the shrunk run of `SEED` under `RULES`."""
    small = shrink_run(generate_plan(SEED, RULES))
    assert small is not None
    return small
