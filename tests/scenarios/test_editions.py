"""A saved branch continues the edition of a built-in scenario from which it was made."""

import pytest

from paxos_engine.lab import Lab
from paxos_engine.scenarios import ScenarioError, parse_scenario, perform
from tests.bundled_scenarios import played

RELEASED_BRANCH = """
id = "mine"
title = "A branch from the lab"
question = "Where do these moves lead?"
answer = "The run stays safe."

[start]
from = "S13"
after = 5

[[step]]
do = "deliver accept L2->A2,A3 instance 1"
"""


def test_the_rivals_of_s13_have_names_that_differ() -> None:
    violations = played("S13", True).violations
    (conflict,) = (found for found in violations if found.rule == "at most one value is chosen")
    assert "'X'" in conflict.text
    assert "'Y'" in conflict.text


def test_a_branch_without_an_edition_continues_the_first_even_if_saved_again() -> None:
    lab = Lab.from_export(RELEASED_BRANCH, "mine.toml")
    text, _ = lab.export("again.toml")
    assert Lab.from_export(text, "again.toml").entries == lab.entries


def test_a_new_branch_continues_the_latest_edition() -> None:
    lab = Lab.from_scenario("s13", after=4)
    lab.do("deliver accept L2->* value Y")
    text, _ = lab.export("mine.toml")
    assert Lab.from_export(text, "mine.toml").entries == lab.entries


@pytest.mark.parametrize("source", ["S13", "S01", "other.toml"])
def test_an_unknown_edition_is_refused(source: str) -> None:
    text = RELEASED_BRANCH.replace('"S13"', f'"{source}"\nedition = 3')
    with pytest.raises(ScenarioError, match="has no edition 3"):
        perform(parse_scenario(text, "mine.toml"))
