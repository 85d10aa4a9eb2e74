"""A step means the same however it is spelled, or is refused with advice that helps."""

import json
import random
import re
import shlex

import pytest

from paxos_engine.scenarios.actions import Submit, parse_action
from paxos_engine.scenarios.parser import ScenarioError, parse_scenario

HEAD = 'id = "B"\ntitle = "t"\nquestion = "q"\nanswer = "a"\n[start]\nclients = 2\n[[step]]\n'

SPELLINGS = [
    ("do", "submit set x 1 at L1", "submit 'set x 1' at L1"),
    ("do", "Submit SET x  1 by c2 at l1", "submit 'set x 1' at L1 by C2"),
    ("do", "submit meet A9 at L7 at L1", "submit 'meet A9 at L7' at L1"),
    ("do", "submit pay Ann's bill to L1", 'submit "pay Ann\'s bill" at L1'),
    ("do", "fail A1, A2", "fail A1,A2"),
    ("do", "FAIL\ta1 a2 and a3", "fail A1,A2,A3"),
    ("do", "power cut A1", "power-cut A1"),
    ("do", "clock L1, L2 .5", "clock L1,L2 0.5"),
    ("do", "partition L1, A1|L2 A2", "partition L1,A1 | L2,A2"),
    ("do", "cut l1 → a1", "cut L1->A1"),
    ("do", "slow_disks 20ms A1, A2", "slow-disks 0.02 A1,A2"),
    ("do", "delay 2 s Prepare, accept L1 -> A1, a2", "delay 2 prepare,accept L1->A1,A2"),
    ("when", "5s pass", "5 s pass"),
    ("when", "after 2 minutes", "120 s pass"),
    ("when", "Quiet", "quiet"),
    ("when", "a1, a2 Accepted instance #3", "A1,A2 accepted instance 3"),
    ("when", "L1 delivered from a1 number 2.l1", "L1 delivered from A1 number 2.L1"),
]


def meaning(key: str, text: str) -> str:
    """Return the parsed step, without the original text that patterns keep for messages."""
    (step,) = parse_scenario(f"{HEAD}{key} = {json.dumps(text)}", "f.toml").steps
    return re.sub(r"text='[^']*'", "", repr(step))


@pytest.mark.parametrize(("key", "written", "canonical"), SPELLINGS)
def test_other_spellings_mean_the_same(key: str, written: str, canonical: str) -> None:
    assert meaning(key, written) == meaning(key, canonical)


@pytest.mark.parametrize(
    ("key", "text", "advice"),
    [
        ("do", "wait 5s", 'when = "5 s pass"'),
        ("do", "fail a1, a9", "there is no node 'A9'"),
        ("do", "submit X at L1,L2", "submit VALUE at LEADER"),
        ("do", "submit 'set x at L1", "close the quote"),
        ("do", "give-up C1,C2", "give-up CLIENT"),
        ("do", "partition L1 and L2", "NODE,... | NODE,..."),
        ("do", "delay 2 min accept L1->A1", "the limit is 60 s"),
        pytest.param("do", f"submit {'x' * 100_000} at L1", "limit is 100,000", id="too long"),
        ("when", "1,5 s pass", '"5 s pass"'),
        ("when", "A1 accepted value set x 1", "needs quotes"),
        ("when", "A1 accepted instance three", "is not an instance"),
        ("when", "L1 delivered from a9", "there is no node 'A9'"),
    ],
)
def test_a_refusal_names_the_real_cause(key: str, text: str, advice: str) -> None:
    with pytest.raises(ScenarioError, match=re.escape(advice)):
        meaning(key, text)


def test_a_quoted_value_is_submitted_verbatim() -> None:
    rng = random.Random(1)
    pieces = ["SET", " ", "x", " at L2", " by C2", "'", '"', ",", "\\", "→", "a1"]
    for _ in range(500):
        value = "".join(rng.choices(pieces, k=rng.randint(1, 6)))
        assert parse_action(f"submit {shlex.quote(value)} at L1") == Submit(value, "L1", "C1")


def test_any_mix_of_words_is_a_step_or_a_refusal_with_its_line() -> None:
    rng = random.Random(2)
    vocabulary = [word for _, text, _ in SPELLINGS for word in text.split()] + ["''", ",", "|", ""]
    refusals = []
    for _ in range(600):
        key, text, _ = rng.choice(SPELLINGS)
        words = [rng.choice(vocabulary) if rng.random() < 0.3 else word for word in text.split()]
        try:
            meaning(key, " ".join(words))
        except ScenarioError as error:
            refusals.append(str(error))
    assert 0 < len(refusals) < 600
    assert all(re.fullmatch(r"f\.toml:8: (do|when): .+", text) for text in refusals)
