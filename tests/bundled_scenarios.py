"""The bundled scenarios, parsed once, with cached results for read-only tests."""

from functools import cache

from paxos_engine.scenarios import Performance, perform, shipped_scenarios

BUNDLED_SCENARIOS = {scenario.id: scenario for scenario in shipped_scenarios()}
"""All bundled scenarios by id, in order."""


def played(scenario: str, wrong: bool = False) -> Performance:
    """Return the cached result of a scenario, run under its wrong rule if `wrong` is set."""
    return _played(scenario, wrong)


@cache
def _played(scenario: str, wrong: bool) -> Performance:
    return perform(BUNDLED_SCENARIOS[scenario], wrong)
