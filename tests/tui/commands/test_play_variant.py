"""`play --rule FILE.py` plays any scenario under a variant."""

from contextlib import chdir
from pathlib import Path

import pytest

from paxos_engine import Lab
from tests.tui.command import call
from tests.variant_files import GRID, OWN_VALUE, write_variant

HEAD = "".join(f'{key} = "mine"\n' for key in ("id", "title", "question", "answer"))

SUSPECTED_RUN = """
[start]
primary = "L1"
hold = ["accepted *->*"]
[[step]]
do = "submit X at L1"
[[step]]
when = "quiet"
do = ["fail L1", "claim L2"]
"""

TAKEOVER = ("claim L2", "deliver prepare L2->A2,A3", "deliver promise A2,A3->L2")

CHANGES_NOTHING = "def value_to_propose(self, own): return super().value_to_propose(own)"


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path: Path):
    with chdir(tmp_path):
        Path("run.toml").write_text(HEAD + SUSPECTED_RUN)
        yield


def play(name, body, *options, field="leader_protocol"):
    file = write_variant(Path(), field, body)
    code, out, err = call("play", name, "--rule", file, *(options or ["--headless"]))
    return code, " ".join((out + err).split())


@pytest.mark.slow
def test_a_suspected_run_shows_the_harm_and_where_it_began():
    assert call("play", "run.toml", "--headless").returncode == 0
    code, text = play("run.toml", OWN_VALUE, "--headless", "--record=run.jsonl")
    assert code == 1
    assert "rules the variant mine.py" in text
    assert "effect in this run, L2 proposes" in text
    assert "Violated: at most one value is chosen" in text
    assert call("check", "run.jsonl").returncode == 1


def test_a_run_that_does_not_reach_the_change_says_so():
    code, text = play("run.toml", CHANGES_NOTHING)
    assert code == 0
    assert "effect none: the variant acts like the built-in rules in this run" in text


def test_the_story_of_a_built_in_scenario_is_not_given_as_the_variants():
    code, text = play("S06", CHANGES_NOTHING)
    assert code == 0
    assert "The story was written for the built-in rules" in text
    assert "answer Under the built-in rules: " in text


def test_with_wrong_the_variant_takes_the_place_of_the_wrong_rule():
    code, text = play("S06", OWN_VALUE, "--headless", "--wrong")
    assert code == 1
    assert "rules the variant mine.py" in text
    assert "Violated: at most one value is chosen" in text


def test_the_ladder_shows_the_run_of_the_variant():
    code, text = play("run.toml", OWN_VALUE, "--ladder")
    assert code == 1
    assert "variant mine.py" in text


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("source", ["lab", "scenario", "recording"])
def test_a_branch_that_was_saved_under_the_right_rules_is_played_under_the_variant(source):
    lab = Lab()
    if source != "lab":
        Path("start.toml").write_text(HEAD + SUSPECTED_RUN.partition("[[step]]\nwhen")[0])
        call("play", "start.toml", "--headless", "--record=start.jsonl")
        lab = Lab.from_scenario("start.toml", after=1)
        if source == "recording":
            lab = Lab.from_recording("start.jsonl", lab.begins)
        lab.do("deliver request C1->L1")
    lab.do("deliver accept L1->A1,A2", *TAKEOVER, "deliver accept L2->A2,A3")
    lab.save("branch.toml")
    assert call("play", "branch.toml", "--headless").returncode == 0
    code, text = play("branch.toml", OWN_VALUE)
    assert code == 1
    assert "Violated: at most one value is chosen" in text


def test_a_branch_that_chooses_other_rules_is_refused():
    Lab("own-value").save("branch.toml")
    assert play("branch.toml", OWN_VALUE) == (
        2,
        "paxos-tui: branch.toml chooses other rules in a step: leave out --rule",
    )


@pytest.mark.parametrize(
    ("name", "field", "body", "code", "said"),
    [
        ("S10a", "acceptor", "def restore(self, *_): typo", 2, "mine.py:4: NameError"),
        ("run.toml", "acceptor", "def start(self, now): typo", 1, "mine.py:4: NameError"),
        ("run.toml", "leader_protocol", GRID, 2, "mine.py cannot be judged"),
        ("run.toml", "acceptor_protocol", "def report(self): typo", 1, "mine.py:4: NameError"),
    ],
)
def test_an_error_in_the_variant_is_named_with_its_line(name, field, body, code, said):
    result = play(name, body, field=field)
    assert result[0] == code
    assert said in result[1]


def test_the_name_of_a_wrong_rule_is_refused():
    code, _, err = call("play", "S06", "--headless", "--rule", "own-value")
    assert code == 2
    assert "add --wrong" in err
