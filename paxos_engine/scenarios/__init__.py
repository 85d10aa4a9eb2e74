"""Scripted scenarios that show why each protocol rule matters, by breaking it.

The public API: parsing and playing scenarios, and the table of deliberately wrong rules.
"""

from typing import TYPE_CHECKING

from paxos_engine.exports import lazy_exports

if TYPE_CHECKING:
    from paxos_engine.scenarios.model import Scenario
    from paxos_engine.scenarios.parser import ScenarioError, parse_scenario, read_scenario
    from paxos_engine.scenarios.performance import Performance
    from paxos_engine.scenarios.runner import perform
    from paxos_engine.scenarios.shipped import shipped_scenario, shipped_scenarios
    from paxos_engine.scenarios.wrong_rules import WRONG_RULES, WrongRule
else:
    __getattr__, __dir__ = lazy_exports(
        __name__,
        {
            "scenarios.model": ["Scenario"],
            "scenarios.parser": ["ScenarioError", "parse_scenario", "read_scenario"],
            "scenarios.performance": ["Performance"],
            "scenarios.runner": ["perform"],
            "scenarios.shipped": ["shipped_scenario", "shipped_scenarios"],
            "scenarios.wrong_rules": ["WRONG_RULES", "WrongRule"],
        },
    )

__all__ = [
    "WRONG_RULES",
    "Performance",
    "Scenario",
    "ScenarioError",
    "WrongRule",
    "parse_scenario",
    "perform",
    "read_scenario",
    "shipped_scenario",
    "shipped_scenarios",
]
