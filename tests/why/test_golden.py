"""Each scenario's explanations match its golden file; see `write_golden.py`."""

import pytest

from paxos_engine.scenarios import Scenario, shipped_scenarios
from tests.why.write_golden import GOLDEN_DIR, golden_text

SCENARIOS = [pytest.param(scenario, id=scenario.id) for scenario in shipped_scenarios()]


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_scenario_is_explained_as_it_is_written_down(scenario: Scenario) -> None:
    written = (GOLDEN_DIR / f"{scenario.id}.txt").read_text(encoding="utf-8")
    assert golden_text(scenario) == written, "python -m tests.why.write_golden writes it anew"
