"""An error in a scenario file is one line with the file, line, problem and expected input."""

from dataclasses import replace
from pathlib import Path

import pytest

from paxos_engine.scenarios.parser import ScenarioError, parse_scenario, read_scenario
from paxos_engine.scenarios.runner import perform

GOOD = """\
id = "X1"
title = "A title"
question = "Why?"
answer = "So."
wrong_rule = "own-value"

[start]
acceptors = 3
primary = "L1"

[[step]]
do = ["submit X at L1"]

[[step]]
when = "A1 accepted value X"
say = '''
Two
lines'''
do = [
    "hold accept L1->A2",
    "fail A1",
]

[[aside]]
when = "L1 learned"
say = "Learned."

[expect.right]
history = ["X"]
chosen = { 2 = "X" }

[expect.wrong]
violates = "at most one value is chosen"
"""


def error_after_edit(old: str, new: str) -> str:
    """Return the error message for the valid file with `old` replaced by `new`."""
    assert old in GOOD
    with pytest.raises(ScenarioError) as raised:
        parse_scenario(GOOD.replace(old, new, 1), "f.toml")
    assert "\n" not in str(raised.value)
    return str(raised.value)


def test_a_file_may_begin_with_a_byte_order_mark(tmp_path: Path) -> None:
    file = tmp_path / "f.toml"
    file.write_text(GOOD, encoding="utf-8-sig")
    assert read_scenario(file).id == "X1"
    file.write_text(GOOD, encoding="utf-16")
    assert read_scenario(file).id == "X1"


def test_the_file_that_the_mistakes_are_made_in_is_good() -> None:
    scenario = parse_scenario(GOOD, "f.toml")
    assert [step.line for step in scenario.steps] == [11, 14]
    assert scenario.steps[1].say == "Two lines"


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("[start]", "[start", "f.toml:7: not valid TOML: "),
        ('id = "X1"\n', "", "f.toml:1: the scenario needs id = \"...\""),
        ("title", "titel", "f.toml:2: titel: the scenario has no such key: did you mean 'title'?"),
        ('"Why?"', "3", "f.toml:3: question: write a text, not 3"),
        ("own-value", "own-valeu", "no wrong rule 'own-valeu': did you mean 'own-value'?"),
        ("acceptors = 3", "acceptors = 30", "f.toml:8: acceptors: write a number from 1 to 9"),
        ("acceptors = 3", "acceptors = true", "f.toml:8: acceptors: write a number from 1 to 9"),
        ("acceptors = 3", "aceptors = 3", "f.toml:8: aceptors: [start] has no such key: did you"),
        ("acceptors = 3", 'mode = "mutli"', "f.toml:8: mode: write one of multi, classic"),
        ("acceptors = 3", "phase2 = 1", "f.toml:8: phase2: quorums must overlap"),
        ("acceptors = 3", "timers = 1", "f.toml:8: timers: write true or false, not 1"),
        ("acceptors = 3", "latency = 0", "f.toml:8: latency: write seconds above 0 and up to 1"),
        ("acceptors = 3", 'hold = "accept L1->A7"', "f.toml:8: hold: there is no node 'A7'"),
        ('"L1"\n\n', '"L3"\n\n', "f.toml:9: primary: there is no leader 'L3': choose from L1, L2"),
        ("submit X", "sumbit X", "f.toml:12: do: there is no action 'sumbit': did you mean"),
        ("X at L1", "X at A1", 'f.toml:12: do: \'submit X at A1\': write "submit VALUE at'),
        ("X at L1", "X", 'f.toml:12: do: \'submit X\': write "submit VALUE at LEADER [by CLIENT]"'),
        ("X at L1", "X at L1 by C2", "f.toml:12: do: there is no node 'C2'"),
        ("A1 accepted", "A1 acepted", "f.toml:15: when: there is no event 'acepted': did you mean"),
        ("value X", "valeu X", "an event 'accepted' has no field 'valeu': did you mean 'value'?"),
        ("value X", "value", "f.toml:15: when: the field 'value' has no value"),
        ("value X", "value 'X", "f.toml:15: when: "),
        ("A1 accepted value X", "later", "f.toml:15: when: 'later' is not an event: write for"),
        ("hold accept L1->A2", "hold acept L1->A2", "f.toml:20: do: there is no message 'acept'"),
        ("hold accept L1->A2", "hold accept L1-A2", "f.toml:20: do: 'accept L1-A2' does not name"),
        ("hold accept L1->A2", "hold accept L1->A9", "f.toml:20: do: there is no node 'A9'"),
        ("fail A1", "fail acceptor", "f.toml:21: do: 'acceptor' is not the name of a node"),
        ("fail A1", "tear A1 much", 'f.toml:21: do: \'tear A1 much\': write "tear NODE PART"'),
        ("fail A1", "tear A1 2", 'f.toml:21: do: \'tear A1 2\': write "tear NODE PART"'),
        ("fail A1", "clock A1 0", 'f.toml:21: do: \'clock A1 0\': write "clock NODE RATE"'),
        ("fail A1", f"submit {60_001 * 'x'} at L1", "f.toml:21: do: the value has 60,001 bytes"),
        ("[[aside]]", "[[asides]]", "f.toml:24: asides: the scenario has no such key: did you"),
        ('say = "Learned."\n', "", 'f.toml:24: [aside] needs say = "..."'),
        ("history", "histroy", "f.toml:29: histroy: [expect.right] has no such key: did you"),
        ("{ 2 =", "{ two =", 'f.toml:30: chosen: write { 3 = "X" }, an instance'),
        ("at most one value", "at most two values", "f.toml:33: violates: there is no invariant"),
        ('history = ["X"]', 'violates = "at most one value is chosen"', "only a wrong rule may"),
        ('wrong_rule = "own-value"\n', "", "[expect.wrong] needs a wrong_rule"),
        ("[expect.wrong]", "[expect.worng]", "f.toml:32: worng: [expect] has no such key: did you"),
    ],
)  # fmt: skip
def test_a_mistake_is_told_with_its_line_and_what_was_expected(
    old: str, new: str, said: str
) -> None:
    assert said in error_after_edit(old, new)


