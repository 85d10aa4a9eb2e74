"""`docs/reference/scenarios.md` matches the scenario parser."""

import re
from pathlib import Path

import pytest

from paxos_engine.scenarios.actions import USAGES
from paxos_engine.scenarios.model import Aside, Prediction, Scenario, ScenarioStep
from paxos_engine.scenarios.parser import parse_scenario
from paxos_engine.scenarios.runner import perform

DOCUMENT = (Path(__file__).parents[2] / "docs/reference/scenarios.md").read_text(encoding="utf-8")


def section(title: str) -> str:
    """Return the part of the document under a heading."""
    return DOCUMENT.split(f"\n## {title}\n")[1].split("\n## ")[0]


def words(text: str) -> set[str]:
    """Return the backticked words in the first column of the tables in `text`."""
    rows = re.findall(r"^\| (`.*?) \|", text.replace(r"\|", "/"), re.MULTILINE)
    return {word for row in rows for word in re.findall(r"`([^`]+)`", row)}


@pytest.mark.parametrize("wrong", [False, True])
def test_the_example_is_a_scenario_that_comes_out_as_it_says(wrong: bool) -> None:
    (example,) = re.findall(r"```toml\n(.*?)```", DOCUMENT, re.DOTALL)
    performance = perform(parse_scenario(example, "example.toml"), wrong)
    assert performance.good, performance.verdict


def test_every_verb_is_defined_and_none_that_is_not_there() -> None:
    usages = {re.split(r" ", word)[0] for word in words(section("Actions"))}
    assert usages == set(USAGES)


def test_every_key_of_a_step_is_defined() -> None:
    keys = {*ScenarioStep.__slots__, *Prediction.__slots__} - {"line", "prediction", "paragraphs"}
    assert words(section("`[[step]]`")) == keys


def test_every_key_at_the_top_and_of_an_aside_is_defined() -> None:
    defined = {
        re.sub(r"\W", "", word).replace("expect", "") for word in words(section("Top-level keys"))
    }
    keys = set(Scenario.__slots__) - {
        "file",
        "edition",
        "code",
        "plays_variant",
        "steps",
        "asides",
    } | {
        "step",
        "aside",
    }
    assert defined == keys
    assert set(Aside.__slots__) - {"line"} == {"when", "say", "under", "unless", "setback"}
