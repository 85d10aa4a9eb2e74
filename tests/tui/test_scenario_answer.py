"""A scenario's answer is about the right rules, and each view says so under a wrong one."""

import re

import pytest

from paxos_engine import Lab
from paxos_engine.scenarios import perform, read_scenario
from paxos_tui.commands.reports.scenarios import report_lines
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.tui.command import call
from tests.tui.driving import open_run, painted

WITH_WRONG_RULE = [name for name, scenario in BUNDLED_SCENARIOS.items() if scenario.wrong_rule]


def words(text):
    return " ".join(text.split())


@pytest.mark.quick_one_in(10)
@pytest.mark.parametrize("name", WITH_WRONG_RULE)
def test_the_report_and_the_exports_name_the_rules_only_under_the_wrong_one(name):
    answer = BUNDLED_SCENARIOS[name].answer
    for wrong, label, heading in (
        (False, "answer", "The answer:"),
        (True, "answer Under the right rules:", "The answer under the right rules:"),
    ):
        performance = played(name, wrong)
        assert words(" ".join(report_lines(performance))).endswith(words(f"{label} {answer}"))
        assert NarratedScenario(performance).transcript[-1][1] == f"{heading} {answer}"


@pytest.mark.parametrize("view", ["--headless", "--ladder", "--mermaid"])
def test_play_says_it_in_every_format(view):
    code, out, _ = call("play", "S32", "--wrong", view)
    assert code == 0
    assert re.search(r"[Uu]nder the right rules(:|#58;) No\. Every leader", words(out))


async def test_the_narration_and_the_about_screen_say_it():
    async with open_run(NarratedScenario(played("S32", wrong=True)), (80, 24)) as console:
        await console.press("end")
        assert "The answer under the right rules: No." in words(console.narration())
        await console.press("i")
        assert "answer under the right rules" in painted(console)


def test_the_answer_of_a_saved_branch_is_about_its_own_wrong_rule(tmp_path):
    lab = Lab.from_scenario("S32", wrong=True)
    lab.do("fail A1")
    [path] = lab.save(tmp_path / "branch")
    performance = perform(read_scenario(path))
    assert NarratedScenario(performance).transcript[-1][1].startswith("The answer: The")