def test_a_wrong_rule_without_an_expectation_is_refused() -> None:
    without = GOOD[: GOOD.index("[expect.wrong]")]
    with pytest.raises(ScenarioError, match=r"f.toml:5: wrong_rule: a wrong rule needs an"):
        parse_scenario(without, "f.toml")


def test_a_scenario_without_steps_is_refused() -> None:
    head = GOOD[: GOOD.index("[[step]]")]
    with pytest.raises(ScenarioError, match=r"f.toml:1: a scenario needs at least one"):
        parse_scenario(head, "f.toml")


def test_expectations_are_optional() -> None:
    """That every rule holds is always expected."""
    head = GOOD[: GOOD.index("[[step]]")].replace('wrong_rule = "own-value"\n', "")
    text = head + '[[step]]\ndo = "submit X at L1"\n'
    bare, empty = (parse_scenario(text + end, "f.toml") for end in ("", "[expect.right]\n"))
    assert replace(bare.right, line=0) == replace(empty.right, line=0)
    assert [str(check) for check in perform(bare).checks] == ["safe: no invariant is violated"]


def test_a_file_that_is_not_there_or_no_text_is_refused(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match="cannot be read: No such file"):
        read_scenario(tmp_path / "none.toml")
    (tmp_path / "bytes.toml").write_bytes(b'id = "\xff"')
    with pytest.raises(ScenarioError, match="not UTF-8 at byte 7"):
        read_scenario(tmp_path / "bytes.toml")


@pytest.mark.parametrize("value", ["9" * 5000, "[" * 5000])
def test_a_failure_of_the_toml_parser_is_one_line_too(value: str) -> None:
    message = error_after_edit("acceptors = 3", f"acceptors = {value}")
    assert message.startswith("f.toml:8: ")
    assert message.endswith("which is the limit")
